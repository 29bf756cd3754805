package replica

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
)

// A broker without heartbeat responses cannot tell an outage of the controllers from its own isolation. It keeps serving the partitions
// whose followers still fetch from it, but never concludes from that that it is the leader. See DESIGN.md and models/outage.pml.

// Alive reports whether this broker has a session with the controller.
func (s *Set) Alive() bool { return s.opts.Alive == nil || s.opts.Alive() }

// serves reports whether the leader role accepts requests of clients.
func (p *Partition) serves(leader *leadership) bool {
	return p.topic.set.Alive() || p.servesWithoutSession(leader)
}

// servesWithoutSession implements serves for a broker that is not alive.
func (p *Partition) servesWithoutSession(leader *leadership) bool {
	set := p.topic.set
	if set.opts.Fenced != nil && set.opts.Fenced() {
		return false
	}
	if leader.unreplicated {
		return true
	}

	sinceMs := set.monotonicMs() - set.sessionMs()
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.allFollowersLocked(leader, func(r *remoteReplica) bool { return p.lastFetchMsLocked(r) > sinceMs })
}

// releaseUnservedWrites rejects the waiting produce requests of a leader that no longer serves clients. If it has been replaced, it may
// not learn of that for a long time, and its producers would look for the new leader only after their request timeout.
func (p *Partition) releaseUnservedWrites() {
	if leader := p.lead.Load(); leader != nil && !p.serves(leader) {
		p.rejectProduces(ErrNotLeader)
	}
}

// allFollowersLocked reports whether leader is of the current epoch, its ISR has a follower, and ok holds for every
// follower in the maximal ISR.
func (p *Partition) allFollowersLocked(leader *leadership, ok func(*remoteReplica) bool) bool {
	current := p.lead.Load()
	if current == nil || current.epoch != leader.epoch || len(current.isr) < 2 {
		return false
	}

	for i := range p.remotes {
		if r := &p.remotes[i]; p.inMaximalISRLocked(current, r.id) && !ok(r) {
			return false
		}
	}
	return true
}

// inMaximalISRLocked reports whether a replica is in the ISR or has been proposed for it.
func (p *Partition) inMaximalISRLocked(leader *leadership, id int32) bool {
	return slices.Contains(leader.isr, id) || (p.pending != nil && p.pending.joining == id)
}

// lastFetchMsLocked returns when r last fetched this partition in this leader epoch, or never. An incremental fetch counts although it
// does not list the partition.
func (p *Partition) lastFetchMsLocked(r *remoteReplica) int64 {
	for entry := p.changeEntries; entry != nil; entry = entry.next {
		if entry.changes == r.changes && !entry.rejected.Load() {
			return max(r.fetchMs, entry.changes.lastFetchMs.Load())
		}
	}
	return r.fetchMs
}

// HoldsLease reports whether this leader may assume that it has not been replaced. See DESIGN.md for when that is wrong.
func (p *Partition) HoldsLease() bool {
	leader := p.lead.Load()
	return (leader != nil && leader.unreplicated) || p.topic.set.Alive()
}

// Confirmable reports whether a call of Confirm can be expected to succeed. Below min.insync.replicas, a replica outside the ISR may have
// been elected, so the followers can confirm nothing.
func (p *Partition) Confirmable() bool {
	if p.topic.set.Alive() {
		return true
	}
	leader := p.lead.Load()
	return leader != nil && len(leader.isr) >= leader.minISR && p.servesWithoutSession(leader)
}

// confirmation is a pending call of Confirm. The calls are numbered from 1.
type confirmation struct {
	number int64
	epoch  int32
	done   func(error)
}

// Confirm calls done with nil once it is certain that no leader after the given epoch had committed a record when Confirm was called,
// or with shard.ErrNotLeader when the epoch ends. It does not block, and has no timeout.
//
// Each follower is sent a response that lists the partition, and confirms by fetching it again. No earlier fetch proves anything,
// because it may have been on its way for any length of time.
func (p *Partition) Confirm(epoch int32, done func(error)) {
	p.mu.Lock()
	leader := p.lead.Load()
	if leader == nil || leader.epoch != epoch {
		p.mu.Unlock()
		done(shard.ErrNotLeader)
		return
	}

	number := p.lastConfirmation.Add(1)
	p.confirmations = append(p.confirmations, confirmation{number: number, epoch: epoch, done: done})
	for entry := p.changeEntries; entry != nil; entry = entry.next {
		entry.changes.queue(entry)
	}
	p.mu.Unlock()
	p.settleConfirmations()
}

// probeFollower advances the confirmations after a follower's fetch has read the partition. It returns true if the response
// must be sent now.
func (p *Partition) probeFollower(entry *changeEntry, replica int32) (urgent bool) {
	// If an earlier response has probed the follower, this fetch is its confirmation.
	if entry.confirmed < entry.probed {
		entry.confirmed = entry.probed
		p.mu.Lock()
		if r := findRemote(p.remotes, replica); r != nil {
			r.confirmed = max(r.confirmed, entry.confirmed)
		}
		p.mu.Unlock()
		p.settleConfirmations()
	}

	// One probe covers all calls of Confirm so far.
	last := p.lastConfirmation.Load()
	if entry.probed == last {
		return false
	}
	entry.probed = last
	entry.part.sentWatermark = unknownOffset // makes the response list the partition
	entry.changes.requeue(entry)             // makes the next fetch read it, even if the request does not list it
	return true
}

// settleConfirmations completes the confirmations whose outcome is known.
func (p *Partition) settleConfirmations() {
	if p.lastConfirmation.Load() == 0 {
		return
	}

	var ended, confirmed []confirmation
	p.mu.Lock()
	leader, holdsLease := p.lead.Load(), p.HoldsLease() // under mu, so that it follows every call in the list
	p.confirmations = slices.DeleteFunc(p.confirmations, func(c confirmation) bool {
		hasConfirmed := func(r *remoteReplica) bool { return r.confirmed >= c.number }
		switch {
		case leader == nil || leader.epoch != c.epoch:
			ended = append(ended, c)
		case holdsLease, len(leader.isr) >= leader.minISR && p.allFollowersLocked(leader, hasConfirmed):
			confirmed = append(confirmed, c)
		default:
			return false
		}
		return true
	})
	p.mu.Unlock()

	for _, c := range ended {
		c.done(shard.ErrNotLeader)
	}
	for _, c := range confirmed {
		c.done(nil)
	}
}
