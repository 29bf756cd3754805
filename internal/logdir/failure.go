package logdir

import (
	"errors"
	"io/fs"
	"syscall"

	"github.com/brolga-io/brolga/internal/commitlog"
)

// Report handles an error that a log returned to its user. A storage error takes the log's
// whole directory offline; others are ignored here. So is a missing file of a closed log,
// whose directory was renamed by a deletion or a rebuild.
func (d *Dirs) Report(l *commitlog.Log, err error) {
	if !errors.Is(err, commitlog.ErrStorage) || errors.Is(err, fs.ErrNotExist) && l.Closed() {
		return
	}
	if dd := d.dirOf(l); dd != nil {
		d.fail(dd, err)
	}
}

// fail takes a directory offline for good: its logs refuse everything, and OnFailure is called
// once. A file name that the file system refuses affects only its partition.
func (d *Dirs) fail(dd *dataDir, err error) {
	if errors.Is(err, syscall.ENAMETOOLONG) {
		d.cfg.Logger.Error("a partition cannot be stored: the file system does not take so long a name", "dir", dd.path, "err", err)
		return
	}
	if !dd.failure.CompareAndSwap(nil, &err) {
		return
	}
	d.removeIncarnation(dd)
	f := Failure{Dir: dd.path, DirectoryID: dd.id, Err: err}
	for _, p := range d.inDir(dd) {
		f.Partitions = append(f.Partitions, p.tp)
		if p.log != nil {
			p.log.Fail(err)
			d.forgetDirty(p.log)
		}
	}
	if d.cfg.OnFailure != nil {
		d.cfg.OnFailure(f)
	}
}
