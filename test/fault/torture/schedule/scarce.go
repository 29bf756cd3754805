package schedule

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
)

// resourceLimits returns the faults that restart a node with tight resource limits.
func resourceLimits() []kind {
	return []kind{{"scarce", "small-node", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
		n, err := w.reserveRandom(rng)
		if err != nil {
			return "", false, err
		}
		defer w.release(n)
		limits := cluster.Limits{Files: 256 << rng.IntN(3), MemoryMiB: 384 << rng.IntN(2), Processors: 1}
		n.Limit(limits)
		if err := n.Stop(30 * time.Second); err != nil {
			w.ReportViolation("I24 liveness after heal: %v", err)
		}
		if err := n.Start(); err != nil {
			return "", false, err
		}
		sleep(ctx, randomDuration(rng, 5*time.Second, 25*time.Second))
		effective, err := n.Limited(limits)
		n.Limit(cluster.Limits{}) // takes effect at the next start
		return fmt.Sprintf("limited node %d to %v", n.ID, limits), effective, err
	}}}
}
