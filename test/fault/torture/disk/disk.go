package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// Disk is a mounted file system.
type Disk struct {
	image string // image file
	mount string // mount point
	down  bool   // shut down and not yet remounted
	sizes map[string]int64
	lost  Loss
}

// MinSizeMiB is the minimum disk size that leaves room for the ext4 journal.
const MinSizeMiB = 8

// Make creates and mounts a disk of sizeMiB. The image file is dir/name.img and the mount point is dir/name.
func Make(dir, name string, sizeMiB int) (*Disk, error) {
	if sizeMiB < MinSizeMiB {
		return nil, fmt.Errorf("invalid disk size %d MiB: the minimum is %d", sizeMiB, MinSizeMiB)
	}
	d := &Disk{image: filepath.Join(dir, name+".img"), mount: filepath.Join(dir, name)}
	if err := os.MkdirAll(d.mount, 0o755); err != nil {
		return nil, err
	}
	if err := sparse(d.image, int64(sizeMiB)<<20); err != nil {
		return nil, err
	}
	// Reserve no blocks, so that root also gets ENOSPC on a full disk.
	err := run("mkfs.ext4", "-q", "-F", "-m", "0", d.image)
	if err == nil {
		err = d.mountImage()
	}
	if err == nil {
		err = d.makePath()
	}
	if err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

func sparse(name string, sizeBytes int64) error {
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(f.Truncate(sizeBytes), f.Close())
}

// makePath durably creates the data directory, so that it survives an immediate power loss.
func (d *Disk) makePath() error {
	if err := os.Mkdir(d.Path(), 0o755); err != nil {
		return err
	}
	return d.sync()
}

// Path returns the directory for the caller's files. The rest of the disk is reserved for this package.
func (d *Disk) Path() string { return filepath.Join(d.mount, "data") }

// mountImage mounts the file system. It sets noatime so that reads cause no writes, and a long commit interval because
// by default the journal syncs data every five seconds.
func (d *Disk) mountImage() error {
	return run("mount", "-t", "ext4", "-o", "loop,noatime,commit=600", d.image, d.mount)
}

// Remount remounts the disk after PowerOff or ReadOnly. As after a reboot, ext4 replays its journal. No file on the
// disk may be open.
func (d *Disk) Remount() error {
	if err := d.unmount(); err != nil {
		return err
	}
	if err := d.mountImage(); err != nil {
		return err
	}
	d.down = false
	return d.countLost()
}

// unmountTimeout is how long unmount retries while an exiting process still holds the mount.
const unmountTimeout = 10 * time.Second

func (d *Disk) unmount() error {
	var err error
	for begin := time.Now(); time.Since(begin) < unmountTimeout; time.Sleep(20 * time.Millisecond) {
		if err = run("umount", d.mount); err == nil {
			return nil
		}
	}
	return err
}

// Close unmounts the disk and deletes it.
func (d *Disk) Close() error {
	var err error
	if d.mounted() {
		if err = d.unmount(); err != nil {
			err = errors.Join(err, run("umount", "-l", d.mount))
		}
	}
	return errors.Join(err, os.RemoveAll(d.image), os.Remove(d.mount))
}
