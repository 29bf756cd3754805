package replica

import (
	"cmp"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/ratelimit"
)

// throttle limits the bytes per second of throttled replicas, so that a reassignment leaves
// bandwidth for clients (KIP-73).
type throttle struct {
	rate    func() int64 // bytes per second
	limiter *ratelimit.Limiter
}

// newThrottle returns a throttle whose burst is what the rate allows within window; 0 for a second.
func newThrottle(rate func() int64, window time.Duration) throttle {
	return throttle{rate: rate, limiter: ratelimit.New(time.Now, ratelimit.Unlimited, cmp.Or(window, time.Second))}
}

// record counts bytes that were sent or received.
func (t *throttle) record(bytes int) {
	t.limiter.SetRate(float64(t.rate()))
	t.limiter.Take(bytes)
}

// delay returns how long to pause before asking again; 0 if the rate is not exceeded.
func (t *throttle) delay() time.Duration {
	t.limiter.SetRate(float64(t.rate()))
	if delay := t.limiter.Delay(); delay > 0 {
		return min(delay, maxThrottleDelay) + time.Millisecond
	}
	return 0
}

// maxThrottleDelay is the longest pause before a throttle checks whether its rate has changed.
const maxThrottleDelay = time.Second

// Bits of Partition.throttled.
const (
	throttledLeader   = 1 << iota // this broker's leader role in it is throttled
	throttledFollower             // its follower role is
)

// applyThrottles checks whether the topic's settings name this replica.
func (p *Partition) applyThrottles(settings *topicConfig) {
	me := strconv.Itoa(int(p.number)) + ":" + strconv.Itoa(int(p.topic.set.o.BrokerID))
	bits := uint32(0)
	if names(settings.LeaderThrottledReplicas, me) {
		bits |= throttledLeader
	}
	if names(settings.FollowerThrottledReplicas, me) {
		bits |= throttledFollower
	}
	p.throttled.Store(bits)
}

// names reports whether a list of replicas contains one, or all.
func names(list []string, replica string) bool {
	for _, s := range list {
		if s == replica || s == "*" {
			return true
		}
	}
	return false
}

// throttles reports whether the leader limits what it sends to a replica. It never limits
// replicas in sync, because producers wait for them, nor does their traffic count.
func (p *Partition) throttles(replica int32) bool {
	if p.throttled.Load()&throttledLeader == 0 {
		return false
	}
	l := p.lead.Load()
	return l != nil && !contains(l.isr, replica)
}
