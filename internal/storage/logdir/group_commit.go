package logdir

import (
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir/journal"
)

// Waiter is notified when a log has been synced. Synced is called without any of this package's locks held and must
// return quickly.
type Waiter interface {
	Synced(err error)
}

const (
	// maxJournaledBytes is the most that one log adds to a frame. Above that, a sync of its own is cheaper than a second copy.
	maxJournaledBytes = 64 << 10
	// maxDeferredBytes is how much of a log may wait for the background flush before the log is synced directly. Otherwise a few busy
	// logs would each write megabytes at every flush, and the journal's syncs would queue behind them.
	maxDeferredBytes = 256 << 10
	// maxFrameBytes is the size at which a round ends its frame and starts another.
	maxFrameBytes = 4 << 20
	// directSyncThreads is the number of logs per directory that are synced concurrently.
	directSyncThreads = 16
)

// groupCommit makes the logs of one directory durable on request, for log.durability=fsync. All requests that arrive during one
// round are served by the next, with one sync of the journal. Logs that cannot use the journal are synced directly, on other
// goroutines, so that they do not delay the rounds.
type groupCommit struct {
	mu      sync.Mutex
	next    []commitRequest // requests for the next round
	running bool            // the first request has initialized the fields below
	stopped bool
	wake    chan struct{} // capacity 1
	// direct has the logs with a direct sync in progress, and the waiters that it may not cover.
	direct  map[*commitlog.Log][]Waiter
	threads chan struct{} // a semaphore of directSyncThreads

	// These fields are used only by the current round.
	copied map[*commitlog.Log]commitlog.Tail // what each log has added to the current frame
	framed []commitRequest                   // the requests that the current frame serves
	buf    []byte                            // for CopyTail; its size enforces maxJournaledBytes
}

type commitRequest struct {
	log *commitlog.Log
	to  Waiter
}

// SyncSoon makes all data committed to a log durable (see commitlog.Log.DurableEnd), and then notifies the waiter. If the log is not
// in an online directory, it reports ErrOffline immediately.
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

	if !g.running {
		g.running = true
		g.wake = make(chan struct{}, 1)
		g.direct = map[*commitlog.Log][]Waiter{}
		g.threads = make(chan struct{}, directSyncThreads)
		g.copied = map[*commitlog.Log]commitlog.Tail{}
		g.buf = make([]byte, maxJournaledBytes)
		if d.steps == nil {
			d.commitWg.Go(func() { d.runCommits(dd) })
		}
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

// runCommits runs a sync round whenever there are requests, until Close.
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

// commit serves the requests of one round.
func (d *Dirs) commit(dd *dataDir, round []commitRequest) {
	g, j := &dd.commits, dd.journal.Load()
	frameBytes := 0
	for _, r := range round {
		// One copy serves all requests for a log, because they were made before the round began.
		_, copied := g.copied[r.log]
		if !copied && j != nil && r.log.UnflushedBytes() < maxDeferredBytes {
			var tail commitlog.Tail
			tail, copied = r.log.CopyTail(g.buf, func(t commitlog.Tail, batches []byte) bool {
				frameBytes += len(batches)
				// The log may have moved to another directory since the request.
				return d.dirOf(r.log) == dd && j.Add(filepath.Base(r.log.Dir()), t.From, t.End, batches)
			})
			if copied {
				g.copied[r.log] = tail
			}
		}
		if !copied {
			d.syncDirectly(dd, r)
			continue
		}

		g.framed = append(g.framed, r)
		if frameBytes >= maxFrameBytes {
			d.commitFrame(dd, j, frameBytes)
			frameBytes = 0
		}
	}
	d.commitFrame(dd, j, frameBytes)
}

// commitFrame makes the copied tails durable and notifies their waiters. bytes is 0 if no batches were added, and j may then be nil.
func (d *Dirs) commitFrame(dd *dataDir, j *journal.Journal, bytes int) {
	g := &dd.commits
	var err error
	if bytes > 0 {
		begin := time.Now()
		err = j.Commit()
		d.cfg.FlushTimes.Observe(time.Since(begin))
	}

	if err != nil {
		d.fail(dd, err)
		err = fmt.Errorf("%w: %w", commitlog.ErrStorage, err)
	}

	for _, r := range g.framed {
		if err == nil && !r.log.MarkJournaled(g.copied[r.log]) {
			d.syncDirectly(dd, r) // the log has been truncated since its tail was copied
		} else {
			r.to.Synced(err)
		}
	}

	clear(g.copied)
	clear(g.framed)
	g.framed = g.framed[:0]
}

// syncDirectly serves a request with a sync of the log itself.
func (d *Dirs) syncDirectly(dd *dataDir, r commitRequest) {
	g := &dd.commits
	g.mu.Lock()
	waiters, running := g.direct[r.log]
	g.direct[r.log] = append(waiters, r.to)
	g.mu.Unlock()

	switch {
	case running: // that sync either covers the request or queues it again
	case d.steps != nil:
		d.runDirectSync(dd, r.log)
	default:
		d.commitWg.Go(func() { d.runDirectSync(dd, r.log) })
	}
}

// runDirectSync syncs a log and notifies the waiters that were registered before the sync began.
func (d *Dirs) runDirectSync(dd *dataDir, l *commitlog.Log) {
	g := &dd.commits
	g.threads <- struct{}{}
	g.mu.Lock()
	covered := g.direct[l]
	g.direct[l] = nil
	g.mu.Unlock()

	err := commitlog.ErrClosed
	if !sched.Closed(d.stop) {
		begin := time.Now()
		err = l.Sync()
		d.cfg.FlushTimes.Observe(time.Since(begin))
	}
	<-g.threads
	if err != nil && !isClosed(err) {
		d.fail(d.dirOf(l), err)
	}

	// These waiters arrived during the sync, which may have missed their records.
	g.mu.Lock()
	later := g.direct[l]
	delete(g.direct, l)
	g.mu.Unlock()
	for _, to := range later {
		d.SyncSoon(l, to)
	}
	for _, to := range covered {
		to.Synced(err)
	}
}
