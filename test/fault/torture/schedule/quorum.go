package schedule

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
)

// quorumFaults returns the faults that target the controller quorum.
func quorumFaults() []kind {
	return []kind{
		{"quorum", "quorum-lost", laneNodes, quorumLost},
		{"quorum", "controllers-in-turn", laneNodes, controllersInTurn},
		{"quorum", "voter-removed", laneNodes, voterRemoved},
		{"quorum", "voter-removed-and-killed", laneNodes, voterRemovedAndKilled},
	}
}

// quorumLost kills a majority of the controllers, including the active one.
func quorumLost(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
	nodes, err := w.reserveSome(rng, len(w.Cluster.Nodes)/2+1, w.Cluster.ActiveController(ctx, w.Client))
	if err != nil {
		return "", false, err
	}
	defer w.release(nodes...)
	return killAndStart(ctx, rng, nodes)
}

// controllersInTurn kills the active controller and then kills its successor while the first is still restarting.
func controllersInTurn(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
	var killed []*cluster.Node
	for range 2 + rng.IntN(2) {
		n := w.reserve(w.Cluster.ActiveController(ctx, w.Client))
		if n == nil {
			sleep(ctx, time.Second)
			continue
		}
		if n.Kill() {
			killed = append(killed, n)
		}
		err := n.Start()
		w.release(n)
		if err != nil {
			return "", false, err
		}
		sleep(ctx, randomDuration(rng, 500*time.Millisecond, 3*time.Second))
	}
	if len(killed) == 0 {
		return "", false, errSkipped
	}
	return fmt.Sprintf("killed %s, each while it was the active controller", names(killed)), true, nil
}

const voterChangeTimeout = 40 * time.Second

// voterRemoved removes a voter from the quorum and adds it again.
func voterRemoved(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
	return w.withoutVoter(ctx, rng, func(*cluster.Node) {})
}

// voterRemovedAndKilled is like voterRemoved but also kills another voter during the removal. Two of three voters
// remain, so both are required for a majority.
func voterRemovedAndKilled(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
	var killed *cluster.Node
	did, effective, err := w.withoutVoter(ctx, rng, func(removed *cluster.Node) {
		for _, i := range rng.Perm(len(w.Cluster.Nodes)) {
			if n := w.Cluster.Nodes[i]; n != removed {
				killed = n
			}
		}
		killed.Kill()
		sleep(ctx, randomDuration(rng, 200*time.Millisecond, 3*time.Second))
	})
	if killed != nil {
		did += fmt.Sprintf("; also killed node %d", killed.ID)
	}
	return did, effective, err
}

func (w *World) withoutVoter(ctx context.Context, rng *rand.Rand, meanwhile func(removed *cluster.Node)) (string, bool, error) {
	if !w.Cluster.Dynamic {
		return "", false, errSkipped
	}
	nodes, err := w.reserveSome(rng, len(w.Cluster.Nodes))
	if err != nil {
		return "", false, err
	}
	defer w.release(nodes...)
	// Complete the voter change even if the run ends.
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), voterChangeTimeout)
	defer cancel()
	n := nodes[0]
	if err := w.Cluster.RemoveVoter(limited, w.Client, n); err != nil {
		return "", false, fmt.Errorf("failed to remove voter %d: %w", n.ID, err)
	}
	sleep(ctx, randomDuration(rng, 200*time.Millisecond, 3*time.Second))
	voters, err := w.Cluster.Voters(limited, w.Client)
	confirmed := err == nil && !slices.Contains(voters, int32(n.ID))
	meanwhile(n)
	for _, other := range nodes {
		if err := other.Start(); err != nil {
			return "", false, err
		}
	}
	if err := w.Cluster.AddVoter(limited, w.Client, n); err != nil {
		return "", false, fmt.Errorf("failed to add voter %d: %w", n.ID, err)
	}
	return fmt.Sprintf("removed and re-added voter %d", n.ID), confirmed, nil
}
