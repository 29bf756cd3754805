package schedule

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
)

// direction is a sender and receiver pair whose packets are dropped.
type direction struct{ from, to int }

// partitions returns the faults that drop packets. They require network namespaces.
func partitions() []kind {
	all := []kind{
		partition("isolate-node", func(w *World, _ context.Context, rng *rand.Rand) []direction {
			n := 1 + rng.IntN(len(w.Cluster.Nodes))
			return append(both(n, w.others(n)), direction{cluster.Client, n})
		}),
		partition("isolate-controller", func(w *World, ctx context.Context, _ *rand.Rand) []direction {
			n := w.Cluster.ActiveController(ctx, w.Client)
			if n == nil {
				return nil
			}
			return both(n.ID, w.others(n.ID))
		}),
		partition("leader-from-followers", func(w *World, ctx context.Context, rng *rand.Rand) []direction {
			n := w.nodeWithRole(ctx, rng, "leader")
			if n == nil {
				return nil
			}
			return both(n.ID, w.others(n.ID))
		}),
		partition("deaf", func(w *World, _ context.Context, rng *rand.Rand) []direction {
			n := 1 + rng.IntN(len(w.Cluster.Nodes))
			return oneWay(w.others(n), []int{n})
		}),
		partition("dumb", func(w *World, _ context.Context, rng *rand.Rand) []direction {
			n := 1 + rng.IntN(len(w.Cluster.Nodes))
			return oneWay([]int{n}, w.others(n))
		}),
		partition("one-pair", func(w *World, _ context.Context, rng *rand.Rand) []direction {
			p := rng.Perm(len(w.Cluster.Nodes))
			return []direction{{p[0] + 1, p[1] + 1}}
		}),
		partition("bridge", bridge),
		partition("halves", halves),
	}
	return append(all, kind{"partition", "loss", laneNodes, loss})
}

func (w *World) others(id int) []int {
	var all []int
	for _, n := range w.Cluster.Nodes {
		if n.ID != id {
			all = append(all, n.ID)
		}
	}
	return all
}

func oneWay(from, to []int) []direction {
	var all []direction
	for _, f := range from {
		for _, t := range to {
			all = append(all, direction{f, t})
		}
	}
	return all
}

func both(id int, others []int) []direction {
	return append(oneWay([]int{id}, others), oneWay(others, []int{id})...)
}

// bridge splits the cluster into two groups that are connected only through one node.
func bridge(w *World, _ context.Context, rng *rand.Rand) []direction {
	p := rng.Perm(len(w.Cluster.Nodes))
	var sides [2][]int
	for i, n := range p[1:] {
		sides[i%2] = append(sides[i%2], n+1)
	}
	return append(oneWay(sides[0], sides[1]), oneWay(sides[1], sides[0])...)
}

// halves isolates a minority of the nodes from the other nodes.
func halves(w *World, _ context.Context, rng *rand.Rand) []direction {
	p := rng.Perm(len(w.Cluster.Nodes))
	few := len(p) / 2
	var minority, majority []int
	for i, n := range p {
		if i < few {
			minority = append(minority, n+1)
		} else {
			majority = append(majority, n+1)
		}
	}
	return append(oneWay(minority, majority), oneWay(majority, minority)...)
}

// partition drops all packets in the given directions for a while.
func partition(name string, choose func(w *World, ctx context.Context, rng *rand.Rand) []direction) kind {
	return kind{"partition", name, laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
		cuts := choose(w, ctx, rng)
		if len(cuts) == 0 {
			return "", false, errSkipped
		}
		return w.drop(ctx, cuts, 100, randomDuration(rng, 1500*time.Millisecond, 12*time.Second))
	}}
}

// loss drops a fraction of the packets between all nodes.
func loss(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
	var cuts []direction
	for _, n := range w.Cluster.Nodes {
		cuts = append(cuts, oneWay(append(w.others(n.ID), cluster.Client), []int{n.ID})...)
	}
	return w.drop(ctx, cuts, 1+rng.IntN(25), randomDuration(rng, 3*time.Second, 12*time.Second))
}

// drop drops packets in the given directions for d.
func (w *World) drop(ctx context.Context, cuts []direction, percent int, d time.Duration) (string, bool, error) {
	w.net.Lock()
	defer w.net.Unlock()
	for _, c := range cuts {
		if err := w.Cluster.Drop(c.from, c.to, percent); err != nil {
			return "", false, err
		}
	}
	sleep(ctx, d)
	packets, err := w.Cluster.Reconnect()
	what := ""
	for _, c := range cuts[:min(len(cuts), 6)] {
		what += fmt.Sprintf("%s→%d ", nodeName(c.from), c.to)
	}
	if len(cuts) > 6 {
		what += "… "
	}
	return fmt.Sprintf("%sdropped %d packets (%d%%)", what, packets, percent), packets > 0, err
}

func nodeName(id int) string {
	if id == cluster.Client {
		return "clients"
	}
	return fmt.Sprint(id)
}
