package replica

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestAppendNotifiesAllFollowers verifies that all follower sessions are notified even if the log end offset is read between
// an append and its advance call. Otherwise a fetch would stall, and acks=all with it.
func TestAppendNotifiesAllFollowers(t *testing.T) {
	for name, inspect := range map[string]func(p *Partition){
		"nobody":                   func(*Partition) {},
		"another follower's fetch": func(p *Partition) { p.followerHas(2, 0) },
		"a review of the ISR":      (*Partition).reviewISR,
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t)
			w.set.opts.Replication.LagTimeMax = time.Hour
			w.set.opts.AlterPartition = func(*wire.AlterPartitionRequest) (*wire.AlterPartitionResponse, error) {
				t.Error("nobody lags")
				return nil, ErrNotLeader
			}
			p := w.topic("t", 1, 2, 3)
			p.followerHas(2, 0)
			p.followerHas(3, 0)
			f := newChangeQueue(time.Hour)
			third := &changeEntry{changes: f}
			third.attach(p)
			if !f.park(time.Hour, false) {
				t.Fatal("fetch from an empty log returned data")
			}
			if err := p.Stage(someBatch("a"), StageOptions{NowMs: testNowMs, AllAcks: true}, &Staged{}); err != nil {
				t.Fatal(err)
			}
			if err := p.log.Commit(); err != nil {
				t.Fatal(err)
			}
			inspect(p)
			p.advance()
			select {
			case <-f.wake:
			default:
				t.Error("the waiting fetch was not woken")
			}
			if entries := f.takeReady(nil); len(entries) != 1 {
				t.Errorf("%d partitions to check", len(entries))
			}
		})
	}
}
