package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// fenceExpired fences a broker whose session has expired, unless a queued heartbeat renews it
// first.
func (m *machine) fenceExpired(id int32, s *session) {
	if s.fencing {
		return // the operation in progress checks the session before each batch
	}

	s.fencing = true
	m.runBatched(func(d *decision) bool {
		// The session may have been replaced by that of a new incarnation.
		s.fencing = d.sessions[id] == s && d.fenceIfExpired(id, s)
		return s.fencing
	})
}

// fenceIfExpired adds the next batch of records for fencing the broker, if its session is still expired.
func (d *decision) fenceIfExpired(id int32, sess *session) (more bool) {
	broker := d.image.Broker(id)
	switch {
	case sess.alive(d.sessionNow()):
		sess.leavingUntilMs = 0 // the broker may lead the partitions of earlier batches again
		return false
	case broker == nil || broker.Epoch != sess.epoch || broker.Fenced:
		sess.deadlineMs = 0 // there is nothing to fence, and checkSessions skips a session without a deadline
		return false
	}

	if d.fence(broker) {
		return true
	}
	d.Log.Warn("Fencing broker because its session expired", "broker", id, "epoch", sess.epoch)
	return false
}

// fence removes the broker from all leaderships and ISRs and then fences it. The fencing record comes last, so that if
// the operation is interrupted, the next controller sees an unfenced broker and repeats it.
func (d *decision) fence(b *metadata.Broker) (more bool) {
	if d.removeBroker(b.ID, true, everyPartition) {
		return true
	}
	d.add(&wire.BrokerRegistrationChangeRecord{BrokerId: b.ID, BrokerEpoch: b.Epoch, Fenced: 1})
	return false
}

// continueFencing finishes fencing a broker that requested it and has too many partitions for one batch.
func (m *machine) continueFencing(id int32, epoch int64) {
	m.runBatched(func(d *decision) bool {
		b := d.image.Broker(id)
		return b != nil && b.Epoch == epoch && !b.Fenced && d.fence(b)
	})
}

// continueShutdown moves the remaining leaderships off a broker in controlled shutdown.
func (m *machine) continueShutdown(id int32, epoch int64) {
	m.runBatched(func(d *decision) bool {
		b := d.image.Broker(id)
		return b != nil && b.Epoch == epoch && !b.Active() && d.removeBroker(id, true, everyPartition)
	})
}

// continueElections elects an unfenced broker for the remaining partitions that it may lead.
func (m *machine) continueElections(id int32, epoch int64) {
	m.runBatched(func(d *decision) bool {
		b := d.image.Broker(id)
		return b != nil && b.Epoch == epoch && b.Active() && d.electForLeaderless(id)
	})
}

// electLeaderless elects leaders for partitions that could have one but have none: an earlier
// controller may have been interrupted, or the topic now allows unclean elections.
func (d *decision) electLeaderless() (more bool) {
	d.forgetUncleanElections()
	return d.changePartitions(func(p *metadata.Partition) bool {
		return p.Leader == metadata.NoLeader && slices.ContainsFunc(p.Replicas, d.active)
	}, func(*partitionChange) {}) // an empty change still holds an election
}

// active reports whether the broker is registered, unfenced and not in controlled shutdown.
func (d *decision) active(id int32) bool {
	b := d.image.Broker(id)
	return b != nil && b.Active()
}
