package commitlog

import (
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

func TestTimestampLookupReadsNoOlderSegment(t *testing.T) {
	w := newTestEnv(t)
	w.cfg.SegmentMs, w.cfg.IndexIntervalBytes = 5, 1
	counting, ops := false, 0
	w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, _ string) error {
		if counting && (op == vfstest.OpOpen || op == vfstest.OpRead) {
			ops++
		}
		return nil
	})
	l := w.open()
	const batches = 600
	for i := range int64(batches) {
		w.append(l, 0, records(1, 1, w.nowMs+i))
	}
	counting = true
	found, ok, err := l.OffsetForTime(w.nowMs + batches - 1)
	if err != nil || !ok {
		t.Fatalf("lookup by time: found %v, error %v; want a record", ok, err)
	}
	if found.Offset != batches-1 {
		t.Fatalf("the found offset is %v, want %v", found.Offset, batches-1)
	}
	if ops > 10 {
		t.Errorf("%d file operations for %d segments", ops, len(l.segmentList()))
	}
}
