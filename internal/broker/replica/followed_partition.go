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
func (f *fetcher) handlePart(fp *followedPartition, d *wire.FetchResponsePartitionData) {
	switch {
	case d.ErrorCode == wire.OffsetOutOfRange:
		f.outOfRange(fp, d)
	case d.ErrorCode == wire.OffsetMovedToTieredStorage:
		f.skipRemote(fp, d.LogStartOffset, d.LocalLogStartOffset)
	case d.ErrorCode == wire.CorruptMessage && fp.state.hasReplacement():
		f.handleCorruptLeader(fp)
	case d.ErrorCode != wire.None:
		f.failPart(fp, d.ErrorCode)
	case d.DivergingEpoch.EndOffset >= 0:
		f.diverged(fp, d)
	case !f.skipUploaded(fp, d):
		fp.download = nil
		f.fire(fp, eventAccepted)
		if fp.state.hasReplacement() {
			f.continueRebuild(fp, d)
		} else {
			f.replicate(fp, d)
		}
		fp.p.ResumeRecovery() // a failed recovery has no timer of its own
	}
}

// replicate appends the leader's records to the replica's log, and updates its high watermark and log start offset.
func (f *fetcher) replicate(fp *followedPartition, d *wire.FetchResponsePartitionData) {
	p := fp.p
	if p.wantsRepair() {
		if f.planRebuild(fp, eventLogDamaged, rebuild{matched: true, reason: "the log has corrupt or missing records"}) {
			return
		}
		if fp.state == stateDiskFull {
			p.reportRebuildBlocked(ErrDiskFull) // no rebuild is planned in this state
		}
	}

	// A full disk still takes transaction markers. If there are none, the partition is paused, but only after the rest of this function
	// has taken the high watermark and the log start offset from the response, and has reset the backoff.
	if len(d.Records) > 0 && !p.admit(len(d.Records)) {
		d.Records = leadingMarkers(d.Records)
		if len(d.Records) == 0 {
			defer f.pauseForSpace(fp)
		}
	}

	if !f.appendFetched(fp, d) {
		return
	}
	p.followWatermark(fp.role, d.HighWatermark, fp.offset)
	if d.LogStartOffset > p.log.StartOffset() {
		start := min(d.LogStartOffset, p.HighWatermark())
		if err := p.log.AdvanceStartOffset(start); err != nil {
			f.failPart(fp, p.report(err))
			return
		}
	}

	// Local retention may also have advanced the start offset beyond the leader's.
	if p.log.StartOffset() > fp.reportedStart {
		f.startAdvanced = append(f.startAdvanced, fp)
		f.markDue(fp)
	}
}

// appendFetched appends the records of a response, if it has any. It returns false if that has failed.
func (f *fetcher) appendFetched(fp *followedPartition, d *wire.FetchResponsePartitionData) (ok bool) {
	if len(d.Records) > 0 {
		end, epoch, err := fp.log().ReplicatePurgedTo(fp.role.epoch, d.Records, fp.gapsAllowedFrom(d), d.PurgedEndOffset)
		switch {
		case errors.Is(err, commitlog.ErrStaleEpoch):
			return false // the role has changed, and a command for the new role is queued
		case errors.Is(err, commitlog.ErrGap):
			f.handleGap(fp, d)
			return false
		case err != nil:
			f.failPart(fp, fp.p.report(err))
			return false
		case end == fp.offset:
			f.failPart(fp, wire.CorruptMessage) // the response contained no complete batch
			return false
		}
		fp.offset, fp.lastEpoch = end, epoch
		f.markUnsynced(fp)
		f.markDue(fp)
	}

	fp.backoff.reset()
	f.recordThrottled(fp, len(d.Records), d.HighWatermark)
	return true
}

