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

// noReplica stands for the absence of a broker ID.
const noReplica int32 = -1

// unknownBrokerEpoch stands for a broker epoch that is not known.
const unknownBrokerEpoch int64 = -1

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

// proposeJoinLocked proposes adding a follower to the ISR if it is eligible and has reached both the high watermark and the
// start offset of this leader epoch. If the high watermark is stalled, it must also copy the records that are above it by then.
func (p *Partition) proposeJoinLocked(leader *leadership, follower *remoteReplica) (proposed bool) {
	set := p.topic.set
	switch {
	case p.pending != nil || slices.Contains(leader.isr, follower.id) || set.opts.AlterPartition == nil:
		return false
	case follower.ackedOffset < p.watermark.Load() || follower.ackedOffset < leader.epochStart || !set.eligible(follower):
		return false
	case follower.full() && p.excludesFullLocked(leader):
		return false
	case follower.logStart != unknownOffset && follower.logStart < p.log.StartOffset():
		return false // if elected, the replica would restore records that were deleted while it was out of sync
	}

	if len(leader.isr) < leader.minISR {
		if follower.joinOffset == unknownOffset {
			follower.joinOffset = p.seenEnd // a moving target would keep a slow follower out, and the partition stalled
		}
		if follower.endOffset < follower.joinOffset {
			return false // if elected, the replica would discard any number of records that were acknowledged with acks=1
		}
	}

	follower.joinOffset = unknownOffset
	change := p.newChangeLocked(leader, func(int32) bool { return true })
	change.isr = append(change.isr, wire.AlterPartitionRequestBrokerState{BrokerId: follower.id, BrokerEpoch: follower.brokerEpoch})
	change.joining = follower.id
	// mu has been held since the comparison with the high watermark, which waits for the follower from here on. It therefore has
	// every committed record whenever the controller adds it.
	p.pending = change
	return true
}

// newChangeLocked returns a change that keeps the ISR members for which stays returns true.
func (p *Partition) newChangeLocked(leader *leadership, stays func(id int32) bool) *isrChange {
	set := p.topic.set
	change := &isrChange{leaderEpoch: leader.epoch, partitionEpoch: leader.partitionEpoch, joining: noReplica}
	for _, id := range leader.isr {
		state := wire.AlterPartitionRequestBrokerState{BrokerId: id, BrokerEpoch: unknownBrokerEpoch}
		switch r := findRemote(p.remotes, id); {
		case id == set.opts.BrokerID:
			state.BrokerEpoch = set.opts.BrokerEpoch()
		case !stays(id):
			change.shrinks = true
			continue
		case r != nil:
			state.BrokerEpoch = r.brokerEpoch
		}
		change.isr = append(change.isr, state)
	}
	return change
}

// reviewISR proposes removing replicas that are being rebuilt or have lagged for longer than replica.lag.time.max.ms.
// If there are none, it proposes adding a replica that has caught up. A leader that cannot serve proposes to resign
// instead.
func (p *Partition) reviewISR() {
	set := p.topic.set
	nowMs, lagMs := set.monotonicMs(), set.lagMs()
	p.mu.Lock()
	defer p.mu.Unlock()
	leader := p.lead.Load()
	if leader == nil || leader.unreplicated || p.pending != nil || set.opts.AlterPartition == nil {
		return
	}

	if p.proposeResignationLocked(leader) {
		set.isr.enqueue(p)
		return
	}

	p.notifyChangeQueuesLocked() // advance may not have run yet for the latest append
	end := p.seenEnd
	stays := func(id int32) bool {
		follower := findRemote(p.remotes, id)
		switch {
		case follower == nil:
			return id == set.opts.BrokerID
		case follower.rebuilding(), follower.full() && p.excludesFullLocked(leader):
			return false
		case follower.endOffset == unknownOffset: // it has not fetched in this epoch, and may be the previous leader
			return follower.caughtUp(end, nowMs, set.firstFetchTimeoutMs())
		}
		return follower.caughtUp(end, nowMs, lagMs)
	}

	for _, id := range leader.isr {
		if !stays(id) {
			p.pending = p.newChangeLocked(leader, stays)
			set.isr.enqueue(p)
			return
		}
	}

	for i := range p.remotes {
		follower := &p.remotes[i]
		if follower.ackedOffset == unknownOffset || !follower.caughtUp(end, nowMs, lagMs) {
			continue // a replica that has stopped fetching would be removed again
		}
		if p.proposeJoinLocked(leader, follower) {
			set.isr.enqueue(p)
			return
		}
	}
}

// proposeRecovered notifies the controller that an uncleanly elected leader has completed recovery (KIP-704). Followers
// truncate by epoch, so no repair is needed first.
func (p *Partition) proposeRecovered() {
	p.mu.Lock()
	defer p.mu.Unlock()
	leader := p.lead.Load()
	if leader == nil || p.pending != nil || p.topic.set.opts.AlterPartition == nil {
		return
	}
	p.pending = p.newChangeLocked(leader, func(int32) bool { return true })
	p.topic.set.isr.enqueue(p)
}

// handleChangeResult handles the controller's response to a change. It returns true if the request must be retried.
func (p *Partition) handleChangeResult(change *isrChange, code wire.ErrorCode) (again bool) {
	again, dropped := p.recordChangeResult(change, code)
	if dropped {
		p.advance() // the high watermark no longer waits for the joining replica
	}
	return again
}

// recordChangeResult counts the controller's response to a change, and settles or drops the change accordingly. again is set if the
// request must be retried, and dropped if the pending change was discarded because the controller has not applied it.
func (p *Partition) recordChangeResult(change *isrChange, code wire.ErrorCode) (again, dropped bool) {
	set := p.topic.set
	p.mu.Lock()
	defer p.mu.Unlock()

	// A request that replaces the leader has succeeded if the controller has elected another.
	if change.resigns && code == wire.NewLeaderElected {
		code = wire.None
	}

	switch counts := set.opts.ReplicaMetrics; {
	case code != wire.None:
		counts.FailedIsrUpdates.Inc()
	case change.shrinks:
		counts.IsrShrinks.Inc()
	case change.joining != noReplica:
		counts.IsrExpands.Inc()
	}

	if p.pending != change {
		return false, false // the metadata update arrived before the response
	}
	switch code {
	case wire.None:
		change.settled = true
		return false, false
	case wire.IneligibleReplica, wire.OperationNotAttempted:
		// The partition epoch is still current, and the controller has not applied the change.
		p.pending = nil
		return false, true
	case wire.UnknownTopicOrPartition, wire.UnknownTopicId, wire.FencedLeaderEpoch, wire.InvalidUpdateVersion,
		wire.InvalidRequest, wire.NewLeaderElected:
		// This broker's view of the partition is stale, possibly because an earlier attempt was applied. Wait for the
		// metadata update.
		change.settled = true
		return false, false
	}
	return true, false
}
