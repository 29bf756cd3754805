package disk

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// From <linux/fs.h> and ext4: shut down the file system without writing the journal.
const (
	fsIocShutdown = 0x8004587d
	noLogFlush    = 2
)

// Available returns an error if disks cannot be created on this machine.
func Available() error {
	if os.Geteuid() != 0 {
		return errors.New("mounting a disk requires root")
	}
	dir, err := os.MkdirTemp("", "brolga-disk")
	if err != nil {
		return err
	}
	d, err := Make(dir, "try", MinSizeMiB)
	if err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	return errors.Join(d.PowerOff(), d.Close(), os.Remove(dir))
}

// run runs a system command.
func run(name string, args ...string) error {
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, strings.TrimSpace(string(out)))
	}
	return nil
}

// PowerOff simulates a power loss. Unsynced data is lost, and every access fails with EIO
// until Remount. A process that must not see these errors has to be suspended first.
func (d *Disk) PowerOff() error {
	var err error
	if d.sizes, err = fileSizes(d.Path()); err != nil {
		return err
	}
	f, err := os.Open(d.mount)
	if err != nil {
		return err
	}
	if err := unix.IoctlSetPointerInt(int(f.Fd()), fsIocShutdown, noLogFlush); err != nil {
		return errors.Join(fmt.Errorf("failed to shut down %s: %w", d.mount, err), f.Close())
	}
	d.down = true
	return f.Close()
}

// ReadOnly with true makes every write fail with EROFS, even on open files, as ext4 does after detecting corruption.
// ReadOnly(false) reverts this and requires that no file is open.
func (d *Disk) ReadOnly(on bool) error {
	if !on {
		return d.Remount()
	}
	if run("mount", "-o", "remount,ro", d.mount) == nil {
		return nil
	}
	// A read-only remount fails while files are open for writing, so trigger ext4's error handling instead.
	return run("mount", "-o", "remount,errors=remount-ro,abort", d.mount)
}

// sync flushes the file system to its image.
func (d *Disk) sync() error {
	f, err := os.Open(d.mount)
	if err != nil {
		return err
	}
	return errors.Join(unix.Syncfs(int(f.Fd())), f.Close())
}

// mounted reports whether the disk is mounted.
func (d *Disk) mounted() bool {
	var at, above unix.Stat_t
	if unix.Stat(filepath.Dir(d.mount), &above) != nil {
		return false
	}
	// Stat may fail on a file system that has been shut down but is still mounted.
	return unix.Stat(d.mount, &at) != nil || at.Dev != above.Dev
}
