package httpproxy

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// anyPartition is the partition of a record whose key selects it.
	anyPartition = -1
	// batchBytes is the size limit of a batch, which fits the default of max.message.bytes.
	batchBytes = 1_000_000
	// maxProducerTopics limits the topics that one producer keeps the state of.
	maxProducerTopics = 64
)

// producer is an idempotent producer that one request at a time uses. Requests that shared one would share batches, which a broker
// accepts or rejects as a whole, and connections, on which a broker answers in order.
type producer struct {
	*kgo.Client
	topics map[string]topicShape
	used   time.Time
}

// topicShape is what a producer does not expect to change.
type topicShape struct {
	id         [16]byte
	partitions int
}

// accepts reports whether the producer can write to a topic without stale metadata, and records that it does.
func (p *producer) accepts(t *topic) bool {
	shape := topicShape{t.id, len(t.partitions)}
	if known, ok := p.topics[t.name]; ok {
		return known == shape
	}
	p.topics[t.name] = shape
	return len(p.topics) <= maxProducerTopics
}

// takeProducer returns a producer that nobody else uses.
func (ss *session) takeProducer(t *topic, maxBatch int) (*producer, error) {
	if maxBatch == batchBytes {
		if p := ss.takeIdleProducer(); p != nil {
			if p.accepts(t) {
				return p, nil
			}
			p.Close()
		}
	}
	client, err := ss.s.newClient(ss.caller, kgo.RequiredAcks(kgo.AllISRAcks()), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ManualFlushing(), kgo.MaxBufferedRecords(maxRecords), kgo.ProducerBatchMaxBytes(int32(maxBatch)),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		return nil, err
	}
	return &producer{Client: client, topics: map[string]topicShape{t.name: {t.id, len(t.partitions)}}}, nil
}

func (ss *session) takeIdleProducer() (p *producer) {
	ss.s.mu.Lock()
	defer ss.s.mu.Unlock()
	if n := len(ss.producers); n > 0 {
		p = ss.producers[n-1]
		ss.producers = slices.Delete(ss.producers, n-1, n)
	}
	return p
}

// keepProducer keeps a producer for the next request. The more sessions there are, the fewer each may keep.
func (ss *session) keepProducer(p *producer) {
	ss.s.mu.Lock()
	defer ss.s.mu.Unlock()
	if len(ss.producers) > maxProducers/max(len(ss.s.sessions), 1) {
		go p.Close()
		return
	}
	p.used = time.Now()
	ss.producers = append(ss.producers, p)
}

// partition completes the records as the Java producer would: keys are hashed with murmur2, and records without one stay together.
func (t *topic) partition(records []*kgo.Record) {
	hash := kgo.StickyKeyPartitioner(nil).ForTopic(t.name)
	sticky := rand.Int32N(int32(len(t.partitions)))
	for range t.partitions {
		if t.leader(sticky) >= 0 {
			break
		}
		sticky = (sticky + 1) % int32(len(t.partitions))
	}
	for _, r := range records {
		r.Topic = t.name
		switch {
		case r.Partition != anyPartition:
		case r.Key == nil:
			r.Partition = sticky
		default:
			r.Partition = int32(hash.Partition(r, len(t.partitions)))
		}
	}
}

// produce writes records, and sets the partition and the offset of those that are not in failed. After an error, it has sent nothing.
func (c *call) produce(name string, records []*kgo.Record) (failed map[*kgo.Record]*apiError, _ error) {
	t, err := c.session.topicToWrite(name)
	if err != nil {
		return nil, err
	}
	maxBatch := batchBytes
	for _, r := range records {
		if r.Partition != anyPartition && !t.has(r.Partition) {
			if t, err = c.session.topicWith(name, r.Partition); err != nil {
				return nil, err
			}
		}
		const overhead = 1024
		maxBatch = max(maxBatch, sizeOf(r)+10*len(r.Headers)+overhead) // the topic may allow larger records
	}
	t.partition(records)
	releaseTopic, err := c.topicProducers.take(c.r.Context(), name+" "+c.User, 1)
	if err != nil {
		return nil, err
	}
	defer releaseTopic()
	release, err := c.producers.take(c.r.Context(), c.User, 1)
	if err != nil {
		return nil, err
	}
	defer release()
	p, err := c.session.takeProducer(t, maxBatch)
	if err != nil {
		return nil, err
	}
	failed, closed := c.deliver(p, records)
	if len(failed) == 0 && !closed && maxBatch == batchBytes {
		c.session.keepProducer(p)
	} else if !closed {
		p.Close() // nothing of a failure may affect the next request
	}
	c.counts.produced.Add(int64(len(records) - len(failed)))
	c.counts.produceFailures.Add(int64(len(failed)))
	return failed, nil
}

// deliver waits for the result of every record. It closes the producer if that takes too long: the library's own timeout
// counts from the timestamp of a record, and does not apply to a request that has been sent.
func (s *Server) deliver(p *producer, records []*kgo.Record) (failed map[*kgo.Record]*apiError, closed bool) {
	failed = map[*kgo.Record]*apiError{}
	var pending sync.WaitGroup
	pending.Add(len(records))
	promise := func(r *kgo.Record, err error) { // the calls are serial
		if err != nil {
			failed[r] = produceError(err)
		}
		pending.Done()
	}
	for _, r := range records {
		p.Produce(context.Background(), r, promise)
	}
	ctx, cancel := context.WithTimeout(s.ctx, s.timing.delivery)
	defer cancel()
	if closed = p.Flush(ctx) != nil; closed {
		p.Close() // fails the remaining records
	}
	pending.Wait()
	return failed, closed
}

// produceError says whether a record was rejected or may have been written.
func produceError(err error) *apiError {
	e := explain(err)
	switch {
	case e.status() < 500:
		return e
	case errors.Is(err, kerr.CorruptMessage): // Kafka's answer to a record without a key for a compacted topic
		return fail(codeRejected, "%v", err)
	case errors.Is(err, kgo.ErrClientClosed), errors.Is(err, context.Canceled):
		return fail(codeRetriable, "The outcome is unknown: the record was not acknowledged in time, but may have been written. "+
			"Check that its partition has a leader and enough in-sync replicas.")
	}
	return fail(e.Code, "The outcome is unknown: the record was not acknowledged, but may have been written. Cause: %v", err)
}

func sizeOf(r *kgo.Record) int {
	n := len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		n += len(h.Key) + len(h.Value)
	}
	return n
}
