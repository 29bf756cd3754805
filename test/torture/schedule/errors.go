package schedule

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/test/torture/cluster"
	"github.com/brolga-io/brolga/test/torture/faults"
)

// operationErrors causes errors in file operations. Most mean that the operating system has
// run out of something, which must not end a broker. EIO means that the disk has failed. This
// needs executables built with the tag faults.
func operationErrors() []kind {
	return []kind{
		{"errors", "out-of-something", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			n, err := w.reserveRole(ctx, rng, "leader") // a node that is busy
			if err != nil {
				return "", false, err
			}
			defer w.release(n)
			how := faults.Disk{Operations: "open,dir", How: []string{"EMFILE", "ENFILE", "ENOMEM"}[rng.IntN(3)], Part: "all"}
			hit, err := w.causeDiskFault(ctx, []*cluster.Node{n}, how, randomDuration(rng, 3*time.Second, 15*time.Second))
			did := fmt.Sprintf("files of node %d: %v, %d operations", n.ID, how, hit)
			if hit == 0 && err == nil {
				return "", false, fmt.Errorf("%w: %s", errMissed, did) // it opened none
			}
			return did, hit > 0, err
		}},
		{"errors", "eio", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			if err := w.awaitInSync(ctx); err != nil {
				return "", false, err
			}
			n, err := w.reserveRole(ctx, rng, "leader") // a node that is busy
			if err != nil {
				return "", false, err
			}
			defer w.release(n)
			n.Unwatch()
			how := faults.Disk{
				Operations: []string{"write", "write,sync", "all"}[rng.IntN(3)], How: "EIO", Part: []string{"all", "data"}[rng.IntN(2)],
			}
			err = w.control(n).SetDiskFault(how)
			sleep(ctx, randomDuration(rng, time.Second, 6*time.Second))
			hit, mendErr := w.control(n).ClearDiskFault()
			ended := mendErr != nil && n.AwaitExit(endLimit)
			n.Kill()
			if err = errors.Join(err, n.Start()); mendErr == nil && hit == 0 && err == nil {
				return "", false, fmt.Errorf("%w: node %d did nothing of that kind", errMissed, n.ID)
			}
			return fmt.Sprintf("files of node %d: %v%s", n.ID, how, orEnded(ended)), err == nil && (ended || hit > 0), err
		}},
	}
}
