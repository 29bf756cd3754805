package share

import "github.com/brolga-io/brolga/internal/model/wire"

// open starts loading the partition's state in the background.
func (p *partition) open() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed != nil {
		return
	}

	p.mu.Rules = p.checkInvariants
	p.alarmMs = noDeadline
	p.stopWatching = p.source.Watch(p.onLogChanged)
	if !p.leader.spawn(p.load) {
		p.closeLocked(wire.NotLeaderOrFollower)
	}
}

// load reads the state from the coordinator. The request carries the leader epoch, which fences writes from earlier
// leaders.
func (p *partition) load() {
	found, err := p.readState()
	var loaded *records
	if err == nil {
		loaded, err = p.initialRecords(found)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed != nil {
		return
	}
	if err != nil {
		p.closeLocked(err)
		return
	}

	p.records, p.stateEpoch = loaded, found.StateEpoch
	p.stored = storedBounds{start: loaded.startWritten, end: loaded.end}
	p.leader.forgetFailures(p.key, found.StateEpoch, found.StartOffset)
	p.reconfigureLocked()
	p.passDeletedLocked(p.source.Log().StartOffset())

	for _, w := range p.waiters {
		w.wake()
	}
	p.sendDeadLettersLocked()
	p.closeIfIdleLocked()
}

// readState returns the coordinator's state of the partition. Its errors are those of stateError.
func (p *partition) readState() (*wire.ReadShareGroupStateResponsePartitionResult, error) {
	resp := p.leader.opts.States.Read(&wire.ReadShareGroupStateRequest{
		GroupId: p.key.group,
		Topics: []wire.ReadShareGroupStateRequestReadStateData{{
			TopicId:    p.key.topic,
			Partitions: []wire.ReadShareGroupStateRequestPartitionData{{Partition: p.key.number, LeaderEpoch: p.epoch}},
		}},
	})

	if len(resp.Results) != 1 || len(resp.Results[0].Partitions) != 1 {
		return nil, wire.CoordinatorNotAvailable
	}
	found := &resp.Results[0].Partitions[0]
	if found.ErrorCode != wire.None {
		return nil, stateError(found.ErrorCode)
	}
	return found, nil
}

// initialRecords builds the in-flight state from the coordinator's response. If the start offset is not set yet, it is chosen
// and persisted before any record is delivered, because a later leader could choose a different one.
func (p *partition) initialRecords(found *wire.ReadShareGroupStateResponsePartitionResult) (*records, error) {
	if found.StartOffset >= 0 {
		known := make([]offsetRange, len(found.StateBatches))
		for i, b := range found.StateBatches {
			known[i] = offsetRange{first: b.FirstOffset, last: b.LastOffset, state: state(b.DeliveryState), count: b.DeliveryCount}
		}
		return newRecords(found.StartOffset, known), nil
	}

	config := p.config()
	start, err := p.source.OffsetAt(config.Begin(wallMs()), config.CommittedOnly)
	if err != nil {
		return nil, err
	}

	req := p.request(found.StateEpoch, start, nil)
	req.Topics[0].Partitions[0].DeliveryCompleteCount = 0 // allows the lag to be computed
	return newRecords(start, nil), p.store(req)
}

// errStateReset closes a partition whose state was altered. Sessions continue with the new state.
var errStateReset = wire.FencedStateEpoch

// stateError maps a share coordinator's error code to the error for members.
func stateError(code wire.ErrorCode) error {
	switch code {
	case wire.NotCoordinator, wire.CoordinatorNotAvailable, wire.CoordinatorLoadInProgress:
		return wire.CoordinatorNotAvailable
	case wire.FencedLeaderEpoch:
		return wire.NotLeaderOrFollower
	case wire.FencedStateEpoch:
		return errStateReset
	}
	return code
}
