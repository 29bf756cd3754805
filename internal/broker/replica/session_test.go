package replica

import (
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestSessionEpochWrapsAround(t *testing.T) {
	for epoch, want := range map[int32]int32{0: 1, 1: 2, 1<<31 - 1: 1, -1: -1, -7: -1} {
		if got := nextSessionEpoch(epoch); got != want {
			t.Errorf("%d is followed by %d, want %d", epoch, got, want)
		}
	}
}

func TestPartListOperations(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var l partList
		var want []*FetchPart
		for range rapid.IntRange(0, 60).Draw(t, "steps") {
			if len(want) == 0 || rapid.Bool().Draw(t, "add") {
				fp := &FetchPart{}
				l.pushBack(fp)
				want = append(want, fp)
			} else {
				i := rapid.IntRange(0, len(want)-1).Draw(t, "which")
				l.remove(want[i])
				want = slices.Delete(want, i, i+1)
			}
			var forward, backward []*FetchPart
			for fp := l.first; fp != nil; fp = fp.next {
				forward = append(forward, fp)
			}
			for fp := l.last; fp != nil; fp = fp.prev {
				backward = append(backward, fp)
			}
			slices.Reverse(backward)
			if !slices.Equal(forward, want) {
				t.Fatalf("walking forward found %v, want %v", forward, want)
			}
			if !slices.Equal(backward, want) {
				t.Fatalf("walking backward found %v, want %v", backward, want)
			}
			if l.count != len(want) {
				t.Fatalf("the count is %d, want %d", l.count, len(want))
			}
		}
	})
}

// TestSessionIsChargedForItsLargestSize verifies that forgotten partitions still count, because the session's map keeps their memory.
func TestSessionIsChargedForItsLargestSize(t *testing.T) {
	cache := newSessions(10, func() int32 { return 1 })
	s := cache.create(false, maxCachedPartitions, 0, nil)
	for _, size := range []int{maxCachedPartitions, 1} {
		s.list.count = size
		cache.finish(s, 0)
	}
	if cache.partitions != maxCachedPartitions {
		t.Errorf("the cache counts %d partitions, want %d", cache.partitions, maxCachedPartitions)
	}
}

// BenchmarkSessionCache measures the time that one fetch spends under Sessions.mu. It assumes a thousand fetches per millisecond.
func BenchmarkSessionCache(b *testing.B) {
	c := newSessions(1000, rand.Int32)
	var s *Session
	for range c.max {
		s = c.create(true, 1, 0, nil)
		s.pushBack(&FetchPart{})
		c.finish(s, 0)
	}
	b.Run("incremental", func(b *testing.B) {
		req := &wire.FetchRequest{SessionId: s.id, ReplicaId: -1, ReplicaState: wire.FetchRequestReplicaState{ReplicaId: -1}}
		for b.Loop() {
			req.SessionEpoch = s.epoch
			if _, err := c.continueSession(nil, true, req, 0); err != nil {
				b.Fatal(err)
			}
			c.finish(s, 0)
		}
	})
	b.Run("full", func(b *testing.B) {
		for i := int64(0); b.Loop(); i++ {
			c.create(true, 1, i/1000%sessionEvictionMs, nil)
		}
	})
	b.Run("search", func(b *testing.B) {
		for i := int64(0); b.Loop(); i++ {
			c.create(true, 1, i%sessionEvictionMs, nil)
		}
	})
}

// BenchmarkSharedLocks measures the other locks that partitions share, for docs/reference/performance.md.
func BenchmarkSharedLocks(b *testing.B) {
	b.Run("topic lookup", func(b *testing.B) {
		s := &Set{byID: map[wire.UUID]*Topic{}}
		for i := range 10_000 {
			s.byID[wire.UUID{byte(i), byte(i >> 8)}] = nil
		}
		for b.Loop() {
			s.TopicByID(wire.UUID{1})
		}
	})
	b.Run("ready list", func(b *testing.B) {
		f, entry := newChangeQueue(watermarkDelay), &changeEntry{}
		var taken []*changeEntry
		for b.Loop() {
			f.queue(entry)
			f.queueWatermark(entry)
			taken = f.takeReady(taken[:0])
			entry.taken = false
		}
	})
}
