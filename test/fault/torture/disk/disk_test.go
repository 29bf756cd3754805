//go:build integration

package disk

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// newDisk returns a disk for a test. If mounting is not possible, it skips the test, or fails it in CI.
func newDisk(t *testing.T, sizeMiB int) *Disk {
	t.Helper()
	if err := Available(); err != nil {
		if os.Getenv("CI") == "true" {
			t.Fatal(err)
		}
		t.Skipf("cannot create a disk: %v", err)
	}
	d, err := Make(t.TempDir(), "disk", sizeMiB)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.Close(); err != nil {
			t.Error(err)
		}
	})
	return d
}

func create(t *testing.T, d *Disk, name, text string, sync bool) *os.File {
	t.Helper()
	f, err := os.Create(filepath.Join(d.Path(), name))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteString(text); err != nil {
		t.Fatal(err)
	}
	if sync {
		if err := f.Sync(); err != nil {
			t.Fatal(err)
		}
		syncDir(t, d.Path())
	}
	return f
}

func syncDir(t *testing.T, dir string) {
	t.Helper()
	f, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		t.Fatal(err)
	}
}

// TestPowerOffKeepsSyncedData verifies that a power loss keeps only synced data and reports how much was lost.
func TestPowerOffKeepsSyncedData(t *testing.T) {
	d := newDisk(t, MinSizeMiB)
	kept := create(t, d, "kept", "yes", true)
	if _, err := kept.WriteString(", and more"); err != nil {
		t.Fatal(err)
	}
	gone := create(t, d, "gone", "perhaps", false)
	if err := d.PowerOff(); err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{write(kept), kept.Sync(), gone.Sync()} {
		if !errors.Is(err, syscall.EIO) {
			t.Errorf("without power: %v", err)
		}
	}
	_, _ = kept.Close(), gone.Close()
	if err := d.Remount(); err != nil {
		t.Fatal(err)
	}
	if b, err := os.ReadFile(filepath.Join(d.Path(), "kept")); err != nil || string(b) != "yes" {
		t.Errorf("synced file contains %q, %v", b, err)
	}
	if b, err := os.ReadFile(filepath.Join(d.Path(), "gone")); err == nil && len(b) > 0 {
		t.Errorf("unsynced file contains %q", b)
	}
	if want := (Loss{Files: 2, Bytes: 17}); d.Lost() != want {
		t.Errorf("lost %v, want %v", d.Lost(), want)
	}
}

func write(f *os.File) error {
	_, err := f.WriteString("x")
	return err
}

// TestRepeatedPowerOff verifies that synced data survives repeated power losses.
func TestRepeatedPowerOff(t *testing.T) {
	d := newDisk(t, MinSizeMiB)
	for i := range 3 {
		f := create(t, d, string(rune('a'+i)), "yes", true)
		if err := errors.Join(d.PowerOff(), f.Close(), d.Remount()); err != nil {
			t.Fatal(err)
		}
	}
	if entries, err := os.ReadDir(d.Path()); err != nil || len(entries) != 3 {
		t.Errorf("%v, %v", entries, err)
	}
}

// TestFullDisk verifies that writes fail on a full disk and succeed once space is freed.
func TestFullDisk(t *testing.T) {
	d := newDisk(t, MinSizeMiB)
	f := create(t, d, "a", "", true)
	defer f.Close()
	big := bytes.Repeat([]byte("x"), 1<<20)
	if err := d.FillTo(64 << 10); err != nil {
		t.Fatal(err)
	}
	if free, err := d.FreeBytes(); err != nil {
		t.Errorf("measuring the free space: %v", err)
	} else if free < 32<<10 || free > 96<<10 {
		t.Errorf("%d bytes are free, want 32 to 96 KiB", free)
	}
	if err := d.Fill(); err != nil {
		t.Fatal(err)
	}
	if _, err := f.Write(big); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("a write to a full disk: %v", err)
	}
	if err := d.Free(); err != nil {
		t.Fatal(err)
	}
	if _, err := f.Write(big); err != nil {
		t.Errorf("write after freeing space: %v", err)
	}
}

// TestReadOnly verifies that writes to open files fail until the disk is writable again.
func TestReadOnly(t *testing.T) {
	d := newDisk(t, MinSizeMiB)
	f := create(t, d, "a", "before", true)
	if err := d.ReadOnly(true); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(write(f), f.Sync()); err == nil {
		t.Error("write to a read-only disk succeeded")
	}
	if b, err := os.ReadFile(f.Name()); err != nil || string(b) != "before" {
		t.Errorf("read %q, %v", b, err)
	}
	_ = f.Close()
	if err := d.ReadOnly(false); err != nil {
		t.Fatal(err)
	}
	create(t, d, "b", "after", true).Close()
}

func TestTooSmall(t *testing.T) {
	if _, err := Make(t.TempDir(), "disk", MinSizeMiB-1); err == nil {
		t.Error("got no error for a disk below the minimum size")
	}
}
