package replica

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// The tests in this file are named after the bugs and KIPs that motivated each replication rule.

// isolate shrinks the ISR of t to its leader, broker 1, which has two more records than broker 2.
func isolate(t *testing.T, l *lab) {
	t.Helper()
	l.topic("t", 1, 2)
	l.mustProduce(1, "t", "a")
	l.disconnect(2, 1)
	time.Sleep(time.Minute)
	if isr := l.state("t").ISR; !slices.Equal(isr, []int32{1}) {
		l.stageOnly(1, "t", "b")
		time.Sleep(time.Minute)
	}
	l.mustProduce(1, "t", "c")
	if isr := l.state("t").ISR; !slices.Equal(isr, []int32{1}) {
		t.Fatalf("ISR %v", isr)
	}
}

// TestKIP106NoUncleanElection verifies that a replica outside the ISR becomes the leader only through an unclean
// election.
func TestKIP106NoUncleanElection(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		isolate(t, l)
		l.kill(1)
		l.reconnect()
		if leader := l.state("t").Leader; leader != metadata.NoLeader {
			t.Errorf("led by %d", leader)
		}
		if _, err := l.produce(2, "t", "x"); err != ErrNotLeader {
			t.Errorf("produce: %v", err)
		}
		l.restart(1, false)
		l.awaitIdle("t")
		if got := l.values(2, "t"); !slices.Equal(got, []string{"a", "b", "c"}) {
			t.Errorf("the log is %v", got)
		}
	}, 1, 2)
}

// TestKIP704UncleanElection verifies that after an unclean election the partition is marked as recovering until the
// leader reports recovery, and that replicas log any loss of committed records.
func TestKIP704UncleanElection(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.unclean = true
		isolate(t, l)
		l.kill(1)
		l.reconnect()
		l.mustProduce(2, "t", "x")
		time.Sleep(time.Second)
		p := l.state("t")
		if p.Leader != 2 || p.LeaderRecoveryState != metadata.Recovered {
			t.Errorf("leader %d, recovery state %d", p.Leader, p.LeaderRecoveryState)
		}
		l.restart(1, false)
		l.awaitIdle("t")
		if got := l.values(1, "t"); !slices.Equal(got, []string{"a", "x"}) {
			t.Errorf("the log is %v", got)
		}
		if n := l.brokers[1].metrics.CommittedTruncations.Value(); n != 1 {
			t.Errorf("%d truncations of committed records were reported", n)
		}
	}, 1, 2)
}

// TestKIP101RestartBeforeTheWatermark verifies that a follower that restarts after an append, but before receiving the
// new high watermark, keeps its log and can become the leader without data loss.
func TestKIP101RestartBeforeTheWatermark(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.mustProduce(1, "t", "a")
		l.mustProduce(1, "t", "b")
		p := l.part(2, "t")
		if hw := p.HighWatermark(); hw == 2 {
			t.Fatal("high watermark advanced before the test could observe it")
		}
		l.kill(2)
		l.restart(2, false)
		time.Sleep(20 * time.Millisecond) // the follower is back in the ISR but has not fetched any new records
		l.change("t", keepLeader, 1, 2)
		l.kill(1)
		if got := l.values(2, "t"); !slices.Equal(got, []string{"a", "b"}) {
			t.Errorf("the log is %v", got)
		}
		l.restart(1, false)
		l.awaitIdle("t")
	}, 1, 2)
}

// TestKIP279FastFailovers verifies that the logs converge after rapid leader changes leave each replica with a
// different tail, in epochs unknown to the others.
func TestKIP279FastFailovers(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2, 3)
		l.mustProduce(1, "t", "a")
		time.Sleep(time.Second)
		for from := range int32(3) {
			for to := range int32(3) {
				l.disconnect(from+1, to+1)
			}
		}
		time.Sleep(time.Second) // a response that was parked on a leader arrives late
		for i, leader := range []int32{1, 2, 3, 2, 1, 3, 1, 2} {
			l.change("t", leader)
			for n := range i%3 + 1 {
				l.stageOnly(leader, "t", fmt.Sprintf("of %d in %d: %d", leader, i, n))
			}
		}
		l.reconnect()
		l.awaitIdle("t")
		for _, id := range []int32{1, 3} {
			if !bytes.Equal(l.bytes(id, "t"), l.bytes(2, "t")) {
				t.Errorf("logs of brokers %d and 2 differ", id)
			}
			got, err := l.part(id, "t").log.Epochs()
			if err != nil {
				t.Fatal(err)
			}
			want, err := l.part(2, "t").log.Epochs()
			if err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(got, want) {
				t.Errorf("epochs of %d: %v, of 2: %v", id, got, want)
			}
		}
	}, 1, 2, 3)
}

