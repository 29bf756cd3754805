package replica

import "github.com/brolga-io/brolga/internal/wire"

// isrChange is an ISR change that was requested from the controller. A partition has at most
// one at a time. It ends with metadata of a higher partition epoch, or with a response that
// rules out that it will ever be applied (KIP-497).
type isrChange struct {
	leaderEpoch, partitionEpoch int32 // the epochs that it changes
	isr                         []wire.AlterPartitionRequestBrokerState
	// joining is the replica that joins, or noReplica: the high watermark waits for it from now
	// on. For one that leaves, it waits until the metadata confirms it.
	joining int32
	shrinks bool
	// resigns is set if the leader itself leaves, because its log is corrupt.
	resigns bool
	// answered is set when the request need not be repeated: the metadata will show the result.
	answered bool
}

const noReplica int32 = -1

// eligible reports whether a replica may join an ISR: its broker is registered with this
// epoch, and neither fenced nor shutting down (KIP-841, KIP-903).
func (s *Set) eligible(r *remoteReplica) bool {
	img := s.image.Load()
	if img == nil {
		return false
	}
	b := img.Broker(r.id)
	return b != nil && b.Active() && b.Epoch == r.brokerEpoch
}

// proposeJoinLocked proposes to add r to the ISR if it may join: it has everything below the
// high watermark and everything from before this leader epoch.
func (p *Partition) proposeJoinLocked(l *leadership, r *remoteReplica) (proposed bool) {
	s := p.topic.set
	switch {
	case p.pending != nil || contains(l.isr, r.id) || s.o.AlterPartition == nil:
		return false
	case r.ackedOffset < p.watermark.Load() || r.ackedOffset < l.epochStart || !s.eligible(r):
		return false
	case r.logStart != unknownOffset && r.logStart < p.log.StartOffset():
		return false // as a leader it would restore records that were deleted without it
	}
	c := p.newChangeLocked(l, func(int32) bool { return true })
	c.isr = append(c.isr, wire.AlterPartitionRequestBrokerState{BrokerId: r.id, BrokerEpoch: r.brokerEpoch})
	c.joining = r.id
	p.pending = c
	return true
}

// newChangeLocked starts a change with the members of the ISR that stay.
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

// reviewISR proposes to remove replicas that have lagged for longer than
// replica.lag.time.max.ms, or are being rebuilt, or else to add one that may join. A leader with a
// corrupt log proposes to resign.
func (p *Partition) reviewISR() {
	s := p.topic.set
	nowMs, lagMs := s.monotonicMs(), s.lagMs()
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.lead.Load()
	if l == nil || l.alone || p.pending != nil || s.o.AlterPartition == nil {
		return
	}
	if p.proposeResignationLocked(l) {
		s.isr.ask(p)
		return
	}
	p.feedLocked() // an append may have happened whose advance has not run yet
	end := p.seenEnd
	stays := func(id int32) bool {
		r := find(p.remotes, id)
		switch {
		case r == nil:
			return id == s.o.BrokerID
		case r.rebuilding:
			return false
		case r.endOffset == unknownOffset:
			return r.caughtUp(end, nowMs, s.silentMs())
		}
		return r.caughtUp(end, nowMs, lagMs)
	}
	for _, id := range l.isr {
		if !stays(id) {
			p.pending = p.newChangeLocked(l, stays)
			s.isr.ask(p)
			return
		}
	}
	for i := range p.remotes {
		// A replica that does not fetch would only have to leave again.
		if r := &p.remotes[i]; r.ackedOffset != unknownOffset && r.caughtUp(end, nowMs, lagMs) && p.proposeJoinLocked(l, r) {
			s.isr.ask(p)
			return
		}
	}
}

// recovered tells the controller that the leader of an unclean election continues with what it
// has (KIP-704). Followers truncate by epoch, so there is nothing to repair first.
func (p *Partition) recovered() {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.lead.Load()
	if l == nil || p.pending != nil || p.topic.set.o.AlterPartition == nil {
		return
	}
	p.pending = p.newChangeLocked(l, func(int32) bool { return true })
	p.topic.set.isr.ask(p)
}

// handleChangeResult handles the controller's response to a change. It returns true if the request
// has to be repeated.
func (p *Partition) handleChangeResult(c *isrChange, code wire.ErrorCode) (again bool) {
	again, dropped := p.classifyResult(c, code)
	if dropped {
		p.advance() // no longer waits for the replica that was about to join
	}
	return again
}

func (p *Partition) classifyResult(c *isrChange, code wire.ErrorCode) (again, dropped bool) {
	s := p.topic.set
	p.mu.Lock()
	defer p.mu.Unlock()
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
		return false, false // the metadata arrived first
	}
	if c.resigns && code == wire.InvalidRequest {
		s.log.Warn("The controller does not support moving leadership away from a corrupt replica; upgrade it",
			"topic", p.topic.Name, "partition", p.number)
		p.pending, p.resignAfterMs = nil, s.monotonicMs()+resignRetryMs
		return false, true
	}
	switch code {
	case wire.None:
		c.answered = true
		return false, false
	case wire.IneligibleReplica, wire.OperationNotAttempted:
		// The controller knows the partition epoch and has not applied the change.
		p.pending = nil
		return false, true
	case wire.UnknownTopicOrPartition, wire.UnknownTopicId, wire.FencedLeaderEpoch, wire.InvalidUpdateVersion,
		wire.InvalidRequest, wire.NewLeaderElected:
		// This broker's view of the partition is stale, perhaps because an earlier request was
		// applied: new metadata is on its way.
		c.answered = true
		return false, false
	}
	return true, false
}
