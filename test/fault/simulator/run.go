package simulator

import (
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/test/framework/history"
)

// Run describes a simulation run: a seed and, after shrinking, the remaining faults. The same Run and code always
// produce the same Result.
type Run struct {
	Seed uint64
	// Only selects faults by their index in the seed's plan. nil selects all.
	Only []int
	// Span is the duration of the faults and the load.
	Span time.Duration

	// MoreTxns is the number of transactional IDs in addition to the two that every run has.
	MoreTxns int
	// Tiered adds an object store, tiered topics and their faults.
	Tiered bool
	// Backups replaces the workload by one that is backed up, and then continues it in a restored cluster. It excludes Tiered.
	Backups bool
	// Handover adds full disks and groundless disputes, and ends with the rollback of a volume.
	Handover bool
	// Mirrored replaces the workload by one that moves to a second cluster. It excludes the three above.
	Mirrored bool
	// Paced gives the share group a delivery delay, and a retry backoff that soon reaches its maximum.
	Paced bool
	// Ordered makes the share group keep each key in order, gives most records a key, and adds the shortened and the compacted topic to it.
	Ordered bool
	// Outages adds outages of the controllers: first one alone, and then together with other faults.
	Outages bool

	Nodes      int  // 3 to 5
	Fsync      bool // log.durability=fsync, the default; every third run uses os
	DieInStart bool // processes may crash during startup
	seedParams seedParams
}

// seedParams holds the parameters that are derived from the seed.
type seedParams struct {
	lag           time.Duration
	interval      time.Duration // maximum pause between batches of a producer
	fetchBytes    int32
	segment       int
	faultInterval time.Duration // average time between faults
}

// Of returns the Run that is derived from a seed.
func Of(seed uint64) Run {
	rng := rand.New(rand.NewPCG(seed, 1))
	r := Run{Seed: seed, Nodes: 3 + rng.IntN(2), Fsync: rng.IntN(3) != 1, DieInStart: rng.IntN(3) == 0}
	if rng.IntN(8) == 0 {
		r.Nodes = 5
	}
	r.Span = 7 * time.Second
	r.seedParams = seedParams{
		lag:           []time.Duration{500 * time.Millisecond, time.Second, 2 * time.Second}[rng.IntN(3)],
		interval:      time.Duration(20+rng.IntN(120)) * time.Millisecond,
		fetchBytes:    []int32{200, 1000, 1 << 20}[rng.IntN(3)],
		segment:       []int{700, 2000, 8000}[rng.IntN(3)],
		faultInterval: time.Duration(150+rng.IntN(1100)) * time.Millisecond,
	}
	return r
}

func (r Run) lag() time.Duration      { return r.seedParams.lag }
func (r Run) interval() time.Duration { return r.seedParams.interval }
func (r Run) fetchBytes() int32       { return r.seedParams.fetchBytes }

// String formats the run as it appears in TestPinned.
func (r Run) String() string {
	s := fmt.Sprintf("pinned(%d)", r.Seed)
	if r.Tiered {
		s += ".tiered()"
	}
	if r.Backups {
		s += ".backedUp()"
	}
	if r.Handover {
		s += ".withHandover()"
	}
	if r.Mirrored {
		s += ".mirrored()"
	}
	if r.Paced {
		s += ".paced()"
	}
	if r.Ordered {
		s += ".ordered()"
	}
	if r.Outages {
		s += ".withOutages()"
	}
	if r.Only != nil {
		s += ".only(" + strings.Trim(strings.ReplaceAll(fmt.Sprint(r.Only), " ", ", "), "[]") + ")"
	}
	if r.Span != Of(r.Seed).Span {
		s += fmt.Sprintf(".lasting(%d*time.Millisecond)", r.Span.Milliseconds())
	}
	return s
}

// Result is the outcome of a run.
type Result struct {
	Hash      uint64
	Events    int
	Simulated time.Duration
	Found     []string
	Effective map[string]int // number of faults that had an effect
	Planned   int            // number of planned faults
	Acked     int
	Sent      int
	Read      int
	Elections int
	Txns      int // number of transactions that were started
	TxnsEnded int // number of transactions whose outcome was confirmed to the producer
	Moves     int // number of times that a share group's offsets were altered or deleted
	Denied    int // number of offset changes rejected because the group had members
	Tier      TierCounts
	Backups   BackupCounts
}

// Do executes the simulation and returns its result. If sink is not nil, it receives the trace.
func (r Run) Do(t *testing.T, sink func(string)) (result Result) {
	synctest.Test(t, func(*testing.T) {
		w := newSimulation(r)
		w.sink = sink
		w.reportPanics(w.runPhases)
		w.close()
		result = w.result()
	})
	return result
}

// reportPanics reports a panic in production code as a violation.
func (w *simulation) reportPanics(fn func()) {
	defer func() {
		if r := recover(); r != nil {
			w.fail("panic: %v\n%s", r, debug.Stack())
		}
	}()
	fn()
}

// runPhases executes the phases of a run: startup, load with faults, and the final checks.
func (w *simulation) runPhases() {
	if w.run.Mirrored {
		runMirrored(w)
		return
	}
	w.startNodes()
	w.clients = &clients{w: w, nextPID: 1000, keys: map[string]string{}}
	w.clients.begin()
	if !w.await(20*time.Second, w.clients.ready) {
		w.fail("the cluster failed to start: %s", w.unfinished())
		return
	}
	if w.run.Outages {
		w.surviveOutage()
	}
	w.plan()
	w.runUntil(w.now() + w.run.Span)
	if w.backups != nil {
		w.backups.finish()
		return
	}
	if w.run.Handover {
		w.rollBackVolume()
	}
	w.finish()
}

func (w *simulation) startNodes() {
	for id := range w.run.Nodes {
		w.addNode(int32(id+1), w.run.Nodes)
	}
	for _, n := range w.nodes {
		n.startIn(time.Duration(n.rng.IntN(50)) * time.Millisecond)
	}
}

// await processes events until cond is true or the timeout expires.
func (w *simulation) await(most time.Duration, cond func() bool) bool {
	for end := w.now() + most; w.now() < end; {
		if cond() {
			return true
		}
		w.runUntil(min(end, w.now()+50*time.Millisecond))
	}
	return cond()
}

// close stops the remaining coroutines, because none may outlive the synctest bubble.
func (w *simulation) close() {
	for _, c := range w.parked {
		if !c.ended {
			c.stop()
		}
	}
	w.parked = nil
}

func (w *simulation) result() Result {
	r := Result{Hash: w.hash, Events: w.count, Simulated: w.now(), Found: slices.Clone(w.found),
		Effective: w.effective, Planned: w.planned, Sent: len(w.seen.h.Produces), Acked: w.seen.h.Acked(), Read: len(w.seen.h.Polls)}
	r.Txns = len(w.seen.h.Txns)
	if w.tier != nil {
		r.Tier = w.tier.counts
	}
	if w.backups != nil {
		r.Backups = *w.backups.counts
	}
	if c := w.clients; c.shareOffsetAdmin != nil {
		r.Moves, r.Denied = c.shareOffsetAdmin.moves, c.shareOffsetAdmin.denied+c.offsetAdmin.denied
	}
	for i := range w.seen.h.Txns {
		if w.seen.h.Txns[i].Outcome == history.OK {
			r.TxnsEnded++
		}
	}
	epochs := map[string]int32{}
	for _, s := range w.seen.h.States {
		if key := s.Partition.String(); epochs[key] != s.Epoch {
			epochs[key] = s.Epoch
			r.Elections++
		}
	}
	return r
}
