package vfs

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestBlocksAreCountedInFragments(t *testing.T) {
	t.Parallel()
	if got := blockBytes(&unix.Statfs_t{Bsize: 1 << 20, Frsize: 4096}); got != 4096 {
		t.Errorf("a block of virtiofs has %d bytes, want 4096", got)
	}
}

func TestRejectedDirectWriteUsesTheCache(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "journal")
	f, err := OS.Open(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	BypassCache(f)

	// The kernel rejects an unaligned write with EINVAL, like one that it does not support.
	if _, err := f.WriteAt([]byte("abc"), 0); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(path); string(got) != "abc" {
		t.Errorf("read %q, %v, want abc", got, err)
	}
}
