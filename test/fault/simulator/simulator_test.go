package simulator

import (
	"fmt"
	"os"
	"reflect"
	"runtime/debug"
	"slices"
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

// variant is a kind of run. Every test that takes a range of seeds covers all variants, as subtests.
type variant struct {
	name string
	of   func(Run) Run
	// seeds and replays are the numbers of seeds in TestSeeds and TestReplay.
	seeds, replays uint64
	// checks verify that the runs have exercised enough to be meaningful.
	checks []func(*summary, *testing.T)
}

// variants is described in the package documentation.
func variants() []variant {
	type checks = []func(*summary, *testing.T)
	plain := func(r Run) Run { return r }
	return []variant{
		{"plain", plain, bySize(5, 20, 200), bySize(1, 2, 6), checks{(*summary).checkEffects}},
		{"tiered", Run.tiered, bySize(1, 2, 200), bySize(0, 1, 6), checks{(*summary).checkEffects, (*summary).checkTiering}},
		{"backup", Run.backedUp, bySize(1, 3, 100), bySize(0, 1, 6), checks{(*summary).checkBackups}},
		{"mirror", Run.mirrored, bySize(1, 2, 200), bySize(0, 1, 6), checks{(*summary).checkMirrors}},
		{"handover", Run.withHandover, bySize(1, 7, 200), bySize(0, 1, 6), nil},
		{"paced", Run.paced, bySize(1, 3, 200), bySize(0, 1, 6), nil},
		{"ordered", Run.ordered, bySize(1, 3, 200), bySize(0, 1, 6), nil},
		{"ordered-tiered", func(r Run) Run { return r.tiered().ordered() }, bySize(0, 1, 100), bySize(0, 0, 6), nil},
		{"outage", Run.withOutages, bySize(1, 3, 200), bySize(0, 1, 6), nil},
	}
}

// selectedVariants returns the variant that BROLGA_SIM_VARIANT names, or else all.
func selectedVariants(t *testing.T) []variant {
	name := os.Getenv("BROLGA_SIM_VARIANT")
	selected := slices.DeleteFunc(variants(), func(v variant) bool { return name != "" && v.name != name })
	if len(selected) == 0 {
		t.Fatalf("there is no variant named %s; go doc ./test/fault/simulator lists them", name)
	}
	return selected
}

func forEachVariant(t *testing.T, test func(*testing.T, variant)) {
	for _, v := range selectedVariants(t) {
		t.Run(v.name, func(t *testing.T) {
			t.Parallel()
			test(t, v)
		})
	}
}

// TestEveryOptionHasAVariant verifies that no kind of run is omitted from the searches.
func TestEveryOptionHasAVariant(t *testing.T) {
	bySeed := []string{"Fsync", "DieInStart"}
	for field := range reflect.TypeFor[Run]().Fields() {
		if field.Type.Kind() != reflect.Bool || slices.Contains(bySeed, field.Name) {
			continue
		}
		enables := func(v variant) bool { return reflect.ValueOf(v.of(Run{})).FieldByName(field.Name).Bool() }
		if !slices.ContainsFunc(variants(), enables) {
			t.Errorf("no variant sets Run.%s", field.Name)
		}
	}
}

// TestSeeds runs BROLGA_SIM_SEEDS seeds of each variant, starting with BROLGA_SIM_FIRST_SEED. A seed that
// fails is shrunk and printed in the format of TestPinned; BROLGA_SIM_SHRINK limits how many are.
func TestSeeds(t *testing.T) {
	forEachVariant(t, func(t *testing.T, v variant) {
		sum := runSeeds(t, v)
		for _, check := range v.checks {
			check(sum, t)
		}
	})
}

func runSeeds(t *testing.T, v variant) *summary {
	seeds, first := number(t, "BROLGA_SIM_SEEDS", v.seeds), number(t, "BROLGA_SIM_FIRST_SEED", 1)
	more := number(t, "BROLGA_SIM_TXNS", 0) // for runs that concentrate on transactions
	began := time.Now()
	sum := newSummary()
	for seed := first; seed < first+seeds; seed++ {
		r := v.of(Of(seed))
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
			t.Logf("%d seeds: %s", n, sum.line(time.Since(began)))
		}
	}
	t.Logf("%d seeds from %d on: %s", seeds, first, sum.line(time.Since(began)))
	return sum
}

// TestReplay verifies that repeating a seed produces the same events.
func TestReplay(t *testing.T) {
	forEachVariant(t, func(t *testing.T, v variant) {
		for seed := uint64(1); seed <= v.replays; seed++ {
			r := v.of(Of(seed))
			one, two := r.Do(t, nil), r.Do(t, nil)
			if one.Hash != two.Hash || one.Events != two.Events {
				t.Errorf("seed %d: %d events with hash %x, and then %d with %x", seed, one.Events, one.Hash, two.Events, two.Hash)
			}
		}
	})
}

func TestHashDependsOnTheSeed(t *testing.T) {
	if Of(1).lasting(time.Second).Do(t, nil).Hash == Of(101).lasting(time.Second).Do(t, nil).Hash {
		t.Error("seeds 1 and 101 produce the same run")
	}
}

// TestTrace prints the events of the seed in BROLGA_SIM_TRACE, in the variant BROLGA_SIM_VARIANT or else the plain one.
// BROLGA_SIM_MILLIS and BROLGA_SIM_ONLY restrict it to a shrunk run.
func TestTrace(t *testing.T) {
	seed := number(t, "BROLGA_SIM_TRACE", 0)
	if seed == 0 {
		t.Skip("set BROLGA_SIM_TRACE to the seed to trace")
	}
	r := selectedVariants(t)[0].of(Of(seed))
	r.MoreTxns = int(number(t, "BROLGA_SIM_TXNS", 0))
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
