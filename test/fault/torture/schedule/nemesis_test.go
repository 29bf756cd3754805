package schedule

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// runFaults runs faults for one minute of simulated time and returns the events.
func runFaults(t *testing.T, seed uint64, faults ...kind) []Event {
	var events []Event
	synctest.Test(t, func(t *testing.T) {
		n := &Nemesis{Seed: seed, Begin: time.Now()}
		n.Say = func(string, ...any) {}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		n.runLane(ctx, faults, rand.New(rand.NewPCG(seed, 0)))
		events = n.Events()
	})
	return events
}

// fakeFault returns a fault with a random duration.
func fakeFault(name string, effective bool, err error) kind {
	return kind{"test", name, laneNodes, func(ctx context.Context, _ *World, rng *rand.Rand) (string, bool, error) {
		d := randomDuration(rng, time.Second, 3*time.Second)
		sleep(ctx, d)
		return fmt.Sprint(d), effective, err
	}}
}

func TestScheduleIsDeterministic(t *testing.T) {
	faults := []kind{fakeFault("a", true, nil), fakeFault("b", true, nil), fakeFault("c", true, nil)}
	first := runFaults(t, 7, faults...)
	if again := runFaults(t, 7, faults...); !slices.Equal(first, again) {
		t.Errorf("%v\n%v", first, again)
	}
	if other := runFaults(t, 8, faults...); slices.Equal(first, other) {
		t.Errorf("another seed: %v", other)
	}
	seen := map[string]int{}
	for _, e := range first {
		seen[e.Name]++
	}
	if len(first) < 6 || len(seen) != 3 {
		t.Errorf("%d faults, %v", len(first), seen)
	}
}

// TestEventClassification verifies that a fault without a target is skipped, that a failed fault is ineffective, and that a
// fault interrupted by the end of the run is not reported as ineffective.
func TestEventClassification(t *testing.T) {
	for name, c := range map[string]struct {
		fault       kind
		missed, bit bool
	}{
		"effective":   {fakeFault("x", true, nil), false, true},
		"ineffective": {fakeFault("x", false, nil), false, false},
		"failed":      {fakeFault("x", true, errors.New("no response")), false, false},
		"no target":   {fakeFault("x", true, fmt.Errorf("%w: gone", errSkipped)), true, true},
	} {
		t.Run(name, func(t *testing.T) {
			for _, e := range runFaults(t, 3, c.fault)[:3] {
				if e.Missed != c.missed {
					t.Errorf("missed is %t, want %t: %+v", e.Missed, c.missed, e)
				} else if !e.Missed && e.Effective != c.bit {
					t.Errorf("effective is %t, want %t: %+v", e.Effective, c.bit, e)
				}
			}
		})
	}
	endless := kind{"test", "endless", laneNodes, func(ctx context.Context, _ *World, _ *rand.Rand) (string, bool, error) {
		<-ctx.Done()
		return "", false, nil
	}}
	if events := runFaults(t, 3, endless); len(events) != 1 || !events[0].Missed {
		t.Errorf("interrupted fault: %+v", events)
	}
}

func TestKinds(t *testing.T) {
	names := map[string]bool{}
	for _, k := range kinds() {
		if names[k.name] {
			t.Errorf("duplicate kind %s", k.name)
		}
		names[k.name] = true
		if !slices.Contains([]string{laneNodes, laneAdmin, laneLinks, laneStore}, k.lane) || k.run == nil {
			t.Errorf("%s on lane %s", k.name, k.lane)
		}
	}
	for _, want := range []string{
		"kill", "pause", "partition", "slow", "power", "blackout", "full", "eio", "damage", "clock", "rolling",
		"quorum", "reassign", "topics", "proxy", "outage",
	} {
		if !slices.Contains(Families(), want) {
			t.Errorf("no family %s", want)
		}
	}
}
