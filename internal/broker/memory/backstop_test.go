package memory

import (
	"runtime"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// fakeHeap is a heap whose size the test sets.
type fakeHeap struct {
	mu            sync.Mutex
	live, garbage int64 // garbage survives until a full collection
	next          chan struct{}
	collections   int
	collecting    func() // if set, runs during a full collection
}

func (h *fakeHeap) Live() int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.live + h.garbage
}

func (h *fakeHeap) Collect() {
	if h.collecting != nil {
		h.collecting()
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.garbage = 0
	h.collections++
}

func (h *fakeHeap) Collected() <-chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.next = make(chan struct{})
	return h.next
}

func (h *fakeHeap) add(live, garbage int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.live += live
	h.garbage += garbage
}

// cycle ends an ordinary collection.
func (h *fakeHeap) cycle() {
	h.mu.Lock()
	close(h.next)
	h.mu.Unlock()
	synctest.Wait()
}

// watched is a node without accounting limits, and with a backstop at 640 MiB.
type watched struct {
	*Accounts
	heap   *fakeHeap
	closed []string
}

func watch(t *testing.T) *watched {
	w := &watched{Accounts: New(Limits{}), heap: new(fakeHeap)}
	go w.WatchHeap(w.heap, 640*mib, t.Context().Done())
	synctest.Wait()
	return w
}

// connect adds a connection that is charged for some bytes, and really holds others.
func (w *watched) connect(user, name string, charged, real int64) {
	var m *Meter
	m = w.Open(Owner{Principal: user}, func() {
		w.closed = append(w.closed, name)
		m.Release(charged)
		w.heap.add(-real, 0)
	})
	m.Add(charged)
	w.heap.add(real, 0)
}

func TestBackstopClosesTheLargestConnectionsOfTheLargestUser(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watch(t)
		w.connect("bob", "bob's largest", 50*mib, 50*mib)
		w.connect("alice", "small", 64<<10, 64<<10)
		w.connect("alice", "second", 30*mib, 250*mib)
		w.connect("alice", "first", 40*mib, 300*mib)
		w.connect("alice", "third", 20*mib, 100*mib)
		w.heap.cycle()
		time.Sleep(time.Second)
		if want := []string{"first", "second"}; !slices.Equal(w.closed, want) {
			t.Errorf("closed %q, want %q", w.closed, want)
		}
		u := w.HeapUsage()
		if u.Rejections != 2 {
			t.Errorf("got %d rejections, want 2", u.Rejections)
		}
		if u.Used > 151*mib {
			t.Errorf("%d bytes are in use, want at most %d", u.Used, 151*mib)
		}
		if u.Capacity != 640*mib {
			t.Errorf("the capacity is %d, want %d", u.Capacity, 640*mib)
		}
		if u.Largest != "alice" {
			t.Errorf("the largest user is %q, want alice", u.Largest)
		}
		if !w.meter("alice").TryReserve(300 * mib) {
			t.Error("large requests are still delayed")
		}
	})
}

// A full collection of a large heap takes seconds, in which sessions could take the rest of the memory.
func TestLargeSessionsDoNotGrowDuringAFullCollection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watch(t)
		alice, bob := w.meter("alice"), w.meter("bob")
		alice.RetainSession(500 * mib)
		bob.RetainSession(10 * mib)
		bob.Add(130 * mib)
		w.heap.collecting = func() {
			if alice.RetainSession(mib) {
				t.Error("the sessions that fill the heap can grow")
			}
			if !w.meter("alice").Admit(16 << 10) {
				t.Error("a connection was rejected before the collection had ended")
			}
			if !bob.RetainSession(mib) {
				t.Error("a busy user's small sessions cannot grow")
			}
		}
		w.heap.add(600*mib, 100*mib)
		w.heap.cycle()
		if w.heap.collections != 1 || !alice.RetainSession(mib) {
			t.Errorf("sessions cannot grow after %d collections have freed the garbage", w.heap.collections)
		}
	})
}

func TestRejectionIsNotAttributedToADisabledLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watch(t)
		w.meter("alice").Account().CountRejection()
		if clients, heap := w.Usage().Rejections, w.HeapUsage().Rejections; clients != 0 || heap != 1 {
			t.Errorf("the accounts have %d rejections and the backstop %d, want 0 and 1", clients, heap)
		}
	})
}

