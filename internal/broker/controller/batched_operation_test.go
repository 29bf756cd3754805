package controller

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// newLargeFixture returns a cluster of three brokers with more partitions than fit in a batch.
func newLargeFixture(t *testing.T, batchRecords int) *partitionFixture {
	l := newPartitionFixture(t, []int32{1, 2, 3}, "min.insync.replicas", "2")
	l.create("many", 40, 3)
	l.limitBatches(batchRecords)
	return l
}

// limitBatches limits the size of batches for longer operations.
func (f *fixture) limitBatches(records int) {
	f.t.Helper()
	_, err := decide(f.c, func(d *decision) (int, error) {
		d.batchRecords = records
		return 0, nil
	})
	if err != nil {
		f.t.Fatal(err)
	}
}

// states formats all partitions.
func (f *fixture) states() string {
	var all []string
	for t := range f.image().Topics() {
		for id, p := range t.Partitions() {
			all = append(all, fmt.Sprintf("%s-%d %v %s", t.Name, id, p.Replicas, partitionState(p)))
		}
	}
	return strings.Join(all, "\n")
}

// An operation that spans several batches has the same result as in a single batch.
func TestOperationSpansBatches(t *testing.T) {
	const small, large = 4, 10_000
	stop := func(r *wire.BrokerHeartbeatRequest) { r.WantShutDown = true }
	for name, do := range map[string]func(l *partitionFixture){
		"silent":           func(l *partitionFixture) { time.Sleep(5 * time.Second) },
		"requests fencing": func(l *partitionFixture) { l.fence(1) },
		"shuts down":       func(l *partitionFixture) { l.heartbeat(1, l.epochs[1], stop) },
		"restarts intact":  func(l *partitionFixture) { l.restart(1, true) },
		"restarts and not": func(l *partitionFixture) { l.restart(1, false) },
		"is unregistered":  func(l *partitionFixture) { l.unregister(1) },
		"all expire, one returns": func(l *partitionFixture) {
			time.Sleep(5 * time.Second)
			for _, id := range []int32{3, 1} {
				l.heartbeat(id, l.epochs[id])
				synctest.Wait()
			}
		},
		"loses its directory": func(l *partitionFixture) {
			for range 12 {
				l.heartbeat(1, l.epochs[1], func(r *wire.BrokerHeartbeatRequest) { r.OfflineLogDirs = []wire.UUID{{2, 1}} })
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			var ends [2]string
			for i, limit := range []int{small, large} {
				synctest.Test(t, func(t *testing.T) {
					l := newLargeFixture(t, limit)
					before := len(l.log.Batches())
					do(l)
					synctest.Wait()
					ends[i] = l.states()
					batches := l.log.Batches()[before:]
					for _, b := range batches {
						if len(b) > limit+1 { // plus the broker's own record
							t.Errorf("a batch of %d records, at most %d", len(b), limit)
						}
					}
					if limit == small && len(batches) < 3 {
						t.Errorf("only %d batches", len(batches))
					}
					l.check()
				})
			}
			if ends[0] != ends[1] {
				t.Errorf("in small batches:\n%s\nin one batch:\n%s", ends[0], ends[1])
			}
		})
	}
}

// A broker with many leaderships may exit only after all of them have been moved.
func TestLargeShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLargeFixture(t, 4)
		stop := func(r *wire.BrokerHeartbeatRequest) { r.WantShutDown = true }
		if resp := l.heartbeat(1, l.epochs[1], stop); resp.ShouldShutDown || resp.IsFenced {
			t.Fatalf("%+v", resp)
		}
		synctest.Wait()
		if resp := l.heartbeat(1, l.epochs[1], stop); resp.ShouldShutDown {
			t.Fatalf("before the others have seen it: %+v", resp)
		}
		l.heartbeat(2, l.epochs[2])
		l.heartbeat(3, l.epochs[3])
		synctest.Wait()
		resp := l.heartbeat(1, l.epochs[1], stop)
		if !resp.ShouldShutDown {
			t.Fatalf("%+v", resp)
		}
		for id := range l.image().TopicByName("many").Partitions() {
			if p := l.image().TopicByName("many").Partition(id); p.Leader == 1 || len(p.ISR) != 2 {
				t.Fatalf("partition %d: %s", id, partitionState(p))
			}
		}
	})
}

// A new controller completes the previous controller's unfinished operation.
func TestBatchedOperationResumesAfterFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLargeFixture(t, 4)
		time.Sleep(4 * time.Second) // no broker sends heartbeats
		synctest.Wait()
		l.log.Hold()
		go func() {
			req := &wire.BrokerHeartbeatRequest{BrokerId: 3, BrokerEpoch: l.epochs[3], CurrentMetadataOffset: l.log.End()}
			_, _ = l.c.BrokerHeartbeat(Caller{}, req)
		}()
		synctest.Wait() // the operation's first batch is not committed yet
		l.c.Resign()
		l.log.Release()
		l.c.Lead(2)
		<-l.active
		synctest.Wait()
		// Only the broker that was fenced last can lead all partitions.
		for id, p := range l.image().TopicByName("many").Partitions() {
			if p.Leader != 3 {
				t.Errorf("partition %d: %s", id, partitionState(p))
			}
		}
	})
}

