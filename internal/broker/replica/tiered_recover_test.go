package replica

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

// addReplica assigns topic t to broker 2, in addition to broker 1, and waits until it could have caught up.
func (l *lab) addReplica() {
	l.moveTo("t", metadata.NoLeaderChange, nil, 1, 2)
	time.Sleep(10 * time.Second)
}

// removeFiles removes the files of topic t with any of the suffixes from the disk of a killed broker.
func (l *lab) removeFiles(broker int32, suffixes ...string) {
	for _, name := range l.files(broker, suffixes...) {
		l.must(l.brokers[broker].logs.mem.Remove("/t-0/" + name))
	}
}

func (l *lab) files(broker int32, suffixes ...string) (names []string) {
	entries, err := l.brokers[broker].logs.mem.ReadDir("/t-0")
	l.must(err)
	for _, e := range entries {
		if slices.ContainsFunc(suffixes, func(s string) bool { return strings.HasSuffix(e.Name(), s) }) {
			names = append(names, e.Name())
		}
	}
	return names
}

func (l *lab) wantISR(want ...int32) {
	l.t.Helper()
	if got := slices.Sorted(slices.Values(l.state("t").ISR)); !slices.Equal(got, want) {
		l.t.Errorf("the ISR is %v, want %v", got, want)
	}
}

func TestNewReplicaCopiesOnlyTheLocalTail(t *testing.T) {
	for localStart, atEnd := range map[int64]bool{3: false, 4: true} {
		inLab(t, func(t *testing.T, l *lab) {
			l.store.configure(RemoteConfig{StartAtRemoteEnd: atEnd})
			l.topic("t", 1)
			l.tier("t")
			l.write(7, 0, false, "a")
			l.change("t", 1) // a new leader epoch
			l.mustProduce(1, "t", "b")
			l.roll("t")
			l.write(9, 0, true, "aborted")
			l.upload("t", 3) // the remote boundary is not one of the leader's
			l.evict("t", 1)
			l.mustProduce(1, "t", "c")
			l.upload("t", 4)
			l.mustProduce(1, "t", "d")

			l.addReplica()
			l.wantISR(1, 2)
			l.wantOffsets(2, 0, localStart, 5)
			l.change("t", 2)
			l.wantRecords(2, "a b") // the transaction is still open
			if s := l.write(7, 0, false, "a"); !s.Duplicate || s.BaseOffset != 0 {
				t.Errorf("a retry of the first batch returned %+v", s)
			}
			if epoch, end, err := l.part(2, "t").EndOfEpoch(-1, 0); err != nil {
				t.Errorf("the end of epoch 0: %v", err)
			} else if epoch != 0 || end != 1 {
				t.Errorf("epoch %d ends at %d, want epoch 0 to end at 1", epoch, end)
			}
			l.endTxn(9, false)
			l.wantRecords(2, "a b c d")
		}, 1, 2)
	}
}

func TestStartAtRemoteEndIsOnlyAnOptimization(t *testing.T) {
	for localStart, fault := range map[int64]objstoretest.Fault{0: storeDown, 2: {}} {
		inLab(t, func(t *testing.T, l *lab) {
			l.store.configure(RemoteConfig{StartAtRemoteEnd: true})
			l.topic("t", 1)
			l.tier("t")
			l.mustProduce(1, "t", "a", "b")
			l.archive("t")
			l.store.inject(fault)
			l.addReplica()
			l.wantISR(1, 2)
			l.wantOffsets(2, 0, localStart, 2)
		}, 1, 2)
	}
}

func TestFollowerThatWaitsForTheStoreDelaysNoOtherPartition(t *testing.T) {
	for _, fault := range []objstoretest.Fault{storeDown, {Before: 20 * time.Second}} {
		inTieredLab(t, func(t *testing.T, l *lab) {
			l.topic("other", 1, 2)
			l.kill(2)
			l.store.inject(fault)
			l.wipe(2)
			time.Sleep(5 * time.Second)
			begin := time.Now()
			if l.mustProduce(1, "other", "x"); len(l.state("other").ISR) != 2 || time.Since(begin) > 100*time.Millisecond {
				t.Errorf("a produce request took %v with ISR %v", time.Since(begin), l.state("other").ISR)
			}
			l.wantISR(1)
			l.store.inject(objstoretest.Fault{})
			time.Sleep(time.Minute)
			l.wantISR(1, 2)
			l.wantRecords(2, "a b c d e")
		}, 1, 2)
	}
}

