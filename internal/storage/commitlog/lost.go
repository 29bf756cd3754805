package commitlog

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// IsLostFile reports whether a file in a partition directory is a copy of removed records that only an operator may delete.
func IsLostFile(name string) bool { return strings.HasSuffix(name, lostSuffix) }

// ErrNoSpaceToCopy indicates that there is not enough disk space for SaveTail. The log is unaffected.
var ErrNoSpaceToCopy = errors.New("not enough disk space for a copy of the records that must be truncated")

// SaveTail durably copies the local batches from offset on, which are about to be truncated, to files in the log's directory.
// LostFiles lists them. admit reports whether the disk has space.
func (l *Log) SaveTail(offset int64, admit func(bytes int) bool) error {
	l.layoutMu.RLock()
	defer l.layoutMu.RUnlock()
	if err := l.Load(); err != nil {
		return err
	}

	offset = max(offset, l.start.Load())
	list := l.segmentList()
	list = slices.DeleteFunc(slices.Clone(list[max(segmentFor(list, offset), 0):]), (*segment).missing)
	if len(list) == 0 {
		return nil
	}

	at, _ := l.scanStart(list[0], offset) // a corrupt segment is copied from its start
	bytes := -at                          // the first segment is copied only from at on
	for _, seg := range list {
		bytes += seg.size.Load()
	}
	if !admit(int(bytes)) {
		return ErrNoSpaceToCopy
	}

	// Some files may exist even if a later copy fails.
	defer l.damage.noteCopy()
	for _, seg := range list {
		if at < seg.size.Load() {
			name := l.path(max(seg.base, offset), fmt.Sprintf(".truncated-%d%s", l.fence.Load(), lostSuffix))
			if err := l.copyTail(seg, at, name); err != nil {
				return l.storageErr("copy the tail of", err)
			}
		}
		at = 0
	}
	return l.storageErr("sync", l.syncDir())
}

// LostFiles returns the paths of the copies of removed records. It does not load the log, and usually does no I/O.
func (l *Log) LostFiles() []string {
	if !l.loaded.Load() {
		l.Overview() // lists the directory once
	}
	return l.damage.lostFiles()
}

// copyLostFiles adds the lost files that the copy does not have yet.
func (f *Future) copyLostFiles() error {
	for _, path := range f.l.LostFiles() {
		if name := filepath.Base(path); !slices.Contains(f.lost, name) {
			if _, err := f.copyFile(name); err != nil {
				return err
			}
			f.lost = append(f.lost, name)
		}
	}
	return nil
}
