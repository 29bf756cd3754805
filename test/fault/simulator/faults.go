package simulator

import (
	"math/rand/v2"
	"slices"
	"time"
)

// fault is a failure that can be injected into a cluster. strike injects it and reports whether it had an effect. A
// fault is skipped if it would exceed the cluster's fault tolerance (see docs/explanation/guarantees.md).
type fault struct {
	name   string
	weight int
	inject func(w *simulation, rng *rand.Rand) bool
}

// faults lists all faults.
func faults() []fault {
	return []fault{
		{"kill", 10, kill}, {"kill all", 2, killAll}, {"kill leader", 6, killLeader}, {"crash during I/O", 10, crashInOperation},
		{"power loss", 6, losePowerOfOne}, {"power loss of all", 3, losePowerOfAll}, {"disk error", 3, diskError},
		{"graceful stop", 3, gracefulStop}, {"wipe", 2, wipe}, {"pause", 5, pause},
		{"isolate", 6, isolate}, {"one-way cut", 6, cutOneWay}, {"split", 3, partitionNetwork}, {"isolate from clients", 2, isolateFromClients},
		{"loss", 3, dropMessages}, {"slow network", 3, slowNetwork}, {"slow disk", 3, slowDisk}, {"late metadata", 4, lateMetadata},
		{"clock jump", 2, clockJump}, {"new controller", 5, newController}, {"preferred leaders", 2, preferredLeaders},
		{"reassign", 4, reassign}, {"recreate topic", 2, recreate}, {"delete records", 2, deleteRecords},
	}
}

// plan schedules faults at random times. Each fault has its own random source, so that omitting one does not change the
// others.
func (w *simulation) plan() {
	rng := w.rng("plan")
	all := faults()
	if w.mirror != nil {
		all = w.mirrorFaults()
	} else if w.backups != nil {
		all = backupFaults()
	} else if w.tier != nil {
		all = append(all, tieredFaults()...)
	} else if w.run.Handover {
		all = append(all, fault{"full disk", 25, fullDisk}, fault{"dispute", 25, groundlessDispute})
	} else if w.run.Outages {
		all = append(all, outageFaults()...)
	}
	weights := 0
	for _, f := range all {
		weights += f.weight
	}
	at := time.Duration(0)
	for place := 0; ; place++ {
		at += 10*time.Millisecond + time.Duration(rng.ExpFloat64()*float64(w.run.seedParams.faultInterval))
		pick, own := rng.IntN(weights), rng.Uint64()
		if at > w.run.Span {
			return
		}
		if w.run.Only != nil && !slices.Contains(w.run.Only, place) {
			continue
		}
		w.planned++
		f := all[0]
		for _, f = range all {
			if pick -= f.weight; pick < 0 {
				break
			}
		}
		w.after(at, nil, f.name, func() {
			w.note("FAULT %d: %s", place, f.name)
			if f.inject(w, rand.New(rand.NewPCG(w.run.Seed, own))) {
				w.effective[f.name]++
				w.effectiveFaults = append(w.effectiveFaults, place)
			}
		})
	}
}

// endAfter schedules the end of a fault, unless the run ends first.
func (w *simulation) endAfter(rng *rand.Rand, least, most time.Duration, undo func()) {
	d := least + time.Duration(rng.Int64N(int64(most-least)))
	w.after(d, nil, "back", func() {
		if !w.stopped {
			undo()
		}
	})
}

func (w *simulation) anyNode(rng *rand.Rand) *node { return w.nodes[rng.IntN(len(w.nodes))] }

func restartDelay(rng *rand.Rand) time.Duration {
	if rng.IntN(5) == 0 {
		return time.Duration(rng.IntN(4000)) * time.Millisecond
	}
	return time.Duration(5+rng.IntN(300)) * time.Millisecond
}

func kill(w *simulation, rng *rand.Rand) bool {
	n := w.anyNode(rng)
	running := n.proc != nil
	n.kill("fault")
	n.startIn(restartDelay(rng))
	return running
}

func killAll(w *simulation, rng *rand.Rand) bool {
	for _, n := range w.nodes {
		n.kill("all nodes")
		n.startIn(restartDelay(rng))
	}
	return true
}

func killLeader(w *simulation, rng *rand.Rand) bool {
	image := w.newestImage()
	for t := range image.Topics() {
		if p := t.Partition(int32(rng.IntN(t.PartitionCount()))); rng.IntN(2) == 0 && p.Leader > 0 && w.node(p.Leader).proc != nil {
			w.node(p.Leader).kill("leader of " + t.Name)
			w.node(p.Leader).startIn(restartDelay(rng))
			return true
		}
	}
	return false
}

// crashInOperation kills a process during one of its next file operations.
func crashInOperation(w *simulation, rng *rand.Rand) bool {
	n := w.anyNode(rng)
	if n.proc == nil {
		return false
	}
	f := n.proc.files
	f.dieAt, f.torn = f.ops+1+rng.IntN(40), rng.IntN(2) == 0
	return true
}

