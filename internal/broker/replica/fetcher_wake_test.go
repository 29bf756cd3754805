package replica

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// TestNoLostFollowerWakeups races appends against follower fetches. A fetch that missed an append would block for its
// one-hour maximum wait.
func TestNoLostFollowerWakeups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, false)
		for id := range int32(3) {
			b := &labBroker{lab: l, id: id + 1, applied: l.image, cfg: ReplicationConfig{WaitMax: time.Hour, LagTimeMax: 3 * time.Hour}}
			l.brokers[id+1] = b
			b.start(vfstest.NewMem(), nil)
		}
		const topics, batches = 4, 100
		for i := range topics {
			l.topic(fmt.Sprint("t", i), 1, 2, 3)
		}
		time.Sleep(2 * time.Second) // after an election the maximum wait is shorter
		begin := time.Now()
		var wg sync.WaitGroup
		for i := range topics {
			p := l.part(1, fmt.Sprint("t", i))
			wg.Go(func() {
				r := rand.New(rand.NewPCG(3, uint64(i)))
				for n := range batches {
					if r.IntN(3) == 0 {
						time.Sleep(time.Duration(r.IntN(5)) * time.Millisecond)
					}
					if err := p.Stage(someBatch(fmt.Sprint(n)), StageOptions{NowMs: testNowMs}, &Staged{}); err != nil || p.Commit() != nil {
						t.Errorf("append: %v", err)
					}
				}
			})
		}
		wg.Wait()
		time.Sleep(20 * time.Millisecond)
		for i := range topics {
			for _, id := range []int32{1, 2, 3} {
				if hw := l.part(id, fmt.Sprint("t", i)).HighWatermark(); hw != batches {
					t.Errorf("after %v, high watermark of t%d on broker %d is %d, want %d", time.Since(begin), i, id, hw, batches)
				}
			}
		}
	})
}

// TestFollowersWaitIsMeasured verifies that the time a follower's fetch waits for data is measured separately from its
// processing time.
func TestFollowersWaitIsMeasured(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, false)
		for id := range int32(2) {
			b := &labBroker{lab: l, id: id + 1, applied: l.image, cfg: ReplicationConfig{WaitMax: time.Second, LagTimeMax: time.Hour}}
			l.brokers[id+1] = b
			b.start(vfstest.NewMem(), nil)
		}
		l.topic("idle", 1, 2)
		time.Sleep(time.Minute)
		if waited := time.Duration(l.waited.Load()); waited < 50*time.Second {
			t.Errorf("follower waited %v during an idle minute", waited)
		}
	})
}
