package replica

import (
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// remoteReplica is the leader's view of a follower in the current leader epoch.
type remoteReplica struct {
	id int32
	// endOffset is the exclusive end offset of the replica's log, or unknownOffset until it has
	// fetched from this leader.
	endOffset int64
	// ackedOffset is the offset up to which the replica counts as replicated: endOffset, or the synced offset with
	// log.durability=fsync.
	ackedOffset int64
	// durable is the replica's last reported synced offset, or unknownOffset if it does not report one.
	durable int64
	// logStart is the replica's log start offset, or unknownOffset.
	logStart int64
	// brokerEpoch is the broker epoch in the replica's last fetch (KIP-903).
	brokerEpoch int64
	// directory is the ID of the replica's log directory in the metadata.
	directory wire.UUID
	// condition is the ReplicaCondition of the last fetch. During a rebuild, endOffset refers to the replacement log, which a crash
	// would discard, so it does not count as replicated.
	condition int8
	// movedMs is when endOffset last changed.
	movedMs int64
	// deposedMs is when this broker replaced the replica as leader by a dispute, or never. The high watermark waits for such a
	// replica until its first fetch; see Partition.reviewFollowers.
	deposedMs int64
	// joinOffset is the leader's log end offset at the time when the replica reached a stalled high watermark, or unknownOffset.
	joinOffset int64

	// caughtUpMs is the last time at which the replica is known to have been fully caught up.
	caughtUpMs int64
	// fetchMs and fetchEnd are the time of the last fetch and the leader's log end offset at that time. If the next
	// fetch reaches fetchEnd, the replica was caught up as of fetchMs.
	fetchMs  int64
	fetchEnd int64
	changes  *changeQueue // of the session used by the last fetch

	// timedEnd is the end of the append whose wait for this replica is being measured, or 0 if there is none. timedMs is its time.
	timedEnd, timedMs int64

	confirmed int64 // number of the last confirmation that the replica has given
}

// noDelay stands for a delay that was not measured.
const noDelay = -1

// never is a sentinel time that precedes all others.
const never = math.MinInt64

func newRemote(id int32) remoteReplica {
	return remoteReplica{
		id:          id,
		endOffset:   unknownOffset,
		ackedOffset: unknownOffset,
		durable:     unknownOffset,
		logStart:    unknownOffset,
		joinOffset:  unknownOffset,
		brokerEpoch: unknownBrokerEpoch,
		deposedMs:   never,
		caughtUpMs:  never,
		fetchMs:     never,
		fetchEnd:    unknownOffset,
	}
}

func findRemote(remotes []remoteReplica, id int32) *remoteReplica {
	for i := range remotes {
		if remotes[i].id == id {
			return &remotes[i]
		}
	}
	return nil
}

// recordFetch records a fetch at offset, given the leader's log end offset end (Kafka's Replica.updateFetchStateOrThrow).
func (r *remoteReplica) recordFetch(offset, end, nowMs int64) {
	switch {
	case offset >= end:
		r.caughtUpMs = nowMs
	case offset >= r.fetchEnd:
		r.caughtUpMs = max(r.caughtUpMs, r.fetchMs)
	}

	if offset != r.endOffset {
		r.movedMs = nowMs
	}
	r.endOffset = offset
	r.fetchMs, r.fetchEnd = nowMs, end
	r.deposedMs = never
}

// updateAckedOffset updates ackedOffset. With fsync, it is the replica's synced offset, or unknown if the replica does not report
// one.
func (r *remoteReplica) updateAckedOffset(fsync bool) {
	switch {
	case r.rebuilding():
		r.ackedOffset = unknownOffset
	case !fsync:
		r.ackedOffset = r.endOffset
	case r.durable == unknownOffset:
		r.ackedOffset = unknownOffset
	default:
		r.ackedOffset = min(r.durable, r.endOffset)
	}
}

// intact reports whether the replica has reported no problem with its log.
func (r *remoteReplica) intact() bool { return r.condition&wire.ReplicaCorrupt == 0 && !r.rebuilding() }

func (r *remoteReplica) rebuilding() bool { return r.condition&wire.ReplicaRebuilding != 0 }
func (r *remoteReplica) full() bool       { return r.condition&wire.ReplicaDiskFull != 0 }

// caughtUp reports whether the replica has reached offset end or was caught up within the last lagMs.
func (r *remoteReplica) caughtUp(end, nowMs, lagMs int64) bool {
	return r.endOffset >= end || (r.caughtUpMs != never && nowMs-r.caughtUpMs <= lagMs)
}

// recordEndLocked records a new log end offset on the leader. A replica that had reached the previous end offset was
// caught up as of its session's last fetch, even if that fetch did not list the partition.
func (p *Partition) recordEndLocked(end int64) {
	if end == p.seenEnd {
		return
	}
	for i := range p.remotes {
		r := &p.remotes[i]
		if r.changes != nil && r.endOffset >= p.seenEnd {
			r.caughtUpMs = max(r.caughtUpMs, r.changes.lastFetchMs.Load())
		}
		// Timing one append at a time reads the clock at most once for each fetch.
		if r.timedEnd == 0 {
			r.timedEnd, r.timedMs = end, p.topic.set.monotonicMs()
		}
	}
	p.seenEnd = end
}

// fetchReport is the state that a follower reports in a fetch.
type fetchReport struct {
	replica     int32
	brokerEpoch int64
	endOffset   int64 // log end offset
	durable     int64 // synced offset, or unknownOffset if not reported
	logStart    int64
	condition   int8 // see wire.ReplicaCorrupt
	changes     *changeQueue
}

// recordFollowerFetch records a follower's fetch, which may add it to the ISR and advance the high watermark. Fetches from
// another leader epoch or with a stale broker epoch are ignored (KIP-903). It returns how long the records that the fetch acknowledges
// have waited for it, or noDelay if that was not measured or the follower is not in the ISR.
func (p *Partition) recordFollowerFetch(leader *leadership, report *fetchReport) (delayMs int64) {
	nowMs := p.topic.set.monotonicMs()
	p.mu.Lock()
	// The caller compared the logs without mu. The result holds only for its leader epoch, but the ISR may have changed within
	// that.
	current := p.lead.Load()
	follower := findRemote(p.remotes, report.replica)
	sameEpoch := current != nil && current.epoch == leader.epoch
	if !sameEpoch || follower == nil || report.brokerEpoch < follower.brokerEpoch {
		p.mu.Unlock()
		return noDelay
	}

	// Notify the other followers now. If advance has not run yet for the latest append, it will not detect the new end
	// offset after this call.
	p.notifyChangeQueuesLocked()
	end := p.seenEnd

	reconnected := follower.changes != report.changes && follower.fetchMs < nowMs-p.topic.set.lagMs()
	if reconnected || follower.brokerEpoch != report.brokerEpoch {
		follower.joinOffset = unknownOffset // the log may have grown while the follower was away
	}

	follower.recordFetch(report.endOffset, end, nowMs)
	follower.durable, follower.condition = report.durable, report.condition
	follower.updateAckedOffset(p.topic.set.syncer() != nil)
	if follower.logStart != report.logStart {
		p.notifyStartMovedLocked()
	}
	follower.logStart = report.logStart
	follower.brokerEpoch = report.brokerEpoch
	follower.changes = report.changes

	delayMs = noDelay
	if follower.timedEnd > 0 && follower.ackedOffset >= follower.timedEnd {
		follower.timedEnd = 0
		if slices.Contains(current.isr, follower.id) {
			delayMs = max(0, nowMs-follower.timedMs) // nowMs was read before the lock
		}
	}

	joins := p.proposeJoinLocked(current, follower)
	unfitInISR := (follower.rebuilding() || follower.full()) && slices.Contains(current.isr, follower.id)
	review := unfitInISR || p.needsRebuild()
	p.mu.Unlock()

	if joins {
		p.topic.set.isr.enqueue(p)
	} else if review {
		p.reviewISR()
	}
	p.advance()
	return delayMs
}
