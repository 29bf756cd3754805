package manage_test

import (
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/deadletter"
)

func TestSkip(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("t", 1)
	f.topic("dlq", 2)
	f.fill("t", 1, 20)
	member := f.consume("g", "t", 3)
	skip := func(from, through jsontype.Int64, deadLetters string) manage.Reset {
		return manage.Reset{To: manage.ResetSkip, Skip: &manage.Skip{Topic: "t", From: &from, Through: &through, DeadLetterTopic: deadLetters}}
	}
	expect := func(when string, committed int64, letters int) []*kgo.Record {
		t.Helper()
		offsets, err := kadm.NewClient(f.client()).FetchOffsets(t.Context(), "g")
		copies := f.readAll("dlq")
		if at, _ := offsets.Lookup("t", 0); err != nil || at.At != committed || len(copies) != letters {
			t.Fatalf("%s: offset %d, %d dead letters, %v", when, at.At, len(copies), err)
		}
		return copies
	}

	plan, err := f.dryRun().ResetGroup("g", skip(3, 4, "dlq"))
	f.check(err)
	const following = 5 // records that are shown after the skipped ones
	if r := plan.Records; plan.Blocked == "" || len(r) != 2+following || r[0].Value.Data != "3" || !r[1].Skipped || r[2].Skipped {
		t.Errorf("plan %+v", plan)
	}
	f.rejected(errorOf(f.operation().ResetGroup("g", skip(3, 4, "dlq"))), 409, "NON_EMPTY_GROUP")
	member.Close()
	f.rejected(errorOf(f.operation().ResetGroup("g", skip(2, 4, "dlq"))), 409, "INVALID_REQUEST")
	for _, invalid := range []manage.Reset{skip(3, 2, "dlq"), skip(3, 20, "dlq"), skip(3, 4, "t"), {To: manage.ResetSkip}} {
		f.rejected(errorOf(f.operation().ResetGroup("g", invalid)), 400, "INVALID_REQUEST")
	}
	configs := map[string]*string{"max.message.bytes": new("1")}
	if _, err := kadm.NewClient(f.client()).CreateTopic(t.Context(), 1, 1, configs, "tiny"); err != nil {
		t.Fatal(err)
	}
	_, err = f.operation().ResetGroup("g", skip(3, 4, "tiny"))
	if err == nil {
		t.Fatal("the skip succeeded although the copy is rejected")
	}
	if problem, _ := failure.Explain(err); problem.Status == 404 {
		t.Errorf("the copy is rejected: %v", err)
	}
	configs = map[string]*string{"cleanup.policy": new("compact,delete")}
	if _, err := kadm.NewClient(f.client()).CreateTopic(t.Context(), 1, 1, configs, "compacted"); err != nil {
		t.Fatal(err)
	}
	f.topic(records.SchemasTopic, 1)
	for _, unsuitable := range []string{"compacted", records.SchemasTopic} {
		f.rejected(errorOf(f.dryRun().ResetGroup("g", skip(3, 4, unsuitable))), 400, "INVALID_REQUEST")
	}
	expect("after the failures", 3, 0)

	f.check(errorOf(f.operation().ResetGroup("g", skip(3, 4, "dlq"))))
	for _, l := range expect("after the skip", 5, 2) {
		if o := deadletter.Of(l.Headers); o == nil || o.Topic != "t" || o.Reader != "g" || strconv.Itoa(int(o.Offset)) != string(l.Value) {
			t.Errorf("dead letter %+v from %+v", l, o)
		}
	}
	f.rejected(errorOf(f.operation().ResetGroup("g", skip(3, 4, "dlq"))), 409, "INVALID_REQUEST")
	expect("after a repeated request", 5, 2)
}
