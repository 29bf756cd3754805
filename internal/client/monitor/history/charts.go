package history

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/client/jsontype"
)

// Unknown marks a value that could not be measured. Charts show it as a gap.
const Unknown = -1

// Size limits of the charts.
const (
	maxRows         = 500  // per sample, for topics and for groups each
	maxSeries       = 5000 // distinct topics and group-topic pairs in all samples
	maxRecentPoints = 900
	maxMergedPoints = 1600
)

// Samples are kept as they are for recentPeriod, and are then merged into one per mergedStep.
const (
	recentPeriod jsontype.Millis = 60 * 60 * 1000
	mergedStep   jsontype.Millis = 60 * 1000
)

// Sample is the state of a cluster at one time. Rates are averages since the previous sample.
type Sample struct {
	// Since is the time of the previous sample, or zero if collection was interrupted.
	Since, At time.Time
	Known     Known
	Brokers   BrokerValues
	Topics    []TopicValues // idle topics may be omitted
	Groups    []GroupValues
}

// Known lists the parts of a sample that were measured.
type Known struct {
	Records bool `json:"records,omitempty"`
	Growth  bool `json:"growth,omitempty"`
	Groups  bool `json:"groups,omitempty"`
}

// BrokerValues come from the brokers' metrics and cover all topics. Each may be Unknown.
type BrokerValues struct {
	BytesIn   float32 `json:"bytesIn"`   // per second
	BytesOut  float32 `json:"bytesOut"`  // per second
	ProduceMs float32 `json:"produceMs"` // p99
	FetchMs   float32 `json:"fetchMs"`   // p99
}

// TopicValues are the records and log bytes that were appended to a topic per second. Each may be Unknown.
type TopicValues struct {
	Topic           string
	Records, Growth float64
}

// GroupValues are a group's lag in one topic and the records that it committed there per second. Each may be Unknown.
type GroupValues struct {
	Group, Topic   string
	Lag, Committed float64
	Members        int // of the whole group; -1 if unknown, which is stored as math.MaxUint16
}

// seriesKey identifies a topic (Group is empty) or a group's position in a topic.
type seriesKey struct {
	Topic string `json:"topic,omitempty"`
	Group string `json:"group,omitempty"`
}

// seriesID is an index into charts.series. ID 0 is the sum of everything that exceeds a size limit.
type seriesID = uint16

// row is the compact form of TopicValues (rate: records, value: growth) and GroupValues (rate: committed, value: lag).
type row struct {
	id, members uint16
	rate, value float32
}

// point is a stored sample. Its rows are immutable and sorted by ID. Consecutive points share equal rows.
type point struct {
	since, at      jsontype.Millis
	known          Known
	brokers        BrokerValues
	topics, groups []row
}

type series struct {
	key      seriesKey
	lastSeen jsontype.Millis
}

type charts struct {
	merged, recent []point // oldest first
	unsaved        int     // points at the end of recent that are not in the file
	series         []series
	ids            map[seriesKey]seriesID
	free           []seriesID
}

// AddSample stores a sample.
func (s *Store) AddSample(sample Sample) {
	s.mu.Lock()
	defer s.mu.Unlock()

	c := &s.charts
	added := point{since: millis(sample.Since), at: millis(sample.At), known: sample.Known, brokers: sample.Brokers}
	if sample.Since.IsZero() {
		added.since = added.at
	}

	var topics, groups []namedRow
	for _, t := range sample.Topics {
		topics = append(topics, namedRow{seriesKey{Topic: t.Topic}, row{rate: float32(t.Records), value: float32(t.Growth)}})
	}
	for _, g := range sample.Groups {
		members := uint16(min(g.Members, math.MaxUint16)) // -1 wraps around to math.MaxUint16
		groups = append(groups, namedRow{seriesKey{g.Topic, g.Group}, row{members: members, rate: float32(g.Committed), value: float32(g.Lag)}})
	}

	c.add(added, topics, groups)
	s.notify()
}

type namedRow struct {
	key seriesKey
	row
}

// add appends a point with the given rows, and enforces the retention and the size limits.
func (c *charts) add(p point, topics, groups []namedRow) {
	// After the clock was set back, the points that now lie in the future are dropped.
	for _, list := range []*[]point{&c.recent, &c.merged} {
		for n := len(*list); n > 0 && (*list)[n-1].at >= p.at; n-- {
			*list = (*list)[:n-1]
		}
	}

	p.topics, p.groups = c.intern(topics, p.at), c.intern(groups, p.at)
	c.recent = appendPoint(c.recent, p)
	c.compact(p.at)
	c.unsaved = min(c.unsaved+1, len(c.recent))
}

// appendPoint appends a point, which shares the rows of the previous one if they are equal.
func appendPoint(list []point, p point) []point {
	if n := len(list); n > 0 {
		if slices.Equal(list[n-1].topics, p.topics) {
			p.topics = list[n-1].topics
		}
		if slices.Equal(list[n-1].groups, p.groups) {
			p.groups = list[n-1].groups
		}
	}
	return append(list, p)
}

// intern replaces names by IDs. At most the maxRows largest rows get one.
func (c *charts) intern(named []namedRow, now jsontype.Millis) []row {
	rows := make([]row, len(named))
	if len(named) > maxRows {
		slices.SortStableFunc(named, func(a, b namedRow) int { return compareRows(a.row, b.row) })
	}

	for i, r := range named {
		rows[i] = r.row
		if i < maxRows {
			rows[i].id = c.idOf(r.key, now)
		}
	}
	return limitRows(rows)
}

