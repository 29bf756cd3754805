// Package vfstest has the file systems of tests and of builds with fault injection.
//
//   - [Mem] is an in-memory file system that can simulate a power failure. Only synced data is guaranteed to survive;
//     the test decides what happens to the rest.
//   - [ErrorFS] injects errors into the operations that a test selects.
package vfstest
