package tally

import (
	"maps"
	"slices"
	"time"
)

// maxBuckets is the maximum number of buckets of Times.
const maxBuckets = 800

// Times counts records by timestamp. Buckets start out one minute wide and widen when their number exceeds maxBuckets.
type Times struct {
	stepMs int64
	count  map[int64]int64 // by the start time of the bucket
}

// NewTimes returns an empty Times.
func NewTimes() *Times {
	return &Times{stepMs: time.Minute.Milliseconds(), count: map[int64]int64{}}
}

// Add counts a timestamp in milliseconds since the Unix epoch. Negative timestamps are ignored.
func (t *Times) Add(ms int64) {
	if ms < 0 {
		return
	}
	t.count[ms-ms%t.stepMs]++
	for len(t.count) > maxBuckets {
		t.grow()
	}
}

// grow widens the buckets from a minute to an hour, then to a day, and then by a factor of 30 each time.
func (t *Times) grow() {
	factor := int64(30)
	switch time.Duration(t.stepMs) * time.Millisecond {
	case time.Minute:
		factor = 60
	case time.Hour:
		factor = 24
	}
	t.stepMs *= factor

	larger := map[int64]int64{}
	for at, n := range t.count {
		larger[at-at%t.stepMs] += n
	}
	t.count = larger
}

// StepMs returns the width of a bucket.
func (t *Times) StepMs() int64 { return t.stepMs }

// Series returns the start time of each bucket, in milliseconds since the Unix epoch, and its count. Gaps are filled
// with empty buckets, up to a limit.
func (t *Times) Series() (at []int64, counts []int64) {
	for _, ms := range slices.Sorted(maps.Keys(t.count)) {
		if n := len(at); n > 0 {
			for gap := at[n-1] + t.stepMs; gap < ms && len(at) < 2*maxBuckets; gap += t.stepMs {
				at, counts = append(at, gap), append(counts, 0)
			}
		}
		at, counts = append(at, ms), append(counts, t.count[ms])
	}
	return at, counts
}
