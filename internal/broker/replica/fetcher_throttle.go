package replica

import (
	"slices"
	"time"
)

// throttles reports whether follower.replication.throttled.rate applies to a partition. It does not
// apply to replicas in the ISR, because producers wait for them, nor to those about to join it.
func (f *fetcher) throttles(followed *followedPartition) bool {
	if followed.p.throttled.Load()&throttledFollower == 0 || followed.caughtUp {
		return false
	}
	meta := f.set.metadataOf(followed.p)
	return meta == nil || !slices.Contains(meta.ISR, f.set.opts.BrokerID)
}

// recordThrottled counts the bytes that a throttled partition received against the throttle.
func (f *fetcher) recordThrottled(followed *followedPartition, bytes int, highWatermark int64) {
	caughtUp := followed.offset >= highWatermark
	followed.caughtUp = followed.caughtUp && caughtUp // the response that completes the catch-up is still counted
	if bytes > 0 && f.throttles(followed) {
		f.set.followerThrottle.record(bytes)
	}
	followed.caughtUp = caughtUp
}

// admitThrottled selects the throttled partitions for the next request in round-robin order. It admits one partition
// for each full-size fetch that the remaining quota allows. The others are removed from the session, because the leader
// would otherwise keep sending their records. It returns the delay until it should be called again, or 0 if no
// partition is waiting.
func (f *fetcher) admitThrottled() time.Duration {
	f.due = slices.DeleteFunc(f.due, func(followed *followedPartition) bool {
		if !f.throttles(followed) {
			return false
		}
		followed.queue = queueThrottled
		f.throttled = append(f.throttled, followed)
		return true
	})
	if len(f.throttled) == 0 {
		return 0
	}

	throttle := &f.set.followerThrottle
	delay := throttle.delay()
	admitted := 0
	if delay == 0 {
		admitted = max(throttle.limiter.Available()/int(f.set.opts.Replication.FetchMaxBytes), 1)
	} else {
		f.set.recordThrottled(f.set.opts.BrokerID, throttle)
	}

	// A partition that is no longer listed as throttled is admitted regardless of the quota.
	f.throttled = slices.DeleteFunc(f.throttled, func(followed *followedPartition) bool {
		if admitted <= 0 && followed.p.throttled.Load()&throttledFollower != 0 {
			f.leaveSession(followed)
			return false
		}
		admitted--
		followed.queue = queueNone
		f.markDue(followed)
		return true
	})

	if len(f.throttled) == 0 {
		return 0
	}
	return max(delay, time.Millisecond)
}
