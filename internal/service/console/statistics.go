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
	totals     view.Statistics
	keys       *tally.Keys
	sizes      struct{ key, value, headers tally.Sizes }
	times      *tally.Times
	partitions map[int32]*view.PartitionCount
}

// statisticsPartitions is the number of partitions fetched at a time. It bounds memory use.
const statisticsPartitions = 16

// countRecords scans a topic, and streams the statistics so far until it has the final ones.
func (c *call) countRecords(query view.StatisticsQuery, write func(view.StatisticsEvent) error) error {
	cluster, _, topic, err := c.findTopic()
	if err != nil {
		return err
	}
	if query.Newest < 0 {
		return failure.Invalid("newest", "The number of records must not be negative.")
	}

	all, err := records.ChoosePartitions(topic, nil)
	if err != nil {
		return err
	}
	decoder, err := records.NewDecoder(c, cluster.Records, topic.Name, query.Deserializers)
	if err != nil {
		return err
	}
	bounds, skipped, err := cluster.Records.AvailableBounds(c, topic, all, 0)
	if err != nil {
		return err
	}

	scan := &statisticsScan{
		started: c.server.now(), keys: tally.NewKeys(), times: tally.NewTimes(), partitions: map[int32]*view.PartitionCount{},
	}
	scan.totals.Oldest, scan.totals.Newest = -1, -1
	scan.decoder, scan.totals.Unavailable = decoder, skipped.Summary()

	var positions []rangeread.Position
	for _, p := range slices.Sorted(maps.Keys(bounds)) {
		b := bounds[p]
		if query.Newest > 0 {
			// Each partition contributes an equal share of the newest records, rounded up.
			share := (int64(query.Newest) + int64(len(bounds)) - 1) / int64(len(bounds))
			b.Start = max(b.Start, b.End-share)
		}
		scan.partitions[p] = &view.PartitionCount{Partition: p}
		scan.totals.Total += jsontype.Int64(b.End - b.Start)
		if b.End > b.Start {
			positions = append(positions, rangeread.Position{Partition: p, Offset: b.Start, End: b.End})
		}
	}

	reader := cluster.Reader(topic, 1<<20)
	const reportEvery = 500 * time.Millisecond
	reported := scan.started
	for len(positions) > 0 {
		count := min(len(positions), statisticsPartitions)
		rest, err := scan.read(c, reader, positions[:count])
		if err != nil {
			return err
		}
		positions = append(rest, positions[count:]...)

		if at := c.server.now(); at.Sub(reported) >= reportEvery {
			reported = at
			progress := scan.statistics(at)
			if err := write(view.StatisticsEvent{Progress: &progress}); err != nil {
				return err
			}
		}
	}

	end := scan.statistics(c.server.now())
	return write(view.StatisticsEvent{End: &end})
}

// read fetches and counts the records at the given positions. It returns the next position of each partition that has
// more records.
func (n *statisticsScan) read(
	ctx context.Context, reader *rangeread.Reader, positions []rangeread.Position,
) ([]rangeread.Position, error) {
	got := reader.Read(ctx, positions)
	if err := ctx.Err(); err != nil {
		return nil, err
	}

	var rest []rangeread.Position
	for _, at := range positions {
		fetched := got[at.Partition]
		switch {
		case errors.Is(fetched.Err, rangeread.ErrDeleted):
			n.deleted.Add(at.Partition, at.Offset, fetched.Next)
		case fetched.Err != nil:
			return nil, failure.OfPartition(reader.Name, at.Partition, fetched.Err)
		}

		for _, r := range fetched.Records {
			n.add(r)
		}
		n.totals.Seen += jsontype.Int64(fetched.Next - at.Offset)
		at.Offset = fetched.Next
		if at.Offset < at.End {
			rest = append(rest, at)
		}
	}
	return rest, nil
}

func (n *statisticsScan) add(r *kgo.Record) {
	n.totals.Records++

	headers := 0
	for _, h := range r.Headers {
		headers += len(h.Key) + len(h.Value)
	}
	if len(r.Headers) > 0 {
		n.sizes.headers.Add(int64(headers))
	}

	if r.Key == nil {
		n.totals.NullKeys++
	} else {
		n.sizes.key.Add(int64(len(r.Key)))
		n.keys.Add(r.Key)
	}
	switch {
	case r.Value != nil:
		n.sizes.value.Add(int64(len(r.Value)))
	case r.Key != nil:
		n.totals.Tombstones++
	}

	if ms := jsontype.Int64(r.Timestamp.UnixMilli()); ms >= 0 {
		n.times.Add(int64(ms))
		if n.totals.Oldest < 0 || ms < n.totals.Oldest {
			n.totals.Oldest = ms
		}
		n.totals.Newest = max(n.totals.Newest, ms)
	}

	p := n.partitions[r.Partition]
	p.Records++
	p.Bytes += jsontype.Int64(len(r.Key) + len(r.Value) + headers)
}

// statistics returns the results so far.
func (n *statisticsScan) statistics(now time.Time) view.Statistics {
	const topKeys = 20
	result := n.totals
	result.Unavailable = n.deleted.AddWarning(result.Unavailable)
	result.Millis = jsontype.Millis(now.Sub(n.started).Milliseconds())
	result.Keys, result.Values, result.Headers = sizeStatistics(&n.sizes.key), sizeStatistics(&n.sizes.value), sizeStatistics(&n.sizes.headers)

	distinct, exact := n.keys.Distinct()
	result.Distinct, result.Estimated = jsontype.Int64(distinct), !exact
	for _, k := range n.keys.Top(topKeys) {
		result.TopKeys = append(result.TopKeys, view.KeyCount{
			Key:   records.PayloadOf(n.decoder.Part(&kgo.Record{Key: []byte(k.Key)}, true), records.PreviewBytes),
			Count: jsontype.Int64(k.Count), Over: jsontype.Int64(k.Over),
		})
	}

	result.StepMs = jsontype.Millis(n.times.StepMs())
	at, counts := n.times.Series()
	for i := range at {
		result.Times.Times = append(result.Times.Times, jsontype.Millis(at[i]))
		result.Times.Values = append(result.Times.Values, float64(counts[i]))
	}

	for _, p := range slices.Sorted(maps.Keys(n.partitions)) {
		result.Partitions = append(result.Partitions, *n.partitions[p])
	}
	return result
}

func sizeStatistics(s *tally.Sizes) view.SizeStatistics {
	v := view.SizeStatistics{Count: jsontype.Int64(s.Count), Sum: jsontype.Int64(s.Sum), Max: jsontype.Int64(s.Max),
		Median: jsontype.Int64(s.Quantile(0.5)), P95: jsontype.Int64(s.Quantile(0.95)), P99: jsontype.Int64(s.Quantile(0.99))}
	for _, b := range s.Bars() {
		v.Buckets = append(v.Buckets, view.SizeBar{Below: jsontype.Int64(b.Below), Count: jsontype.Int64(b.Count)})
	}
	return v
}
