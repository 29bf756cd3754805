package logdir

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Stray is the directory of a partition that is kept but not used. See MarkStray.
type Stray struct {
	Path  string
	Topic string // from the directory's name, in which a very long one is truncated
	Bytes int64
}

// Strays returns the stray directories in the online data directories, except those that have been removed since they were found.
func (d *Dirs) Strays() (all []Stray) {
	for _, dir := range d.dirs {
		if !dir.offline() {
			dir.mu.Lock()
			all = append(all, dir.strays...)
			dir.mu.Unlock()
		}
	}

	return slices.DeleteFunc(all, func(stray Stray) bool {
		_, err := d.fs.Stat(stray.Path)
		return errors.Is(err, fs.ErrNotExist)
	})
}

// noteStray records a stray directory. It is measured only once, because nothing writes to it.
func (dd *dataDir) noteStray(fsys vfs.FS, name string) {
	partition := strings.TrimSuffix(name, filepath.Ext(name))
	tp, _ := commitlog.ParseTopicPartition(partition)
	stray := Stray{Path: filepath.Join(dd.path, name), Topic: cmp.Or(tp.Topic, partition)}

	entries, _ := fsys.ReadDir(stray.Path) // an unreadable directory is still reported
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil {
			stray.Bytes += info.Size()
		}
	}

	dd.mu.Lock()
	defer dd.mu.Unlock()
	dd.strays = append(dd.strays, stray)
}
