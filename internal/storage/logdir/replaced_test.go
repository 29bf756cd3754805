package logdir

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// TestReplacedFilesAreNotComplete verifies that the broker reports no previous epoch after files were deleted or
// restored, even though the clean shutdown or incarnation file is present.
func TestReplacedFilesAreNotComplete(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("vfs.FileIdentity needs Linux")
	}
	remove := func(pattern string) func(dir, _ string) error {
		return func(dir, _ string) error {
			names, err := filepath.Glob(filepath.Join(dir, pattern))
			for _, name := range names {
				err = errors.Join(err, os.RemoveAll(name))
			}
			return err
		}
	}
	for name, mistake := range map[string]func(dir, backup string) error{
		"none":                         func(string, string) error { return nil },
		"a partition deleted":          remove("t-0"),
		"its segments deleted":         remove("t-0/*"),
		"all but hidden files deleted": remove("[^.]*"),
		"deleted and formatted again": func(dir, _ string) error {
			m, err := ReadMetaProperties(vfs.OS, dir)
			return errors.Join(err, remove("[^.]*")(dir, ""), WriteMetaProperties(vfs.OS, dir, m))
		},
		"overwritten with an older copy": func(dir, _ string) error {
			return os.WriteFile(filepath.Join(dir, incarnationName), []byte(`{"version":1,"brokerEpoch":6,"machine":"m"}`), 0o600)
		},
		"a copy from the same process restored": func(dir, backup string) error {
			return errors.Join(os.Rename(dir, dir+".old"), os.CopyFS(dir, os.DirFS(backup)))
		},
	} {
		for _, killed := range []bool{false, true} {
			dir, backup := filepath.Join(t.TempDir(), "data"), t.TempDir()
			w := newTestEnv(t, dir)
			w.fs, w.cfg.Replicated, w.cfg.Machine = vfs.OS, true, func(string) string { return "m" }
			d := w.open()
			watch(d)
			l := w.create(d, tp("t", 0), id(1))
			w.fill(l, 3)
			err := errors.Join(d.Registered(7, false), os.CopyFS(backup, os.DirFS(dir)))
			w.fill(l, 3)
			d.Flush()
			if err = errors.Join(err, d.checkpointOffsets(d.dirs[0])); killed {
				w.abandon(d)
			} else {
				w.close(d, true)
			}
			err = errors.Join(err, mistake(dir, backup))
			d = w.open()
			if err = errors.Join(err, d.SyncAll()); err != nil {
				t.Fatal(err)
			}
			if got := d.PreviousBrokerEpoch(); (got == 7) != (name == "none") {
				t.Errorf("%s, killed %v: the previous broker epoch is %d", name, killed, got)
			}
			w.close(d, true)
		}
	}
}

// A stray log is missing from its original place, but the other logs are still complete, wherever the process is killed.
func TestStraysDoNotMakeDirectoryIncomplete(t *testing.T) {
	for limit, finished := 0, false; !finished; limit++ {
		w := newTestEnv(t)
		left := -1 // the number of changes until the process is killed
		w.fs = vfstest.NewErrorFS(w.fs, func(op vfstest.Op, _ string) error {
			if left == 0 && op != vfstest.OpClose {
				return errors.New("killed")
			}
			if left > 0 && op.Changes() {
				left--
			}
			return nil
		})
		w.cfg.Replicated, w.cfg.Machine = true, func(string) string { return "m" }
		d := w.open()
		watch(d)
		for _, name := range []string{"a", "b", "kept"} {
			w.fill(w.create(d, tp(name, 0), id(1)), 3)
		}
		d.Flush()
		if err := errors.Join(d.Registered(7, false), d.checkpointOffsets(d.dirs[0])); err != nil {
			t.Fatal(err)
		}
		left = limit
		finished = d.MarkStray(tp("a", 0), tp("b", 0)) == nil
		left = 0
		w.abandon(d)
		left = -1
		d = w.open()
		if err := d.SyncAll(); err != nil {
			t.Fatal(err)
		}
		if got := d.PreviousBrokerEpoch(); got != 7 {
			t.Errorf("killed after %d changes: the previous broker epoch is %d, want 7", limit, got)
		}
		if finished && len(d.All()) != 1 {
			t.Errorf("killed after %d changes: the logs are %v, want one", limit, d.All())
		}
		w.close(d, true)
	}
}
