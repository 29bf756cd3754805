package machine

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// allowedCores returns the logical CPUs on which this process may run, grouped by physical core.
func allowedCores() ([][]int, error) {
	var allowed unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil {
		return nil, fmt.Errorf("failed to read the CPU affinity: %w", err)
	}

	cores := map[string][]int{} // by the kernel's list of the core's CPUs
	for cpu, remaining := 0, allowed.Count(); remaining > 0; cpu++ {
		if !allowed.IsSet(cpu) {
			continue
		}
		remaining--

		siblings, err := os.ReadFile(fmt.Sprintf("/sys/devices/system/cpu/cpu%d/topology/thread_siblings_list", cpu))
		if err != nil {
			return nil, fmt.Errorf("failed to read the CPU topology: %w", err)
		}
		cores[string(siblings)] = append(cores[string(siblings)], cpu)
	}
	return slices.SortedFunc(maps.Values(cores), slices.Compare), nil
}

// DivideCores returns a CPU for a broker, and the CPUs of the other cores for its clients. Any other hardware threads of the broker's
// core stay unused.
func DivideCores() (broker int, clients []int, err error) {
	cores, err := allowedCores()
	if err != nil {
		return 0, nil, err
	}
	if len(cores) < 2 {
		return 0, nil, errors.New("at least two physical cores are required: one for the broker and one for the clients")
	}
	last := len(cores) - 1
	return cores[last][0], slices.Concat(cores[:last]...), nil
}

// ConfineSelf confines all threads of this process to the given CPUs.
func ConfineSelf(cpus []int) error {
	runtime.GOMAXPROCS(len(cpus))
	return command("taskset", "--all-tasks", "--pid", "--cpu-list", cpuList(cpus), strconv.Itoa(os.Getpid()))()
}

// OwnCPUTime returns the CPU time that this process has used.
func OwnCPUTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &t) // this clock always exists
	return time.Duration(t.Nano())
}

// OnCPUs returns a command line that runs the command only on the given CPUs. It requires taskset, from util-linux.
func OnCPUs(cpus []int, command []string) []string {
	return append([]string{"taskset", "--cpu-list", cpuList(cpus)}, command...)
}

func cpuList(cpus []int) string {
	var list []string
	for _, cpu := range cpus {
		list = append(list, strconv.Itoa(cpu))
	}
	return strings.Join(list, ",")
}
