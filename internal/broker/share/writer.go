package share

import (
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// pendingAck is an acknowledgement or a fetch that is waiting for a change to be persisted.
type pendingAck struct {
	change uint64
	to     chan error // capacity 1
}

// ackTimeout is how long a member waits for its acknowledgements to be persisted. After a timeout their outcome is
// unknown.
const ackTimeout = 5 * time.Second

// wallMs returns the wall-clock time used for record timestamps.
func wallMs() int64 { return time.Now().UnixMilli() }

// writeLocked schedules a write of the changes to the coordinator. One write is in flight at a time, and the next one
// includes all changes made in the meantime.
func (p *partition) writeLocked() {
	p.changes = p.leader.changes.Add(1)
	if !p.writing && p.closed == nil {
		p.writing = p.leader.spawn(p.write)
	}
}

// awaitWriteLocked returns a channel that receives the outcome of the last change, or nil if it is already persisted.
func (p *partition) awaitWriteLocked() chan error {
	if p.written == p.changes {
		return nil
	}
	to := make(chan error, 1)
	p.pendingAcks = append(p.pendingAcks, pendingAck{change: p.changes, to: to})
	return to
}

// write sends changes to the coordinator until none are pending.
func (p *partition) write() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.closed == nil && p.written < p.changes {
		written := p.changes // the last change that this write includes
		if p.records.keys != nil || p.records.postpones || p.config().BackoffMs > 0 {
			p.records.forgetOutcomes()
		}
		start, changed := p.records.takeUnwritten()
		req := p.request(p.stateEpoch, start, changed)
		req.Topics[0].Partitions[0].DeliveryCompleteCount = int32(p.records.completed())

		var err error
		p.withoutLock(func() { err = p.store(req) })
		if p.closed != nil {
			break
		}
		if err != nil {
			p.closeLocked(err)
			break
		}

		p.written = written
		p.stored.start = start
		if n := len(changed); n > 0 {
			p.stored.end = max(p.stored.end, changed[n-1].last+1)
		}
		p.records.markPersisted()
		if p.stalled {
			p.stalled = false
			p.wakeLocked(nil)
		}

		rest := p.pendingAcks[:0]
		for _, ack := range p.pendingAcks {
			if ack.change <= written {
				ack.to <- nil
			} else {
				rest = append(rest, ack)
			}
		}
		p.pendingAcks = rest

		p.sendDeadLettersLocked()
	}
	p.writing = false
	p.closeIfIdleLocked()
}

// request returns a request that writes the start offset and the changed ranges. Its DeliveryCompleteCount is unknown.
func (p *partition) request(stateEpoch int32, start int64, changed []offsetRange) *wire.WriteShareGroupStateRequest {
	data := wire.WriteShareGroupStateRequestPartitionData{
		Partition: p.key.number, StateEpoch: stateEpoch, LeaderEpoch: p.epoch, StartOffset: start, DeliveryCompleteCount: unknownCount,
		StateBatches: make([]wire.WriteShareGroupStateRequestStateBatch, len(changed)),
	}
	for i, s := range changed {
		data.StateBatches[i] = wire.WriteShareGroupStateRequestStateBatch{
			FirstOffset: s.first, LastOffset: s.last, DeliveryState: int8(s.state), DeliveryCount: s.count,
		}
	}
	return &wire.WriteShareGroupStateRequest{GroupId: p.key.group, Topics: []wire.WriteShareGroupStateRequestWriteStateData{{
		TopicId: p.key.topic, Partitions: []wire.WriteShareGroupStateRequestPartitionData{data},
	}}}
}

// store retries a write until its outcome is known. After an error the partition must be closed; instead of rolling
// back, the next session reloads the state.
func (p *partition) store(req *wire.WriteShareGroupStateRequest) error {
	// The loop has no backoff, because the Persister retries before it reports an unavailable coordinator. A closed Persister does not,
	// but Leader.Close then ends the loop.
	for {
		resp := p.leader.opts.States.Write(req)
		code := wire.CoordinatorNotAvailable
		if len(resp.Results) == 1 && len(resp.Results[0].Partitions) == 1 {
			code = resp.Results[0].Partitions[0].ErrorCode
		}

		if code == wire.None {
			return nil
		}
		if err := stateError(code); err != wire.CoordinatorNotAvailable {
			return err
		}

		p.mu.Lock()
		reason := p.closed
		p.mu.Unlock()
		if reason != nil {
			return reason
		}
	}
}
