package replica

import (
	"errors"
	"sync"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// A restored partition is created with a manifest pointer. Each replica starts an empty log at the remote end offset. Unless the
// topic is tiered, package tiering then downloads the remote log, and the controller removes the pointer.

// maxJobWorkers limits the concurrent jobs of a jobQueue.
const maxJobWorkers = 32

// jobQueue holds the jobs that are waiting for a worker.
type jobQueue struct {
	mu              sync.Mutex
	internal, other []func()
	workers         int
}

// goDownload runs fn, which blocks on the store, once a worker is free.
func (p *Partition) goDownload(fn func()) { p.topic.set.stateDownloads.run(p, fn) }

// run calls fn, a job of p, once a worker is free. Internal topics go first, because clients need the coordinators before they can
// consume.
func (q *jobQueue) run(p *Partition, fn func()) {
	q.mu.Lock()
	if p.topic.Internal {
		q.internal = append(q.internal, fn)
	} else {
		q.other = append(q.other, fn)
	}
	start := q.workers < maxJobWorkers
	if start {
		q.workers++
	}
	q.mu.Unlock()

	if start {
		p.topic.set.opts.Sched.Go(func() {
			for fn := q.next(); fn != nil; fn = q.next() {
				fn()
			}
		})
	}
}

// next returns the next job, or nil if the worker must end.
func (q *jobQueue) next() (fn func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case len(q.internal) > 0:
		fn, q.internal = q.internal[0], q.internal[1:]
	case len(q.other) > 0:
		fn, q.other = q.other[0], q.other[1:]
	default:
		q.internal, q.other = nil, nil
		// The worker is uncounted in the critical section that finds the queue empty, so run never relies on one that
		// is ending.
		q.workers--
	}
	return fn
}

// restoredIn reports whether the partition's remote log is known to come from a backup.
func (p *Partition) restoredIn(img *metadata.Image, log metadata.RemoteLog) bool {
	restore := img.Restore()
	manifestFromBackup := !restore.BackupID.IsZero() && !log.Empty() && log.Manifest.Generation <= restore.SourceGeneration
	return img.RetentionSuspended(p.topic.ID) || img.Restoring(p.topic.ID, p.number) || manifestFromBackup
}

// unstarted reports whether the replica belongs to a restored partition, and has neither records nor reached the remote end.
func (p *Partition) unstarted(remote *manifestPointer) bool {
	return remote != nil && remote.restored && p.log.EndOffset() < remote.EndOffset && p.log.Size() == 0
}

// startRestored moves an unstarted log to the remote end. It needs no lock, so many partitions can wait for the disk at once.
func (p *Partition) startRestored(epoch int32, remote *manifestPointer, state commitlog.RemoteState) error {
	switch err := p.log.RestoreIfEmpty(epoch, remote.StartOffset, state); {
	case errors.Is(err, commitlog.ErrStaleEpoch):
		return nil // the next role starts again
	case err != nil:
		return p.report(err)
	}
	if started := p.topic.set.opts.Started; started != nil {
		started(p)
	}
	return nil
}

// awaitRestored pauses a follower whose log is unstarted, and starts it at the remote end. It would otherwise replicate all that
// the leader has already downloaded before it could acknowledge new records. If the store fails, it does just that.
func (f *fetcher) awaitRestored(followed *followedPartition) (paused bool) {
	p, epoch := followed.p, followed.role.epoch
	remote := p.remote.Load()
	if remote == nil || !remote.restored || remote.empty() || followed.state.hasReplacement() {
		return false
	}

	switch download := followed.download; {
	case download == nil:
		if !p.unstarted(remote) {
			return false
		}
		download = &stateDownload{starts: true}
		followed.download = download
		p.goDownload(func() {
			defer download.done.Store(true)
			if state, err := p.downloadState(remote, remote.EndOffset); err == nil {
				_ = p.startRestored(epoch, remote, state) // a failed log also fails the fetch
			}
		})
	case !download.starts:
		return false // the download belongs to skipRemote
	case download.done.Load():
		followed.download = nil // if it has failed, the leader's log is copied instead
		return false
	}

	followed.backoff.delay(jobPoll)
	f.pause(followed)
	return true
}

// Elected is like Leads, but also returns true while a new leader is waiting for its remote log.
func (p *Partition) Elected() (epoch int32, ok bool) {
	epoch, ok = p.Leads()
	if ok || p.remote.Load() == nil || p.Gone() {
		return epoch, ok
	}
	if meta := p.topic.set.metadataOf(p); meta != nil && meta.Leader == p.topic.set.opts.BrokerID {
		return meta.LeaderEpoch, true
	}
	return -1, false
}