func TestSkippingRemoteRecordsDelaysNoOtherPartition(t *testing.T) {
	inTieredLab(t, func(t *testing.T, l *lab) {
		l.topic("other", 1, 2)
		l.disconnect(2, 1)
		l.change("t", 1, 1)
		l.mustProduce(1, "t", "f")
		l.archive("t", 1)
		// Occupying the workers stands for a slow disk.
		slow, follower := make(chan struct{}), l.part(2, "t")
		for range maxJobWorkers {
			follower.topic.set.truncations.run(follower, func() { <-slow })
		}
		l.reconnect()
		time.Sleep(5 * time.Second)
		l.mustProduce(1, "other", "x")
		time.Sleep(time.Second)
		if hw, end := l.part(1, "other").HighWatermark(), follower.log.EndOffset(); hw != 1 || end != 5 {
			t.Errorf("the other high watermark is %d, and the fetcher has moved the log end to %d", hw, end)
		}
		close(slow)
		time.Sleep(5 * time.Second)
		l.wantOffsets(2, 0, 6, 6)
		l.wantISR(1, 2)
	}, 1, 2)
}

func TestFollowerWaitsForAPointerThatCoversTheLeadersStart(t *testing.T) {
	inTieredLab(t, func(t *testing.T, l *lab) {
		l.disconnect(2, 1)
		l.freeze(2)
		time.Sleep(time.Second)
		l.stageOnly(1, "t", "f")
		time.Sleep(time.Minute) // broker 2 leaves the ISR
		l.archive("t", 1)
		l.reconnect()
		time.Sleep(10 * time.Second)
		l.wantOffsets(2, 0, 4, 5)
		l.thaw(2)
		time.Sleep(10 * time.Second)
		l.wantOffsets(2, 0, 6, 6)
		l.wantISR(1, 2)
	}, 1, 2)
}

func TestRebuildCopiesOnlyTheLocalTail(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.tier("t")
		l.fill(1, 3)
		l.archive("t", 1)
		l.mustProduce(1, "t", "03")
		l.corrupt(2, 1, recordBytes)
		if l.scrub(2) == nil {
			t.Fatal("the log is intact")
		}
		time.Sleep(10 * time.Second)
		l.wantRepaired(2)
		l.wantISR(1, 2)
		l.wantOffsets(2, 0, 3, 4)
		l.wantRecords(2, "00 01 02 03")
	}, 1, 2)
}

// KAFKA-15351, KAFKA-16146, KAFKA-16890.
func TestTieredStartOffsetAfterRestartsAndElections(t *testing.T) {
	for name, damage := range map[string][]string{"intact": nil, "without the marker": {".tiered"}} {
		t.Run(name, func(t *testing.T) {
			inTieredLab(t, func(t *testing.T, l *lab) {
				log, _ := l.remoteLog("t")
				r, err := log.WithStart(t.Context(), 2) // retention
				l.must(err)
				l.commit("t", r)
				l.wantOffsets(1, 2, 4, 5)
				l.kill(2)
				l.kill(1)
				if damage == nil {
					l.store.inject(storeDown) // an intact log does not need the store
				}
				l.brokers[1].starts = nil
				l.removeFiles(1, damage...)
				l.restart(1, false)
				synctest.Wait()
				l.mustProduce(1, "t", "f")
				l.wantOffsets(1, 2, 4, 6)
				l.restart(2, true)
				time.Sleep(10 * time.Second)
				l.change("t", 2)
				l.mustProduce(2, "t", "g")
				l.store.inject(objstoretest.Fault{})
				l.wantRecords(2, "c d e f g")
			}, 1, 2)
		})
	}
}

func TestElectionAfterRetentionDoesNotNeedTheStore(t *testing.T) {
	inTieredLab(t, func(t *testing.T, l *lab) {
		l.archive("t")
		l.mustProduce(1, "t", "f")
		p := l.part(1, "t")
		_, err := p.DeleteRecords(4)
		l.must(errors.Join(err, p.log.Sync()))
		l.kill(1) // before the start offset is saved
		l.store.inject(storeDown)
		l.restart(1, false)
		l.wantRecords(1, "e f")
	}, 1)
}

