package replica

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
)

// throttle limits the bytes per second of throttled replicas, so that a reassignment leaves
// bandwidth for clients (KIP-73).
type throttle struct {
	rate    func() int64 // bytes per second
	limiter *ratelimit.Limiter
}

// newThrottle returns a throttle that allows a burst of one window's worth of bytes. A zero window means one second.
func newThrottle(rate func() int64, window time.Duration) throttle {
	return throttle{rate: rate, limiter: ratelimit.New(time.Now, ratelimit.Unlimited, cmp.Or(window, time.Second))}
}

// record counts bytes that were sent or received.
func (t *throttle) record(bytes int) {
	t.limiter.SetRate(float64(t.rate()))
	t.limiter.Take(bytes)
}

// delay returns how long to wait before checking again, or 0 if the rate is not exceeded.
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
	throttledLeader   = 1 << iota // the replica is throttled as a leader
	throttledFollower             // the replica is throttled as a follower
)

// applyThrottles updates p.throttled from the topic's lists of throttled replicas.
func (p *Partition) applyThrottles(settings *topicConfig) {
	me := strconv.Itoa(int(p.number)) + ":" + strconv.Itoa(int(p.topic.set.opts.BrokerID))
	bits := uint32(0)
	if matchesReplica(settings.LeaderThrottledReplicas, me) {
		bits |= throttledLeader
	}
	if matchesReplica(settings.FollowerThrottledReplicas, me) {
		bits |= throttledFollower
	}
	p.throttled.Store(bits)
}

// matchesReplica reports whether a list of throttled replicas contains replica or the wildcard.
func matchesReplica(list []string, replica string) bool {
	return slices.Contains(list, replica) || slices.Contains(list, "*")
}

// throttles reports whether the leader throttle applies to a replica. In-sync replicas are neither throttled nor
// counted, because producers wait for them. The same applies to one that has reached a stalled high watermark.
func (p *Partition) throttles(replica int32) bool {
	if p.throttled.Load()&throttledLeader == 0 {
		return false
	}
	leader := p.lead.Load()
	if leader == nil || slices.Contains(leader.isr, replica) {
		return false
	}
	if len(leader.isr) >= leader.minISR {
		return true
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	r := findRemote(p.remotes, replica)
	return r == nil || r.joinOffset == unknownOffset
}
