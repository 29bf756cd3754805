package replica

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// fill produces n batches of one record to topic t, with acks=all.
func (l *lab) fill(leader int32, n int) {
	l.t.Helper()
	for i := range n {
		l.mustProduce(leader, "t", fmt.Sprintf("%02d", i))
	}
}

// segment returns the first segment of topic t.
func (l *lab) segment(broker int32) []byte {
	l.t.Helper()
	b, err := vfs.ReadFile(l.brokers[broker].logs.mem, labSegment, 1<<20)
	if err != nil {
		l.t.Fatal(err)
	}
	return b
}

// Byte positions of fields in a batch.
const (
	offsetField = 3
	lengthField = 9
	epochField  = 12
	magicField  = 16
	recordBytes = batch.HeaderSize + 7
)

// corrupt modifies a byte of the batch that fill produced at offset, while the broker is running.
func (l *lab) corrupt(broker int32, offset, field int) {
	l.t.Helper()
	f, err := l.brokers[broker].logs.mem.Open(labSegment, os.O_RDWR, 0)
	if err != nil {
		l.t.Fatal(err)
	}
	defer f.Close()
	at := offset*len(someBatch("00")) + field
	if _, err := f.WriteAt([]byte{l.segment(broker)[at] ^ 0x10}, int64(at)); err != nil {
		l.t.Fatal(err)
	}
}

// scrub runs the equivalent of the scrubber on topic t.
func (l *lab) scrub(broker int32) error {
	p := l.part(broker, "t")
	err := p.log.Verify(func(int) bool { return true })
	l.brokers[broker].set.ReportCorrupt(p.id(), err)
	return err
}

// fetchError returns the error of a consumer's fetch of topic t.
func (l *lab) fetchError(broker int32, offset int64) (err error) {
	consume(l.t, l.brokers[broker].set, "t", offset, 0, func(r *FetchResult) { err = r.Err })
	return err
}

// rebuilding reports whether the broker has a replacement log for topic t.
func (l *lab) rebuilding(broker int32) bool {
	_, err := l.brokers[broker].logs.mem.Stat("/t-0-delete")
	return err == nil
}

func (l *lab) wantRepaired(broker int32) {
	l.t.Helper()
	b := l.brokers[broker]
	if err := l.scrub(broker); err != nil {
		l.t.Errorf("scrubbing broker %d: %v", broker, err)
	}
	if n := b.metrics.Rebuilds.Value(); n != 1 {
		l.t.Errorf("broker %d counted %d rebuilds, want 1", broker, n)
	}
	if n := b.set.CorruptReplicas(); n != 0 {
		l.t.Errorf("broker %d has %d corrupt replicas, want none", broker, n)
	}
	if l.rebuilding(broker) {
		l.t.Errorf("broker %d is still rebuilding", broker)
	}
}

// TestCorruptOnlyCopy verifies that consumers get the batches before the corrupt one, and then CORRUPT_MESSAGE.
func TestCorruptOnlyCopy(t *testing.T) {
	for _, field := range []int{offsetField, lengthField, magicField, recordBytes} {
		inLab(t, func(t *testing.T, l *lab) {
			l.topic("t", 1)
			l.fill(1, 10)
			l.corrupt(1, 4, field)
			before, b := l.segment(1), l.brokers[1]
			for range 3 {
				consume(t, b.set, "t", 0, 0, func(r *FetchResult) {
					if r.Err != nil || r.Bytes != 4*len(someBatch("00")) {
						t.Errorf("byte %d: %d bytes before the corrupt batch: %v", field, r.Bytes, r.Err)
					}
				})
				if err := l.fetchError(1, 4); err != wire.CorruptMessage {
					t.Errorf("byte %d: %v", field, err)
				}
				if _, _, err := l.part(1, "t").Read(4, 1<<20, 10, true); err != wire.CorruptMessage {
					t.Errorf("byte %d, share group: %v", field, err)
				}
				time.Sleep(time.Minute)
			}
			if n := b.metrics.Corruptions.Value(); n != 1 {
				t.Errorf("byte %d: counted %d corruptions, want 1", field, n)
			}
			if n := b.set.CorruptReplicas(); n != 1 {
				t.Errorf("byte %d: got %d corrupt replicas, want 1", field, n)
			}
			if !slices.Equal(l.segment(1), before) {
				t.Errorf("byte %d: the segment has changed", field)
			}
			l.mustProduce(1, "t", "more")
		}, 1)
	}
}