func TestLeaderThatLostItsLogResumesAtTheRemoteEnd(t *testing.T) {
	for name, lose := range map[string]func(l *lab){
		"disk":     func(l *lab) { l.wipe(1) },
		"segments": func(l *lab) { l.removeFiles(1, ".log"); l.brokers[1].flushed = 4; l.restart(1, false) },
		"files":    func(l *lab) { l.removeFiles(1, ""); l.brokers[1].flushed = 4; l.restart(1, false) },
	} {
		t.Run(name, func(t *testing.T) {
			inTieredLab(t, func(t *testing.T, l *lab) {
				l.kill(1)
				l.store.inject(storeDown)
				lose(l)
				for range 30 {
					_, readErr := l.readAll(1, 3)
					_, writeErr := l.produce(1, "t", "x")
					if _, leads := l.part(1, "t").Leads(); leads {
						t.Fatal("the broker leads without the store")
					}
					if readErr != ErrNotLeader {
						t.Fatalf("a read without the store returned %v, want %v", readErr, ErrNotLeader)
					}
					if writeErr != ErrNotLeader {
						t.Fatalf("a write without the store returned %v, want %v", writeErr, ErrNotLeader)
					}
					time.Sleep(time.Second)
				}
				l.store.inject(objstoretest.Fault{})
				for range 10 {
					l.part(1, "t").ResumeRecovery()
					time.Sleep(time.Second)
				}
				l.mustProduce(1, "t", "f")
				l.wantOffsets(1, 0, 4, 5)
				l.wantRecords(1, "a b c d f")
			}, 1)
		})
	}
}

func TestMissingRecordsThatWereNotUploadedAreNotGivenUp(t *testing.T) {
	inTieredLab(t, func(t *testing.T, l *lab) {
		l.kill(1)
		l.removeFiles(1, ".log")
		l.brokers[1].flushed = 5
		l.restart(1, false)
		time.Sleep(time.Minute)
		if _, err := l.produce(1, "t", "x"); !errors.Is(err, ErrCorrupt) {
			t.Errorf("a write that would reuse offset 4: %v", err)
		}
	}, 1)
}

func TestLeaderBehindAnEmptyRemoteLog(t *testing.T) {
	inTieredLab(t, func(t *testing.T, l *lab) {
		_, err := l.part(1, "t").DeleteRecords(5)
		l.must(err)
		l.kill(1)
		l.store.inject(storeDown)
		l.wipe(1)
		if s := l.mustProduce(1, "t", "f"); s.BaseOffset != 5 {
			t.Errorf("appended at offset %d", s.BaseOffset)
		}
		l.wantRecords(1, "f")
	}, 1)
}

// divergedLab leaves broker 1 with the uncommitted records x and y, at offsets where the remote log has f. Broker 1 is the
// leader in its own stale metadata.
func divergedLab(t *testing.T, fn func(t *testing.T, l *lab)) {
	inTieredLab(t, func(t *testing.T, l *lab) {
		l.disconnect(2, 1)
		time.Sleep(time.Second)
		l.stageOnly(1, "t", "x")
		l.stageOnly(1, "t", "y")
		l.freeze(1)
		l.change("t", 2, 2)
		l.mustProduce(2, "t", "f")
		l.archive("t", 2)
		fn(t, l)
	}, 1, 2)
}

func TestDivergedLeaderResumesAtTheRemoteEnd(t *testing.T) {
	divergedLab(t, func(t *testing.T, l *lab) {
		l.kill(2)
		l.change("t", 1, 1) // an unclean election
		l.thaw(1)
		time.Sleep(time.Second)
		l.mustProduce(1, "t", "g")
		l.wantRecords(1, "a b c d e f g")
		if lost := l.files(1, ".lost"); len(lost) != 1 {
			t.Errorf("preserved files: %v", lost)
		}
		l.reconnect()
		l.restart(2, false)
		time.Sleep(10 * time.Second)
		l.wantISR(1, 2)
		l.wantRecords(2, "a b c d e f g")
	})
}

