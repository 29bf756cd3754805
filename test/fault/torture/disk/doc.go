// Package disk provides disks that can fail like real ones: ext4 file systems in sparse files, mounted through a loop
// device. A disk can lose power (discarding unsynced data), return EIO for every access, fill up, or become read-only.
//
// Nothing is simulated; use vfstest.Mem for torn and reordered writes. The package requires Linux and root, and Available
// reports any missing prerequisite.
//
// # Invariants
//
// After a power loss, a disk retains only the data that was synced or that the kernel had already written back.
// Periodic journal commits are effectively disabled (commit=600), and the FS_IOC_SHUTDOWN ioctl discards the
// uncommitted journal. Lost and FreeBytes let callers verify that a fault took effect.
//
// # Concurrency
//
// A Disk is not safe for concurrent use, but separate disks are independent. Any process that uses the files must be
// suspended (SIGSTOP) during PowerOff and ReadOnly. Otherwise ext4 may report success for an in-progress fsync that
// wrote nothing. On Linux 6.18, this happened in 52 of 300 trials with ReadOnly and in 33 of 300 with PowerOff. To
// prevent a process from observing EIO, kill it while it is suspended. It must have exited before Remount.
package disk
