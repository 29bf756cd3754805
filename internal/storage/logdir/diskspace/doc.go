// Package diskspace keeps a node running when a disk is full. It has three lines of defense:
//
//  1. The reserve. Client data is written only if [Guard.Admit] finds more free space than the reserve. The
//     reserve is left for offsets, transaction markers, metadata and checkpoints.
//  2. The ballast. Each directory has a preallocated file. If a write still fails with ENOSPC, because
//     another process has used the reserve, the file is shrunk and the write is retried. This also lets
//     a node restart on a completely full disk.
//  3. Waiting. Once the ballast is used up, the write blocks until space is available.
//
// As a result, the storage packages, which treat every error as a disk failure, do not see ENOSPC. Retrying a write is
// safe because all writes are positional. A failed fsync is never retried.
package diskspace