// The pointer and the loss of leadership arrive in the same delta.
func TestPointerDoesNotCommitTheRecordsOfADeposedLeader(t *testing.T) {
	divergedLab(t, func(t *testing.T, l *lab) {
		p, result := l.part(1, "t"), make(chan int16, 1)
		p.Await(6, 0, completeFunc(func(code int16) { result <- code }), 1, testNowMs, testNowMs+60_000)
		l.disconnect(1, 2)
		l.thaw(1)
		if code := wire.ErrorCode(<-result); code != ErrNotLeader || p.HighWatermark() != 5 {
			t.Errorf("the produce request returned %v, and the high watermark is %d", code, p.HighWatermark())
		}
		l.must(p.Roll())
		l.evict("t", 1)
		l.wantOffsets(1, 0, 4, 7)
		l.reconnect()
		time.Sleep(10 * time.Second)
		l.wantRecords(1, "a b c d e f")
	})
}

func TestNewLeaderServesUpToTheRemoteEnd(t *testing.T) {
	inTieredLab(t, func(t *testing.T, l *lab) {
		l.archive("t")
		l.kill(2)
		l.kill(1)
		b := l.brokers[1]
		b.start(b.logs.mem, nil) // the high watermark checkpoint is lost
		l.change("t", 1, 1, 2)
		l.wantRecords(1, "a b c d e")
	}, 1, 2)
}

func TestLostProducerStateIsRecoveredFromTheRemoteLog(t *testing.T) {
	for _, broker := range []int32{1, 2} {
		inLab(t, func(t *testing.T, l *lab) {
			l.topic("t", 1, 2)
			l.tier("t")
			l.write(7, 0, false, "a")
			l.write(9, 0, true, "aborted")
			l.archive("t")
			l.endTxn(9, false)
			l.evict("t", 1, 2)
			l.kill(2)
			l.kill(1)
			l.removeFiles(broker, ".snapshot", ".txnindex", "leader-epoch-checkpoint")
			l.restart(1, false)
			l.restart(2, false)
			time.Sleep(10 * time.Second)
			l.wantRecords(broker, "a")
			l.change("t", broker)
			if s := l.write(7, 0, false, "a"); !s.Duplicate {
				t.Errorf("broker %d appended a retry of the first batch: %+v", broker, s)
			}
		}, 1, 2)
	}
}

func TestReplicaThatMissedDisablingAndEnabling(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.tier("t")
		l.mustProduce(1, "t", "a")
		l.archive("t", 2)
		l.mustProduce(1, "t", "b")
		l.kill(2)
		l.untier("t")
		l.tier("t")
		l.restart(2, false)
		time.Sleep(10 * time.Second)
		l.change("t", 2)
		l.wantOffsets(2, 1, 1, 2)
		l.wantRecords(2, "b")
	}, 1, 2)
}

// BenchmarkAddTieredReplica reports how much longer a new replica takes to join the ISR if the remote log is 100 times
// larger. The local tail is 16 MiB in both cases.
func BenchmarkAddTieredReplica(b *testing.B) {
	value := strings.Repeat("v", 256<<10)
	join := func(segments int) (total time.Duration) {
		l := newLab(b, false, 1, 2)
		l.topic("t", 1)
		l.tier("t")
		for range segments {
			end := l.mustProduce(1, "t", value).LastOffset + 1
			l.must(l.part(1, "t").Roll())
			l.upload("t", end)
			l.evict("t", 1)
		}
		for range 64 {
			l.mustProduce(1, "t", value)
		}
		for range 5 * b.N {
			begin := time.Now()
			for l.moveTo("t", 1, nil, 1, 2); len(l.state("t").ISR) < 2; {
				time.Sleep(time.Millisecond)
			}
			total += time.Since(begin)
			l.moveTo("t", 1, []int32{1}, 1)
		}
		return total
	}
	small := join(4)
	b.ReportMetric(join(400).Seconds()/small.Seconds(), "x-with-100x-remote")
}

func TestLeaderThatLostAMarkerAbortsTheTransaction(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1)
		l.tier("t")
		l.write(9, 0, true, "aborted")
		l.archive("t")
		l.endTxn(9, false)
		l.kill(1)
		l.wipe(1)
		time.Sleep(10 * time.Second)
		l.write(9, 1, true, "committed")
		l.endTxn(9, true)
		l.wantRecords(1, "committed")
	}, 1)
}