// TestKIP320ZombieLeader verifies that a frozen leader that has been replaced neither acknowledges nor returns records,
// and truncates its appends once it sees the new leader.
func TestKIP320ZombieLeader(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.brokers[1].unaware = true
		l.topic("t", 1, 2, 3)
		l.mustProduce(1, "t", "a")
		l.freeze(1)
		l.fence(1)
		l.mustProduce(2, "t", "b")
		recordingCompleter := 0
		p := l.part(1, "t")
		var at Staged
		if err := p.Stage(someBatch("zombie"), StageOptions{NowMs: testNowMs, AllAcks: true}, &at); err != nil {
			t.Fatal(err)
		}
		if err := p.Commit(); err != nil {
			t.Fatal(err)
		}
		p.Await(at.Required(), at.Epoch, completeFunc(func(code int16) {
			recordingCompleter++
			if wire.ErrorCode(code) != ErrNotLeader {
				t.Errorf("told %d", code)
			}
		}), 1, testNowMs, testNowMs+1)
		time.Sleep(time.Minute)
		if hw := p.HighWatermark(); hw != 1 {
			t.Errorf("zombie's high watermark is %d", hw)
		}
		if c := l.consume(1, "t", 12, "", 1, 0, 0); c.err != ErrUnknownEpoch {
			t.Errorf("client with the new leader epoch got %v", c.err)
		}
		if c := l.consume(2, "t", 12, "", 0, 0, 0); c.err != ErrFencedEpoch {
			t.Errorf("client with the old leader epoch got %v", c.err)
		}
		l.resumeBroker(1)
		l.awaitIdle("t")
		if recordingCompleter != 1 {
			t.Errorf("zombie's producer was notified %d times", recordingCompleter)
		}
		if got := l.values(1, "t"); !slices.Equal(got, []string{"a", "b"}) {
			t.Errorf("the log is %v", got)
		}
	}, 1, 2, 3)
}

// TestKAFKA14704WatermarkAfterTruncation verifies that a follower's high watermark never exceeds its log end offset.
func TestKAFKA14704WatermarkAfterTruncation(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.mustProduce(1, "t", "a", "b", "c")
		p := l.part(2, "t")
		time.Sleep(time.Second)
		role := p.follow.Load()
		p.followWatermark(role, 100, p.log.EndOffset())
		if hw := p.HighWatermark(); hw != 3 {
			t.Errorf("watermark %d with 3 records", hw)
		}
		p.followWatermark(&followerRole{epoch: 9}, 2, 3)
		p.followWatermark(role, 1, 3)
		if hw := p.HighWatermark(); hw != 3 {
			t.Errorf("high watermark decreased to %d", hw)
		}
	}, 1, 2)
}

// TestKAFKA16452CorruptWatermarkCheckpoint verifies that the high watermark is within the log, regardless of the
// checkpointed value.
func TestKAFKA16452CorruptWatermarkCheckpoint(t *testing.T) {
	for _, checkpoint := range []int64{-1, 0, 3, 1 << 40} {
		inLab(t, func(t *testing.T, l *lab) {
			l.topic("t", 1, 2)
			for i := range 10 {
				l.mustProduce(1, "t", fmt.Sprint(i))
			}
			if _, err := l.part(1, "t").DeleteRecords(5); err != nil {
				t.Fatal(err)
			}
			if err := l.brokers[1].set.SaveStartOffsets([]*Partition{l.part(1, "t")}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			if start := l.part(2, "t").log.StartOffset(); start != 5 {
				t.Errorf("the follower's log starts at %d", start)
			}
			b := l.brokers[1]
			mem := b.logs.mem
			l.kill(1)
			b.start(mem, map[commitlog.TopicPartition]int64{{Topic: "t"}: checkpoint})
			l.change("t", keepLeader, 1, 2)
			l.change("t", 1)
			if hw := l.part(1, "t").HighWatermark(); hw < l.part(1, "t").log.StartOffset() || hw > 10 {
				t.Errorf("checkpoint %d: watermark %d", checkpoint, hw)
			}
			l.mustProduce(1, "t", "more")
			l.awaitIdle("t")
		}, 1, 2)
	}
}

// TestKAFKA3978WatermarkAndLeadership verifies that high watermarks do not regress when the leader changes.
func TestKAFKA3978WatermarkAndLeadership(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2, 3)
		for i := range 30 {
			leader := int32(i%3 + 1)
			l.change("t", leader)
			before := l.part(leader, "t").HighWatermark()
			l.mustProduce(leader, "t", fmt.Sprint(i))
			if hw := l.part(leader, "t").HighWatermark(); hw < before || hw != int64(i+1) {
				t.Errorf("watermark %d after %d, %d records", hw, before, i+1)
			}
		}
		l.awaitIdle("t")
	}, 1, 2, 3)
}

