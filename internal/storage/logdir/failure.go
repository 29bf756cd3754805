package logdir

import (
	"errors"
	"io/fs"
	"syscall"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Report handles an error returned by a log. A storage error takes the log's whole directory offline, and other errors
// are ignored. A missing file in a closed log is also ignored, because a deletion or rebuild has renamed its directory.
func (d *Dirs) Report(l *commitlog.Log, err error) {
	if !errors.Is(err, commitlog.ErrStorage) {
		return
	}
	if errors.Is(err, fs.ErrNotExist) && l.Closed() {
		return
	}
	if dir := d.dirOf(l); dir != nil {
		d.fail(dir, err)
	}
}

// fail takes a directory offline permanently: all operations on its logs fail, and OnFailure is called once. As an
// exception, a file name that is too long affects only its partition.
func (d *Dirs) fail(dir *dataDir, err error) {
	if errors.Is(err, syscall.ENAMETOOLONG) {
		d.cfg.Logger.Error("Failed to store partition: its name is too long for the file system", "dir", dir.path, "err", err)
		return
	}

	if !dir.failure.CompareAndSwap(nil, &err) {
		return
	}
	_ = d.removeIncarnation(dir) // the directory has already failed

	failure := Failure{Dir: dir.path, DirectoryID: dir.id, Err: err}
	for _, p := range d.partitionsIn(dir) {
		failure.Partitions = append(failure.Partitions, p.tp)
		if p.log != nil {
			p.log.Fail(err)
			d.forgetDirty(p.log)
		}
	}

	if d.cfg.OnFailure != nil {
		d.cfg.OnFailure(failure)
	}
}
