package replica

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// followedPartition is a fetcher's state for one partition. It is owned by the fetcher's goroutine.
type followedPartition struct {
	p     *Partition
	role  *followerRole
	state followerState

	// The position of the log that is appended to, which is the replacement during a rebuild.
	offset    int64 // next offset to fetch, which is the log end offset
	lastEpoch int32 // see commitlog.Log.LastEpoch
	// copiedSince is the leader's commitlog.PurgeState.Version at the last time the log was empty in this leader epoch, or nil.
	copiedSince *int32

	disputeEndMs int64    // the monotonicMs at which stateDisputing ends
	rebuild      *rebuild // valid while a replacement log exists or is awaited

	fetchSchedule
}

// fetchSchedule determines when a partition is fetched. It has no bearing on what is done with the response.
type fetchSchedule struct {
	queue         fetchQueue
	inSession     bool  // in the leader's session
	reportedStart int64 // log start offset last reported to the leader
	caughtUp      bool  // the last response brought the log up to the leader's high watermark, so it is not throttled
	awaitsSync    bool  // keeps the partition paused until its log is durable; see pauseUnsynced
	backoff       backoff
	download      *stateDownload        // keeps the partition paused until it is done; nil if there is none
	emptyErr      atomic.Pointer[error] // why the last job of emptyInBackground failed, until the fetcher has seen it
}

// fetchQueue names the fetcher's list that a partition is in.
type fetchQueue uint8

const (
	queueNone fetchQueue = iota // the leader knows the partition's position, or it is not being fetched
	queueDue
	queueThrottled
	queuePaused
)

// log returns the log that fetched batches are appended to.
func (fp *followedPartition) log() *commitlog.Log {
	if fp.state.hasReplacement() {
		return fp.rebuild.log
	}
	return fp.p.log
}

// condition returns the ReplicaCondition of the next fetch.
func (fp *followedPartition) condition() (flags int8) {
	if fp.state.hasReplacement() {
		return wire.ReplicaRebuilding
	}
	if fp.p.needsRebuild() {
		flags |= wire.ReplicaCorrupt
	}
	if fp.state == stateDiskFull {
		flags |= wire.ReplicaDiskFull
	}
	return flags
}

// handlePart processes the response for one partition. A follower first truncates any diverging records, then appends,
// and then advances its high watermark.
func (f *fetcher) handlePart(followed *followedPartition, data *wire.FetchResponsePartitionData) {
	switch {
	case data.ErrorCode == wire.OffsetOutOfRange:
		f.outOfRange(followed, data)
	case data.ErrorCode == wire.OffsetMovedToTieredStorage:
		f.skipRemote(followed, data.LogStartOffset, data.LocalLogStartOffset)
	case data.ErrorCode == wire.CorruptMessage && followed.state.hasReplacement():
		f.handleCorruptLeader(followed)
	case data.ErrorCode != wire.None:
		f.failPart(followed, data.ErrorCode)
	case data.DivergingEpoch.EndOffset >= 0:
		f.diverged(followed, data)
	default:
		if f.skipUploaded(followed, data) {
			return
		}

		followed.download = nil
		f.fire(followed, eventAccepted)
		if followed.state.hasReplacement() {
			f.continueRebuild(followed, data)
		} else {
			f.replicate(followed, data)
		}
		followed.p.ResumeRecovery() // a failed recovery has no timer of its own
	}
}

// replicate appends the leader's records to the replica's log, and updates its high watermark and log start offset.
func (f *fetcher) replicate(followed *followedPartition, data *wire.FetchResponsePartitionData) {
	p := followed.p
	if p.wantsRepair() {
		if f.planRebuild(followed, eventLogDamaged, rebuild{matched: true, reason: "the log has corrupt or missing records"}) {
			return
		}
		if followed.state == stateDiskFull {
			p.reportRebuildBlocked(ErrDiskFull) // no rebuild is planned in this state
		}
	}

	// A full disk still takes the transaction markers at the start of the response. If there are none, the partition is paused, but only
	// after the rest of this function has taken the high watermark and the log start offset from the response, and has reset the backoff.
	if len(data.Records) > 0 && !p.admit(len(data.Records)) {
		data.Records = leadingMarkers(data.Records)
		if len(data.Records) == 0 {
			defer f.pauseForSpace(followed)
		}
	}

	if !f.appendFetched(followed, data) {
		return
	}
	p.followWatermark(followed.role, data.HighWatermark, followed.offset)
	if data.LogStartOffset > p.log.StartOffset() {
		start := min(data.LogStartOffset, p.HighWatermark())
		if err := p.log.AdvanceStartOffset(start); err != nil {
			f.failPart(followed, p.report(err))
			return
		}
	}

	// Local retention may also have advanced the start offset beyond the leader's.
	if p.log.StartOffset() > followed.reportedStart {
		f.startAdvanced = append(f.startAdvanced, followed)
		f.markDue(followed)
	}
}