// An operation is retried if the log is temporarily overloaded.
func TestBatchedOperationIsRetriedWhenOverloaded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLargeFixture(t, 4)
		l.log.FailAppends(shard.ErrOverloaded)
		time.Sleep(4 * time.Second)
		if got := l.state(); !strings.HasPrefix(got, "leader 1 epoch 0") {
			t.Fatal(got)
		}
		l.log.FailAppends(nil)
		time.Sleep(time.Second)
		synctest.Wait()
		for b := range l.image().Brokers() {
			if !b.Fenced {
				t.Errorf("broker %d is not fenced", b.ID)
			}
		}
	})
}

// newLeaderOnlyFixture returns a cluster in which every partition of the topic "many" has only its leader in the ISR, and its
// other replica, if any, in the ELR. All brokers are active, and a batch holds two records.
func newLeaderOnlyFixture(t *testing.T, replicas int16) *partitionFixture {
	l := newPartitionFixture(t, []int32{1, 2})
	l.create("many", 40, replicas, "min.insync.replicas", "2")
	_, err := decide(l.c, func(d *decision) (bool, error) {
		return d.changePartitions(everyPartition, func(c *partitionChange) { c.isr = []int32{c.from.Leader} }), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	l.limitBatches(2)
	return l
}

// A broker is active until the last batch of its removal. If it were elected in between, the removal would never end.
func TestLeavingBrokerIsNotElected(t *testing.T) {
	// Each operation adds one batch and reports whether more remain.
	for name, batch := range map[string]func(d *decision, b *metadata.Broker) bool{
		"fencing":        (*decision).fence,
		"unregistration": (*decision).unregister,
		"registration": func(d *decision, b *metadata.Broker) bool {
			req := registration(b.ID, 9)
			req.PreviousBrokerEpoch = b.Epoch
			_, more, _ := d.register(Caller{InProcess: true}, req)
			return more
		},
		"directory failure": func(d *decision, b *metadata.Broker) bool {
			withSpare := *b
			withSpare.LogDirs = append([]wire.UUID{{3, byte(b.ID)}}, b.LogDirs...)
			d.failDirectories(&withSpare, b.LogDirs)
			_, done := d.records[len(d.records)-1].(*wire.BrokerRegistrationChangeRecord)
			return !done
		},
	} {
		for _, replicas := range []int16{1, 2} {
			t.Run(fmt.Sprintf("%s/%d replicas", name, replicas), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					l := newLeaderOnlyFixture(t, replicas)
					leaving := []int32{1, 2}
					for round := 0; len(leaving) > 0; round++ {
						if round == 100 {
							t.Fatalf("brokers %v are still leaving:\n%s", leaving, l.states())
						}
						leaving = slices.DeleteFunc(leaving, func(id int32) bool {
							more, _ := decide(l.c, func(d *decision) (bool, error) { return batch(d, d.image.Broker(id)), nil })
							return !more
						})
						_, _ = decide(l.c, func(d *decision) (bool, error) {
							d.batchLimit = maxRecords
							return d.electLeaderless(), nil
						})
					}
					l.check()
				})
			})
		}
	}
}

// wantLeaderless checks whether any partition has no leader.
func (f *fixture) wantLeaderless(want bool) {
	f.t.Helper()
	if states := f.states(); strings.Contains(states, "leader -1") != want {
		f.t.Fatalf("want a leaderless partition: %t, got:\n%s", want, states)
	}
}

// If a removal is abandoned, for example because its request failed, the broker leads its partitions again.
func TestAbandonedRemovalRestoresLeaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeaderOnlyFixture(t, 1)
		_, _ = decide(l.c, func(d *decision) (bool, error) { return d.unregister(d.image.Broker(1)), nil })
		l.wantLeaderless(true)
		for range 4 {
			for id, epoch := range l.epochs {
				l.heartbeat(id, epoch)
			}
			time.Sleep(time.Second)
		}
		l.wantLeaderless(false)
	})
}

func TestLateHeartbeatRestoresLeaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeaderOnlyFixture(t, 1)
		fenceBatch := func(d *decision) (bool, error) { return d.fenceIfExpired(1, d.sessions[1]), nil }
		_, _ = decide(l.c, func(d *decision) (bool, error) {
			d.sessions[1].deadlineMs = 0
			return fenceBatch(d)
		})
		l.wantLeaderless(true)
		l.heartbeat(1, l.epochs[1])
		_, _ = decide(l.c, fenceBatch)
		time.Sleep(time.Second)
		l.wantLeaderless(false)
	})
}

// A broker that is being unregistered may still fetch, so its leaders try to undo each batch.
func TestLeavingBrokerDoesNotJoinTheISR(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLargeFixture(t, 4)
		l.mustAlter(1, 2)
		_, _ = decide(l.c, func(d *decision) (bool, error) { return d.unregister(d.image.Broker(3)), nil })
		if _, code := l.alterISR([]int32{1, 2, 3}); code != wire.IneligibleReplica {
			t.Errorf("got %s, want INELIGIBLE_REPLICA", code.Name())
		}
		// A member that the removal has not reached yet does not block other changes.
		_, _ = decide(l.c, func(d *decision) (bool, error) { return d.unregister(d.image.Broker(1)), nil })
		l.mustAlter(1)
	})
}
