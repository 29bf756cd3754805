package logdir

import (
	"github.com/brolga-io/brolga/internal/model/cleanup"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// ExplainCleanup is commitlog.Log.ExplainCleanup for a partition, and adds the state of the cleaners. It returns
// commitlog.ErrClosed if the partition has no log.
func (d *Dirs) ExplainCleanup(note cleanup.Note, tp commitlog.TopicPartition, highWatermark int64) error {
	d.mu.RLock()
	part := d.partitions[tp]
	d.mu.RUnlock()
	if part == nil || part.log == nil {
		return commitlog.ErrClosed
	}

	if part.log.Config().Compact {
		d.explainCleaner(note, part)
	}
	return part.log.ExplainCleanup(note, part.cleanedTo(), highWatermark, d.now())
}

// explainCleaner notes why the cleaners skip a log, if they do.
func (d *Dirs) explainCleaner(note cleanup.Note, part *partition) {
	d.cleanerMu.Lock()
	defer d.cleanerMu.Unlock()
	c := d.cleaners
	if c == nil {
		note(0, "Nothing is compacted, because log.cleaner.enable or log.cleaner.threads has turned the cleaner off.")
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state.uncleanable[part] != nil || c.postponed[part] != 0 {
		note(0, "The last compaction failed, because of an error or a lack of disk space. The leader's log has the cause.")
	}
}
