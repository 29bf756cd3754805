package tiering

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// maxUpdates is the number of pointer updates in one request.
const maxUpdates = 1000

// noObjects is the oldest generation of an update that references no new object.
const noObjects = -1

// errConflict means that another update or an election came first. The work is repeated from the newer metadata.
var errConflict = errors.New("the manifest pointer or the leader has changed")

// update is a proposal to replace a manifest pointer.
type update struct {
	part *partition
	wire.RemoteLogUpdate
	repairs bool // the update removes damage from the remote log
	// done is called once with Manager.mu held. Unless its argument is nil, the outcome may be unknown.
	done func(error)
}

// replaceWith returns the update that replaces the pointer of v. generation is that of the oldest new object.
func (v *partitionView) replaceWith(next metadata.RemoteLog, generation int32) *update {
	next.Version = v.remote.Version // the controller compares it with the current version, and assigns the next
	return &update{part: v.part, RemoteLogUpdate: wire.RemoteLogUpdate{
		Log: next.Record(v.part.key), LeaderEpoch: v.epoch, OldestGeneration: generation,
	}}
}

// submitLocked queues an update for the sender. A partition has at most one outstanding update.
func (m *Manager) submitLocked(u *update, done func(error)) {
	if u.part.updating {
		done(errConflict)
		return
	}

	u.part.updating, u.done = true, done
	m.updates = append(m.updates, u)
	if !m.sending {
		m.sending = true
		m.startLocked(m.sendUpdates)
	}
}

// sendUpdates sends the queued updates, one request at a time. Updates that arrive meanwhile form the next request.
func (m *Manager) sendUpdates() {
	for batch := m.nextBatch(); len(batch) > 0; batch = m.nextBatch() {
		req := &wire.UpdateRemoteLogsRequest{BrokerId: m.o.BrokerID, BrokerEpoch: m.o.BrokerEpoch()}
		for _, u := range batch {
			req.Updates = append(req.Updates, u.RemoteLogUpdate)
		}

		resp, err := m.o.Controller.UpdateRemoteLogs(req)
		switch {
		case err != nil:
		case resp.ErrorCode != wire.None:
			err = resp.ErrorCode
		case len(resp.Results) != len(batch):
			err = fmt.Errorf("the response has %d results for %d updates", len(resp.Results), len(batch))
		}
		m.complete(batch, resp, err)
	}
}

// nextBatch takes the updates for one request. If it returns none, it has marked the sender as stopped.
func (m *Manager) nextBatch() []*update {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := min(len(m.updates), maxUpdates)
	if n == 0 || m.ctx.Err() != nil {
		m.updates, m.sending = nil, false
		return nil
	}
	batch := m.updates[:n:n]
	m.updates = m.updates[n:]
	return batch
}

// complete reports the outcome of each update of a request. resp is valid if failure is nil.
func (m *Manager) complete(batch []*update, resp *wire.UpdateRemoteLogsResponse, failure error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i, proposal := range batch {
		err := failure
		if err == nil {
			err = resultError(resp.Results[i])
		}

		proposal.part.updating = false
		if err == nil {
			// The image may have the update already. If not, the partition is left alone until it has.
			proposal.part.replaced = proposal.Log.Version
			proposal.part.replaced = m.stillReplacedLocked(proposal.part)
			m.enqueueLocked(proposal.part)
			if proposal.repairs {
				proposal.part.clearFailures()
			}
		} else {
			err = fmt.Errorf("failed to update the manifest pointer: %w", err)
		}
		proposal.done(err)
	}

	m.notifyLocked()
	m.scheduleScanLocked()
}

// resultError converts the controller's result for one update.
func resultError(code wire.ErrorCode) error {
	switch code {
	case wire.None:
		return nil
	case wire.InvalidUpdateVersion, wire.FencedLeaderEpoch, wire.InvalidConfig, wire.UnknownTopicId:
		// INVALID_CONFIG means that the topic is no longer tiered, and UNKNOWN_TOPIC_ID that it has been deleted.
		return errConflict
	}
	return code
}