// TestKIP207OffsetNotAvailable verifies that ListOffsets returns no latest offset until a new leader's high watermark
// has reached the start of its epoch.
func TestKIP207OffsetNotAvailable(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.disconnect(2, 1)
		l.disconnect(1, 2)
		time.Sleep(time.Second)
		l.stageOnly(1, "t", "a")
		l.change("t", 2)
		l.change("t", 1)
		p := l.part(1, "t")
		latest := OffsetQuery{Timestamp: LatestTimestamp, LeaderEpoch: -1}
		if _, err := p.OffsetFor(latest); err != ErrOffsetNotAvailable {
			t.Errorf("latest: %v", err)
		}
		if c := l.consume(1, "t", 12, "", -1, 1, 0); c.err != nil || c.values != nil {
			t.Errorf("between watermark and end: %+v", c)
		}
		l.reconnect()
		time.Sleep(10 * time.Second)
		if found, err := p.OffsetFor(latest); err != nil || found.Offset != 1 {
			t.Errorf("then: %+v %v", found, err)
		}
	}, 1, 2)
}

// TestKAFKA10778AppendAfterAnError verifies that nothing is appended or acknowledged after a failed write.
func TestKAFKA10778AppendAfterAnError(t *testing.T) {
	w := newTestEnv(t)
	broken := false
	w.logs.env.FS = vfstest.NewErrorFS(w.logs.env.FS, func(op vfstest.Op, name string) error {
		if broken && op == vfstest.OpWrite && strings.HasSuffix(name, ".log") {
			return errors.New("input/output error")
		}
		return nil
	})
	p := w.topic("t", 1, 2)
	w.append(p, "a")
	broken = true
	var at Staged
	if err := p.Stage(someBatch("b"), StageOptions{NowMs: testNowMs}, &at); err != nil {
		t.Fatal(err)
	}
	if err := p.Commit(); !errors.Is(err, ErrStorage) {
		t.Errorf("commit: %v", err)
	}
	broken = false
	if err := p.Stage(someBatch("c"), StageOptions{NowMs: testNowMs}, &at); !errors.Is(err, ErrStorage) {
		t.Errorf("stage: %v", err)
	}
	p.followerHas(2, 2)
	if hw := p.watermark.Load(); hw > 1 || len(w.logs.reports) == 0 {
		t.Errorf("watermark %d, %d reports", hw, len(w.logs.reports))
	}
}

