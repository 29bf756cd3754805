package schedule

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/test/torture/cluster"
	"github.com/brolga-io/brolga/test/torture/damage"
)

// damageFaults is F13 to F16: files of one node are truncated, deleted, modified or reset to
// an earlier state, while all other replicas are in sync.
func damageFaults() []kind {
	var all []kind
	for _, family := range []damage.Family{damage.Tail, damage.Auxiliary, damage.Flip, damage.Loss, damage.Identity, damage.Quorum} {
		all = append(all, kind{"damage", "damage-" + string(family),
			laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
				if err := w.awaitInSync(ctx); err != nil {
					return "", false, err
				}
				n, err := w.reserveRandom(rng)
				if err != nil {
					return "", false, err
				}
				defer w.release(n)
				of := damage.InFamily(family)
				return w.damageNode(ctx, rng, n, of[rng.IntN(len(of))])
			}})
	}
	return all
}

const (
	// refusalLimit is how long a node may take to report that it cannot start.
	refusalLimit = 30 * time.Second
	rejoinLimit  = 60 * time.Second
)

// damageNode damages a node's directory and waits until the node has recovered or refuses to
// start.
func (w *World) damageNode(ctx context.Context, rng *rand.Rand, n *cluster.Node, k damage.Kind) (string, bool, error) {
	if k == "rollback" {
		if err := w.saveEarlier(ctx, rng, n); err != nil {
			return "", false, err
		}
	}
	if rng.IntN(2) == 0 {
		n.Kill()
	} else if err := n.Stop(30 * time.Second); err != nil {
		w.ReportViolation("I24 liveness after heal: %v", err)
	}
	if k.Promise() == damage.Refuses {
		if err := damage.Save(n.Data); err != nil {
			return "", false, errors.Join(err, n.Start())
		}
	}
	what, err := damage.Apply(n.Data, k, rng)
	if err != nil {
		if errors.Is(err, damage.ErrNothing) {
			err = fmt.Errorf("%w: %w", errMissed, err)
		}
		return what, false, errors.Join(err, n.StartDamaged())
	}
	sleep(ctx, randomDuration(rng, 0, 5*time.Second))
	what = fmt.Sprintf("node %d, %s: %s", n.ID, k, what)
	if k.Promise() == damage.Refuses {
		return w.awaitRefusal(ctx, n, what)
	}
	if err := n.StartDamaged(); err != nil {
		return what, false, err
	}
	err = w.Cluster.AwaitInSync(ctx, rejoinLimit, w.Topic, "__consumer_offsets")
	if err != nil && ctx.Err() == nil {
		w.ReportViolation("I24 liveness after heal: after %s: %v", what, err)
	}
	return what, true, nil
}

// saveEarlier copies the stopped node's directory and then lets it run for a while, so that
// the copy is outdated.
func (w *World) saveEarlier(ctx context.Context, rng *rand.Rand, n *cluster.Node) error {
	n.Kill()
	err := errors.Join(damage.Save(n.Data), n.Start())
	sleep(ctx, randomDuration(rng, 2*time.Second, 6*time.Second))
	return errors.Join(err, w.awaitInSync(ctx))
}

// awaitRefusal waits until the node refuses to start, and then restores its files.
func (w *World) awaitRefusal(ctx context.Context, n *cluster.Node, what string) (string, bool, error) {
	if err := n.StartUnwatched(); err != nil {
		return what, false, err
	}
	for begin := time.Now(); n.Running() && time.Since(begin) < refusalLimit; {
		time.Sleep(100 * time.Millisecond)
	}
	// The time for faults may be over by now, which says nothing about the node.
	asked, cancel := context.WithTimeout(context.WithoutCancel(ctx), refusalLimit)
	defer cancel()
	if n.Running() && w.Cluster.CheckInSync(asked, w.Topic) == nil {
		// The current quorum files are newer than the copy, and a voter must not go back to older
		// ones.
		n.Watch()
		return what + "; it came back by itself", true, nil
	}
	how := "it refused to start"
	if n.Running() {
		how = "the others keep it out"
	}
	n.Kill()
	what += "; " + how
	if err := damage.Restore(n.Data); err != nil {
		return what, false, err
	}
	if err := n.Start(); err != nil {
		return what, false, err
	}
	err := w.Cluster.AwaitInSync(ctx, rejoinLimit, w.Topic, "__consumer_offsets")
	if err != nil && ctx.Err() == nil {
		w.ReportViolation("I24 liveness after heal: after %s: %v", what, err)
	}
	return what, true, nil
}
