package replica

import (
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
)

// A broker without heartbeat responses cannot tell an outage of the controllers from its own isolation. It keeps serving the partitions
// whose followers still fetch from it, but never concludes from that that it is the leader. See DESIGN.md and models/outage.pml.

// Alive reports whether this broker has a session with the controller.
func (s *Set) Alive() bool { return s.o.Alive == nil || s.o.Alive() }

// serves reports whether the leader role l accepts requests of clients.
func (p *Partition) serves(l *leadership) bool {
	return p.topic.set.Alive() || p.servesWithoutSession(l)
}

// servesWithoutSession implements serves for a broker that is not alive.
func (p *Partition) servesWithoutSession(l *leadership) bool {
	s := p.topic.set
	if s.o.Fenced != nil && s.o.Fenced() {
		return false
	}
	if l.unreplicated {
		return true
	}

	sinceMs := s.monotonicMs() - s.sessionMs()
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.allFollowersLocked(l, func(r *remoteReplica) bool { return p.lastFetchMsLocked(r) > sinceMs })
}

// releaseUnservedWrites rejects the waiting produce requests of a leader that no longer serves clients. If it has been replaced, it may
// not learn of that for a long time, and its producers would look for the new leader only after their request timeout.
func (p *Partition) releaseUnservedWrites() {
	if l := p.lead.Load(); l != nil && !p.serves(l) {
		p.finishProduces(math.MaxInt64, ErrNotLeader)
	}
}

// allFollowersLocked reports whether l is current, its ISR has a follower, and ok holds for every follower in the maximal ISR.
func (p *Partition) allFollowersLocked(l *leadership, ok func(*remoteReplica) bool) bool {
	current := p.lead.Load()
	if current == nil || current.epoch != l.epoch || len(current.isr) < 2 {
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
func (p *Partition) inMaximalISRLocked(l *leadership, id int32) bool {
	return slices.Contains(l.isr, id) || (p.pending != nil && p.pending.joining == id)
}

// lastFetchMsLocked returns when r last fetched this partition in this leader epoch, or never. An incremental fetch counts although it
// does not list the partition.
func (p *Partition) lastFetchMsLocked(r *remoteReplica) int64 {
	for w := p.feedEntries; w != nil; w = w.next {
		if w.feed == r.feed && !w.rejected.Load() {
			return max(r.fetchMs, w.feed.lastFetchMs.Load())
		}
	}
	return r.fetchMs
}

// HoldsLease reports whether this leader may assume that it has not been replaced. See DESIGN.md for when that is wrong.
func (p *Partition) HoldsLease() bool {
	l := p.lead.Load()
	return (l != nil && l.unreplicated) || p.topic.set.Alive()
}

// Confirmable reports whether a call of Confirm can be expected to succeed. Below min.insync.replicas, a replica outside the ISR may have
// been elected, so the followers can confirm nothing.
func (p *Partition) Confirmable() bool {
	if p.topic.set.Alive() {
		return true
	}
	l := p.lead.Load()
	return l != nil && len(l.isr) >= l.minISR && p.servesWithoutSession(l)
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
	l := p.lead.Load()
	if l == nil || l.epoch != epoch {
		p.mu.Unlock()
		done(shard.ErrNotLeader)
		return
	}

	p.confirmations = append(p.confirmations, confirmation{p.lastConfirmation.Add(1), epoch, done})
	for w := p.feedEntries; w != nil; w = w.next {
		w.feed.queue(w)
	}
	p.mu.Unlock()
	p.settleConfirmations()
}

// probeFollower advances the confirmations after a follower's fetch has read the partition. It returns true if the response
// must be sent now.
func (p *Partition) probeFollower(w *feedEntry, replica int32) (urgent bool) {
	// If an earlier response has probed the follower, this fetch is its confirmation.
	if w.confirmed < w.probed {
		w.confirmed = w.probed
		p.mu.Lock()
		if r := find(p.remotes, replica); r != nil {
			r.confirmed = max(r.confirmed, w.confirmed)
		}
		p.mu.Unlock()
		p.settleConfirmations()
	}

	// One probe covers all calls of Confirm so far.
	last := p.lastConfirmation.Load()
	if w.probed == last {
		return false
	}
	w.probed = last
	w.part.sentWatermark = unknownOffset // makes the response list the partition
	w.feed.requeue(w)                    // makes the next fetch read it, even if the request does not list it
	return true
}

// settleConfirmations completes the confirmations whose outcome is known.
func (p *Partition) settleConfirmations() {
	if p.lastConfirmation.Load() == 0 {
		return
	}

	var ended, confirmed []confirmation
	p.mu.Lock()
	l, holdsLease := p.lead.Load(), p.HoldsLease() // under mu, so that it follows every call in the list
	p.confirmations = slices.DeleteFunc(p.confirmations, func(c confirmation) bool {
		hasConfirmed := func(r *remoteReplica) bool { return r.confirmed >= c.number }
		switch {
		case l == nil || l.epoch != c.epoch:
			ended = append(ended, c)
		case holdsLease, len(l.isr) >= l.minISR && p.allFollowersLocked(l, hasConfirmed):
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
