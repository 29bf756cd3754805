package replica

import "github.com/brolga-io/brolga/internal/wire"

// HighWatermark returns the exclusive offset up to which records are committed, as far as this
// replica knows.
func (p *Partition) HighWatermark() int64 {
	if hw := p.watermark.Load(); hw != unknownOffset {
		return hw
	}
	return p.initWatermark()
}

// initWatermark determines the initial high watermark of a replica: the end of the log for
// the only replica, else the last checkpoint, limited to what the log has. It loads the log.
func (p *Partition) initWatermark() int64 {
	start, end := p.log.StartOffset(), p.log.EndOffset()
	if l := p.lead.Load(); l != nil && l.alone {
		p.advance()
		p.syncSoon()
		return max(p.watermark.Load(), start)
	}
	hw := min(max(p.topic.set.checkpointed(p), start), end)
	if hw != unknownOffset {
		p.watermark.CompareAndSwap(unknownOffset, hw)
	}
	return max(p.watermark.Load(), start)
}

// advance moves the high watermark as far as the replicas in sync allow, and notifies
// everybody who waits for it or for new records. It is called after every commit and every
// fetch of a follower.
func (p *Partition) advance() {
	p.mu.Lock()
	l := p.lead.Load()
	if l == nil {
		p.mu.Unlock()
		return
	}
	if !l.alone {
		p.feedLocked()
	}
	if !p.raiseLocked(l) {
		p.mu.Unlock()
		return
	}
	p.wakeFetchesLocked()
	for w := p.feedEntries; w != nil; w = w.next {
		w.feed.queueWatermark(w)
	}
	watermark := p.watermark.Load()
	waiting := len(p.produces.list) > 0
	code := l.afterAppend()
	listener, watchers := p.onCommit, p.watchers
	p.mu.Unlock()
	if waiting {
		p.finishProduces(watermark, code)
	}
	if listener != nil {
		listener()
	}
	tell(watchers)
}

// feedLocked notifies the followers' sessions that there is something to fetch.
func (p *Partition) feedLocked() {
	end := p.log.EndOffset()
	if end == p.seenEnd {
		return
	}
	p.noteEndLocked(end)
	for w := p.feedEntries; w != nil; w = w.next {
		w.feed.queue(w)
	}
}

// raiseLocked raises the high watermark to what all replicas have that it has to wait for. It
// stays where it is while fewer than min.insync.replicas are in sync according to the metadata
// (KIP-966).
func (p *Partition) raiseLocked(l *leadership) (moved bool) {
	if len(l.isr) < l.minISR {
		return false
	}
	hw := p.ackedEnd()
	for i := range p.remotes {
		if r := &p.remotes[i]; r.ackedOffset < hw && p.waitsForLocked(l, r) {
			hw = r.ackedOffset
		}
	}
	if hw <= p.watermark.Load() {
		return false
	}
	p.watermark.Store(hw)
	return true
}

// waitsForLocked reports whether the high watermark has to wait for r: r is in the ISR, may
// already be in it because its joining was proposed, or is about to join (Kafka's maximal ISR
// and shouldWaitForReplicaToJoinIsr).
func (p *Partition) waitsForLocked(l *leadership, r *remoteReplica) bool {
	if contains(l.isr, r.id) || p.pending != nil && p.pending.joining == r.id {
		return true
	}
	s := p.topic.set
	return r.ackedOffset != unknownOffset && r.caughtUp(p.seenEnd, s.monotonicMs(), s.lagMs()) && s.eligible(r)
}

// followWatermark moves a follower's high watermark to the leader's, but not beyond its own
// log, and never back.
func (p *Partition) followWatermark(role *followership, leaders, end int64) {
	hw := min(leaders, end)
	if hw <= p.watermark.Load() {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.follow.Load() != role || hw <= p.watermark.Load() {
		return
	}
	p.watermark.Store(hw)
	p.wakeFetchesLocked()
}

// cutWatermark lowers the high watermark of a follower whose log was truncated below it, and
// reports whether it had to. That means that committed records are lost, which only an unclean
// election may cause.
func (p *Partition) cutWatermark(end int64) (lost bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.watermark.Load() <= end {
		return false
	}
	p.watermark.Store(end)
	return true
}

// Committed reports whether everything below required is committed that was appended in a
// leader epoch, and returns the code for a produce of those records. It returns false in
// another epoch, where other records may have taken their place; Await says why.
func (p *Partition) Committed(required int64, epoch int32) (code wire.ErrorCode, ok bool) {
	watermark := p.watermark.Load() // read first: then it belongs to this epoch if the role does
	l := p.lead.Load()
	if l == nil || l.epoch != epoch || watermark < required {
		return wire.None, false
	}
	return l.afterAppend(), true
}

// afterAppend returns the code for produces that are committed with too few replicas. KIP-966
// keeps the high watermark from moving then, so only a race leads here.
func (l *leadership) afterAppend() wire.ErrorCode {
	if len(l.isr) < l.minISR {
		return ErrNotEnoughReplicasAfterAppend
	}
	return wire.None
}
