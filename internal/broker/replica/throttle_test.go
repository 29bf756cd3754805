package replica

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestThrottleWindow verifies that a burst can use the quota of the whole window.
func TestThrottleWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for window, atOnce := range map[time.Duration]int{0: 100, 7 * time.Second: 700} {
			limit := newThrottle(func() int64 { return 100 }, window)
			limit.record(atOnce)
			if held := limit.delay(); held != 0 {
				t.Errorf("window %v: throttled for %v after %d bytes", window, held, atOnce)
			}
			limit.record(50)
			if held := limit.delay(); held.Round(10*time.Millisecond) != 500*time.Millisecond {
				t.Errorf("window %v: throttled for %v after 50 more bytes", window, held)
			}
		}
	})
}

// TestReplicationThrottleHoldsAcrossPartitions verifies that the rate is enforced from the first fetch, for any number
// and size of partitions, until the throttle is removed.
func TestReplicationThrottleHoldsAcrossPartitions(t *testing.T) {
	const rate, fetchBytes, seconds = 2000, 8000, 30
	for _, side := range []string{"leader", "follower"} {
		for _, size := range []struct{ partitions, records int }{{4, 40}, {40, 4}} {
			t.Run(fmt.Sprint(side, size), func(t *testing.T) {
				inLab(t, func(t *testing.T, l *lab) {
					for _, b := range l.brokers {
						limit := func() int64 { return rate }
						b.set.leaderThrottle.rate, b.set.followerThrottle.rate = limit, limit
						b.set.opts.Replication.FetchMaxBytes = fetchBytes
					}
					var topics []string
					throttle := func(replicas *string) {
						for _, name := range topics {
							l.apply(&wire.ConfigRecord{ResourceType: 2, ResourceName: name, Name: side + ".replication.throttled.replicas", Value: replicas})
						}
					}
					for i := range size.partitions {
						topics = append(topics, fmt.Sprint("t", i))
						l.topic(topics[i], 1)
						for range size.records {
							l.mustProduce(1, topics[i], strings.Repeat("x", 1000))
						}
					}
					throttle(new("*"))
					for _, name := range topics {
						l.moveTo(name, keepLeader, nil, 1, 2)
					}
					copied := func(broker int32) (bytes int64) {
						for _, name := range topics {
							bytes += l.part(broker, name).log.Size()
						}
						return bytes
					}
					for s := int64(1); s <= seconds; s++ {
						<-time.After(time.Second)
						if got := copied(2); got > rate*(s+1)+2*fetchBytes || got < rate*(s-1) {
							t.Fatalf("%d bytes in %d s at %d per second", got, s, rate)
						}
					}
					reporter := l.brokers[map[string]int32{"leader": 1, "follower": 2}[side]].set
					if got := reporter.Followers()[2].Throttle; got != rate {
						t.Errorf("the reported throttle is %d, want %d", got, rate)
					}
					throttle(nil)
					<-time.After(2 * time.Second)
					if copied(2) != copied(1) {
						t.Errorf("%d of %d bytes without the throttle", copied(2), copied(1))
					}
				}, 1, 2)
			})
		}
	}
}

func TestFollowerThrottleDoesNotDelayInSyncReplicas(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		follower := l.brokers[2].set
		follower.followerThrottle.rate = func() int64 { return 1 }
		follower.followerThrottle.record(1 << 20)
		l.topic("t", 1, 2)
		l.apply(&wire.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: "follower.replication.throttled.replicas", Value: new("*")})
		l.change("t", 1, 1, 2) // the follower starts again in a new leader epoch
		begin := time.Now()
		for range 5 {
			l.mustProduce(1, "t", "x")
		}
		if took := time.Since(begin); took > 900*time.Millisecond {
			t.Errorf("five records took %v", took)
		}
	}, 1, 2)
}

// TestThrottledReplicasAllMakeProgress copies partitions that share a throttle, between one or several pairs of brokers.
func TestThrottledReplicasAllMakeProgress(t *testing.T) {
	for _, sides := range [][]string{{"leader"}, {"follower"}, {"leader", "follower"}} {
		for _, pairs := range [][2][2]int32{{{1, 2}, {1, 2}}, {{1, 2}, {1, 3}}, {{1, 3}, {2, 3}}} {
			t.Run(fmt.Sprint(sides, pairs), func(t *testing.T) {
				inLab(t, func(t *testing.T, l *lab) {
					for _, b := range l.brokers {
						limit := func() int64 { return 2000 }
						b.set.leaderThrottle.rate, b.set.followerThrottle.rate = limit, limit
						b.set.opts.Replication.FetchMaxBytes = 1500
					}
					topics := []string{"a", "b", "c", "d"}
					for i, name := range topics {
						l.topic(name, pairs[i%2][0])
						for range 400 {
							l.mustProduce(pairs[i%2][0], name, strings.Repeat("x", 1000))
						}
						for _, side := range sides {
							l.apply(&wire.ConfigRecord{ResourceType: 2, ResourceName: name, Name: side + ".replication.throttled.replicas", Value: new("*")})
						}
					}
					for i, name := range topics {
						l.moveTo(name, keepLeader, nil, pairs[i%2][:]...)
					}
					// Two fetchers compete for each turn of the quota, so their shares even out only over many turns.
					<-time.After(200 * time.Second)
					var copied []int64
					for i, name := range topics {
						copied = append(copied, l.part(pairs[i%2][1], name).log.EndOffset())
					}
					if 2*slices.Min(copied) <= slices.Max(copied) {
						t.Errorf("the partitions have copied %v records", copied)
					}
				}, 1, 2, 3)
			})
		}
	}
}
