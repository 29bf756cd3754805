package schedule

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
	"github.com/brolga-io/brolga/test/fault/torture/damage"
)

// damageFaults returns the faults that truncate, delete, modify or roll back the files of one node while all other
// replicas are in sync.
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
	// startupFailureTimeout is the time allowed for a damaged node to fail at startup.
	startupFailureTimeout = 30 * time.Second
	rejoinLimit           = 60 * time.Second
)

// damageNode damages a node's data directory and waits until the node has either recovered or failed to start.
func (w *World) damageNode(ctx context.Context, rng *rand.Rand, n *cluster.Node, k damage.Kind) (string, bool, error) {
	if k == "rollback" {
		if err := w.saveStaleCopy(ctx, rng, n); err != nil {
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
			err = fmt.Errorf("%w: %w", errSkipped, err)
		}
		return what, false, errors.Join(err, n.StartDamaged())
	}
	sleep(ctx, randomDuration(rng, 0, 5*time.Second))
	what = fmt.Sprintf("node %d, %s: %s", n.ID, k, what)
	if k.Promise() == damage.Refuses {
		return w.awaitStartupFailure(ctx, n, what)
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

// saveStaleCopy copies the stopped node's directory and then runs the node for a while, so that the copy becomes stale.
func (w *World) saveStaleCopy(ctx context.Context, rng *rand.Rand, n *cluster.Node) error {
	n.Kill()
	err := errors.Join(damage.Save(n.Data), n.Start())
	sleep(ctx, randomDuration(rng, 2*time.Second, 6*time.Second))
	return errors.Join(err, w.awaitInSync(ctx))
}

// awaitStartupFailure waits for the node to fail at startup and then restores its files.
func (w *World) awaitStartupFailure(ctx context.Context, n *cluster.Node, what string) (string, bool, error) {
	if err := n.StartUnwatched(); err != nil {
		return what, false, err
	}
	for begin := time.Now(); n.Running() && time.Since(begin) < startupFailureTimeout; {
		time.Sleep(100 * time.Millisecond)
	}
	// The fault injection phase may already be over, which must not cut this wait short.
	waitCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), startupFailureTimeout)
	defer cancel()
	if n.Running() && w.Cluster.CheckInSync(waitCtx, w.Topic) == nil {
		// The current quorum files are newer than the saved copy, and a voter must never roll them back.
		n.Watch()
		return what + "; it recovered automatically", true, nil
	}
	how := "it refused to start"
	if n.Running() {
		how = "the other nodes rejected it"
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
