package logdir

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// ErrDuplicate indicates that a partition exists in two directories and it is not yet known which is valid. Create
// resolves the conflict using the metadata.
var ErrDuplicate = errors.New("partition found in two data directories")

// duplicateDir is one of several directories of a partition, with its checkpoint values.
type duplicateDir struct {
	*partition
	recoveryPoint, startOffset int64
	clean                      bool
}

// keepDuplicates records that tp exists in several directories, and leaves them untouched until the conflict is
// resolved.
func (d *Dirs) keepDuplicates(tp commitlog.TopicPartition, dirs ...*dataDir) {
	for _, dir := range dirs {
		if slices.ContainsFunc(d.duplicates[tp], func(dup duplicateDir) bool { return dup.dir == dir }) {
			continue // a third copy passes the first directory again
		}
		dir.live = slices.DeleteFunc(dir.live, func(x commitlog.TopicPartition) bool { return x == tp })
		d.duplicates[tp] = append(d.duplicates[tp], duplicateDir{
			partition:     dir.newPartition(tp),
			recoveryPoint: dir.recoveryPoint(tp),
			startOffset:   lookup(dir.startOffsets, tp),
			clean:         dir.clean,
		})
	}

	// Until the conflict is resolved, this entry without a log makes Get return ErrDuplicate.
	placeholder := dirs[0].newPartition(tp)
	placeholder.err = fmt.Errorf("%s exists in both %s and %s: %w", tp, dirs[0].path, dirs[1].path, ErrDuplicate)
	d.cfg.Logger.Warn("Partition exists in two data directories; the cluster metadata will determine which copy is used",
		"topic", tp.Topic, "partition", tp.Partition, "dir", dirs[0].path, "otherDir", dirs[1].path)
	d.setLocked(tp, placeholder)
}

// resolveDuplicates opens the copy with the given topic ID or, if several match, the one in the directory assigned by
// the metadata. It marks the other copies as stray, which is all of them if none has the topic ID. If several match and none
// is in the assigned directory, it changes nothing and returns the partition's error.
func (d *Dirs) resolveDuplicates(tp commitlog.TopicPartition, topicID UUID, assigned DirAssignment) error {
	d.mu.RLock()
	duplicates := d.duplicates[tp]
	d.mu.RUnlock()
	if duplicates == nil {
		return nil
	}

	var matching []duplicateDir
	for _, dup := range duplicates {
		if dup.dir.offline() {
			return fmt.Errorf("%s: %w", tp, ErrOffline)
		}
		id, err := dup.readTopicID(d.fs)
		if err != nil {
			d.fail(dup.dir, err)
			return err
		}
		if id == topicID {
			matching = append(matching, dup)
		}
	}

	if len(matching) > 1 {
		matching = slices.DeleteFunc(matching, func(dup duplicateDir) bool { return dup.dir.id != assigned.Dir })
		if len(matching) != 1 {
			return d.partitionError(tp)
		}
	}

	if err := d.markDuplicatesStray(tp, matching); err != nil || matching == nil {
		return err
	}
	return d.openDuplicate(matching[0], topicID)
}

func (d *Dirs) partitionError(tp commitlog.TopicPartition) error {
	_, err := d.Get(tp)
	return err
}

// markDuplicatesStray clears the duplicate state of a partition and marks the copies that are not in keep as stray.
func (d *Dirs) markDuplicatesStray(tp commitlog.TopicPartition, keep []duplicateDir) error {
	d.mu.Lock()
	duplicates := d.duplicates[tp]
	delete(d.duplicates, tp)
	d.setLocked(tp, nil)
	d.mu.Unlock()

	for _, dup := range duplicates {
		if slices.ContainsFunc(keep, func(k duplicateDir) bool { return k.dir == dup.dir }) {
			continue
		}

		dup.dir.addCount(-1)
		dup.dir.markStale(tp)
		name := retiredName(tp, d.cfg.NewID(), straySuffix)
		err := d.fs.Rename(filepath.Join(dup.dir.path, tp.String()), filepath.Join(dup.dir.path, name))
		if err == nil {
			err = d.fs.SyncDir(dup.dir.path)
		}
		if err != nil {
			d.fail(dup.dir, err)
			return err
		}

		dup.dir.noteStray(d.fs, name)
		d.cfg.Logger.Warn("Marked duplicate partition directory as stray", "topic", tp.Topic, "partition", tp.Partition,
			"dir", filepath.Join(dup.dir.path, name))
	}
	return nil
}

// openDuplicate opens the remaining directory as Open would have done.
func (d *Dirs) openDuplicate(dup duplicateDir, topicID UUID) error {
	part := dup.partition
	log, err := openPending(filepath.Join(part.dir.path, part.tp.String()), commitlog.Options{
		Env:            &d.env,
		Config:         d.cfg.logConfig(part.tp),
		RecoveryPoint:  dup.recoveryPoint,
		LogStartOffset: dup.startOffset,
		CleanShutdown:  dup.clean,
		Adopt:          part.dir.foreign,
	})
	part.log = log
	part.err = err
	part.topicID = topicID
	part.idKnown = true
	if err != nil && !errors.Is(err, commitlog.ErrCorrupt) {
		d.fail(part.dir, err)
	}

	d.mu.Lock()
	d.setLocked(part.tp, part)
	d.mu.Unlock()
	return err
}
