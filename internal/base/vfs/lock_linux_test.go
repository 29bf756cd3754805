package vfs

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestLockExcludesJavaFileLocks(t *testing.T) {
	path := filepath.Join(t.TempDir(), ".lock")
	java, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer java.Close()
	javaLock := func() error { return unix.FcntlFlock(java.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}) }
	lock, err := OS.Lock(path)
	if err != nil {
		t.Fatal(err)
	}
	if javaLock() == nil {
		t.Error("a record lock was granted while the file was locked")
	}
	if err := errors.Join(lock.Close(), javaLock()); err != nil {
		t.Fatal(err)
	}
	if _, err := OS.Lock(path); !errors.Is(err, ErrLocked) {
		t.Errorf("got %v while a record lock was held, want ErrLocked", err)
	}
}

// On SMB, flock is a record lock too, which would conflict with the first.
func TestLockDoesNotAlsoTakeFlock(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), ".lock")
	lock, err := OS.Lock(path)
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()

	other, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if err := unix.Flock(int(other.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		t.Errorf("flock failed: %v", err)
	}
}
