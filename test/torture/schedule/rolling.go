package schedule

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/test/torture/cluster"
)

// rollingRestarts returns the faults that restart all nodes one at a time, cleanly or with SIGKILL, using the same or a
// different version.
func rollingRestarts() []kind {
	return []kind{
		{"rolling", "rolling-restart", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			return w.roll(ctx, rng, false, "")
		}},
		{"rolling", "rolling-kill", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			return w.roll(ctx, rng, true, "")
		}},
		{"upgrade", "rolling-upgrade", laneNodes, upgrade},
		{"mixed", "other-version", laneNodes, otherVersion},
	}
}

// roll restarts every node, waiting after each restart until all replicas are in sync.
func (w *World) roll(ctx context.Context, rng *rand.Rand, kill bool, binary string) (string, bool, error) {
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
		if err := w.restart(ctx, rng, n, kill, binary); err != nil {
			return "", false, err
		}
		restarted++
	}
	return fmt.Sprintf("restarted %s", names(nodes[:restarted])), restarted > 0, nil
}

func (w *World) restart(ctx context.Context, rng *rand.Rand, n *cluster.Node, kill bool, binary string) error {
	if kill {
		n.Kill()
	} else if err := n.Stop(30 * time.Second); err != nil {
		w.ReportViolation("I24 liveness after heal: %v", err)
	}
	sleep(ctx, randomDuration(rng, 0, time.Second))
	if binary != "" {
		n.SetBinary(binary)
	}
	if err := n.Start(); err != nil {
		return err
	}
	if err := w.Cluster.AwaitInSync(ctx, rejoinLimit, w.Topic, "__consumer_offsets"); err != nil && ctx.Err() == nil {
		return err
	}
	return nil
}

// otherVersion kills a busy node and restarts it with either version, to exercise mixed-version clusters.
func otherVersion(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
	n, err := w.reserveRole(ctx, rng, []string{"leader", "follower", "controller", "coordinator"}[rng.IntN(4)])
	if err != nil {
		return "", false, err
	}
	defer w.release(n)
	version, binary := "newer", w.Newer
	if rng.IntN(2) == 0 {
		version, binary = "older", w.Older
	}
	effective := n.Kill()
	n.SetBinary(binary)
	sleep(ctx, randomDuration(rng, 0, 3*time.Second))
	return fmt.Sprintf("killed node %d and restarted it with the %s binary", n.ID, version), effective, n.Start()
}

// upgrade performs a rolling upgrade, a rollback and a second upgrade.
func upgrade(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
	if w.Older == "" {
		return "", false, errSkipped
	}
	what := ""
	for _, binary := range []string{w.Newer, w.Older, w.Newer} {
		did, effective, err := w.roll(ctx, rng, rng.IntN(2) == 0, binary)
		if err != nil || !effective {
			return what + did, false, err
		}
		version := "newer"
		if binary == w.Older {
			version = "older"
		}
		what += fmt.Sprintf("%s with the %s binary; ", did, version)
		if ctx.Err() != nil {
			break
		}
	}
	return what, true, nil
}
