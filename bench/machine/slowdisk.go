package machine

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// slowDiskDirtyBytes limits the unwritten data in the page cache of a slow disk. Otherwise, the cache would absorb a whole run, and
// the disk would be idle until the first flush.
const slowDiskDirtyBytes = 64 << 20

// SlowDisk is an ext4 file system on a loop device whose write bandwidth is limited.
type SlowDisk struct {
	Dir string
	// Prefix must precede the command line of a process to which the limit is to apply.
	Prefix []string

	undo []func() error
}

// NewSlowDisk creates a disk of the given size as a sparse file in a new directory under parent. It requires root and Linux 6.2.
func NewSlowDisk(parent string, bytes, bytesPerSecond int) (*SlowDisk, error) {
	if os.Geteuid() != 0 {
		return nil, errors.New("a slow disk requires root, to mount a loop device and limit its bandwidth")
	}

	d := &SlowDisk{}
	err := d.mount(parent, bytes)
	if err == nil {
		err = d.limit(bytesPerSecond)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("failed to set up a slow disk: %w", err), d.Close())
	}
	return d, nil
}

// Close removes the disk. The processes that used it must have exited.
func (d *SlowDisk) Close() error {
	for _, undo := range slices.Backward(d.undo) {
		// The kernel releases a device or a cgroup some time after its last use.
		if err := waittest.Poll(context.Background(), 10*time.Second, 50*time.Millisecond, undo); err != nil {
			return fmt.Errorf("failed to remove the slow disk at %s: %w", d.Dir, err)
		}
	}
	return nil
}

// step runs do and, if it succeeds, leaves undo for Close.
func (d *SlowDisk) step(do, undo func() error) error {
	if err := do(); err != nil {
		return err
	}
	d.undo = append(d.undo, undo)
	return nil
}

func (d *SlowDisk) mount(parent string, bytes int) error {
	dir, err := os.MkdirTemp(parent, "slow-disk")
	if err != nil {
		return err
	}
	d.undo = append(d.undo, func() error { return os.RemoveAll(dir) })
	d.Dir = filepath.Join(dir, "mount")
	image := filepath.Join(dir, "image")
	if err := errors.Join(os.Mkdir(d.Dir, 0o700), os.WriteFile(image, nil, 0o600), os.Truncate(image, int64(bytes))); err != nil {
		return err
	}

	// Limits belong to a device and outlast its file. A new device takes them along when it is removed, whereas one of the system's
	// would pass them on to its next user.
	number := 1000 + rand.IntN(100_000)
	device := "/dev/loop" + strconv.Itoa(number)
	if err := d.step(loopControl(unix.LOOP_CTL_ADD, number), loopControl(unix.LOOP_CTL_REMOVE, number)); err != nil {
		return err
	}
	if err := d.step(command("losetup", "--direct-io=on", device, image), command("losetup", "--detach", device)); err != nil {
		return err
	}

	// Lazy initialization would use the disk's bandwidth during the measurement.
	if err := command("mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", device)(); err != nil {
		return err
	}
	return d.step(command("mount", device, d.Dir), command("umount", d.Dir))
}

func (d *SlowDisk) limit(bytesPerSecond int) error {
	device, err := deviceUnder(d.Dir)
	if err != nil {
		return err
	}
	cache := "/sys/class/bdi/" + device
	if err := errors.Join(set(cache+"/max_bytes", strconv.Itoa(slowDiskDirtyBytes)), set(cache+"/strict_limit", "1")); err != nil {
		return err
	}

	// Version 1 of cgroups charges the kernel's writeback to the root group, so only a rule there limits buffered writes.
	const rootRules = "/sys/fs/cgroup/blkio/blkio.throttle.write_bps_device"
	if _, err := os.Stat(rootRules); err == nil {
		return set(rootRules, fmt.Sprint(device, " ", bytesPerSecond))
	}

	// Version 2 has no rules for the root group, and charges writeback to the group that dirtied the pages.
	group := "/sys/fs/cgroup/brolga-bench-" + device
	if err := d.step(func() error { return os.Mkdir(group, 0o755) }, func() error { return os.Remove(group) }); err != nil {
		return err
	}
	d.Prefix = []string{"sh", "-c", `echo $$ > "$0" && exec "$@"`, group + "/cgroup.procs"}
	if err := set(group+"/io.max", fmt.Sprint(device, " wbps=", bytesPerSecond)); err != nil {
		return fmt.Errorf("%w (enable the io and memory controllers in /sys/fs/cgroup/cgroup.subtree_control)", err)
	}
	return nil
}

// set writes a setting of the kernel, whose file must exist.
func set(path, value string) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(value)
	return errors.Join(err, f.Close())
}

func loopControl(request uint, number int) func() error {
	return func() error {
		control, err := os.Open("/dev/loop-control")
		if err != nil {
			return err
		}
		defer control.Close()
		if err := unix.IoctlSetInt(int(control.Fd()), request, number); err != nil {
			return fmt.Errorf("loop device %d: %w", number, err)
		}
		return nil
	}
}

func command(name string, args ...string) func() error {
	return func() error {
		if output, err := exec.Command(name, args...).CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", name, err, output)
		}
		return nil
	}
}
