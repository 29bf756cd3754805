package logdir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"syscall"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Deletion identifies a partition to delete.
type Deletion struct {
	commitlog.TopicPartition
	TopicID UUID
}

// Delete removes a partition. Its directory is renamed durably, and deleted after file.delete.delay.ms. topicID must
// match the partition's topic ID. Deleting a partition that does not exist is not an error.
func (d *Dirs) Delete(tp commitlog.TopicPartition, topicID UUID) error {
	defer d.lockPartition(tp)()
	if err := d.checkDeletion(Deletion{tp, topicID}); err != nil {
		return err
	}
	return d.retire([]commitlog.TopicPartition{tp}, deleteSuffix)
}

// DeleteAll is like Delete for several distinct partitions, with a fixed number of syncs per data directory. It skips those that have
// another topic ID. An error does not stop the others from being deleted, unless it takes their data directory offline; the first one
// is returned. DeleteAll and MarkStray must not run concurrently for the same partitions.
func (d *Dirs) DeleteAll(deletions []Deletion) (first error) {
	var tps []commitlog.TopicPartition
	for _, deletion := range deletions {
		defer d.lockPartition(deletion.TopicPartition)() // held until all partitions have been retired
		if err := d.checkDeletion(deletion); err == nil {
			tps = append(tps, deletion.TopicPartition)
		} else if !errors.Is(err, ErrWrongTopicID) {
			first = cmp.Or(first, err)
		}
	}
	return cmp.Or(first, d.retire(tps, deleteSuffix))
}

// checkDeletion returns ErrWrongTopicID if the partition exists with another topic ID.
func (d *Dirs) checkDeletion(deletion Deletion) error {
	id, err := d.TopicID(deletion.TopicPartition)
	if errors.Is(err, ErrUnknownPartition) {
		return nil
	}
	if err == nil && id != deletion.TopicID && id != (UUID{}) {
		return fmt.Errorf("%s has topic ID %s, expected %s: %w",
			deletion.TopicPartition, FormatID(id), FormatID(deletion.TopicID), ErrWrongTopicID)
	}
	return err
}

// MarkStray marks the directories of unassigned or damaged partitions as stray, so that the partitions can be created
// again. A stray directory is never deleted automatically; that is left to the operator. Each call writes a checkpoint,
// so pass all partitions at once, without repeating any. An error does not stop the others from being marked, unless it takes their
// data directory offline.
func (d *Dirs) MarkStray(tps ...commitlog.TopicPartition) error {
	// The high watermarks go first. After a crash, checkReplaced would take one without a log for lost data.
	affected := map[*dataDir]bool{}
	d.mu.RLock()
	for _, tp := range tps {
		if p := d.partitions[tp]; p != nil {
			p.stray.Store(true)
			affected[p.dir] = true
		}
	}
	d.mu.RUnlock()

	var errs []error
	for _, dir := range d.dirs {
		if affected[dir] && !dir.offline() {
			if err := d.checkpointOffsets(dir); err != nil {
				d.fail(dir, err)
				errs = append(errs, err)
			}
		}
	}

	var single []commitlog.TopicPartition
	for _, tp := range tps {
		defer d.lockPartition(tp)() // held until all partitions have been retired
		d.mu.RLock()
		_, duplicate := d.duplicates[tp]
		d.mu.RUnlock()
		if duplicate {
			errs = append(errs, d.markDuplicatesStray(tp, nil))
			continue
		}

		// A stray directory is kept, so its segments must have the records that so far only the journal has made durable.
		if log, err := d.Get(tp); err == nil {
			err = syncIfJournaled(log)
			if err == nil {
				err = d.forgetJournaled(d.dirOf(log), tp)
			}
			d.Report(log, err)
		}
		single = append(single, tp)
	}
	return errors.Join(append(errs, d.retire(single, straySuffix))...)
}

