package sampler

import (
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/console/view"
)

// History tracks the recent lag of each group in order to compute its trend. Charts use history.Store instead.
type History struct {
	mu      sync.Mutex
	byGroup map[string]*groupHistory
}

type groupHistory struct {
	lag, out ring
	seen     time.Time

	// drift accumulates the lag changes of previously known partitions, so that new or reset offsets do not make a
	// group look slow.
	drift   ring
	drifted float64
	before  map[TopicPartition]offsetLag
	sampled time.Time // when the committed offsets were requested
}

// offsetLag is a committed offset and its lag.
type offsetLag struct{ offset, lag int64 }

const (
	historyStep      = 5 * time.Second
	historyPoints    = 720 // one hour
	maxHistoryGroups = 500
)

func newHistory() *History { return &History{byGroup: map[string]*groupHistory{}} }

// ring is a time series of bounded length.
type ring struct {
	times  []view.Millis
	values []float64
}

// add appends a point, or replaces the last point if it is less than historyStep after its predecessor.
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

// last returns the latest value, or 0 if there is none.
func (r *ring) last() float64 {
	if len(r.values) == 0 {
		return 0
	}
	return r.values[len(r.values)-1]
}

// largest returns the maximum value at or after since.
func (r *ring) largest(since view.Millis) float64 {
	limit := 0.0
	for i, at := range r.times {
		if at >= since {
			limit = max(limit, r.values[i])
		}
	}
	return limit
}

// groups records the current lag of all groups.
func (h *History) groups(e *Ends, g *Groups) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for name, s := range g.Groups {
		if s.At.IsZero() && s.err == nil && s.Kind != "share" {
			continue // not described yet
		}
		gh := h.byGroup[name]
		if gh == nil {
			if !h.hasRoom(s, len(g.Groups)) {
				continue
			}
			gh = &groupHistory{}
			h.byGroup[name] = gh
		}
		gh.add(g.At, s, e)
	}
	for name, gh := range h.byGroup {
		if g.At.Sub(gh.seen) > time.Hour {
			delete(h.byGroup, name)
		}
	}
}

// hasRoom reports whether to start the history of a group. If not all groups fit, the active ones come first, and those that
// someone opens have room of their own.
func (h *History) hasRoom(s *Group, groups int) bool {
	if s.viewed && s.isActive() {
		return len(h.byGroup) < 2*maxHistoryGroups
	}
	return len(h.byGroup) < maxHistoryGroups && (groups <= maxHistoryGroups || s.isActive())
}

func (gh *groupHistory) add(at time.Time, s *Group, e *Ends) {
	gh.seen = at
	lag := s.Lag(e, "")
	if lag < 0 || !s.At.After(gh.sampled) {
		return // no new sample
	}
	gh.sampled = s.At
	gh.lag.add(at, float64(lag))
	gh.drift.add(at, gh.drifted+gh.lagChange(s, e))
	gh.drifted = gh.drift.values[len(gh.drift.values)-1]
	gh.out.add(at, s.Out())
}

// lagChange returns the increase in lag since the previous update.
func (gh *groupHistory) lagChange(s *Group, e *Ends) float64 {
	sum := 0.0
	now := make(map[TopicPartition]offsetLag, len(s.Commits))
	for p, c := range s.Commits {
		l, ok := c.Lag(e.Get(p.Topic, p.Partition))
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

// trendWindow is the period over which a trend is computed.
const trendWindow = time.Minute

// trend compares the mean lag in the last third of trendWindow with that in the first third.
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
	// Consumers commit every five seconds by default, and records consumed between commits appear as lag.
	const commits = 10 // seconds
	margin := max(1, gh.out.last()*commits)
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

// LargestLag returns a group's maximum lag since the given time.
func (h *History) LargestLag(group string, since time.Time) int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	gh := h.byGroup[group]
	if gh == nil {
		return 0
	}
	return int64(gh.lag.largest(view.Millis(since.UnixMilli())))
}
