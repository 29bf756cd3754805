package logdir

import (
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// StoppedDir is a data directory of a stopped broker, or a copy of one.
type StoppedDir struct {
	FS    vfs.FS
	Path  string
	Now   func() int64 // returns the Unix time in ms
	NewID func() UUID  // returns a random ID
}

// DirLoss describes what a data directory has lost.
type DirLoss struct {
	// Journal is why the journal cannot be replayed, or nil.
	Journal error
	// Logs has the damaged logs by directory name. The plans must not be applied.
	Logs map[string]*commitlog.LossPlan
}

// Empty reports whether the directory is intact.
func (l DirLoss) Empty() bool { return l.Journal == nil && len(l.Logs) == 0 }

// PlanLoss reads the journal and all logs, and changes nothing. It fails if a broker is using the directory.
func (s StoppedDir) PlanLoss() (loss DirLoss, err error) {
	s.FS = vfs.NewOverlay(s.FS) // recovery writes, so its changes stay in memory
	if loss.Journal, err = s.recover(); err != nil {
		return loss, err
	}

	loss.Logs = map[string]*commitlog.LossPlan{}
	err = whileStopped(s.FS, s.Path, func(points, starts offsets, _ bool) error {
		for _, tp := range Partitions(s.FS, s.Path) {
			opts := commitlog.Options{RecoveryPoint: lookup(points, tp), LogStartOffset: lookup(starts, tp)}
			plan, err := planLoss(s.FS, filepath.Join(s.Path, tp.String()), s.Now, opts)
			if err != nil {
				return err
			}
			if !plan.Empty() {
				loss.Logs[tp.String()] = plan
			}
		}
		return nil
	})
	return loss, err
}

// AcceptLoss gives up what PlanLoss has found. If it is interrupted, plan and accept again.
func (s StoppedDir) AcceptLoss(loss DirLoss) error {
	if loss.Empty() {
		return nil
	}

	if _, err := s.recover(); err != nil {
		return err
	}
	for name := range loss.Logs {
		if err := AcceptLoss(s.FS, filepath.Join(s.Path, name), s.Now, func(*commitlog.LossPlan) bool { return true }); err != nil {
			return err
		}
	}

	// Recovery has written a clean shutdown file.
	// The broker must still take its precautions for a directory that was not shut down cleanly.
	return markIncomplete(s.FS, s.Path)
}

// recover recovers the logs as a start would, so that only damage remains. It gives up a damaged journal.
func (s StoppedDir) recover() (journalDamage, err error) {
	meta, err := ReadMetaProperties(s.FS, s.Path)
	if err != nil {
		return nil, err
	}
	err = AcceptJournalLoss(s.FS, s.Path, func(damage error) bool {
		journalDamage = damage
		return true
	})
	if err != nil {
		return nil, err
	}

	d := newDirs(Config{Dirs: []string{s.Path}, NodeID: meta.NodeID, ClusterID: meta.ClusterID, NewID: s.NewID}, s.FS, s.Now)
	if err := d.openAll(d.findLogs, d.checkReplaced, d.recoverLogs, d.recreateMissing); err != nil {
		d.unlockAll()
		return nil, err
	}
	return journalDamage, d.Close(true)
}

// recreateMissing turns the partitions whose directories are missing into logs that have lost all their segments.
func (d *Dirs) recreateMissing(dir *dataDir) error {
	for tp, p := range d.missing {
		if err := d.fs.MkdirAll(filepath.Join(dir.path, tp.String()), 0o750); err != nil {
			return err
		}
		d.setLocked(tp, p)
	}
	return nil
}
