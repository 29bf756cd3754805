package httpproxy

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// watcher wakes the readers of a session when their partitions grow. It asks each leader once for all of them, so an idle reader
// needs no connection or request of its own. The zero value is ready for use.
type watcher struct {
	mu      sync.Mutex
	waiting map[*waiter]struct{} // nil unless run is running
}

// waiter is a reader that has reached the ends of its partitions.
type waiter struct {
	at   map[*topic][]cursor
	wake chan struct{}
}

// The intervals between requests while records arrive, and once they have stopped.
const (
	busyInterval = 25 * time.Millisecond
	idleInterval = 200 * time.Millisecond
)

// await returns when there may be records at one of the cursors, when wake is notified, after a timeout, or when ctx is done. wake must
// have a buffer.
func (ss *session) await(ctx context.Context, at map[*topic][]cursor, committed bool, timeout time.Duration, wake chan struct{}) {
	w := &ss.uncommitted
	if committed {
		w = &ss.committed
	}

	self := &waiter{at: at, wake: wake}
	w.mu.Lock()
	if w.waiting == nil {
		w.waiting = map[*waiter]struct{}{}
		go w.run(ss, committed)
	}
	w.waiting[self] = struct{}{}
	w.mu.Unlock()

	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-wake:
	case <-timer.C:
	case <-ctx.Done():
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.waiting, self)
}

// run polls the end offsets and wakes the waiters that are behind, until nobody is waiting. It slows down while it wakes nobody.
func (w *watcher) run(ss *session, committed bool) {
	for interval := busyInterval; ; interval = min(interval+busyInterval/5, idleInterval) {
		_ = sched.Sleep(context.Background(), interval)

		w.mu.Lock()
		waiters := slices.Collect(maps.Keys(w.waiting))
		if len(waiters) == 0 {
			w.waiting = nil
			w.mu.Unlock()
			return
		}
		w.mu.Unlock()

		ctx, cancel := context.WithTimeout(ss.server.ctx, ss.server.timing.check)
		ends, _ := ss.listOffsets(ctx, partitionsOf(waiters), latest, committed) // readers find the errors themselves
		cancel()

		for _, waiter := range waiters {
			if waiter.isBehind(ends) {
				sched.Notify(waiter.wake)
				interval = busyInterval
			}
		}
	}
}

// partitionsOf returns each partition once, under the newest metadata of its topic.
func partitionsOf(waiters []*waiter) map[*topic][]int32 {
	newest := map[string]*topic{}
	wanted := map[clusterinfo.TopicPartition]bool{}
	for _, waiter := range waiters {
		for t, cursors := range waiter.at {
			if other := newest[t.name]; other == nil || t.loaded.After(other.loaded) {
				newest[t.name] = t
			}
			for _, at := range cursors {
				wanted[clusterinfo.TopicPartition{Topic: t.name, Partition: at.partition}] = true
			}
		}
	}
	all := map[*topic][]int32{}
	for at := range wanted {
		all[newest[at.Topic]] = append(all[newest[at.Topic]], at.Partition)
	}
	return all
}

// isBehind also reports a partition whose end is unknown, because its leader may have changed.
func (w *waiter) isBehind(ends map[clusterinfo.TopicPartition]int64) bool {
	for t, cursors := range w.at {
		for _, at := range cursors {
			if end, ok := ends[clusterinfo.TopicPartition{Topic: t.name, Partition: at.partition}]; !ok || end > at.offset {
				return true
			}
		}
	}
	return false
}
