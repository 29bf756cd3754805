package replica

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// isrChange is an ISR change proposed to the controller. A partition has at most one pending change. It remains pending
// until metadata with a higher partition epoch arrives, or until a response guarantees that it will never be applied
// (KIP-497).
type isrChange struct {
	leaderEpoch, partitionEpoch int32 // the epochs that the change is based on
	isr                         []wire.AlterPartitionRequestBrokerState
	// joining is the replica being added, or noReplica. The high watermark waits for it as soon as the change is
	// proposed. A replica being removed is waited for until the metadata confirms the change.
	joining int32
	shrinks bool
	// resigns is set if the leader is to be replaced: it cannot serve, or this follower disputes it.
	resigns bool
	// withdrawn is set once a follower has given up its dispute. Partition.mu guards it.
	withdrawn bool
	// settled is set once the request needs no retry. The outcome will appear in the metadata. Only the isrManager uses it,
	// and the fields other than withdrawn do not change once proposed, so it reads them without Partition.mu.
	settled bool
}

const noReplica int32 = -1

// eligible reports whether a replica may join an ISR: its broker is registered with this
// epoch, and neither fenced nor shutting down (KIP-841, KIP-903), and its directory is online (KIP-858).
func (s *Set) eligible(r *remoteReplica) bool {
	img := s.image.Load()
	if img == nil {
		return false
	}
	b := img.Broker(r.id)
	return b != nil && b.Active() && b.Epoch == r.brokerEpoch && b.HasOnlineDir(r.directory)
}

// proposeJoinLocked proposes adding r to the ISR if it is eligible and has reached both the high watermark and the
// start offset of this leader epoch. If the high watermark is stalled, r must also copy the records that are above it by then.
func (p *Partition) proposeJoinLocked(l *leadership, r *remoteReplica) (proposed bool) {
	s := p.topic.set
	switch {
	case p.pending != nil || slices.Contains(l.isr, r.id) || s.o.AlterPartition == nil:
		return false
	case r.ackedOffset < p.watermark.Load() || r.ackedOffset < l.epochStart || !s.eligible(r):
		return false
	case r.full() && p.excludesFullLocked(l):
		return false
	case r.logStart != unknownOffset && r.logStart < p.log.StartOffset():
		return false // if elected, the replica would restore records that were deleted while it was out of sync
	}

	if len(l.isr) < l.minISR {
		if r.joinOffset == unknownOffset {
			r.joinOffset = p.seenEnd // a moving target would keep a slow follower out, and the partition stalled
		}
		if r.endOffset < r.joinOffset {
			return false // if elected, the replica would discard any number of records that were acknowledged with acks=1
		}
	}

	r.joinOffset = unknownOffset
	c := p.newChangeLocked(l, func(int32) bool { return true })
	c.isr = append(c.isr, wire.AlterPartitionRequestBrokerState{BrokerId: r.id, BrokerEpoch: r.brokerEpoch})
	c.joining = r.id
	// mu has been held since the comparison with the high watermark, which waits for r from here on. The replica therefore has
	// every committed record whenever the controller adds it.
	p.pending = c
	return true
}

// newChangeLocked returns a change that keeps the ISR members for which stays returns true.
func (p *Partition) newChangeLocked(l *leadership, stays func(id int32) bool) *isrChange {
	s := p.topic.set
	c := &isrChange{leaderEpoch: l.epoch, partitionEpoch: l.partitionEpoch, joining: noReplica}
	for _, id := range l.isr {
		state := wire.AlterPartitionRequestBrokerState{BrokerId: id, BrokerEpoch: -1}
		switch r := find(p.remotes, id); {
		case id == s.o.BrokerID:
			state.BrokerEpoch = s.o.BrokerEpoch()
		case !stays(id):
			c.shrinks = true
			continue
		case r != nil:
			state.BrokerEpoch = r.brokerEpoch
		}
		c.isr = append(c.isr, state)
	}
	return c
}

