package commitlog

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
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

// Removing a large file can take hundreds of milliseconds.
func TestAppendsContinueWhileDeletedFilesAreRemoved(t *testing.T) {
	w := newTestEnv(t)
	l := w.writeHistory(w.open(), historyEnd)
	w.must(l.AttachRemote(0, 16))
	_, err := l.Evict(16)
	w.must(err)
	removals := 0
	w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if op != vfstest.OpRemove {
			return nil
		}
		if removals++; !l.mu.TryLock() {
			t.Fatalf("appends are blocked while %s is removed", name)
		}
		l.mu.Unlock()
		return nil
	})
	if err := l.RemoveDeleted(1 << 62); err != nil || removals == 0 {
		t.Errorf("%d files were removed: %v", removals, err)
	}
}

// A roll blocks appends, so it must sync the directory if, and only if, a segment's entry may not be durable.
func TestRollSyncsTheDirectoryOnlyForNewSegments(t *testing.T) {
	w := newTestEnv(t)
	hooked := &hookedFS{FS: w.mem}
	w.env.FS = hooked
	l := w.writeHistory(w.open(), historyEnd)
	expect := func(when string, want bool) {
		t.Helper()
		w.append(l, 100, records(1, 100, 1))
		synced := false
		hooked.before = func(string) { synced = true }
		w.must(l.Roll())
		if hooked.before = nil; synced != want {
			t.Errorf("%s: the roll synced the directory: %t", when, synced)
		}
	}
	w.must(errors.Join(l.AttachRemote(0, 16), l.Sync()))
	_, err := l.Evict(16)
	w.must(err)
	expect("after an eviction", false)
	expect("after a roll", true)
	hooked.before = func(string) { expect("during a sync", true) }
	w.must(l.Sync())
	expect("after a sync that began before the last roll", true)
}
