package schedule

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/test/fault/torture/proxy"
)

// listeners returns the names, as defined by package cluster, of the listeners that can be proxied.
func listeners() []string { return []string{"CLIENT", "BROKER", "CONTROLLER"} }

// Front returns the name of the proxy frontend for a node's listener.
func Front(listener string, id int) string { return fmt.Sprint(listener, "-", id) }

// linkFaults returns the faults that the proxy injects into Kafka connections.
func linkFaults() []kind {
	ms := time.Millisecond
	return []kind{
		linkFault("latency", func(rng *rand.Rand) proxy.Fault {
			return proxy.Fault{Latency: randomDuration(rng, 5*ms, 300*ms), Jitter: randomDuration(rng, 1*ms, 200*ms)}
		}),
		linkFault("one-byte-slices", func(rng *rand.Rand) proxy.Fault {
			return proxy.Fault{SliceBytes: 1 + rng.IntN(16), SlicePause: randomDuration(rng, 100*time.Microsecond, 2*ms)}
		}),
		linkFault("reorder", func(rng *rand.Rand) proxy.Fault {
			return proxy.Fault{Reorder: 0.05 + 0.3*rng.Float64()}
		}),
		linkFault("resets", func(rng *rand.Rand) proxy.Fault {
			return proxy.Fault{Reset: 0.002 + 0.05*rng.Float64()}
		}),
		linkFault("half-open", func(rng *rand.Rand) proxy.Fault {
			return proxy.Fault{Swallow: proxy.Direction(1 + rng.IntN(3))}
		}),
		linkFault("slow-close", func(rng *rand.Rand) proxy.Fault {
			return proxy.Fault{SlowClose: randomDuration(rng, time.Second, 5*time.Second), Reset: 0.01}
		}),
		linkFault("hold-one-api", func(rng *rand.Rand) proxy.Fault { return proxy.Fault{Holds: []proxy.Hold{randomHold(rng)}} }),
	}
}

// randomHold selects an API whose requests or responses are delayed. It never selects OffsetCommit, because a commit
// that the client has abandoned could then legitimately take effect later.
func randomHold(rng *rand.Rand) proxy.Hold {
	const produce, fetch, listOffsets, metadata, commit, heartbeat, epochs, alterPartition, register, alive = 0, 1, 2, 3, 8, 12, 23, 56, 62, 63
	keys := []int16{produce, fetch, listOffsets, metadata, commit, heartbeat, epochs, alterPartition, register, alive}
	key := keys[rng.IntN(len(keys))]
	return proxy.Hold{Key: key, For: randomDuration(rng, 500*time.Millisecond, 8*time.Second), Answer: key == commit || rng.IntN(2) == 0}
}

// linkFault builds a fault that temporarily affects the frontends of one node, the frontends of one listener type, or
// all frontends.
func linkFault(name string, choose func(rng *rand.Rand) proxy.Fault) kind {
	return kind{"proxy", name, laneLinks, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
		fault := choose(rng)
		fault.Seed = rng.Uint64()
		var fronts []string
		node, listener := 1+rng.IntN(len(w.Cluster.Nodes)), listeners()[rng.IntN(3)]
		scope := rng.IntN(3)
		for _, n := range w.Cluster.Nodes {
			for _, l := range listeners() {
				if (scope == 0 && n.ID == node) || (scope == 1 && l == listener) || scope == 2 {
					fronts = append(fronts, Front(l, n.ID))
				}
			}
		}
		before := map[string]proxy.Counts{}
		for _, f := range fronts {
			before[f] = w.Proxy.Counts(f)
			w.Proxy.Set(f, fault)
		}
		sleep(ctx, randomDuration(rng, 2*time.Second, 10*time.Second))
		effective := w.countEffective(before)
		for more := 0; effective == 0 && more < 20 && ctx.Err() == nil; more++ {
			sleep(ctx, time.Second) // wait for a request of the held API
			effective = w.countEffective(before)
		}
		for _, f := range fronts {
			w.Proxy.Heal(f)
		}
		what := [...]string{fmt.Sprint("node ", node), listener, "all"}[scope]
		if what = fmt.Sprintf("%s, effective on %d of %d frontends%s", what, effective, len(fronts), holdText(fault)); effective == 0 &&
			len(fault.Holds) > 0 {
			return "", false, fmt.Errorf("%w: %s", errSkipped, what) // no client used the held API
		}
		return what, effective > 0, nil
	}}
}

// countEffective returns the number of frontends whose fault counters have increased relative to before.
func (w *World) countEffective(before map[string]proxy.Counts) (effective int) {
	for f, counts := range before {
		if w.Proxy.Counts(f).HadEffect(counts) {
			effective++
		}
	}
	return effective
}

func holdText(f proxy.Fault) string {
	if len(f.Holds) == 0 {
		return ""
	}
	h := f.Holds[0]
	what := "requests"
	if h.Answer {
		what = "answers"
	}
	return fmt.Sprintf(", %s of API %d for %.1fs", what, h.Key, h.For.Seconds())
}
