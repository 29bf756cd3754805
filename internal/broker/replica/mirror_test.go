package replica

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const testBaseEpoch = metadata.MirrorEpochGap + 7

// inMirrorLab runs fn with the mirror topic t, which the first broker leads.
func inMirrorLab(t *testing.T, fn func(t *testing.T, l *lab), brokers ...int32) {
	t.Helper()
	inLab(t, func(t *testing.T, l *lab) {
		l.apply(&wire.TopicRecord{Name: "t", TopicId: id("t")},
			&wire.PartitionRecord{TopicId: id("t"), Replicas: brokers, Isr: brokers, Leader: brokers[0], LeaderEpoch: testBaseEpoch},
			&wire.ConfigRecord{ResourceType: topicResource, ResourceName: "t", Name: "min.insync.replicas", Value: new("1")},
			&wire.MirrorRecord{Name: "m"}, mirrorState(metadata.Mirroring), metadata.NewMirrorPartition(testBaseEpoch).Record(id("t"), 0))
		fn(t, l)
	}, brokers...)
}

func mirrorState(state metadata.MirrorState) *wire.MirrorTopicRecord {
	return metadata.MirrorTopic{ID: id("t"), Mirror: "m", State: state}.Record()
}

// sourceBatch returns a batch of the source. It starts a transaction unless producer is 0.
func sourceBatch(offset, producer int64, value string) []byte {
	o := batch.NoProducer()
	o.BaseOffset, o.LeaderEpoch = offset, 7
	if producer != 0 {
		o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = producer, 0, 0, true
	}
	b := batch.NewBuilder(o)
	b.Append(testNowMs, nil, []byte(value))
	return b.Build(nil)
}

func (l *lab) mirror(offset, producer int64, value string) {
	l.t.Helper()
	_, err := l.leaderOf("t").AppendMirrored(l.state("t").LeaderEpoch, sourceBatch(offset, producer, value))
	l.must(err)
	time.Sleep(time.Second)
}

// changeMirror changes the partition's state in a new leader epoch, as the controller does.
func (l *lab) changeMirror(state metadata.MirrorState, change func(m *metadata.MirrorPartition, epoch int32)) {
	m, _ := l.leaderOf("t").mirrored()
	change(&m, l.state("t").LeaderEpoch+1)
	l.apply(mirrorState(state), m.Record(id("t"), 0), &wire.PartitionChangeRecord{TopicId: id("t"), Leader: l.state("t").Leader})
	time.Sleep(time.Second)
}

func (l *lab) beginStop() {
	l.changeMirror(metadata.MirrorStopping, func(m *metadata.MirrorPartition, epoch int32) { m.StoppingEpoch = epoch })
}

// finishStop checks and records the leader's report.
func (l *lab) finishStop(stopOffset, resetOffset int64) {
	l.t.Helper()
	time.Sleep(time.Second)
	l.wantProduceError(ErrMirrorStopping)
	set := l.leaderOf("t").topic.set
	reports, _ := set.MirrorStops()
	if len(reports) != 1 {
		l.t.Fatalf("got the reports %+v, want one", reports)
	}
	if got := reports[0].StopOffset; got != stopOffset {
		l.t.Fatalf("the stop offset is %d, want %d", got, stopOffset)
	}
	if got := reports[0].ResetOffset; got != resetOffset {
		l.t.Fatalf("the reset offset is %d, want %d", got, resetOffset)
	}
	l.changeMirror(metadata.MirrorStopped, func(m *metadata.MirrorPartition, _ int32) {
		m.StopOffset, m.ResetOffset, m.ResetEpoch, m.Writable = stopOffset, resetOffset, reports[0].ResetEpoch, true
	})
	producers, _ := l.leaderOf("t").log.ActiveProducers()
	if _, pending := set.MirrorStops(); pending || len(producers) > 0 {
		l.t.Fatalf("after the stop: pending %v, producers %+v", pending, producers)
	}
}

func (l *lab) wantProduceError(want error) {
	l.t.Helper()
	if _, err := l.produce(l.state("t").Leader, "t", "local"); !errors.Is(err, want) {
		l.t.Fatalf("produce: %v, want %v", err, want)
	}
}

func TestMirrorIsReadOnly(t *testing.T) {
	inMirrorLab(t, func(t *testing.T, l *lab) {
		l.mirror(0, 5, "a")
		p := l.leaderOf("t")
		for _, state := range []metadata.MirrorState{metadata.Mirroring, metadata.MirrorPaused, metadata.MirrorFailed} {
			l.apply(mirrorState(state))
			l.wantProduceError(wire.PolicyViolation)
			if _, err := p.DeleteRecords(1); !errors.Is(err, wire.PolicyViolation) {
				t.Errorf("DeleteRecords: %v", err)
			}
			required, epoch, err := p.AppendMarker(Marker{ProducerID: 5, Commit: true}, testNowMs)
			if _, acknowledged := p.Committed(required, epoch); err != nil || !acknowledged {
				t.Errorf("the marker is not acknowledged: %v", err)
			}
			if err := p.MirrorReady(epoch); (err == nil) != (state == metadata.Mirroring) {
				t.Errorf("MirrorReady while %v: %v", state, err)
			}
		}
		l.wantOffsets(1, 0, 0, 1)
	}, 1, 2)
}

