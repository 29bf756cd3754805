package simulator

import (
	"container/heap"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"time"
)

// timeline holds the events and findings of a run. Clusters that run side by side share it.
type timeline struct {
	begin time.Time
	events
	hash   uint64
	count  int // number of events so far
	parked []*call
	found  []string
	sink   func(line string) // nil if tracing is disabled
}

// simulation is the state of one cluster and its clients.
type simulation struct {
	run Run
	*timeline

	clusterID       string
	mirror          *mirrorSide // nil unless the run mirrors between clusters
	nodes           []*node
	net             network
	clients         *clients
	seen            *record
	shared          *sharedRecords
	tier            *tier          // nil unless the run has tiered topics
	backups         *backups       // nil unless the run takes backups
	producerIDs     int64          // highest producer ID block allocated to a broker
	stopped         bool           // the run is ending, so no new faults or records are generated
	planned         int            // number of planned faults
	effective       map[string]int // faults that had an effect
	effectiveFaults []int          // plan indexes of the faults that had an effect
}

// newSimulation returns a simulation without events. It must be called in a synctest bubble.
func newSimulation(r Run) *simulation {
	w := &simulation{run: r, timeline: &timeline{begin: time.Now(), hash: fnvOffset}, clusterID: clusterID}
	w.effective = map[string]int{}
	w.net.rng = w.rng("network")
	w.seen, w.shared = newRecord(w), newSharedRecords(w)
	if r.Tiered || r.Backups {
		w.tier = newTier(w)
	}
	if r.Backups {
		w.backups = newBackups(w)
	}
	return w
}

// rng returns a separate random source for each purpose, so that drawing an additional number for one purpose does not
// affect the others.
func (w *simulation) rng(purpose string) *rand.Rand {
	h := uint64(fnvOffset)
	for i := range len(purpose) {
		h = (h ^ uint64(purpose[i])) * fnvPrime
	}
	return rand.New(rand.NewPCG(w.run.Seed, h))
}

const (
	fnvOffset = 14695981039346656037
	fnvPrime  = 1099511628211
)

// now returns the time since the start of the run.
func (w *simulation) now() time.Duration { return time.Since(w.begin) }

// note adds an event to the hash, and to the trace if there is one.
func (w *simulation) note(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	if w.mirror != nil {
		line = w.clusterID[:1] + ": " + line
	}
	w.mix(uint64(w.now()))
	for i := range len(line) {
		w.hash = (w.hash ^ uint64(line[i])) * fnvPrime
	}
	if w.sink != nil {
		w.sink(fmt.Sprintf("%12v %s", w.now(), line))
	}
}

func (w *simulation) mix(v uint64) {
	var b [8]byte
	binary.LittleEndian.PutUint64(b[:], v)
	for _, x := range b {
		w.hash = (w.hash ^ uint64(x)) * fnvPrime
	}
}

// fail records a violation.
func (w *simulation) fail(format string, args ...any) {
	w.found = append(w.found, fmt.Sprintf(format, args...))
	w.note("FOUND "+format, args...)
}

// step processes the next event. It returns false if there is none before the end.
func (w *simulation) step(until time.Duration) bool {
	e := w.pop(until)
	if e == nil {
		if d := until - w.now(); d > 0 {
			time.Sleep(d)
		}
		return false
	}
	if d := e.at - w.now(); d > 0 {
		time.Sleep(d)
	}
	if e.of != nil && e.of.dead {
		return true
	}
	if e.of != nil && e.of.pausedUntil > w.now() {
		e.at = e.of.pausedUntil
		heap.Push(&w.queue, e)
		return true
	}
	w.count++
	w.mix(uint64(e.at) ^ e.seq<<32)
	for i := range len(e.name) {
		w.hash = (w.hash ^ uint64(e.name[i])) * fnvPrime
	}
	if e.of != nil {
		w.mix(uint64(e.of.node.id))
	}
	e.run()
	w.resume()
	if w.backups != nil {
		w.backups.commits.follow()
	}
	return true
}

// runUntil processes all events up to a time.
func (w *simulation) runUntil(t time.Duration) {
	for w.step(t) {
	}
}
