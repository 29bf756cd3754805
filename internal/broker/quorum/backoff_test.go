package quorum

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"go.etcd.io/raft/v3/raftpb"
)

// TestLinger verifies that a leader batches the records appended within the linger time.
func TestLinger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := aloneOptions(t, vfstest.NewMem())
		o.Linger = 25 * time.Millisecond
		n := mustOpen(t, o)
		epoch := n.role.wait()
		time.Sleep(time.Second) // wait for the election's writes, which do not linger
		synctest.Wait()
		began := time.Now()
		first, err := n.q.Append(epoch, records("a"))
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Millisecond)
		if n.q.Committed(epoch) >= first {
			t.Error("the first record was written without lingering")
		}
		end := n.write(epoch, "b")
		if took := time.Since(began); end != first+1 || took != o.Linger {
			t.Errorf("both were committed after %v, want %v", took, o.Linger)
		}
		n.close()
	})
}

// discardTransport is a Transport that drops all messages and counts the elections that the node starts.
type discardTransport struct{ candidacies atomic.Int64 }

func (n *discardTransport) Send(msgs []*raftpb.Message) {
	if msgs[0].GetType() == raftpb.MsgPreVote {
		n.candidacies.Add(1)
	}
}

func (n *discardTransport) FetchSnapshot(uint64, SnapshotID, int64, int) ([]byte, int64, error) {
	return nil, 0, errors.New("unreachable")
}

// TestElectionBackoff verifies that a candidate that receives no votes starts elections at increasing intervals.
func TestElectionBackoff(t *testing.T) {
	stands := func(backoff time.Duration) (times int64) {
		synctest.Test(t, func(t *testing.T) {
			others := &discardTransport{}
			o := aloneOptions(t, vfstest.NewMem())
			o.Voters, o.Transport, o.ElectionBackoff = testMembers(3), others, backoff
			n := mustOpen(t, o)
			time.Sleep(5 * time.Minute)
			n.close()
			times = others.candidacies.Load()
		})
		return times
	}
	// The election timeout is 0.7 to 1.4 s, and the backoff adds 10 s on average.
	if often := stands(0); often < 200 {
		t.Errorf("stood %d times without a backoff, want at least 200", often)
	}
	if seldom := stands(20 * time.Second); seldom == 0 || seldom > 80 {
		t.Errorf("stood %d times with a backoff, want 1 to 80", seldom)
	}
}

// TestRetention verifies that the older snapshot and its part of the log are deleted when the retention limit is
// exceeded, and that the node can restart afterwards.
func TestRetention(t *testing.T) {
	for name, c := range map[string]struct {
		limit *Retention
		kept  int
	}{
		"none":  {nil, 2},
		"wide":  {&Retention{Bytes: 1 << 20, Ms: time.Hour.Milliseconds()}, 2},
		"any":   {&Retention{Bytes: -1, Ms: -1}, 2},
		"size":  {&Retention{Bytes: 5000, Ms: -1}, 1},
		"age":   {&Retention{Bytes: -1, Ms: 30_000}, 1},
		"never": {&Retention{}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := aloneOptions(t, vfstest.NewMem())
				smallSegments(&o)
				o.Retention = c.limit
				var want []string
				for round := range 4 {
					n := mustOpen(t, o)
					epoch := n.role.wait()
					expect(t, n.values(), want)
					want = append(want, n.fill(epoch, len(want), 50)...)
					newest := n.snapshot()
					time.Sleep(time.Minute)
					want = append(want, n.fill(epoch, len(want), 3)...)
					expect(t, n.values(), want)
					kept, start := n.q.Snapshots(), n.q.disk.log.StartOffset()
					n.close()
					if round == 0 {
						continue // there is only one snapshot
					}
					if len(kept) != c.kept || kept[len(kept)-1] != newest {
						t.Errorf("%v are kept, want %d", kept, c.kept)
					}
					if start != kept[0].EndOffset {
						t.Errorf("the log begins at %d, the older snapshot ends at %d", start, kept[0].EndOffset)
					}
				}
			})
		})
	}
}

// TestDeleteDelay verifies that an obsolete segment remains on disk for the configured delay.
func TestDeleteDelay(t *testing.T) {
	for _, delay := range []int64{0, 90_000} {
		synctest.Test(t, func(t *testing.T) {
			fs := vfstest.NewMem()
			o := aloneOptions(t, fs)
			smallSegments(&o)
			o.DeleteDelayMs = delay
			n := mustOpen(t, o)
			epoch := n.role.wait()
			deleted := func() (files int) {
				entries, err := fs.ReadDir(metadataDir)
				if err != nil {
					t.Fatal(err)
				}
				for _, e := range entries {
					if strings.HasSuffix(e.Name(), ".log.deleted") {
						files++
					}
				}
				return files
			}
			for round := range 2 {
				n.fill(epoch, 100*round, 50)
				n.snapshot()
			}
			first := deleted()
			time.Sleep(2 * time.Minute)
			n.fill(epoch, 300, 3)
			n.snapshot()
			second := deleted()
			if (first > 0) != (delay > 0) {
				t.Errorf("delay %d: %d deleted segments on disk, want some only with a delay", delay, first)
			}
			if delay == 0 && second > 0 {
				t.Errorf("no delay: %d deleted segments on disk later, want none", second)
			}
			if delay > 0 && second >= first+5 {
				t.Errorf("delay %d: %d deleted segments on disk later, want fewer than %d", delay, second, first+5)
			}
			n.close()
		})
	}
}

// TestSmallBatches verifies that a proposal larger than the maximum batch size is rejected.
func TestSmallBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := aloneOptions(t, vfstest.NewMem())
		o.MaxBatchBytes = 200
		n := mustOpen(t, o)
		epoch := n.role.wait()
		if _, err := n.q.Append(epoch, records(strings.Repeat("x", 200))); !errors.Is(err, shard.ErrTooLarge) {
			t.Error(err)
		}
		n.write(epoch, "x")
		n.close()
	})
}
