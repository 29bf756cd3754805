package machine

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// TouchMemory allocates and frees the given number of bytes, so that the next allocations get pages that were recently used.
//
// A virtual machine may return its free pages to the host, after which their first use is several times as expensive. Without this, a
// broker's CPU time would depend on how much memory the previous measurement happened to free.
func TouchMemory(bytes int) error {
	memory, err := unix.Mmap(-1, 0, bytes, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS|unix.MAP_POPULATE)
	if err != nil {
		return fmt.Errorf("failed to allocate %d bytes: %w", bytes, err)
	}
	return unix.Munmap(memory)
}
