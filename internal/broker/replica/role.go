package replica

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// setRole applies the partition's metadata.
func (p *Partition) setRole(meta *metadata.Partition, settings *topicConfig) {
	if len(settings.LeaderThrottledReplicas)+len(settings.FollowerThrottledReplicas) > 0 || p.throttled.Load() != 0 {
		p.applyThrottles(settings)
	}

	p.restartMirror(meta)
	switch {
	case p.log == nil: // a replica without a log has no role
	case meta.Leader == p.topic.set.opts.BrokerID:
		p.applyLeadership(meta, settings)
		p.trackMirrorStop()
	default:
		p.becomeFollower(meta)
		p.releaseSalvaged(meta)
	}
}

// applyLeadership makes this broker the leader, or applies a change of the ISR or the settings.
func (p *Partition) applyLeadership(meta *metadata.Partition, settings *topicConfig) {
	next := &leadership{
		epoch:          meta.LeaderEpoch,
		partitionEpoch: meta.PartitionEpoch,
		isr:            meta.ISR,
		elr:            meta.ELR,
		minISR:         minISR(&settings.TopicSettings, len(meta.Replicas)),
		compression:    compressionOf(&settings.TopicSettings),
		unreplicated:   len(meta.Replicas) == 1,
		protected:      settings.DeletionProtected,
	}
	if settings.Schemas.Keys || settings.Schemas.Values {
		next.schemas = &settings.Schemas
	}

	old := p.lead.Load()
	sameEpoch := old != nil && old.epoch == next.epoch
	if !sameEpoch && !p.mayLead(next.epoch) {
		return // the recovery calls setRole again
	}

	next.mirror = p.leadMirror(next, settings)
	switch {
	case sameEpoch:
		next.epochStart = old.epochStart
		if next.epochStart == unknownOffset && !next.unreplicated {
			next.epochStart = p.log.EndOffset() // this broker was the only replica when the epoch began
		}
	case next.unreplicated:
		// Avoid loading the log of an unreplicated partition, because there may be many idle ones.
		next.epochStart = unknownOffset
		p.log.FenceEpoch(next.epoch)
	default:
		var err error
		if next.epochStart, err = p.log.BeginLeading(next.epoch); err != nil {
			p.topic.set.log.Error("Failed to become leader", "topic", p.topic.Name, "partition", p.number,
				"epoch", next.epoch, "err", p.report(err))
		}
	}

	if !next.unreplicated {
		p.initWatermark() // a value that is already known is kept
	}
	if !sameEpoch {
		p.coverRemote()
	}
	p.releaseSalvaged(meta)

	// Requests use the role as soon as it is stored, so the log's epoch and the offsets above must be in place by then.
	p.becomeLeader(next, sameEpoch, meta)

	if next.unreplicated {
		// If the high watermark is still unknown, initWatermark makes this call on first use, so that an idle log is not loaded.
		if !sameEpoch && p.watermark.Load() != unknownOffset {
			p.advance() // the high watermark was determined while there was no leader
		}
		return
	}

	p.topic.set.isr.start()
	if !sameEpoch {
		p.topic.set.shortenFollowerWaits()
	}
	p.advance()

	switch {
	case meta.LeaderRecoveryState == metadata.Recovering:
		p.proposeRecovered()
	case len(meta.ISR) < len(meta.Replicas) || p.needsRebuild():
		p.reviewISR() // replicas join one at a time, so the next one may be ready
	}
}

// becomeLeader installs next as the partition's role. Follower state is preserved only within the same leader epoch.
func (p *Partition) becomeLeader(next *leadership, sameEpoch bool, meta *metadata.Partition) {
	me, nowMs := p.topic.set.opts.BrokerID, p.topic.set.monotonicMs()
	p.mu.Lock()
	defer func() {
		watchers := p.watchers
		p.mu.Unlock()
		if !sameEpoch {
			notifyWatchers(watchers)
		}
		p.settleConfirmations()
	}()

	known := p.remotes
	disputed := p.disputedLeaderLocked()
	p.remotes = nil
	for _, id := range meta.Replicas {
		if id == me {
			continue
		}

		follower := newRemote(id)
		if slices.Contains(next.isr, id) {
			follower.caughtUpMs = nowMs // grace period for the first fetch
		}
		if id == disputed {
			follower.deposedMs = nowMs
		}
		if sameEpoch {
			if previous := findRemote(known, id); previous != nil {
				follower = *previous
			}
		}

		follower.directory = meta.Directory(id)
		if len(next.isr) >= next.minISR {
			follower.joinOffset = unknownOffset // the stall has ended
		}
		p.remotes = append(p.remotes, follower)
	}

	// The proposal is dropped in the critical section that installs the new ISR. In between, the high watermark would not wait
	// for a joining replica that the controller has already added.
	if c := p.pending; c != nil && (!sameEpoch || c.partitionEpoch < next.partitionEpoch) {
		p.pending = nil
	}

	p.follow.Store(nil)
	p.lead.Store(next)
	p.notifyStartMovedLocked() // the replicas may have changed
	if !sameEpoch {
		p.wakeAllLocked()
	}
}

// becomeFollower makes this broker a follower of the partition's leader, if there is one.
func (p *Partition) becomeFollower(meta *metadata.Partition) {
	next := &followerRole{epoch: meta.LeaderEpoch, leader: meta.Leader}
	if old := p.follow.Load(); old != nil && *old == *next {
		return
	}
	// A request may still hold the old role, and the old fetcher a response. The fence makes the log reject both.
	p.log.FenceEpoch(next.epoch)
	p.endRole(ErrNotLeader, next)
}

// endRole ends the current role and starts the follower role next, unless it is nil. It wakes waiting fetches, and
// fails waiting produce requests with code, because this broker can no longer guarantee their records.
func (p *Partition) endRole(code wire.ErrorCode, next *followerRole) {
	p.mu.Lock()
	p.lead.Store(nil)
	p.follow.Store(next)
	p.pending = nil
	p.remotes = nil
	p.wakeAllLocked()
	watchers := p.watchers
	p.mu.Unlock()

	// Await checks the role under mu, so no request can start to wait after this call has emptied the list.
	p.rejectProduces(code)
	p.settleConfirmations()
	notifyWatchers(watchers)
}

// wakeAllLocked wakes all waiting fetches, because the partition's role has changed.
func (p *Partition) wakeAllLocked() {
	p.notifyStartMovedLocked()
	p.wakeIdleLocked()
	for waiting := p.fetches; waiting != nil; waiting = waiting.next {
		waiting.waiter.wake()
	}
	for entry := p.changeEntries; entry != nil; entry = entry.next {
		entry.changes.queue(entry)
	}
}
