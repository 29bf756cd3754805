package replica

import (
	"github.com/brolga-io/brolga/internal/base/invariant"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// HighWatermark returns this replica's high watermark, the exclusive offset up to which records are known to be committed. The first
// call loads the log, and returns unknownOffset if that fails.
func (p *Partition) HighWatermark() int64 {
	if hw := p.watermark.Load(); hw != unknownOffset {
		return hw
	}
	return p.initWatermark()
}

// initWatermark loads the log and determines the initial high watermark. On the leader of an unreplicated partition, it is the end of
// the records that may be acknowledged. Otherwise it is the checkpointed value, clamped to the log's range. If the log cannot be
// loaded, its offsets are unknown, and so is the result. The next call of HighWatermark then tries again.
func (p *Partition) initWatermark() int64 {
	start, end := p.log.LocalStartOffset(), p.log.EndOffset()
	if leader := p.lead.Load(); leader != nil && leader.unreplicated {
		// applyLeadership has skipped this call, so as not to load an idle log.
		p.advance()
		return max(p.watermark.Load(), start)
	}

	hw := min(max(p.topic.set.checkpointed(p), start), end)
	if hw != unknownOffset {
		// mu is not held, so another goroutine may already have set and advanced the high watermark.
		p.watermark.CompareAndSwap(unknownOffset, hw)
	}
	return max(p.watermark.Load(), start)
}

// advance is the only place where a leader acts on its records. It raises the high watermark as far as the in-sync replicas allow, notifies
// the requests that wait for it or for new records, and requests a sync of the records that are not durable. That sync calls advance
// again, so one call is enough to get the whole log committed.
//
// It is called after every write and every follower fetch, and by whoever begins to wait for an offset.
func (p *Partition) advance() {
	// The role is read under mu, so that the ISR, the pending change and the followers' offsets belong together.
	p.mu.Lock()
	leader := p.lead.Load()
	if leader == nil {
		p.mu.Unlock()
		return
	}

	// Followers are notified even if the high watermark stays, because it cannot advance until they have fetched. That precedes the
	// request for a sync, so that all disks sync in parallel.
	if !leader.unreplicated {
		p.notifyChangeQueuesLocked()
	}

	// The deferred calls run without mu, whether or not the high watermark moves.
	if len(p.handovers.list) > 0 {
		defer p.finishWaits(&p.handovers, p.copiedEndLocked(leader), wire.None)
	}
	acked, syncer := p.ackedEndLocked()
	if syncer != nil {
		defer syncer.SyncSoon(p.log, p)
	}
	if !p.raiseLocked(leader, acked) {
		p.mu.Unlock()
		return
	}

	p.wakeFetchesLocked()
	for entry := p.changeEntries; entry != nil; entry = entry.next {
		entry.changes.queueWatermark(entry)
	}

	watermark := p.watermark.Load()
	waiting := len(p.produces.list) > 0
	code := leader.commitErrorCode()
	listener, watchers := p.onCommit, p.watchers
	p.mu.Unlock()

	// The callbacks run without mu, because they may call back into the partition. Those of concurrent calls can therefore run
	// in any order.
	if waiting {
		p.finishWaits(&p.produces, watermark, code)
	}
	if listener != nil {
		listener()
	}
	notifyWatchers(watchers)
}

// notifyChangeQueuesLocked records the log end offset and notifies the followers' sessions, if that offset has changed.
func (p *Partition) notifyChangeQueuesLocked() {
	end := p.log.EndOffset()
	if end == p.seenEnd {
		return
	}
	p.recordEndLocked(end)
	for entry := p.changeEntries; entry != nil; entry = entry.next {
		entry.changes.queue(entry)
	}
}

// raiseLocked raises the high watermark to the lowest acknowledged offset among the replicas that it must wait for. acked is the leader's
// own. The high watermark does not advance while the committed ISR is smaller than min.insync.replicas (KIP-966).
func (p *Partition) raiseLocked(leader *leadership, acked int64) (moved bool) {
	if len(leader.isr) < leader.minISR {
		return false
	}

	watermark := acked
	for i := range p.remotes {
		if r := &p.remotes[i]; r.ackedOffset < watermark && p.waitsForLocked(leader, r) {
			watermark = r.ackedOffset
		}
	}

	// While a backup takes its checkpoint, the high watermark must not pass the offset that it has recorded. holds must come
	// last, because it registers the partition for Resume.
	if m := p.mark; m != nil && watermark > m.End && m.holds() {
		watermark = m.End
	}

	if watermark <= p.watermark.Load() {
		return false
	}
	invariant.Check(func() error { return p.checkCommit(leader, watermark) })
	p.watermark.Store(watermark)
	return true
}

// waitsForLocked reports whether the high watermark must wait for a follower. That is the case if it is in the ISR, has been
// proposed for it, or is about to join it (Kafka's maximal ISR and shouldWaitForReplicaToJoinIsr), and while it may still act as
// the leader.
func (p *Partition) waitsForLocked(leader *leadership, follower *remoteReplica) bool {
	if p.inMaximalISRLocked(leader, follower.id) {
		return true
	}
	if follower.deposedMs != never {
		return true
	}

	// Any other replica counts only if it is about to join the ISR, so that it does not fall behind the high watermark before it
	// is proposed.
	if follower.full() || follower.ackedOffset == unknownOffset {
		return false
	}
	set := p.topic.set
	return follower.caughtUp(p.seenEnd, set.monotonicMs(), set.lagMs()) && set.eligible(follower)
}

// followWatermark raises a follower's high watermark to the leader's, capped at its own log end offset. It never lowers
// it.
func (p *Partition) followWatermark(role *followerRole, leaderWatermark, end int64) {
	watermark := min(leaderWatermark, end)
	if watermark <= p.watermark.Load() {
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	// The fetcher checked the role without mu. If this broker has become the leader since, only its ISR may move the high
	// watermark.
	if p.follow.Load() != role || watermark <= p.watermark.Load() {
		return
	}

	p.watermark.Store(watermark)
	p.wakeFetchesLocked()
}

// lowerWatermark lowers a follower's high watermark after its log was truncated below it, and reports whether that was
// necessary. If so, committed records were lost, which only an unclean election or a rolled-back leader can cause.
func (p *Partition) lowerWatermark(end int64) (lost bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.watermark.Load() <= end {
		return false
	}
	p.watermark.Store(end)
	return true
}

// Committed reports whether all offsets below required, appended in the given leader epoch, are committed, and returns
// the error code for the produce response. It returns false if the epoch has changed, because other records may have
// replaced them; Await then returns the error.
func (p *Partition) Committed(required int64, epoch int32) (code wire.ErrorCode, ok bool) {
	watermark := p.watermark.Load() // load the high watermark before the role, so that the epoch check covers both
	leader := p.lead.Load()
	if leader == nil || leader.epoch != epoch || watermark < required {
		return wire.None, false
	}
	return leader.commitErrorCode(), true
}

// commitErrorCode returns the error code for a committed produce request, which is an error if the ISR is too small. That
// happens only in a race, because KIP-966 stops the high watermark in that state.
func (l *leadership) commitErrorCode() wire.ErrorCode {
	if len(l.isr) < l.minISR {
		return ErrNotEnoughReplicasAfterAppend
	}
	return wire.None
}
