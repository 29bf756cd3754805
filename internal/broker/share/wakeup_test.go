package share

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

func TestFetchThatCannotTakeRecordsPassesItsWakeupOn(t *testing.T) {
	t.Parallel()
	withLeader(t, func(w *leaderEnv) {
		a, b := w.consumer("a"), w.consumer("b")
		a.tries()
		b.tries()
		a.wait, a.noBytes, b.wait = time.Minute, true, time.Hour
		go a.poll()
		synctest.Wait()

		time.AfterFunc(time.Second, func() { w.produce(1) })
		b.receives("0-0:1 ", time.Second, time.Second)
		time.Sleep(time.Minute)
	})
}

func TestWakeupOfALeavingFetchIsPassedOn(t *testing.T) {
	t.Parallel()
	// The fetch unregisters from the partitions one by one. The second one wakes it after it has left the first.
	first, second := new(partition), new(partition)
	leaving := &fetchState{session: new(session), waiter: waiter{ch: make(chan struct{}, 1)}, awaited: []*partition{first, second}}
	next := &waiter{ch: make(chan struct{}, 1)}
	first.await(&leaving.waiter)
	second.await(&leaving.waiter)
	second.await(next)

	second.mu.Lock()
	left := make(chan struct{})
	go func() {
		leaving.leave()
		close(left)
	}()
	for registered := true; registered; {
		runtime.Gosched()
		first.mu.Lock()
		registered = len(first.waiters) > 0
		first.mu.Unlock()
	}
	second.wakeLocked(nil)
	second.mu.Unlock()

	<-left
	if len(next.ch) == 0 {
		t.Fatal("the wakeup was lost")
	}
}
