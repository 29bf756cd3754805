package logdir

import (
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/sched"
)

// Waiter is notified when a log has been synced. Synced is called without any of this package's locks held and must
// return quickly.
type Waiter interface {
	Synced(err error)
}

// groupCommit syncs the logs of one directory on request, for log.durability=fsync. All requests that arrive during one
// round are served by the next, which minimizes the number of fsyncs.
type groupCommit struct {
	mu      sync.Mutex
	next    []commitRequest
	running bool
	stopped bool
	wake    chan struct{} // capacity 1
}

type commitRequest struct {
	log *commitlog.Log
	to  Waiter
}

// SyncSoon schedules a sync of all data committed to a log, and reports the result to the waiter. If the log is not in
// an online directory, it reports ErrOffline immediately.
func (d *Dirs) SyncSoon(l *commitlog.Log, to Waiter) {
	dd := d.dirOf(l)
	if dd == nil || dd.offline() || !dd.commits.enqueue(d, dd, commitRequest{l, to}) {
		to.Synced(ErrOffline)
	}
}

// enqueue queues a request. It returns false after shutdown.
func (g *groupCommit) enqueue(d *Dirs, dd *dataDir, r commitRequest) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.stopped {
		return false
	}
	if !g.running && d.steps == nil {
		g.running = true
		g.wake = make(chan struct{}, 1)
		d.commitWg.Go(func() { d.runCommits(dd) })
	}
	g.next = append(g.next, r)
	sched.Notify(g.wake)
	return true
}

// drain returns the requests since the last call. It reuses the memory of old.
func (g *groupCommit) drain(old []commitRequest) []commitRequest {
	clear(old)
	g.mu.Lock()
	defer g.mu.Unlock()
	taken := g.next
	g.next = old[:0]
	return taken
}

// runCommits runs sync rounds until no requests are left.
func (d *Dirs) runCommits(dd *dataDir) {
	g := &dd.commits
	var round []commitRequest
	for {
		select {
		case <-d.stop:
			d.endCommits(dd)
			return
		case <-g.wake:
		}
		round = g.drain(round)
		d.commit(dd, round)
	}
}

// endCommits stops accepting requests and fails the pending ones.
func (d *Dirs) endCommits(dd *dataDir) {
	g := &dd.commits
	g.mu.Lock()
	g.stopped = true
	g.mu.Unlock()
	for _, r := range g.drain(nil) {
		r.to.Synced(commitlog.ErrClosed)
	}
}

// commit syncs each distinct log in a round once and notifies the waiters.
func (d *Dirs) commit(dd *dataDir, round []commitRequest) {
	for i, r := range round {
		if r.log == nil {
			continue // already synced for another request
		}
		begin := time.Now()
		err := r.log.Sync()
		d.cfg.FlushTimes.Observe(time.Since(begin))
		if err != nil && !isClosed(err) {
			d.fail(dd, err)
		}
		for j := i; j < len(round); j++ {
			if round[j].log == r.log {
				round[j].log = nil
				round[j].to.Synced(err)
			}
		}
	}
}
