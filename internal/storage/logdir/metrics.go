package logdir

import (
	"iter"

	"github.com/brolga-io/brolga/internal/model/metrics"
)

// EachLog iterates over the metrics of each log without loading any. The values for an unloaded log come from its
// directory listing and the checkpoints.
func (d *Dirs) EachLog() iter.Seq[metrics.PartitionLog] {
	return func(yield func(metrics.PartitionLog) bool) {
		for _, tp := range d.All() {
			log, err := d.Get(tp)
			if err != nil {
				continue // its directory is offline, or it was just deleted
			}
			o := log.Overview()
			if !yield(metrics.PartitionLog{
				Topic: tp.Topic, Partition: tp.Partition, Bytes: o.Bytes, Segments: o.Segments, Start: o.Start, End: o.End,
			}) {
				return
			}
		}
	}
}

// cleanerCounts returns the cleaner metrics.
func (d *Dirs) cleanerCounts() metrics.CleanerCounts {
	s := d.Cleaner()
	c := metrics.CleanerCounts{
		SinceLastRunMs:         -1, // no cleaner has run yet
		MaxDirtyRatio:          s.MaxDirtyRatio,
		Compactions:            s.Compactions,
		ReadBytes:              s.ReadBytes,
		WrittenBytes:           s.WrittenBytes,
		UncleanableByDirectory: map[string]int{},
	}
	if s.LastRunMs > 0 {
		c.SinceLastRunMs = max(0, d.now()-s.LastRunMs)
	}

	for _, dir := range d.Dirs() {
		c.UncleanableByDirectory[dir.Path] = 0
	}
	for tp := range s.Uncleanable {
		if place, ok := d.Describe(tp); ok {
			c.UncleanableByDirectory[place.Dir]++
		}
	}
	return c
}

// Counts returns the totals of all logs and the state of the directories.
func (d *Dirs) Counts() metrics.LogCounts {
	c := metrics.LogCounts{Cleaner: d.cleanerCounts(), Directories: map[string]bool{}}
	for log := range d.EachLog() {
		c.Logs++
		c.Segments += log.Segments
		c.Bytes += log.Bytes
	}

	for _, dir := range d.Dirs() {
		c.Directories[dir.Path] = dir.Offline
		if dir.Offline {
			c.OfflineDirectories++
		}
	}
	return c
}
