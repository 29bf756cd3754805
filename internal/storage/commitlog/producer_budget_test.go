package commitlog

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/base/fair"
)

func TestProducerBudgetRejectsOnlyNewProducers(t *testing.T) {
	w := newTestEnv(t)
	budget := fair.NewStateBudget(23 * producerBytes)
	w.env.Stored, w.env.ProducerIDExpirationMs = budget, 1
	l := w.open()
	for id := range int64(20) {
		w.append(l, 0, produced(id, 0, 0, 1, w.nowMs))
	}
	for range 2 {
		_, err := l.Append(0, produced(20, 0, 0, 1, w.nowMs), AppendCheck{})
		if !errors.Is(err, ErrTooManyProducers) {
			t.Fatalf("a producer beyond the topic's share: %v", err)
		}
		if !w.append(l, 0, produced(0, 0, 0, 1, w.nowMs)).Duplicate {
			t.Fatal("a retry was appended again")
		}
		w.append(l, 0, produced(1, 0, 1, 1, w.nowMs))
		if err := l.Close(true); err != nil || budget.Used() != 0 {
			t.Fatalf("%d bytes are charged after closing: %v", budget.Used(), err)
		}
		l = w.open()
	}
	replicated := produced(21, 0, 0, 1, w.nowMs)
	if _, err := l.Append(0, replicated, AppendCheck{Origin: Replication}); err != nil || budget.Used() != 21*producerBytes {
		t.Fatalf("%d bytes are charged after replicating: %v", budget.Used(), err)
	}
	expireIdle(l, 1)
	if budget.Used() != 0 {
		t.Errorf("%d bytes are charged after they expired", budget.Used())
	}
}

func TestCopiedProducersDoNotBlockOtherTopics(t *testing.T) {
	w := newTestEnv(t)
	const capacity = 2000 * producerBytes
	w.env.Stored = fair.NewStateBudget(capacity)
	w.env.Stored.Add(fair.ByTopic("mirrored"), 2*capacity)
	l := w.open()
	for id := range int64(20) {
		w.append(l, 0, produced(id, 0, 0, 1, w.nowMs))
	}
}
