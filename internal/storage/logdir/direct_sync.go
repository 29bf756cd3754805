package logdir

import (
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

const (
	// directSyncThreads is the number of logs per directory that are synced concurrently. As many new ones may sync their identity.
	directSyncThreads = 16
	// streamLinger is how long the streams wait for the requests that their previous acknowledgements have released.
	streamLinger = 500 * time.Microsecond
	// streamPatience is how long the streams wait for each other's syncs.
	streamPatience = 200 * time.Millisecond
)

// syncDirectly serves a request of the current round with a sync of the log itself.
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
	case commits.detector.isStream(req.log):
		commits.streams <- req.log
	default:
		d.commitWg.Go(func() { d.runDirectSync(dir, req.log) })
	}
}

// runStreamSyncs syncs the streams in batches, until the rounds have ended. The sync of a growing file also commits the file system's
// metadata, which takes a third of a saturated disk's bandwidth unless the streams share it.
func (d *Dirs) runStreamSyncs(dir *dataDir) {
	queue := dir.commits.streams
	for first := range queue {
		time.Sleep(streamLinger)
		logs := []*commitlog.Log{first}
		for range len(queue) {
			logs = append(logs, <-queue)
		}

		// The last log's data reaches the disk last, so its sync commits the metadata of all, and leaves the others little to do.
		for _, log := range logs {
			log.StartWriteback()
		}
		last := len(logs) - 1
		d.syncStreams(dir, logs[last:])
		d.syncStreams(dir, logs[:last])
	}
}

// syncStreams syncs logs concurrently. After streamPatience, it leaves the remaining syncs running, so that a log that is busy with a slow
// operation does not stall the other streams.
func (d *Dirs) syncStreams(dir *dataDir, logs []*commitlog.Log) {
	done := make(chan struct{}, len(logs))
	for _, log := range logs {
		d.commitWg.Go(func() {
			d.runDirectSync(dir, log)
			done <- struct{}{}
		})
	}

	patience := time.After(streamPatience)
	for range logs {
		select {
		case <-done:
		case <-patience:
			return
		}
	}
}

// runDirectSync syncs a log and notifies the waiters that were registered before the sync began. A new log only syncs its identity,
// and leaves its waiters to the journal.
func (d *Dirs) runDirectSync(dir *dataDir, log *commitlog.Log) {
	commits := &dir.commits
	threads, identityOnly := commits.threads, dir.journal.Load() != nil && log.IsNew()
	if identityOnly {
		threads = commits.newLogThreads
	}

	threads <- struct{}{}
	commits.mu.Lock()
	covered := commits.direct[log]
	commits.direct[log] = nil
	commits.mu.Unlock()

	var err error
	switch begin := time.Now(); {
	case sched.Closed(d.stop):
		err = commitlog.ErrClosed
	case identityOnly:
		err = log.SyncIdentity(d.syncThreads())
	default:
		if log.DurableEnd() == log.RecoveryPoint() { // otherwise the journal has already counted some of the bytes
			commits.detector.direct.Add(log.UnflushedBytes())
		}
		err = log.Sync()
		d.cfg.FlushTimes.Observe(time.Since(begin))
	}
	<-threads
	if err != nil && !isClosed(err) {
		d.fail(d.dirOf(log), err)
	}

	// These waiters arrived during the sync, which may have missed their records.
	commits.mu.Lock()
	later := commits.direct[log]
	delete(commits.direct, log)
	commits.mu.Unlock()
	if identityOnly && err == nil {
		later, covered = append(covered, later...), nil
	}
	for _, waiter := range later {
		d.SyncSoon(log, waiter)
	}
	for _, waiter := range covered {
		waiter.Synced(err)
	}
}
