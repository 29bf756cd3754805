package replica

import (
	"fmt"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// TestRetentionPropagatesToFollowers verifies that followers receive a log start offset advanced by retention, even on an
// idle partition, because one of them may become the leader.
func TestRetentionPropagatesToFollowers(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		for i := range 4 {
			l.mustProduce(1, "t", fmt.Sprint(i))
		}
		l.awaitIdle("t")
		if err := l.part(1, "t").log.AdvanceStartOffset(2); err != nil { // as retention does
			t.Fatal(err)
		}
		l.brokers[1].set.LogShortened(commitlog.TopicPartition{Topic: "t"})
		time.Sleep(time.Second)
		if start := l.part(2, "t").log.StartOffset(); start != 2 {
			t.Errorf("follower's log start offset is %d", start)
		}
		l.brokers[1].set.LogShortened(commitlog.TopicPartition{Topic: "unknown"})
		l.brokers[1].set.LogShortened(commitlog.TopicPartition{Topic: "t", Partition: 7})
	}, 1, 2)
}

// TestFollowerReportsRetention verifies that a follower reports its log start offset even if its own
// retention advanced it first. Without the report, it could not join the ISR.
func TestFollowerReportsRetention(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		for i := range 4 {
			l.mustProduce(1, "t", fmt.Sprint(i))
		}
		l.awaitIdle("t")
		for _, id := range []int32{2, 1} {
			if err := l.part(id, "t").log.AdvanceStartOffset(2); err != nil {
				t.Fatal(err)
			}
			l.brokers[id].set.LogShortened(commitlog.TopicPartition{Topic: "t"})
			time.Sleep(time.Second)
		}
		if low, err := l.part(1, "t").AwaitLowWatermark(2, time.Now().Add(time.Second), nil); low != 2 || err != nil {
			t.Errorf("low watermark %d, %v", low, err)
		}
	}, 1, 2)
}

// TestFollowerCheckpointsLogStartOffset verifies that once all replicas have reported a new start offset, killing both brokers does
// not restore the deleted records, whichever becomes the leader.
func TestFollowerCheckpointsLogStartOffset(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		for i := range 4 {
			l.mustProduce(1, "t", fmt.Sprint(i))
		}
		l.awaitIdle("t")
		p := l.part(1, "t")
		start, err := p.DeleteRecords(3)
		if err == nil {
			err = l.brokers[1].set.SaveStartOffsets([]*Partition{p})
		}
		if err != nil {
			t.Fatal(err)
		}
		if low, err := p.AwaitLowWatermark(start, time.Now().Add(10*time.Second), nil); low != 3 || err != nil {
			t.Fatalf("low watermark %d, %v", low, err)
		}
		l.kill(1)
		l.kill(2)
		l.restart(2, false)
		l.restart(1, false)
		l.awaitIdle("t")
		for _, id := range []int32{1, 2} {
			if start := l.part(id, "t").log.StartOffset(); start != 3 {
				t.Errorf("after the kill, log start offset of broker %d is %d", id, start)
			}
		}
	}, 1, 2)
}

// TestDeletionAwaitsLiveReplicas verifies that DeleteRecords waits for a live but disconnected replica, and not for a
// fenced one.
func TestDeletionAwaitsLiveReplicas(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.mustProduce(1, "t", "a")
		l.mustProduce(1, "t", "b")
		l.awaitIdle("t")
		l.disconnect(2, 1)
		time.Sleep(time.Second)
		p := l.part(1, "t")
		if _, err := p.DeleteRecords(1); err != nil {
			t.Fatal(err)
		}
		if low, err := p.AwaitLowWatermark(1, time.Now().Add(10*time.Second), nil); err != wire.RequestTimedOut {
			t.Errorf("low watermark %d, %v", low, err)
		}
		l.fence(2)
		if low, err := p.AwaitLowWatermark(1, time.Now().Add(10*time.Second), nil); low != 1 || err != nil {
			t.Errorf("low watermark %d, %v", low, err)
		}
	}, 1, 2)
}

// TestJoiningReplicaAdoptsLeaderStartOffset verifies that a replica that missed a DeleteRecords joins the ISR only after
// adopting the new start offset, because it may become the leader.
func TestJoiningReplicaAdoptsLeaderStartOffset(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		for i := range 4 {
			l.mustProduce(1, "t", fmt.Sprint(i))
		}
		l.awaitIdle("t")
		l.kill(2)
		if _, err := l.part(1, "t").DeleteRecords(3); err != nil {
			t.Fatal(err)
		}
		joined := false
		l.onAlter(func(req *wire.AlterPartitionRequest) error {
			for _, s := range req.Topics[0].Partitions[0].NewIsrWithEpochs {
				if s.BrokerId == 2 {
					joined = true
					if start := l.brokers[2].logs.open[commitlog.TopicPartition{Topic: "t"}].StartOffset(); start != 3 {
						t.Errorf("replica joined with log start offset %d", start)
					}
				}
			}
			return nil
		})
		l.restart(2, false)
		l.awaitIdle("t")
		if !joined {
			t.Error("replica did not join the ISR")
		}
	}, 1, 2)
}
