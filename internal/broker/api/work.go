package api

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/quota"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// request_percentage limits work, not waiting. Some handlers measure their waits. The others block at many places in a coordinator
// or the controller, so they are pinned to a thread, whose CPU clock stops while they wait. That clock includes their decisions,
// which an idle shard runs on the caller's goroutine. Work on other goroutines and nodes is estimated from the size of the request.
const (
	// maxPinned limits the threads that waiting handlers occupy. The requests beyond a client's share are charged their waits too.
	maxPinned          = 1024
	maxPinnedPerClient = 128

	delegatedPerRequest = 250 * time.Microsecond
	delegatedPerByte    = 100 * time.Nanosecond
)

// workMeter measures the work of one request.
type workMeter struct {
	begin     time.Time
	delegated time.Duration // the estimate
	continues bool          // the delegated work outlasts the handler, whose time therefore does not limit it
	pinned    bool
	owner     memory.Owner
	cpuBegin  time.Duration
}

// beginWork starts the meter of a client that has a request quota. The same goroutine must call endWork.
func (a *API) beginWork(c *Call, requestBytes int) {
	key, meter := c.Header.APIKey, &c.quotas.work
	if l := a.limit(c, quota.Request); !l.Applies() || measuresWaits(key) {
		return
	}

	meter.delegated = delegatedPerRequest + time.Duration(requestBytes)*delegatedPerByte
	if key == wire.APIKeyJoinGroup || key == wire.APIKeySyncGroup || key == wire.APIKeyShareFetch {
		return // these wait for too long to occupy a thread, and record it
	}

	meter.owner = c.memoryOwner()
	meter.pinned = a.pinned.TryAcquire(meter.owner, 1)
	if meter.pinned {
		runtime.LockOSThread()
		meter.cpuBegin = threadTime()
	}
}

// endWork releases the thread of a pinned request.
func (a *API) endWork(w *workMeter) {
	if w.pinned {
		runtime.UnlockOSThread()
		a.pinned.Release(w.owner, 1)
	}
}

// read returns the work so far, given the waits that the handler has recorded.
func (w *workMeter) read(waited time.Duration) time.Duration {
	elapsed := time.Since(w.begin)
	own := elapsed - waited
	if w.pinned {
		own = threadTime() - w.cpuBegin
	}
	if w.continues {
		return max(own, w.delegated)
	}
	return min(elapsed, max(own, w.delegated))
}

// threadTime returns the CPU time of the calling thread.
func threadTime() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &now) // it fails only for an unknown clock
	return time.Duration(now.Nano())
}