// appendFetched appends the records of a response, if it has any. It returns false if that has failed.
func (f *fetcher) appendFetched(followed *followedPartition, data *wire.FetchResponsePartitionData) (ok bool) {
	if len(data.Records) > 0 {
		gapsFrom := followed.gapsAllowedFrom(data)
		end, epoch, err := followed.log().ReplicatePurgedTo(followed.role.epoch, data.Records, gapsFrom, data.PurgedEndOffset)
		switch {
		case errors.Is(err, commitlog.ErrStaleEpoch):
			return false // the role has changed, and a command for the new role is queued
		case errors.Is(err, commitlog.ErrGap):
			f.handleGap(followed, data)
			return false
		case err != nil:
			f.failPart(followed, followed.p.report(err))
			return false
		case end == followed.offset:
			f.failPart(followed, wire.CorruptMessage) // the response contained no complete batch
			return false
		}
		followed.offset, followed.lastEpoch = end, epoch
		f.markUnsynced(followed)
		f.markDue(followed)
	}

	followed.backoff.reset()
	f.recordThrottled(followed, len(data.Records), data.HighWatermark)
	return true
}

// saveStartOffsets persists the log start offsets advanced by a response before the next request reports them. The leader
// relies on this to complete DeleteRecords, because this replica may become the next leader.
func (f *fetcher) saveStartOffsets() {
	if len(f.startAdvanced) == 0 {
		return
	}

	logs := make([]*commitlog.Log, len(f.startAdvanced))
	for i, followed := range f.startAdvanced {
		logs[i] = followed.p.log
	}
	if err := f.set.opts.Logs.SaveStartOffsets(logs); err != nil {
		for _, followed := range f.startAdvanced {
			if followed.queue != queuePaused {
				f.failPart(followed, err)
			}
		}
	}

	clear(f.startAdvanced)
	f.startAdvanced = f.startAdvanced[:0]
}

// failPart pauses a failed partition, or has it rebuilt if its log keeps failing as corrupt. The other partitions are unaffected.
func (f *fetcher) failPart(followed *followedPartition, err error) {
	if errors.Is(err, commitlog.ErrCorrupt) {
		if followed.state.hasReplacement() {
			f.deferRebuild(followed, err) // the replacement is corrupt too
			return
		}
		if followed.backoff.attempts >= quietFailures && f.rebuildUnusable(followed) {
			return
		}
	}
	f.backOff(followed, err)
}

// backOff pauses a partition after a failure, and logs the failure if it persists.
func (f *fetcher) backOff(followed *followedPartition, err error) {
	remote := followed.p.remote.Load()
	starting := remote != nil && remote.restored && errors.Is(err, ErrNotLeader) // the leader is waiting for the store
	if !starting {
		f.warnIfLasting(followed, err)
	}

	if followed.backoff.attempts >= quietFailures {
		f.stallRebuild(followed, err)
	}
	followed.backoff.fail()
	f.pause(followed)
}

// quietPeriod is how long a partition may fail without a warning. Brokers disagree about a large topic while they create or delete it.
const quietPeriod = 10 * time.Second

// warnIfLasting logs a series of failures once it has lasted for quietPeriod. The same message covers all partitions for which the leader
// keeps returning the same error.
func (f *fetcher) warnIfLasting(followed *followedPartition, err error) {
	failures := &followed.backoff
	if failures.since.IsZero() {
		failures.since = time.Now()
	}
	failures.code, _ = errors.AsType[wire.ErrorCode](err) // wire.None if err has no error code
	if failures.warned || time.Since(failures.since) < quietPeriod {
		return
	}

	failures.warned = true
	names := []string{followed.p.id().String()}
	if failures.code != wire.None {
		for _, other := range f.parts {
			if theirs := &other.backoff; theirs.code == failures.code && theirs.attempts >= quietFailures && !theirs.warned {
				theirs.warned = true
				names = append(names, other.p.id().String())
			}
		}
	}

	slices.Sort(names)
	f.set.log.Warn("Failed to replicate partitions; retrying", "count", len(names), "partitions", joinFirstNames(names),
		"broker", f.key.leader, "err", err)
}

// pause removes a partition from the session until its backoff expires.
func (f *fetcher) pause(followed *followedPartition) {
	f.drop(followed)
	followed.queue = queuePaused
	f.paused = append(f.paused, followed)
}

// quietFailures is the number of consecutive failures of a partition that have no consequences, because brokers briefly
// disagree about leadership during an election.
const quietFailures = 4

// resumePaused resumes the partitions whose backoff has expired. It returns the time until the next backoff expires, or
// 0 if no partition is paused.
func (f *fetcher) resumePaused() (next time.Duration) {
	stillPaused := f.paused[:0]
	var ready []*followedPartition
	for _, followed := range f.paused {
		// A partition stays paused for as long as it has a background job.
		if followed.downloading() || followed.p.emptying.Load() > 0 {
			followed.backoff.delay(jobPoll)
		}
		if followed.awaitsSync = followed.awaitsSync && followed.hasUnsynced(); followed.awaitsSync {
			followed.backoff.delay(syncPoll)
		}
		if followed.backoff.left() > 0 {
			stillPaused = append(stillPaused, followed)
			continue
		}
		followed.queue = queueNone
		ready = append(ready, followed)
	}
	clear(f.paused[len(stillPaused):])
	f.paused = stillPaused

	for _, followed := range ready {
		if followed.p.follow.Load() == followed.role {
			f.positionAtLogEnd(followed) // also picks up a partially completed append
		}
	}

	for _, followed := range f.paused { // including those that positionAtLogEnd has paused again
		if left := max(followed.backoff.left(), time.Nanosecond); next == 0 || left < next {
			next = left
		}
	}
	return next
}
