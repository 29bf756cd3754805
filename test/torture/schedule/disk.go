package schedule

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/test/torture/cluster"
)

// diskFaults is F10 and F11: full disks and disks with errors. A broker survives a full disk. As
// in Kafka, it ends when its only directory fails, and has to be restarted.
// The disk fails while the process is
// suspended; package disk explains why.
func diskFaults() []kind {
	return []kind{
		{"full", "full-at-once", laneNodes, diskFault(func(ctx context.Context, w *World, rng *rand.Rand, n *cluster.Node) (string, bool, error) {
			d := w.Disks[n.ID]
			err := d.Fill()
			sleep(ctx, randomDuration(rng, time.Second, 8*time.Second))
			return w.restartWithSpace(n, err)
		})},
		{"full", "full-slowly", laneNodes, diskFault(func(ctx context.Context, w *World, rng *rand.Rand, n *cluster.Node) (string, bool, error) {
			d := w.Disks[n.ID]
			var err error
			for free := int64(512 << 10); free >= 8<<10 && ctx.Err() == nil; free /= 2 {
				err = errors.Join(err, d.FillTo(free))
				sleep(ctx, randomDuration(rng, 200*time.Millisecond, time.Second))
			}
			err = errors.Join(err, d.Fill())
			sleep(ctx, randomDuration(rng, time.Second, 4*time.Second))
			return w.restartWithSpace(n, err)
		})},
		{"eio", "disk-fails", laneNodes, diskFault(func(ctx context.Context, w *World, rng *rand.Rand, n *cluster.Node) (string, bool, error) {
			err := n.WhileSuspended(w.Disks[n.ID].PowerOff) // the process continues and gets EIO for everything
			sleep(ctx, randomDuration(rng, time.Second, 6*time.Second))
			return w.restartWithDisk(n, "every access failed with EIO", err)
		})},
		{"eio", "read-only", laneNodes, diskFault(func(ctx context.Context, w *World, rng *rand.Rand, n *cluster.Node) (string, bool, error) {
			err := n.WhileSuspended(func() error { return w.Disks[n.ID].ReadOnly(true) })
			sleep(ctx, randomDuration(rng, time.Second, 6*time.Second))
			return w.restartWithDisk(n, "every write failed with EROFS", err)
		})},
	}
}

// diskFault prepares a disk fault of one node. It may cost the node its page cache, so all
// other replicas must be in sync.
func diskFault(
	fault func(ctx context.Context, w *World, rng *rand.Rand, n *cluster.Node) (string, bool, error),
) func(context.Context, *World, *rand.Rand) (string, bool, error) {
	return func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
		if err := w.awaitInSync(ctx); err != nil {
			return "", false, err
		}
		n, err := w.reserveRandom(rng)
		if err != nil {
			return "", false, err
		}
		defer w.release(n)
		n.Unwatch()
		return fault(ctx, w, rng, n)
	}
}

// endLimit is how long a broker may take to end after its only directory has failed.
const endLimit = 5 * time.Second

// restartWithSpace frees the disk space and restarts the node. The fault only counts if the
// disk was really full, apart from what the node has released of its ballast.
func (w *World) restartWithSpace(n *cluster.Node, err error) (string, bool, error) {
	d := w.Disks[n.ID]
	free, freeErr := d.FreeBytes()
	ended := n.AwaitExit(endLimit)
	n.Kill()
	err = errors.Join(err, freeErr, d.Free(), n.Start())
	return fmt.Sprintf("the disk of node %d had %d bytes free%s", n.ID, free, orEnded(ended)), free < 1<<20, err
}

// restartWithDisk kills what is left of the node's process, mounts its disk again and restarts
// it.
func (w *World) restartWithDisk(n *cluster.Node, what string, err error) (string, bool, error) {
	ended := n.AwaitExit(endLimit)
	n.Kill()
	d := w.Disks[n.ID]
	err = errors.Join(err, d.Remount(), n.Start())
	return fmt.Sprintf("the disk of node %d: %s%s", n.ID, what, orEnded(ended)), err == nil, err
}

func orEnded(ended bool) string {
	if ended {
		return ", and it ended"
	}
	return ", and it went on"
}
