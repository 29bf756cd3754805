package replica

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestTruncatedCommittedRecordsAreCopied(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.fill(1, 3)
		l.disconnect(2, 1)
		l.change("t", 1, 1)
		time.Sleep(time.Minute)
		l.mustProduce(1, "t", "only here")
		l.change("t", 2, 2) // an unclean election
		l.reconnect()
		l.wantCount(3, 1, 2)
		files := l.part(1, "t").Problems().LostFiles
		if len(files) != 1 {
			t.Fatalf("copies: %v", files)
		}
		b, err := vfs.ReadFile(l.brokers[1].logs.mem, files[0], 1<<20)
		l.must(err)
		if got := valuesOf(t, b); len(got) != 1 {
			t.Errorf("the copy has %v", got)
		}
	}, 1, 2)
}

func TestFullLeaderTransfersLeadershipWithoutFlapping(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		var full [4]atomic.Bool
		for id, b := range l.brokers {
			b.set.opts.Admit = func(string, int) bool { return !full[id].Load() }
		}
		l.topic("t", 1, 2, 3)
		l.fill(1, 3)
		produceFor := func(seconds int) (err error) {
			for range seconds {
				time.Sleep(time.Second)
				_, err = l.produce(l.state("t").Leader, "t", "x")
			}
			return err
		}
		full[1].Store(true)
		if err := produceFor(3); err != nil || slices.Contains(l.state("t").ISR, 1) {
			t.Fatalf("with one full disk: %v, %+v", err, l.state("t"))
		}
		full[2].Store(true)
		full[3].Store(true)
		_ = produceFor(5)
		epoch := l.state("t").LeaderEpoch
		if err := produceFor(300); !errors.Is(err, ErrDiskFull) || l.state("t").LeaderEpoch != epoch {
			t.Fatalf("with all disks full: %v, %+v; want epoch %d", err, l.state("t"), epoch)
		}
		for i := range full {
			full[i].Store(false)
		}
		if err := produceFor(30); err != nil || len(l.state("t").ISR) != 3 {
			t.Errorf("with space again: %v, %+v", err, l.state("t"))
		}
	}, 1, 2, 3)
}

func TestFailedCoordinatorTransfersLeadershipOnce(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.fill(1, 3)
		for _, want := range []int32{2, 1, 1, 1} {
			(&shardLog{p: l.leaderOf("t")}).LoadEnded(errors.New("undecodable record"))
			l.wantCount(3, 1, 2)
			if got := l.state("t").Leader; got != want {
				t.Fatalf("the leader is %d, want %d", got, want)
			}
		}
		if l.leaderOf("t").Problems().Load == nil {
			t.Error("the failure is not reported")
		}
	}, 1, 2)
}

func TestLeaderWithAcceptedLossYieldsToAnIntactReplica(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.fillSegments(1, 2)
		l.kill(2)
		l.kill(1)
		l.deleteSegments(1, 5)
		l.acceptLoss(1)
		l.restart(1, false)
		l.restart(2, false)
		l.wantCount(20, 1, 2)
	}, 1, 2)
}

func TestDeletedActiveSegmentIsWrittenAgain(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.fillSegments(1)
		l.deleteSegments(1, 15)
		l.fill(1, 2)
		l.must(l.part(1, "t").log.Flush())
		l.fill(1, 2)
		l.kill(1)
		l.restart(1, false)
		l.wantCount(24, 1)
	}, 1)
}

func TestRecordsMissingOnAllReplicasAreReported(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.fillSegments(1, 2)
		for _, id := range []int32{2, 1} {
			l.kill(id)
			l.brokers[id].flushed = 20
			l.deleteSegments(id, 15)
		}
		l.change("t", -1, 1, 2)
		l.restart(1, false)
		l.restart(2, false)
		time.Sleep(time.Minute)
		if found := l.leaderOf("t").Problems(); len(found.LostFiles) != 1 {
			t.Errorf("%+v", found)
		}
	}, 1, 2)
}

