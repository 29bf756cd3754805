package logdir

import (
	"errors"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// pickDirtiest returns the log with the highest compaction priority, and marks it as being compacted (Kafka's
// grabFilthiestCompactedLog). It returns nil if no log is due, or if another cleaner was faster.
func (c *cleaners) pickDirtiest() (*partition, commitlog.CleanableRange) {
	var best *partition
	var bestRange commitlog.CleanableRange
	nowMs := c.d.now()
	maxRatio := 0.0

	// The logs are inspected without mu. This count reveals those that another cleaner compacts in the meantime.
	c.mu.Lock()
	compactionsBefore := c.state.Compactions
	c.mu.Unlock()

	candidates, watermarks := c.candidates()
	for _, part := range candidates {
		cleanable, ok := c.inspect(part, watermarks, nowMs)
		if !ok {
			continue
		}
		maxRatio = max(maxRatio, cleanable.Ratio())
		if cleanable.Due(part.log.Config()) && (best == nil || precedes(&cleanable, &bestRange)) {
			best, bestRange = part, cleanable
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.LastRunMs, c.state.MaxDirtyRatio = nowMs, maxRatio
	if best == nil {
		return nil, bestRange
	}
	if _, taken := c.busy[best]; taken || best.lastCompaction > compactionsBefore {
		return nil, bestRange // another cleaner claimed it first, and may even have finished
	}
	c.busy[best] = struct{}{}
	return best, bestRange
}

// precedes reports whether a should be compacted before b. Pinned logs come last, because the cleaner may have to wait for them.
func precedes(a, b *commitlog.CleanableRange) bool {
	if a.Pinned != b.Pinned {
		return b.Pinned
	}
	return a.Ratio() > b.Ratio()
}

// candidates returns the logs with cleanup.policy=compact that are eligible for compaction, and the source of their high
// watermarks. It first drops the entries of uncleanable, idle and postponed that no longer apply.
func (c *cleaners) candidates() ([]*partition, func(commitlog.TopicPartition) (int64, bool)) {
	d := c.d
	d.mu.RLock()
	defer d.mu.RUnlock()
	c.mu.Lock()
	defer c.mu.Unlock()

	gone := func(part *partition) bool { return d.partitions[part.tp] != part }
	maps.DeleteFunc(c.state.uncleanable, func(part *partition, _ error) bool { return gone(part) || !part.log.Config().Compact })
	maps.DeleteFunc(c.idle, func(part *partition, _ struct{}) bool { return gone(part) || part.log.Loaded() })
	maps.DeleteFunc(c.postponed, func(_ *partition, sinceMs int64) bool {
		return d.now()-sinceMs >= noSpaceDelayMs || d.now() < sinceMs // the clock may have been set back
	})

	if d.watermarks == nil {
		return nil, nil
	}

	var eligible []*partition
	for _, part := range d.partitions {
		if part.log == nil || part.dir.offline() || !part.log.Config().Compact {
			continue
		}
		_, busy := c.busy[part]
		_, idle := c.idle[part]
		_, postponed := c.postponed[part]
		if !busy && !idle && !postponed && c.state.uncleanable[part] == nil {
			eligible = append(eligible, part)
		}
	}
	slices.SortFunc(eligible, comparePartitions)
	return eligible, d.watermarks
}

// inspect returns the cleanable range of a partition's log, or false if it has none or cannot be inspected.
func (c *cleaners) inspect(
	part *partition, watermarks func(commitlog.TopicPartition) (int64, bool), nowMs int64,
) (commitlog.CleanableRange, bool) {
	mayCompact, err := part.log.MayCompact()
	if err == nil && !mayCompact {
		// An unloaded log cannot gain a segment, so candidates skips it until it has been loaded.
		if !part.log.Loaded() {
			c.mu.Lock()
			c.idle[part] = struct{}{}
			c.mu.Unlock()
		}
		return commitlog.CleanableRange{}, false
	}

	cleanable := commitlog.CleanableRange{}
	if err == nil {
		highWatermark, ok := watermarks(part.tp) // may load the log
		if !ok {
			return cleanable, false
		}
		cleanable, err = part.log.CleanableRange(part.cleanedTo(), highWatermark, nowMs)
	}
	if err != nil {
		c.handleInspectError(part, err)
		return cleanable, false
	}

	if cleanable.Reset {
		c.d.cfg.Logger.Warn("Resetting the cleaner checkpoint because it is outside the log or above a truncation point", "topic", part.tp.Topic,
			"partition", part.tp.Partition, "to", cleanable.From)
		c.d.setCleaned(part, cleanable.From)
	}
	return cleanable, true
}

func (c *cleaners) handleInspectError(p *partition, err error) {
	switch {
	case isClosed(err), p.dir.offline(): // the log is gone or has already failed
	case errors.Is(err, commitlog.ErrStorage):
		c.d.Report(p.log, err)
	default:
		c.markUncleanable(p, err)
	}
}

// cleanedTo returns the offset up to which the log of p was compacted.
func (p *partition) cleanedTo() int64 {
	p.dir.checkpointMu.Lock()
	defer p.dir.checkpointMu.Unlock()
	return p.cleaned
}

// setCleaned records the offset up to which p was compacted and writes the cleaner checkpoint. If the write fails, the
// directory goes offline.
func (d *Dirs) setCleaned(p *partition, offset int64) {
	p.dir.checkpointMu.Lock()
	p.cleaned = offset
	p.dir.checkpointMu.Unlock()
	if err := d.writeCleanerCheckpoint(p.dir); err != nil {
		d.fail(p.dir, err)
	}
}

// writeCleanerCheckpoint rewrites the cleaner-offset-checkpoint file of dir.
func (d *Dirs) writeCleanerCheckpoint(dir *dataDir) error {
	var rows checkpoint

	partitions := d.partitionsIn(dir)
	dir.checkpointMu.Lock()
	for _, p := range partitions {
		if p.cleaned != commitlog.Unknown {
			rows.add(p.tp, p.cleaned)
		}
	}
	dir.checkpointMu.Unlock()

	return d.replaceCheckpoint(dir, cleanerOffsetName, &rows)
}
