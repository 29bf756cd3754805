package replica

import (
	"errors"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// A leader whose volume was rolled back looks intact to itself and to the controller. Only its followers can notice, when it
// asks them to truncate committed records. See DESIGN.md.

// disputeWaitMs is how long a follower delays such a truncation, so that it or another eligible replica can be elected.
const disputeWaitMs = 15_000

var errDisputed = errors.New("the leader lacks records that this replica has; waiting for an election")

// protectCommitted returns nil once the log may be truncated to an offset below the high watermark. A leader that lacks committed
// offsets is outdated, even if this replica has since deleted their records.
func (f *fetcher) protectCommitted(followed *followedPartition, to int64) error {
	p := followed.p
	f.fire(followed, eventLeaderOutdated) // starts the dispute, if the state allows one
	if followed.state == stateDisputing && f.set.monotonicMs() < followed.disputeEndMs && f.seekElection(followed) {
		return errDisputed // the caller backs off, and the next fetch leads here again
	}

	f.fire(followed, eventDisputeEnded)
	if p.log.LocalStartOffset() >= p.HighWatermark() {
		return nil // no committed records are left to copy
	}
	if err := p.log.SaveTail(to, p.admit); err != nil {
		return p.report(err)
	}

	f.set.log.Info("Copied the records that will be truncated to the partition directory; see docs/operate/recovery.md",
		"topic", p.topic.Name, "partition", p.number, "offset", to)
	return nil
}

// seekElection disputes the leader if this replica is eligible, and reports whether an election may yet save the records.
func (f *fetcher) seekElection(followed *followedPartition) bool {
	meta := f.set.metadataOf(followed.p)
	if meta == nil || f.set.opts.AlterPartition == nil {
		return false
	}

	if !slices.Contains(slices.Concat(meta.ISR, meta.ELR), f.set.opts.BrokerID) {
		return len(meta.ELR) > 0 // joining the ISR would end the eligibility of those replicas
	}
	followed.p.proposeDispute(followed.role, meta.PartitionEpoch)
	return true
}

// proposeDispute asks the controller to elect this follower. The request is dropped when the role changes.
func (p *Partition) proposeDispute(role *followerRole, partitionEpoch int32) {
	set := p.topic.set
	set.isr.start()

	p.mu.Lock()
	defer p.mu.Unlock()
	alreadyProposed := p.pending != nil && !p.pending.withdrawn
	if p.follow.Load() != role || alreadyProposed {
		return
	}

	set.log.Warn("Requesting leadership, because the leader lacks committed records",
		"topic", p.topic.Name, "partition", p.number, "broker", role.leader, "highWatermark", p.watermark.Load())
	p.pending = &isrChange{
		leaderEpoch:    role.epoch,
		partitionEpoch: partitionEpoch,
		isr:            []wire.AlterPartitionRequestBrokerState{{BrokerId: set.opts.BrokerID, BrokerEpoch: set.opts.BrokerEpoch()}},
		joining:        noReplica,
		resigns:        true,
	}
	set.isr.enqueue(p)
}

// withdrawDispute stops the retries of a dispute. It stays pending, because an earlier attempt may still succeed.
func (p *Partition) withdrawDispute(role *followerRole) {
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
	set := p.topic.set
	released := false
	p.mu.Lock()
	for i := range p.remotes {
		follower := &p.remotes[i]
		if follower.deposedMs == never {
			continue
		}
		broker := set.image.Load().Broker(follower.id)
		fenced := broker == nil || broker.Fenced
		if fenced || set.monotonicMs()-follower.deposedMs > set.firstFetchTimeoutMs() {
			follower.deposedMs = never
			released = true
		}
	}

	// The high watermark also waits for a replica outside the ISR for as long as that may rejoin it.
	watermark := p.watermark.Load()
	behind := watermark != unknownOffset && watermark < p.seenEnd
	p.mu.Unlock()

	if released || behind {
		p.advance()
	}
	p.settleConfirmations()
	p.reviewISR()
}