// A disputed leader leaves the ISR at once, but serves clients until it learns of the election. It would reject the offsets that its
// successor commits as out of range.
func TestHighWatermarkWaitsForADisputedLeader(t *testing.T) {
	for name, release := range map[string]func(*lab){
		"it fetches":   func(l *lab) { l.thaw(1) },
		"it is fenced": func(l *lab) { l.fence(1) },
		"time passes":  func(*lab) { time.Sleep(time.Minute) },
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(t *testing.T, l *lab) {
				l.topic("t", 1, 2, 3)
				l.fill(1, 3)
				time.Sleep(time.Second)
				l.freeze(1)
				p := l.part(2, "t")
				l.onAlter(func(*wire.AlterPartitionRequest) error { return errors.New("the response is lost") })
				p.proposeDispute(p.follow.Load(), l.state("t").PartitionEpoch)
				l.change("t", 2, 2)
				l.onAlter(nil)
				l.stageOnly(2, "t", "x")
				time.Sleep(5 * time.Second)
				l.wantISR(2, 3)
				if got := p.HighWatermark(); got != 3 {
					t.Fatalf("the high watermark is %d while broker 1 still leads, want 3", got)
				}
				release(l)
				time.Sleep(time.Second)
				if got := p.HighWatermark(); got != 4 {
					t.Errorf("the high watermark is %d, want 4", got)
				}
			}, 1, 2, 3)
		})
	}
}

// Coordinators delete old records all the time, so a follower may have none below its high watermark.
func TestLeaderThatEndsBelowTheLogStartIsDisputed(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.commitWithoutBroker1()
		_, err := l.part(2, "t").DeleteRecords(4)
		l.must(err)
		var disputed atomic.Bool
		l.onAlter(func(req *wire.AlterPartitionRequest) error {
			disputed.Store(disputed.Load() || req.BrokerId == 2)
			return errors.New("no controller")
		})
		l.reconnect()
		l.change("t", 1, 1, 2) // as if broker 1 had been rolled back
		time.Sleep(5 * time.Second)
		if end := l.part(2, "t").log.EndOffset(); !disputed.Load() || end != 4 {
			t.Errorf("broker 2 disputed the leader: %t; its log ends at %d, want 4", disputed.Load(), end)
		}
	}, 1, 2)
}

// If an empty follower kept the start offset of another history, that would hide the records that the new leader has written below it.
func TestEmptyFollowerDoesNotKeepTheStartOfAnotherHistory(t *testing.T) {
	for name, isr := range map[string][]int32{"unclean election": {1}, "rollback": {1, 2}} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(t *testing.T, l *lab) {
				l.commitWithoutBroker1()
				_, err := l.part(2, "t").DeleteRecords(4)
				l.must(err)
				l.disconnect(2, 1)
				l.change("t", 1, isr...)
				for range 5 {
					l.stageOnly(1, "t", "new")
				}
				l.countDisputes(2)
				l.reconnect()
				time.Sleep(disputeWaitMs*time.Millisecond + 5*time.Second)
				l.onAlter(nil)
				time.Sleep(time.Minute)
				l.wantOffsets(2, 0, 0, 6)
				l.wantISR(1, 2)
			}, 1, 2)
		})
	}
}

