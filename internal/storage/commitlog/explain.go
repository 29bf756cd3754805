package commitlog

import (
	"math"

	"github.com/brolga-io/brolga/internal/model/cleanup"
)

// ExplainCleanup notes what EnforceRetention and the cleaner would do with the oldest records now, and why. The arguments are those of
// CleanableRange. It changes nothing, and says nothing about a log whose segments are left to tiered storage.
func (l *Log) ExplainCleanup(note cleanup.Note, checkpoint, highWatermark, nowMs int64) error {
	if err := l.Load(); err != nil {
		return err
	}

	cfg, list := l.Config(), l.segmentList()
	if len(list) == 0 || l.keepsSegments(cfg) {
		return nil
	}

	// Without the high watermark, this also finds the segments that only wait for it.
	expired, end, err := l.deletableSegments(nowMs, math.MaxInt64, new(RetentionResult))
	switch {
	case err != nil:
		return err
	case end > highWatermark:
		note(0, "Expired records are kept until they are committed. Check that the partition has min.insync.replicas in sync.")
	case len(expired) > 0:
		note(0, "The oldest segment has expired. The next check deletes it (log.retention.check.interval.ms), unless a backup is reading it.")
	case cfg.Delete:
		largestMs, _, err := l.largestTimestamp(list[0])
		if err != nil {
			return err
		}

		note.Limits("", cfg.RetentionMs, cfg.RetentionBytes, largestMs, nowMs)
		hasLimit := cfg.RetentionMs >= 0 || cfg.RetentionBytes >= 0
		// explainCompaction says the same about the active segment.
		if hasLimit && len(list) == 1 && !cfg.Compact {
			return l.ExplainRoll(note, "each new record postpones the deletion of the oldest", nowMs)
		}
	case !cfg.Compact:
		note(0, "Records are neither deleted nor compacted, because cleanup.policy is empty.")
	}

	if !cfg.Compact {
		return nil
	}
	return l.explainCompaction(note, checkpoint, highWatermark, nowMs)
}

func (l *Log) explainCompaction(note cleanup.Note, checkpoint, highWatermark, nowMs int64) error {
	cfg := l.Config()
	cleanable, err := l.CleanableRange(checkpoint, highWatermark, nowMs)
	if err != nil {
		return err
	}

	if cleanable.Due(cfg) {
		note(0, "Compaction is due, and waits for a cleaner. An idle one starts within log.cleaner.backoff.ms; "+
			"a busy one may need more log.cleaner.threads.")
		return nil
	}
	if cleanable.DirtyBytes > 0 {
		note(0, "Compaction waits until the uncompacted share of the closed segments exceeds min.cleanable.dirty.ratio=%v, "+
			"or a record in them is older than max.compaction.lag.ms.", cfg.MinCleanableDirtyRatio)
	}

	if cleanable.CleanBytes > 0 {
		note(0, "The compacted segments keep any tombstones until the first compaction after delete.retention.ms=%d.", cfg.DeleteRetentionMs)
	}

	// The rest explains why the range ends where it does.
	list := l.segmentList()
	first := max(0, segmentFor(list, cleanable.To))
	switch {
	case first >= len(list)-1:
		return l.ExplainRoll(note, "its records cannot be compacted", nowMs)
	case cleanable.stable < min(highWatermark, list[first+1].base):
		note(0, cleanup.OpenTransaction)
	case cleanable.recentMs != 0:
		note(cleanup.After(cleanable.recentMs, cfg.MinCompactionLagMs), "The next segment cannot be compacted until {time}, "+
			"when its newest record is older than min.compaction.lag.ms=%d.", cfg.MinCompactionLagMs)
		note.IfFuture(cleanable.recentMs, nowMs)
	default:
		note(0, "The next segment cannot be compacted until it is flushed and committed, which needs min.insync.replicas in sync.")
	}
	return nil
}

// ExplainRoll notes when the active segment of a loaded log will roll, unless it is empty. consequence completes
// "The active segment has not rolled, so".
func (l *Log) ExplainRoll(note cleanup.Note, consequence string, nowMs int64) error {
	cfg := l.Config()
	_, active, size := l.tail()
	if size == 0 {
		return nil
	}
	index, err := l.indexesOf(active)
	if err != nil {
		return err
	}

	index.mu.Lock()
	startedMs := nowMs - l.segmentAge(index, cfg, nowMs)
	index.mu.Unlock()

	setting := "segment.ms"
	if cfg.maxSegmentMs() < cfg.SegmentMs {
		setting = "max.compaction.lag.ms"
	}
	note(cleanup.After(startedMs, l.segmentMs(active.base, cfg)), "The active segment has not rolled, so %s. It rolls at segment.bytes=%d, "+
		"or with the first record whose timestamp is after {time} (%s=%d).", consequence, cfg.SegmentBytes, setting, cfg.maxSegmentMs())
	note.IfFuture(startedMs, nowMs)
	return nil
}
