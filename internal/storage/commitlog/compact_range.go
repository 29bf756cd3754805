package commitlog

import "math"

// CleanableRange is the part of a log that can be compacted (Kafka's LogToClean).
type CleanableRange struct {
	From int64 // first offset that has never been compacted
	To   int64 // base offset of the first uncleanable segment

	CleanBytes int64 // size of the segments below From
	DirtyBytes int64 // size of the segments between From and To
	// Overdue is set if a record is older than max.compaction.lag.ms, in which case the dirty ratio is ignored.
	Overdue bool
	// Reset is set if the checkpoint was outside the log or above a truncation point and must be replaced with From.
	Reset bool

	// Pinned is set if a compaction cannot replace segments until a Pin has been released.
	Pinned bool
	// NoPurge is set by the caller to retain tombstones and markers even after delete.retention.ms.
	NoPurge bool

	stable   int64 // the last stable offset
	recentMs int64 // the largest timestamp in the segment at To, if min.compaction.lag.ms excludes it; otherwise 0
}

// Ratio returns the dirty fraction of the cleanable bytes.
func (d *CleanableRange) Ratio() float64 {
	if total := d.CleanBytes + d.DirtyBytes; total > 0 {
		return float64(d.DirtyBytes) / float64(total)
	}
	return 0
}

// Due reports whether the range is to be compacted.
func (d *CleanableRange) Due(cfg *Config) bool {
	return d.DirtyBytes > 0 && (d.Ratio() > cfg.MinCleanableDirtyRatio || d.Overdue)
}

// CleanableRange returns the range that a compaction would process. checkpoint is the offset up to which the log has been
// compacted, or Unknown. Records are excluded if they are in the active segment, at or above highWatermark, unsynced,
// part of an open transaction, or younger than min.compaction.lag.ms.
func (l *Log) CleanableRange(checkpoint, highWatermark, nowMs int64) (CleanableRange, error) {
	stable, err := l.LastStableOffset(highWatermark)
	if err != nil {
		return CleanableRange{}, err
	}
	if err := l.Load(); err != nil {
		return CleanableRange{}, err
	}

	cleanable := CleanableRange{From: checkpoint, stable: stable}
	start, end := l.start.Load(), l.end.Load()
	if truncatedTo := l.truncatedTo.Load(); cleanable.From > truncatedTo {
		cleanable.From, cleanable.Reset = truncatedTo, true
	}
	if cleanable.From < start || cleanable.From > end {
		cleanable.From, cleanable.Reset = start, checkpoint != Unknown // a log that was never compacted has no checkpoint to replace
	}

	cfg := l.Config()
	// A record may supersede another only once it is committed and synced. If a truncation or a power failure then removed it,
	// its key would be left without either value.
	bound := min(stable, l.recoveryPoint.Load())
	list := l.segmentList()
	cleanable.To = cleanable.From
	if l.keepsSegments(cfg) {
		return cleanable, nil
	}

	for i := 0; i+1 < len(list) && list[i+1].base <= bound; i++ {
		seg, next := list[i], list[i+1].base
		if next <= cleanable.From {
			cleanable.CleanBytes += seg.size.Load()
			continue
		}

		recent, overdue, err := l.checkCompactionLag(seg, cfg, nowMs)
		if err != nil {
			return CleanableRange{}, err
		}
		if recent {
			cleanable.recentMs, _, _ = l.largestTimestamp(seg) // checkCompactionLag has just read it
			break
		}

		cleanable.DirtyBytes += seg.size.Load()
		cleanable.Overdue = cleanable.Overdue || overdue
		cleanable.To = next
	}

	cleanable.Pinned = cleanable.To > cleanable.From && l.blockedByPin()
	return cleanable, nil
}

// checkCompactionLag compares the age of a sealed segment's records with min.compaction.lag.ms and
// max.compaction.lag.ms.
func (l *Log) checkCompactionLag(seg *segment, cfg *Config, nowMs int64) (recent, overdue bool, err error) {
	if cfg.MinCompactionLagMs <= 0 && cfg.MaxCompactionLagMs == math.MaxInt64 {
		return false, false, nil
	}

	index, err := l.indexesOf(seg)
	if err != nil {
		return false, false, err
	}
	largest, _, err := l.largestTimestamp(seg)
	if err != nil {
		return false, false, err
	}

	index.mu.Lock()
	first := index.firstMs
	index.mu.Unlock()
	recent = cfg.MinCompactionLagMs > 0 && largest > nowMs-cfg.MinCompactionLagMs
	overdue = first > 0 && first < nowMs-cfg.MaxCompactionLagMs
	return recent, overdue, nil
}

// MayCompact reports whether the log has a segment besides the active one. It does not load
// the log.
func (l *Log) MayCompact() (bool, error) {
	if l.loaded.Load() {
		return len(l.segmentList()) > 1, nil
	}
	if l.Unused() {
		return false, nil
	}

	entries, err := l.readDir()
	if err != nil {
		return false, l.mapClosedError(err)
	}

	n := 0
	for _, e := range entries {
		if _, suffix, ok := parseOffsetName(e.Name()); ok && suffix == logSuffix {
			n++
		}
	}
	return n > 1, nil
}
