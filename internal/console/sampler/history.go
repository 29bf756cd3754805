package sampler

import (
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/console/view"
)

// History stores the values of the last hour for charts.
type History struct {
	mu      sync.Mutex
	now     clusterValues
	hour    clusterSeries
	day     clusterSeries
	byGroup map[string]*groupHistory
}

type groupHistory struct {
	lag, members, out ring
	partitions        map[TopicPartition]*ring
	seen              time.Time

	// drift adds up the changes of lag in partitions that were known before. New or reset offsets
	// do not mean that a group is slow.
	drift   ring
	drifted float64
	before  map[TopicPartition]offsetLag
	sampled time.Time // when the committed offsets were requested
}

// offsetLag is a committed offset and its lag.
type offsetLag struct{ offset, lag int64 }

const (
	historyStep      = 5 * time.Second
	historyPoints    = 720 // an hour
	maxHistoryGroups = 500
	maxHistoryParts  = 64 // of each group
)

func newHistory() *History {
	h := &History{
		byGroup: map[string]*groupHistory{}, hour: clusterSeries{step: historyStep, points: historyPoints},
		day: clusterSeries{step: time.Minute, points: 24 * 60},
	}
	for i := range h.now {
		h.now[i] = unknownValue
	}
	return h
}

// ring is a series of values with a limited length.
type ring struct {
	times  []view.Millis
	values []float64
}

// add appends a point, or replaces the last one if that is too recent.
func (r *ring) add(at time.Time, value float64) {
	now := view.Millis(at.UnixMilli())
	n := len(r.times)
	if n > 1 && r.times[n-1]-r.times[n-2] < view.Millis(historyStep.Milliseconds()) {
		r.times[n-1], r.values[n-1] = now, value
		return
	}
	if n >= historyPoints {
		r.times, r.values = slices.Delete(r.times, 0, historyPoints/10), slices.Delete(r.values, 0, historyPoints/10)
	}
	r.times, r.values = append(r.times, now), append(r.values, value)
}

func (r *ring) series() view.Series {
	return view.Series{Times: slices.Clone(r.times), Values: slices.Clone(r.values)}
}

// last returns the latest value, or 0.
func (r *ring) last() float64 {
	if len(r.values) == 0 {
		return 0
	}
	return r.values[len(r.values)-1]
}

// largest returns the largest value since a time.
func (r *ring) largest(since view.Millis) float64 {
	most := 0.0
	for i, at := range r.times {
		if at >= since {
			most = max(most, r.values[i])
		}
	}
	return most
}

// groups adds the lag of all groups.
func (h *History) groups(e *Ends, g *Groups) {
	h.mu.Lock()
	defer h.mu.Unlock()
	all, out, unknown := 0.0, 0.0, 0
	for name, s := range g.Groups {
		if s.At.IsZero() && s.err == nil && s.Kind != "share" {
			unknown++ // its details have not been requested yet
			continue
		}
		all += float64(max(0, s.Lag(e, "")))
		out += s.Out()
		gh := h.byGroup[name]
		if gh == nil {
			if len(h.byGroup) >= maxHistoryGroups {
				continue
			}
			gh = &groupHistory{partitions: map[TopicPartition]*ring{}}
			h.byGroup[name] = gh
		}
		gh.add(g.At, s, e)
	}
	if unknown == 0 {
		h.now[chartLag], h.now[chartRecordsOut] = all, out
	}
	for name, gh := range h.byGroup {
		if g.At.Sub(gh.seen) > time.Hour {
			delete(h.byGroup, name)
		}
	}
}

func (gh *groupHistory) add(at time.Time, s *Group, e *Ends) {
	gh.seen = at
	lag := s.Lag(e, "")
	if lag < 0 || !s.At.After(gh.sampled) {
		return // nothing new
	}
	gh.sampled = s.At
	gh.lag.add(at, float64(lag))
	gh.drift.add(at, gh.drifted+gh.lagChange(s, e))
	gh.drifted = gh.drift.values[len(gh.drift.values)-1]
	gh.members.add(at, float64(len(s.Members)))
	gh.out.add(at, s.Out())
	for p, c := range s.Commits {
		l, ok := LagOf(e.Get(p.Topic, p.Partition), c.Offset)
		r := gh.partitions[p]
		if !ok || r == nil && (l == 0 || len(gh.partitions) >= maxHistoryParts) {
			continue
		}
		if r == nil {
			r = &ring{}
			gh.partitions[p] = r
		}
		r.add(at, float64(l))
	}
}

