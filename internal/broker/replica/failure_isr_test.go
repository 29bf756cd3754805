package replica

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// TestKIP966LastReplicaStanding verifies that nothing is committed below min.insync.replicas, so that a power failure
// of the last ISR member loses no committed records.
func TestKIP966LastReplicaStanding(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2, 3)
		two := "2"
		l.apply(&wire.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: "min.insync.replicas", Value: &two})
		l.mustProduce(1, "t", "a")
		time.Sleep(time.Second)
		l.kill(2)
		l.kill(3)
		if _, err := l.produce(1, "t", "b"); err != ErrNotEnoughReplicas {
			t.Errorf("acks=all: %v", err)
		}
		l.stageOnly(1, "t", "c")
		time.Sleep(time.Minute)
		if hw := l.part(1, "t").HighWatermark(); hw != 1 {
			t.Errorf("watermark %d", hw)
		}
		if c := l.consume(1, "t", 12, "", -1, 0, 0); len(c.values) != 1 {
			t.Errorf("consumers see %v", c.values)
		}
	}, 1, 2, 3)
}

// TestKAFKA7128JoiningAfterAnElection verifies that a replica does not join the ISR merely by reaching the high
// watermark, which may be stale after an election.
func TestKAFKA7128JoiningAfterAnElection(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		for _, b := range l.brokers {
			b.set.opts.Replication.FetchMaxBytes = 1 // one batch at a time
		}
		l.topic("t", 1, 2, 3, 4)
		for _, leader := range []int32{1, 2} {
			l.disconnect(3, leader)
			l.disconnect(4, leader)
		}
		l.disconnect(2, 1)
		time.Sleep(time.Second)
		l.onAlter(func(*wire.AlterPartitionRequest) error { return errNoConnection }) // keeps broker 3 from rejoining
		l.change("t", keepLeader, 1, 2, 4)
		for i := range 8 {
			l.stageOnly(1, "t", fmt.Sprint(i))
		}
		l.mu.Lock()
		delete(l.cut, [2]int32{2, 1})
		l.mu.Unlock()
		for l.part(2, "t").log.EndOffset() < 8 {
			time.Sleep(time.Millisecond)
		}
		joins := 0
		l.onAlter(func(req *wire.AlterPartitionRequest) error {
			for _, s := range req.Topics[0].Partitions[0].NewIsrWithEpochs {
				if s.BrokerId == 3 {
					joins++
					if end := l.brokers[3].logs.open[commitlog.TopicPartition{Topic: "t"}].EndOffset(); end < 8 {
						t.Errorf("broker 3 was proposed for the ISR with %d of 8 records", end)
					}
				}
			}
			return nil
		})
		l.kill(1)
		l.mu.Lock()
		delete(l.cut, [2]int32{3, 2})
		l.mu.Unlock()
		time.Sleep(10 * time.Second)
		if hw := l.part(2, "t").HighWatermark(); hw != 0 {
			t.Errorf("high watermark is %d, but broker 4 has no records", hw)
		}
		if joins == 0 || len(l.values(3, "t")) != 8 {
			t.Errorf("%d joins, 3 has %v", joins, l.values(3, "t"))
		}
	}, 1, 2, 3, 4)
}

// TestKIP903EmptyDiskDuringAlterPartition restarts a broker with an empty disk while the leader is adding it to the
// ISR. It must not join based on the log of its previous incarnation.
func TestKIP903EmptyDiskDuringAlterPartition(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		for i := range 10 {
			l.mustProduce(1, "t", fmt.Sprint(i))
		}
		l.kill(2)
		sent := make(chan struct{}, 100)
		l.onAlter(func(*wire.AlterPartitionRequest) error {
			sent <- struct{}{}
			return errors.New("the controller is slow")
		})
		l.restart(2, false)
		<-sent
		l.kill(2)
		l.onAlter(func(req *wire.AlterPartitionRequest) error {
			if log := l.brokers[2].logs.open[commitlog.TopicPartition{Topic: "t"}]; log.EndOffset() < 10 {
				for _, s := range req.Topics[0].Partitions[0].NewIsrWithEpochs {
					if s.BrokerId == 2 && s.BrokerEpoch == l.brokers[2].epoch {
						t.Errorf("restarted broker 2 was proposed for the ISR with %d records", log.EndOffset())
					}
				}
			}
			return nil
		})
		l.brokers[2].starts = nil
		l.brokers[2].start(vfstest.NewMem(), nil)
		l.awaitIdle("t")
	}, 1, 2)
}

