package brokers

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// CPUOf returns the CPU seconds that the broker uses while f runs.
func (b *Cluster) CPUOf(f func() error) (float64, error) {
	before, err := b.cpu()
	if err != nil {
		return 0, err
	}
	if err := f(); err != nil {
		return 0, err
	}
	after, err := b.cpu()
	return (after - before).Seconds(), err
}

// cpu returns the CPU time of all processes.
func (b *Cluster) cpu() (sum time.Duration, err error) {
	for _, p := range b.processes {
		d, err := cpuOfProcess(p.Pid())
		if err != nil {
			return 0, err
		}
		sum += d
	}
	return sum, nil
}

// cpuOfProcess reads the process's CPU clock, which includes threads that have exited.
func cpuOfProcess(pid int) (time.Duration, error) {
	const scheduler = 2 // CPUCLOCK_SCHED in the kernel's clock ID encoding
	var t unix.Timespec
	if err := unix.ClockGettime(int32(^pid)<<3|scheduler, &t); err != nil {
		return 0, fmt.Errorf("failed to read the CPU clock of process %d: %w", pid, err)
	}
	return time.Duration(t.Nano()), nil
}

// RSS returns the resident memory of the first process in bytes.
func (b *Cluster) RSS() (int, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", b.pid()))
	if err != nil {
		return 0, err
	}
	fields := strings.Fields(string(text))
	if len(fields) < 2 {
		return 0, fmt.Errorf("unexpected statm content: %q", text)
	}
	pages, err := strconv.Atoi(fields[1])
	return pages * os.Getpagesize(), err
}

// PeakRSSOf returns a running process's peak RSS in bytes.
func PeakRSSOf(pid int) (int, error) {
	kb, err := processFigure(pid, "status", "VmHWM:")
	return kb << 10, err
}

// WrittenBytes returns the bytes that all processes have written to sockets and files. It omits a process whose count is unreadable.
func (b *Cluster) WrittenBytes() (sum int) {
	for _, p := range b.processes {
		written, _ := processFigure(p.Pid(), "io", "wchar:")
		sum += written
	}
	return sum
}

// DiskReadBytes returns the bytes that the first process has read from a disk, as opposed to the page cache.
func (b *Cluster) DiskReadBytes() (int, error) { return processFigure(b.pid(), "io", "read_bytes:") }

// processFigure returns the number after a label in one of a process's files in /proc.
func processFigure(pid int, file, label string) (int, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	if err != nil {
		return 0, err
	}
	_, rest, _ := bytes.Cut(text, []byte(label))
	fields := bytes.Fields(rest)
	if len(fields) == 0 {
		return 0, fmt.Errorf("failed to find %s in /proc/%d/%s", label, pid, file)
	}
	return strconv.Atoi(string(fields[0]))
}

func (b *Cluster) pid() int { return b.processes[0].Pid() }
