package httpproxy

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"net/http"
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
	// A producer is replaced once it has the state of more topics and more partitions than this.
	maxProducerTopics, maxProducerPartitions = 64, 1024
)

// producer is an idempotent producer that one request at a time uses. Requests that shared one would share batches, which a broker
// accepts or rejects as a whole, and connections, on which a broker answers in order.
type producer struct {
	*kgo.Client
	topics    map[string]topicShape // those that it has written to
	idleSince time.Time
}

// topicShape is what a producer does not expect to change.
type topicShape struct {
	id         [16]byte
	partitions int
}

// addTopic reports whether the producer can write to a topic without stale metadata or too much state. It records a new topic in either
// case, so the caller must close a producer that does not accept it.
func (p *producer) addTopic(t *topic) bool {
	shape := topicShape{t.id, len(t.partitions)}
	if known, ok := p.topics[t.name]; ok {
		return known == shape
	}

	p.topics[t.name] = shape
	partitions := 0
	for _, known := range p.topics {
		partitions += known.partitions
	}
	return len(p.topics) <= maxProducerTopics || partitions <= maxProducerPartitions
}

// takeProducer returns a producer that nobody else uses.
func (ss *session) takeProducer(t *topic, maxBatch int) (*producer, error) {
	// The limit of a batch is fixed when a producer is created, and only those with the usual limit are kept.
	if maxBatch == batchBytes {
		if p := ss.takeIdleProducer(); p != nil {
			if p.addTopic(t) {
				return p, nil
			}
			p.Close()
		}
	}

	client, err := ss.server.newClient(ss.caller,
		kgo.RequiredAcks(kgo.AllISRAcks()),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ManualFlushing(),
		kgo.MaxBufferedRecords(maxRecords),
		kgo.ProducerBatchMaxBytes(int32(maxBatch)),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
	)
	if err != nil {
		return nil, err
	}
	return &producer{Client: client, topics: map[string]topicShape{t.name: {t.id, len(t.partitions)}}}, nil
}

// takeIdleProducer returns the most recently used idle producer, or nil.
func (ss *session) takeIdleProducer() (p *producer) {
	ss.server.mu.Lock()
	defer ss.server.mu.Unlock()
	if n := len(ss.producers); n > 0 {
		p = ss.producers[n-1]
		ss.producers = slices.Delete(ss.producers, n-1, n)
	}
	return p
}

// keepProducer keeps a producer for the next request. The more sessions there are, the fewer each may keep.
func (ss *session) keepProducer(p *producer) {
	ss.server.mu.Lock()
	defer ss.server.mu.Unlock()
	if len(ss.producers) > maxProducers/max(len(ss.server.sessions), 1) {
		go p.Close()
		return
	}
	p.idleSince = time.Now()
	ss.producers = append(ss.producers, p)
}

// assignPartitions completes the records as the Java producer would: keys are hashed with murmur2, and records without one stay together.
func (t *topic) assignPartitions(records []*kgo.Record) {
	// Records without a key go to a random partition, or to the next one that has a leader.
	sticky := rand.Int32N(int32(len(t.partitions)))
	for range t.partitions {
		if t.leader(sticky) >= 0 {
			break
		}
		sticky = (sticky + 1) % int32(len(t.partitions))
	}

	hash := kgo.StickyKeyPartitioner(nil).ForTopic(t.name)
	for _, r := range records {
		r.Topic = t.name
		switch {
		case r.Partition != anyPartition: // the request has chosen
		case r.Key == nil:
			r.Partition = sticky
		default:
			r.Partition = int32(hash.Partition(r, len(t.partitions)))
		}
	}
}

// produce writes records, and sets the partition and the offset of those that are not in failed. After an error, it has sent nothing.
func (c *call) produce(name string, records []*kgo.Record) (failed map[*kgo.Record]*apiError, _ error) {
	meta, err := c.session.topicToWrite(name)
	if err != nil {
		return nil, err
	}

	for _, r := range records {
		if r.Partition != anyPartition && !meta.has(r.Partition) {
			if meta, err = c.session.topicWith(name, r.Partition); err != nil {
				return nil, err
			}
		}
	}
	unassigned := slices.DeleteFunc(slices.Clone(records), func(r *kgo.Record) bool { return r.Partition != anyPartition })
	meta.assignPartitions(records)

	// The limit of the topic comes first, so that requests that wait for it do not hold producers that other topics could use.
	releaseTopic, err := c.topicProducers.take(c.request.Context(), name+" "+c.User, 1)
	if err != nil {
		return nil, err
	}
	defer releaseTopic()
	release, err := c.producers.take(c.request.Context(), c.User, 1)
	if err != nil {
		return nil, err
	}
	defer release()

	maxBatch := max(batchBytes, smallestBatch(records)) // the topic may allow larger records
	failed, err = c.session.send(meta, records, maxBatch)
	// If the topic was re-created since its metadata was cached, none of the records can be in the new one.
	if len(failed) == len(records) && failed[records[0]] == errUnknownTopicID {
		if current, _ := c.session.topic(name, 0); current != nil && current.id != meta.id {
			for _, r := range unassigned {
				r.Partition = anyPartition
			}
			meta = current
			meta.assignPartitions(records)
			failed, err = c.session.send(meta, records, maxBatch)
		}
	}
	if err != nil {
		return nil, err
	}
	if len(failed) > 1 { // a single record that is too large has not failed because of its batch
		c.session.sendInSmallBatches(meta, records, failed)
	}

	c.counts.produced.Add(int64(len(records) - len(failed)))
	c.counts.produceFailures.Add(int64(len(failed)))
	return failed, nil
}

