// Package vfs separates brolga from the file system: the few file operations that the storage
// rooms need, behind two small interfaces.
//
// There are five implementations. OS is the real file system. Mem is in memory and can be
// cloned as it would look after a power failure: only what was synced is certain to survive,
// and unsynced directory entries survive only if the test says so. ErrorFS wraps another one
// and fails the operations that a test selects. RetryFS wraps another one and waits while the
// process or the operating system is out of descriptors or memory, which is not the disk's
// fault. Watch wraps another one and shows when a disk hangs. Invariant: the storage rooms may
// rely on nothing after a crash that Mem does not keep.
//
// Every FS and every File is safe for concurrent use. Reads and writes take explicit offsets,
// so there is no shared file position.
//
// It deliberately has no mmap (Go cannot recover from a SIGBUS), no append mode and no path
// cleaning: names are used as given.
package vfs
