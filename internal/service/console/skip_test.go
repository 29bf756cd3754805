package console

import (
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestSkip(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	w.topic("dlq", 2)
	w.fill("t", 1, 20, strconv.Itoa)
	member := w.consume("g", "t", 3)
	skip := func(from, through jsontype.Int64, deadLetters string) manage.Reset {
		return manage.Reset{To: manage.ResetSkip, Skip: &manage.Skip{Topic: "t", From: &from, Through: &through, DeadLetterTopic: deadLetters}}
	}
	expect := func(when string, committed int64, letters int) []view.DeadLetter {
		t.Helper()
		offsets, err := kadm.NewClient(w.client()).FetchOffsets(t.Context(), "g")
		page := get[view.DeadLetterPage](w, "GET", "topics/dlq/dead-letters", nil)
		if at, _ := offsets.Lookup("t", 0); err != nil || at.At != committed || len(page.Letters) != letters {
			t.Fatalf("%s: offset %d, %d dead letters, %v", when, at.At, len(page.Letters), err)
		}
		return page.Letters
	}

	plan := get[manage.ResetResult](w, "POST", "groups/g/reset?dryRun=true", skip(3, 4, "dlq"))
	const following = 5 // records that are shown after the skipped ones
	if r := plan.Records; plan.Blocked == "" || len(r) != 2+following || r[0].Value.Data != "3" || !r[1].Skipped || r[2].Skipped {
		t.Errorf("plan %+v", plan)
	}
	w.rejected("POST", "groups/g/reset", skip(3, 4, "dlq"), 409, "NON_EMPTY_GROUP")
	member.Close()
	w.rejected("POST", "groups/g/reset", skip(2, 4, "dlq"), 409, "INVALID_REQUEST")
	for _, invalid := range []manage.Reset{skip(3, 2, "dlq"), skip(3, 20, "dlq"), skip(3, 4, "t"), {To: manage.ResetSkip}} {
		w.rejected("POST", "groups/g/reset", invalid, 400, "INVALID_REQUEST")
	}
	configs := map[string]*string{"max.message.bytes": new("1")}
	if _, err := kadm.NewClient(w.client()).CreateTopic(t.Context(), 1, 1, configs, "tiny"); err != nil {
		t.Fatal(err)
	}
	if status, body := w.send("POST", "groups/g/reset", skip(3, 4, "tiny")); status == 200 || status == 404 {
		t.Errorf("the copy is rejected: %d %s", status, body)
	}
	configs = map[string]*string{"cleanup.policy": new("compact,delete")}
	if _, err := kadm.NewClient(w.client()).CreateTopic(t.Context(), 1, 1, configs, "compacted"); err != nil {
		t.Fatal(err)
	}
	w.topic(records.SchemasTopic, 1)
	for _, unsuitable := range []string{"compacted", records.SchemasTopic} {
		w.rejected("POST", "groups/g/reset?dryRun=true", skip(3, 4, unsuitable), 400, "INVALID_REQUEST")
	}
	expect("after the failures", 3, 0)

	get[manage.ResetResult](w, "POST", "groups/g/reset", skip(3, 4, "dlq"))
	for _, l := range expect("after the skip", 5, 2) {
		if o := l.Origin; o == nil || o.Topic != "t" || o.Reader != "g" || strconv.Itoa(int(o.Offset)) != l.Value.Data {
			t.Errorf("dead letter %+v from %+v", l, o)
		}
	}
	w.rejected("POST", "groups/g/reset", skip(3, 4, "dlq"), 409, "INVALID_REQUEST")
	expect("after a repeated request", 5, 2)
}