// TestKAFKA13091ShrinkWhileProducesWait verifies that produce requests that are waiting for a replica complete when it
// leaves the ISR.
func TestKAFKA13091ShrinkWhileProducesWait(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.mustProduce(1, "t", "a")
		l.disconnect(2, 1)
		time.Sleep(time.Second)
		p := l.part(1, "t")
		var at Staged
		if err := p.Stage(someBatch("b"), StageOptions{NowMs: testNowMs, AllAcks: true}, &at); err != nil || p.Commit() != nil {
			t.Fatal(err)
		}
		done := make(chan int16, 1)
		begin := time.Now()
		p.Await(at.Required(), at.Epoch, completeFunc(func(code int16) { done <- code }), 1, testNowMs, testNowMs+1)
		if code := <-done; code != 0 {
			t.Errorf("told %d", code)
		}
		if d := time.Since(begin); d > 46*time.Second {
			t.Errorf("after %v", d)
		}
	}, 1, 2)
}

// TestKAFKA13254CompletionsUseThePartition verifies that a completion callback can use the partition without
// deadlocking, whether it was triggered by a follower's fetch, an ISR change or a loss of leadership.
func TestKAFKA13254CompletionsUseThePartition(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		p := l.part(1, "t")
		recordingCompleter := 0
		await := func() {
			var at Staged
			if err := p.Stage(someBatch("x"), StageOptions{NowMs: testNowMs, AllAcks: true}, &at); err != nil || p.Commit() != nil {
				t.Fatal(err)
			}
			p.Await(at.Required(), at.Epoch, completeFunc(func(code int16) {
				recordingCompleter++
				p.HighWatermark()
				p.reviewISR()
				var next Staged
				if p.Stage(someBatch("y"), StageOptions{NowMs: testNowMs, AllAcks: true}, &next) == nil && p.Commit() == nil {
					p.Await(next.Required(), next.Epoch, completeFunc(func(int16) {}), 1, testNowMs, testNowMs+1)
				}
			}), 1, testNowMs, testNowMs+1)
		}
		await() // committed by a follower's fetch
		time.Sleep(time.Second)
		l.disconnect(2, 1)
		await() // committed by an ISR shrink
		time.Sleep(2 * time.Minute)
		l.reconnect()
		await() // committed during an ISR expansion
		time.Sleep(time.Minute)
		l.disconnect(2, 1)
		await()
		l.change("t", 2) // never committed
		time.Sleep(time.Second)
		if recordingCompleter != 4 {
			t.Errorf("%d of 4 were notified", recordingCompleter)
		}
		l.reconnect()
		l.awaitIdle("t")
	}, 1, 2)
}

// TestKAFKA12686OutcomeOfJoiningUnknown verifies that the high watermark waits for a joining replica, even an
// unresponsive one, while the outcome of the ISR change is unknown.
func TestKAFKA12686OutcomeOfJoiningUnknown(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.mustProduce(1, "t", "a")
		sent := make(chan struct{}, 10_000)
		l.onAlter(func(*wire.AlterPartitionRequest) error {
			sent <- struct{}{}
			return errors.New("no answer")
		})
		l.change("t", keepLeader, 1) // broker 2 is available again and tries to rejoin the ISR
		l.stageOnly(1, "t", "b")
		<-sent
		time.Sleep(time.Second)
		l.disconnect(2, 1)
		time.Sleep(2 * time.Minute)
		l.stageOnly(1, "t", "c")
		time.Sleep(time.Second)
		if hw := l.part(1, "t").HighWatermark(); hw > 2 {
			t.Errorf("watermark %d", hw)
		}
		l.onAlter(nil)
		time.Sleep(2 * time.Minute) // broker 2 joins the ISR, falls behind, and is removed
		if hw := l.part(1, "t").HighWatermark(); hw != 3 {
			t.Errorf("then watermark %d", hw)
		}
		l.reconnect()
		l.awaitIdle("t")
	}, 1, 2)
}

