package commitlog

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/batch"
	"github.com/brolga-io/brolga/internal/vfs"
)

// TestNoTransactionsCostNoFiles: without aborted transactions, a read_committed reader opens
// no index files. It notices the first transaction that aborts.
func TestNoTransactionsCostNoFiles(t *testing.T) {
	w := newWorld(t)
	w.cfg.SegmentBytes = 400
	opened := 0
	w.env.FS = vfs.NewErrorFS(w.mem, func(op vfs.Op, name string) error {
		if op == vfs.OpOpen && strings.HasSuffix(name, txnSuffix) {
			opened++
		}
		return nil
	})
	l := w.open(recoveryPoint(0))
	for range 20 {
		w.append(l, 0, records(1, 100, w.nowMs))
	}
	ask := func() int {
		t.Helper()
		got, err := l.AbortedTxns(0, l.EndOffset())
		if err != nil {
			t.Fatal(err)
		}
		return len(got)
	}
	if ask(); opened < 2 {
		t.Fatalf("looked at %d segments", opened)
	}
	opened = 0
	if n := ask(); n != 0 || opened != 0 {
		t.Errorf("found %d aborted transactions in %d files", n, opened)
	}
	w.append(l, 0, txnBatch(1, 0, 0, 1, true))
	if _, err := l.Append(0, batch.BuildMarker(1, 0, batch.EndTxnMarker{CoordinatorEpoch: 1}, w.nowMs),
		AppendCheck{Origin: Coordinator}); err != nil {
		t.Fatal(err)
	}
	if n := ask(); n != 1 {
		t.Errorf("found %d aborted transactions of 1", n)
	}
}
