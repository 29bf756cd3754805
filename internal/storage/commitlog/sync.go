package commitlog

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// flushState tracks the changes since the last Sync. It is guarded by Log.mu.
type flushState struct {
	dirDirty      bool    // files were created, renamed or removed
	records       int64   // appended records
	bytes         int64   // appended bytes
	sinceSnapshot int64   // appended bytes since the last producer snapshot
	txnDirty      []int64 // base offsets of segments with new transaction index entries
	// segmentsCreated counts the segments that were created, and segmentsDurable those of them whose directory entries Sync has
	// synced.
	segmentsCreated, segmentsDurable int
}

// snapshotEvery is the number of appended bytes after which Sync writes a producer snapshot. It bounds the replay after
// a restart.
const snapshotEvery = 16 << 20

// UnflushedBytes returns the number of bytes committed since the last Sync.
func (l *Log) UnflushedBytes() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.loadedState == nil {
		return 0
	}
	return l.flush.bytes
}

// acquireSync waits for any other sync to finish and claims the right to sync. It uses a channel instead of a mutex, so
// that waiting for a simulated disk does not stall the simulation's clock.
func (l *Log) acquireSync() {
	for {
		l.mu.Lock()
		other := l.syncing
		if other == nil {
			l.syncing = make(chan struct{})
		}
		l.mu.Unlock()
		if other == nil {
			return
		}
		<-other
	}
}

func (l *Log) releaseSync() {
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.syncing)
	l.syncing = nil
}

// Sync flushes all committed batches to disk and advances the recovery point. An error fails the log permanently,
// because the on-disk state is unknown after a failed fsync.
func (l *Log) Sync() error { return l.sync(false) }

// SyncRecovered is like Sync, for a log that Open has just recovered. The caller must have synced the parent directory since, which it
// can do once for all logs. The first leader epoch checkpoint of a log is left for the next Flush or Close.
func (l *Log) SyncRecovered() error { return l.sync(true) }

// sync implements Sync or, if recovered is set, SyncRecovered.
func (l *Log) sync(recovered bool) error {
	// beginSync clears the dirty state before anything is durable. A second Sync must wait, or it could advance the recovery
	// point while the directory or the epochs that the first has taken over are still unsynced.
	l.acquireSync()
	defer l.releaseSync()

	// A job takes only a few segments. Those that are rolled meanwhile are left for the next Sync, so that this one ends.
	job, err := l.beginSync(recovered)
	target := l.end.Load()
	for job != nil {
		if err := l.finishSync(job); err != nil || !job.partial || job.end >= target {
			return err
		}
		job, err = l.beginSync(recovered)
	}
	return err
}

// finishSync runs a job and advances the recovery point.
func (l *Log) finishSync(job *syncJob) error {
	err := job.run()

	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed && errors.Is(err, fs.ErrNotExist) {
		return ErrClosed // the partition was deleted concurrently, which renamed its directory
	}
	// Only one of two concurrent syncs of a file learns that its pages were not written.
	if err != nil || l.failed != nil {
		return l.failLocked("sync", err)
	}

	if job.wasNew {
		l.isNew.Store(false)
	}
	if job.syncDir {
		l.flush.segmentsDurable = job.segmentsCreated
	}

	// Appends have continued during the fsyncs, so only job.end is known to be durable. After a truncation not even that is,
	// because unsynced batches may have reused the offsets below it.
	point := job.end
	if l.truncations.Load() != job.truncations {
		point = min(point, l.end.Load(), l.recoveryPoint.Load())
	}
	if point > l.recoveryPoint.Load() {
		l.recoveryPoint.Store(point)
	}
	return nil
}

// syncJob is the part of a Sync that runs without the lock.
type syncJob struct {
	l *Log
	// The files are opened under Log.mu, so they can be synced even if their segments are deleted before the job runs.
	files               []*handle // log files, oldest first, then their indexes
	txnIndexes          []int64   // base offsets of the segments whose transaction index must be synced
	epochs              []byte    // new contents of the leader epoch checkpoint, or nil
	syncDir, syncParent bool      // whether to sync the log's directory, and its parent
	syncTopicID         bool      // whether to sync partition.metadata
	wasNew              bool      // Log.IsNew when the job began
	end                 int64     // the recovery point after the job
	partial             bool      // end is the base offset of a segment that is left for the next job
	truncations         int32     // Log.truncations when the job began
	segmentsCreated     int       // flushState.segmentsCreated when the job began
}

// beginSync writes any buffered state and collects the files to sync. It returns nil if there is nothing to sync.
func (l *Log) beginSync(recovered bool) (*syncJob, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.closed {
		return nil, ErrClosed
	}
	if l.failed != nil {
		return nil, l.failed
	}
	if !l.loaded.Load() {
		return nil, nil
	}

	if err := l.commitLocked(); err != nil {
		return nil, err
	}
	end := l.end.Load()
	filesSynced := end == l.recoveryPoint.Load() && l.flush.bytes == 0 && !l.flush.dirDirty
	lacksEpochFile := end > 0 && l.epochs.dirty && !l.epochs.onDisk
	if filesSynced && !lacksEpochFile {
		return nil, nil
	}

	if l.flush.sinceSnapshot >= snapshotEvery {
		if err := l.writeSnapshotLocked(); err != nil {
			return nil, err
		}
	}

	isNew := l.isNew.Load()
	topicIDOnDisk := recovered && l.opts.rebooted
	job := &syncJob{
		l:               l,
		end:             end,
		syncDir:         l.flush.dirDirty || recovered, // loading does not track the leftover files that it removes
		syncParent:      isNew && !recovered,
		syncTopicID:     isNew && !topicIDOnDisk,
		wasNew:          isNew,
		txnIndexes:      l.flush.txnDirty,
		truncations:     l.truncations.Load(),
		segmentsCreated: l.flush.segmentsCreated,
	}
	// Loading rebuilds a missing checkpoint from the batches, but would trust an outdated one.
	if recovered && lacksEpochFile {
		l.markManifestOutdatedLocked() // requests the Flush that writes it
	} else {
		job.epochs = l.epochsToWriteLocked()
	}

	if err := l.collectDirtyLocked(job, l.recoveryPoint.Load()); err != nil {
		job.release()
		return nil, l.failLocked("open segment in", err)
	}

	// The job has taken over the dirty state. Changes from here on are left for the next one.
	l.flush.dirDirty = false
	l.flush.txnDirty = nil
	l.flush.records = 0
	l.flush.bytes = 0
	l.unwritten.Store(0)
	return job, nil
}

