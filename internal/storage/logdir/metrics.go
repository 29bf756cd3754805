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
			overview := log.Overview()
			if !yield(metrics.PartitionLog{
				Topic: tp.Topic, Partition: tp.Partition, Bytes: overview.Bytes, Segments: overview.Segments, Start: overview.Start, End: overview.End,
			}) {
				return
			}
		}
	}
}

// cleanerCounts returns the cleaner metrics.
func (d *Dirs) cleanerCounts() metrics.CleanerCounts {
	state := d.Cleaner()
	counts := metrics.CleanerCounts{
		SinceLastRunMs:         -1, // no cleaner has run yet
		MaxDirtyRatio:          state.MaxDirtyRatio,
		Compactions:            state.Compactions,
		ReadBytes:              state.ReadBytes,
		WrittenBytes:           state.WrittenBytes,
		UncleanableByDirectory: map[string]int{},
	}
	if state.LastRunMs > 0 {
		counts.SinceLastRunMs = max(0, d.now()-state.LastRunMs)
	}

	for _, dir := range d.Dirs() {
		counts.UncleanableByDirectory[dir.Path] = 0
	}
	for tp := range state.Uncleanable {
		if info, ok := d.Describe(tp); ok {
			counts.UncleanableByDirectory[info.Dir]++
		}
	}
	return counts
}

// Counts returns the totals of all logs and the state of the directories.
func (d *Dirs) Counts() metrics.LogCounts {
	counts := metrics.LogCounts{Cleaner: d.cleanerCounts(), Directories: map[string]bool{}}
	for log := range d.EachLog() {
		counts.Logs++
		counts.Segments += log.Segments
		counts.Bytes += log.Bytes
	}

	for _, dir := range d.Dirs() {
		counts.Directories[dir.Path] = dir.Offline
		if dir.Offline {
			counts.OfflineDirectories++
		}
	}
	return counts
}