// TestCorruptLeaderResignsAndIsRepaired verifies that a corrupt leader resigns and is rebuilt, with either
// log.durability setting, and that consumers get a retriable error.
func TestCorruptLeaderResignsAndIsRepaired(t *testing.T) {
	for _, field := range []int{lengthField, recordBytes} {
		inLab(t, func(t *testing.T, l *lab) {
			for _, b := range l.brokers {
				if field == recordBytes {
					b.set.SetSyncer(b.logs)
				}
			}
			l.topic("t", 1, 2, 3)
			l.fill(1, 10)
			l.corrupt(1, 4, field)
			if err := l.fetchError(1, 4); err != ErrNotLeader {
				t.Errorf("byte %d: %v", field, err)
			}
			time.Sleep(time.Second)
			if p := l.state("t"); p.Leader == 1 || len(p.ISR) != 3 {
				t.Fatalf("byte %d: %+v", field, p)
			}
			l.wantRepaired(1)
			l.mustProduce(l.state("t").Leader, "t", "more")
			l.awaitIdle("t")
		}, 1, 2, 3)
	}
}

// TestFollowerFindsCorruptLeader verifies that a follower rejects a batch with an invalid CRC, and that its retry makes
// the leader verify the batch.
func TestFollowerFindsCorruptLeader(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2, 3)
		l.kill(3)
		l.fill(1, 10)
		l.corrupt(1, 4, recordBytes)
		l.restart(3, false)
		l.awaitIdle("t")
		l.wantRepaired(1)
	}, 1, 2, 3)
}

// slowFetches makes followers fetch one batch per second.
func (l *lab) slowFetches() {
	l.fetched = func(resp *wire.FetchResponse) {
		for _, t := range resp.Responses {
			if d := &t.Partitions[0]; len(d.Records) > 0 {
				h, _ := batch.ParseHeader(d.Records)
				d.Records = d.Records[:h.Size()]
				time.Sleep(time.Second)
			}
		}
	}
}

// TestInterruptedRebuild verifies that a rebuilding replica leaves the ISR immediately, keeps its old log if it or its
// leader is killed, and then restarts the rebuild.
func TestInterruptedRebuild(t *testing.T) {
	for _, dies := range []int32{1, 2} {
		inLab(t, func(t *testing.T, l *lab) {
			l.slowFetches()
			l.topic("t", 1, 2, 3)
			l.fill(1, 20)
			l.corrupt(2, 4, recordBytes)
			before := l.segment(2)
			l.scrub(2)
			time.Sleep(5 * time.Second)
			if isr := l.state("t").ISR; !l.rebuilding(2) || slices.Contains(isr, 2) {
				t.Fatalf("during the rebuild the ISR is %v", isr)
			}
			l.mustProduce(1, "t", "during")
			l.kill(dies)
			time.Sleep(5 * time.Second)
			if !slices.Equal(l.segment(2), before) || l.state("t").Leader == 2 {
				t.Fatalf("after broker %d died, the old log changed or became leader", dies)
			}
			l.restart(dies, false)
			l.awaitIdle("t")
			if got := l.values(2, "t"); len(got) != 21 || l.scrub(2) != nil {
				t.Errorf("after broker %d died: %v", dies, got)
			}
		}, 1, 2, 3)
	}
}

// TestRebuildKeepsRecordsAboveTheHighWatermark verifies that the replacement must also reach the end of the old log,
// because a new leader's high watermark can be below committed records.
func TestRebuildKeepsRecordsAboveTheHighWatermark(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.slowFetches()
		slow := l.fetched
		l.fetched = func(resp *wire.FetchResponse) {
			slow(resp)
			for _, t := range resp.Responses {
				t.Partitions[0].HighWatermark = min(t.Partitions[0].HighWatermark, 2)
			}
		}
		l.topic("t", 1, 2)
		l.fill(1, 10)
		l.corrupt(2, 4, recordBytes)
		l.scrub(2)
		for range 30 {
			time.Sleep(500*time.Millisecond + time.Microsecond)
			if end := l.part(2, "t").log.EndOffset(); end != 10 {
				t.Fatalf("log end offset is %d", end)
			}
		}
		l.wantRepaired(2)
	}, 1, 2)
}

