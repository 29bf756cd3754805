package machine

import (
	"fmt"
	"os"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"
)

// Describe returns the operating system, CPUs and memory of this machine.
func Describe() string {
	var u unix.Utsname
	var m unix.Sysinfo_t
	if unix.Uname(&u) != nil || unix.Sysinfo(&m) != nil {
		return "an unknown machine"
	}
	release := strings.SplitN(unix.ByteSliceToString(u.Release[:]), ".", 3)
	return fmt.Sprintf("%s %s %s, %d CPUs (%s), %d GiB",
		unix.ByteSliceToString(u.Sysname[:]), strings.Join(release[:min(2, len(release))], "."),
		unix.ByteSliceToString(u.Machine[:]), runtime.NumCPU(), processor(), (m.Totalram*uint64(m.Unit)+1<<29)>>30)
}

// processor returns the CPU model reported by the kernel.
func processor() string {
	text, err := os.ReadFile("/proc/cpuinfo")
	if err != nil {
		return "unknown model"
	}
	for line := range strings.Lines(string(text)) {
		if name, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(name) == "model name" {
			return strings.TrimSpace(value)
		}
	}
	return "unknown model"
}

// InMemory is the result of Storage for tmpfs.
const InMemory = "in memory (tmpfs)"

// Storage says where the files in dir are stored, as a phrase that follows "the data".
func Storage(dir string) (string, error) {
	var fs unix.Statfs_t
	if err := unix.Statfs(dir, &fs); err != nil {
		return "", fmt.Errorf("failed to examine %s: %w", dir, err)
	}

	if fs.Type == unix.TMPFS_MAGIC {
		return InMemory, nil
	}
	return "on disk", nil
}

// LoadAverage returns the system load average for display.
func LoadAverage() string {
	text, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return "unknown"
	}
	first, _, _ := strings.Cut(string(text), " ")
	return first
}
