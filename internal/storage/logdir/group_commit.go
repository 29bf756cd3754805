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
	log    *commitlog.Log
	waiter Waiter
}

// SyncSoon makes all data committed to a log durable (see commitlog.Log.DurableEnd), and then notifies the waiter. If the log is not
// in an online directory, it reports ErrOffline immediately.
func (d *Dirs) SyncSoon(l *commitlog.Log, waiter Waiter) {
	dir := d.dirOf(l)
	if dir == nil || dir.offline() || !dir.commits.enqueue(d, dir, commitRequest{l, waiter}) {
		waiter.Synced(ErrOffline)
	}
}

// enqueue queues a request. It returns false after shutdown.
func (g *groupCommit) enqueue(d *Dirs, dir *dataDir, req commitRequest) bool {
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
			d.commitWg.Go(func() { d.runCommits(dir) })
		}
	}

	g.next = append(g.next, req)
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
func (d *Dirs) runCommits(dir *dataDir) {
	commits := &dir.commits
	var round []commitRequest
	for {
		select {
		case <-d.stop:
			d.endCommits(dir)
			return
		case <-commits.wake:
		}
		round = commits.drain(round)
		d.commit(dir, round)
	}
}

// endCommits stops accepting requests and fails the pending ones.
func (d *Dirs) endCommits(dir *dataDir) {
	g := &dir.commits
	g.mu.Lock()
	g.stopped = true
	g.mu.Unlock()
	for _, r := range g.drain(nil) {
		r.waiter.Synced(commitlog.ErrClosed)
	}
}

// commit serves the requests of one round.
func (d *Dirs) commit(dir *dataDir, round []commitRequest) {
	commits, jrnl := &dir.commits, dir.journal.Load()
	frameBytes := 0
	for _, req := range round {
		// One copy serves all requests for a log, because they were made before the round began.
		_, copied := commits.copied[req.log]
		if !copied && jrnl != nil && req.log.UnflushedBytes() < maxDeferredBytes {
			var tail commitlog.Tail
			tail, copied = req.log.CopyTail(commits.buf, func(t commitlog.Tail, batches []byte) bool {
				frameBytes += len(batches)
				// The log may have moved to another directory since the request.
				return d.dirOf(req.log) == dir && jrnl.Add(filepath.Base(req.log.Dir()), t.From, t.End, batches)
			})
			if copied {
				commits.copied[req.log] = tail
			}
		}
		if !copied {
			d.syncDirectly(dir, req)
			continue
		}

		commits.framed = append(commits.framed, req)
		if frameBytes >= maxFrameBytes {
			d.commitFrame(dir, jrnl, frameBytes)
			frameBytes = 0
		}
	}
	d.commitFrame(dir, jrnl, frameBytes)
}

// commitFrame makes the copied tails durable and notifies their waiters. bytes is 0 if no batches were added, in which
// case jrnl may be nil.
func (d *Dirs) commitFrame(dir *dataDir, jrnl *journal.Journal, bytes int) {
	commits := &dir.commits
	var err error
	if bytes > 0 {
		begin := time.Now()
		err = jrnl.Commit()
		d.cfg.FlushTimes.Observe(time.Since(begin))
	}
	if err != nil {
		d.fail(dir, err)
		err = fmt.Errorf("%w: %w", commitlog.ErrStorage, err)
	}

	for _, req := range commits.framed {
		if err == nil && !req.log.MarkJournaled(commits.copied[req.log]) {
			d.syncDirectly(dir, req) // the log has been truncated since its tail was copied
		} else {
			req.waiter.Synced(err)
		}
	}

	clear(commits.copied)
	clear(commits.framed)
	commits.framed = commits.framed[:0]
}

// syncDirectly serves a request with a sync of the log itself.
func (d *Dirs) syncDirectly(dir *dataDir, req commitRequest) {
	commits := &dir.commits
	commits.mu.Lock()
	waiters, running := commits.direct[req.log]
	commits.direct[req.log] = append(waiters, req.waiter)
	commits.mu.Unlock()

	switch {
	case running: // that sync either covers the request or queues it again
	case d.steps != nil:
		d.runDirectSync(dir, req.log)
	default:
		d.commitWg.Go(func() { d.runDirectSync(dir, req.log) })
	}
}

// runDirectSync syncs a log and notifies the waiters that were registered before the sync began.
func (d *Dirs) runDirectSync(dir *dataDir, log *commitlog.Log) {
	commits := &dir.commits
	commits.threads <- struct{}{}
	commits.mu.Lock()
	covered := commits.direct[log]
	commits.direct[log] = nil
	commits.mu.Unlock()

	err := commitlog.ErrClosed
	if !sched.Closed(d.stop) {
		begin := time.Now()
		err = log.Sync()
		d.cfg.FlushTimes.Observe(time.Since(begin))
	}
	<-commits.threads
	if err != nil && !isClosed(err) {
		d.fail(d.dirOf(log), err)
	}

	// These waiters arrived during the sync, which may have missed their records.
	commits.mu.Lock()
	later := commits.direct[log]
	delete(commits.direct, log)
	commits.mu.Unlock()
	for _, waiter := range later {
		d.SyncSoon(log, waiter)
	}
	for _, waiter := range covered {
		waiter.Synced(err)
	}
}
