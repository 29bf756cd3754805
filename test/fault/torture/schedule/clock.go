package schedule

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
)

// clockFaults returns the faults that skew the wall clock of one node or all nodes. They require a binary built with
// -tags faults.
func clockFaults() []kind {
	return []kind{
		{"clock", "clock-jump", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			return w.skewClocks(ctx, rng, 1, []time.Duration{randomOffset(rng)})
		}},
		{"clock", "clock-jump-all", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			return w.skewClocks(ctx, rng, len(w.Cluster.Nodes), []time.Duration{randomOffset(rng)})
		}},
		{"clock", "clock-strobe", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			offset := randomOffset(rng)
			var steps []time.Duration
			for range 10 {
				steps = append(steps, offset, 0)
			}
			return w.skewClocks(ctx, rng, 1+rng.IntN(len(w.Cluster.Nodes)), steps)
		}},
		{"clock", "clock-drift", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			step := time.Duration(rng.Int64N(int64(4*time.Second))) - 2*time.Second
			var steps []time.Duration
			for i := range 15 {
				steps = append(steps, time.Duration(i+1)*step)
			}
			return w.skewClocks(ctx, rng, 1+rng.IntN(len(w.Cluster.Nodes)), steps)
		}},
	}
}

// randomOffset returns an offset between a second and ten years in either direction.
func randomOffset(rng *rand.Rand) time.Duration {
	sizes := []time.Duration{
		time.Second, 11 * time.Second, time.Minute, time.Hour, 26 * time.Hour, 8 * 24 * time.Hour, 400 * 24 * time.Hour,
		10 * 365 * 24 * time.Hour,
	}
	d := sizes[rng.IntN(len(sizes))]
	if rng.IntN(2) == 0 {
		return -d
	}
	return d
}

// skewClocks applies a series of clock offsets to k nodes and then restores their clocks. Each process confirms the
// offset.
func (w *World) skewClocks(ctx context.Context, rng *rand.Rand, k int, steps []time.Duration) (string, bool, error) {
	nodes, err := w.reserveSome(rng, k)
	if err != nil {
		return "", false, err
	}
	defer w.release(nodes...)
	total := randomDuration(rng, 2*time.Second, 8*time.Second)
	for _, offset := range steps {
		for _, n := range nodes {
			err = errors.Join(err, w.setClock(n, offset))
		}
		sleep(ctx, total/time.Duration(len(steps)))
	}
	for _, n := range nodes {
		err = errors.Join(err, w.setClock(n, 0))
	}
	return fmt.Sprintf("skewed the clocks of %s by up to %v in %d steps",
		names(nodes), max(steps[0].Abs(), steps[len(steps)-1].Abs()), len(steps)), err == nil, err
}

func (w *World) setClock(n *cluster.Node, offset time.Duration) error {
	return w.control(n).SetClock(offset)
}