// Starting reports whether the replica belongs to a restored partition and is not a follower. It also returns the error
// of its last attempt to become the leader, if that is still pending.
func (p *Partition) Starting() (starting bool, err error) {
	if job := p.recovery.Load(); job != nil {
		if failure := job.err.Load(); failure != nil {
			err = *failure
		}
	}
	remote := p.remote.Load()
	return remote != nil && remote.restored && p.follow.Load() == nil, err
}

// hasAllRemoteRecords reports whether the local log has every record of the remote log that has not been deleted.
func (p *Partition) hasAllRemoteRecords(remote *manifestPointer) bool {
	if remote.EndOffset == 0 && p.log.Unused() {
		return true
	}
	return p.log.EndOffset() >= remote.EndOffset && p.log.LocalStartOffset() <= max(p.log.StartOffset(), remote.StartOffset)
}

// Downloaded reports whether the partition has a manifest pointer, and the replica has all records of the remote log.
func (p *Partition) Downloaded() bool {
	remote := p.remote.Load()
	return remote != nil && p.hasAllRemoteRecords(remote)
}

// Admit reports whether the replica's disk has space for the given number of bytes, and accounts for them.
func (p *Partition) Admit(bytes int) bool { return p.admit(bytes) }

// Prepend adds downloaded records to the start of the local log. See commitlog.Log.Prepend.
func (p *Partition) Prepend(prefix *commitlog.Prefix) error {
	defer p.notifyReadable()
	return p.report(p.log.Prepend(prefix))
}

// ConfirmDownload reports whether the replica can do without its remote log: it has all the records, intact and synced. From
// then on, it does not replace its log by one that lacks some of them.
func (p *Partition) ConfirmDownload() (bool, error) {
	remote := p.remote.Load()
	if remote == nil || !p.hasAllRemoteRecords(remote) {
		return false, nil
	}

	if !p.log.Unused() && (!p.confirmed.Load() || p.log.RecoveryPoint() < remote.EndOffset) {
		if err := p.log.SyncAll(); err != nil {
			return false, p.report(err)
		}
	}

	set := p.topic.set
	// applyMu orders this with finishRebuild: either the log has been replaced and p is gone, or mayReplaceWith sees
	// confirmed. The sync precedes the lock, so that it does not delay metadata updates.
	set.applyMu.Lock()
	defer set.applyMu.Unlock()
	if p.Gone() || p.log.Corrupt() || p.remote.Load() == nil {
		return false, nil
	}
	p.confirmed.Store(true)
	return true, nil
}

// errPartialRebuild aborts a rebuild that has skipped records which may soon be in no other place than the local logs.
var errPartialRebuild = errors.New("the replacement lacks records that the replica has downloaded")

// mayReplaceWith reports whether a rebuilt log can replace p's. The caller holds applyMu.
func (p *Partition) mayReplaceWith(replacement *commitlog.Log) bool {
	if replacement.LocalStartOffset() == replacement.StartOffset() {
		return true
	}
	// The replacement has skipped remote records. Once the download has been confirmed, the pointer may be removed at any time.
	return p.remote.Load() != nil && !p.confirmed.Load()
}

// Prepared implements shard.Preparer. A coordinator must not load its state before the replica has downloaded all of it.
func (s *shardLog) Prepared(retry func()) bool {
	p := s.p
	prepared := func() bool {
		remote := p.remote.Load()
		return remote == nil || (p.lead.Load() != nil && p.hasAllRemoteRecords(remote))
	}
	if prepared() {
		return true
	}

	watch := new(watcher)
	// Notifications can be concurrent. Only the one that removes the watcher calls retry.
	watch.moved = func() {
		if prepared() {
			if p.unwatch(watch) {
				retry()
			}
		} else if p.Gone() || p.follow.Load() != nil {
			p.unwatch(watch)
		}
	}

	p.watch(watch)
	// The download may have ended between the first check and watch.
	watch.moved()
	return false
}

// suspendRetention returns a copy of the settings without time and size limits, if the topic has been restored and its
// retention has not been resumed, or if it may be the last copy of a mirrored topic.
func suspendRetention(c *topicConfig, img *metadata.Image, topic string) *topicConfig {
	if t := img.TopicByName(topic); t == nil || (!img.RetentionSuspended(t.ID) && !img.MirrorSuspendsRetention(t.ID)) {
		return c
	}
	suspended := *c
	suspended.log.RetentionMs, suspended.log.RetentionBytes = -1, -1 // unlimited
	return &suspended
}
