package replica

import (
	"math"

	"github.com/brolga-io/brolga/internal/wire"
)

// remoteReplica is what the leader knows about another replica in its epoch.
type remoteReplica struct {
	id int32
	// endOffset is the exclusive end offset of the replica's log, or unknownOffset until it has
	// fetched from this leader.
	endOffset int64
	// ackedOffset is how much of it counts: all of it, or with log.durability=fsync what is on
	// disk.
	ackedOffset int64
	// durable is what it last reported to be on its disk; noHighWatermark if it does not report it.
	durable int64
	// logStart is the start offset of its log, or unknownOffset.
	logStart int64
	// brokerEpoch is the epoch of the process that fetched last (KIP-903).
	brokerEpoch int64
	// corrupt and rebuilding are what its last fetch reported. During a rebuild endOffset is that of the
	// replacement log, which a crash discards, so nothing counts.
	corrupt, rebuilding bool
	// movedMs is when endOffset last changed.
	movedMs int64

	// caughtUpMs is the last time at which the replica is known to have had everything.
	caughtUpMs int64
	// fetchMs and fetchEnd are the time of its last fetch and the end of the leader's log then:
	// what it has with its next fetch, it had requested at that time.
	fetchMs  int64
	fetchEnd int64
	feed     *feed // the feed of its last fetch
}

// never is a time before all others.
const never = math.MinInt64

func newRemote(id int32) remoteReplica {
	return remoteReplica{id: id, endOffset: unknownOffset, ackedOffset: unknownOffset, durable: noHighWatermark,
		logStart: unknownOffset, brokerEpoch: -1,
		caughtUpMs: never, fetchMs: never, fetchEnd: unknownOffset}
}

func find(remotes []remoteReplica, id int32) *remoteReplica {
	for i := range remotes {
		if remotes[i].id == id {
			return &remotes[i]
		}
	}
	return nil
}

// note records a fetch from offset while the leader's log ends at end (Kafka's
// Replica.updateFetchStateOrThrow).
func (r *remoteReplica) note(offset, end, nowMs int64) {
	switch {
	case offset >= end:
		r.caughtUpMs = nowMs
	case offset >= r.fetchEnd:
		r.caughtUpMs = max(r.caughtUpMs, r.fetchMs)
	}
	if offset != r.endOffset {
		r.movedMs = nowMs
	}
	r.endOffset, r.fetchMs, r.fetchEnd = offset, nowMs, end
}

// count decides how much of the replica's log counts. With fsync that is what it has on disk, and
// nothing if it does not report that.
func (r *remoteReplica) count(fsync bool) {
	switch {
	case r.rebuilding:
		r.ackedOffset = unknownOffset
	case !fsync:
		r.ackedOffset = r.endOffset
	case r.durable == noHighWatermark:
		r.ackedOffset = unknownOffset
	default:
		r.ackedOffset = min(r.durable, r.endOffset)
	}
}

// intact reports whether the replica has reported no problem with its log.
func (r *remoteReplica) intact() bool { return !r.corrupt && !r.rebuilding }

// caughtUp reports whether the replica has everything up to end, or had everything at most
// lagMs ago.
func (r *remoteReplica) caughtUp(end, nowMs, lagMs int64) bool {
	return r.endOffset >= end || r.caughtUpMs != never && nowMs-r.caughtUpMs <= lagMs
}

// noteEndLocked records the end of the leader's log. A replica that had everything before, and
// whose session has had no news since, was caught up when it last fetched.
func (p *Partition) noteEndLocked(end int64) {
	if end == p.seenEnd {
		return
	}
	for i := range p.remotes {
		if r := &p.remotes[i]; r.feed != nil && r.endOffset >= p.seenEnd {
			r.caughtUpMs = max(r.caughtUpMs, r.feed.heardMs.Load())
		}
	}
	p.seenEnd = end
}

// fetchReport is what a replica's fetch reports about itself.
type fetchReport struct {
	replica     int32
	brokerEpoch int64
	endOffset   int64 // exclusive end of its log
	durable     int64 // what is on its disk; noHighWatermark if it does not report it
	logStart    int64
	condition   wire.UUID // see reportCorrupt
	feed        *feed
}

// noteFetch records a replica's fetch, which may let it join the ISR and advance the high
// watermark. Fetches of another leader epoch or an older process are ignored (KIP-903).
func (p *Partition) noteFetch(lead *leadership, n *fetchReport) {
	nowMs := p.topic.set.monotonicMs()
	p.mu.Lock()
	l := p.lead.Load()
	r := find(p.remotes, n.replica)
	if l == nil || l.epoch != lead.epoch || r == nil || n.brokerEpoch < r.brokerEpoch {
		p.mu.Unlock()
		return
	}
	// An append may have happened whose advance has not run yet and will find nothing new: notify
	// the other followers now.
	p.feedLocked()
	end := p.seenEnd
	r.note(n.endOffset, end, nowMs)
	r.durable, r.corrupt, r.rebuilding = n.durable, n.condition == reportCorrupt, n.condition == reportRebuilding
	r.count(p.topic.set.flusher() != nil)
	if r.logStart != n.logStart {
		p.notifyStartMovedLocked()
	}
	r.logStart, r.brokerEpoch, r.feed = n.logStart, n.brokerEpoch, n.feed
	joins := p.proposeJoinLocked(l, r)
	review := r.rebuilding && contains(l.isr, r.id) || p.log.Corrupt()
	p.mu.Unlock()
	if joins {
		p.topic.set.isr.ask(p)
	} else if review {
		p.reviewISR()
	}
	p.advance()
}