// TestRebuildDoesNotAcknowledge verifies that records fetched into a replacement log do not count as replicated while
// the replica is still in the ISR.
func TestRebuildDoesNotAcknowledge(t *testing.T) {
	r := newRemote(2)
	r.endOffset, r.condition = 10, wire.ReplicaRebuilding
	if r.updateAckedOffset(false); r.ackedOffset != unknownOffset {
		t.Errorf("offset %d counts", r.ackedOffset)
	}
}

// TestBothReplicasCorrupt verifies that replicas with different corrupt batches repair each other. If the same batch is
// corrupt on both, they keep their logs and stay in sync, and leadership stabilizes.
func TestBothReplicasCorrupt(t *testing.T) {
	for _, second := range []int{4, 15} {
		inLab(t, func(t *testing.T, l *lab) {
			l.topic("t", 1, 2)
			l.fill(1, 20)
			l.corrupt(1, 4, recordBytes)
			l.corrupt(2, second, recordBytes)
			before := [][]byte{l.segment(1), l.segment(2)}
			l.onAlter(func(*wire.AlterPartitionRequest) error {
				if l.image.TopicByName("t").Partition(0).LeaderEpoch > 5 {
					return errNoConnection // breaks a busy loop that would prevent simulated time from advancing
				}
				return nil
			})
			l.scrub(1)
			time.Sleep(10 * time.Minute)
			p := l.state("t")
			if len(p.ISR) != 2 || p.LeaderEpoch > 2 {
				t.Fatalf("offset %d: %+v", second, p)
			}
			if second != 4 {
				l.wantRepaired(1)
				l.wantRepaired(2)
				l.awaitIdle("t")
				return
			}
			if err := l.fetchError(p.Leader, 4); err != wire.CorruptMessage {
				t.Errorf("a fetch returns %v", err)
			}
			if !slices.Equal(l.segment(1), before[0]) || !slices.Equal(l.segment(2), before[1]) {
				t.Error("a log has changed")
			}
			l.mustProduce(p.Leader, "t", "more")
		}, 1, 2)
	}
}

// TestFollowerWithCorruptEpochIsRebuilt covers a follower that has derived its leader epochs from a corrupt batch. The leader
// rejects its fetches with OFFSET_OUT_OF_RANGE, because their last epoch is in the future.
func TestFollowerWithCorruptEpochIsRebuilt(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2, 3)
		l.fill(1, 10)
		l.kill(2)
		l.corrupt(2, 4, epochField)
		l.mustProduce(1, "t", "more")
		l.brokers[2].flushed = 10 // recovery keeps the batch, and has no epoch checkpoint
		l.restart(2, false)
		l.scrub(2)
		time.Sleep(time.Minute)
		if p := l.state("t"); len(p.ISR) != 3 {
			t.Fatalf("the follower has not rejoined the ISR: %+v", p)
		}
		l.wantRepaired(2)
	}, 1, 2, 3)
}

// TestCorruptLeaderWaitsForAnInSyncReplica verifies that a corrupt leader does not resign in favor of a replica outside
// the ISR.
func TestCorruptLeaderWaitsForAnInSyncReplica(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.fill(1, 10)
		l.disconnect(2, 1)
		time.Sleep(time.Second)
		l.stageOnly(1, "t", "more")
		time.Sleep(time.Minute)
		l.corrupt(1, 4, lengthField+1)
		l.scrub(1)
		if err := l.fetchError(1, 4); err != wire.CorruptMessage || l.state("t").Leader != 1 {
			t.Errorf("a fetch returns %v", err)
		}
	}, 1, 2)
}

// TestCorruptionIsRememberedAcrossARestart verifies that corruption is detected again after a restart, without the
// scrubber, unless the file was restored.
func TestCorruptionIsRememberedAcrossARestart(t *testing.T) {
	for _, restored := range []bool{false, true} {
		inLab(t, func(t *testing.T, l *lab) {
			l.topic("t", 1)
			l.fill(1, 20)
			l.corrupt(1, 4, recordBytes)
			l.scrub(1)
			l.kill(1)
			if restored {
				l.corrupt(1, 4, recordBytes)
			}
			l.brokers[1].flushed = 20 // so that recovery does not read the batch
			l.restart(1, false)
			if n := l.brokers[1].set.CorruptReplicas(); (n == 0) != restored {
				t.Errorf("restored=%v: %d corrupt replicas", restored, n)
			}
		}, 1)
	}
}
