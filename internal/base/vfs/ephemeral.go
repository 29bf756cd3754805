package vfs

import "golang.org/x/sys/unix"

// Magic numbers of ephemeral Linux file systems: the in-memory ones and a container's writable layer.
const (
	tmpfs   = 0x01021994
	ramfs   = 0x858458f6
	overlay = 0x794c7630
)

// Ephemeral reports whether dir is known to be on a file system that does not survive a reboot or the removal of its
// container.
func Ephemeral(dir string) bool {
	var s unix.Statfs_t
	if unix.Statfs(dir, &s) != nil {
		return false
	}
	kind := uint32(s.Type)
	return kind == tmpfs || kind == ramfs || kind == overlay
}
