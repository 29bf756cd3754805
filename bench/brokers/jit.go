package brokers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// CPUWithoutJIT returns the CPU seconds that the brokers use while f runs, and separately those of a JVM's compiler
// threads, which a long-running broker would not spend.
func (b *Cluster) CPUWithoutJIT(f func() error) (cpu, jit float64, err error) {
	before := b.compilerThreads()
	cpu, err = b.CPUOf(f)
	for thread, seconds := range b.compilerThreads() {
		jit += seconds - before[thread]
	}
	return cpu - jit, jit, err
}

// ReniceCompilers sets the nice value of the JIT compiler threads, relative to that of this process. A negative offset
// requires CAP_SYS_NICE and is ignored without it.
func (b *Cluster) ReniceCompilers(offset int) {
	priority, err := unix.Getpriority(unix.PRIO_PROCESS, 0)
	if err != nil {
		return
	}
	nice := 20 - priority // see getpriority(2)
	for thread := range b.compilerThreads() {
		_ = unix.Setpriority(unix.PRIO_PROCESS, thread, nice+offset)
	}
}

// MoveCompilers lets the JIT compiler threads of a JVM use only the idle time of the given CPUs. It waits until they have started.
func (b *Cluster) MoveCompilers(ctx context.Context, cpus []int) error {
	err := waittest.Poll(ctx, time.Minute, 20*time.Millisecond, func() error {
		if len(b.compilerThreads()) < 2*len(b.Nodes) { // C1 and C2
			return errors.New("failed to find the JIT compiler threads")
		}
		return nil
	})

	idle := unix.SchedAttr{Policy: unix.SCHED_IDLE} // even at the highest nice value, a thread delays others by milliseconds
	var set unix.CPUSet
	for _, cpu := range cpus {
		set.Set(cpu)
	}
	for thread := range b.compilerThreads() {
		err = errors.Join(err, unix.SchedSetaffinity(thread, &set), unix.SchedSetAttr(thread, &idle, 0))
	}
	return err
}

// compilerThreads returns the CPU seconds of each JIT compiler thread, by thread ID.
func (b *Cluster) compilerThreads() map[int]float64 {
	threads := map[int]float64{}
	for _, p := range b.processes {
		paths, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", p.Pid())) // the pattern is valid
		for _, path := range paths {
			stat, _ := os.ReadFile(path) // the thread may have exited
			if seconds, ok := compilerSeconds(string(stat)); ok {
				id, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
				threads[id] = seconds
			}
		}
	}
	return threads
}

// compilerSeconds parses a thread's stat file (see proc_pid_stat(5)). ok is false unless it describes one of HotSpot's
// compiler threads.
func compilerSeconds(stat string) (seconds float64, ok bool) {
	const utime, stime, ticksPerSecond = 11, 12, 100 // field indexes after the thread's name
	_, rest, _ := strings.Cut(stat, " CompilerThre) ")
	fields := strings.Fields(rest)
	if len(fields) <= stime {
		return 0, false
	}
	user, userErr := strconv.ParseFloat(fields[utime], 64)
	system, systemErr := strconv.ParseFloat(fields[stime], 64)
	return (user + system) / ticksPerSecond, userErr == nil && systemErr == nil
}
