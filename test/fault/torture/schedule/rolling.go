package schedule

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
)

// rollingRestarts returns the faults that restart all nodes one at a time, cleanly or with SIGKILL.
func rollingRestarts() []kind {
	return []kind{
		{"rolling", "rolling-restart", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			return w.roll(ctx, rng, false)
		}},
		{"rolling", "rolling-kill", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			return w.roll(ctx, rng, true)
		}},
	}
}

// roll restarts every node, waiting after each restart until all replicas are in sync.
func (w *World) roll(ctx context.Context, rng *rand.Rand, kill bool) (string, bool, error) {
	nodes, err := w.reserveSome(rng, len(w.Cluster.Nodes))
	if err != nil {
		return "", false, err
	}
	defer w.release(nodes...)
	restarted := 0
	for _, n := range nodes {
		if ctx.Err() != nil {
			break
		}
		if err := w.restart(ctx, rng, n, kill); err != nil {
			return "", false, err
		}
		restarted++
	}
	return fmt.Sprintf("restarted %s", names(nodes[:restarted])), restarted > 0, nil
}

func (w *World) restart(ctx context.Context, rng *rand.Rand, n *cluster.Node, kill bool) error {
	if kill {
		n.Kill()
	} else if err := n.Stop(30 * time.Second); err != nil {
		w.ReportViolation("I24 liveness after heal: %v", err)
	}
	sleep(ctx, randomDuration(rng, 0, time.Second))
	if err := n.Start(); err != nil {
		return err
	}
	if err := w.Cluster.AwaitInSync(ctx, rejoinLimit, w.Topic, "__consumer_offsets"); err != nil && ctx.Err() == nil {
		return err
	}
	return nil
}
