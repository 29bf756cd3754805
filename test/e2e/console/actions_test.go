//go:build integration

package console

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestActionsMatchThePage checks that the console acts on no more, and shows no less, than it says.
func TestActionsMatchThePage(t *testing.T) {
	t.Parallel()
	w := newWorld(t, withAuthorizer, "super.users=User:ANONYMOUS", "console.allow.anonymous=true")
	for _, topic := range []string{"pay", "pay-copy", "pay-loaded", "late", "live", "jobs", "jobs-dlq", "held"} {
		harness.CreateTopic(t, w.broker.Address, topic, 1)
	}

	payments := harness.NewFranz(t, w.broker.Address, kgo.TransactionalID("shop"))
	for _, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
		w.must(payments.BeginTransaction())
		w.must(payments.ProduceSync(t.Context(),
			&kgo.Record{Topic: "pay", Key: []byte("my key"), Value: fmt.Append(nil, "committed: ", end)},
			&kgo.Record{Topic: "pay", Key: []byte{0xff, 0}, Headers: []kgo.RecordHeader{{Key: "h", Value: []byte("ü")}}},
		).FirstErr())
		w.must(payments.EndTransaction(t.Context(), end))
	}

	var records []*kgo.Record
	for _, hours := range []time.Duration{50, 1, 49, 48} {
		records = append(records, &kgo.Record{Topic: "late", Timestamp: time.Now().Add(-hours * time.Hour)})
	}
	for i := range 60_000 {
		origin := []kgo.RecordHeader{{Key: "__connect.errors.topic", Value: []byte("jobs")}}
		records = append(records, &kgo.Record{Topic: "jobs-dlq", Value: fmt.Appendf(nil, "%0200d", i), Headers: origin})
	}
	w.must(harness.NewFranz(t, w.broker.Address).ProduceSync(t.Context(), records...).FirstErr())

	// The group has read all that precedes a transaction, which stays open.
	waiting := harness.NewFranz(t, w.broker.Address, kgo.ConsumerGroup("waiting"), kgo.ConsumeTopics("held"),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	w.must(waiting.ProduceSync(t.Context(), &kgo.Record{Topic: "held"}).FirstErr())
	w.must(waiting.CommitRecords(t.Context(), waiting.PollRecords(t.Context(), 1).Records()...))
	open := harness.NewFranz(t, w.broker.Address, kgo.TransactionalID("open"), kgo.TransactionTimeout(14*time.Minute))
	w.must(open.BeginTransaction())
	w.must(open.ProduceSync(t.Context(), &kgo.Record{Topic: "held"}).FirstErr())

	runBrowser(t, "actions.test.mjs", w.env()...)
}

// TestNextHolderOfAName uses a cluster with authentication, whose super user root has the password pw.
func TestNextHolderOfAName(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "listeners=PLAINTEXT://"+freeAddress(t)+",SASL_PLAINTEXT://"+freeAddress(t), "inter.broker.listener.name=PLAINTEXT",
		"sasl.enabled.mechanisms=SCRAM-SHA-256", withAuthorizer, "super.users=User:ANONYMOUS;User:root")
	runBrowser(t, "next_holder.test.mjs", w.env("OTHER_CLUSTER="+harness.Start(t).Address)...)
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}
