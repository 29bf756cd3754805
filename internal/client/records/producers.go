package records

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
)

// Producers is a pool of producer clients, one for each combination of compression and acks. Idle clients are closed.
type Producers struct {
	clientOptions []kgo.Opt
	now           func() time.Time

	mu        sync.Mutex
	byOptions map[ProducerOptions]*pooledProducer
	closed    bool
}

// ProducerOptions holds the settings that apply to a whole client rather than to a record.
type ProducerOptions struct {
	Compression string
	Acks        string
}

type pooledProducer struct {
	client     *kgo.Client
	topics     map[string]topicShape // those that it has written to
	users      int
	releasedAt time.Time
	// discarded is set once it has left the pool. Its last user closes it.
	discarded bool
}

// topicShape is what a client assumes about a topic. It never adopts a new ID, and is late to learn of new partitions.
type topicShape struct {
	id         [16]byte
	partitions int
}

const producerIdleTime = time.Minute

// MaxBatchBytes is the maximum size of a produced batch.
const MaxBatchBytes = 32 << 20

// NewProducers returns an empty pool, whose clients connect with clientOptions.
func NewProducers(clientOptions []kgo.Opt, now func() time.Time) *Producers {
	return &Producers{clientOptions: clientOptions, now: now, byOptions: map[ProducerOptions]*pooledProducer{}}
}

// Acquire returns a client that can write to a topic, and a function that releases it. A client that is released as failed is not
// used again, because some errors stop a producer for good.
func (ps *Producers) Acquire(topic *clusterinfo.Topic, options ProducerOptions) (client *kgo.Client, release func(failed bool), err error) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if ps.closed {
		return nil, nil, kgo.ErrClientClosed
	}

	shape := topicShape{topic.ID, len(topic.Partitions)}
	pooled := ps.byOptions[options]
	if pooled != nil && cmp.Or(pooled.topics[topic.Name], shape) != shape {
		ps.discardLocked(options, pooled)
		pooled = nil
	}
	if pooled == nil {
		client, err := NewProducerClient(ps.clientOptions, options)
		if err != nil {
			return nil, nil, err
		}
		pooled = &pooledProducer{client: client, topics: map[string]topicShape{}}
		ps.byOptions[options] = pooled
	}

	pooled.topics[topic.Name] = shape
	pooled.users++
	return pooled.client, func(failed bool) { ps.release(options, pooled, failed) }, nil
}

// NewProducerClient returns a producer that is not shared. The caller must close it.
func NewProducerClient(clientOptions []kgo.Opt, options ProducerOptions, extra ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(slices.Concat(clientOptions, producerClientOptions(options), extra)...)
}

func (ps *Producers) release(options ProducerOptions, pooled *pooledProducer, failed bool) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	pooled.users--
	pooled.releasedAt = ps.now()
	if failed || pooled.discarded {
		ps.discardLocked(options, pooled)
	}
}

// discardLocked takes a client out of the pool, and closes it if it has no users.
func (ps *Producers) discardLocked(options ProducerOptions, pooled *pooledProducer) {
	// Another user may have discarded the client already, and the pool may hold its replacement.
	if ps.byOptions[options] == pooled {
		delete(ps.byOptions, options)
	}
	pooled.discarded = true
	if pooled.users == 0 {
		go pooled.client.Close()
	}
}

func producerClientOptions(options ProducerOptions) []kgo.Opt {
	opts := []kgo.Opt{
		// The caller selects the partition, so that it can show the choice and explain it.
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		// Limit retries instead of setting a delivery timeout, which would be measured from the record's timestamp,
		// possibly years ago.
		kgo.RecordRetries(8),
		// By default the client resends with a new producer epoch, which can duplicate records.
		kgo.StopProducerOnDataLossDetected(),
		kgo.ProducerBatchMaxBytes(MaxBatchBytes),
		kgo.MaxBufferedBytes(2 * MaxBatchBytes),
		kgo.ProducerLinger(0),
	}

	switch options.Acks {
	case "leader":
		opts = append(opts, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	case "none":
		opts = append(opts, kgo.RequiredAcks(kgo.NoAck()), kgo.DisableIdempotentWrite())
	}

	codec := map[string]kgo.CompressionCodec{
		"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
	}
	if c, ok := codec[options.Compression]; ok {
		return append(opts, kgo.ProducerBatchCompression(c))
	}
	return append(opts, kgo.ProducerBatchCompression(kgo.NoCompression()))
}

// Run periodically closes idle clients until ctx is canceled.
func (ps *Producers) Run(ctx context.Context) {
	tick := time.NewTicker(producerIdleTime / 2)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			ps.closeIdle()
		}
	}
}

func (ps *Producers) closeIdle() {
	var idle []*kgo.Client
	ps.mu.Lock()
	for options, p := range ps.byOptions {
		if p.users == 0 && ps.now().Sub(p.releasedAt) > producerIdleTime {
			idle = append(idle, p.client)
			delete(ps.byOptions, options)
		}
	}
	ps.mu.Unlock()

	for _, c := range idle {
		c.Close()
	}
}

// Close closes all clients. Acquire fails afterward.
func (ps *Producers) Close() {
	ps.mu.Lock()
	all := ps.byOptions
	ps.byOptions = map[ProducerOptions]*pooledProducer{}
	ps.closed = true
	ps.mu.Unlock()

	for _, p := range all {
		p.client.Close()
	}
}

// produceTimeout is the timeout for producing the records of one request.
const produceTimeout = 20 * time.Second

// Write produces records to a topic in order and adds each outcome to result. It returns an error only if no record was written.
func (ps *Producers) Write(
	ctx context.Context, topic *clusterinfo.Topic, records []*kgo.Record, options ProducerOptions, result *Produced,
) error {
	client, release, err := ps.Acquire(topic, options)
	if err != nil {
		return err
	}

	writeCtx, cancel := context.WithTimeout(ctx, produceTimeout)
	defer cancel()
	responses := client.ProduceSync(writeCtx, records...)
	release(responses.FirstErr() != nil)

	var firstErr error
	// Results arrive in the order of the brokers' responses, but the caller needs them in request order.
	outcomes := make(map[*kgo.Record]error, len(responses))
	for _, resp := range responses {
		outcomes[resp.Record] = resp.Err
	}

	for _, r := range records {
		err := outcomes[r]
		if err != nil && firstErr == nil {
			firstErr = err
		}
		AddProduced(result, r, err, true)
	}
	if result.Written == 0 && firstErr != nil {
		return ExplainProduceError(firstErr)
	}

	result.Message = fmt.Sprintf("%s written.", wording.Count(result.Written, "record"))
	if result.Failed > 0 {
		explained, _ := failure.Explain(ExplainProduceError(firstErr))
		result.Problem = explained.Message
		result.Message += fmt.Sprintf(" %s failed.", wording.Count(result.Failed, "record"))
	}
	return nil
}
