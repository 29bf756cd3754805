package logdir

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// SaveStartOffsets persists the start offsets of logs, with one checkpoint write per directory, so that deleted records do
// not reappear after a crash. On failure it returns commitlog.ErrStorage and takes the affected directories offline.
// Logs that no longer belong to a partition are skipped.
func (d *Dirs) SaveStartOffsets(logs []*commitlog.Log) error {
	for {
		logsByDir := d.groupByDir(logs)
		var errs []error
		for _, dir := range d.dirs {
			if _, ok := logsByDir[dir]; !ok {
				continue
			}
			if err := d.saveStartOffsets(dir); err != nil {
				errs = append(errs, err)
			}
		}
		if err := errors.Join(errs...); err != nil {
			return fmt.Errorf("%w: %w", commitlog.ErrStorage, err)
		}

		// A partition that has moved in the meantime may be in neither checkpoint, so the writes are then repeated.
		if again := d.groupByDir(logs); sameDirs(logsByDir, again) {
			return nil
		}
	}
}

func (d *Dirs) saveStartOffsets(dir *dataDir) error {
	if dir.offline() {
		return ErrOffline
	}
	err := d.writeStartOffsets(dir)
	if err != nil {
		d.fail(dir, err)
	}
	return err
}

// logsByDir groups logs by the data directory whose checkpoint must include them.
type logsByDir map[*dataDir]map[*commitlog.Log]struct{}

func (d *Dirs) groupByDir(logs []*commitlog.Log) logsByDir {
	groups := logsByDir{}
	for _, l := range logs {
		dir := d.publishedDirOf(l)
		if dir == nil {
			continue
		}
		if groups[dir] == nil {
			groups[dir] = map[*commitlog.Log]struct{}{}
		}
		groups[dir][l] = struct{}{}
	}
	return groups
}

// publishedDirOf returns the data directory of a log, or nil if it no longer belongs to a partition. If a move is switching
// directories, it waits for the switch.
func (d *Dirs) publishedDirOf(l *commitlog.Log) *dataDir {
	tp, ok := commitlog.ParseTopicPartition(filepath.Base(l.Dir()))
	if !ok {
		return nil
	}

	for {
		d.mu.RLock()
		p := d.partitions[tp]
		d.mu.RUnlock()
		switch {
		case p == nil || p.log != l:
			return nil
		case filepath.Clean(p.dir.path) == filepath.Dir(l.Dir()):
			return p.dir
		}
		d.lockPartition(tp)() // waits for takeOver, which holds the lock until it has published the new directory
	}
}

// sameDirs reports whether each log in b has the same directory in a. Logs that only a has do not matter.
func sameDirs(a, b logsByDir) bool {
	for dir, logs := range b {
		for l := range logs {
			if _, ok := a[dir][l]; !ok {
				return false
			}
		}
	}
	return true
}

// writeStartOffsets checkpoints the start offsets of the logs in dir. It collects them under checkpointMu, so that an older
// state never overwrites a newer one.
func (d *Dirs) writeStartOffsets(dir *dataDir) error {
	dir.checkpointMu.Lock()
	defer dir.checkpointMu.Unlock()
	var starts checkpoint
	for _, p := range d.partitionsIn(dir) {
		start := p.start // a damaged log keeps its checkpointed value
		if p.log != nil {
			_, start = p.log.Checkpoints()
		}
		if start > 0 {
			starts.add(p.tp, start)
		}
	}
	return d.replaceCheckpointLocked(dir, logStartName, &starts)
}

// saveStartOffsetOf checkpoints the start offset of the log in logDir. It is called with that log's mutex held.
func (d *Dirs) saveStartOffsetOf(logDir string) error {
	if p := d.partitionAt(logDir); p != nil {
		return d.writeStartOffsets(p.dir)
	}
	return nil
}
