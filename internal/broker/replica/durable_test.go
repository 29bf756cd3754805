package replica

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

func inFsyncLab(t *testing.T, fn func(t *testing.T, l *lab), ids ...int32) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { fn(t, newLab(t, true, ids...)) })
}

// TestPowerFailureOfEveryBroker verifies that with log.durability=fsync, all acknowledged records survive a
// cluster-wide power failure.
func TestPowerFailureOfEveryBroker(t *testing.T) {
	inFsyncLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2, 3)
		var acked []string
		for i := range 20 {
			l.mustProduce(1, "t", fmt.Sprint(i))
			acked = append(acked, fmt.Sprint(i))
		}
		l.stageOnly(1, "t", "not acknowledged")
		for _, id := range []int32{1, 2, 3} {
			l.kill(id)
		}
		for _, id := range []int32{3, 2, 1} {
			l.restart(id, true)
		}
		l.awaitIdle("t")
		got := l.values(l.state("t").Leader, "t")
		if len(got) < len(acked) || !slices.Equal(got[:len(acked)], acked) {
			t.Errorf("records after the failure: %v", got)
		}
	}, 1, 2, 3)
}

// TestWatermarkWaitsForDisks verifies that the high watermark also waits for the leader's sync, and that all replicas
// sync in parallel.
func TestWatermarkWaitsForDisks(t *testing.T) {
	inFsyncLab(t, func(t *testing.T, l *lab) {
		l.topic("one", 1)
		l.topic("two", 1, 2)
		time.Sleep(time.Second)
		for _, topic := range []string{"one", "two"} {
			begin := time.Now()
			l.stageOnly(1, topic, "a")
			if hw := l.part(1, topic).HighWatermark(); hw != 0 {
				t.Errorf("%s: high watermark is %d before the sync", topic, hw)
			}
			if c := l.consume(1, topic, 12, "", -1, 0, 0); c.values != nil {
				t.Errorf("%s: consumers see %v", topic, c.values)
			}
			l.mustProduce(1, topic, "b")
			if d := time.Since(begin); d < diskTime || d > 3*diskTime {
				t.Errorf("%s: acknowledged after %v", topic, d)
			}
		}
		synctest.Wait()
	}, 1, 2)
}

// TestRecordsThatTheFlusherSyncedFirstAreCommitted lets a background flush sync the leader's log between a write and its request for a
// sync. No later write or fetch follows that could advance the high watermark.
func TestRecordsThatTheFlusherSyncedFirstAreCommitted(t *testing.T) {
	t.Parallel()
	inFsyncLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1)
		l.mustProduce(1, "t", "a")
		p := l.part(1, "t")
		if err := p.Stage(someBatch("b"), StageOptions{NowMs: testNowMs}, new(Staged)); err != nil {
			t.Fatal(err)
		}

		CommitAll([]*Partition{p}, func(_ int, err error) {
			if err := errors.Join(err, p.log.Sync()); err != nil {
				t.Error(err)
			}
		})
		time.Sleep(time.Second)
		if hw := p.HighWatermark(); hw != 2 {
			t.Errorf("the high watermark is %d, although the records below offset 2 are durable", hw)
		}
	}, 1)
}

// awaitCode calls await, and returns the code with which it completes, or RequestTimedOut after ten seconds.
func awaitCode(await func(Completer)) wire.ErrorCode {
	done := make(chan int16, 1)
	await(completeFunc(func(code int16) { done <- code }))
	select {
	case code := <-done:
		return wire.ErrorCode(code)
	case <-time.After(10 * time.Second):
		return wire.RequestTimedOut
	}
}

func TestWaitingForAnOffsetIsEnoughToCommitIt(t *testing.T) {
	t.Parallel()
	for _, fsync := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			l := newLab(t, fsync, 1)
			l.topic("t", 1)
			p := l.part(1, "t")
			epoch, _ := p.Leads()
			if _, err := p.log.Append(epoch, someBatch("a"), commitlog.AppendCheck{}); err != nil {
				t.Fatal(err)
			}

			if code := awaitCode(func(to Completer) { p.Await(1, epoch, to, 0, testNowMs, testNowMs+10_000) }); code != wire.None {
				t.Errorf("with fsync=%v, the wait ended with %v", fsync, code)
			}
		})
	}
}

