package replica

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// recordingCompleter is a Completer that records its notifications.
type recordingCompleter struct {
	mu             sync.Mutex
	codes          map[uint64]wire.ErrorCode
	fetcherCommand []uint64
}

func newRecordingCompleter() *recordingCompleter {
	return &recordingCompleter{codes: map[uint64]wire.ErrorCode{}}
}

func (c *recordingCompleter) Complete(ticket uint64, code int16) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.codes[ticket] = wire.ErrorCode(code)
	c.fetcherCommand = append(c.fetcherCommand, ticket)
}

func TestAwait(t *testing.T) {
	w := newTestEnv(t)
	p := w.topic("t", 1, 2)
	c := newRecordingCompleter()
	for i := range 100 {
		s := w.append(p, fmt.Sprint(i))
		p.Await(s.Required(), s.Epoch, c, uint64(i), testNowMs, testNowMs+1000)
	}
	p.followerHas(2, 10)
	if len(c.fetcherCommand) != 10 {
		t.Fatalf("%d notified at high watermark 10", len(c.fetcherCommand))
	}
	p.Await(5, 0, c, 1000, testNowMs, testNowMs+1000) // already committed
	p.Await(100, 7, c, 1001, testNowMs, testNowMs+1000)
	if c.codes[1000] != 0 || c.codes[1001] != ErrNotLeader {
		t.Errorf("got %v and %v, want no error and an epoch change", c.codes[1000], c.codes[1001])
	}
	p.followerHas(2, 90) // completes more than waitBatch requests
	if len(c.fetcherCommand) != 92 {
		t.Fatalf("%d notified at high watermark 90", len(c.fetcherCommand))
	}
	if _, ok := p.Committed(91, 0); ok {
		t.Error("offset 91 should not be committed")
	}
	if code, ok := p.Committed(90, 0); !ok || code != 0 {
		t.Errorf("90 is committed: %v %v", code, ok)
	}
	if _, ok := p.Committed(90, 1); ok {
		t.Error("records appended in another epoch must not be reported as committed")
	}
	w.change("t", 2, 1, 2)
	if n := len(c.fetcherCommand); n != 102 {
		t.Errorf("%d were notified, want 102", n)
	}
	if c.codes[99] != ErrNotLeader {
		t.Errorf("99 was notified with %v, want %v", c.codes[99], ErrNotLeader)
	}
	if c.codes[50] != 0 {
		t.Errorf("50 was notified with %v, want no error", c.codes[50])
	}
	if n := len(p.produces.list); n != 0 {
		t.Errorf("%d still wait", n)
	}
}

func TestAwaitOutOfOrder(t *testing.T) {
	w := newTestEnv(t)
	p := w.topic("t", 1, 2)
	w.append(p, "a", "b", "c", "d", "e")
	c := newRecordingCompleter()
	for _, required := range []int64{3, 1, 5, 2, 4} {
		p.Await(required, 0, c, uint64(required), testNowMs, testNowMs+1000)
	}
	for hw := range int64(6) {
		p.followerHas(2, hw)
		if len(c.fetcherCommand) != int(hw) {
			t.Errorf("watermark %d: told %v", hw, c.fetcherCommand)
		}
	}
	if !slices.IsSorted(c.fetcherCommand) {
		t.Errorf("notified in order %v", c.fetcherCommand)
	}
}

func TestExpiredWaitsAreDropped(t *testing.T) {
	w := newTestEnv(t)
	p := w.topic("t", 1, 2)
	w.append(p, "a")
	for i := range int64(10_000) {
		p.Await(1, 0, newRecordingCompleter(), 1, testNowMs+i, testNowMs+i+5)
	}
	if n := len(p.produces.list); n > 100 {
		t.Errorf("%d waiters are retained, but only 5 are live", n)
	}
}

// TestNoLostWakeups races many fetches against produce requests. A fetch that missed new data would block for its
// one-hour maximum wait.
func TestNoLostWakeups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t)
		parts := []*Partition{w.topic("a", 1), w.topic("b", 1), w.topic("c", 1)}
		names := []string{"a", "b", "c"}
		const perPartition = 100
		var wg sync.WaitGroup
		begin := time.Now()
		for range 5 {
			wg.Go(func() {
				next := map[string]int64{}
				for next["a"] < perPartition || next["b"] < perPartition || next["c"] < perPartition {
					w.fetchAll(t, names, next)
				}
			})
		}
		for i, p := range parts {
			wg.Go(func() {
				r := rand.New(rand.NewPCG(1, uint64(i)))
				for n := range perPartition {
					if r.IntN(3) == 0 {
						time.Sleep(time.Duration(r.IntN(5)) * time.Millisecond)
					}
					err := p.Stage(someBatch(fmt.Sprint(n)), StageOptions{NowMs: testNowMs}, &Staged{})
					if err != nil || p.Commit() != nil {
						t.Errorf("append: %v", err)
					}
				}
			})
		}
		wg.Wait()
		if d := time.Since(begin); d > 10*time.Second {
			t.Errorf("took %v: a fetch waited although data was available", d)
		}
		for i, p := range parts {
			if p.fetches != nil {
				t.Errorf("a fetch is still registered with %s", names[i])
			}
		}
	})
}

// fetchAll fetches several topics at the caller's position and advances it.
func (w *testEnv) fetchAll(t *testing.T, names []string, next map[string]int64) {
	req := &wire.FetchRequest{}
	req.SetDefaults()
	req.MinBytes, req.MaxBytes, req.MaxWaitMs = 1, 1<<20, 3_600_000
	for _, name := range names {
		p := wire.FetchRequestFetchPartition{}
		p.SetDefaults()
		p.FetchOffset, p.PartitionMaxBytes = next[name], 1<<20
		req.Topics = append(req.Topics, wire.FetchRequestFetchTopic{Topic: name, Partitions: []wire.FetchRequestFetchPartition{p}})
	}
	f, err := w.set.BeginFetch(w.image, 12, req, testNowMs, nil)
	if err != nil {
		t.Error(err)
		return
	}
	f.Run(nil)
	read := false
	for i := range f.Results {
		r := &f.Results[i]
		if r.Err != nil {
			t.Errorf("%s: %v", r.Part.Name, r.Err)
		}
		if r.Bytes > 0 {
			next[r.Part.Name] = r.Records.NextOffset
			read = true
		}
	}
	f.Finish(testNowMs)
	if !read {
		t.Error("fetch returned no records")
	}
}

func TestFetchStopsWithTheServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t)
		w.topic("a", 1)
		req := &wire.FetchRequest{}
		req.SetDefaults()
		req.MinBytes, req.MaxBytes, req.MaxWaitMs = 1, 1<<20, 60_000
		p := wire.FetchRequestFetchPartition{}
		p.SetDefaults()
		req.Topics = []wire.FetchRequestFetchTopic{{Topic: "a", Partitions: []wire.FetchRequestFetchPartition{p}}}
		f, err := w.set.BeginFetch(w.image, 12, req, testNowMs, nil)
		if err != nil {
			t.Fatal(err)
		}
		stop := make(chan struct{})
		begin := time.Now()
		time.AfterFunc(time.Second, func() { close(stop) })
		f.Run(stop)
		if d := time.Since(begin); d != time.Second {
			t.Errorf("ended after %v", d)
		}
		f.Finish(testNowMs)
	})
}