// lagChange returns by how much the lag has grown since the last update.
func (gh *groupHistory) lagChange(s *Group, e *Ends) float64 {
	sum := 0.0
	now := make(map[TopicPartition]offsetLag, len(s.Commits))
	for p, c := range s.Commits {
		l, ok := LagOf(e.Get(p.Topic, p.Partition), c.Offset)
		if !ok {
			continue
		}
		now[p] = offsetLag{c.Offset, l}
		if was, known := gh.before[p]; known && c.Offset >= was.offset {
			sum += float64(l - was.lag)
		}
	}
	gh.before = now
	return sum
}

// trendWindow is the period for computing a trend.
const trendWindow = time.Minute

// trend compares the lag at the end of the last minute with that at its beginning.
func (gh *groupHistory) trend() view.Trend {
	n := len(gh.drift.times)
	if n < 3 {
		return view.TrendUnknown
	}
	from := n - 1
	for from > 0 && gh.drift.times[n-1]-gh.drift.times[from-1] <= view.Millis(trendWindow.Milliseconds()) {
		from--
	}
	values := gh.drift.values[from:]
	third := max(1, len(values)/3)
	before, now := mean(values[:third]), mean(values[len(values)-third:])
	// Consumers commit every five seconds: what they read meanwhile looks like lag.
	const commits = 10 // seconds
	margin := max(1, gh.lag.last()*0.02, gh.out.last()*commits)
	switch {
	case now > before+margin:
		return view.TrendGrowing
	case now < before-margin:
		return view.TrendFalling
	}
	return view.TrendSteady
}

func mean(values []float64) float64 {
	sum := 0.0
	for _, v := range values {
		sum += v
	}
	return sum / float64(max(1, len(values)))
}

// TrendOf returns the trend of a group's lag.
func (h *History) TrendOf(group string) view.Trend {
	h.mu.Lock()
	defer h.mu.Unlock()
	if gh := h.byGroup[group]; gh != nil {
		return gh.trend()
	}
	return view.TrendUnknown
}

// Group returns the charts of a group. They are empty if it is unknown.
func (h *History) Group(name string) view.GroupHistory {
	h.mu.Lock()
	defer h.mu.Unlock()
	gh := h.byGroup[name]
	if gh == nil {
		return view.GroupHistory{}
	}
	v := view.GroupHistory{Lag: gh.lag.series(), Members: gh.members.series(), Out: gh.out.series()}
	for p, r := range gh.partitions {
		v.Partitions = append(v.Partitions, view.PartitionLags{Topic: p.Topic, Partition: p.Partition, Lag: r.series()})
	}
	slices.SortFunc(v.Partitions, func(a, b view.PartitionLags) int {
		return ComparePartitions(TopicPartition{a.Topic, a.Partition}, TopicPartition{b.Topic, b.Partition})
	})
	return v
}

// GroupLag returns the chart of a group's lag.
func (h *History) GroupLag(name string) view.Series {
	h.mu.Lock()
	defer h.mu.Unlock()
	if gh := h.byGroup[name]; gh != nil {
		return gh.lag.series()
	}
	return view.Series{}
}

// LargestLag returns the largest lag of a group since a time.
func (h *History) LargestLag(group string, since time.Time) int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	gh := h.byGroup[group]
	if gh == nil {
		return 0
	}
	return int64(gh.lag.largest(view.Millis(since.UnixMilli())))
}

// Sparkline returns the lag of a group in the last hour, in at most n points.
func (h *History) Sparkline(group string, n int) []float64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	gh := h.byGroup[group]
	if gh == nil || len(gh.lag.values) == 0 {
		return nil
	}
	times, values := gh.lag.times, gh.lag.values
	from, _ := slices.BinarySearch(times, times[len(times)-1]-view.Millis(time.Hour.Milliseconds()))
	values = values[from:]
	n = min(n, len(values))
	line := make([]float64, n)
	for i := range line {
		line[i] = slices.Max(values[i*len(values)/n : (i+1)*len(values)/n])
	}
	return line
}
