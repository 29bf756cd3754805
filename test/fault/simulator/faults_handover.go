package simulator

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

func fullDisk(w *simulation, rng *rand.Rand) bool {
	n := w.anyNode(rng)
	n.full = true
	w.endAfter(rng, 200*time.Millisecond, 4*time.Second, func() { n.full = false })
	return true
}

// groundlessDispute makes a broker dispute all its leaders, however far behind it is. That must be safe.
func groundlessDispute(w *simulation, rng *rand.Rand) bool {
	p := w.anyNode(rng).proc
	if p == nil || p.feed == nil || p.replicas == nil {
		return false
	}
	p.replicas.DisputeLeaders()
	p.sendAlterPartition()
	return true
}

// rollBackVolume takes a snapshot of a running node's volume, and restores it later while the cluster is down. The nodes then start in
// a random order. Nothing on the restored node shows that it has lost committed records.
func (w *simulation) rollBackVolume() {
	rng := w.rng("rollback")
	n := w.anyNode(rng)
	snapshot := n.mem.CrashClone(vfstest.CrashOptions{
		KeepChange: func(vfstest.Change) bool { return true }, KeepWrite: func(_ string, _ int64, n int) int { return n },
	})
	w.runUntil(w.now() + 3*time.Second)
	w.heal()
	if !w.await(healLimit, func() bool { return w.unfinished() == "" }) {
		return // finish reports it
	}
	w.runUntil(w.now() + 2*time.Second) // until the high watermarks are in the checkpoints
	killAll(w, rng)
	n.mem = snapshot
	w.note("the volume of node %d is rolled back", n.id)
	// Until an intact replica is back, nobody can know that the node's end offsets and group assignments are outdated.
	h := &w.seen.h
	ends, outOfRanges, found := len(h.Ends), len(h.OutOfRanges), len(w.found)
	w.runUntil(w.now() + 8*time.Second)
	h.Ends, h.OutOfRanges = h.Ends[:ends], h.OutOfRanges[:outOfRanges]
	others := slices.DeleteFunc(w.found[found:], func(f string) bool { return strings.HasPrefix(f, "I13 ") })
	w.found = w.found[:found+len(others)]
}