func TestBackstopClosesSmallConnectionsAsALastResort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watch(t)
		w.connect("bob", "bob", 16<<10, 16<<10)
		for range 10_000 {
			w.connect("alice", "alice", 16<<10, 80<<10)
		}
		w.heap.cycle()
		time.Sleep(time.Second)
		if live := w.heap.Live(); live > 711*mib {
			t.Errorf("%d MiB are live, want at most 711", live/mib)
		}
		if len(w.closed) > 5000 {
			t.Errorf("closed %d connections, want at most 5000", len(w.closed))
		}
		if slices.Contains(w.closed, "bob") {
			t.Error("bob's connection was closed")
		}
	})
}

func TestBackstopDelaysWhatWouldExceedTheThreshold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watch(t)
		w.heap.add(540*mib, 0)
		w.heap.cycle()
		if got := w.fill("alice"); got != 80 {
			t.Errorf("requests got %d MiB, want 80", got)
		}
		start(w.meter("alice").Reserve, mib) // the overdraft
		delayed := start(w.meter("alice").Reserve, 50*mib)
		if delayed.done {
			t.Fatal("the request was not delayed")
		}
		w.heap.add(-400*mib, 0)
		w.heap.cycle()
		if !delayed.done || delayed.err != nil {
			t.Errorf("after the heap has shrunk: %+v", delayed)
		}
	})
}

func TestBackstopIgnoresGarbage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watch(t)
		w.connect("alice", "busy", 400*mib, 400*mib)
		w.heap.add(0, 300*mib)
		w.heap.cycle()
		if len(w.closed) > 0 {
			t.Errorf("closed %q, want none", w.closed)
		}
		if w.heap.collections != 1 {
			t.Errorf("ran %d collections, want 1", w.heap.collections)
		}
		if used := w.HeapUsage().Used; used != 400*mib {
			t.Errorf("%d bytes are in use, want %d", used, 400*mib)
		}
	})
}

// A reservation is made before its memory is allocated, so a collection in between must not be taken for proof of free memory.
func TestBackstopCountsReservationsThatAreNotAllocatedYet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watch(t)
		first := w.fill("alice")
		w.heap.cycle()
		if more := w.fill("alice"); more > 0 {
			t.Errorf("requests got %d MiB, and another %d MiB after a collection", first, more)
		}
	})
}

func TestOthersAreServedWhileTheBackstopActs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watch(t)
		alice := w.meter("alice")
		alice.Add(700 * mib) // a request that is slow to end
		w.heap.add(700*mib, 0)
		w.heap.cycle()
		start(w.meter("alice").Reserve, mib) // takes the overdraft
		if bob := w.meter("bob"); !bob.Admit(2*mib) || bob.Settle(20*mib) != nil {
			t.Error("a user who holds little was rejected")
		}
		if alice.Admit(16<<10) || alice.Settle(20*mib) == nil {
			t.Error("the user who fills the heap got more")
		}
	})
}

func TestBackstopSparesClientsThatAreNotTheCause(t *testing.T) {
	for _, stored := range []int64{600, 900} { // the second is critical
		synctest.Test(t, func(t *testing.T) {
			w := watch(t)
			w.heap.add(stored*mib, 0)
			for range 50 {
				w.connect("alice", "producer", mib, mib)
			}
			w.heap.cycle()
			time.Sleep(time.Minute)
			synctest.Wait()
			if len(w.closed) > 0 || w.heap.collections > 15 {
				t.Errorf("closed %q, and ran %d collections", w.closed, w.heap.collections)
			}
			if u := w.HeapUsage(); u.Largest != "" {
				t.Errorf("%s is blamed for %d of %d MiB", u.Largest, u.LargestUsed/mib, u.Used/mib)
			}
			if admin := w.meter("admin"); !admin.Admit(16 << 10) {
				t.Error("an administrator cannot connect")
			} else if !admin.TryReserve(mib) {
				t.Error("an administrator cannot reserve memory for a request")
			} else if err := admin.Settle(2 * mib); err != nil {
				t.Errorf("an administrator cannot settle a request: %v", err)
			}
		})
	}
}

func TestGoHeap(t *testing.T) {
	var heap GoHeap
	heap.Collect()
	before, collected := heap.Live(), heap.Collected()
	held := make([]byte, 64*mib)
	heap.Collect()
	select {
	case <-collected:
	case <-time.After(waittest.Timeout):
		t.Error("the collection was not reported")
	}
	if growth := heap.Live() - before; growth < 60*mib || growth > 70*mib {
		t.Errorf("the heap has grown by %d bytes", growth)
	}
	runtime.KeepAlive(held)
}
