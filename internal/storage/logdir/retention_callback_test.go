package logdir

import (
	"testing"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// TestRetentionReportsShortenedLogs verifies that only logs from which retention deleted segments are reported.
func TestRetentionReportsShortenedLogs(t *testing.T) {
	w := newTestEnv(t)
	w.cfg.Log.RetentionMs, w.cfg.Log.SegmentBytes = 1000, 200
	d := w.open()
	defer d.Close(false)
	d.SetHighWatermarks(func(commitlog.TopicPartition) (int64, bool) { return 20, true })
	var notified []commitlog.TopicPartition
	d.SetOnShortened(func(tp commitlog.TopicPartition) { notified = append(notified, tp) })
	w.fill(w.create(d, tp("a", 0), id(1)), 20)
	w.create(d, tp("b", 0), id(2))
	w.nowMs.Add(3600_000)
	d.EnforceRetention(w.now())
	if len(notified) != 1 || notified[0] != tp("a", 0) {
		t.Errorf("told of %v", notified)
	}
	d.EnforceRetention(w.now())
	if len(notified) != 1 {
		t.Errorf("told again: %v", notified)
	}
}