func TestMirrorStopAbortsTransactionsAndForgetsProducers(t *testing.T) {
	for _, brokers := range [][]int32{{1}, {1, 2}} {
		inMirrorLab(t, func(t *testing.T, l *lab) {
			l.mirror(0, 5, "a")
			l.mirror(1, 0, "b")
			l.beginStop()
			for _, epoch := range []int32{testBaseEpoch, testBaseEpoch + 1} {
				if _, err := l.leaderOf("t").AppendMirrored(epoch, sourceBatch(9, 0, "late")); err == nil {
					t.Fatal("a fetched batch was appended after the stop")
				}
			}
			l.finishStop(2, 3)
			if s := l.write(5, 0, true, "c"); s.Duplicate || s.BaseOffset != 4 {
				t.Errorf("the batch of a colliding producer: %+v", s)
			}
			// A later leader must not abort the local transaction, even if the markers have been deleted.
			_, err := l.leaderOf("t").DeleteRecords(5)
			l.must(err)
			time.Sleep(time.Second)
			last := brokers[len(brokers)-1]
			l.change("t", last, brokers...)
			l.wantOffsets(last, 5, 5, 5)
			l.wantProduceError(nil)
		}, brokers...)
	}
}

func TestMirrorStopIsReportedOnlyWhenCommitted(t *testing.T) {
	inMirrorLab(t, func(t *testing.T, l *lab) {
		l.mirror(0, 0, "a")
		l.disconnect(2, 1)
		l.beginStop()
		if ready, pending := l.brokers[1].set.MirrorStops(); len(ready) > 0 || !pending {
			t.Errorf("reports %+v, pending %v", ready, pending)
		}
	}, 1, 2)
}

func TestMirrorStopIsRepeatedAfterUncleanElection(t *testing.T) {
	// The log has two open transactions, their abort markers and the reset marker.
	for kept, want := range [][2]int64{{0, 0}, {1, 2}, {2, 4}, {2, 4}, {2, 4}} {
		inMirrorLab(t, func(_ *testing.T, l *lab) {
			l.mirror(0, 5, "a")
			l.mirror(1, 6, "b")
			l.beginStop()
			l.finishStop(2, 4)
			l.change("t", metadata.NoLeader, 1)
			l.must(l.part(2, "t").log.TruncateTo(int64(kept)))
			l.part(2, "t").lowerWatermark(int64(kept))
			l.change("t", 2, 2)
			l.finishStop(want[0], want[1])
			l.wantProduceError(nil)
		}, 1, 2)
	}
}

// After a crash, the last epoch of an empty log comes from a checkpoint that may predate the stop. Stopping again would move the stop
// offset and forget the local producers. Only an unclean election can elect an empty log that has not passed the markers.
func TestMirrorStopOfAnEmptiedLog(t *testing.T) {
	for recovery, repeated := range map[int8]bool{metadata.Recovered: false, metadata.Recovering: true} {
		inMirrorLab(t, func(t *testing.T, l *lab) {
			l.mirror(0, 0, "a")
			l.must(l.part(2, "t").log.Sync())
			const checkpoint = "/t-0/leader-epoch-checkpoint"
			disk := l.brokers[2].logs.mem
			outdated, err := vfs.ReadFile(disk, checkpoint, 1<<10)
			l.must(err)
			l.beginStop()
			l.finishStop(1, 1)
			l.wantProduceError(nil)
			_, err = l.part(1, "t").DeleteRecords(3)
			l.must(err)
			time.Sleep(time.Second)
			_, err = l.part(2, "t").log.EnforceRetention(testNowMs, 3)
			l.must(err)
			l.must(vfs.WriteFile(disk, checkpoint, outdated)) // retention has synced the log
			l.kill(2)
			l.change("t", metadata.NoLeader, 1)
			l.kill(1)
			l.restart(2, false)
			election := &wire.PartitionChangeRecord{}
			election.SetDefaults()
			election.TopicId, election.PartitionId, election.Leader = id("t"), 0, 2
			election.Isr, election.LeaderRecoveryState = []int32{2}, recovery
			l.apply(election)
			if end := l.part(2, "t").log.EndOffset(); (end > 3) != repeated {
				t.Errorf("recovery state %d: the log ends at %d", recovery, end)
			}
		}, 1, 2)
	}
}

