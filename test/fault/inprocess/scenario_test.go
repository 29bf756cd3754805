package inprocess

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"
)

// seedsVariable sets the number of runs of each scenario.
const seedsVariable = "BROLGA_CLUSTER_SEEDS"

// firstSeedVariable sets the first seed, to continue a series or to repeat a run.
const firstSeedVariable = "BROLGA_CLUSTER_FIRST_SEED"

func number(t *testing.T, name string, fallback uint64) uint64 {
	text := os.Getenv(name)
	if text == "" {
		return fallback
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// full reports whether to run every case, at the full request rate.
func full() bool { return os.Getenv("BROLGA_TEST_FULL") == "1" }

// slowdown returns the factor by which clients slow down. Most of the CPU time of a scenario is
// spent on their requests.
func slowdown() int {
	if full() {
		return 1
	}
	return 5
}

// sample returns every nth case, starting with the first, or all cases in a full run.
func sample[T any](cases []T, n int) []T {
	if full() {
		return cases
	}
	var some []T
	for chunk := range slices.Chunk(cases, n) {
		some = append(some, chunk[0])
	}
	return some
}

// faultCounts counts the effects of each fault in a run. A fault without an entry had no effect.
type faultCounts map[string]int

// scenario describes a workload and the faults injected during it.
type scenario struct {
	nodes     int // defaults to three
	overrides []string
	want      []string // faults that must have had an effect
	inject    func(w *Workload, did faultCounts)
}

const quietTime = 2 * time.Second

// shortScenarios are the scenarios that run with -short. Under the race detector scenarios take ten times as long, and
// any of them would reveal a race.
var shortScenarios = []string{
	"TestKills", "TestRollingRestarts", "TestControllerLoss", "TestReassignmentUnderLoad", "TestAsymmetricPartitions", "TestHangingDisk",
}

// runScenario runs a scenario with several seeds.
func runScenario(t *testing.T, s scenario) {
	if testing.Short() && !slices.Contains(shortScenarios, t.Name()) {
		t.Skip("make release-check runs this scenario")
	}
	t.Parallel()
	first, n := number(t, firstSeedVariable, 1), number(t, seedsVariable, 1)
	for seed := first; seed < first+n; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			Run(t, seed, max(3, s.nodes), s.overrides, func(c *Cluster) {
				const partitions = 2
				c.CreateTopic("t", partitions)
				w := c.Workload("t", partitions, 2, slowdown())
				time.Sleep(quietTime)
				did := faultCounts{}
				s.inject(w, did)
				h := w.Verify()
				t.Logf("seed %d: faults %v", seed, did)
				for _, want := range s.want {
					if did[want] == 0 {
						t.Errorf("seed %d is inconclusive: no %s", seed, want)
					}
				}
				if h.Acked() < 100 {
					t.Errorf("seed %d is inconclusive: %d records were acknowledged", seed, h.Acked())
				}
			})
		})
	}
}

func TestNoFaults(t *testing.T) {
	runScenario(t, scenario{inject: func(w *Workload, _ faultCounts) { time.Sleep(5 * time.Second) }})
}
