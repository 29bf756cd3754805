package schedule

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// kind is a kind of fault.
type kind struct {
	family string // family name accepted by the -faults flag
	name   string
	lane   string
	// run injects the fault, waits, clears it, and returns a description and whether the fault took effect. If ctx is
	// canceled, it clears the fault early.
	run func(ctx context.Context, w *World, rng *rand.Rand) (did string, effective bool, err error)
}

// Event records an injected fault.
type Event struct {
	Family, Name string
	At, For      time.Duration
	Did          string
	Effective    bool
	Missed       bool // skipped for lack of a suitable target; not counted
}

// Nemesis injects faults.
type Nemesis struct {
	World
	Seed     uint64
	Families []string
	Begin    time.Time

	mu     sync.Mutex
	events []Event
}

// kinds returns all kinds of faults.
func kinds() []kind {
	return slices.Concat(kills(), pauses(), partitions(), slowLinks(), powerLosses(), diskFaults(), damageFaults(), clockFaults(),
		rollingRestarts(), quorumFaults(), reassignments(), topicChanges(), linkFaults(), diskHangs(), operationErrors(),
		resourceLimits(), longThrottles(), storeFaults(), outages())
}

// Families returns the fault family names that the -faults flag accepts.
func Families() []string {
	var all []string
	for _, k := range kinds() {
		if !slices.Contains(all, k.family) {
			all = append(all, k.family)
		}
	}
	return all
}

// Lane names. Faults in the same lane run sequentially.
const (
	laneNodes = "nodes"
	laneAdmin = "admin"
	laneLinks = "links"
	laneStore = "store"
)

// Pauses between the faults of a lane.
const (
	shortestCalm = 500 * time.Millisecond
	longestCalm  = 5 * time.Second
)

// Run injects faults until ctx is canceled and returns once all of them have been cleared.
func (n *Nemesis) Run(ctx context.Context) {
	lanes := map[string][]kind{}
	for _, k := range kinds() {
		if slices.Contains(n.Families, k.family) {
			lanes[k.lane] = append(lanes[k.lane], k)
		}
	}
	var running sync.WaitGroup
	for i, lane := range []string{laneNodes, laneAdmin, laneLinks, laneStore} {
		if some := lanes[lane]; len(some) > 0 {
			running.Go(func() { n.runLane(ctx, some, rand.New(rand.NewPCG(n.Seed, uint64(i)))) })
		}
	}
	running.Wait()
}

// runLane repeatedly runs all fault kinds of a lane, reshuffling them for each pass.
func (n *Nemesis) runLane(ctx context.Context, some []kind, rng *rand.Rand) {
	for {
		for _, i := range rng.Perm(len(some)) {
			sleep(ctx, randomDuration(rng, shortestCalm, longestCalm))
			if ctx.Err() != nil {
				return
			}
			n.inject(ctx, some[i], rand.New(rand.NewPCG(rng.Uint64(), rng.Uint64())))
		}
	}
}

func (n *Nemesis) inject(ctx context.Context, k kind, rng *rand.Rand) {
	at := time.Since(n.Begin)
	did, effective, err := k.run(ctx, &n.World, rng)
	if !effective && err == nil && ctx.Err() != nil {
		err = fmt.Errorf("%w: interrupted by the end of the run, %s", errSkipped, did)
	}
	e := Event{Family: k.family, Name: k.name, At: at, For: time.Since(n.Begin) - at, Did: did, Effective: effective}
	if errors.Is(err, errSkipped) {
		e.Missed, e.Did = true, err.Error()
	} else if err != nil {
		e.Did = fmt.Sprintf("%s: %v", did, err)
		e.Effective = false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.events = append(n.events, e)
	mark := "effective"
	if e.Missed {
		mark = "skipped"
	} else if !e.Effective {
		mark = "NO EFFECT"
	}
	n.Say("%6.1fs  %-9s %-24s %5.1fs  %-12s %s", at.Seconds(), k.family, k.name, e.For.Seconds(), mark, e.Did)
}

// Events returns the faults injected so far.
func (n *Nemesis) Events() []Event {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.events)
}
