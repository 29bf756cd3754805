package share

import (
	"time"

	"github.com/brolga-io/brolga/internal/wire"
)

// answer waits until a change is known to the coordinator.
type answer struct {
	change uint64
	to     chan error // capacity 1
}

// resultPatience is how long a member waits for its results to be written. Then it does not know
// what became of them.
const resultPatience = 5 * time.Second

// wallMs is the time for records.
func wallMs() int64 { return time.Now().UnixMilli() }

// writeLocked sends what has changed to the coordinator. One write is under way at a time; the next
// takes everything that came meanwhile.
func (p *partition) writeLocked() {
	p.changes++
	if !p.writing && p.closed == nil {
		p.writing = p.l.start(p.write)
	}
}

// answerLocked returns a channel that gets the outcome of the last change; nil if the coordinator
// knows it.
func (p *partition) answerLocked() chan error {
	if p.written == p.changes {
		return nil
	}
	to := make(chan error, 1)
	p.answers = append(p.answers, answer{p.changes, to})
	return to
}

// write sends changes until there are no more.
func (p *partition) write() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.closed == nil && p.written < p.changes {
		written := p.changes
		start, changed := p.r.takeUnwritten()
		req := p.request(p.stateEpoch, start, changed)
		req.Topics[0].Partitions[0].DeliveryCompleteCount = int32(p.r.finished())
		var err error
		p.unlocked(func() { err = p.store(req) })
		if p.closed != nil {
			break
		}
		if err != nil {
			p.closeLocked(err)
			break
		}
		p.written = written
		p.r.wrote()
		rest := p.answers[:0]
		for _, a := range p.answers {
			if a.change <= written {
				a.to <- nil
			} else {
				rest = append(rest, a)
			}
		}
		p.answers = rest
		p.sendDeadLettersLocked()
	}
	p.writing = false
	p.restLocked()
}

func (p *partition) request(stateEpoch int32, start int64, changed []stretch) *wire.WriteShareGroupStateRequest {
	data := wire.WriteShareGroupStateRequestPartitionData{
		Partition: p.key.number, StateEpoch: stateEpoch, LeaderEpoch: p.epoch, StartOffset: start, DeliveryCompleteCount: -1,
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

// store writes until the outcome is known. An error means that the partition is over: nothing is taken
// back, but the state is read again.
func (p *partition) store(req *wire.WriteShareGroupStateRequest) error {
	for {
		resp := p.l.o.States.Write(req)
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
		over := p.closed
		p.mu.Unlock()
		if over != nil {
			return over
		}
	}
}
