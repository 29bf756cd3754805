package console

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
	"github.com/brolga-io/brolga/internal/service/console/tally"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (t *routeTable) statistics() {
	t.tag = "topic"
	t.post("/clusters/{cluster}/topics/{topic}/statistics", "countRecords",
		"Scan a topic and compute statistics on record sizes, keys and timestamps. Close the connection to cancel.",
		ndjson[view.StatisticsQuery, view.StatisticsEvent](false, (*call).countRecords))
}

// statisticsScan is the state of a statistics scan.
type statisticsScan struct {
	decoder    records.Decoder
	started    time.Time
	deleted    records.OffsetRanges
	v          view.Statistics
	keys       *tally.Keys
	sizes      struct{ key, value, headers tally.Sizes }
	times      *tally.Times
	partitions map[int32]*view.PartitionCount
}

// statisticsPartitions is the number of partitions fetched at a time. It bounds memory use.
const statisticsPartitions = 16

// countRecords scans a topic, and streams the statistics so far until it has the final ones.
func (c *call) countRecords(q view.StatisticsQuery, write func(view.StatisticsEvent) error) error {
	k, _, t, err := c.findTopic()
	if err != nil {
		return err
	}
	if q.Newest < 0 {
		return failure.Invalid("newest", "The number of records must not be negative.")
	}

	all, err := records.ChoosePartitions(t, nil)
	if err != nil {
		return err
	}
	decoder, err := records.NewDecoder(c, k.Records, t.Name, q.Deserializers)
	if err != nil {
		return err
	}
	bounds, skipped, err := k.Records.AvailableBounds(c, t, all, 0)
	if err != nil {
		return err
	}

	n := &statisticsScan{started: c.s.now(), keys: tally.NewKeys(), times: tally.NewTimes(), partitions: map[int32]*view.PartitionCount{}}
	n.v.Oldest, n.v.Newest = -1, -1
	n.decoder, n.v.Unavailable = decoder, skipped.Summary()

	var positions []rangeread.Position
	for _, p := range slices.Sorted(maps.Keys(bounds)) {
		b := bounds[p]
		if q.Newest > 0 {
			// Each partition contributes an equal share of the newest records, rounded up.
			b.Start = max(b.Start, b.End-(int64(q.Newest)+int64(len(bounds))-1)/int64(len(bounds)))
		}
		n.partitions[p] = &view.PartitionCount{Partition: p}
		n.v.Total += jsontype.Int64(b.End - b.Start)
		if b.End > b.Start {
			positions = append(positions, rangeread.Position{Partition: p, Offset: b.Start, End: b.End})
		}
	}

	fetch := k.Reader(t, 1<<20)
	const reportEvery = 500 * time.Millisecond
	reported := n.started
	for len(positions) > 0 {
		now := min(len(positions), statisticsPartitions)
		rest, err := n.read(c, fetch, positions[:now])
		if err != nil {
			return err
		}
		positions = append(rest, positions[now:]...)

		if at := c.s.now(); at.Sub(reported) >= reportEvery {
			reported = at
			progress := n.statistics(at)
			if err := write(view.StatisticsEvent{Progress: &progress}); err != nil {
				return err
			}
		}
	}

	end := n.statistics(c.s.now())
	return write(view.StatisticsEvent{End: &end})
}

// read fetches and counts the records at the given positions. It returns the next position of each partition that has
// more records.
func (n *statisticsScan) read(
	ctx context.Context, fetch *rangeread.Reader, positions []rangeread.Position,
) ([]rangeread.Position, error) {
	got := fetch.Read(ctx, positions)
	if err := ctx.Err(); err != nil {
		return nil, err
	}

	var rest []rangeread.Position
	for _, at := range positions {
		f := got[at.Partition]
		switch {
		case errors.Is(f.Err, rangeread.ErrDeleted):
			n.deleted.Add(at.Partition, at.Offset, f.Next)
		case f.Err != nil:
			return nil, failure.OfPartition(fetch.Name, at.Partition, f.Err)
		}

		for _, r := range f.Records {
			n.add(r)
		}
		n.v.Seen += jsontype.Int64(f.Next - at.Offset)
		at.Offset = f.Next
		if at.Offset < at.End {
			rest = append(rest, at)
		}
	}
	return rest, nil
}

// add counts one record.
func (n *statisticsScan) add(r *kgo.Record) {
	n.v.Records++

	headers := 0
	for _, h := range r.Headers {
		headers += len(h.Key) + len(h.Value)
	}
	if len(r.Headers) > 0 {
		n.sizes.headers.Add(int64(headers))
	}

	if r.Key == nil {
		n.v.NullKeys++
	} else {
		n.sizes.key.Add(int64(len(r.Key)))
		n.keys.Add(r.Key)
	}
	switch {
	case r.Value != nil:
		n.sizes.value.Add(int64(len(r.Value)))
	case r.Key != nil:
		n.v.Tombstones++
	}

	if ms := jsontype.Int64(r.Timestamp.UnixMilli()); ms >= 0 {
		n.times.Add(int64(ms))
		if n.v.Oldest < 0 || ms < n.v.Oldest {
			n.v.Oldest = ms
		}
		n.v.Newest = max(n.v.Newest, ms)
	}

	p := n.partitions[r.Partition]
	p.Records++
	p.Bytes += jsontype.Int64(len(r.Key) + len(r.Value) + headers)
}

// statistics returns the results so far.
func (n *statisticsScan) statistics(now time.Time) view.Statistics {
	const topKeys = 20
	v := n.v
	v.Unavailable = n.deleted.AddWarning(v.Unavailable)
	v.Millis = jsontype.Millis(now.Sub(n.started).Milliseconds())
	v.Keys, v.Values, v.Headers = sizeStatistics(&n.sizes.key), sizeStatistics(&n.sizes.value), sizeStatistics(&n.sizes.headers)

	distinct, exact := n.keys.Distinct()
	v.Distinct, v.Estimated = jsontype.Int64(distinct), !exact
	for _, k := range n.keys.Top(topKeys) {
		v.TopKeys = append(v.TopKeys, view.KeyCount{
			Key:   records.PayloadOf(n.decoder.Part(&kgo.Record{Key: []byte(k.Key)}, true), records.PreviewBytes),
			Count: jsontype.Int64(k.Count), Over: jsontype.Int64(k.Over),
		})
	}

	v.StepMs = jsontype.Millis(n.times.StepMs())
	at, counts := n.times.Series()
	for i := range at {
		v.Times.Times, v.Times.Values = append(v.Times.Times, jsontype.Millis(at[i])), append(v.Times.Values, float64(counts[i]))
	}

	for _, p := range slices.Sorted(maps.Keys(n.partitions)) {
		v.Partitions = append(v.Partitions, *n.partitions[p])
	}
	return v
}

func sizeStatistics(s *tally.Sizes) view.SizeStatistics {
	v := view.SizeStatistics{Count: jsontype.Int64(s.Count), Sum: jsontype.Int64(s.Sum), Max: jsontype.Int64(s.Max),
		Median: jsontype.Int64(s.Quantile(0.5)), P95: jsontype.Int64(s.Quantile(0.95)), P99: jsontype.Int64(s.Quantile(0.99))}
	for _, b := range s.Bars() {
		v.Buckets = append(v.Buckets, view.SizeBar{Below: jsontype.Int64(b.Below), Count: jsontype.Int64(b.Count)})
	}
	return v
}
