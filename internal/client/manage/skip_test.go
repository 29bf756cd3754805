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
		if err != nil {
			t.Fatalf("%s: fetching the offsets: %v", when, err)
		}
		if at, _ := offsets.Lookup("t", 0); at.At != committed {
			t.Fatalf("%s: got committed offset %d, want %d", when, at.At, committed)
		}
		if len(copies) != letters {
			t.Fatalf("%s: got %d dead letters, want %d", when, len(copies), letters)
		}
		return copies
	}

	plan, err := f.dryRun().ResetGroup("g", skip(3, 4, "dlq"))
	f.check(err)
	const following = 5 // records that are shown after the skipped ones
	if plan.Blocked == "" {
		t.Error("the plan is not blocked, although the group has a member")
	}
	if r := plan.Records; len(r) != 2+following {
		t.Errorf("the plan shows %d records, want %d", len(r), 2+following)
	} else if r[0].Value.Data != "3" {
		t.Errorf("the first record of the plan is %q, want 3", r[0].Value.Data)
	} else if !r[1].Skipped {
		t.Error("the plan does not skip offset 4")
	} else if r[2].Skipped {
		t.Error("the plan skips offset 5, which follows the range")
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
		o := deadletter.Of(l.Headers)
		if o == nil {
			t.Errorf("dead letter %q has no origin in its headers %v", l.Value, l.Headers)
			continue
		}
		if o.Topic != "t" {
			t.Errorf("dead letter %q: got topic %q, want t", l.Value, o.Topic)
		}
		if o.Reader != "g" {
			t.Errorf("dead letter %q: got reader %q, want g", l.Value, o.Reader)
		}
		if strconv.Itoa(int(o.Offset)) != string(l.Value) {
			t.Errorf("got a dead letter from offset %d, want %s", o.Offset, l.Value)
		}
	}
	f.rejected(errorOf(f.operation().ResetGroup("g", skip(3, 4, "dlq"))), 409, "INVALID_REQUEST")
	expect("after a repeated request", 5, 2)
}