func TestMirroredGapsDoNotCauseRebuilds(t *testing.T) {
	inMirrorLab(t, func(t *testing.T, l *lab) {
		l.mirror(3, 0, "a")
		l.disconnect(3, 1)
		l.mirror(10, 0, "b")
		l.mirror(20, 0, "c")
		l.change("t", 2, 1, 2, 3)
		l.mirror(30, 0, "d")
		l.awaitIdle("t")
		for id, b := range l.brokers {
			if n := b.set.opts.ReplicaMetrics.Rebuilds.Value(); n != 0 {
				t.Errorf("broker %d rebuilt its log %d times", id, n)
			}
		}
	}, 1, 2, 3)
}

func TestMirrorServesConsumersOfTheSource(t *testing.T) {
	inMirrorLab(t, func(t *testing.T, l *lab) {
		check := func(offset int64, diverging bool, wantErr error) {
			t.Helper()
			if epoch, end, err := l.leaderOf("t").EndOfEpoch(-1, 7); err != nil {
				t.Errorf("the end of the source's epoch: %v", err)
			} else if epoch != 7 || end != 1 {
				t.Errorf("the source's epoch is %d and ends at %d, want 7 and 1", epoch, end)
			}
			req := fetchRequest(offset, "t")
			if wantErr == nil {
				req.Topics[0].Partitions[0].LastFetchedEpoch = 7
			}
			l.fetch(1, req, func(r []FetchResult) {
				if !errors.Is(r[0].Err, wantErr) {
					t.Errorf("fetch at %d: got the error %v, want %v", offset, r[0].Err, wantErr)
				}
				if r[0].Diverging != diverging {
					t.Errorf("fetch at %d: diverging is %t, want %t", offset, r[0].Diverging, diverging)
				}
				if diverging && r[0].EndOffset != 1 {
					t.Errorf("fetch at %d: the diverging epoch ends at %d, want 1", offset, r[0].EndOffset)
				}
			})
		}
		l.mirror(0, 0, "a")
		check(9, false, nil)
		l.beginStop()
		l.finishStop(1, 1)
		check(1, false, nil)
		check(2, true, nil)
		check(9, false, ErrOffsetOutOfRange)
	}, 1)
}

func TestMirrorRestartEmptiesEveryReplica(t *testing.T) {
	inMirrorLab(t, func(t *testing.T, l *lab) {
		l.mirror(0, 5, "a")
		l.kill(3)
		l.disconnect(2, 1)
		time.Sleep(time.Second)
		l.mirror(50, 0, "uncommitted")
		l.kill(1)
		l.changeMirror(metadata.Mirroring, func(m *metadata.MirrorPartition, epoch int32) { m.RestartOffset, m.RestartEpoch = 40, epoch })
		l.mirror(40, 0, "b")
		l.reconnect()
		l.restart(1, false)
		l.restart(3, true)
		l.awaitIdle("t")
		for id := range l.brokers {
			l.wantOffsets(id, 40, 40, 41)
			if open, _ := l.part(id, "t").log.OpenTransactions(); len(open) > 0 {
				t.Errorf("broker %d has open transactions: %v", id, open)
			}
		}
	}, 1, 2, 3)
}

func TestMirrorFollowsLogStartAndSuspendsRetention(t *testing.T) {
	inMirrorLab(t, func(t *testing.T, l *lab) {
		l.mirror(4, 0, "a")
		l.changeMirror(metadata.Mirroring, func(m *metadata.MirrorPartition, _ int32) { m.LogStart = 9 })
		l.must(l.brokers[1].set.FollowMirrorStarts())
		time.Sleep(time.Second)
		l.wantOffsets(2, 5, 5, 5)
		failed := mirrorState(metadata.MirrorFailed)
		failed.Cause = "diverged"
		for i, r := range []wire.Record{&wire.MirrorRecord{Name: "m", Unreachable: true}, &wire.MirrorRecord{Name: "m"}, failed} {
			l.apply(r)
			if ms := l.part(2, "t").log.Config().RetentionMs; (ms == -1) != (i != 1) {
				t.Errorf("retention.ms is %d after %+v", ms, r)
			}
		}
	}, 1, 2)
}