// TestKAFKA12751ResponseLost verifies that an ISR change whose response is lost is retried. The retry is rejected because
// the change was already applied, and the next change succeeds.
func TestKAFKA12751ResponseLost(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.mu.Lock()
		l.lost = func(*wire.AlterPartitionResponse) error { return errors.New("connection lost") }
		l.mu.Unlock()
		for range 3 {
			l.disconnect(2, 1)
			l.stageOnly(1, "t", "x")
			time.Sleep(2 * time.Minute)
			if isr := l.state("t").ISR; len(isr) != 1 {
				t.Fatalf("ISR %v", isr)
			}
			l.reconnect()
			time.Sleep(time.Minute)
			if isr := l.state("t").ISR; len(isr) != 2 {
				t.Fatalf("ISR %v", isr)
			}
		}
		l.awaitIdle("t")
	}, 1, 2)
}

// TestManyPartitionsRestart verifies that a restarted broker quickly rejoins all its ISRs.
func TestManyPartitionsRestart(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		const topics = 50
		for i := range topics {
			l.topic(fmt.Sprint("t", i), int32(i%3+1), int32((i+1)%3+1), int32((i+2)%3+1))
		}
		var wg sync.WaitGroup
		for i := range topics {
			wg.Go(func() { l.mustProduce(int32(i%3+1), fmt.Sprint("t", i), "a") })
		}
		wg.Wait()
		l.kill(2)
		for i := range topics {
			l.mustProduce(l.state(fmt.Sprint("t", i)).Leader, fmt.Sprint("t", i), "b")
		}
		l.restart(2, false)
		begin := time.Now()
		time.Sleep(time.Second)
		synctest.Wait()
		for i := range topics {
			if isr := l.state(fmt.Sprint("t", i)).ISR; len(isr) != 3 {
				t.Errorf("t%d: ISR %v after %v", i, isr, time.Since(begin))
			}
		}
	}, 1, 2, 3)
}

// TestTwoReplicasJoinConcurrently verifies that a replica that catches up while another is being added to the ISR is added
// immediately afterwards.
func TestTwoReplicasJoinConcurrently(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2, 3)
		l.mustProduce(1, "t", "a")
		l.kill(2)
		l.kill(3)
		l.mustProduce(1, "t", "b")
		l.mu.Lock()
		l.cut[[2]int32{2, 1}], l.cut[[2]int32{3, 1}] = true, true
		l.mu.Unlock()
		l.restart(2, false)
		l.restart(3, false)
		time.Sleep(20 * time.Second) // shortly after a periodic ISR check
		l.reconnect()
		time.Sleep(2 * time.Second)
		if isr := l.state("t").ISR; len(isr) != 3 {
			t.Errorf("ISR %v", isr)
		}
	}, 1, 2, 3)
}

// TestUnresponsiveReplicaStaysOutOfISR verifies that an unresponsive replica does not rejoin the ISR just because the high
// watermark has stalled at its offset below min.insync.replicas.
func TestUnresponsiveReplicaStaysOutOfISR(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		two := "2"
		l.apply(&wire.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: "min.insync.replicas", Value: &two})
		l.mustProduce(1, "t", "a")
		l.disconnect(2, 1)
		time.Sleep(time.Second)
		l.stageOnly(1, "t", "b")
		time.Sleep(10 * time.Minute)
		if p := l.state("t"); len(p.ISR) != 1 || p.PartitionEpoch > 1 {
			t.Errorf("ISR %v after %d changes", p.ISR, p.PartitionEpoch)
		}
		l.reconnect()
		l.awaitIdle("t")
	}, 1, 2)
}

// Below min.insync.replicas, the high watermark says nothing about how far a follower is behind. If it joined there, a preferred
// election or a reassignment would discard what the leader has acknowledged with acks=1.
func TestFollowerCopiesTheUncommittedTailBeforeItJoins(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.apply(&wire.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: "min.insync.replicas", Value: new("2")})
		l.fill(1, 1)
		l.kill(2)
		for range 10 {
			l.stageOnly(1, "t", "x")
		}
		time.Sleep(5 * time.Second)
		l.slowFetches()
		l.restart(2, false)
		time.Sleep(5 * time.Second)
		l.wantISR(1)
		time.Sleep(10 * time.Second)
		l.wantISR(1, 2)
	}, 1, 2)
}

