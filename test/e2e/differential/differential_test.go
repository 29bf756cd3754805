//go:build integration

package differential

import (
	"flag"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// configuration is a phase of the test. The brokers are restarted between phases, while sequences are running.
type configuration struct {
	name      string
	policy    string   // group.consumer.migration.policy
	kill      bool     // the restart before the phase follows SIGKILL instead of SIGTERM
	scenarios []string // nil means all
}

var configurations = []configuration{
	{name: "default", policy: "bidirectional"},
	{name: "migration-disabled", policy: "disabled", kill: true, scenarios: []string{"migration"}},
	// The following run only with BROLGA_TEST_FULL=1.
	{name: "upgrade-only", policy: "upgrade", scenarios: []string{"migration", "groups"}},
	{name: "downgrade-only", policy: "downgrade", kill: true, scenarios: []string{"migration", "groups"}},
}

func (c configuration) override() string { return "group.consumer.migration.policy=" + c.policy }

// setDefault sets a flag of rapid unless the command line has, and returns its value.
func setDefault(t *testing.T, name, value string) string {
	t.Helper()
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == name })
	if !given {
		if err := flag.Lookup(name).Value.Set(value); err != nil {
			t.Fatal(err)
		}
	}
	return flag.Lookup(name).Value.String()
}

func TestDifferential(t *testing.T) {
	phases, restartsPerScenario := configurations[:2], 1
	if harness.Full() {
		phases, restartsPerScenario = configurations, 4
	}
	seed := setDefault(t, "rapid.seed", "1")
	setDefault(t, "rapid.checks", "5")
	setDefault(t, "rapid.shrinktime", "1m")
	setDefault(t, "rapid.nofailfile", "true") // the seed is enough to replay a failure
	firstSeed, err := strconv.Atoi(seed)
	if err != nil {
		t.Fatal(err)
	}
	c := startCluster(t, phases[0].override())
	t.Cleanup(func() { t.Logf("-rapid.seed=%s reached:\n%s", seed, c.coverage) })
	for i, phase := range phases {
		if i > 0 {
			c.checkRestart(t, phase, restartSequences(firstSeed+1000*i, restartsPerScenario))
		}
		t.Run(phase.name, func(t *testing.T) {
			for _, sc := range scenarios {
				if phase.scenarios == nil || slices.Contains(phase.scenarios, sc.name) {
					t.Run(sc.name, func(t *testing.T) {
						t.Parallel()
						c.check(t, sc)
					})
				}
			}
		})
	}
}

// patience has the value of session.patience for each attempt. A mismatch counts only if every attempt shows it, because a busy
// machine can reorder requests that wait for each other, and because Kafka makes some choices at random.
var patience = []time.Duration{200 * time.Millisecond, 500 * time.Millisecond, 500 * time.Millisecond}

func (c *cluster) check(t *testing.T, sc scenario) {
	results := map[string]*session{} // rapid repeats a failing sequence, and needs the same result
	rapid.Check(t, func(rt *rapid.T) {
		steps := sc.steps().Draw(rt, "steps")
		key := fmt.Sprint(steps)
		if results[key] == nil {
			results[key] = c.confirm(t, sc, steps)
		}
		if s := results[key]; s.signature() != "" {
			rt.Log("\n" + s.report())
			rt.Fatalf("%s differs; fix brolga, or add the difference to differences.yaml", s.signature())
		}
	})
}

// confirm runs a sequence until an attempt finds no mismatch, and returns the last attempt.
func (c *cluster) confirm(t *testing.T, sc scenario, steps []step) *session {
	var previous *session
	for _, p := range patience {
		s := c.newSession(p)
		s.prepare(sc)
		s.run(steps)
		s.compareState()
		s.close()
		if s.signature() == "" {
			c.notePassed(t, s, previous)
			return s
		}
		previous = s
	}
	return previous
}

func (c *cluster) notePassed(t *testing.T, s, earlierFailure *session) {
	c.coverage.count("sequences")
	if s.diverged {
		c.coverage.count("sequences that an intended difference ended")
	}
	if earlierFailure != nil {
		c.coverage.count("mismatches that did not recur")
		t.Logf("This mismatch did not recur:\n%s", earlierFailure.report())
	}
}

// restartSequence has a restart in the middle of its steps. A restart takes too long for each sequence to have its own, or for shrinking.
type restartSequence struct {
	scenario
	steps   []step
	failure *session // of the previous attempt
}

func restartSequences(seed, perScenario int) (sequences []restartSequence) {
	for range perScenario {
		for _, sc := range scenarios {
			sequences = append(sequences, restartSequence{scenario: sc, steps: sc.steps().Example(seed + len(sequences))})
		}
	}
	return sequences
}

// checkRestart runs the sequences across one restart, and those that fail across another.
func (c *cluster) checkRestart(t *testing.T, next configuration, sequences []restartSequence) {
	for _, p := range patience[:2] {
		sessions := make([]*session, len(sequences))
		inParallel(len(sequences), func(i int) {
			sessions[i] = c.newSession(p)
			sessions[i].prepare(sequences[i].scenario)
			sessions[i].run(sequences[i].steps[:len(sequences[i].steps)/2])
		})
		c.restart(t, next.kill, next.override())
		inParallel(len(sequences), func(i int) {
			sessions[i].reconnect()
			sessions[i].compareState()
			sessions[i].run(sequences[i].steps[len(sequences[i].steps)/2:])
			sessions[i].compareState()
			sessions[i].close()
		})
		var failed []restartSequence
		for i, s := range sessions {
			if s.signature() == "" {
				c.notePassed(t, s, sequences[i].failure)
				c.coverage.count("sequences with a restart")
				continue
			}
			sequences[i].failure = s
			failed = append(failed, sequences[i])
		}
		if sequences = failed; len(failed) == 0 {
			return
		}
	}
	for _, failed := range sequences {
		t.Errorf("%s differs in a sequence with a restart:\n%s", failed.failure.signature(), failed.failure.report())
	}
}

func inParallel(n int, f func(i int)) {
	var wg sync.WaitGroup
	slots := make(chan struct{}, 6)
	for i := range n {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			f(i)
		})
	}
	wg.Wait()
}
