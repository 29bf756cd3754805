package replica

import (
	"slices"
	"sync"
)

const (
	// delayIntervalMs is the length of the intervals for which the longest delay of a follower is kept. An average would hide a follower
	// that pauses, because it makes thousands of fast fetches between two pauses.
	delayIntervalMs = 10_000
	// recentIntervals make up the current delay, and the rest of keptIntervals the usual one.
	recentIntervals, keptIntervals = 6, 180
	// minIntervals is the number of recent intervals that must have records, so that one pause, such as a restart, is not the median.
	minIntervals = 4
	// throttledForMs is how long a throttle is reported after it has held records back. It is well above maxThrottleDelay.
	throttledForMs = 10_000
	// failedForMs is how long a failed fetch is reported. It exceeds the time that the next attempt takes to time out.
	failedForMs = 60_000
)

// FollowerStats is what a broker has recently measured about a follower. That may be the broker itself, for which it knows only Throttle.
type FollowerStats struct {
	// DelayMs is how long records have waited for the follower in the partitions in whose ISR it is: the median, over the intervals of the
	// last minute, of the longest time from an append to the fetch that acknowledged it. It is -1 if there were too few records.
	DelayMs int64
	// UsualMs is the lower quartile of the same for the half hour before, or -1 if there were no records.
	UsualMs int64
	// Throttle is the rate, in bytes per second, of this broker's replication throttle if that is holding the follower back, or else -1.
	Throttle int64
	// FetchErr is set if this broker has repeatedly failed to fetch from the other one, as its leader, within the last minute.
	FetchErr error
}

// followerHistory holds the measurements for FollowerStats. Times are those of Set.monotonicMs. The zero value is ready to use.
type followerHistory struct {
	mu sync.Mutex
	// byID has an entry for each broker that has been assigned a replica since the start. Each takes at most 3 KiB.
	byID map[int32]*followerRecord
}

type followerRecord struct {
	// delays is a ring that is indexed by the number of the interval.
	delays [keptIntervals]struct{ untilMs, longestMs int64 }
	// throttledUntilMs is when throttleRate stops being reported.
	throttledUntilMs, throttleRate int64
	// failedUntilMs is when fetchErr stops being reported.
	failedUntilMs int64
	fetchErr      error
}

// lock locks the history and returns the record of a follower. The caller must unlock mu.
func (h *followerHistory) lock(id int32) *followerRecord {
	h.mu.Lock()
	if h.byID == nil {
		h.byID = map[int32]*followerRecord{}
	}
	if h.byID[id] == nil {
		h.byID[id] = new(followerRecord)
	}
	return h.byID[id]
}

// recordDelay records the longest time for which the records that one fetch acknowledges have waited for it.
func (h *followerHistory) recordDelay(id int32, delayMs, nowMs int64) {
	number := nowMs / delayIntervalMs
	interval := &h.lock(id).delays[number%keptIntervals]
	defer h.mu.Unlock()

	if interval.untilMs <= nowMs { // the slot is unused, or from the previous turn of the ring
		interval.untilMs, interval.longestMs = (number+1)*delayIntervalMs, 0
	}
	interval.longestMs = max(interval.longestMs, delayMs)
}

// recordThrottled records that a throttle has held back the records for a follower.
func (s *Set) recordThrottled(id int32, by *throttle) {
	record := s.followers.lock(id)
	defer s.followers.mu.Unlock()
	record.throttledUntilMs, record.throttleRate = s.monotonicMs()+throttledForMs, by.rate()
}

// recordFetchFailure records that a fetch from a leader has failed.
func (s *Set) recordFetchFailure(leader int32, err error) {
	record := s.followers.lock(leader)
	defer s.followers.mu.Unlock()
	record.failedUntilMs, record.fetchErr = s.monotonicMs()+failedForMs, err
}

// Followers returns the measurements of each follower, by broker ID.
func (s *Set) Followers() map[int32]FollowerStats {
	s.followers.mu.Lock()
	defer s.followers.mu.Unlock()

	all := map[int32]FollowerStats{}
	for id, record := range s.followers.byID {
		all[id] = record.stats(s.monotonicMs())
	}
	return all
}

func (r *followerRecord) stats(nowMs int64) FollowerStats {
	var recent, earlier []int64
	for _, interval := range &r.delays {
		switch age := (nowMs - interval.untilMs) / delayIntervalMs; {
		case interval.untilMs == 0 || age >= keptIntervals:
		case age < recentIntervals:
			recent = append(recent, interval.longestMs)
		default:
			earlier = append(earlier, interval.longestMs)
		}
	}
	slices.Sort(recent)
	slices.Sort(earlier)

	stats := FollowerStats{DelayMs: -1, UsualMs: -1, Throttle: -1}
	if len(recent) >= minIntervals {
		stats.DelayMs = recent[(len(recent)-1)/2]
	}
	if len(earlier) > 0 {
		stats.UsualMs = earlier[len(earlier)/4] // the median would soon accept a lasting problem as usual
	}
	if nowMs < r.throttledUntilMs {
		stats.Throttle = r.throttleRate
	}
	if nowMs < r.failedUntilMs {
		stats.FetchErr = r.fetchErr
	}
	return stats
}