// sendInSmallBatches sends the records again that were rejected as too large, and updates failed. A topic can have a limit that a batch
// exceeds although its records do not. To keep the order, it leaves those that precede a record that may have been written.
func (ss *session) sendInSmallBatches(t *topic, records []*kgo.Record, failed map[*kgo.Record]*apiError) {
	rejected := resendable(records, failed)
	if len(rejected) == 0 {
		return
	}
	if again, err := ss.send(t, rejected, smallestBatch(rejected)); err == nil {
		for _, r := range rejected {
			delete(failed, r)
		}
		maps.Copy(failed, again)
	}
}

// resendable returns the records for sendInSmallBatches, in their order. It omits huge ones, which would make the batches large again.
func resendable(records []*kgo.Record, failed map[*kgo.Record]*apiError) (rejected []*kgo.Record) {
	// A partition is overtaken once a later record of it has had any other outcome than being too large.
	overtaken := map[int32]bool{}
	for _, r := range slices.Backward(records) {
		if e := failed[r]; e == nil || e.Code != http.StatusRequestEntityTooLarge {
			overtaken[r.Partition] = true
		} else if !overtaken[r.Partition] && sizeOf(r) < batchBytes {
			rejected = append(rejected, r)
		}
	}
	slices.Reverse(rejected)
	return rejected
}

// smallestBatch returns the lowest limit for batches that each of the records fits.
func smallestBatch(records []*kgo.Record) (size int) {
	const overhead = 512 // which is also the library's minimum
	for _, r := range records {
		size = max(size, sizeOf(r)+10*len(r.Headers)+overhead)
	}
	return size
}

// send writes records in batches of at most maxBatch bytes, and returns the errors of those that have failed.
func (ss *session) send(t *topic, records []*kgo.Record, maxBatch int) (map[*kgo.Record]*apiError, error) {
	p, err := ss.takeProducer(t, maxBatch)
	if err != nil {
		return nil, err
	}

	failed, closed := ss.server.deliver(p, records)
	if len(failed) == 0 && !closed && maxBatch == batchBytes {
		ss.keepProducer(p)
	} else if !closed {
		p.Close() // nothing of a failure may affect the next request
	}
	return failed, nil
}

// deliver waits for the result of every record. It closes the producer if that takes too long: the library's own timeout
// counts from the timestamp of a record, and does not apply to a request that has been sent.
func (s *Server) deliver(prod *producer, records []*kgo.Record) (failed map[*kgo.Record]*apiError, closed bool) {
	failed = map[*kgo.Record]*apiError{}
	var pending sync.WaitGroup
	pending.Add(len(records))
	promise := func(r *kgo.Record, err error) { // the calls are serial
		if err != nil {
			failed[r] = produceError(err, len(records) > 1)
		}
		pending.Done()
	}
	for _, r := range records {
		prod.Produce(context.Background(), r, promise)
	}

	ctx, cancel := context.WithTimeout(s.ctx, s.timing.delivery)
	defer cancel()
	closed = prod.Flush(ctx) != nil
	if closed {
		prod.Close() // fails the remaining records
	}
	pending.Wait()
	return failed, closed
}

var errUnknownTopicID = fail(codeRetriable, "The outcome is unknown: the broker no longer knows the topic, which may have been deleted.")

// produceError says whether a record was rejected or may have been written. batched is set if it was not sent alone.
func produceError(err error, batched bool) *apiError {
	e := explain(err)
	if errors.Is(err, kerr.CorruptMessage) { // Kafka's answer to a record without a key for a compacted topic
		e = fail(codeRejected, "%v", err)
	}
	switch {
	case batched && (e.Code == codeRejected || e.Code == http.StatusRequestEntityTooLarge):
		return fail(e.Code, "The broker rejected this record, or another one that was sent with it. Cause: %v", err)
	case e.status() < 500:
		return e
	case errors.Is(err, kerr.UnknownTopicID):
		return errUnknownTopicID
	case errors.Is(err, kgo.ErrClientClosed), errors.Is(err, context.Canceled):
		return fail(codeRetriable, "The outcome is unknown: the record was not acknowledged in time, but may have been written. "+
			"Check that its partition has a leader and enough in-sync replicas.")
	}
	return fail(e.Code, "The outcome is unknown: the record was not acknowledged, but may have been written. Cause: %v", err)
}

// sizeOf returns the bytes of a record's key, value and headers.
func sizeOf(r *kgo.Record) int {
	n := len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		n += len(h.Key) + len(h.Value)
	}
	return n
}