// retire closes the logs of the partitions, whose locks the caller holds, and durably renames their directories. It returns the first
// error. A partition in an offline directory is only unregistered, so that it can be created elsewhere; it reappears when the directory
// comes back online. journal/DESIGN.md explains the order of the steps.
func (d *Dirs) retire(tps []commitlog.TopicPartition, suffix string) (first error) {
	d.retiring.Add(1)
	defer d.retiring.Add(-1)

	byDir := map[*dataDir][]*partition{}
	d.mu.Lock()
	for _, tp := range tps {
		if p := d.partitions[tp]; p != nil {
			d.setLocked(tp, nil)
			byDir[p.dir] = append(byDir[p.dir], p)
		}
	}
	d.mu.Unlock()

	for _, dir := range d.dirs {
		partitions := byDir[dir]
		if len(partitions) == 0 {
			continue
		}
		if dir.offline() {
			first = cmp.Or(first, fmt.Errorf("%s: %w", partitions[0].tp, ErrOffline))
			continue
		}

		err := d.closeRetired(dir, partitions)
		if err == nil {
			err = d.renameRetired(dir, partitions, suffix)
		}
		if err != nil {
			d.fail(dir, err)
			first = cmp.Or(first, err)
		}
	}
	return first
}

// closeRetired closes the logs of unregistered partitions of dir.
func (d *Dirs) closeRetired(dir *dataDir, partitions []*partition) error {
	compacted := false
	for _, part := range partitions {
		dir.addCount(-1)
		dir.markStale(part.tp)
		if f := d.futures.of(part.tp); f != nil {
			d.cancelMove(f)
		}
		if part.log != nil {
			part.log.Close(false)
			d.forgetDirty(part.log)
		}
		compacted = compacted || part.cleanedTo() != commitlog.Unknown
	}

	if compacted {
		return d.writeCleanerCheckpoint(dir) // a new partition with the same name must not inherit its entry
	}
	return nil
}

