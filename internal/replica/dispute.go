package replica

import (
	"errors"
	"slices"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// A leader whose volume was rolled back looks intact to itself and to the controller. Only its followers can notice, when it
// asks them to truncate committed records. See DESIGN.md.

// disputeWaitMs is how long a follower delays such a truncation, so that it or another eligible replica can be elected.
const disputeWaitMs = 15_000

var errDisputed = errors.New("the leader lacks records that this replica has; waiting for an election")

// handsOver reports whether all brokers understand disputes and reports of a full disk.
func (s *Set) handsOver() bool {
	return s.o.AlterPartition != nil && s.image.Load().BrolgaLevel() >= metadata.HandoverLevel
}

// protectTail returns nil once the records from offset to on may be truncated.
func (f *fetcher) protectTail(fp *followedPartition, to int64) error {
	p := fp.p
	// After a restart, the high watermark comes from a checkpoint that may be several seconds old.
	watermark, current := p.HighWatermark(), p.watermarkCurrent.Load()
	// A leader that lacks committed offsets is outdated, even if this replica has since deleted their records.
	outdated := to < watermark
	if (outdated || !current) && f.awaitElection(fp, to, outdated) {
		return errDisputed
	}
	p.withdrawDispute(fp.role)
	committed := max(to, p.log.LocalStartOffset()) < watermark
	if !committed && current || fp.empty() {
		return nil
	}
	if err := p.log.SaveTail(to, committed, p.admit); err != nil {
		return p.report(err)
	}
	f.s.log.Info("Copied the records that will be truncated to the partition directory; see docs/operate/corruption.md",
		"topic", p.topic.Name, "partition", p.number, "offset", to, "knownToBeCommitted", committed)
	return nil
}

// awaitElection disputes the leader if this replica is eligible, and reports whether an election may yet save the records.
func (f *fetcher) awaitElection(fp *followedPartition, to int64, committed bool) bool {
	mp := f.s.metadataOf(fp.p)
	if mp == nil || !f.s.handsOver() {
		return false
	}
	nowMs := f.s.monotonicMs()
	if fp.disputed != fp.role {
		fp.disputed, fp.disputedMs = fp.role, nowMs
	}
	switch eligible := slices.Contains(slices.Concat(mp.ISR, mp.ELR), f.s.o.BrokerID); {
	case nowMs-fp.disputedMs > disputeWaitMs:
		return false
	case !eligible && (!committed || len(mp.ELR) == 0):
		return false
	case !eligible && fp.empty():
		// A leader restarts an empty log because it cannot compare it. That is suspicious only if its own log is shorter.
		end, err := f.leaderEnd(fp)
		return err != nil || end < fp.offset
	case !eligible:
		return true // joining the ISR would end the eligibility of the replicas in the ELR
	case !committed:
		// This is most likely an ordinary crash. An election is free only if it truncates nothing from the leader.
		if end, err := f.leaderEnd(fp); err != nil || end > to {
			return err != nil
		}
	}
	fp.p.proposeDispute(fp.role, mp.PartitionEpoch)
	return true
}

// proposeDispute asks the controller to elect this follower. The request is dropped when the role changes.
func (p *Partition) proposeDispute(role *followerState, partitionEpoch int32) {
	s := p.topic.set
	s.isr.start()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.follow.Load() != role || p.pending != nil && !p.pending.withdrawn {
		return
	}
	s.log.Info("Requesting leadership, because the leader lacks records that may have been committed",
		"topic", p.topic.Name, "partition", p.number, "broker", role.leader, "highWatermark", p.watermark.Load())
	p.pending = &isrChange{leaderEpoch: role.epoch, partitionEpoch: partitionEpoch, joining: noReplica, resigns: true,
		isr: []wire.AlterPartitionRequestBrokerState{{BrokerId: s.o.BrokerID, BrokerEpoch: s.o.BrokerEpoch()}}}
	s.isr.enqueue(p)
}

// withdrawDispute stops the retries of a dispute. It stays pending, because an earlier attempt may still succeed.
func (p *Partition) withdrawDispute(role *followerState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.follow.Load() == role && p.pending != nil {
		p.pending.withdrawn = true
	}
}

// disputedLeaderLocked returns the leader that this follower has disputed, or noReplica.
func (p *Partition) disputedLeaderLocked() int32 {
	if role := p.follow.Load(); role != nil && p.pending != nil {
		return role.leader
	}
	return noReplica
}

// reviewFollowers is reviewISR for callers that may also advance the high watermark.
//
// A dispute removes the old leader from the ISR before that broker knows of it. As for one that stays in the ISR, the high watermark
// waits until it has fetched, has been fenced, or has exceeded firstFetchTimeoutMs.
func (p *Partition) reviewFollowers() {
	s := p.topic.set
	released := false
	p.mu.Lock()
	for i := range p.remotes {
		r := &p.remotes[i]
		if r.deposedMs == never {
			continue
		}
		if b := s.image.Load().Broker(r.id); b == nil || b.Fenced || s.monotonicMs()-r.deposedMs > s.firstFetchTimeoutMs() {
			r.deposedMs, released = never, true
		}
	}
	p.mu.Unlock()
	if released {
		p.advance()
	}
	p.reviewISR()
}
