package host

import (
	"slices"
	"testing"
)

func TestTheMemoryLimitOfASystemdServiceIsFound(t *testing.T) {
	for cgroups, want := range map[string]string{
		"0::/\n":                                 "memory.max",
		"0::/system.slice/a.service\n":           "system.slice/a.service/memory.max",
		"5:cpu:/\n4:memory:/b.slice/a.service\n": "memory/b.slice/memory.limit_in_bytes",
	} {
		if got := memoryLimitFiles(cgroups); !slices.Contains(got, "/sys/fs/cgroup/"+want) {
			t.Errorf("%q: got %q, want %s among them", cgroups, got, want)
		}
	}
}
