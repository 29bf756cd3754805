// Package diskspace keeps a node running on a full disk. It has three lines of defence:
//
//  1. The reserve. Client data is written only if Guard.Admit allows it, which it does not below the reserve. The rest of
//     the disk is left to offsets, transaction markers, metadata and checkpoints.
//  2. The ballast. Each directory has a preallocated file. When a write fails with ENOSPC all the same, because another
//     process has used the reserve, the file is shortened and the write repeated. That also lets a node restart on a disk
//     without a free byte.
//  3. Waiting. When the ballast is used up, the write waits for free space.
//
// So the storage packages, which take every error for a failed disk, do not see ENOSPC. Repeating a write is safe because
// all writes are positional. A failed fsync is never repeated.
package diskspace
