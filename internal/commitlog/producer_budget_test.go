package commitlog

import (
	"errors"
	"testing"
)

func TestProducerBudgetRejectsOnlyNewProducers(t *testing.T) {
	w := newTestEnv(t)
	budget := NewProducerBudget(40 * producerBytes)
	w.env.Producers, w.env.ProducerIDExpirationMs = budget, 1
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
		if err := l.Close(true); err != nil || budget.used != 0 || len(budget.topics) != 0 {
			t.Fatalf("%d producers are charged after closing: %v", budget.used, err)
		}
		l = w.open()
	}
	if _, err := l.Append(0, produced(21, 0, 0, 1, w.nowMs), AppendCheck{Origin: Replication}); err != nil || budget.used != 21 {
		t.Fatalf("%d producers are charged after replicating: %v", budget.used, err)
	}
	expireIdle(l, 1)
	if budget.used != 0 {
		t.Errorf("%d producers are charged after they expired", budget.used)
	}
}
