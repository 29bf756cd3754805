// Package vfs abstracts the file operations that the storage packages need behind two small interfaces, [FS] and
// [File].
//
// # Implementations
//
//   - [OS] is the real file system.
//   - [RetryFS] retries operations while file descriptors or memory are exhausted, which is not a disk failure.
//   - [Watch] detects an unresponsive disk.
//   - [Overlay] is a copy-on-write view for dry runs.
//
// Package vfstest has the in-memory and fault-injecting implementations.
//
// # Invariants
//
// The storage packages must not rely on anything surviving a crash that vfstest.Mem does not preserve. A sync proves nothing about
// bytes that an earlier process wrote and did not sync, unless they are passed to [Rewrite] first.
//
// # Concurrency
//
// Every FS and File is safe for concurrent use. Reads and writes take explicit offsets, so there is no shared file
// position.
//
// # Scope
//
// The package does not support mmap, which turns I/O errors into SIGBUS, or append mode. Names are used as given,
// without cleaning.
package vfs
