package machine

import (
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// CPUs returns the numbers of the logical CPUs on which this process may run, in ascending order.
func CPUs() ([]int, error) {
	var allowed unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil {
		return nil, fmt.Errorf("failed to read the CPU affinity: %w", err)
	}

	var cpus []int
	for cpu := 0; len(cpus) < allowed.Count(); cpu++ {
		if allowed.IsSet(cpu) {
			cpus = append(cpus, cpu)
		}
	}
	return cpus, nil
}

// OnCPUs returns a command line that runs the command only on the given CPUs. It requires taskset, from util-linux.
func OnCPUs(cpus []int, command []string) []string {
	var list []string
	for _, cpu := range cpus {
		list = append(list, strconv.Itoa(cpu))
	}
	return append([]string{"taskset", "--cpu-list", strings.Join(list, ",")}, command...)
}
