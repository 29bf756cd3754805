package simulator

import (
	"fmt"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // many short-lived objects, little live memory
	// The sync.Pools in production code retain a run's memory until the second garbage collection after it. With so few
	// collections, memory would grow without bound.
	debug.SetMemoryLimit(1 << 30)
	os.Exit(m.Run())
}

// number returns an environment variable as a number, or the default.
func number(t *testing.T, name string, otherwise uint64) uint64 {
	value := os.Getenv(name)
	if value == "" {
		return otherwise
	}
	n, err := strconv.ParseUint(value, 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// bySize selects the amount of work for go test -short, a default run and BROLGA_TEST_FULL=1.
func bySize(short, normal, full uint64) uint64 {
	switch {
	case testing.Short():
		return short
	case os.Getenv("BROLGA_TEST_FULL") == "1":
		return full
	}
	return normal
}

// TestSeeds runs BROLGA_SIM_SEEDS seeds, starting with BROLGA_SIM_FIRST_SEED. A seed that
// fails is shrunk and printed in the format of TestPinned; BROLGA_SIM_SHRINK limits how many are.
func TestSeeds(t *testing.T) {
	runSeeds(t, bySize(5, 20, 200), Of).checkEffects(t)
}

// TestTieredSeeds is TestSeeds with tiered topics, a faulty object store and garbage collection.
func TestTieredSeeds(t *testing.T) {
	sum := runSeeds(t, bySize(1, 2, 200), func(seed uint64) Run { return Of(seed).tiered() })
	sum.checkEffects(t)
	sum.checkTiering(t)
}

// TestBackupSeeds takes backups of a bank under faults and checks each of them. It then destroys the cluster, restores a backup
// and lets the bank continue. The invariants are listed in backup.go.
func TestBackupSeeds(t *testing.T) {
	runSeeds(t, bySize(1, 3, 100), func(seed uint64) Run { return Of(seed).backedUp() }).checkBackups(t)
}

// TestHandoverSeeds is TestSeeds with the faults that make a leader hand over.
func TestHandoverSeeds(t *testing.T) {
	runSeeds(t, bySize(1, 7, 200), func(seed uint64) Run { return Of(seed).withHandover() })
}

// TestPacedSeeds is TestSeeds with a share group that has a retry backoff and a delivery delay.
func TestPacedSeeds(t *testing.T) {
	runSeeds(t, bySize(1, 3, 200), func(seed uint64) Run { return Of(seed).paced() })
}

func (r Run) paced() Run {
	r.Paced = true
	return r
}

func runSeeds(t *testing.T, otherwise uint64, runOf func(seed uint64) Run) *summary {
	seeds, first := number(t, "BROLGA_SIM_SEEDS", otherwise), number(t, "BROLGA_SIM_FIRST_SEED", 1)
	more := number(t, "BROLGA_SIM_TXNS", 0) // for runs that concentrate on transactions
	began := time.Now()
	sum := newSummary()
	for seed := first; seed < first+seeds; seed++ {
		r := runOf(seed)
		r.MoreTxns = int(more)
		result := r.Do(t, nil)
		sum.add(result)
		if len(result.Found) > 0 {
			t.Errorf("seed %d:\n%s", seed, list(result.Found))
			if sum.failed++; sum.failed <= int(number(t, "BROLGA_SIM_SHRINK", 3)) {
				small, reason := shrink(t, r)
				t.Errorf("seed %d, shrunk: %v\n%s", seed, small, list(reason))
			}
		}
		if n := seed - first + 1; n%1000 == 0 {
			fmt.Printf("%d seeds: %s\n", n, sum.line(time.Since(began)))
		}
	}
	t.Logf("%d seeds from %d on: %s", seeds, first, sum.line(time.Since(began)))
	return sum
}

// TestReplay verifies that repeating a seed produces the same events.
func TestReplay(t *testing.T) {
	for seed := uint64(1); seed <= bySize(1, 2, 6); seed++ {
		one, two := Of(seed).Do(t, nil), Of(seed).Do(t, nil)
		if one.Hash != two.Hash || one.Events != two.Events {
			t.Errorf("seed %d: %d events with hash %x, and then %d with %x", seed, one.Events, one.Hash, two.Events, two.Hash)
		}
		if other := Of(seed+100).Do(t, nil); other.Hash == one.Hash {
			t.Errorf("seeds %d and %d produce the same run", seed, seed+100)
		}
	}
}

// TestTieredReplay is TestReplay for tiered runs.
func TestTieredReplay(t *testing.T) {
	for seed := uint64(1); seed <= bySize(0, 1, 6); seed++ {
		if one, two := Of(seed).tiered().Do(t, nil), Of(seed).tiered().Do(t, nil); one.Hash != two.Hash {
			t.Errorf("seed %d: %d events with hash %x, and then %d with %x", seed, one.Events, one.Hash, two.Events, two.Hash)
		}
	}
}

// TestBackupReplay is TestReplay for runs with backups.
func TestBackupReplay(t *testing.T) {
	for seed := uint64(1); seed <= bySize(0, 1, 6); seed++ {
		if one, two := Of(seed).backedUp().Do(t, nil), Of(seed).backedUp().Do(t, nil); one.Hash != two.Hash {
			t.Errorf("seed %d: %d events with hash %x, and then %d with %x", seed, one.Events, one.Hash, two.Events, two.Hash)
		}
	}
}

// TestTrace prints the events of the seed in BROLGA_SIM_TRACE. BROLGA_SIM_MILLIS and BROLGA_SIM_ONLY restrict it to a
// shrunk run. BROLGA_SIM_TIERED=1 selects the run of TestTieredSeeds, and BROLGA_SIM_BACKUPS=1 that of TestBackupSeeds.
// BROLGA_SIM_HANDOVER=1 selects that of TestHandoverSeeds, and BROLGA_SIM_MIRROR=1 that of TestMirrorSeeds.
func TestTrace(t *testing.T) {
	seed := number(t, "BROLGA_SIM_TRACE", 0)
	if seed == 0 {
		t.Skip("set BROLGA_SIM_TRACE to the seed to trace")
	}
	r := Of(seed)
	r.MoreTxns = int(number(t, "BROLGA_SIM_TXNS", 0))
	r.Tiered = number(t, "BROLGA_SIM_TIERED", 0) == 1
	r.Handover = number(t, "BROLGA_SIM_HANDOVER", 0) == 1
	r.Mirrored = number(t, "BROLGA_SIM_MIRROR", 0) == 1
	r.Backups = number(t, "BROLGA_SIM_BACKUPS", 0) == 1
	if span := number(t, "BROLGA_SIM_MILLIS", 0); span > 0 {
		r.Span = time.Duration(span) * time.Millisecond
	}
	for _, place := range strings.Split(os.Getenv("BROLGA_SIM_ONLY"), ",") {
		if n, err := strconv.Atoi(strings.TrimSpace(place)); err == nil {
			r.Only = append(r.Only, n)
		}
	}
	result := r.Do(t, func(line string) { fmt.Println(line) })
	if len(result.Found) > 0 {
		t.Errorf("seed %d:\n%s", seed, list(result.Found))
	}
}
