package commitlog

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/brolga-io/brolga/internal/vfs"
)

// hookedFS calls a function before a directory is synced.
type hookedFS struct {
	vfs.FS
	before func(dir string)
}

func (h *hookedFS) SyncDir(dir string) error {
	if h.before != nil {
		h.before(dir)
	}
	return h.FS.SyncDir(dir)
}

// TestSyncOfDeletedLog deletes a topic, which renames its directory, while its log is being flushed. This must not take
// the data directory offline.
func TestSyncOfDeletedLog(t *testing.T) {
	w := newTestEnv(t)
	hooked := &hookedFS{FS: w.mem}
	w.env.FS = hooked
	l := w.open()
	w.append(l, 1, records(1, 100, 1))
	hooked.before = func(dir string) {
		hooked.before = nil
		if err := l.Close(false); err != nil {
			t.Error(err)
		}
		if err := w.mem.Rename(dir, dir+"-delete"); err != nil {
			t.Error(err)
		}
	}
	if err := l.Sync(); !errors.Is(err, ErrClosed) || errors.Is(err, ErrStorage) {
		t.Errorf("sync of a log that was deleted: %v", err)
	}
}

// TestSyncOfLostDirectory verifies that a log fails if its directory disappears without the log being deleted.
func TestSyncOfLostDirectory(t *testing.T) {
	w := newTestEnv(t)
	hooked := &hookedFS{FS: w.mem}
	w.env.FS = hooked
	l := w.open()
	w.append(l, 1, records(1, 100, 1))
	hooked.before = func(dir string) {
		hooked.before = nil
		if err := w.mem.Rename(dir, dir+"-lost"); err != nil {
			t.Error(err)
		}
	}
	if err := l.Sync(); !errors.Is(err, ErrStorage) || !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("sync of a log without its directory: %v", err)
	}
}
