package schedule

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
	"github.com/brolga-io/brolga/test/fault/torture/faults"
)

// diskHangs returns the faults that make a disk hang or slow down. The broker must keep running, and the blocked
// operations eventually succeed. These faults require a binary built with -tags faults.
func diskHangs() []kind {
	var all []kind
	for _, role := range []string{"controller", "leader", "follower", "coordinator"} {
		all = append(all, kind{"hang", "disk-hangs-" + role,
			laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
				n, err := w.reserveRole(ctx, rng, role)
				if err != nil {
					return "", false, err
				}
				defer w.release(n)
				ops := []string{"all", "sync", "write", "write,sync", "read,open", "dir"}[rng.IntN(6)]
				return w.hang(ctx, rng, n, faults.Disk{Operations: ops, How: "hang", Part: part(rng)})
			}})
	}
	return append(all, kind{"hang", "slow-disks", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
		nodes, err := w.reserveSome(rng, 1+rng.IntN(len(w.Cluster.Nodes)))
		if err != nil {
			return "", false, err
		}
		defer w.release(nodes...)
		how := faults.Disk{
			Operations: []string{"sync", "write,sync"}[rng.IntN(2)], How: randomDuration(rng, 10*time.Millisecond, 1500*time.Millisecond).String(),
			Part: part(rng),
		}
		hit, err := w.injectDiskFault(ctx, nodes, how, randomDuration(rng, 3*time.Second, 15*time.Second))
		return fmt.Sprintf("file I/O on %s: %v, %d operations affected", names(nodes), how, hit), hit > 0, err
	}})
}

func part(rng *rand.Rand) string { return []string{"all", "all", "data", "metadata"}[rng.IntN(4)] }

// metadataChangeTimeout is the time allowed for a metadata change while one disk hangs. The guarantee is five seconds; the limit
// is higher because several rounds share a machine.
const metadataChangeTimeout = 15 * time.Second

// hang blocks a disk for longer than any timeout and makes a metadata change while it is blocked.
func (w *World) hang(ctx context.Context, rng *rand.Rand, n *cluster.Node, how faults.Disk) (string, bool, error) {
	if err := w.control(n).SetDiskFault(how); err != nil {
		return "", false, err
	}
	until := time.Now().Add(randomDuration(rng, 2*time.Second, 25*time.Second))
	sleep(ctx, randomDuration(rng, 0, time.Second))
	began := time.Now()
	limited, cancel := context.WithDeadline(ctx, began.Add(2*metadataChangeTimeout))
	err := retry(limited, w.changeMetadata)
	cancel()
	took := time.Since(began)
	if took > metadataChangeTimeout && ctx.Err() == nil {
		w.ReportViolation("I24 liveness: a metadata change took %.1fs while the disk of node %d hung (%v): %v",
			took.Seconds(), n.ID, how, err)
	}
	sleep(ctx, time.Until(until))
	hit, err := w.control(n).ClearDiskFault()
	did := fmt.Sprintf("file I/O on node %d: %v, %d operations affected; a metadata change took %.1fs", n.ID, how, hit, took.Seconds())
	if hit == 0 && err == nil {
		return "", false, fmt.Errorf("%w: %s", errSkipped, did) // no operation matched the fault
	}
	return did, hit > 0, err
}

// changeMetadata makes a harmless metadata change.
func (w *World) changeMetadata(ctx context.Context) error {
	value := fmt.Sprint(1_000_000 + time.Now().UnixNano()%1_000_000)
	resp, err := w.Admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "max.compaction.lag.ms", Value: &value}}, w.Topic)
	if err == nil && len(resp) > 0 {
		err = resp[0].Err
	}
	return err
}

// injectDiskFault injects a disk fault into the nodes for d and returns the number of affected operations.
func (w *World) injectDiskFault(ctx context.Context, nodes []*cluster.Node, how faults.Disk, d time.Duration) (hit int, err error) {
	for _, n := range nodes {
		if err := w.control(n).SetDiskFault(how); err != nil {
			return 0, err
		}
	}
	sleep(ctx, d)
	for _, n := range nodes {
		some, mendErr := w.control(n).ClearDiskFault()
		if hit += some; mendErr != nil {
			err = mendErr
		}
	}
	return hit, err
}

func (w *World) control(n *cluster.Node) faults.Control {
	return faults.Control{Socket: w.Socket(n.ID)}
}