// maxSyncFiles is the number of open files at which a job takes no further segment. It allows for a sealed segment with its indexes,
// and the active one.
const maxSyncFiles = 4

// collectDirtyLocked opens the first few segments that extend beyond point. Indexes are synced once, after their
// segment is sealed; those of the active segment are verified during recovery.
func (l *Log) collectDirtyLocked(job *syncJob, point int64) error {
	list := l.segmentList()
	for i, seg := range list {
		active := i == len(list)-1
		if !active && list[i+1].base <= point {
			continue
		}

		if len(job.files) >= maxSyncFiles {
			job.end, job.partial = seg.base, true
			return nil
		}

		handle, err := l.openLog(seg)
		if !active && errors.Is(err, ErrCorrupt) {
			continue // the segment is marked as damaged
		}
		if err != nil {
			return err
		}
		job.files = append(job.files, handle)

		index := seg.index.Load()
		if index == nil {
			continue
		}
		if active && l.env.DeferIndexes != nil && l.env.DeferIndexes() {
			continue
		}
		if err := l.writeIndexes(seg, index, !active); err != nil {
			return err
		}

		if active {
			continue
		}
		if err := l.collectIndexes(job, seg, index); err != nil {
			return err
		}
	}
	return nil
}

// collectIndexes adds the index files of a sealed segment to the job, unless they are empty.
func (l *Log) collectIndexes(job *syncJob, seg *segment, index *indexes) error {
	if index.offsets.onDisk > 0 {
		handle, err := index.offsets.file.acquire(l, seg.base, indexSuffix, os.O_CREATE)
		if err != nil {
			return err
		}
		job.files = append(job.files, handle)
	}
	if index.times.onDisk > 0 {
		handle, err := index.times.file.acquire(l, seg.base, timeSuffix, os.O_CREATE)
		if err != nil {
			return err
		}
		job.files = append(job.files, handle)
	}
	return nil
}

// run writes the epoch checkpoint and syncs the job's files, in the order that DESIGN.md gives under "Durability ordering".
func (j *syncJob) run() error {
	defer j.release()

	if j.epochs != nil {
		if err := vfs.ReplaceFile(j.l.env.FS, j.l.join(epochCheckpointName), j.epochs); err != nil {
			return err
		}
	}

	for _, handle := range j.files {
		if err := handle.file.Datasync(); err != nil {
			return err
		}
	}
	j.release() // early, so that these descriptors are free before more files are opened

	if j.syncTopicID {
		if err := j.l.syncPartitionMetadata(); err != nil {
			return err
		}
	}
	for _, base := range j.txnIndexes {
		if err := j.l.syncTxnIndex(base); err != nil {
			return err
		}
	}

	// One directory sync covers both the new files and the rename of the epoch checkpoint.
	if j.syncDir || j.epochs != nil {
		if err := j.l.syncDir(); err != nil {
			return err
		}
	}

	if j.syncParent {
		return j.l.env.FS.SyncDir(filepath.Dir(j.l.Dir()))
	}
	return nil
}

func (j *syncJob) release() {
	for _, h := range j.files {
		h.release()
	}
	j.files = nil
}

// syncTxnIndex syncs the transaction index of a segment, unless the segment was deleted in the
// meantime.
func (l *Log) syncTxnIndex(base int64) error { return l.syncFile(l.path(base, txnSuffix)) }

// syncPartitionMetadata makes the topic ID durable together with the first records (Kafka's
// UnifiedLog.maybeFlushMetadataFile). The file was written without a sync.
func (l *Log) syncPartitionMetadata() error {
	if l.opts.onDisk || l.recoveryPoint.Load() > 0 {
		return l.syncFile(l.join(partitionMetadataName))
	}
	return l.resyncFile(l.join(partitionMetadataName)) // an earlier process may have failed at this point
}

// lowerRecoveryPointLocked prepares for a truncation to offset. The lower recovery point must be durable before any
// data is removed; otherwise a crash would look like corruption.
func (l *Log) lowerRecoveryPointLocked(offset int64) error {
	// A copy for the journal would bring back the removed batches, so none is made until afterTruncateLocked.
	l.journalMu.Lock()
	l.noCopies = true
	l.journaled.Store(min(l.journaled.Load(), offset))
	l.journalMu.Unlock()

	if f := l.env.Truncating; f != nil {
		if err := f(l.Dir(), offset); err != nil {
			return l.failLocked("truncate the journal of", err)
		}
	}

	if offset >= l.recoveryPoint.Load() {
		return nil
	}
	// The value in memory changes first. A concurrent checkpoint could otherwise write the old one again after the callback.
	l.recoveryPoint.Store(offset)
	if f := l.env.LowerRecoveryPoint; f != nil {
		if err := f(l.Dir(), offset); err != nil {
			return l.failLocked("lower the recovery point of", err)
		}
	}
	return nil
}
