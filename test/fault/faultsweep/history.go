package faultsweep

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The internal topics.
const (
	OffsetsTopic      = "__consumer_offsets"
	TransactionsTopic = "__transaction_state"
	ShareTopic        = "__share_group_state"
)

// A history is written in Rounds rounds. The victim restarts after RestartRound, which adds leader epochs and earlier versions of
// its files.
const (
	Rounds       = 14
	RestartRound = 4
)

var (
	// Settings are broker properties that give a young node the files of one that has run for a while.
	Settings = []string{
		"log.flush.offset.checkpoint.interval.ms=2000", "log.flush.start.offset.checkpoint.interval.ms=2000",
		"replica.high.watermark.checkpoint.interval.ms=2000", "log.cleaner.backoff.ms=2000", "log.initial.task.delay.ms=100",
		"offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1", "share.coordinator.state.topic.num.partitions=1",
		"auto.create.topics.enable=false", "log.index.size.max.bytes=4096", "log.index.interval.bytes=200",
	}
	// SmallSegments holds the configs of a topic that rolls often.
	SmallSegments = []string{"internal.segment.bytes=2048"}
	// Compacted holds the configs of a topic that is compacted often.
	Compacted = []string{"internal.segment.bytes=1024", "cleanup.policy=compact", "min.cleanable.dirty.ratio=0.01"}

	// ErrWrong means that the cluster gave a wrong answer without an error.
	ErrWrong = errors.New("wrong answer")
	// ErrMissing wraps ErrWrong, and means that records are missing but all others are correct.
	ErrMissing = fmt.Errorf("%w: records are missing", ErrWrong)
)

func wrong(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrWrong, fmt.Sprintf(format, args...))
}

// History is the known content of one topic.
type History interface {
	// Write writes one round, with retries.
	Write(c *Client, round int) error
	// Check compares the cluster's answers with the complete history, which it does not modify. It returns ErrWrong, or else the
	// error that a client would see.
	Check(c *Client) error
}

// Keys is the history of a compacted topic, with overwritten and deleted keys.
type Keys struct {
	Topic   string
	records []record
}

// Write implements History.
func (k *Keys) Write(c *Client, round int) error {
	changes := []record{{key: fmt.Sprint("key", round), value: strings.Repeat("v", 200)}, {key: "counter", value: fmt.Sprint(round)}}
	if round%4 == 3 {
		changes = append(changes, record{key: fmt.Sprint("key", round-3)})
	}
	k.records = append(k.records, changes...)
	b := batch.NewBuilder(batch.NoProducer())
	for _, r := range changes {
		b.Append(time.Now().UnixMilli(), []byte(r.key), append([]byte(nil), r.value...))
	}
	return Retry(func() error {
		_, err := c.produce(k.Topic, nil, b.Build(nil))
		return err
	})
}

// Check implements History.
func (k *Keys) Check(c *Client) error {
	records, err := c.readAll(k.Topic)
	if got, want := latestValues(records), latestValues(k.records); err == nil && !maps.Equal(got, want) {
		return wrong("the %d keys of %s differ from the %d that were written", len(got), k.Topic, len(want))
	}
	return err
}

func latestValues(records []record) map[string]string {
	values := map[string]string{}
	for _, r := range records {
		values[r.key] = r.value
	}
	maps.DeleteFunc(values, func(_, value string) bool { return value == "" })
	return values
}

func groupOf(round int) string { return fmt.Sprint("group", round) }
func offsetOf(round int) int64 { return int64(20 + round) }

// Offsets is the history of OffsetsTopic: in each round, another group commits an offset of the topic Of.
type Offsets struct{ Of string }

// Write implements History.
func (o Offsets) Write(c *Client, round int) error {
	req := &wire.OffsetCommitRequest{GroupId: groupOf(round), GenerationIdOrMemberEpoch: -1, Topics: []wire.OffsetCommitRequestTopic{
		{Name: o.Of, Partitions: []wire.OffsetCommitRequestPartition{{CommittedOffset: offsetOf(round)}}},
	}}
	return Retry(func() error {
		var resp wire.OffsetCommitResponse
		if err := c.call(OffsetsTopic, req, 5, &resp); err != nil {
			return err
		}
		return failure("commit", resp.Topics[0].Partitions[0].ErrorCode)
	})
}

// Check implements History.
func (o Offsets) Check(c *Client) error {
	for round := range Rounds {
		var resp wire.OffsetFetchResponse
		req := &wire.OffsetFetchRequest{GroupId: groupOf(round)}
		req.Topics = []wire.OffsetFetchRequestTopic{{Name: o.Of, PartitionIndexes: []int32{0}}}
		if err := c.call(OffsetsTopic, req, 1, &resp); err != nil {
			return err
		}
		if p := resp.Topics[0].Partitions[0]; p.CommittedOffset != offsetOf(round) {
			return cmp.Or(failure("offset fetch", p.ErrorCode), wrong("%s has the offset %d", req.GroupId, p.CommittedOffset))
		}
	}
	return nil
}

// Shares is the history of ShareTopic: in each round, another share group gets a start offset in the topic Of.
type Shares struct{ Of string }

// Write implements History.
func (s Shares) Write(c *Client, round int) error {
	req := &wire.AlterShareGroupOffsetsRequest{GroupId: "share-" + groupOf(round), Topics: []wire.AlterShareGroupOffsetsRequestTopic{
		{TopicName: s.Of, Partitions: []wire.AlterShareGroupOffsetsRequestPartition{{StartOffset: offsetOf(round)}}},
	}}
	return Retry(func() error {
		var resp wire.AlterShareGroupOffsetsResponse
		if err := c.call(OffsetsTopic, req, 0, &resp); err != nil || resp.ErrorCode != wire.None {
			return cmp.Or(err, failure("alter share offsets", resp.ErrorCode))
		}
		return failure("alter share offsets", resp.Responses[0].Partitions[0].ErrorCode)
	})
}

// Check implements History.
func (s Shares) Check(c *Client) error {
	topic, err := describe(c.bootstrap(), s.Of)
	if err != nil {
		return err
	}
	for round := range Rounds {
		var resp wire.ReadShareGroupStateResponse
		req := &wire.ReadShareGroupStateRequest{GroupId: "share-" + groupOf(round), Topics: []wire.ReadShareGroupStateRequestReadStateData{
			{TopicId: topic.TopicId, Partitions: []wire.ReadShareGroupStateRequestPartitionData{{}}},
		}}
		if err := c.call(ShareTopic, req, 0, &resp); err != nil {
			return err
		}
		switch p := resp.Results[0].Partitions[0]; {
		case p.ErrorCode == wire.InvalidRequest:
			return wrong("%s has no state", req.GroupId)
		case p.StartOffset != offsetOf(round):
			return cmp.Or(failure("read share state", p.ErrorCode), wrong("%s starts at offset %d", req.GroupId, p.StartOffset))
		}
	}
	return nil
}

// Producers is the history of TransactionsTopic: in each round, another transactional ID gets a producer ID.
type Producers struct{ all [Rounds]producer }

// Write implements History.
func (p *Producers) Write(c *Client, round int) error {
	p.all[round].name = new(fmt.Sprint("producer", round))
	return Retry(func() error { return p.all[round].initialize(c) })
}

// Check implements History.
func (p *Producers) Check(c *Client) error {
	for _, want := range p.all {
		got := producer{name: want.name}
		if err := got.initialize(c); err != nil || got.id != want.id {
			return cmp.Or(err, wrong("%s has the producer ID %d instead of %d", *want.name, got.id, want.id))
		}
	}
	return nil
}
