package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/commitlog"
)

// Delete removes a partition. Its directory is renamed durably, and deleted after file.delete.delay.ms. topicID must
// match the partition's topic ID. Deleting a partition that does not exist is not an error.
func (d *Dirs) Delete(tp commitlog.TopicPartition, topicID UUID) error {
	defer d.lockPartition(tp)()
	id, err := d.TopicID(tp)
	if errors.Is(err, ErrUnknownPartition) {
		return nil
	}
	if err != nil {
		return err
	}
	if id != topicID && id != (UUID{}) {
		return fmt.Errorf("%s has topic ID %s, expected %s: %w", tp, FormatID(id), FormatID(topicID), ErrWrongTopicID)
	}
	name, p, delay, err := d.retire(tp, deleteSuffix)
	if err != nil || p == nil {
		return err
	}
	// Until it is removed, the renamed directory explains why the journal has entries for a partition that does not exist.
	if err := d.forgetJournaled(p.dir, tp); err != nil {
		return err
	}
	p.dir.removeLater(name, d.now()+delay)
	return nil
}

// MarkStray marks the directories of unassigned or damaged partitions as stray, so that the partitions can be created
// again. A stray directory is never deleted automatically; that is left to the operator. Each call writes a checkpoint,
// so pass all partitions at once. An error does not stop the others from being marked.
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
	for _, dd := range d.dirs {
		if affected[dd] && !dd.offline() {
			if err := d.checkpoint(dd); err != nil {
				d.fail(dd, err)
				errs = append(errs, err)
			}
		}
	}
	for _, tp := range tps {
		errs = append(errs, d.markStray(tp))
	}
	return errors.Join(errs...)
}

func (d *Dirs) markStray(tp commitlog.TopicPartition) error {
	defer d.lockPartition(tp)()
	d.mu.RLock()
	_, duplicate := d.duplicates[tp]
	d.mu.RUnlock()
	if duplicate {
		return d.markDuplicatesStray(tp, nil)
	}
	if log, err := d.Get(tp); err == nil {
		err = syncIfJournaled(log)
		if err == nil {
			err = d.forgetJournaled(d.dirOf(log), tp)
		}
		d.Report(log, err)
	}
	_, _, _, err := d.retire(tp, straySuffix)
	return err
}

// retire closes the log and renames its directory. A partition in an offline directory is only unregistered, so that it
// can be created elsewhere; it reappears when the directory comes back online.
func (d *Dirs) retire(tp commitlog.TopicPartition, suffix string) (name string, p *partition, delayMs int64, err error) {
	d.mu.Lock()
	p = d.partitions[tp]
	if p == nil {
		d.mu.Unlock()
		return "", nil, 0, nil
	}
	if p.dir.offline() {
		d.setLocked(tp, nil)
		d.mu.Unlock()
		return "", nil, 0, fmt.Errorf("%s: %w", tp, ErrOffline)
	}
	d.setLocked(tp, nil)
	d.mu.Unlock()
	p.dir.addCount(-1)
	p.dir.markStale(tp)
	if f := d.futures.of(tp); f != nil {
		d.cancelMove(f)
	}

	delayMs = d.cfg.logConfig(tp).FileDeleteDelayMs
	if p.log != nil {
		delayMs = p.log.Config().FileDeleteDelayMs
		p.log.Close(false)
		d.forgetDirty(p.log)
	}
	if p.cleanedTo() != commitlog.Unknown {
		// A new partition with the same name must not inherit the cleaner checkpoint.
		if err := d.writeCleanerCheckpoint(p.dir); err != nil {
			d.fail(p.dir, err)
			return "", nil, 0, err
		}
	}
	if d.cancelCreateDir(p) {
		return "", nil, 0, nil
	}
	name = retiredName(tp, d.cfg.NewID(), suffix)
	err = d.fs.Rename(filepath.Join(p.dir.path, tp.String()), filepath.Join(p.dir.path, name))
	if err == nil {
		err = d.fs.SyncDir(p.dir.path)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil, 0, d.forgetJournaled(p.dir, tp) // the directory was removed manually
	}
	if err != nil {
		d.fail(p.dir, err)
		return "", nil, 0, err
	}
	return name, p, delayMs, nil
}

// removeDue removes the deleted partitions of dd whose delay has elapsed.
func (d *Dirs) removeDue(dd *dataDir, nowMs int64) {
	dd.mu.Lock()
	var due []removedDir
	rest := dd.removed[:0]
	for _, x := range dd.removed {
		if x.atMs <= nowMs {
			due = append(due, x)
		} else {
			rest = append(rest, x)
		}
	}
	dd.removed = rest
	dd.mu.Unlock()
	for _, x := range due {
		if err := d.fs.RemoveAll(filepath.Join(dd.path, x.name)); err != nil {
			d.fail(dd, err)
			return
		}
	}
}

// markDeleteDue records when the first deleted segments of a log can be removed. It is called
// under the log's mutex.
func (d *Dirs) markDeleteDue(l *commitlog.Log, atMs int64) {
	d.dirtyMu.Lock()
	d.deletesDue[l] = atMs
	d.dirtyMu.Unlock()
}

// removeDeleted removes deleted segments whose delay has elapsed, or all of them if the disk is full. It visits only
// logs that have deleted segments.
func (d *Dirs) removeDeleted(nowMs int64) {
	full := map[*dataDir]bool{}
	for _, dd := range d.dirs {
		full[dd] = !dd.offline() && d.full(dd)
	}
	dueBy := func(l *commitlog.Log) int64 {
		if full[d.dirOf(l)] {
			return math.MaxInt64
		}
		return nowMs
	}
	d.dirtyMu.Lock()
	var due []*commitlog.Log
	for l, atMs := range d.deletesDue {
		if atMs <= dueBy(l) {
			delete(d.deletesDue, l)
			due = append(due, l)
		}
	}
	d.dirtyMu.Unlock()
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
	p := d.partitions[tp]
	d.mu.RUnlock()
	switch {
	case p == nil:
		return nil, commitlog.Recovery{}, fmt.Errorf("%s: %w", tp, ErrUnknownPartition)
	case p.dir.offline():
		return nil, commitlog.Recovery{}, fmt.Errorf("%s: %w", tp, ErrOffline)
	case p.log != nil:
		return p.log, p.log.Recovered(), nil
	}
	if err := d.abandonPending(filepath.Join(p.dir.path, tp.String())); err != nil {
		return nil, commitlog.Recovery{}, err
	}
	log, err := commitlog.Open(filepath.Join(p.dir.path, tp.String()), commitlog.Options{Env: &d.env,
		Config: d.cfg.logConfig(tp), RecoveryPoint: p.written, LogStartOffset: p.start, Salvage: true})
	if err != nil {
		return nil, commitlog.Recovery{}, err
	}
	// Publish a new value, because the log of a published partition never changes.
	salvaged := &partition{tp: tp, dir: p.dir, log: log, written: p.written, watermark: p.watermark,
		cleaned: commitlog.Unknown}
	d.mu.Lock()
	d.setLocked(tp, salvaged)
	d.mu.Unlock()
	return log, log.Recovered(), nil
}