func TestMirrorWaitsForFollowersAndUploads(t *testing.T) {
	inMirrorLab(t, func(t *testing.T, l *lab) {
		want := func(want error) {
			t.Helper()
			if err := l.leaderOf("t").MirrorReady(l.state("t").LeaderEpoch); !errors.Is(err, want) {
				t.Fatalf("MirrorReady: %v, want %v", err, want)
			}
		}
		configure := func(key, value string) {
			l.apply(&wire.ConfigRecord{ResourceType: topicResource, ResourceName: "t", Name: key, Value: &value})
		}
		configure("segment.bytes", "1048576")
		l.disconnect(2, 1)
		l.mirror(0, 0, "a")
		want(nil)
		l.mirror(1, 0, strings.Repeat("b", minBacklogBytes))
		want(ErrFollowersBehind)
		l.change("t", 1, 1)
		want(nil)
		configure("remote.storage.enable", "true")
		want(ErrUploadBacklog)
		configure("min.insync.replicas", "2")
		want(ErrNotEnoughReplicas)
	}, 1, 2)
}

func TestMirrorResumesAtTheRemoteEndWithoutMarkers(t *testing.T) {
	inMirrorLab(t, func(t *testing.T, l *lab) {
		l.tier("t")
		l.kill(2)
		l.mirror(0, 5, "a")
		l.mirror(700, 0, "b")
		l.mirror(9000, 0, "c")
		l.archive("t", 1)
		l.kill(1)
		l.restart(2, false)
		l.change("t", 2, 2)
		time.Sleep(5 * time.Second)
		l.wantOffsets(2, 0, 9001, 9001)
		for maxBytes, want := range map[int]string{1: "[c]", 1000: "[a b c]"} {
			batches, err := l.leaderOf("t").LastBatches(5, maxBytes)
			if got := fmt.Sprint(valuesOf(t, slices.Concat(batches...))); got != want || err != nil {
				t.Errorf("the last batches are %s, want %s: %v", got, want, err)
			}
		}
		l.beginStop()
		l.finishStop(9001, 9002)
		l.archive("t", 2)
		l.change("t", 2, 2)
		l.wantOffsets(2, 0, 9003, 9003) // the evicted markers are not repeated
	}, 1, 2)
}

func TestReversingTopicOnlyEndsItsTransactions(t *testing.T) {
	inLab(t, func(_ *testing.T, l *lab) {
		l.topic("t", 1)
		l.write(5, 0, true, "a")
		l.apply(mirrorState(metadata.MirrorReversing), &wire.PartitionChangeRecord{TopicId: id("t"), Leader: 1})
		l.wantProduceError(wire.PolicyViolation)
		l.endTxn(5, true)
		l.endTxn(6, true)
		l.wantOffsets(1, 0, 0, 2)
		l.apply(mirrorState(metadata.NotMirrored))
		l.wantProduceError(nil)
	}, 1)
}

func TestMirroredGapDoesNotHideDivergence(t *testing.T) {
	inMirrorLab(t, func(_ *testing.T, l *lab) {
		l.mirror(0, 0, "a")
		l.disconnect(2, 1)
		l.disconnect(3, 1)
		time.Sleep(time.Second)
		l.mirror(1, 5, "aborted and compacted in the source")
		l.kill(1)
		l.mirror(2, 0, "b")
		l.change("t", 3, 2, 3)
		l.reconnect()
		l.restart(1, false)
		l.awaitIdle("t")
	}, 1, 2, 3)
}

func TestMirrorStopEndsTransactionsThatOnlySomeReplicasKnow(t *testing.T) {
	inMirrorLab(t, func(t *testing.T, l *lab) {
		l.kill(2)
		l.mirror(0, 5, "hanging")
		l.mirror(1, 0, "a")
		l.must(l.leaderOf("t").log.AdvanceStartOffset(1))
		l.restart(2, false)
		time.Sleep(time.Minute)
		l.change("t", 2, 1, 2)
		l.beginStop()
		l.finishStop(2, 2)
		l.change("t", 1, 1, 2)
		if open, _ := l.leaderOf("t").log.OpenTransactions(); len(open) > 0 {
			t.Errorf("open transactions: %v", open)
		}
	}, 1, 2)
}

func TestMirroredTombstoneGetsALocalHorizon(t *testing.T) {
	inMirrorLab(t, func(t *testing.T, l *lab) {
		builder := batch.NewBuilder(batch.NoProducer())
		builder.Append(testNowMs, []byte("key"), nil)
		h, raw, _, err := batch.Next(builder.Build(nil))
		l.must(err)
		h.SetDeleteHorizon(testNowMs)
		l.apply(&wire.ConfigRecord{ResourceType: topicResource, ResourceName: "t", Name: "cleanup.policy", Value: new("compact")})
		_, err = l.leaderOf("t").AppendMirrored(testBaseEpoch, batch.AppendBatch(nil, h, raw[batch.HeaderSize:], batch.DefaultLevel))
		l.must(err)
		l.roll("t")
		l.compact(1, 10)
		if h, _ := stored(t, l.leaderOf("t"), 0); h.Count != 1 || h.BaseTimestamp <= testNowMs+10_000 {
			t.Errorf("after the first compaction: %+v", h)
		}
	}, 1)
}
