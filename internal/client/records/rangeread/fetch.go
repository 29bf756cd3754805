package rangeread

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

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

	var cursors []Cursor
	for _, at := range positions {
		cursors = append(cursors, Cursor{r, at})
	}
	resp := Fetch(ctx, broker, r.MaxWait, cursors)
	if resp.parts == nil {
		return resp.withheld
	}

	for _, c := range cursors {
		if err := ctx.Err(); err != nil {
			return err
		}
		into[c.Partition] = resp.Result(c)
	}
	return nil
}

// Cursor is a position in the topic of a Reader.
type Cursor struct {
	*Reader
	Position
}

// Response is the outcome of Fetch. Its records have yet to be decoded.
type Response struct {
	parts map[partitionKey]*kmsg.FetchResponseTopicPartition // nil if the request has failed
	// withheld says why records that should exist are missing, such as the failure of the request.
	withheld error
}

// partitionKey identifies a partition in a response, which has either the name or the ID of its topic (KIP-516).
type partitionKey struct {
	name      string
	id        [16]byte
	partition int32
}

// Fetch sends one request for cursors of any topics, whose readers must have the same isolation level. The broker may wait for
// records. Unlike Read, Fetch neither retries nor uses Slots. It can run while the readers are in use.
func Fetch(ctx context.Context, broker kmsg.Requestor, wait time.Duration, cursors []Cursor) Response {
	resp, err := newRequest(wait, cursors).RequestWith(ctx, broker)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return Response{withheld: err}
	}

	out := Response{parts: make(map[partitionKey]*kmsg.FetchResponseTopicPartition, len(cursors)), withheld: failure.ErrStalled}
	if resp.ThrottleMillis > 0 { // a broker that throttles a client responds without records
		out.withheld = failure.ErrThrottled
	}
	for _, t := range resp.Topics {
		for i := range t.Partitions {
			out.parts[partitionKey{t.Topic, t.TopicID, t.Partitions[i].Partition}] = &t.Partitions[i]
		}
	}
	return out
}

// Throttled reports whether the broker has omitted all partitions because of a quota.
func (r Response) Throttled() bool {
	return len(r.parts) == 0 && errors.Is(r.withheld, failure.ErrThrottled)
}

// Result decodes the records at one of the cursors. Only Read tells ErrDeleted from other offsets that are out of range.
func (r Response) Result(c Cursor) Result {
	part := cmp.Or(r.parts[partitionKey{id: c.ID, partition: c.Partition}], r.parts[partitionKey{name: c.Name, partition: c.Partition}])
	return c.decode(c.Position, part, r.withheld)
}

func newRequest(wait time.Duration, cursors []Cursor) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis = int32(wait.Milliseconds())
	req.MinBytes, req.MaxBytes = 1, maxResponseBytes
	if cursors[0].Committed {
		req.IsolationLevel = 1 // read_committed
	}

	for i, c := range cursors {
		if i == 0 || c.Reader != cursors[i-1].Reader {
			req.Topics = append(req.Topics, kmsg.FetchRequestTopic{Topic: c.Name, TopicID: c.ID})
		}
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = c.Partition, c.Offset, c.MaxBytes
		if c.Epochs != nil {
			p.CurrentLeaderEpoch, p.LastFetchedEpoch = c.Epochs.Leader, c.Epochs.LastRecord
		}
		topic := &req.Topics[len(req.Topics)-1]
		topic.Partitions = append(topic.Partitions, p)
	}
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
