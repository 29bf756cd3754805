package logdir

import (
	"fmt"
	"path/filepath"
	"sync"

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
	maxJournaledBytes = 1 << 20
	// writebackBytes is how much a journaled log collects in the page cache before its writeback is started.
	writebackBytes = 512 << 10
)

// groupCommit makes the logs of one directory durable on request, for log.durability=fsync. All requests that arrive during one
// round are served by the next, with one sync of the journal. Logs that cannot use the journal are synced directly, on other
// goroutines, so that they do not delay the rounds. A round never acquires a log's mutex, and neither may its waiters.
type groupCommit struct {
	mu      sync.Mutex
	next    []commitRequest // requests for the next round
	running bool            // the first request has initialized the fields below
	stopped bool
	wake    chan struct{} // capacity 1
	// direct has the logs with a direct sync in progress, and the waiters that it may not cover.
	direct  map[*commitlog.Log][]Waiter
	streams chan *commitlog.Log // those of them that wait for runStreamSyncs
	// These are semaphores of directSyncThreads. New logs have their own, because there can be thousands at once.
	threads, newLogThreads chan struct{}

	detector streamDetector

	// These fields are used only by the current round.
	frameBytes int                               // the size of the batches in the current frame
	copied     map[*commitlog.Log]commitlog.Tail // what each log has added to the current frame
	framed     []commitRequest                   // the requests that the current frame serves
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
		g.streams = make(chan *commitlog.Log, maxStreams)
		g.threads = make(chan struct{}, directSyncThreads)
		g.newLogThreads = make(chan struct{}, directSyncThreads)
		g.detector.journaled = map[*commitlog.Log]int{}
		g.copied = map[*commitlog.Log]commitlog.Tail{}
		if d.steps == nil {
			d.commitWg.Go(func() { d.runCommits(dir) })
			d.commitWg.Go(func() { d.runStreamSyncs(dir) })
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
	defer close(commits.streams)

	var round []commitRequest
	for {
		select {
		case <-d.stop:
			d.endCommits(dir)
			return
		case <-commits.wake:
		}

		// The goroutines that are ready go first: their records join this round, and the last round's responses are not held up by a
		// sync, which keeps its processor. On an idle broker, there are none.
		sched.Yield()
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
	commits.detector.update(d.cfg.Uptime())
	for _, req := range round {
		if jrnl == nil || !d.addToFrame(dir, jrnl, req.log) {
			d.syncDirectly(dir, req)
			continue
		}

		commits.framed = append(commits.framed, req)
		if commits.frameBytes >= d.cfg.MaxFrameBytes {
			d.commitFrame(dir, jrnl)
		}
	}
	d.commitFrame(dir, jrnl)
}

// addToFrame copies the batches of a log that are not durable yet to the current frame. It returns false if the log must be synced
// directly.
func (d *Dirs) addToFrame(dir *dataDir, jrnl *journal.Journal, log *commitlog.Log) bool {
	commits := &dir.commits
	// One copy serves all requests for a log, because they were made before the round began.
	if _, copied := commits.copied[log]; copied {
		return true
	}
	if commits.detector.isStream(log) {
		return false
	}

	tail, copied := log.CopyTail(func(t commitlog.Tail) bool {
		// The log may have moved to another directory since the request.
		if t.Len() > min(maxJournaledBytes, d.cfg.MaxFrameBytes) || d.dirOf(log) != dir {
			return false
		}
		return jrnl.Add(filepath.Base(log.Dir()), t.From, t.End, t.Len(), t.CopyTo)
	})
	if copied {
		commits.copied[log] = tail
		commits.frameBytes += tail.Len()
		commits.detector.journaled[log] += tail.Len()
	}
	return copied
}

// commitFrame makes the copied tails durable and notifies their waiters. jrnl may be nil if no batches were added.
func (d *Dirs) commitFrame(dir *dataDir, jrnl *journal.Journal) {
	commits := &dir.commits
	var err error
	if commits.frameBytes > 0 {
		begin := d.cfg.Uptime()
		err = jrnl.Commit()
		took := d.cfg.Uptime() - begin
		d.cfg.FlushTimes.Observe(took)
		commits.detector.recordFrame(took)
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
	commits.writeBack()

	clear(commits.copied)
	clear(commits.framed)
	commits.framed, commits.frameBytes = commits.framed[:0], 0
}

// writeBack starts the writeback of one log of the frame, if any has enough to write. A frame queues behind whatever else the disk is
// writing. Right after a frame, the clients have yet to send their next requests, so a short write delays nobody, whereas the megabytes
// that a busy log would save up for its next flush would stall them all.
func (g *groupCommit) writeBack() {
	var fullest *commitlog.Log
	most := int64(writebackBytes)
	for log, tail := range g.copied {
		if tail.Unwritten > most {
			fullest, most = log, tail.Unwritten
		}
	}
	if fullest != nil {
		fullest.StartWriteback()
	}
}
