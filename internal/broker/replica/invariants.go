package replica

import (
	"errors"
	"fmt"
	"slices"
)

// checkInvariants returns the first rule that the partition's state breaks. It runs whenever mu is released, except in a release; see
// package invariant. It does not call the log, which that would load.
func (p *Partition) checkInvariants() error {
	for i := 1; i < len(p.produces.list); i++ {
		if p.produces.list[i].required < p.produces.list[i-1].required {
			return errors.New("the waiting produce requests are out of order")
		}
	}

	leader, follower := p.lead.Load(), p.follow.Load()
	switch {
	case leader != nil && follower != nil:
		return errors.New("the replica both leads and follows")
	case leader != nil:
		return p.checkLeaderInvariants(leader)
	case len(p.remotes) > 0:
		return errors.New("a replica that does not lead tracks followers")
	case p.pending == nil:
		return nil
	case follower == nil || !p.pending.resigns || p.pending.leaderEpoch != follower.epoch:
		return errors.New("a replica that does not lead proposes an ISR change other than a dispute of its leader")
	}
	return nil
}

func (p *Partition) checkLeaderInvariants(leader *leadership) error {
	me := p.topic.set.opts.BrokerID
	if !slices.Contains(leader.isr, me) {
		return fmt.Errorf("the leader %d is not in the ISR %v", me, leader.isr)
	}
	for _, id := range leader.isr {
		if id != me && findRemote(p.remotes, id) == nil {
			return fmt.Errorf("the leader does not track replica %d of the ISR", id)
		}
	}

	for i := range p.remotes {
		r := &p.remotes[i]
		if r.ackedOffset != unknownOffset && (r.ackedOffset > r.endOffset || r.rebuilding()) {
			return fmt.Errorf("replica %d counts as replicated up to offset %d, which it may not have", r.id, r.ackedOffset)
		}
	}

	switch change := p.pending; {
	case change == nil:
		return nil
	case change.leaderEpoch != leader.epoch || change.partitionEpoch < leader.partitionEpoch:
		return errors.New("an ISR change is still pending, although the metadata has superseded it")
	case slices.Contains(leader.isr, change.joining):
		return fmt.Errorf("replica %d is proposed for the ISR %v, which has it", change.joining, leader.isr)
	}
	return nil
}

// checkCommit returns the first rule that the leader would break by raising the high watermark. These rules hold only at that moment:
// afterwards the ISR may shrink, and a follower may report less, for example after a crash. The caller holds mu.
func (p *Partition) checkCommit(leader *leadership, watermark int64) error {
	if len(leader.isr) < leader.minISR {
		return fmt.Errorf("offset %d is committed by the ISR %v, which is below min.insync.replicas", watermark-1, leader.isr)
	}
	for i := range p.remotes {
		if r := &p.remotes[i]; r.ackedOffset < watermark && p.inMaximalISRLocked(leader, r.id) {
			return fmt.Errorf("offset %d is committed without replica %d of the maximal ISR", watermark-1, r.id)
		}
	}
	return nil
}
