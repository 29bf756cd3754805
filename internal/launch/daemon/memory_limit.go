package daemon

import (
	"math"
	"os"
	"runtime/debug"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// limitMemory makes the garbage collector respect the memory limit of the container or process, unless GOMEMLIMIT is
// set. Otherwise the heap would grow to twice its live size regardless of the limit. A third of the limit is left for
// stacks, sockets and the page cache.
func limitMemory() {
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	limit := uint64(math.MaxInt64)
	var data unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_DATA, &data) == nil {
		limit = min(limit, data.Cur)
	}
	for _, file := range []string{"/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes"} {
		text, _ := os.ReadFile(file) // a missing file means no limit
		if n, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64); err == nil {
			limit = min(limit, n)
		}
	}
	if limit < 1<<50 {
		debug.SetMemoryLimit(int64(limit / 3 * 2))
	}
}
