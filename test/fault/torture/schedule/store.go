package schedule

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"
)

// storeFaults returns the faults of the S3 server. They last for either less or more than a request timeout.
func storeFaults() []kind {
	return []kind{
		{"store", "store-kill", laneStore, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			effective, down := w.Store.Kill(), randomDuration(rng, 0, 6*time.Second)
			sleep(ctx, down)
			return fmt.Sprintf("killed the S3 server for %.1fs", down.Seconds()), effective, w.Store.Start(context.WithoutCancel(ctx))
		}},
		{"store", "store-pause", laneStore, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			effective, paused := w.Store.Pause(), randomDuration(rng, 300*time.Millisecond, 8*time.Second)
			sleep(ctx, paused)
			return fmt.Sprintf("paused the S3 server for %.1fs", paused.Seconds()), w.Store.Resume() && effective, nil
		}},
	}
}
