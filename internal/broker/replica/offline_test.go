package replica

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestPartitionOfAnOfflineDirectory verifies that every operation that needs the log returns a storage error, and that
// other partitions are unaffected.
func TestPartitionOfAnOfflineDirectory(t *testing.T) {
	w := newTestEnv(t)
	p, other := w.topic("t", 1), w.topic("u", 1)
	w.append(p, "a")
	w.append(other, "a")
	p.Log().Fail(errors.New("input/output error")) // as logdir does when a directory fails
	if err := p.Stage(someBatch("b"), StageOptions{NowMs: testNowMs}, &Staged{}); !errors.Is(err, ErrStorage) {
		t.Errorf("produce: %v", err)
	}
	if _, err := p.Log().Read(0, 1000, 1, true); !errors.Is(err, ErrStorage) {
		t.Errorf("read: %v", err)
	}
	for _, timestamp := range []int64{LatestTimestamp, EarliestTimestamp, MaxTimestamp, 5} {
		if r, err := p.OffsetFor(OffsetQuery{Timestamp: timestamp, LeaderEpoch: -1}); !errors.Is(err, ErrStorage) {
			t.Errorf("offset for %d: %+v %v", timestamp, r, err)
		}
	}
	if _, err := p.DeleteRecords(1); !errors.Is(err, ErrStorage) {
		t.Errorf("DeleteRecords: %v", err)
	}
	w.change("t", keepLeader, 1)
	w.config("t", "segment.bytes", "2000000")
	if hw := p.HighWatermark(); hw != 1 {
		t.Errorf("high watermark %d", hw)
	}
	w.append(other, "b")
}

// TestTopicRecreated verifies that a recreated topic starts empty, and that clients that use the old topic ID or
// partition get an error.
func TestTopicRecreated(t *testing.T) {
	w := newTestEnv(t)
	old := w.topic("t", 1)
	w.append(old, "a", "b")
	w.apply(&wire.RemoveTopicRecord{TopicId: id("t")})
	again := id("t, recreated")
	r := &wire.PartitionRecord{}
	r.SetDefaults()
	r.TopicId, r.PartitionId, r.Leader, r.Replicas, r.Isr = again, 0, 1, []int32{1}, []int32{1}
	w.apply(&wire.TopicRecord{Name: "t", TopicId: again}, r)
	p := w.partition("t")
	if p == old {
		t.Fatal("the recreated topic has the partition of the deleted one")
	}
	if p.TopicID() != again {
		t.Fatalf("the topic ID is %v, want %v", p.TopicID(), again)
	}
	if end := p.Log().EndOffset(); end != 0 {
		t.Fatalf("the log ends at %d, want 0", end)
	}
	if err := old.Stage(someBatch("late"), StageOptions{NowMs: testNowMs}, &Staged{}); err != ErrUnknownPartition {
		t.Errorf("append to the deleted topic: %v", err)
	}
	if _, err := w.set.FindByID(w.image, id("t"), 0); err != ErrUnknownTopicID {
		t.Errorf("old id: %v", err)
	}
	if at := w.append(p, "new"); at.BaseOffset != 0 {
		t.Errorf("first offset %d", at.BaseOffset)
	}
	if !old.Gone() || p.Gone() {
		t.Errorf("old deleted = %v, new deleted = %v", old.Gone(), p.Gone())
	}
}
