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
	return mp == nil || !slices.Contains(mp.ISR, f.s.o.BrokerID)
}

// recordThrottled counts the bytes that a throttled partition received against the throttle.
func (f *fetcher) recordThrottled(fp *followedPartition, bytes int, highWatermark int64) {
	caughtUp := fp.offset >= highWatermark
	fp.caughtUp = fp.caughtUp && caughtUp // the response that completes the catch-up is still counted
	if bytes > 0 && f.throttles(fp) {
		f.s.followerThrottle.record(bytes)
	}
	fp.caughtUp = caughtUp
}

// admitThrottled selects the throttled partitions for the next request in round-robin order. It admits one partition
// for each full-size fetch that the remaining quota allows. The others are removed from the session, because the leader
// would otherwise keep sending their records. It returns the delay until it should be called again, or 0 if no
// partition is waiting.
func (f *fetcher) admitThrottled() time.Duration {
	f.due = slices.DeleteFunc(f.due, func(fp *followedPartition) bool {
		if !f.throttles(fp) {
			return false
		}
		fp.queue = queueThrottled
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

	// A partition that is no longer listed as throttled is admitted regardless of the quota.
	f.throttled = slices.DeleteFunc(f.throttled, func(fp *followedPartition) bool {
		if admitted <= 0 && fp.p.throttled.Load()&throttledFollower != 0 {
			f.leaveSession(fp)
			return false
		}
		admitted--
		fp.queue = queueNone
		f.markDue(fp)
		return true
	})

	if len(f.throttled) == 0 {
		return 0
	}
	return max(delay, time.Millisecond)
}
