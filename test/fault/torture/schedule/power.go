package schedule

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
)

// powerLosses returns the faults that cut the power to nodes, discarding their unsynced data.
func powerLosses() []kind {
	return []kind{
		{"power", "power-leader", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			if err := w.awaitInSync(ctx); err != nil {
				return "", false, err
			}
			n, err := w.reserveRole(ctx, rng, "leader")
			if err != nil {
				return "", false, err
			}
			defer w.release(n)
			return w.powerOff(ctx, rng, []*cluster.Node{n})
		}},
		{"power", "power-one", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			if err := w.awaitInSync(ctx); err != nil {
				return "", false, err
			}
			n, err := w.reserveRandom(rng)
			if err != nil {
				return "", false, err
			}
			defer w.release(n)
			return w.powerOff(ctx, rng, []*cluster.Node{n})
		}},
		// With log.durability=os, the most recently acknowledged records may be lost if all nodes lose power at once.
		// Such losses are counted but allowed.
		{"blackout", "blackout", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			return w.blackout(ctx, rng, len(w.Cluster.Nodes))
		}},
		{"blackout", "blackout-some", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			return w.blackout(ctx, rng, 2+rng.IntN(len(w.Cluster.Nodes)-1))
		}},
	}
}

func (w *World) blackout(ctx context.Context, rng *rand.Rand, k int) (string, bool, error) {
	nodes, err := w.reserveSome(rng, k)
	if err != nil {
		return "", false, err
	}
	defer w.release(nodes...)
	return w.powerOff(ctx, rng, nodes)
}

// powerOff cuts the power to the nodes simultaneously: no node runs after another has lost power. Each process is
// suspended first, so that it observes no I/O errors.
func (w *World) powerOff(ctx context.Context, rng *rand.Rand, nodes []*cluster.Node) (string, bool, error) {
	for _, n := range nodes {
		if !n.Pause() && n.Running() {
			return "", false, fmt.Errorf("failed to suspend node %d", n.ID)
		}
	}
	for _, n := range nodes {
		if err := w.Disks[n.ID].PowerOff(); err != nil {
			return "", false, err
		}
	}
	var errs []error
	for _, n := range nodes {
		n.Kill()
		errs = append(errs, w.Disks[n.ID].Remount())
	}
	files, bytes := 0, int64(0)
	for _, n := range nodes {
		lost := w.Disks[n.ID].Lost()
		files, bytes = files+lost.Files, bytes+lost.Bytes
	}
	sleep(ctx, randomDuration(rng, 100*time.Millisecond, 5*time.Second))
	for _, n := range nodes {
		errs = append(errs, n.Start())
		sleep(ctx, randomDuration(rng, 0, 700*time.Millisecond))
	}
	did := fmt.Sprintf("cut the power to %s, losing %d bytes in %d files", names(nodes), bytes, files)
	// With an fsync before each response, there may be nothing to lose.
	return did, w.Durable || bytes > 0, errors.Join(errs...)
}
