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
	var bestDirt commitlog.CleanableRange
	nowMs := c.d.now()
	dirtiest := 0.0

	// The logs are inspected without mu. This count reveals those that another cleaner compacts in the meantime.
	c.mu.Lock()
	compactionsBefore := c.state.Compactions
	c.mu.Unlock()

	candidates, watermarks := c.candidates()
	for _, p := range candidates {
		dirt, ok := c.inspect(p, watermarks, nowMs)
		if !ok {
			continue
		}
		ratio := dirt.Ratio()
		dirtiest = max(dirtiest, ratio)
		due := ratio > p.log.Config().MinCleanableDirtyRatio || dirt.Overdue
		if due && dirt.DirtyBytes > 0 && (best == nil || precedes(&dirt, &bestDirt)) {
			best, bestDirt = p, dirt
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.LastRunMs, c.state.MaxDirtyRatio = nowMs, dirtiest
	if best != nil {
		if _, taken := c.busy[best]; taken || best.lastCompaction > compactionsBefore {
			return nil, bestDirt // another cleaner claimed it first, and may even have finished
		}
		c.busy[best] = struct{}{}
	}
	return best, bestDirt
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

	gone := func(p *partition) bool { return d.partitions[p.tp] != p }
	maps.DeleteFunc(c.state.uncleanable, func(p *partition, _ error) bool { return gone(p) || !p.log.Config().Compact })
	maps.DeleteFunc(c.idle, func(p *partition, _ struct{}) bool { return gone(p) || p.log.Loaded() })
	maps.DeleteFunc(c.postponed, func(_ *partition, ms int64) bool { return d.now()-ms >= noSpaceDelayMs || d.now() < ms })

	if d.watermarks == nil {
		return nil, nil
	}

	var out []*partition
	for _, p := range d.partitions {
		if p.log == nil || p.dir.offline() || !p.log.Config().Compact {
			continue
		}
		_, busy := c.busy[p]
		_, idle := c.idle[p]
		_, postponed := c.postponed[p]
		if !busy && !idle && !postponed && c.state.uncleanable[p] == nil {
			out = append(out, p)
		}
	}
	slices.SortFunc(out, compare)
	return out, d.watermarks
}

// inspect returns the cleanable range of p's log, or false if it has none or cannot be inspected.
func (c *cleaners) inspect(
	p *partition, watermarks func(commitlog.TopicPartition) (int64, bool), nowMs int64,
) (commitlog.CleanableRange, bool) {
	may, err := p.log.MayCompact()
	if err == nil && !may {
		// An unloaded log cannot gain a segment, so candidates skips it until it has been loaded.
		if !p.log.Loaded() {
			c.mu.Lock()
			c.idle[p] = struct{}{}
			c.mu.Unlock()
		}
		return commitlog.CleanableRange{}, false
	}

	dirt := commitlog.CleanableRange{}
	if err == nil {
		highWatermark, ok := watermarks(p.tp) // may load the log
		if !ok {
			return dirt, false
		}
		dirt, err = p.log.CleanableRange(p.cleanedTo(), highWatermark, nowMs)
	}
	if err != nil {
		c.handleInspectError(p, err)
		return dirt, false
	}

	if dirt.Reset {
		c.d.cfg.Logger.Warn("Resetting the cleaner checkpoint because it is outside the log or above a truncation point", "topic", p.tp.Topic,
			"partition", p.tp.Partition, "to", dirt.From)
		c.d.setCleaned(p, dirt.From)
	}
	return dirt, true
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

// writeCleanerCheckpoint rewrites the cleaner-offset-checkpoint file of dd.
func (d *Dirs) writeCleanerCheckpoint(dd *dataDir) error {
	var c checkpoint

	partitions := d.inDir(dd)
	dd.checkpointMu.Lock()
	for _, p := range partitions {
		if p.cleaned != commitlog.Unknown {
			c.add(p.tp, p.cleaned)
		}
	}
	dd.checkpointMu.Unlock()

	return d.replace(dd, cleanerOffsetName, &c)
}