// saveStartOffsets persists the log start offsets advanced by a response before the next request reports them. The leader
// relies on this to complete DeleteRecords, because this replica may become the next leader.
func (f *fetcher) saveStartOffsets() {
	if len(f.startAdvanced) == 0 {
		return
	}

	logs := make([]*commitlog.Log, len(f.startAdvanced))
	for i, fp := range f.startAdvanced {
		logs[i] = fp.p.log
	}
	if err := f.s.o.Logs.SaveStartOffsets(logs); err != nil {
		for _, fp := range f.startAdvanced {
			if fp.queue != queuePaused {
				f.failPart(fp, err)
			}
		}
	}

	clear(f.startAdvanced)
	f.startAdvanced = f.startAdvanced[:0]
}

// failPart pauses a failed partition, or has it rebuilt if its log keeps failing as corrupt. The other partitions are unaffected.
func (f *fetcher) failPart(fp *followedPartition, err error) {
	switch {
	case !errors.Is(err, commitlog.ErrCorrupt):
	case fp.state.hasReplacement():
		f.deferRebuild(fp, err) // the replacement is corrupt too
		return
	case fp.backoff.attempts >= quietFailures && f.rebuildUnusable(fp):
		return
	}
	f.backOff(fp, err)
}

// backOff pauses a partition after a failure, and logs the failure if it persists.
func (f *fetcher) backOff(fp *followedPartition, err error) {
	r := fp.p.remote.Load()
	starting := r != nil && r.restored && errors.Is(err, ErrNotLeader) // the leader is waiting for the store
	if !starting {
		f.warnIfLasting(fp, err)
	}

	if fp.backoff.attempts >= quietFailures {
		f.stallRebuild(fp, err)
	}
	fp.backoff.fail()
	f.pause(fp)
}

// quietPeriod is how long a partition may fail without a warning. Brokers disagree about a large topic while they create or delete it.
const quietPeriod = 10 * time.Second

// warnIfLasting logs a series of failures once it has lasted for quietPeriod. The same message covers all partitions for which the leader
// keeps returning the same error.
func (f *fetcher) warnIfLasting(fp *followedPartition, err error) {
	b := &fp.backoff
	if b.since.IsZero() {
		b.since = time.Now()
	}
	b.code, _ = errors.AsType[wire.ErrorCode](err) // wire.None if the failure is local
	if b.warned || time.Since(b.since) < quietPeriod {
		return
	}

	b.warned = true
	names := []string{fp.p.id().String()}
	if b.code != wire.None {
		for _, other := range f.parts {
			if o := &other.backoff; o.code == b.code && o.attempts >= quietFailures && !o.warned {
				o.warned = true
				names = append(names, other.p.id().String())
			}
		}
	}

	slices.Sort(names)
	f.s.log.Warn("Failed to replicate partitions; retrying", "count", len(names), "partitions", firstOf(names), "broker", f.key.leader,
		"err", err)
}

// pause removes a partition from the session until its backoff expires.
func (f *fetcher) pause(fp *followedPartition) {
	f.drop(fp)
	fp.queue = queuePaused
	f.paused = append(f.paused, fp)
}

// quietFailures is the number of consecutive failures of a partition that have no consequences, because brokers briefly
// disagree about leadership during an election.
const quietFailures = 4

// resumePaused resumes the partitions whose backoff has expired. It returns the time until the next backoff expires, or
// 0 if no partition is paused.
func (f *fetcher) resumePaused() (next time.Duration) {
	rest := f.paused[:0]
	var ready []*followedPartition
	for _, fp := range f.paused {
		// A partition stays paused for as long as it has a background job.
		if fp.downloading() || fp.p.emptying.Load() > 0 {
			fp.backoff.delay(jobPoll)
		}
		if fp.backoff.left() > 0 {
			rest = append(rest, fp)
			continue
		}
		fp.queue = queueNone
		ready = append(ready, fp)
	}
	clear(f.paused[len(rest):])
	f.paused = rest

	for _, fp := range ready {
		if fp.p.follow.Load() == fp.role {
			f.locate(fp) // also picks up a partially completed append
		}
	}

	for _, fp := range f.paused { // including those that locate has paused again
		if left := max(fp.backoff.left(), time.Nanosecond); next == 0 || left < next {
			next = left
		}
	}
	return next
}