func TestSlowFollowerEndsAStall(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.apply(&wire.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: "min.insync.replicas", Value: new("2")},
			&wire.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: "leader.replication.throttled.replicas", Value: new("*")})
		l.fill(1, 1)
		l.kill(2)
		for range 10 {
			l.stageOnly(1, "t", "x")
		}
		time.Sleep(5 * time.Second)
		l.slowFetches()
		l.restart(2, false)
		for i := range 30 { // twice as fast as the follower
			l.stageOnly(1, "t", "x")
			time.Sleep(500 * time.Millisecond)
			if i == 10 && l.part(1, "t").throttles(2) {
				t.Error("the follower that can end the stall is throttled")
			}
		}
		l.wantISR(1, 2)
	}, 1, 2)
}

// The offset that a follower must reach to end a stall is chosen again after an interruption, because the log has grown since.
func TestJoinOffsetIsRenewed(t *testing.T) {
	setMinISR := func(l *lab, n string) {
		l.apply(&wire.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: "min.insync.replicas", Value: &n})
	}
	for name, interrupt := range map[string]func(*lab){
		"the follower stops fetching": func(*lab) { time.Sleep(time.Minute) },
		"another stall begins": func(l *lab) {
			setMinISR(l, "1")
			setMinISR(l, "2")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(t *testing.T, l *lab) {
				l.topic("t", 1, 2)
				setMinISR(l, "2")
				l.fill(1, 1)
				l.kill(2)
				for range 5 {
					l.stageOnly(1, "t", "x")
				}
				time.Sleep(time.Minute)
				l.slowFetches()
				l.restart(2, false)
				time.Sleep(2500 * time.Millisecond)
				l.disconnect(2, 1)
				time.Sleep(time.Second)
				interrupt(l)
				for range 30 {
					l.stageOnly(1, "t", "y")
				}
				l.reconnect()
				for i := 0; len(l.state("t").ISR) < 2 && i < 1000; i++ {
					time.Sleep(100 * time.Millisecond)
				}
				l.wantISR(1, 2)
				if end := l.part(2, "t").log.EndOffset(); end != 36 {
					t.Errorf("the follower joined with %d of 36 records", end)
				}
			}, 1, 2)
		})
	}
}

// A follower whose every fetch takes longer than replica.lag.time.max.ms has not been away, and keeps its join offset.
func TestFollowerOnAVerySlowLinkEndsAStall(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.apply(&wire.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: "min.insync.replicas", Value: new("2")})
		l.fill(1, 1)
		l.kill(2)
		l.stageOnly(1, "t", "x")
		time.Sleep(time.Minute)
		leader := l.part(1, "t")
		l.fetched = func(resp *wire.FetchResponse) {
			if len(resp.Responses) > 0 && len(resp.Responses[0].Partitions[0].Records) > 0 {
				time.Sleep(leader.topic.set.opts.Replication.LagTimeMax + time.Second)
			}
		}
		l.restart(2, false)
		for range 300 {
			l.stageOnly(1, "t", "x")
			time.Sleep(time.Second)
		}
		if leader.HighWatermark() == 1 {
			t.Error("the high watermark is still stalled")
		}
	}, 1, 2)
}

// A follower whose directory has just failed still looks caught up, and its broker is still active.
func TestFollowerInAFailedDirectoryDelaysNoWrite(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		assign := func(directory wire.UUID) {
			r := &wire.PartitionChangeRecord{}
			r.SetDefaults()
			r.TopicId, r.PartitionId = id("t"), 0
			r.Isr = []int32{1, 2}
			r.Directories = []wire.UUID{id("a"), id("b"), directory}
			l.apply(r)
		}
		l.topic("t", 1, 2, 3)
		l.mustProduce(1, "t", "a")
		l.disconnect(3, 1)
		time.Sleep(time.Second)
		assign(metadata.LostDir)
		time.Sleep(time.Second)
		if isr := l.state("t").ISR; len(isr) != 2 {
			t.Errorf("the ISR after the failure is %v", isr)
		}
		began := time.Now()
		l.mustProduce(1, "t", "b")
		if waited := time.Since(began); waited > time.Second {
			t.Errorf("the write waited for %v", waited)
		}

		l.reconnect()
		time.Sleep(5 * time.Second)
		assign(id("new disk"))
		time.Sleep(time.Second)
		if isr := l.state("t").ISR; len(isr) != 3 {
			t.Errorf("the ISR after the repair is %v", isr)
		}
	}, 1, 2, 3)
}
