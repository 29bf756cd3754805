package schedule

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"
)

// longThrottles returns the faults that throttle a link for most of a round. The nodes must cope with 75 to 600 kB/s.
func longThrottles() []kind {
	return []kind{{"far", "link-stays-slow", laneLinks, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
		kbits := 600 << rng.IntN(4)
		brokers := w.Cluster.Brokers()
		id := brokers[rng.IntN(len(brokers))].ID
		if err := w.Cluster.Throttle(id, kbits); err != nil {
			return "", false, err
		}
		sleep(ctx, randomDuration(rng, 20*time.Second, time.Minute))
		waited, err := w.Cluster.Unthrottle(id)
		did := fmt.Sprintf("throttled node %d to %d kbit/s, %d packets delayed", id, kbits, waited)
		if waited == 0 && err == nil {
			return "", false, fmt.Errorf("%w: %s", errSkipped, did) // the node sent less than the limit
		}
		return did, waited > 0, err
	}}}
}
