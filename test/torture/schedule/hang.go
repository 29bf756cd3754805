package schedule

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/test/torture/cluster"
	"github.com/brolga-io/brolga/test/torture/faults"
)

// diskHangs is F12: disks that hang or are slow. The broker must continue, and hanging
// operations succeed in the end. This needs executables built with the tag faults.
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
		hit, err := w.causeDiskFault(ctx, nodes, how, randomDuration(rng, 3*time.Second, 15*time.Second))
		return fmt.Sprintf("files of %s: %v, %d operations", names(nodes), how, hit), hit > 0, err
	}})
}

func part(rng *rand.Rand) string { return []string{"all", "all", "data", "metadata"}[rng.IntN(4)] }

// changeLimit is how long a metadata change may take while one disk hangs. The promise is five
// seconds, but several rounds share a machine.
const changeLimit = 15 * time.Second

// hang blocks a disk for longer than any timeout and changes the metadata in the meantime.
func (w *World) hang(ctx context.Context, rng *rand.Rand, n *cluster.Node, how faults.Disk) (string, bool, error) {
	if err := w.control(n).SetDiskFault(how); err != nil {
		return "", false, err
	}
	until := time.Now().Add(randomDuration(rng, 2*time.Second, 25*time.Second))
	sleep(ctx, randomDuration(rng, 0, time.Second))
	began := time.Now()
	limited, cancel := context.WithDeadline(ctx, began.Add(2*changeLimit))
	err := retry(limited, w.changeMetadata)
	cancel()
	took := time.Since(began)
	if took > changeLimit && ctx.Err() == nil {
		w.ReportViolation("I24 liveness: the next change of the metadata took %.1fs while the disk of node %d hung (%v): %v",
			took.Seconds(), n.ID, how, err)
	}
	sleep(ctx, time.Until(until))
	hit, err := w.control(n).ClearDiskFault()
	did := fmt.Sprintf("files of node %d: %v, %d operations; the next change of the metadata took %.1fs", n.ID, how, hit, took.Seconds())
	if hit == 0 && err == nil {
		return "", false, fmt.Errorf("%w: %s", errMissed, did) // there were no such operations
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

// causeDiskFault causes a disk fault on some nodes for a while and returns how many operations
// were affected.
func (w *World) causeDiskFault(ctx context.Context, nodes []*cluster.Node, how faults.Disk, d time.Duration) (hit int, err error) {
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
