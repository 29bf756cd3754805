package vfs

import "unsafe"

const (
	// directAlignment is what BypassCache requires of the memory, the position and the length of a write.
	directAlignment = 4096
	hugePageBytes   = 2 << 20
)

// AlignedBuffer returns an empty buffer with at least the given capacity, for a file that bypasses the page cache.
//
// A large buffer consists of huge pages if possible. Otherwise the disk receives a write as a list of 4 KiB pieces, which can double its
// time.
func AlignedBuffer(capacity int) []byte {
	if capacity <= hugePageBytes/8 {
		return allocateAligned(capacity, directAlignment)[:0]
	}
	b := allocateAligned(capacity, hugePageBytes)
	useHugePages(b)
	return b[:0]
}

// allocateAligned returns at least size bytes, whose address and length are multiples of alignment.
func allocateAligned(size, alignment int) []byte {
	size = (size + alignment - 1) / alignment * alignment
	b := make([]byte, size+alignment)
	skip := int(-uintptr(unsafe.Pointer(&b[0])) % uintptr(alignment))
	return b[skip : skip+size : skip+size]
}
