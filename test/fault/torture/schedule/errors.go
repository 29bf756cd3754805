package schedule

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
	"github.com/brolga-io/brolga/test/fault/torture/faults"
)

// operationErrors returns the faults that make file operations fail. Most of the errors indicate resource exhaustion,
// which must not terminate a broker. EIO indicates a failed disk. These faults require a binary built with -tags
// faults.
func operationErrors() []kind {
	return []kind{
		{"errors", "out-of-something", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			n, err := w.reserveRole(ctx, rng, "leader") // a leader is likely to perform I/O
			if err != nil {
				return "", false, err
			}
			defer w.release(n)
			how := faults.Disk{Operations: "open,dir", How: []string{"EMFILE", "ENFILE", "ENOMEM"}[rng.IntN(3)], Part: "all"}
			hit, err := w.injectDiskFault(ctx, []*cluster.Node{n}, how, randomDuration(rng, 3*time.Second, 15*time.Second))
			did := fmt.Sprintf("file I/O on node %d: %v, %d operations affected", n.ID, how, hit)
			if hit == 0 && err == nil {
				return "", false, fmt.Errorf("%w: %s", errSkipped, did) // the node opened no files
			}
			return did, hit > 0, err
		}},
		{"errors", "eio", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			if err := w.awaitInSync(ctx); err != nil {
				return "", false, err
			}
			n, err := w.reserveRole(ctx, rng, "leader") // a leader is likely to perform I/O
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
			exited := mendErr != nil && n.AwaitExit(exitTimeout)
			n.Kill()
			if err = errors.Join(err, n.Start()); mendErr == nil && hit == 0 && err == nil {
				return "", false, fmt.Errorf("%w: node %d performed no matching operation", errSkipped, n.ID)
			}
			return fmt.Sprintf("file I/O on node %d: %v%s", n.ID, how, exitSuffix(exited)), err == nil && (exited || hit > 0), err
		}},
	}
}
