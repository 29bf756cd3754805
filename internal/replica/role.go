package replica

import (
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// setRole applies the partition's metadata.
func (p *Partition) setRole(mp *metadata.Partition, settings *topicConfig) {
	if len(settings.LeaderThrottledReplicas)+len(settings.FollowerThrottledReplicas) > 0 || p.throttled.Load() != 0 {
		p.applyThrottles(settings)
	}
	switch {
	case p.log == nil:
	case mp.Leader == p.topic.set.o.BrokerID:
		p.applyLeadership(mp, settings)
	default:
		p.becomeFollower(mp)
	}
}

// applyLeadership makes this broker the leader, or applies a change of the ISR or the settings.
func (p *Partition) applyLeadership(mp *metadata.Partition, settings *topicConfig) {
	next := &leadership{
		epoch:          mp.LeaderEpoch,
		partitionEpoch: mp.PartitionEpoch,
		isr:            mp.ISR,
		minISR:         minISR(&settings.TopicSettings, len(mp.Replicas)),
		compression:    compressionOf(&settings.TopicSettings),
		alone:          len(mp.Replicas) == 1,
	}
	old := p.lead.Load()
	sameEpoch := old != nil && old.epoch == next.epoch
	switch {
	case sameEpoch:
		next.epochStart = old.epochStart
		if next.epochStart == unknownOffset && !next.alone {
			next.epochStart = p.log.EndOffset() // it was the only replica when the epoch began
		}
	case next.alone:
		// With a single replica the log is not loaded: there may be many idle partitions.
		next.epochStart = unknownOffset
		p.log.FenceEpoch(next.epoch)
	default:
		var err error
		if next.epochStart, err = p.log.BeginLeading(next.epoch); err != nil {
			p.topic.set.log.Error("Beginning to lead failed", "topic", p.topic.Name, "partition", p.number,
				"epoch", next.epoch, "err", p.report(err))
		}
	}
	if !next.alone {
		p.initWatermark()
	}
	p.releaseSalvaged()
	p.becomeLeader(next, sameEpoch, mp.Replicas)
	if !next.alone {
		p.topic.set.isr.start()
		if !sameEpoch {
			p.topic.set.shortenFollowerWaits()
		}
		p.advance()
		p.syncSoon()
		switch {
		case mp.LeaderRecoveryState == metadata.Recovering:
			p.recovered()
		case len(mp.ISR) < len(mp.Replicas) || p.log.Corrupt():
			p.reviewISR() // another replica may join now: only one can join at a time
		}
	}
}

// becomeLeader makes next the partition's role. What the leader knows about the other replicas
// is kept within an epoch only.
func (p *Partition) becomeLeader(next *leadership, sameEpoch bool, replicas []int32) {
	me, nowMs := p.topic.set.o.BrokerID, p.topic.set.monotonicMs()
	p.mu.Lock()
	defer func() {
		watchers := p.watchers
		p.mu.Unlock()
		if !sameEpoch {
			tell(watchers)
		}
	}()
	known := p.remotes
	p.remotes = nil
	for _, id := range replicas {
		if id == me {
			continue
		}
		r := newRemote(id)
		if contains(next.isr, id) {
			r.caughtUpMs = nowMs // so that it has time to show that it is alive
		}
		if sameEpoch {
			if k := find(known, id); k != nil {
				r = *k
			}
		}
		p.remotes = append(p.remotes, r)
	}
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

// becomeFollower makes this broker follow the leader, or nobody while there is none.
func (p *Partition) becomeFollower(mp *metadata.Partition) {
	next := &followership{epoch: mp.LeaderEpoch, leader: mp.Leader}
	if old := p.follow.Load(); old != nil && *old == *next {
		return
	}
	p.log.FenceEpoch(next.epoch)
	p.endRole(ErrNotLeader, next)
}

// endRole ends the leader role, if this broker has it, and starts the follower role next,
// unless that is nil. Waiting fetches look again. Waiting produces get code, because this
// broker can no longer guarantee their records.
func (p *Partition) endRole(code wire.ErrorCode, next *followership) {
	p.mu.Lock()
	p.lead.Store(nil)
	p.follow.Store(next)
	p.pending = nil
	p.remotes = nil
	p.wakeAllLocked()
	watchers := p.watchers
	p.mu.Unlock()
	p.finishProduces(1<<63-1, code)
	tell(watchers)
}

// wakeAllLocked wakes all waiting fetches, because the partition's role has changed.
func (p *Partition) wakeAllLocked() {
	p.notifyStartMovedLocked()
	for n := p.fetches; n != nil; n = n.next {
		n.w.wake()
	}
	for w := p.feedEntries; w != nil; w = w.next {
		w.feed.queue(w)
	}
}

func contains(ids []int32, id int32) bool {
	for _, x := range ids {
		if x == id {
			return true
		}
	}
	return false
}
