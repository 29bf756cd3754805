package host

import (
	"math"
	"os"
	"path"
	"runtime/debug"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// LimitMemory makes the garbage collector respect the memory limit of the container or process, unless GOMEMLIMIT is
// set. Otherwise the heap would grow to twice its live size regardless of the limit. A third of the limit is left for
// stacks, sockets and the page cache.
func LimitMemory() {
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}

	limit := uint64(math.MaxInt64)
	var data unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_DATA, &data) == nil {
		limit = min(limit, data.Cur)
	}

	cgroups, _ := os.ReadFile("/proc/self/cgroup") // only Linux has it
	for _, file := range memoryLimitFiles(string(cgroups)) {
		text, _ := os.ReadFile(file) // a missing file means no limit
		if n, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64); err == nil {
			limit = min(limit, n)
		}
	}

	// A larger value means that there is no limit, which cgroup v1 reports as a huge number.
	if limit < 1<<50 {
		debug.SetMemoryLimit(int64(limit / 3 * 2))
	}
}

// memoryLimitFiles returns the files that can limit a process with the given /proc/self/cgroup. A container sees its
// cgroup at the root, but a systemd service does not.
func memoryLimitFiles(cgroups string) []string {
	groups := []string{""}
	for line := range strings.Lines(cgroups) {
		// A line is hierarchy:controllers:path, with no controllers for cgroup v2. The limits of a group's ancestors apply to it too.
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) == 3 && (fields[1] == "" || fields[1] == "memory") {
			for group := fields[2]; len(group) > 1; group = path.Dir(group) {
				groups = append(groups, group)
			}
		}
	}

	var files []string
	for _, group := range groups {
		files = append(files, "/sys/fs/cgroup"+group+"/memory.max", "/sys/fs/cgroup/memory"+group+"/memory.limit_in_bytes")
	}
	return files
}
