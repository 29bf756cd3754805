package compare

import (
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"
)

// baselineCommit is the guard's reference. It runs on the same disk with the same settings, because the cost of a sync relative to
// any other work differs too much between disks for a recorded ratio.
//
//go:embed baseline.txt
var baselineCommit string

// tolerance is the factor by which a guarded median may be worse than the baseline's.
const tolerance = 1.25

// buildBaseline builds the baseline on first use, unless -earlier names another binary.
func buildBaseline(c *config) error {
	if c.earlier != "" {
		return nil
	}
	build := exec.Command("scripts/build-commit.sh", strings.TrimSpace(baselineCommit))
	build.Stderr = os.Stderr
	path, err := build.Output()
	if err != nil {
		return fmt.Errorf("failed to build the commit in bench/compare/baseline.txt: %w", err)
	}
	c.earlier = strings.TrimSpace(string(path))
	return nil
}

func (c *config) guardRows() []row {
	both := []string{brolgaFsync, earlierFsync}
	atMost := func(m metric, factor float64) []target {
		return []target{{metric: m, to: earlierFsync, atMost: factor}}
	}
	speed := append(atMost(cpuPerRecord, tolerance), target{metric: recordRate, to: earlierFsync, atLeast: 1 / tolerance})
	// A run spans a background flush. If that writes in bursts, the p99 is more than ten times as high.
	steady := c.useWorkload("-nodes", "1", "-cases", "6x5000", "-compression", "none", "-duration", "5s")

	return []row{
		{"startup", both, c.useNew(timeFirstAck), atMost(startupTime, tolerance)},
		{"idle-memory", both, c.useNew(measureIdleMemory), atMost(idleMemory, tolerance)},
		{"steady", both, steady, append(atMost(cpuPerRecord, tolerance), atMost(p99, 3)...)},
		{"keyed", both, c.useShape(keyed, 1), speed},
		{"bulk", both, c.useShape(bulk, 1), speed},
		{"lone", both, c.useShape(lone, 1), speed},
		{"replicated", both, c.useShape(services, 3), speed},
		{"os", []string{brolgaOS, earlierOS}, c.useShape(keyed, 1), []target{{metric: cpuPerRecord, to: earlierOS, atMost: tolerance}}},
		{"backlog", both, c.useBacklog(0, map[string]time.Time{}), []target{{metric: readRate, to: earlierFsync, atLeast: 1 / tolerance}}},
	}
}