// Retention runs at different times on each broker, so an eligible follower may be empty while the leader is not. If it were told to
// restart its log, it would dispute the leader, which would then lose its records above the high watermark.
func TestEmptyEligibleFollowerDoesNotDisputeItsLeader(t *testing.T) {
	for name, state := range map[string]struct{ isr, elr []int32 }{"ISR": {isr: []int32{1, 2}}, "ELR": {isr: []int32{1}, elr: []int32{2}}} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(t *testing.T, l *lab) {
				l.topic("t", 1, 2)
				l.fill(1, 4)
				time.Sleep(5 * time.Second)
				l.disconnect(2, 1)
				l.must(l.part(2, "t").log.AdvanceStartOffset(4))
				l.onAlter(func(req *wire.AlterPartitionRequest) error {
					if req.BrokerId == 2 {
						t.Error("broker 2 disputed the leader")
					}
					return errors.New("no controller")
				})
				l.elect(1, state.isr, state.elr)
				l.stageOnly(1, "t", "x")
				l.reconnect()
				time.Sleep(3 * time.Second)
				if log := l.part(2, "t").log; log.StartOffset() != 4 || log.EndOffset() != 5 {
					t.Errorf("broker 2 has the offsets from %d to %d, want 4 to 5", log.StartOffset(), log.EndOffset())
				}
			}, 1, 2)
		})
	}
}

// elect makes a broker the leader of topic t with the given ISR and ELR.
func (l *lab) elect(leader int32, isr, elr []int32) {
	r := &wire.PartitionChangeRecord{}
	r.SetDefaults()
	r.TopicId, r.PartitionId, r.Leader = id("t"), 0, leader
	r.Isr, r.EligibleLeaderReplicas = isr, elr
	l.apply(r)
}

// countDisputes counts the AlterPartition requests of a follower, and makes all requests fail.
func (l *lab) countDisputes(broker int32) *atomic.Int32 {
	disputes := new(atomic.Int32)
	l.onAlter(func(req *wire.AlterPartitionRequest) error {
		if req.BrokerId == broker {
			disputes.Add(1)
		}
		return errors.New("no controller")
	})
	return disputes
}

// Any former leader may return with records that were never committed. Its election would discard the current leader's.
func TestRestartedFollowerTruncatesUncommittedRecordsQuietly(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 2, 1)
		l.fill(2, 4)
		time.Sleep(10 * time.Second)
		l.disconnect(1, 2)
		time.Sleep(time.Second)
		l.stageOnly(2, "t", "tail")
		l.kill(2)
		disputes := l.countDisputes(2)
		l.elect(1, []int32{1}, []int32{2})
		l.reconnect()
		l.restart(2, false)
		time.Sleep(time.Second)
		l.wantOffsets(2, 0, 0, 4)
		if n, copies := disputes.Load(), l.part(2, "t").Problems().LostFiles; n > 0 || len(copies) > 0 {
			t.Errorf("%d disputes, copies %v", n, copies)
		}
	}, 1, 2)
}

// Once the follower has truncated its log, its election would save nothing, and would discard the leader's unreplicated records.
func TestDisputeEndsWithTheTruncation(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.commitWithoutBroker1()
		disputes := l.countDisputes(2)
		l.elect(1, []int32{1}, []int32{2}) // as if broker 1 had been rolled back
		time.Sleep(disputeWaitMs*time.Millisecond - time.Second)
		l.wantOffsets(2, 0, 0, 4)
		time.Sleep(5 * time.Second)
		l.wantOffsets(2, 0, 0, 1)
		if disputes.Swap(0) == 0 || len(l.part(2, "t").Problems().LostFiles) != 1 {
			t.Fatal("broker 2 did not dispute the leader and copy the records")
		}
		time.Sleep(10 * time.Second)
		if n := disputes.Load(); n > 0 {
			t.Errorf("%d disputes after the truncation", n)
		}
	}, 1, 2)
}

// commitWithoutBroker1 creates topic t with four committed records on broker 2, of which broker 1 has only the first.
func (l *lab) commitWithoutBroker1() {
	l.topic("t", 2, 1)
	l.fill(2, 1)
	l.disconnect(1, 2)
	l.change("t", 2, 2)
	time.Sleep(time.Minute)
	l.fill(2, 3)
}

