package schedule

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
)

// diskFaults returns the faults that fill a disk or make it fail. A broker survives a full disk. As in Kafka, it exits
// when its only log directory fails and must be restarted. The process is suspended while the disk is failed; see
// package disk for the reason.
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
			err := n.WhileSuspended(w.Disks[n.ID].PowerOff) // once resumed, the process gets EIO on every access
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

// diskFault builds a disk fault for one node. The node may lose its page cache, so the fault first waits until all
// replicas are in sync.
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

// exitTimeout is the time allowed for a broker to exit after its only log directory fails.
const exitTimeout = 5 * time.Second

// restartWithSpace frees the disk space and restarts the node. The fault counts as effective only if the disk was full,
// apart from any ballast that the node released.
func (w *World) restartWithSpace(n *cluster.Node, err error) (string, bool, error) {
	d := w.Disks[n.ID]
	free, freeErr := d.FreeBytes()
	exited := n.AwaitExit(exitTimeout)
	n.Kill()
	err = errors.Join(err, freeErr, d.Free(), n.Start())
	return fmt.Sprintf("the disk of node %d had %d bytes free%s", n.ID, free, exitSuffix(exited)), free < 1<<20, err
}

// restartWithDisk kills the node's process if it is still running, remounts its disk and restarts it.
func (w *World) restartWithDisk(n *cluster.Node, what string, err error) (string, bool, error) {
	exited := n.AwaitExit(exitTimeout)
	n.Kill()
	d := w.Disks[n.ID]
	err = errors.Join(err, d.Remount(), n.Start())
	return fmt.Sprintf("disk of node %d: %s%s", n.ID, what, exitSuffix(exited)), err == nil, err
}

func exitSuffix(exited bool) string {
	if exited {
		return "; the node exited"
	}
	return "; the node kept running"
}
