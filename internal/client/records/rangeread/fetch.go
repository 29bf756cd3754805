package rangeread

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
)

// maxResponseBytes limits the records in one response.
const maxResponseBytes = 8 << 20

// Poll is like Read, but makes only one attempt. The leaders are queried in parallel.
func (r *Reader) Poll(ctx context.Context, positions []Position) map[int32]Result {
	results := make(map[int32]Result, len(positions))
	byLeader := map[int32][]Position{}
	for _, at := range positions {
		if leader := r.Topic.Leader(at.Partition); leader >= 0 {
			byLeader[leader] = append(byLeader[leader], at)
		} else {
			results[at.Partition] = at.failed(kerr.LeaderNotAvailable)
		}
	}

	var mu sync.Mutex
	var running sync.WaitGroup
	for leader, own := range byLeader {
		running.Go(func() {
			got := r.pollLeader(ctx, r.Topic.Broker(leader), own)
			mu.Lock()
			defer mu.Unlock()
			maps.Copy(results, got)
		})
	}
	running.Wait()
	return results
}

// failed returns the result of a read that has not advanced.
func (at Position) failed(err error) Result {
	return Result{Next: at.Offset, Err: &failure.ReadError{Offset: at.Offset, Err: err}}
}

// pollLeader fetches from one broker. As long as some partitions advance, it repeats the request for those that got nothing,
// because only the first partition of a response may exceed the size limits (KIP-74).
func (r *Reader) pollLeader(ctx context.Context, broker kmsg.Requestor, positions []Position) map[int32]Result {
	results := make(map[int32]Result, len(positions))
	for len(positions) > 0 {
		err := r.fetch(ctx, broker, positions, results)
		var stalled []Position
		for _, at := range positions {
			switch {
			case err != nil:
				results[at.Partition] = at.failed(err)
			case errors.Is(results[at.Partition].Err, kerr.OffsetOutOfRange):
				results[at.Partition] = r.outOfRange(ctx, broker, at)
			case errors.Is(results[at.Partition].Err, failure.ErrStalled):
				stalled = append(stalled, at)
			}
		}
		if len(stalled) == len(positions) {
			break
		}
		positions = stalled
	}
	return results
}

// fetch sends one request and stores a result for each position.
func (r *Reader) fetch(ctx context.Context, broker kmsg.Requestor, positions []Position, into map[int32]Result) error {
	if r.Slots != nil {
		select {
		case r.Slots <- struct{}{}:
			defer func() { <-r.Slots }()
		case <-ctx.Done():
			return ctx.Err()
		}
	}

	resp, err := r.request(positions).RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		return err
	}

	// A broker that throttles a client responds without records.
	withheld := failure.ErrStalled
	if resp.ThrottleMillis > 0 {
		withheld = failure.ErrThrottled
	}

	parts := map[int32]*kmsg.FetchResponseTopicPartition{}
	for _, t := range resp.Topics {
		for i := range t.Partitions {
			parts[t.Partitions[i].Partition] = &t.Partitions[i]
		}
	}

	for _, at := range positions {
		if err := ctx.Err(); err != nil {
			return err
		}
		into[at.Partition] = r.decode(at, parts[at.Partition], withheld)
	}
	return nil
}

func (r *Reader) request(positions []Position) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis = int32(r.MaxWait.Milliseconds())
	req.MinBytes, req.MaxBytes = 1, maxResponseBytes
	if r.Committed {
		req.IsolationLevel = 1 // read_committed
	}

	topic := kmsg.FetchRequestTopic{Topic: r.Name, TopicID: r.ID}
	for _, at := range positions {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = at.Partition, at.Offset, r.MaxBytes
		if at.Epochs != nil {
			p.CurrentLeaderEpoch, p.LastFetchedEpoch = at.Epochs.Leader, at.Epochs.LastRecord
		}
		topic.Partitions = append(topic.Partitions, p)
	}
	req.Topics = append(req.Topics, topic)
	return req
}

// decode interprets the response for a position, which is nil if the broker has omitted it. withheld is the error to return if
// it lacks records that should exist.
func (r *Reader) decode(at Position, resp *kmsg.FetchResponseTopicPartition, withheld error) Result {
	switch {
	case resp == nil:
		return at.failed(withheld)
	case resp.ErrorCode != 0:
		return at.failed(kerr.ErrorForCode(resp.ErrorCode))
	case resp.DivergingEpoch.EndOffset >= 0:
		return at.failed(ErrDiverged)
	}

	opts := kgo.ProcessFetchPartitionOpts{KeepControlRecords: r.Control, Offset: at.Offset, Topic: r.Name, Partition: at.Partition}
	logEnd := resp.HighWatermark
	if r.Committed {
		opts.IsolationLevel = kgo.ReadCommitted()
		logEnd = resp.LastStableOffset
	}

	var part kgo.FetchPartition
	var next int64
	if r.Decode != nil {
		part, next = r.Decode(opts, resp)
	} else {
		part, next = kgo.ProcessFetchPartition(opts, resp, kgo.DefaultDecompressor(), nil)
	}
	if n := len(part.Records); n > 0 {
		next = max(next, part.Records[n-1].Offset+1)
	}

	switch {
	case next > at.Offset: // the next read reports any error in the rest
	case part.Err != nil:
		return at.failed(part.Err)
	case at.Offset < logEnd:
		return at.failed(withheld)
	case at.Offset < at.End:
		return at.failed(kerr.OffsetNotAvailable) // a new leader's high watermark can lag behind its predecessor's (KIP-207)
	default:
		return Result{Next: at.Offset, PastEnd: at.Offset > logEnd}
	}

	if at.End > 0 && next > at.End {
		next = at.End
		part.Records = slices.DeleteFunc(part.Records, func(r *kgo.Record) bool { return r.Offset >= at.End })
	}
	return Result{Records: part.Records, Next: next}
}

// outOfRange determines whether a position is before the start of the log, which the fetch response does not say.
func (r *Reader) outOfRange(ctx context.Context, broker kmsg.Requestor, at Position) Result {
	const earliest = -2
	p := kmsg.NewListOffsetsRequestTopicPartition()
	p.Partition, p.Timestamp = at.Partition, earliest
	req := kmsg.NewPtrListOffsetsRequest()
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: r.Name, Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
	resp, err := req.RequestWith(ctx, broker)
	if err != nil {
		return at.failed(err)
	}

	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return at.failed(kerr.UnknownTopicOrPartition)
	}

	start := resp.Topics[0].Partitions[0]
	switch {
	case start.ErrorCode != 0:
		return at.failed(kerr.ErrorForCode(start.ErrorCode))
	case start.Offset <= at.Offset:
		return at.failed(kerr.OffsetOutOfRange)
	}

	deleted := at.failed(ErrDeleted)
	deleted.Next = start.Offset
	if at.End > 0 {
		deleted.Next = min(start.Offset, at.End)
	}
	return deleted
}
