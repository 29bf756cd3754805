package commitlog

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// marker appends a transaction marker for the producer.
func (w *testEnv) marker(l *Log, id int64, epoch int16, bumped bool) error {
	_, err := l.Append(0, batch.BuildMarker(id, epoch, batch.EndTxnMarker{Commit: true, CoordinatorEpoch: 1}, w.nowMs),
		AppendCheck{Origin: Coordinator, Bumped: bumped})
	return err
}

// TestGuards verifies that a transaction starts only after it has been verified with the coordinator, and not if it has
// ended since (KIP-890).
func TestGuards(t *testing.T) {
	w := newTestEnv(t)
	l := w.open(recoveryPoint(0))
	begin := func() error {
		_, err := l.Append(0, txnBatch(7, 0, 0, 1, true), AppendCheck{Guarded: true})
		return err
	}
	guard := func() {
		t.Helper()
		h, err := batch.ParseHeader(txnBatch(7, 0, 0, 1, true))
		if err != nil {
			t.Fatal(err)
		}
		if needed, err := l.BeginVerification(0, &h); err != nil || !needed {
			t.Fatalf("verification required = %v, err = %v; want true", needed, err)
		}
	}
	if err := begin(); !errors.Is(err, ErrUnverifiedTxn) {
		t.Errorf("unverified batch: %v", err)
	}
	guard()
	if err := begin(); !errors.Is(err, ErrUnverifiedTxn) {
		t.Errorf("batch with verification in progress: %v", err)
	}
	l.MarkVerified(7, 0)
	if err := w.marker(l, 7, 0, false); err != nil {
		t.Fatal(err)
	}
	if err := begin(); !errors.Is(err, ErrUnverifiedTxn) {
		t.Errorf("batch of a completed transaction: %v", err)
	}
	guard()
	l.MarkVerified(7, 0)
	if err := begin(); err != nil {
		t.Errorf("a verified batch: %v", err)
	}
}

// TestLateMarker verifies that a duplicate marker does not end the producer's next transaction (KIP-1228).
func TestLateMarker(t *testing.T) {
	w := newTestEnv(t)
	l := w.open(recoveryPoint(0))
	w.append(l, 0, txnBatch(7, 0, 0, 1, true))
	if err := w.marker(l, 7, 1, true); err != nil {
		t.Fatal(err)
	}
	w.append(l, 0, txnBatch(7, 1, 0, 1, true))
	if err := w.marker(l, 7, 1, true); !errors.Is(err, ErrInvalidProducerEpoch) {
		t.Errorf("a late marker: %v", err)
	}
	if stable, err := l.LastStableOffset(l.EndOffset()); err != nil || stable != 2 {
		t.Errorf("next transaction starts at %d, want 2: %v", stable, err)
	}
}
