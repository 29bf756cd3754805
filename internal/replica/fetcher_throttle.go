package replica

import (
	"slices"
	"time"
)

// throttles reports whether follower.replication.throttled.rate applies to a partition. It does not
// apply to replicas in the ISR, because producers wait for them, nor to those about to join it.
func (f *fetcher) throttles(fp *followedPartition) bool {
	if fp.p.throttled.Load()&throttledFollower == 0 || fp.caughtUp {
		return false
	}
	mp := f.s.metadataOf(fp.p)
	return mp == nil || !contains(mp.ISR, f.s.o.BrokerID)
}

// recordThrottled counts the bytes of a response that a throttled partition has appended.
func (f *fetcher) recordThrottled(fp *followedPartition, bytes int, highWatermark int64) {
	caughtUp := fp.offset >= highWatermark
	fp.caughtUp = fp.caughtUp && caughtUp // the response with which it catches up still counts
	if bytes > 0 && f.throttles(fp) {
		f.s.followerThrottle.record(bytes)
	}
	fp.caughtUp = caughtUp
}

// admitThrottled decides which throttled partitions the next request includes. They take turns, as
// many at a time as the throttle has full fetches left for. The others wait outside the session, or
// the leader would send their records anyway. It returns when to call it again; 0 if none waits.
func (f *fetcher) admitThrottled() time.Duration {
	f.due = slices.DeleteFunc(f.due, func(fp *followedPartition) bool {
		if !f.throttles(fp) {
			return false
		}
		fp.isDue, fp.isThrottled = false, true
		f.throttled = append(f.throttled, fp)
		return true
	})
	if len(f.throttled) == 0 {
		return 0
	}
	t, admitted := &f.s.followerThrottle, 0
	delay := t.delay()
	if delay == 0 {
		admitted = max(t.limiter.Available()/int(f.s.o.Replication.FetchMaxBytes), 1)
	}
	f.throttled = slices.DeleteFunc(f.throttled, func(fp *followedPartition) bool {
		if admitted <= 0 && fp.p.throttled.Load()&throttledFollower != 0 {
			f.leaveSession(fp)
			return false
		}
		admitted--
		fp.isThrottled = false
		f.makeDue(fp)
		return true
	})
	if len(f.throttled) == 0 {
		return 0
	}
	return max(delay, time.Millisecond)
}