// A rolled-back leader that has written past an empty follower's offset, and has then begun another epoch, differs from a healthy one
// only in the epoch of the record before that offset.
func TestEmptyFollowerIsComparedByItsLastEpoch(t *testing.T) {
	for name, removeBatches := range map[string]bool{"the batches are on disk": false, "the segments are gone": true} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(t *testing.T, l *lab) {
				l.commitWithoutBroker1()
				_, err := l.part(2, "t").DeleteRecords(4)
				l.must(err)
				if removeBatches {
					_, err = l.part(2, "t").log.EnforceRetention(testNowMs, 4)
					l.must(err)
				}
				l.kill(2)
				l.reconnect()
				l.elect(1, []int32{1}, []int32{2})
				for range 5 {
					l.stageOnly(1, "t", "new")
				}
				l.elect(1, []int32{1}, []int32{2})
				disputes := l.countDisputes(2)
				l.restart(2, false)
				time.Sleep(time.Minute)
				if disputes.Load() == 0 {
					t.Error("broker 2 did not dispute the leader")
				}
				if log := l.part(2, "t").log; log.StartOffset() != 0 || log.EndOffset() != 6 {
					t.Errorf("broker 2 has the offsets from %d to %d, want 0 to 6", log.StartOffset(), log.EndOffset())
				}
			}, 1, 2)
		})
	}
}

// A diverged log that ends exactly at the leader's start must not be accepted, or its last epoch would outlive its records.
func TestFollowerThatEndsAtTheLeadersStartIsCompared(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 2, 1)
		l.fill(2, 1)
		l.disconnect(1, 2)
		time.Sleep(time.Second)
		l.stageOnly(2, "t", "uncommitted")
		l.kill(2)
		l.fill(1, 1)
		_, err := l.part(1, "t").DeleteRecords(2)
		l.must(err)
		disputes := l.countDisputes(2)
		l.restart(2, false)
		time.Sleep(5 * time.Second)
		l.wantOffsets(2, 2, 2, 2)
		if got, want := l.part(2, "t").log.LastEpoch(), l.state("t").LeaderEpoch; got != want || disputes.Load() > 0 {
			t.Errorf("the last epoch is %d after %d disputes, want %d", got, disputes.Load(), want)
		}
	}, 1, 2)
}

// A follower that starts at the end of the leader's log has no batch from which to learn the last epoch.
func TestNewEmptyFollowerLearnsTheLastEpoch(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.commitWithoutBroker1()
		_, err := l.part(2, "t").DeleteRecords(4)
		l.must(err)
		l.reconnect()
		time.Sleep(5 * time.Second)
		l.wantISR(1, 2)
		l.kill(1)
		l.restart(1, false)
		if got, want := l.part(1, "t").log.LastEpoch(), l.state("t").LeaderEpoch; got != want {
			t.Errorf("the last epoch is %d, want %d", got, want)
		}
	}, 1, 2)
}

// An empty log from Kafka has no stored epoch. Only the ISR and the ELR vouch for it.
func TestEmptyFollowerWithoutAnEpoch(t *testing.T) {
	for name, c := range map[string]struct {
		isr, elr []int32
		start    int64
	}{
		"in the ISR": {isr: []int32{1, 2}, start: 4},
		"in the ELR": {isr: []int32{1}, elr: []int32{2}, start: 4},
		"in neither": {isr: []int32{1}, elr: []int32{3}, start: 0},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(t *testing.T, l *lab) {
				l.topic("t", 1, 2, 3)
				l.fill(1, 4)
				time.Sleep(5 * time.Second)
				l.disconnect(2, 1)
				l.must(l.part(2, "t").log.TruncateFullyAndStartAt(4))
				disputes := l.countDisputes(2)
				l.elect(1, c.isr, c.elr)
				l.reconnect()
				time.Sleep(3 * time.Second)
				l.wantOffsets(2, c.start, c.start, 4)
				if n := disputes.Load(); n > 0 {
					t.Errorf("%d disputes", n)
				}
			}, 1, 2, 3)
		})
	}
}
