package machine

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Cores returns the logical CPUs on which this process may run, grouped by physical core.
func Cores() ([][]int, error) {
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

// OnCPUs returns a command line that runs the command only on the given CPUs. It requires taskset, from util-linux.
func OnCPUs(cpus []int, command []string) []string {
	var list []string
	for _, cpu := range cpus {
		list = append(list, strconv.Itoa(cpu))
	}
	return append([]string{"taskset", "--cpu-list", strings.Join(list, ",")}, command...)
}
