package load

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/history"
)

const (
	tick = 20 * time.Millisecond
	// maxInFlight is the maximum number of records in flight per producer.
	maxInFlight = 3000
	// flushTimeout is how long a producer waits for outstanding responses when it stops.
	flushTimeout = 20 * time.Second
)

// producer is a producer with its own name in the history.
type producer struct {
	l        *Load
	name     string
	client   *kgo.Client
	dead     context.Context // canceled when the client fails permanently
	die      context.CancelFunc
	sequence int
	weak     bool // acks=1, so an acknowledgement does not guarantee durability
}

// newProducer returns a producer of the given kind: idempotent, plain (acks=all without idempotence) or weak (acks=1).
func (l *Load) newProducer(kind string) *producer {
	p := &producer{l: l, name: fmt.Sprint(kind, l.names.Add(1)), weak: kind == "weak"}
	p.dead, p.die = context.WithCancel(l.halt)
	opts := []kgo.Opt{
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(5 * time.Millisecond), kgo.UnknownTopicRetries(-1),
		kgo.MaxBufferedRecords(maxInFlight), kgo.ProduceRequestTimeout(5 * time.Second), kgo.StopProducerOnDataLossDetected(),
	}
	switch kind {
	case "plain":
		opts = append(opts, kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(1))
	case "weak":
		opts = append(opts, kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(1), kgo.RequiredAcks(kgo.LeaderAck()))
	}
	p.client = l.client(opts...)
	return p
}

// runProducer produces records at the given rate, round-robin across partitions.
func (l *Load) runProducer(kind string, rate int) {
	for l.halt.Err() == nil {
		p := l.newProducer(kind)
		for pause(p.dead, tick) {
			for range max(1, rate*int(tick/time.Millisecond)/1000) {
				p.send(int32(p.sequence) % l.Partitions)
			}
		}
		p.close()
	}
}

// close waits for outstanding responses. Records that get no response have an unknown outcome.
func (p *producer) close() {
	ctx, cancel := context.WithTimeout(context.Background(), flushTimeout)
	defer cancel()
	p.client.Flush(ctx)
	p.client.Close()
	p.die()
}

func (p *producer) send(partition int32) {
	value := fmt.Sprintf("%s/%d/%d", p.name, partition, p.sequence)
	p.sequence++
	complete := p.l.invoke(p.name, partition, value, !p.weak)
	// Stopping the producer must not cancel in-flight records, because their outcome would then be unknown.
	p.client.Produce(context.Background(), &kgo.Record{Topic: p.l.Topic, Partition: partition, Value: []byte(value)},
		func(r *kgo.Record, err error) {
			if err != nil {
				complete(history.Unknown, 0)
				p.die()
				return
			}
			complete(history.OK, r.Offset)
		})
}

// invoke records that a value is being sent and returns a function that records the outcome. If promise is false, the
// outcome remains unknown.
func (l *Load) invoke(producer string, partition int32, value string, promise bool) func(history.Outcome, int64) {
	var index int
	l.H.Record(func(h *history.History) {
		index = len(h.Produces)
		h.Produces = append(h.Produces, history.Produce{
			Partition: l.partitionOf(partition), Producer: producer, Value: value, Invoked: l.now(), MayResend: l.Library == Librdkafka,
		})
	})
	if !promise {
		return func(history.Outcome, int64) {}
	}
	l.sent.Add(1)
	return func(outcome history.Outcome, offset int64) {
		if outcome == history.OK {
			l.ok.Add(1)
		}
		l.H.Record(func(h *history.History) {
			one := &h.Produces[index]
			one.Outcome, one.Offset, one.Ended = outcome, offset, l.now()
		})
	}
}
