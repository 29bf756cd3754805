package share

import (
	"errors"

	"github.com/brolga-io/brolga/internal/wire"
)

// open reads the partition's state, on a goroutine.
func (p *partition) open() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed != nil {
		return
	}
	p.alarm = noDeadline
	p.stop = p.source.Watch(p.moved)
	if !p.l.start(p.load) {
		p.closeLocked(wire.NotLeaderOrFollower)
	}
}

// load asks the coordinator for the state. The question carries the leader epoch, so that no earlier
// leader can write any more.
func (p *partition) load() {
	found, err := p.read()
	var r *records
	if err == nil {
		r, err = p.begin(found)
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
	p.r, p.stateEpoch = r, found.StateEpoch
	for _, w := range p.waiting {
		w.wake()
	}
	p.sendDeadLettersLocked()
	p.restLocked()
}

func (p *partition) read() (*wire.ReadShareGroupStateResponsePartitionResult, error) {
	resp := p.l.o.States.Read(&wire.ReadShareGroupStateRequest{GroupId: p.key.group, Topics: []wire.ReadShareGroupStateRequestReadStateData{{
		TopicId: p.key.topic, Partitions: []wire.ReadShareGroupStateRequestPartitionData{{Partition: p.key.number, LeaderEpoch: p.epoch}},
	}}})
	if len(resp.Results) != 1 || len(resp.Results[0].Partitions) != 1 {
		return nil, wire.CoordinatorNotAvailable
	}
	found := &resp.Results[0].Partitions[0]
	if found.ErrorCode != wire.None {
		return nil, stateError(found.ErrorCode)
	}
	return found, nil
}

// begin makes the records' states from what the coordinator knows. If nobody has decided yet where
// the group begins, that is decided and written before anybody gets a record: the next leader could
// decide otherwise.
func (p *partition) begin(found *wire.ReadShareGroupStateResponsePartitionResult) (*records, error) {
	if found.StartOffset >= 0 {
		known := make([]stretch, len(found.StateBatches))
		for i, b := range found.StateBatches {
			known[i] = stretch{first: b.FirstOffset, last: b.LastOffset, state: state(b.DeliveryState), count: b.DeliveryCount}
		}
		return newRecords(found.StartOffset, known), nil
	}
	config := p.config()
	start, err := p.source.OffsetAt(config.Begin(wallMs()), config.CommittedOnly)
	if err != nil {
		return nil, err
	}
	req := p.request(found.StateEpoch, start, nil)
	req.Topics[0].Partitions[0].DeliveryCompleteCount = 0 // so that the lag is known
	return newRecords(start, nil), p.store(req)
}

// check closes the partition if its state epoch is over. (Deleting and altering offsets raise it.)
func (p *partition) check() {
	found, err := p.read()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.checking = false
	switch {
	case p.closed != nil:
	case err != nil && !errors.Is(err, wire.CoordinatorNotAvailable):
		p.closeLocked(err)
	case err == nil && found.StateEpoch != p.stateEpoch:
		p.closeLocked(errStateOver)
	default:
		for _, w := range p.waiting {
			w.wake()
		}
	}
}

// errStateOver closes a partition whose state was altered; sessions go on with the new one.
var errStateOver = wire.FencedStateEpoch

// stateError turns a share coordinator's code into the one for members.
func stateError(code wire.ErrorCode) error {
	switch code {
	case wire.NotCoordinator, wire.CoordinatorNotAvailable, wire.CoordinatorLoadInProgress:
		return wire.CoordinatorNotAvailable
	case wire.FencedLeaderEpoch:
		return wire.NotLeaderOrFollower
	case wire.FencedStateEpoch:
		return errStateOver
	}
	return code
}