// reviewISR proposes removing replicas that are being rebuilt or have lagged for longer than replica.lag.time.max.ms.
// If there are none, it proposes adding a replica that has caught up. A leader that cannot serve proposes to resign
// instead.
func (p *Partition) reviewISR() {
	s := p.topic.set
	nowMs, lagMs := s.monotonicMs(), s.lagMs()
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.lead.Load()
	if l == nil || l.unreplicated || p.pending != nil || s.o.AlterPartition == nil {
		return
	}

	if p.proposeResignationLocked(l) {
		s.isr.enqueue(p)
		return
	}

	p.notifyFeedsLocked() // advance may not have run yet for the latest append
	end := p.seenEnd
	stays := func(id int32) bool {
		r := find(p.remotes, id)
		switch {
		case r == nil:
			return id == s.o.BrokerID
		case r.rebuilding(), r.full() && p.excludesFullLocked(l):
			return false
		case r.endOffset == unknownOffset: // it has not fetched in this epoch, and may be the previous leader
			return r.caughtUp(end, nowMs, s.firstFetchTimeoutMs())
		}
		return r.caughtUp(end, nowMs, lagMs)
	}

	for _, id := range l.isr {
		if !stays(id) {
			p.pending = p.newChangeLocked(l, stays)
			s.isr.enqueue(p)
			return
		}
	}

	for i := range p.remotes {
		// Skip replicas that have stopped fetching; they would be removed again.
		if r := &p.remotes[i]; r.ackedOffset != unknownOffset && r.caughtUp(end, nowMs, lagMs) && p.proposeJoinLocked(l, r) {
			s.isr.enqueue(p)
			return
		}
	}
}

// proposeRecovered notifies the controller that an uncleanly elected leader has completed recovery (KIP-704). Followers
// truncate by epoch, so no repair is needed first.
func (p *Partition) proposeRecovered() {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.lead.Load()
	if l == nil || p.pending != nil || p.topic.set.o.AlterPartition == nil {
		return
	}
	p.pending = p.newChangeLocked(l, func(int32) bool { return true })
	p.topic.set.isr.enqueue(p)
}

// handleChangeResult handles the controller's response to a change. It returns true if the request must be retried.
func (p *Partition) handleChangeResult(c *isrChange, code wire.ErrorCode) (again bool) {
	again, dropped := p.classifyResult(c, code)
	if dropped {
		p.advance() // the high watermark no longer waits for the joining replica
	}
	return again
}

// classifyResult counts the controller's response to a change, and settles or drops the change accordingly. again is set if the
// outcome is unknown, and dropped if the change is known not to have been applied.
func (p *Partition) classifyResult(c *isrChange, code wire.ErrorCode) (again, dropped bool) {
	s := p.topic.set
	p.mu.Lock()
	defer p.mu.Unlock()

	// A request that replaces the leader has succeeded if the controller has elected another.
	if c.resigns && code == wire.NewLeaderElected {
		code = wire.None
	}

	if m := s.o.ReplicaMetrics; code != wire.None {
		m.FailedIsrUpdates.Inc()
	} else if c.shrinks {
		m.IsrShrinks.Inc()
	} else if c.joining != noReplica {
		m.IsrExpands.Inc()
	}

	if p.pending != c {
		return false, false // the metadata update arrived before the response
	}
	switch code {
	case wire.None:
		c.settled = true
		return false, false
	case wire.IneligibleReplica, wire.OperationNotAttempted:
		// The partition epoch is still current, and the controller has not applied the change.
		p.pending = nil
		return false, true
	case wire.UnknownTopicOrPartition, wire.UnknownTopicId, wire.FencedLeaderEpoch, wire.InvalidUpdateVersion,
		wire.InvalidRequest, wire.NewLeaderElected:
		// This broker's view of the partition is stale, possibly because an earlier attempt was applied. Wait for the
		// metadata update.
		c.settled = true
		return false, false
	}
	return true, false
}