// The coordinator repeats a marker whose response was lost in a restart. The partition has no follower or reader that would advance it.
func TestRepeatedMarkerIsCommittedAfterARestart(t *testing.T) {
	t.Parallel()
	inFsyncLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1)
		marker := Marker{ProducerID: 7, ProducerEpoch: 1, Commit: true, Bumped: true}
		if _, _, err := l.part(1, "t").AppendMarker(marker, testNowMs); err != nil {
			t.Fatal(err)
		}
		l.kill(1)
		l.restart(1, false)
		l.electIfNone()

		p := l.part(1, "t")
		required, epoch, err := p.AppendMarker(marker, testNowMs)
		if err != nil || required != 1 {
			t.Fatalf("the repeated marker requires offset %d, want 1: %v", required, err)
		}
		if code := awaitCode(func(to Completer) { p.Await(required, epoch, to, 0, testNowMs, testNowMs+10_000) }); code != wire.None {
			t.Errorf("the wait for the marker ended with %v", code)
		}
	}, 1)
}

func TestRecordsThatArriveDuringASyncGetTheNextOne(t *testing.T) {
	t.Parallel()
	inFsyncLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1)
		p, syncs := l.part(1, "t"), make(manualSyncer, 10)
		l.brokers[1].set.SetSyncer(syncs)
		l.stageOnly(1, "t", "a")
		if err := p.log.Sync(); err != nil {
			t.Fatal(err)
		}
		l.stageOnly(1, "t", "b")
		l.stageOnly(1, "t", "c")
		if len(syncs) != 1 {
			t.Fatalf("%d syncs were requested at once, want 1", len(syncs))
		}

		(<-syncs).Synced(nil)
		if hw := p.HighWatermark(); hw != 1 {
			t.Errorf("the high watermark is %d after the first sync, want 1", hw)
		}
		(<-syncs).Synced(p.log.Sync())
		if hw := p.HighWatermark(); hw != 3 {
			t.Errorf("the high watermark is %d after the second sync, want 3", hw)
		}
		if len(syncs) != 0 {
			t.Error("a sync of a durable log was requested")
		}
	}, 1)
}

// manualSyncer leaves the requests for syncs to the test.
type manualSyncer chan logdir.Waiter

func (s manualSyncer) SyncSoon(_ *commitlog.Log, to logdir.Waiter) { s <- to }

// TestFollowerWithoutFsync verifies that a follower that does not report its synced offset does not count toward
// acknowledgments.
func TestFollowerWithoutFsync(t *testing.T) {
	inFsyncLab(t, func(t *testing.T, l *lab) {
		b := l.brokers[2]
		b.set.SetSyncer(nil)
		l.topic("t", 1, 2)
		l.stageOnly(1, "t", "a")
		time.Sleep(5 * time.Second)
		if hw := l.part(1, "t").HighWatermark(); hw != 0 {
			t.Errorf("watermark %d", hw)
		}
		if end := l.part(2, "t").log.EndOffset(); end != 1 {
			t.Errorf("the follower has %d records", end)
		}
	}, 1, 2)
}

// TestFsyncIsTurnedOnAndOff changes log.durability on one broker at a time while partitions are in use. The high
// watermark must not regress, and records acknowledged after all brokers have enabled fsync must survive a cluster-wide
// power failure.
func TestFsyncIsTurnedOnAndOff(t *testing.T) {
	ids := []int32{1, 2, 3}
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, false, ids...)
		l.topic("t", 1, 2, 3)
		l.topic("idle", 1, 2, 3)
		l.mustProduce(1, "t", "a")
		l.mustProduce(1, "idle", "a")
		l.awaitIdle("t")
		hw := l.part(1, "t").HighWatermark()
		for _, fetcherCommand := range [][]int32{{1, 2, 3}, {3, 2, 1}} {
			for _, id := range fetcherCommand {
				l.brokers[id].set.SetSyncer(l.brokers[id].logs)
				if now := l.part(1, "t").HighWatermark(); now < hw {
					t.Fatalf("high watermark decreased from %d to %d", hw, now)
				}
			}
			l.mustProduce(1, "t", "b") // waits for all replicas
			l.mustProduce(1, "idle", "b")
			for _, id := range ids {
				log := l.part(id, "t").log
				if durable, want := log.RecoveryPoint(), l.part(1, "t").HighWatermark(); durable < want {
					t.Errorf("broker %d has %d on disk, but %d was acknowledged", id, durable, want)
				}
			}
			for _, id := range fetcherCommand {
				l.brokers[id].set.SetSyncer(nil)
			}
			l.mustProduce(1, "t", "c")
			l.awaitIdle("t")
			if now := l.part(1, "t").HighWatermark(); now <= hw {
				t.Fatalf("high watermark is stuck at %d", now)
			} else {
				hw = now
			}
		}
	})
}

