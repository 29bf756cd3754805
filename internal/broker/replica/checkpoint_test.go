package replica

import (
	"fmt"
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestCheckpointHoldsHighWatermarks(t *testing.T) {
	w := newTestEnv(t)
	w.append(w.topic("loaded later", 1), "a")
	w.restart()
	single, unused, replicated, elected := w.partition("loaded later"), w.topic("unused", 1), w.topic("replicated", 1, 2), w.topic("x", 1, 2)
	w.append(replicated, "a", "b")
	replicated.followerHas(2, 1)
	w.append(elected, "a", "b")
	w.change("x", 1, 1, 2) // the previous leader may have committed both records
	want := map[*Partition]int64{single: 1, unused: 0, replicated: 1, elected: 2}

	c := w.set.NewCheckpoint()
	defer c.Release()
	c.Pause()
	for _, m := range c.Marks {
		if m.End != want[m.Partition] {
			t.Errorf("%s is marked at %d, want %d", m.Partition.Topic(), m.End, want[m.Partition])
		}
	}
	for p, end := range want {
		s := w.append(p, "c")
		p.followerHas(2, s.Required())
		if _, committed := p.Committed(s.Required(), s.Epoch); committed || p.HighWatermark() != end {
			t.Errorf("%s has the high watermark %d during the pause, want %d", p.Topic(), p.HighWatermark(), end)
		}
	}
	late := w.topic("late", 1)
	w.append(late, "a")
	w.topic("late and empty", 1)
	if !c.Resume() || c.Resume() {
		t.Error("only the first call of Resume ends the pause")
	}
	for p := range want {
		if p.HighWatermark() != p.log.EndOffset() {
			t.Errorf("%s has the high watermark %d after the pause", p.Topic(), p.HighWatermark())
		}
	}
	if got := c.Unmarked(); len(got) != 1 || got[0] != late {
		t.Errorf("%d partitions are unmarked, want only the late one", len(got))
	}
}

func TestAbandonedCheckpointDoesNotPause(t *testing.T) {
	w := newTestEnv(t)
	p := w.topic("t", 1)
	abandoned, c := w.set.NewCheckpoint(), w.set.NewCheckpoint()
	abandoned.Release()
	c.Pause()
	abandoned.Pause()
	abandoned.Release()
	if w.append(p, "a"); p.HighWatermark() != 0 {
		t.Error("an abandoned checkpoint has ended the pause of its successor")
	}
	if c.Release(); p.HighWatermark() != 1 {
		t.Error("the high watermark is held after Release")
	}
}

// BenchmarkPause measures how long a broker needs to record its offsets. Every partition is replicated.
func BenchmarkPause(b *testing.B) {
	for _, n := range []int32{10_000, 100_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			w := newTestEnv(b)
			records := []wire.Record{&wire.TopicRecord{Name: "t", TopicId: id("t")}}
			for number := range n {
				p := new(wire.PartitionRecord)
				p.SetDefaults()
				p.TopicId, p.PartitionId, p.Leader, p.LeaderEpoch, p.PartitionEpoch = id("t"), number, 1, 0, 0
				p.Replicas, p.Isr = []int32{1, 2}, []int32{1, 2}
				records = append(records, p)
			}
			w.apply(records...)
			for b.Loop() {
				b.StopTimer()
				c := w.set.NewCheckpoint()
				b.StartTimer()
				c.Pause()
				c.Resume()
				b.StopTimer()
				c.Release()
				b.StartTimer()
			}
		})
	}
}