// mayLose reports whether n may lose its unsynced data, or all its data. Only one machine at a time may do so.
func (w *simulation) mayLose(n *node) bool {
	for _, other := range w.nodes {
		if other != n && other.lostData && !w.inSyncAgain(other) {
			return false
		}
	}
	return true
}

// inSyncAgain reports whether a node has rejoined the ISR of all its partitions.
func (w *simulation) inSyncAgain(n *node) bool {
	p := n.proc
	if p == nil || !p.registrar.alive() || p.files.failAt > p.files.ops { // a disk error is still pending
		return false
	}
	image := w.newestImage()
	if b := image.Broker(n.id); b == nil || b.Fenced || b.IncarnationID != p.registrar.request.IncarnationId {
		return false
	}
	for t := range image.Topics() {
		for _, mp := range t.Partitions() {
			if slices.Contains(mp.Replicas, n.id) && !slices.Contains(mp.ISR, n.id) {
				return false
			}
		}
	}
	n.lostData = false
	return true
}

func losePowerOfOne(w *simulation, rng *rand.Rand) bool {
	n := w.anyNode(rng)
	if !w.run.Fsync && !w.mayLose(n) {
		return false
	}
	n.losePower("fault")
	n.startIn(restartDelay(rng))
	return true
}

// losePowerOfAll cuts the power to all machines. Acknowledged records survive this only with log.durability=fsync.
func losePowerOfAll(w *simulation, rng *rand.Rand) bool {
	if !w.run.Fsync {
		return false
	}
	for _, n := range w.nodes {
		n.losePower("all nodes")
		n.startIn(restartDelay(rng))
	}
	return true
}

// diskError makes one of a process's next file operations fail. Its only directory then goes
// offline, and unsynced data may be lost.
func diskError(w *simulation, rng *rand.Rand) bool {
	n := w.anyNode(rng)
	// This restriction also applies with log.durability=fsync: a replica with a failed disk may be missing records, and
	// only one replica per partition may lose data at a time.
	if n.proc == nil || !w.mayLose(n) {
		return false
	}
	n.lostData = true
	f := n.proc.files
	f.failAt, f.torn = f.ops+1+rng.IntN(20), rng.IntN(2) == 0
	f.awaitsSync = !f.torn && f.failAt%2 == 0
	return true
}

func gracefulStop(w *simulation, rng *rand.Rand) bool {
	n := w.anyNode(rng)
	p := n.proc
	if p == nil || p.registrar.leaving || p.registrar.epoch < 0 {
		return false
	}
	down := restartDelay(rng)
	end := func() {
		if n.proc != p || p.dead {
			return
		}
		w.seen.dump(p, "when stopped", false)
		err := p.dirs.Close(true)
		if err != nil && !p.dead && !p.failedIO {
			w.fail("node %d failed to close its logs: %v", n.id, err)
		}
		if p.dead {
			return // the process crashed during the close
		}
		p.die()
		p.files.unlock()
		p.disconnectPeers()
		n.proc = nil
		w.note("node %d has stopped", n.id)
		n.startIn(down)
	}
	p.registrar.leaving, p.registrar.left = true, end
	w.after(2*time.Second, p, "shutdown timeout", end)
	return true
}

func wipe(w *simulation, rng *rand.Rand) bool {
	n := w.anyNode(rng)
	if !w.mayLose(n) {
		return false
	}
	n.kill("disk replaced")
	n.wipe()
	n.lostData = true
	n.startIn(restartDelay(rng))
	return true
}

// pause suspends a process for a random duration, like SIGSTOP and SIGCONT.
func pause(w *simulation, rng *rand.Rand) bool {
	n := w.anyNode(rng)
	if n.proc == nil {
		return false
	}
	n.proc.pausedUntil = w.now() + time.Duration(50+rng.IntN(3000))*time.Millisecond
	return true
}

func clockJump(w *simulation, rng *rand.Rand) bool {
	n := w.anyNode(rng)
	n.skew += time.Duration(rng.Int64N(int64(48*time.Hour))) - 24*time.Hour
	return true
}

func slowDisk(w *simulation, rng *rand.Rand) bool {
	n := w.anyNode(rng)
	n.slow = time.Duration(10+rng.IntN(400)) * time.Millisecond
	w.endAfter(rng, 200*time.Millisecond, 3*time.Second, func() { n.slow = 0 })
	return true
}

// lateMetadata delays the delivery of committed metadata to a node.
func lateMetadata(w *simulation, rng *rand.Rand) bool {
	p := w.anyNode(rng).proc
	if p == nil || p.feed == nil {
		return false
	}
	p.feed.slow = time.Duration(20+rng.IntN(800)) * time.Millisecond
	w.endAfter(rng, 500*time.Millisecond, 4*time.Second, func() { p.feed.slow = 0 })
	return true
}