// renameRetired durably renames the directories of closed partitions of dir, and then discards their journal entries. If a new
// name is too long, it skips that directory and returns the error at the end.
func (d *Dirs) renameRetired(dir *dataDir, partitions []*partition, suffix string) (tooLong error) {
	var logs []string
	var renamed []removedDir
	for _, part := range partitions {
		logs = append(logs, part.tp.String())
		if d.cancelCreateDir(part) {
			continue // there is no directory to rename
		}

		name := retiredName(part.tp, d.cfg.NewID(), suffix)
		err := d.fs.Rename(filepath.Join(dir.path, part.tp.String()), filepath.Join(dir.path, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue // the directory was removed manually
		}
		if errors.Is(err, syscall.ENAMETOOLONG) {
			tooLong = err // dir stays online, so the others must still be renamed
			continue
		}
		if err != nil {
			return err
		}

		cfg := d.cfg.logConfig(part.tp)
		if part.log != nil {
			cfg = part.log.Config()
		}
		renamed = append(renamed, removedDir{name: name, atMs: d.now() + cfg.FileDeleteDelayMs})
	}

	if len(renamed) > 0 {
		if err := d.fs.SyncDir(dir.path); err != nil {
			return err
		}
	}

	// Until it is removed, a renamed directory explains why the journal has entries for a partition that does not exist.
	if j := dir.journal.Load(); j != nil {
		if err := j.Discard(logs); err != nil {
			return err
		}
	}

	for _, r := range renamed {
		if suffix == deleteSuffix {
			dir.removeLater(r.name, r.atMs)
		} else {
			dir.noteStray(d.fs, r.name)
		}
	}
	return tooLong
}

// removeDeletedPartitions removes the deleted partitions of dir whose delay has elapsed.
func (d *Dirs) removeDeletedPartitions(dir *dataDir, nowMs int64) {
	dir.mu.Lock()
	var due []removedDir
	rest := dir.removed[:0]
	for _, removed := range dir.removed {
		if removed.atMs <= nowMs {
			due = append(due, removed)
		} else {
			rest = append(rest, removed)
		}
	}
	dir.removed = rest
	dir.mu.Unlock()

	for _, removed := range due {
		if d.stopping() {
			return // the next start finds the others
		}
		if err := d.fs.RemoveAll(filepath.Join(dir.path, removed.name)); err != nil {
			d.fail(dir, err)
			return
		}
	}
}

// markDeleteDue records when the first deleted segments of a log can be removed. It is called under the log's mutex.
func (d *Dirs) markDeleteDue(l *commitlog.Log, atMs int64) {
	d.deletesMu.Lock()
	d.deletesDue[l] = atMs
	d.deletesMu.Unlock()
}

// removeDeletedSegments removes deleted segments whose delay has elapsed, or all of them if the disk is full. It visits only
// logs that have deleted segments.
func (d *Dirs) removeDeletedSegments(nowMs int64) {
	full := map[*dataDir]bool{}
	for _, dir := range d.dirs {
		full[dir] = !dir.offline() && d.full(dir)
	}
	dueBy := func(l *commitlog.Log) int64 {
		if full[d.dirOf(l)] {
			return math.MaxInt64
		}
		return nowMs
	}

	d.deletesMu.Lock()
	var due []*commitlog.Log
	for l, atMs := range d.deletesDue {
		if atMs <= dueBy(l) {
			delete(d.deletesDue, l)
			due = append(due, l)
		}
	}
	d.deletesMu.Unlock()

	// The files are removed without deletesMu, because markDeleteDue acquires it under a log's mutex.
	for _, l := range due {
		if err := l.RemoveDeleted(dueBy(l)); err != nil {
			d.Report(l, err)
		}
	}
}

// Damaged returns the partitions whose logs could not be opened because flushed data is corrupt, with errors that
// locate the corruption.
func (d *Dirs) Damaged() map[commitlog.TopicPartition]error {
	d.mu.RLock()
	defer d.mu.RUnlock()
	out := map[commitlog.TopicPartition]error{}
	for tp, p := range d.partitions {
		if errors.Is(p.err, commitlog.ErrCorrupt) {
			out[tp] = p.err
		}
	}
	return out
}

// Salvage opens the intact prefix of a damaged log and reports what was lost. The removed bytes are preserved until
// commitlog.Log.ReleaseSalvaged is called.
func (d *Dirs) Salvage(tp commitlog.TopicPartition) (*commitlog.Log, commitlog.Recovery, error) {
	defer d.lockPartition(tp)()
	d.mu.RLock()
	part := d.partitions[tp]
	d.mu.RUnlock()
	switch {
	case part == nil:
		return nil, commitlog.Recovery{}, fmt.Errorf("%s: %w", tp, ErrUnknownPartition)
	case part.dir.offline():
		return nil, commitlog.Recovery{}, fmt.Errorf("%s: %w", tp, ErrOffline)
	case part.log != nil:
		return part.log, part.log.Recovered(), nil
	}

	if err := d.abandonPending(filepath.Join(part.dir.path, tp.String())); err != nil {
		return nil, commitlog.Recovery{}, err
	}
	log, err := commitlog.Open(filepath.Join(part.dir.path, tp.String()), commitlog.Options{
		Env: &d.env, Config: d.cfg.logConfig(tp), RecoveryPoint: part.savedRecoveryPoint, LogStartOffset: part.start, Salvage: true,
	})
	if err != nil {
		return nil, commitlog.Recovery{}, err
	}

	// Publish a new value, because the log of a published partition never changes.
	salvaged := &partition{
		tp:                 tp,
		dir:                part.dir,
		log:                log,
		savedRecoveryPoint: part.savedRecoveryPoint,
		watermark:          part.watermark,
		cleaned:            commitlog.Unknown,
	}
	d.mu.Lock()
	d.setLocked(tp, salvaged)
	d.mu.Unlock()
	return log, log.Recovered(), nil
}
