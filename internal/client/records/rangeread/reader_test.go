package rangeread

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// step modifies the empty response of a partition whose log has the offsets 4 to 9.
type step func(*kmsg.FetchResponse, *kmsg.FetchResponseTopicPartition) error

// script is a topic whose leader responds with one step per second, and repeats the last.
type script struct {
	steps     []step
	refreshes int
}

func (s *script) Leader(int32) int32          { return 1 }
func (s *script) Broker(int32) kmsg.Requestor { return s }

func (s *script) Refresh(context.Context) error {
	s.refreshes++
	return nil
}

func (s *script) Request(_ context.Context, req kmsg.Request) (kmsg.Response, error) {
	if _, ok := req.(*kmsg.ListOffsetsRequest); ok {
		start := []kmsg.ListOffsetsResponseTopicPartition{{Offset: 4}}
		return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{{Partitions: start}}}, nil
	}
	<-time.After(time.Second)
	p := kmsg.NewFetchResponseTopicPartition()
	p.HighWatermark = 10
	resp := &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{p}}}}
	next := s.steps[0]
	if len(s.steps) > 1 {
		s.steps = s.steps[1:]
	}
	return resp, next(resp, &resp.Topics[0].Partitions[0])
}

func with(change func(*kmsg.FetchResponseTopicPartition)) step {
	return func(_ *kmsg.FetchResponse, p *kmsg.FetchResponseTopicPartition) error {
		change(p)
		return nil
	}
}

func raw(b []byte) step {
	return with(func(p *kmsg.FetchResponseTopicPartition) { p.RecordBatches = b })
}

func code(e *kerr.Error) step {
	return with(func(p *kmsg.FetchResponseTopicPartition) { p.ErrorCode = e.Code })
}

func records(offsets ...int64) step {
	o := batch.NoProducer()
	o.BaseOffset = offsets[0]
	b := batch.NewBuilder(o)
	for _, offset := range offsets {
		b.AppendAt(offset, 0, nil, nil)
	}
	return raw(b.Build(nil))
}

func TestRangeIsCompleteOrFails(t *testing.T) {
	marker := batch.BuildMarker(1, 0, batch.EndTxnMarker{}, 0)
	batch.SetBaseOffset(marker, 9)
	empty := raw(nil)
	lagging := with(func(p *kmsg.FetchResponseTopicPartition) { p.HighWatermark = 5 })
	hangUp := func(*kmsg.FetchResponse, *kmsg.FetchResponseTopicPartition) error { return io.EOF }
	throttled := func(r *kmsg.FetchResponse, _ *kmsg.FetchResponseTopicPartition) error {
		r.ThrottleMillis, r.Topics = 1000, nil
		return nil
	}
	for name, c := range map[string]struct {
		steps     []step
		refreshes int
		err       error // expected at offset 5; without one, the offsets 4 and 8 are expected
	}{
		"slow store":           {steps: []step{empty, empty, records(4), empty, records(8, 10)}},
		"throttled":            {steps: append(slices.Repeat([]step{throttled}, 20), records(4, 8, 12))},
		"ends with a marker":   {steps: []step{records(4, 8), raw(marker), empty}},
		"ends in a gap":        {steps: []step{records(4, 8), records(20), empty}},
		"start was deleted":    {steps: []step{code(kerr.OffsetOutOfRange), records(4, 8, 10)}},
		"leader change":        {steps: []step{records(4), hangUp, code(kerr.NotLeaderForPartition), lagging, records(8, 10)}, refreshes: 3},
		"store never responds": {steps: []step{records(4), empty}, err: failure.ErrStalled},
		"always throttled":     {steps: []step{records(4), throttled}, err: failure.ErrThrottled},
		"truncated":            {steps: []step{records(4), code(kerr.OffsetOutOfRange)}, err: kerr.OffsetOutOfRange},
		"corrupt":              {steps: []step{records(4), code(kerr.CorruptMessage), records(8, 10)}, err: kerr.CorruptMessage},
	} {
		synctest.Test(t, func(t *testing.T) {
			topic := &script{steps: c.steps}
			got, err := (&Reader{Topic: topic, Patience: 5 * time.Second}).ReadAll(t.Context(), Position{End: 10})
			failed, _ := errors.AsType[*failure.ReadError](err)
			switch {
			case !errors.Is(err, c.err) || (err != nil && failed.Offset != 5) || topic.refreshes != c.refreshes:
				t.Errorf("%s: %v after %d refreshes", name, err, topic.refreshes)
			case err == nil && (len(got) != 2 || got[0].Offset != 4 || got[1].Offset != 8):
				t.Errorf("%s: %d records", name, len(got))
			}
		})
	}
}
