package simulator

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
)

// outageFaults cut nodes off from the controllers for longer than a session. Replication and clients are unaffected.
func outageFaults() []fault {
	return []fault{
		{"controller outage", 20, func(w *simulation, rng *rand.Rand) bool { return w.cutFromControllers(rng, w.nodes...) }},
		{"no controller for one node", 20, func(w *simulation, rng *rand.Rand) bool { return w.cutFromControllers(rng, w.anyNode(rng)) }},
		{"outage and isolation", 10, func(w *simulation, rng *rand.Rand) bool { return outageAfter(w, rng, isolate) }},
		{"outage and pause", 10, func(w *simulation, rng *rand.Rand) bool { return outageAfter(w, rng, pause) }},
	}
}

func (w *simulation) cutFromControllers(rng *rand.Rand, nodes ...*node) bool {
	w.net.setControllers(nodes, false)
	w.endAfter(rng, session, 5*time.Second, func() { w.net.setControllers(nodes, true) })
	return true
}

// outageAfter injects a fault, and an outage of the controllers that may begin before or after they have reacted to it.
func outageAfter(w *simulation, rng *rand.Rand, first func(*simulation, *rand.Rand) bool) bool {
	w.endAfter(rng, 0, 2*session, func() { w.cutFromControllers(rng, w.nodes...) })
	return first(w, rng)
}

// surviveOutage cuts a healthy cluster off from its controllers. Records and transactions must still be acknowledged, and no leader may
// change when the controllers return.
func (w *simulation) surviveOutage() {
	w.runUntil(w.now() + time.Second)
	before := preferredEpochs(w.newestImage())
	w.note("OUTAGE")
	w.net.setControllers(w.nodes, false)
	for _, n := range w.nodes[:voters] {
		n.proc.quorum.resign()
	}
	w.runUntil(w.now() + 2*session)
	early := w.result()
	w.runUntil(w.now() + 2*session)
	if late := w.result(); late.Acked == early.Acked || late.Read == early.Read || late.TxnsEnded == early.TxnsEnded {
		w.fail("I24 liveness: without controllers, %d records were acknowledged, %d polls succeeded and %d transactions ended",
			late.Acked-early.Acked, late.Read-early.Read, late.TxnsEnded-early.TxnsEnded)
	}
	w.net.setControllers(w.nodes, true)
	w.runUntil(w.now() + 3*session)
	after := preferredEpochs(w.newestImage())
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if epoch, ok := after[name]; !ok || epoch != before[name] {
			w.fail("the leader of %s changed because of an outage of the controllers", name)
		}
	}
}

// preferredEpochs returns the leader epochs of the partitions that their preferred replica leads. The others have a reason to change.
func preferredEpochs(image *metadata.Image) map[string]int32 {
	epochs := map[string]int32{}
	for t := range image.Topics() {
		for number, p := range t.Partitions() {
			if p.Leader == p.Replicas[0] {
				epochs[fmt.Sprintf("%s-%d", t.Name, number)] = p.LeaderEpoch
			}
		}
	}
	return epochs
}
