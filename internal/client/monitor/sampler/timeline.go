package sampler

import (
	"slices"
	"time"
)

// timeline holds the values that something had at a few times, the oldest first. It is immutable.
type timeline []point

type point struct {
	at    time.Time
	value int64
}

// maxPoints limits the size of a timeline, which keeps its points at most about a fifteenth of its length apart.
const maxPoints = 32

// add appends a point. A full timeline loses the point whose neighbors are closest together, but never the first two or the last.
func (t timeline) add(at time.Time, value int64) timeline {
	t = slices.Concat(t, timeline{{at, value}})
	if len(t) <= maxPoints {
		return t
	}

	gap := func(i int) time.Duration { return t[i+1].at.Sub(t[i-1].at) }
	drop := 2
	for i := drop; i < len(t)-1; i++ {
		if gap(i) < gap(drop) {
			drop = i
		}
	}
	return slices.Delete(t, drop, drop+1)
}

// last returns the newest value, or 0 if there is none.
func (t timeline) last() int64 {
	if len(t) == 0 {
		return 0
	}
	return t[len(t)-1].value
}

// above drops the leading points whose values are at most floor.
func (t timeline) above(floor int64) timeline {
	for len(t) > 0 && t[0].value <= floor {
		t = t[1:]
	}
	return t
}

// since drops the points that are not needed to know the change from start until now.
func (t timeline) since(start time.Time) timeline {
	for len(t) > 1 && !t[1].at.After(start) {
		t = t[1:]
	}
	return t
}

// sinceOrLastChange is like since, but keeps at least the last two points.
func (t timeline) sinceOrLastChange(start time.Time) timeline {
	keep := max(len(t.since(start)), min(len(t), 2))
	return t[len(t)-keep:]
}
