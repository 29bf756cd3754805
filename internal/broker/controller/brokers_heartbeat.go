package controller

import (
	"errors"
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// BrokerHeartbeat renews a broker's session and moves the broker between its states: fenced,
// unfenced, shutting down (KIP-631).
func (c *Controller) BrokerHeartbeat(caller Caller, req *wire.BrokerHeartbeatRequest) (*wire.BrokerHeartbeatResponse, error) {
	resp, err := decide(c, func(d *decision) (*wire.BrokerHeartbeatResponse, error) {
		b, apiErr := d.brokerAtEpoch(req.BrokerId, req.BrokerEpoch)
		if apiErr != nil {
			return &wire.BrokerHeartbeatResponse{ErrorCode: apiErr.code, IsFenced: true}, nil
		}

		d.session(b).local = caller.InProcess
		return d.heartbeat(b, req), nil
	})

	// A Controller from Rejecting has no machine.
	if errors.Is(err, wire.RequestTimedOut) && c.machine != nil {
		c.machine.Metrics.TimedOutHeartbeats.Inc()
	}
	return resp, err
}

// brokerAtEpoch returns the broker if epoch is its current broker epoch. This rejects requests from a previous incarnation.
func (d *decision) brokerAtEpoch(id int32, epoch int64) (*metadata.Broker, *apiError) {
	b := d.image.Broker(id)
	if b == nil {
		return nil, reject(wire.StaleBrokerEpoch, "No broker registration found for broker id %d", id)
	}
	if b.Epoch != epoch {
		return nil, reject(wire.StaleBrokerEpoch, "Expected broker epoch %d, but got broker epoch %d", b.Epoch, epoch)
	}
	return b, nil
}

// brokerState is a broker's state in the heartbeat state machine (Kafka's BrokerControlState).
type brokerState int8

const (
	fenced brokerState = iota
	unfenced
	shuttingDown
	// shutdownNow means that the broker is permanently fenced and its process may exit.
	shutdownNow
)

func stateOf(b *metadata.Broker) brokerState {
	switch {
	case b.Fenced:
		return fenced
	case b.InControlledShutdown:
		return shuttingDown
	}
	return unfenced
}

// heartbeat renews the broker's session, and adds the records for its new state and for the directories that it reports.
func (d *decision) heartbeat(broker *metadata.Broker, req *wire.BrokerHeartbeatRequest) *wire.BrokerHeartbeatResponse {
	sess := d.session(broker)
	sess.metadataOffset = req.CurrentMetadataOffset
	next := d.nextState(broker, sess, req)
	d.renewSession(broker.ID, sess)

	switch {
	case next != stateOf(broker):
		next = d.enterState(broker, sess, next)
	case d.recordsDirectories():
		// Skipped during a state change, which modifies the same partitions. The next heartbeat reports the failed
		// directories again.
		d.failDirectories(broker, req.OfflineLogDirs)
	}

	if metadata.CordonedDirsSupported(d.image.Feature(metadata.MetadataVersion)) {
		d.recordCordoned(broker, req.CordonedLogDirs)
	}

	return &wire.BrokerHeartbeatResponse{
		IsCaughtUp:     d.hasReplayedFencing(broker, req),
		IsFenced:       next == fenced || next == shutdownNow,
		ShouldShutDown: next == shutdownNow,
	}
}

// hasReplayedFencing reports whether the broker has replayed the record that fenced it. Until then it could mistake old
// leaderships for current ones.
func (d *decision) hasReplayedFencing(b *metadata.Broker, req *wire.BrokerHeartbeatRequest) bool {
	return req.CurrentMetadataOffset >= d.fencedAt[b.ID]
}

// nextState returns the state that the broker should enter after this heartbeat. It also records the progress of a controlled shutdown
// in the session.
func (d *decision) nextState(broker *metadata.Broker, sess *session, req *wire.BrokerHeartbeatRequest) brokerState {
	switch state := stateOf(broker); state {
	case fenced:
		switch {
		case req.WantShutDown:
			return shutdownNow
		// An incarnation that has shut down is never unfenced; the broker must register again.
		case !req.WantFence && !broker.InControlledShutdown && d.hasReplayedFencing(broker, req):
			return unfenced
		}
		return fenced
	case unfenced:
		switch {
		case req.WantFence && req.WantShutDown:
			return shutdownNow
		case req.WantFence:
			return fenced
		case req.WantShutDown && d.awaitOtherShutdowns(sess):
			return unfenced
		case req.WantShutDown && d.leads(broker.ID):
			return shuttingDown
		case req.WantShutDown:
			return shutdownNow
		}
		return unfenced
	default: // shuttingDown
		if d.leads(broker.ID) {
			return shuttingDown
		}

		// The offset is unset if moving the leaderships took several batches. The last of them is in the log by now.
		if sess.shutdownOffset < 0 {
			sess.shutdownOffset = d.end - 1
		}

		// Wait until every active broker has seen that this one is no longer a leader.
		if sess.shutdownOffset <= d.lowestActiveOffset() {
			return shutdownNow
		}
		return shuttingDown
	}
}

// awaitOtherShutdowns records a broker's shutdown request and reports whether to wait for other brokers that may be
// shutting down too. Brokers that stop together leave the ISRs in one step, so that all of them remain eligible leaders
// regardless of the restart order.
func (d *decision) awaitOtherShutdowns(s *session) bool {
	if s.shutdownRequestedMs == 0 {
		s.shutdownRequestedMs = d.sessionNow()
	}

	if d.sessionNow()-s.shutdownRequestedMs >= d.SharedShutdownMs {
		return false
	}

	for b := range d.image.Brokers() {
		if b.Active() && !d.wantsShutdown(b.ID) {
			return true
		}
	}
	return false
}

// wantsShutdown reports whether the broker has requested a controlled shutdown.
func (d *decision) wantsShutdown(id int32) bool {
	b, s := d.image.Broker(id), d.sessions[id]
	return b != nil && s != nil && s.epoch == b.Epoch && s.shutdownRequestedMs > 0
}

// enterState adds the records for the transition to next and returns the resulting state. This is the old state if the
// broker has so many partitions that fencing continues in later batches.
func (d *decision) enterState(broker *metadata.Broker, sess *session, next brokerState) brokerState {
	switch next {
	case unfenced:
		// In this record, Fenced is 1 to fence the broker, -1 to unfence it and 0 for no change.
		d.add(&wire.BrokerRegistrationChangeRecord{BrokerId: broker.ID, BrokerEpoch: broker.Epoch, Fenced: -1})
		if d.electForLeaderless(broker.ID) {
			d.continueElections(broker.ID, broker.Epoch)
		}
	case shuttingDown:
		d.add(&wire.BrokerRegistrationChangeRecord{BrokerId: broker.ID, BrokerEpoch: broker.Epoch, InControlledShutdown: 1})
		sess.shutdownOffset = -1
		if d.removeBroker(broker.ID, true, everyPartition) {
			d.continueShutdown(broker.ID, broker.Epoch)
		} else {
			sess.shutdownOffset = d.end + int64(len(d.records)) - 1
		}
	case shutdownNow, fenced:
		if !broker.Fenced && d.fence(broker) {
			d.continueFencing(broker.ID, broker.Epoch)
			return stateOf(broker)
		}
		if next == shutdownNow {
			sess.deadlineMs = 0 // a restarted broker may register without waiting for the session to expire
		}
	}

	d.Log.Info("Broker state changed", "broker", broker.ID, "epoch", broker.Epoch,
		"fenced", next == fenced || next == shutdownNow, "shuttingDown", next == shuttingDown || next == shutdownNow)
	return next
}

// failDirectories removes the replicas in the broker's failed directories from the ISRs and leaderships, and then removes the
// directories from its registration (KIP-858).
func (d *decision) failDirectories(broker *metadata.Broker, offline []wire.UUID) {
	online := slices.DeleteFunc(slices.Clone(broker.LogDirs), func(dir wire.UUID) bool { return slices.Contains(offline, dir) })
	if len(online) == len(broker.LogDirs) {
		return
	}

	more := d.removeBroker(broker.ID, true, func(p *metadata.Partition) bool {
		dir := p.Directory(broker.ID)
		return slices.Contains(broker.LogDirs, dir) && !slices.Contains(online, dir)
	})
	if more {
		return // the remaining partitions are handled on the next heartbeat
	}

	// An empty list in the record would mean no change. A broker with no online directories shuts itself down.
	if len(online) > 0 {
		d.add(&wire.BrokerRegistrationChangeRecord{BrokerId: broker.ID, BrokerEpoch: broker.Epoch, LogDirs: online})
	}
	d.Log.Warn("Broker reported offline log directories", "broker", broker.ID, "epoch", broker.Epoch, "onlineDirs", len(online))
}

// recordCordoned records which directories are cordoned and accept no new replicas. cordoned is nil if the broker has
// not loaded its configuration yet.
func (d *decision) recordCordoned(b *metadata.Broker, cordoned []wire.UUID) {
	if cordoned == nil || slices.Equal(cordoned, b.CordonedLogDirs) {
		return
	}
	d.add(&wire.BrokerRegistrationChangeRecord{
		BrokerId: b.ID, BrokerEpoch: b.Epoch, CordonedLogDirs: slices.Clone(cordoned),
	})
}
