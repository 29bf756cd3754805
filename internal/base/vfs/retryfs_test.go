package vfs_test

import (
	"errors"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// TestRetryFS verifies that an operation is retried if descriptors or memory are exhausted, but not after a disk error.
func TestRetryFS(t *testing.T) {
	for name, c := range map[string]struct {
		op    vfstest.Op
		err   error
		waits bool
	}{
		"process descriptor limit":        {vfstest.OpOpen, syscall.EMFILE, true},
		"system descriptor limit":         {vfstest.OpOpen, syscall.ENFILE, true},
		"no memory":                       {vfstest.OpRename, syscall.ENOMEM, true},
		"no descriptor for the directory": {vfstest.OpSyncDir, syscall.EMFILE, true},
		"a failed disk":                   {vfstest.OpOpen, syscall.EIO, false},
		"a full disk":                     {vfstest.OpMkdir, syscall.ENOSPC, false},
		"a name that is too long":         {vfstest.OpMkdir, syscall.ENAMETOOLONG, false},
	} {
		t.Run(name, func(t *testing.T) {
			const tries = 20
			left, slept, notified := tries, time.Duration(0), 0
			p := &vfs.RetryFS{
				FS: vfstest.NewErrorFS(vfstest.NewMem(), func(op vfstest.Op, _ string) error {
					if op != c.op || left == 0 {
						return nil
					}
					left--
					return c.err
				}),
				Waiting: func(_ string, err error) { notified++ },
				Sleep:   func(d time.Duration) { slept += d },
			}
			err := errors.Join(p.MkdirAll("dir", 0o755), vfs.WriteFileAtomic(p, "dir/file", []byte("x")))
			if !c.waits {
				if !errors.Is(err, c.err) {
					t.Fatalf("got the error %v, want %v", err, c.err)
				}
				if slept != 0 {
					t.Fatalf("slept for %v, want no wait", slept)
				}
				if notified != 0 {
					t.Fatalf("notified %d times, want 0", notified)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if left != 0 {
				t.Fatalf("%d failures are left, want 0", left)
			}
			if notified != 1 {
				t.Fatalf("notified %d times, want 1", notified)
			}
			if most := tries * 250 * time.Millisecond; slept > most {
				t.Fatalf("slept for %v, want at most %v", slept, most)
			}
		})
	}
}

// TestRetryFSDoesNotRetrySync verifies that a failed fsync is never retried, because the data may be lost even if a second one
// succeeds.
func TestRetryFSDoesNotRetrySync(t *testing.T) {
	err := &os.PathError{Op: "sync", Path: "dir", Err: syscall.ENOMEM}
	p := &vfs.RetryFS{FS: failingSync{err: err}, Sleep: func(time.Duration) { t.Fatal("failed sync was retried") }}
	if got := p.SyncDir("dir"); got != err {
		t.Fatalf("got %v", got)
	}
}

type failingSync struct {
	vfs.FS
	err error
}

func (f failingSync) SyncDir(string) error { return f.err }
