package faultsweep

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// BatchRecords is the number of records in each batch and transaction of Records.
	BatchRecords = 3
	// logStart is the offset below which records are deleted. It is inside the first segment.
	logStart = 11
)

// producer is an idempotent producer, which is transactional if it has a name.
type producer struct {
	name     *string
	id       int64
	epoch    int16
	sequence int32
}

func (p *producer) initialize(c *Client) error {
	var resp wire.InitProducerIdResponse
	err := c.call(TransactionsTopic, &wire.InitProducerIdRequest{TransactionalId: p.name, TransactionTimeoutMs: 900_000}, 1, &resp)
	p.id, p.epoch = resp.ProducerId, resp.ProducerEpoch
	return cmp.Or(err, failure("initialize a producer", resp.ErrorCode))
}

func (p *producer) begin(c *Client, topic string) error {
	if p.name == nil {
		return nil
	}
	var resp wire.AddPartitionsToTxnResponse
	req := &wire.AddPartitionsToTxnRequest{V3AndBelowTransactionalId: *p.name, V3AndBelowProducerId: p.id, V3AndBelowProducerEpoch: p.epoch,
		V3AndBelowTopics: []wire.AddPartitionsToTxnRequestAddPartitionsToTxnTopic{{Name: topic, Partitions: []int32{0}}}}
	if err := c.call(TransactionsTopic, req, 1, &resp); err != nil {
		return err
	}
	return failure("begin a transaction", resp.ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode)
}

func (p *producer) end(c *Client, commit bool) error {
	var resp wire.EndTxnResponse
	req := &wire.EndTxnRequest{TransactionalId: *p.name, ProducerId: p.id, ProducerEpoch: p.epoch, Committed: commit}
	err := c.call(TransactionsTopic, req, 1, &resp)
	return cmp.Or(err, failure("end a transaction", resp.ErrorCode))
}

// written is an acknowledged batch.
type written struct {
	offset, timestamp int64
	data              []byte
}

// Records is the history of a topic with idempotent writes, deleted records, and committed and aborted transactions. One
// transaction stays open until the first check.
type Records struct {
	Topic string
	// Lost, if not nil, reports whether the loss of an offset has been announced to the operator.
	Lost func(offset int64) bool

	plain, committer, aborter producer
	records                   []record  // what a read_committed consumer must see
	batches                   []written // of the plain producer
	clock                     int64
	firstEpoch                int32
	firstEpochEnd             int64
}

// Write implements History.
func (r *Records) Write(c *Client, round int) error {
	var steps []func() error
	if round == 0 {
		r.committer.name, r.aborter.name = new(r.Topic+"-committer"), new(r.Topic+"-aborter")
		steps = append(steps, func() error {
			p, err := c.Partition(r.Topic)
			r.firstEpoch = p.LeaderEpoch
			return cmp.Or(err, r.plain.initialize(c), r.committer.initialize(c), r.aborter.initialize(c))
		})
	}
	for _, p := range []*producer{&r.committer, &r.aborter} {
		end := func() error { return p.end(c, p == &r.committer) }
		steps = append(steps, r.writer(c, p), end, end) // the repetition succeeds once the marker has been written
	}
	steps = append(steps, r.writer(c, &r.plain))
	if round == Rounds-1 {
		steps = append(steps, r.writer(c, &r.committer), func() (err error) {
			r.firstEpochEnd, err = c.epochEnd(r.Topic, r.firstEpoch)
			return cmp.Or(err, c.deleteRecords(r.Topic, logStart))
		})
	}
	return Retry(steps...)
}

// writer returns a repeatable step that writes one batch.
func (r *Records) writer(c *Client, p *producer) func() error {
	r.clock = max(r.clock+1, time.Now().Add(30*time.Minute).UnixMilli()) // later than all markers and probes
	timestamp := r.clock
	value := func(i int64) string { return fmt.Sprint("value ", timestamp, i) }
	return func() error {
		if err := p.begin(c, r.Topic); err != nil {
			return err
		}
		b := batch.NewBuilder(batch.BuilderOptions{LeaderEpoch: batch.NoLeaderEpoch,
			ProducerID: p.id, ProducerEpoch: p.epoch, BaseSequence: p.sequence, Transactional: p.name != nil})
		for i := range int64(BatchRecords) {
			b.Append(timestamp, nil, []byte(value(i)))
		}
		data := b.Build(nil)
		offset, err := c.produce(r.Topic, p.name, data)
		if err != nil {
			return err
		}
		p.sequence += BatchRecords
		if offset < logStart || p == &r.aborter {
			return nil
		}
		for i := range int64(BatchRecords) {
			r.records = append(r.records, record{offset: offset + i, value: value(i)})
		}
		if p == &r.plain {
			r.batches = append(r.batches, written{offset, timestamp, data})
		}
		return nil
	}
}

// Check implements History.
func (r *Records) Check(c *Client) error {
	ended := r.committer.end(c, true)
	got, err := c.readAll(r.Topic)
	if err != nil {
		return cmp.Or(ended, err)
	}
	for _, rec := range got {
		if !slices.Contains(r.records, rec) {
			return wrong("%s has an aborted, deleted or misplaced record at offset %d", r.Topic, rec.offset)
		}
	}
	for _, rec := range r.records {
		if !slices.Contains(got, rec) && (r.Lost == nil || !r.Lost(rec.offset)) {
			return fmt.Errorf("%w: %s has %d of %d, and lacks offset %d", ErrMissing, r.Topic, len(got), len(r.records), rec.offset)
		}
	}
	if len(got) < len(r.records) {
		return ended
	}
	return cmp.Or(r.checkLookups(c), ended)
}

// checkLookups checks the answers that depend on indexes, leader epochs and producer state.
func (r *Records) checkLookups(c *Client) error {
	for _, b := range r.batches {
		if got, _, err := c.fetch(r.Topic, b.offset, 1); err != nil || len(got) == 0 || got[0].offset != b.offset {
			return cmp.Or(err, wrong("a seek to offset %d of %s returns %v", b.offset, r.Topic, got))
		}
		if got, err := c.offset(r.Topic, b.timestamp); err != nil || got != b.offset {
			return cmp.Or(err, wrong("the timestamp of offset %d of %s is found at offset %d", b.offset, r.Topic, got))
		}
	}
	if got, err := c.epochEnd(r.Topic, r.firstEpoch); err != nil || got != r.firstEpochEnd {
		return cmp.Or(err, wrong("the first epoch of %s ends at offset %d instead of %d", r.Topic, got, r.firstEpochEnd))
	}
	last := r.batches[len(r.batches)-1]
	if got, err := c.produce(r.Topic, nil, last.data); err != nil || got != last.offset {
		return cmp.Or(err, wrong("a retry is duplicated in %s", r.Topic))
	}
	return nil
}