// compareRows orders the largest values first.
func compareRows(a, b row) int {
	return cmp.Or(cmp.Compare(b.value, a.value), cmp.Compare(b.rate, a.rate))
}

// limitRows keeps the maxRows largest rows that have a name, and adds up the others under ID 0.
func limitRows(rows []row) []row {
	slices.SortFunc(rows, func(a, b row) int { return cmp.Or(compareRows(a, b), cmp.Compare(a.id, b.id)) })

	kept := make([]row, 0, min(len(rows), maxRows+1))
	var rest row
	for _, r := range rows {
		if r.id != 0 && len(kept) < maxRows {
			kept = append(kept, r)
		} else {
			rest.rate, rest.value = sum(rest.rate, r.rate), sum(rest.value, r.value)
		}
	}

	if len(kept) < len(rows) {
		kept = append(kept, rest)
	}
	slices.SortFunc(kept, func(a, b row) int { return cmp.Compare(a.id, b.id) })
	return kept
}

// sum adds two values. The result is Unknown if either is.
func sum[T float32 | float64](a, b T) T {
	if a < 0 || b < 0 {
		return Unknown
	}
	return a + b
}

// idOf returns the ID of a series, or 0 if it cannot have one.
func (c *charts) idOf(key seriesKey, now jsontype.Millis) seriesID {
	if c.ids == nil {
		c.ids, c.series = map[seriesKey]seriesID{}, make([]series, 1) // ID 0 is reserved
	}

	id, ok := c.ids[key]
	switch {
	case ok:
	case key.Topic == unnamed || len(key.Topic) > maxNameBytes || len(key.Group) > maxNameBytes:
		return 0
	case len(c.free) > 0:
		id, c.free = c.free[0], c.free[1:]
	case len(c.series) <= maxSeries:
		id = seriesID(len(c.series))
		c.series = append(c.series, series{})
	default:
		return 0
	}

	c.ids[key] = id
	c.series[id] = series{key: key, lastSeen: max(now, c.series[id].lastSeen)}
	return id
}

// compact merges old points, and drops expired points and the series that only they refer to.
func (c *charts) compact(now jsontype.Millis) {
	// Each iteration merges the oldest points that lie in the same step, have the same known parts and follow each other without a gap.
	for c.recent[0].at/mergedStep < (now-recentPeriod)/mergedStep || len(c.recent) > maxRecentPoints {
		n, first := 1, c.recent[0]
		for n < len(c.recent)-1 && c.recent[n].at/mergedStep == first.at/mergedStep &&
			c.recent[n].known == first.known && c.recent[n].since == c.recent[n-1].at {
			n++
		}
		c.merged = appendPoint(c.merged, merge(c.recent[:n]))
		c.recent = slices.Delete(c.recent, 0, n)
	}

	oldest := now - jsontype.Millis(Retention.Milliseconds())
	n := 0
	for n < len(c.merged) && (c.merged[n].at < oldest || len(c.merged)-n > maxMergedPoints) {
		n++
	}
	if n == 0 {
		return
	}

	expired := c.merged[n-1].at
	c.merged = slices.Delete(c.merged, 0, n)
	for key, id := range c.ids {
		if c.series[id].lastSeen <= expired {
			delete(c.ids, key)
			c.series[id] = series{}
			c.free = append(c.free, id)
		}
	}
}

// merge combines consecutive points. Rates are averaged, latencies are the maximum, and lag is the last value.
func merge(points []point) point {
	last := points[len(points)-1]
	if len(points) == 1 {
		return last
	}

	merged := point{since: points[0].since, at: last.at, known: last.known, brokers: BrokerValues{ProduceMs: Unknown, FetchMs: Unknown}}
	topics, groups := map[seriesID]row{}, map[seriesID]row{}
	for _, r := range last.groups {
		groups[r.id] = row{id: r.id, members: r.members, value: r.value}
	}

	// Each point is weighted by its duration. Groups that are not in the last point are omitted.
	for _, p := range points {
		weight := float32(p.at-p.since) / float32(merged.at-merged.since)
		add := func(total, value float32) float32 {
			if value < 0 {
				return Unknown
			}
			return sum(total, value*weight)
		}
		merged.brokers = BrokerValues{
			BytesIn:   add(merged.brokers.BytesIn, p.brokers.BytesIn),
			BytesOut:  add(merged.brokers.BytesOut, p.brokers.BytesOut),
			ProduceMs: max(merged.brokers.ProduceMs, p.brokers.ProduceMs),
			FetchMs:   max(merged.brokers.FetchMs, p.brokers.FetchMs),
		}
		for _, r := range p.topics {
			t := topics[r.id]
			topics[r.id] = row{id: r.id, rate: add(t.rate, r.rate), value: add(t.value, r.value)}
		}
		for _, r := range p.groups {
			if g, ok := groups[r.id]; ok {
				g.rate = add(g.rate, r.rate)
				groups[r.id] = g
			}
		}
	}

	merged.topics = limitRows(slices.Collect(maps.Values(topics)))
	merged.groups = limitRows(slices.Collect(maps.Values(groups)))
	return merged
}
