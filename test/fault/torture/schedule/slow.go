package schedule

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"
)

// slowLinks returns the faults that limit a node's bandwidth.
func slowLinks() []kind {
	return []kind{{"slow", "narrow-link", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
		w.net.Lock()
		defer w.net.Unlock()
		id := 1 + rng.IntN(len(w.Cluster.Nodes))
		kbits := 64 << rng.IntN(5)
		if err := w.Cluster.Throttle(id, kbits); err != nil {
			return "", false, err
		}
		sleep(ctx, randomDuration(rng, 3*time.Second, 12*time.Second))
		waited, err := w.Cluster.Unthrottle(id)
		return fmt.Sprintf("throttled node %d to %d kbit/s, %d packets delayed", id, kbits, waited), waited > 0, err
	}}}
}