// TestRedpanda3039DuplicatesAfterFailovers verifies that a batch retried after a leader failure gets its original
// offset from any new leader, even one that has restarted.
func TestRedpanda3039DuplicatesAfterFailovers(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		send := func(broker, seq int32) (at Staged, err error) {
			o := batch.NoProducer()
			o.ProducerID, o.ProducerEpoch, o.BaseSequence = 7, 0, seq
			b := batch.NewBuilder(o)
			b.Append(testNowMs, nil, fmt.Append(nil, seq))
			p := l.part(broker, "t")
			if err = p.Stage(b.Build(nil), StageOptions{NowMs: testNowMs, AllAcks: true}, &at); err == nil {
				err = p.Commit()
			}
			return at, err
		}
		staged := func(fail func(string, ...any), step string, broker, seq int32, duplicate bool) {
			t.Helper()
			switch at, err := send(broker, seq); {
			case err != nil:
				fail("%s, sequence %d: %v", step, seq, err)
			case at.Duplicate != duplicate:
				fail("%s, sequence %d: duplicate is %t, want %t", step, seq, at.Duplicate, duplicate)
			case at.BaseOffset != int64(seq):
				fail("%s, sequence %d: the offset is %d, want %d", step, seq, at.BaseOffset, seq)
			}
		}
		for seq := range int32(7) {
			staged(t.Fatalf, "first attempt", 1, seq, false)
		}
		time.Sleep(time.Second)
		l.kill(1)
		again := func(reason string) {
			t.Helper()
			for seq := int32(2); seq < 7; seq++ { // the last five batches, as in Kafka
				staged(t.Errorf, reason, 2, seq, true)
			}
		}
		again("follower becomes leader")
		l.kill(2)
		l.restart(2, false)
		time.Sleep(time.Second)
		again("leader restarts and is re-elected")
		staged(t.Errorf, "next batch", 2, 7, false)
		if _, err := send(2, 9); !errors.Is(err, ErrOutOfOrderSequence) {
			t.Errorf("one that is too new: %v", err)
		}
		l.restart(1, false)
		l.awaitIdle("t")
	}, 1, 2)
}

// TestKAFKA12257TopicRecreated verifies that no replica retains old data after a topic is deleted and recreated.
func TestKAFKA12257TopicRecreated(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		for i := range 5 {
			l.mustProduce(1, "t", fmt.Sprint("old ", i))
		}
		l.freeze(2) // broker 2 sees the deletion and the creation together
		p := &wire.PartitionRecord{}
		p.SetDefaults()
		p.TopicId, p.PartitionId, p.Leader, p.LeaderEpoch, p.PartitionEpoch = id("again"), 0, 1, 0, 0
		p.Replicas, p.Isr = []int32{1, 2}, []int32{1, 2}
		l.apply(&wire.RemoveTopicRecord{TopicId: id("t")}, &wire.TopicRecord{Name: "t", TopicId: id("again")}, p)
		l.stageOnly(1, "t", "new")
		time.Sleep(time.Second)
		l.thaw(2)
		l.awaitIdle("t")
		if got := l.values(2, "t"); !slices.Equal(got, []string{"new"}) {
			t.Errorf("the log is %v", got)
		}
	}, 1, 2)
}

// TestOffsetsOutOfTheLeadersRange verifies that a follower restarts at the leader's log start offset if the leader has
// deleted all of its records, and truncates if it is ahead of the leader and has no epochs.
func TestOffsetsOutOfTheLeadersRange(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.disconnect(2, 1)
		time.Sleep(time.Second)
		l.stageOnly(1, "t", "0")
		time.Sleep(time.Minute) // broker 2 leaves the ISR
		for i := range 4 {
			l.mustProduce(1, "t", fmt.Sprint(i))
		}
		if _, err := l.part(1, "t").DeleteRecords(3); err != nil {
			t.Fatal(err)
		}
		l.reconnect()
		l.awaitIdle("t")
		if log := l.part(2, "t").log; log.StartOffset() != 3 || log.EndOffset() != 5 {
			t.Errorf("the follower has %d to %d", log.StartOffset(), log.EndOffset())
		}
		l.disconnect(2, 1)
		time.Sleep(time.Second)
		if err := l.part(2, "t").log.TruncateFullyAndStartAt(50); err != nil {
			t.Fatal(err)
		}
		l.change("t", 1) // makes the follower determine its log end offset again
		l.reconnect()
		time.Sleep(10 * time.Second)
		if log := l.part(2, "t").log; log.StartOffset() != 3 || log.EndOffset() != 5 {
			t.Errorf("after truncation the follower has %d to %d", log.StartOffset(), log.EndOffset())
		}
	}, 1, 2)
}

// bytes returns the content of a broker's segments.
func (l *lab) bytes(broker int32, topic string) (all []byte) {
	l.t.Helper()
	log := l.part(broker, topic).log
	for next := log.StartOffset(); next < log.EndOffset(); {
		slice, err := log.Read(next, 1<<20, log.EndOffset(), true)
		if err != nil {
			l.t.Fatal(err)
		}
		b, err := slice.Bytes()
		if err != nil {
			l.t.Fatal(err)
		}
		next = slice.NextOffset
		slice.Release()
		all = append(all, b...)
	}
	return all
}