// lateSyncer delays every sync by an hour.
type lateSyncer struct{}

func (lateSyncer) SyncSoon(_ *commitlog.Log, to logdir.Waiter) {
	time.AfterFunc(time.Hour, func() { to.Synced(logdir.ErrOffline) })
}

// TestReportsBeforeFsyncIsTurnedOnCount verifies that when the leader enables fsync, it uses the synced offsets that
// followers reported earlier, because they do not repeat an unchanged offset.
func TestReportsBeforeFsyncIsTurnedOnCount(t *testing.T) {
	inFsyncLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2, 3)
		time.Sleep(time.Second)
		leader := l.brokers[1]
		leader.set.SetSyncer(lateSyncer{})
		l.stageOnly(1, "t", "a")
		time.Sleep(time.Second)
		if hw := l.part(1, "t").HighWatermark(); hw != 0 {
			t.Fatalf("high watermark is %d before the leader synced", hw)
		}
		leader.set.SetSyncer(leader.logs)
		time.Sleep(time.Second)
		if hw := l.part(1, "t").HighWatermark(); hw != 1 {
			t.Errorf("watermark %d, want 1", hw)
		}
	}, 1, 2, 3)
}

// stallingSyncer holds back the syncs of one log until release is closed.
type stallingSyncer struct {
	*labLogs
	stalled *commitlog.Log
	release chan struct{}
}

func (f stallingSyncer) SyncSoon(log *commitlog.Log, to logdir.Waiter) {
	if log != f.stalled {
		f.labLogs.SyncSoon(log, to)
		return
	}
	f.syncs.Go(func() {
		<-f.release
		to.Synced(log.Sync())
	})
}

// stallFollower creates the topics "slow" and "other", and stalls the syncs of the first on their follower, broker 2.
func stallFollower(l *lab) (release func()) {
	l.topic("slow", 1, 2)
	l.topic("other", 1, 2)
	time.Sleep(5 * time.Second)

	syncer := stallingSyncer{l.brokers[2].logs, l.part(2, "slow").log, make(chan struct{})}
	l.brokers[2].set.SetSyncer(syncer)
	l.stageOnly(1, "slow", "a")
	return func() { close(syncer.release) }
}

func TestSlowSyncOfAFollowerDelaysOnlyItsPartition(t *testing.T) {
	t.Parallel()
	inFsyncLab(t, func(t *testing.T, l *lab) {
		release := stallFollower(l)
		for _, most := range []time.Duration{syncPatience + 3*diskTime, 3 * diskTime, 3 * diskTime} {
			began := time.Now()
			l.mustProduce(1, "other", "a")
			if took := time.Since(began); took > most {
				t.Errorf("a write to the other topic took %v, want at most %v", took, most)
			}
			time.Sleep(time.Second)
		}
		if hw := l.part(1, "slow").HighWatermark(); hw != 0 {
			t.Errorf("the high watermark is %d before the follower's sync", hw)
		}

		release()
		time.Sleep(3 * syncPoll)
		if hw := l.part(1, "slow").HighWatermark(); hw != 1 {
			t.Errorf("the high watermark is %d after the follower's sync, want 1", hw)
		}
	}, 1, 2)
}

// A follower that kept fetching would count as caught up, and so hold back the high watermark forever.
func TestFollowerWhoseSyncHangsLeavesTheISR(t *testing.T) {
	t.Parallel()
	inFsyncLab(t, func(t *testing.T, l *lab) {
		defer stallFollower(l)()
		time.Sleep(time.Minute)
		if isr := l.state("slow").ISR; !slices.Equal(isr, []int32{1}) {
			t.Errorf("the ISR of the stalled partition is %v", isr)
		}
		if isr := l.state("other").ISR; len(isr) != 2 {
			t.Errorf("the ISR of the other partition is %v", isr)
		}
	}, 1, 2)
}
