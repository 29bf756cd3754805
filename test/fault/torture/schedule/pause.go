package schedule

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
)

// pauses returns the faults that suspend processes, for either less or more than the session timeout.
func pauses() []kind {
	var all []kind
	for _, role := range []string{"leader", "controller", "coordinator"} {
		all = append(all, kind{"pause", "pause-" + role, laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			n, err := w.reserveRole(ctx, rng, role)
			if err != nil {
				return "", false, err
			}
			defer w.release(n)
			return pauseFor(ctx, rng, []*cluster.Node{n})
		}})
	}
	return append(all,
		kind{"pause", "pause-some", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			nodes, err := w.reserveSome(rng, 1+rng.IntN(len(w.Cluster.Nodes)))
			if err != nil {
				return "", false, err
			}
			defer w.release(nodes...)
			return pauseFor(ctx, rng, nodes)
		}},
		kind{"pause", "pause-kill-swap", laneNodes, pauseKillSwap})
}

func pauseFor(ctx context.Context, rng *rand.Rand, nodes []*cluster.Node) (string, bool, error) {
	effective := true
	for _, n := range nodes {
		effective = n.Pause() && effective
	}
	paused := randomDuration(rng, 300*time.Millisecond, 10*time.Second)
	sleep(ctx, paused)
	for _, n := range nodes {
		effective = n.Resume() && effective
		sleep(ctx, randomDuration(rng, 0, 300*time.Millisecond))
	}
	return fmt.Sprintf("paused %s for %.1fs", names(nodes), paused.Seconds()), effective, nil
}

// pauseKillSwap tries to form a majority from nodes with stale state. It suspends one node and kills another, then
// resumes the first, and finally restarts the second.
func pauseKillSwap(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
	nodes, err := w.reserveSome(rng, 2)
	if err != nil {
		return "", false, err
	}
	defer w.release(nodes...)
	a, b := nodes[0], nodes[1]
	effective := a.Pause()
	sleep(ctx, randomDuration(rng, time.Second, 5*time.Second))
	effective = b.Kill() && effective
	sleep(ctx, randomDuration(rng, 0, time.Second))
	effective = a.Resume() && effective
	sleep(ctx, randomDuration(rng, 0, 3*time.Second))
	if err := b.Start(); err != nil {
		return "", false, err
	}
	return fmt.Sprintf("paused node %d, killed node %d, resumed the first, restarted the second", a.ID, b.ID), effective, nil
}
