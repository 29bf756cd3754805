package replica

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// A rebuild that does not fit is reported, and waits without using space. The old log keeps following meanwhile.
func TestRebuildWaitsForDiskSpace(t *testing.T) {
	for name, fullAfter := range map[string]time.Duration{"from the start": 0, "halfway": 3500 * time.Millisecond} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(t *testing.T, l *lab) {
				var free atomic.Int64
				l.brokers[2].set.opts.FreeBytes = func(string) int64 { return free.Load() }
				l.slowFetches()
				l.topic("t", 1, 2)
				l.fill(1, 10)
				size := l.part(1, "t").log.Size()
				free.Store(size)
				l.corrupt(2, 4, recordBytes)
				l.scrub(2)
				time.Sleep(fullAfter)
				free.Store(size / 4)
				time.Sleep(10 * time.Second)
				l.wantISR(1, 2)
				if err := l.part(2, "t").Problems().Rebuild; err == nil || !strings.Contains(err.Error(), "disk space") {
					t.Fatalf("the problem is %v, want a lack of disk space", err)
				}
				if l.rebuilding(2) {
					t.Fatal("a replacement log exists although the disk is full")
				}
				free.Store(size)
				time.Sleep(30 * time.Second)
				l.wantRepaired(2)
				if err := l.part(2, "t").Problems().Rebuild; err != nil {
					t.Errorf("the problem remains: %v", err)
				}
			}, 1, 2)
		})
	}
}

func TestRebuildsTakeTurns(t *testing.T) {
	for name, c := range map[string]struct{ copiesThatFit, atOnce int }{"ample space": {100, maxRebuilds}, "space for two": {2, 2}} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(t *testing.T, l *lab) {
				var topics []string
				for i := range 10 {
					topic := fmt.Sprint("t", i)
					topics = append(topics, topic)
					l.topic(topic, 1, 2)
					for range 5 {
						l.mustProduce(1, topic, "x")
					}
				}
				b, size := l.brokers[2], l.part(1, "t0").log.Size()
				copies := func() (n int, bytes int64) {
					for _, topic := range topics {
						if info, err := b.logs.mem.Stat("/" + topic + "-0-delete/00000000000000000000.log"); err == nil {
							n++
							bytes += info.Size()
						}
					}
					return n, bytes
				}
				b.set.opts.FreeBytes = func(string) int64 {
					_, used := copies()
					return int64(c.copiesThatFit)*size + size/2 - used
				}
				l.slowFetches()
				for _, topic := range topics {
					l.part(2, topic).unreplayable.Store(true)
					l.part(2, topic).wakeFetcher()
				}
				most := 0
				for range 200 {
					time.Sleep(time.Second + time.Microsecond)
					n, _ := copies()
					most = max(most, n)
					for _, topic := range topics {
						if err := l.part(2, topic).Problems().Rebuild; err != nil {
							t.Fatalf("%s is only waiting for its turn, but reports: %v", topic, err)
						}
					}
				}
				if n := b.metrics.Rebuilds.Value(); most != c.atOnce || int(n) != len(topics) {
					t.Errorf("%d rebuilds completed, at most %d at once; want %d and %d", n, most, len(topics), c.atOnce)
				}
			}, 1, 2)
		})
	}
}

// A rebuild that the leader cannot serve is reported, and leaves its slot to the others.
func TestStalledRebuildIsReported(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.missPurge()
		var failing atomic.Bool
		failing.Store(true)
		l.fetched = func(resp *wire.FetchResponse) {
			for _, topic := range resp.Responses {
				if d := &topic.Partitions[0]; d.LogBytes > 0 && failing.Load() {
					d.ErrorCode = wire.CorruptMessage
				}
			}
		}
		l.restart(3, false)
		time.Sleep(time.Minute)
		slots := &l.brokers[3].set.rebuilds
		slots.mu.Lock()
		held := len(slots.running)
		slots.mu.Unlock()
		if err := l.part(3, "t").Problems().Rebuild; !errors.Is(err, wire.CorruptMessage) || held > 0 {
			t.Errorf("the problem is %v, and %d slots are held", err, held)
		}
		failing.Store(false)
		time.Sleep(time.Minute)
		l.wantRepaired(3)
	}, 1, 2, 3)
}

// An operator may make a partition fit by deleting its records.
func TestBlockedRebuildNoticesThatTheLogHasShrunk(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.missPurge()
		leader := l.part(1, "t")
		free := leader.log.Size() / 2
		l.disconnect(3, 1)
		l.restart(3, false)
		l.brokers[3].set.opts.FreeBytes = func(string) int64 { return free }
		l.reconnect()
		time.Sleep(time.Minute)
		if l.part(3, "t").Problems().Rebuild == nil {
			t.Fatal("the rebuild is not blocked")
		}
		l.must(leader.log.AdvanceStartOffset(leader.HighWatermark() - 1))
		time.Sleep(20 * time.Second)
		l.wantISR(1, 2, 3)
	}, 1, 2, 3)
}

// The leader must learn of the full disk as well as the damage, or producers would wait until the follower has lagged for too long.
func TestDamagedFollowerWithAFullDiskLeavesTheISR(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		var full atomic.Bool
		l.brokers[2].set.opts.Admit = func(string, int) bool { return !full.Load() }
		l.topic("t", 1, 2, 3)
		l.fill(1, 10)
		time.Sleep(time.Second)
		full.Store(true)
		l.corrupt(2, 4, recordBytes)
		l.scrub(2)
		time.Sleep(time.Second)
		l.stageOnly(1, "t", "x")
		time.Sleep(2 * time.Second)
		l.wantISR(1, 3)
		if l.part(2, "t").Problems().Rebuild == nil {
			t.Error("the blocked rebuild is not reported")
		}
		full.Store(false)
		time.Sleep(5 * time.Second)
		l.wantRepaired(2)
	}, 1, 2, 3)
}

func TestBlockedRebuildEndsWithTheDamage(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.fillSegments(1, 2)
		time.Sleep(time.Second)
		for _, id := range []int32{2, 1} {
			l.corrupt(id, 2, recordBytes)
		}
		l.scrub(2)
		time.Sleep(time.Minute)
		follower := l.part(3-l.state("t").Leader, "t")
		if follower.Problems().Rebuild == nil {
			t.Fatal("the rebuild is not blocked")
		}
		_, err := l.leaderOf("t").DeleteRecords(10)
		l.must(err)
		time.Sleep(time.Second)
		_, err = follower.log.EnforceRetention(testNowMs, 10)
		l.must(err)
		time.Sleep(time.Second)
		if found := follower.Problems(); found.Rebuild != nil || found.Corrupt != nil {
			t.Errorf("%+v", found)
		}
	}, 1, 2)
}

func TestEveryFollowerStateIsReachable(t *testing.T) {
	reached := []followerState{stateReplicating}
	for i := 0; i < len(reached); i++ {
		for _, next := range transitions[reached[i]] {
			if next != 0 && !slices.Contains(reached, next) {
				reached = append(reached, next)
			}
		}
	}
	if len(reached) != len(transitions)-1 {
		t.Errorf("only the states %v are reachable", reached)
	}
}
