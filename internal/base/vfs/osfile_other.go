//go:build !linux

package vfs

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

type vecScratch struct{}

// Datasync falls back to a full sync on systems without fdatasync.
func (o *osFile) Datasync() error { return o.f.Sync() }

// lockRecords leaves the work to flock, which also excludes record locks on macOS.
func lockRecords(*os.File) error { return errors.ErrUnsupported }

func blockBytes(volume *unix.Statfs_t) int64 { return int64(volume.Bsize) }

func fallocate(*os.File, int64) error { return errors.ErrUnsupported }

// FileIdentity returns "", because it is implemented only on Linux.
func FileIdentity(os.FileInfo) string { return "" }

// BypassCache does nothing on this system.
func BypassCache(File) {}

func restoreCache(*os.File) bool { return false }

// StartWriteback does nothing on this system.
func StartWriteback(File) {}

func useHugePages([]byte) {}
