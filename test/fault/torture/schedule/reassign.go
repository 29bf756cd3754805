package schedule

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// reassignments returns the faults that reassign replicas under load, possibly while other faults are active.
func reassignments() []kind {
	return []kind{
		{"reassign", "reassign", laneAdmin, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			return w.reassign(ctx, rng, func([]int32) string { return "" })
		}},
		{"reassign", "reassign-cancel", laneAdmin, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			return w.reassign(ctx, rng, nil)
		}},
		{"reassign", "reassign-kill", laneAdmin, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			return w.reassign(ctx, rng, func(to []int32) string {
				sleep(ctx, randomDuration(rng, 0, time.Second))
				n := w.reserve(w.Cluster.Node(to[rng.IntN(len(to))]))
				if n == nil {
					return ""
				}
				defer w.release(n)
				n.Kill()
				sleep(ctx, randomDuration(rng, 0, 3*time.Second))
				if err := n.Start(); err != nil {
					return err.Error()
				}
				return fmt.Sprintf("; also killed node %d", n.ID)
			})
		}},
		{"reassign", "preferred-election", laneAdmin, electPreferred},
	}
}

// adminTimeout is the timeout for a request to the controller during faults.
const adminTimeout = 30 * time.Second

// reassign moves a partition to other brokers or, if every broker already has a replica, reorders the replicas. If
// meanwhile is nil, the reassignment is canceled.
func (w *World) reassign(ctx context.Context, rng *rand.Rand, meanwhile func(to []int32) string) (string, bool, error) {
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), adminTimeout)
	defer cancel()
	p := rng.Int32N(w.Partitions)
	var to []int32
	brokers := w.Cluster.Brokers()
	for _, i := range rng.Perm(len(brokers))[:3] {
		to = append(to, int32(brokers[i].ID))
	}
	if err := retry(limited, func(ctx context.Context) error { return w.alterAssignment(ctx, p, to) }); err != nil {
		return "", false, err
	}
	what := fmt.Sprintf("partition %d to %v", p, to)
	if meanwhile == nil {
		sleep(ctx, randomDuration(rng, 0, 500*time.Millisecond))
		err := retry(limited, func(ctx context.Context) error { return w.alterAssignment(ctx, p, nil) })
		return what + ", canceled", err == nil, err
	}
	what += meanwhile(to)
	sleep(ctx, randomDuration(rng, 500*time.Millisecond, 3*time.Second))
	var replicas []int32
	err := retry(limited, func(ctx context.Context) (err error) {
		replicas, err = w.replicas(ctx, p)
		return err
	})
	slices.Sort(to)
	slices.Sort(replicas)
	// During a reassignment, the replica set includes both the old and the new replicas.
	applied := !slices.ContainsFunc(to, func(id int32) bool { return !slices.Contains(replicas, id) })
	return fmt.Sprintf("%s, current replicas %v", what, replicas), applied, err
}

// alterAssignment requests a reassignment to the given replicas. A nil slice cancels the reassignment.
func (w *World) alterAssignment(ctx context.Context, p int32, to []int32) error {
	var req kadm.AlterPartitionAssignmentsReq
	if to == nil {
		req.CancelAssign(w.Topic, p)
	} else {
		req.Assign(w.Topic, p, to)
	}
	resp, err := w.Admin.AlterPartitionAssignments(ctx, req)
	if err != nil {
		return err
	}
	if err = resp.Error(); to == nil && errors.Is(err, kerr.NoReassignmentInProgress) {
		return nil // the reassignment has already completed
	}
	return err
}

func (w *World) replicas(ctx context.Context, p int32) ([]int32, error) {
	topics, err := w.Admin.ListTopics(ctx, w.Topic)
	if err != nil {
		return nil, err
	}
	return topics[w.Topic].Partitions[p].Replicas, nil
}

// electPreferred triggers a preferred leader election.
func electPreferred(ctx context.Context, w *World, _ *rand.Rand) (string, bool, error) {
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), adminTimeout)
	defer cancel()
	var results kadm.ElectLeadersResults
	err := retry(limited, func(ctx context.Context) (err error) {
		results, err = w.Admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, nil)
		return err
	})
	if err != nil {
		return "", false, err
	}
	elected := 0
	for _, partitions := range results {
		for _, one := range partitions {
			if one.Err == nil {
				elected++
			}
		}
	}
	return fmt.Sprintf("ran a preferred leader election, %d partitions changed", elected), true, nil
}
