package simulator

import (
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/history"
)

// producer sends unique values to one partition. An idempotent producer has up to five batches
// in flight and retries them in order. Others send each batch once.
type producer struct {
	client
	c          *clients
	topic      string
	number     int32
	idempotent bool
	all        bool // acks=all

	name     string // name in the history; changes with the producer ID
	topicID  wire.UUID
	pid      int64
	sequence int32
	queue    []*sentBatch // batches without a final outcome, oldest first
	retrying bool         // send one at a time until the queue is empty
	waiting  bool         // backing off before the next attempt
	keys     int          // number of distinct keys, 0 for records without keys
}

// sentBatch is a batch, with the indexes of its records in the history.
type sentBatch struct {
	durable  bool // see produced
	b        []byte
	first, n int
	inFlight bool
	tries    int
	giveUp   time.Duration
}

const maxInFlight = 5

// Timeouts for the response to a batch, and for all attempts together.
const (
	produceWait = 700 * time.Millisecond
	produceTry  = 6 * time.Second
)

func (c *clients) addProducer(topic string, number int32, idempotent, all bool, keys int) {
	p := &producer{client: c.client(), c: c, topic: topic, number: number, idempotent: idempotent, all: all, keys: keys}
	p.rename()
	c.producers = append(c.producers, p)
	p.refresh(p.tick)
}

// rename switches to a new producer ID.
func (p *producer) rename() {
	p.pid, p.sequence = p.c.nextPID, 0
	p.c.nextPID++
	kind := "plain"
	if p.idempotent {
		kind = history.Idempotent
	}
	p.name = fmt.Sprintf("%s %d", kind, p.pid)
}

// tick periodically sends a batch.
func (p *producer) tick() {
	limit := 1
	if p.idempotent {
		limit = maxInFlight
	}
	if !p.w.stopped && len(p.queue) < limit && !p.retrying {
		p.nextBatch()
	}
	p.pump()
	p.w.after(p.pause(5*time.Millisecond, p.w.run.interval()), nil, "produce", p.tick)
}

// nextBatch creates the next batch.
func (p *producer) nextBatch() {
	t, mp := p.partition(p.topic, p.number)
	if mp == nil {
		p.refresh(func() {})
		return
	}
	if t.ID != p.topicID {
		if len(p.queue) > 0 {
			return // batches in flight belong to the deleted topic
		}
		p.topicID = t.ID
		p.rename()
	}
	o := batch.NoProducer()
	if p.idempotent {
		o.ProducerID, o.ProducerEpoch, o.BaseSequence = p.pid, 0, p.sequence
	}
	builder := batch.NewBuilder(o)
	s := &sentBatch{n: 1 + p.rng.IntN(3), first: len(p.w.seen.h.Produces), giveUp: p.w.now() + produceTry}
	for range s.n {
		value := fmt.Sprintf("v%d", p.c.nextValue)
		p.c.nextValue++
		key := p.w.orderKey(value)
		if p.keys > 0 {
			key = fmt.Appendf(nil, "k%d", p.rng.IntN(p.keys))
			p.c.keys[value] = string(key)
		}
		builder.Append(time.Now().UnixMilli(), key, []byte(value))
		p.w.seen.h.Produces = append(p.w.seen.h.Produces, history.Produce{Partition: p.w.seen.at(p.topic, p.topicID, p.number),
			Producer: p.name, Value: value, Invoked: p.w.now()})
	}
	p.sequence += int32(s.n)
	s.b = builder.Build(nil)
	p.queue = append(p.queue, s)
}

// pump sends queued batches, up to the in-flight limit.
func (p *producer) pump() {
	if p.waiting {
		return
	}
	for i, s := range p.queue {
		if s.inFlight || (p.retrying && i > 0) {
			continue
		}
		if s.tries > 0 && (p.w.now() > s.giveUp || !p.idempotent) {
			p.giveUp()
			return
		}
		p.send(s)
	}
}

// giveUp abandons all pending batches, leaving their outcome unknown.
func (p *producer) giveUp() {
	p.queue, p.retrying = nil, false
	p.rename()
}

func (p *producer) send(s *sentBatch) {
	_, mp := p.partition(p.topic, p.number)
	to := p.anyNode()
	if mp != nil && mp.Leader > 0 {
		to = mp.Leader
	}
	s.inFlight = true
	s.tries++
	req := &produceRequest{topic: p.topicID, number: p.number, batch: s.b, all: p.all, waitMs: produceWait.Milliseconds()}
	p.w.request(p.id, nil, to, "produce", produceWait+300*time.Millisecond,
		func(node *process, reply func(any)) { node.serveProduce(req, reply) },
		func(response any, err error) {
			s.inFlight = false
			got, ok := response.(produced)
			if !ok {
				got.code = wire.RequestTimedOut
			}
			p.handleResponse(s, got)
		})
}

func (p *producer) handleResponse(s *sentBatch, got produced) {
	place := -1
	for i, q := range p.queue {
		if q == s {
			place = i
		}
	}
	if place < 0 {
		return // the batch was abandoned
	}
	switch {
	case got.code == wire.None:
		p.w.note("acked %s at %d", p.w.seen.h.Produces[s.first].Value, got.offset)
		s.durable = got.durable
		p.record(s, history.OK, got.offset)
	case !p.idempotent && got.code == wire.NotEnoughReplicas && s.tries == 1:
		p.record(s, history.Failed, -1)
	case !p.idempotent:
		p.giveUp()
	default:
		p.retrying = true
		p.retry(s.tries)
		return
	}
	if got.code != wire.None {
		p.refresh(func() {})
	}
	p.pump()
}

// retry looks up the leader and retries after a while.
func (p *producer) retry(tries int) {
	if p.waiting {
		return
	}
	p.waiting = true
	p.refresh(func() {
		p.w.after(p.pause(10*time.Millisecond, time.Duration(min(tries, 10))*40*time.Millisecond), nil, "try again", func() {
			p.waiting = false
			p.pump()
		})
	})
}

// record records the outcome of a batch. With acks=1, only a leader without a session guarantees durability.
func (p *producer) record(s *sentBatch, outcome history.Outcome, offset int64) {
	for i := range s.n {
		r := &p.w.seen.h.Produces[s.first+i]
		r.Ended = p.w.now()
		if outcome == history.OK && (p.all || s.durable) {
			r.Outcome, r.Offset = outcome, offset+int64(i)
		}
	}
	for i, q := range p.queue {
		if q == s {
			p.queue = append(p.queue[:i:i], p.queue[i+1:]...)
			break
		}
	}
	if len(p.queue) == 0 {
		p.retrying = false
	}
}
