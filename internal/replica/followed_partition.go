package replica

import (
	"errors"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/wire"
)

// followedPartition is a fetcher's state for one partition. It is owned by the fetcher's goroutine.
type followedPartition struct {
	p    *Partition
	role *followerState

	located       bool  // the end of the log is known
	offset        int64 // next offset to fetch, which is the log end offset
	lastEpoch     int32 // leader epoch of the last batch, -1 for none
	reportedStart int64 // log start offset last reported to the leader

	inSession   bool // in the leader's session
	isDue       bool // in fetcher.due
	paused      bool // in fetcher.paused
	isThrottled bool // in fetcher.throttled
	caughtUp    bool // the last response brought the log up to the leader's high watermark
	backoff     backoff

	spacePauses int  // remaining disk-full pauses before the next fetch
	full        bool // in fetcher.full

	disputed   *followerState // the role in which a truncation was first delayed, at disputedMs
	disputedMs int64

	rebuild       *rebuild // nil unless the log is being rebuilt; offset and lastEpoch then describe its replacement
	repairAfterMs int64    // monotonicMs before which a corrupt log is not rebuilt in this leader epoch
	// copiedSince is the leader's commitlog.PurgeState.Version at the last time the log was empty in this leader epoch, or
	// nil.
	copiedSince *int32

	download *stateDownload // nil unless the log is about to skip the records in the remote log
	start    *stateDownload // nil unless awaitRestored is waiting; only its done field is used
}

// handlePart processes the response for one partition. A follower first truncates any diverging records, then appends,
// and then advances its high watermark.
func (f *fetcher) handlePart(fp *followedPartition, d *wire.FetchResponsePartitionData) {
	switch {
	case d.ErrorCode == wire.OffsetOutOfRange:
		f.outOfRange(fp, d.LogStartOffset)
	case d.ErrorCode == wire.OffsetMovedToTieredStorage:
		f.skipRemote(fp, d)
	case d.ErrorCode == wire.CorruptMessage && fp.rebuild != nil:
		f.handleCorruptLeader(fp)
	case d.ErrorCode != wire.None:
		f.failPart(fp, d.ErrorCode)
	case d.DivergingEpoch.EndOffset >= 0:
		f.truncate(fp, d.DivergingEpoch.Epoch, d.DivergingEpoch.EndOffset)
	case !f.skipUploaded(fp, d):
		fp.download = nil
		f.appendFetched(fp, d)
		fp.p.ResumeRecovery()
	}
}

// appendFetched appends the leader's records and updates the high watermark and the log start.
func (f *fetcher) appendFetched(fp *followedPartition, d *wire.FetchResponsePartitionData) {
	log := fp.log()
	if (fp.p.needsRebuild() || log.LossAccepted()) && fp.rebuild == nil && f.s.monotonicMs() >= fp.repairAfterMs {
		f.startRebuild(fp, rebuild{target: fp.offset, matched: true, optional: true}, "the log has corrupt or missing records")
		return
	}
	if len(d.Records) > 0 && !fp.admit(len(d.Records)) {
		if fp.rebuild != nil && fp.rebuild.log.Size() > 0 {
			f.postponeRebuild(fp)
			return
		}
		if d.Records = leadingMarkers(d.Records); len(d.Records) == 0 {
			defer f.pauseForSpace(fp)
		}
	}
	if len(d.Records) > 0 {
		end, epoch, err := log.ReplicatePurgedTo(fp.role.epoch, d.Records, fp.gapsAllowedFrom(d), fp.p.leaderPurgedTo(d))
		switch {
		case errors.Is(err, commitlog.ErrStaleEpoch):
			return // the role has changed, and a command for the new role is queued
		case errors.Is(err, commitlog.ErrGap):
			f.handleGap(fp)
			return
		case err != nil:
			f.failPart(fp, fp.p.report(err))
			return
		case end == fp.offset:
			f.failPart(fp, wire.CorruptMessage) // the response contained no complete batch
			return
		}
		fp.offset, fp.lastEpoch = end, epoch
		f.markUnsynced(fp)
		f.markDue(fp)
	}
	fp.backoff.reset()
	f.recordThrottled(fp, len(d.Records), d.HighWatermark)
	if fp.rebuild != nil {
		f.continueRebuild(fp, d)
		return
	}
	fp.p.followWatermark(fp.role, d.HighWatermark, fp.offset)
	if fp.offset >= d.HighWatermark {
		fp.p.releaseSalvaged()
	}
	if d.LogStartOffset > log.StartOffset() {
		start := min(d.LogStartOffset, fp.p.HighWatermark())
		if err := log.AdvanceStartOffset(start); err != nil {
			f.failPart(fp, fp.p.report(err))
			return
		}
	}
	// Local retention may also have advanced the start offset beyond the leader's.
	if log.StartOffset() > fp.reportedStart {
		f.startAdvanced = append(f.startAdvanced, fp)
		if !fp.paused {
			f.markDue(fp)
		}
	}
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
			if !fp.paused {
				f.failPart(fp, err)
			}
		}
	}
	clear(f.startAdvanced)
	f.startAdvanced = f.startAdvanced[:0]
}

// truncate truncates the log to the longest prefix that it may share with the leader. The leader's log has no batches
// of epoch at or beyond endOffset, and no epochs between that one and this log's last epoch (KIP-279, KIP-595). If this
// log does not contain epoch either, several rounds may be needed.
func (f *fetcher) truncate(fp *followedPartition, epoch int32, endOffset int64) {
	to := min(endOffset, fp.offset)
	if localEpoch, end := fp.log().EndOffsetForEpoch(epoch); end != unknownOffset {
		if localEpoch == epoch {
			to = min(to, end)
		} else {
			to = min(end, fp.offset)
		}
	}
	f.truncateTo(fp, to, fp.log().TruncateForLeader)
}

// empty reports whether the replica has no records, either locally or in remote storage.
func (fp *followedPartition) empty() bool { return fp.p.log.StartOffset() >= fp.offset }

// truncateTo truncates the log to offset to and resumes fetching from there.
func (f *fetcher) truncateTo(fp *followedPartition, to int64, how func(epoch int32, offset int64) (int64, int32, error)) {
	p := fp.p
	from := fp.offset
	empty := fp.empty()
	if fp.rebuild == nil && to < from {
		if err := f.protectTail(fp, to); err != nil {
			f.backOff(fp, err)
			return
		}
	}
	end, epoch, err := how(fp.role.epoch, to)
	switch {
	case errors.Is(err, commitlog.ErrStaleEpoch):
		return
	case err != nil:
		f.failPart(fp, p.report(err))
		return
	}
	fp.offset, fp.lastEpoch = end, epoch
	if fp.rebuild != nil {
		f.restart(fp)
		return
	}
	level := f.s.log.Info
	lost := p.lowerWatermark(end) && !empty
	if lost {
		level = f.s.log.Error
		f.s.o.ReplicaMetrics.CommittedTruncations.Inc()
	}
	level("Truncated follower log to match the leader", "topic", p.topic.Name, "partition", p.number,
		"epoch", fp.role.epoch, "from", from, "to", end, "committedRecordsLost", lost)
	f.markDue(fp)
}

// outOfRange handles OFFSET_OUT_OF_RANGE. If retention has moved the leader's log start offset beyond this log's end,
// the log restarts at that offset. Otherwise this log has no epochs and is longer than the leader's, so it is truncated
// to the leader's end offset. A corrupt log may also end with an epoch that the leader has not reached; it is rebuilt.
func (f *fetcher) outOfRange(fp *followedPartition, leaderStart int64) {
	if fp.lastEpoch > fp.role.epoch && fp.log().Corrupt() {
		f.failPart(fp, fmt.Errorf("%w: it ends with the future leader epoch %d", commitlog.ErrCorrupt, fp.lastEpoch))
		return
	}
	if leaderStart > fp.offset {
		f.truncateTo(fp, leaderStart, fp.log().RestartForLeader)
		return
	}
	end, err := f.leaderEnd(fp)
	switch {
	case err != nil:
		f.failPart(fp, err)
	case end >= fp.offset:
		f.failPart(fp, wire.OffsetOutOfRange) // the leader's log has grown since, so retry
	case end < fp.log().StartOffset():
		f.truncateTo(fp, max(leaderStart, 0), fp.log().RestartForLeader)
	default:
		f.truncateTo(fp, end, fp.log().TruncateForLeader)
	}
}

// leaderEnd requests the leader's log end offset.
func (f *fetcher) leaderEnd(fp *followedPartition) (int64, error) {
	var req wire.OffsetForLeaderEpochRequest
	var resp wire.OffsetForLeaderEpochResponse
	req.SetDefaults()
	req.ReplicaId = f.s.o.BrokerID
	part := wire.OffsetForLeaderEpochRequestOffsetForLeaderPartition{
		Partition: fp.p.number, CurrentLeaderEpoch: fp.role.epoch, LeaderEpoch: fp.role.epoch}
	req.Topics = []wire.OffsetForLeaderEpochRequestOffsetForLeaderTopic{{Topic: fp.p.topic.Name,
		Partitions: []wire.OffsetForLeaderEpochRequestOffsetForLeaderPartition{part}}}
	if err := f.conn.OffsetForLeaderEpoch(&req, &resp); err != nil {
		return unknownOffset, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return unknownOffset, wire.UnknownTopicOrPartition
	}
	result := &resp.Topics[0].Partitions[0]
	if result.ErrorCode != wire.None {
		return unknownOffset, result.ErrorCode
	}
	return result.EndOffset, nil
}

// failPart pauses a failed partition. The other partitions are unaffected.
func (f *fetcher) failPart(fp *followedPartition, err error) {
	switch {
	case !errors.Is(err, commitlog.ErrCorrupt):
	case fp.rebuild != nil:
		f.cancelRebuild(fp) // the replacement is corrupt too
	case fp.backoff.attempts >= quietFailures && f.rebuildUnusable(fp):
		return
	}
	f.backOff(fp, err)
}

// backOff pauses a partition after a failure, and logs the failure if it persists.
func (f *fetcher) backOff(fp *followedPartition, err error) {
	r := fp.p.remote.Load()
	starting := r != nil && r.restored && errors.Is(err, ErrNotLeader) // the leader is waiting for the store
	if fp.backoff.attempts == quietFailures && !starting {
		f.s.log.Warn("Failed to replicate partition; retrying", "topic", fp.p.topic.Name,
			"partition", fp.p.number, "epoch", fp.role.epoch, "broker", f.key.leader, "err", err)
	}
	fp.backoff.fail()
	f.pause(fp)
}

// pause removes a partition from the session until its backoff expires.
func (f *fetcher) pause(fp *followedPartition) {
	f.drop(fp)
	fp.paused = true
	f.paused = append(f.paused, fp)
}

// quietFailures is the number of consecutive failures of a partition that are not logged, because brokers briefly
// disagree about leadership during an election.
const quietFailures = 4

// resumePaused resumes the partitions whose backoff has expired. It returns the time until the next backoff expires, or
// 0 if no partition is paused.
func (f *fetcher) resumePaused() (next time.Duration) {
	rest := f.paused[:0]
	var ready []*followedPartition
	for _, fp := range f.paused {
		fp.extendSpacePause()
		if fp.downloading() {
			fp.backoff.delay(downloadPoll)
		}
		if left := fp.backoff.left(); left > 0 {
			rest = append(rest, fp)
			if next == 0 || left < next {
				next = left
			}
			continue
		}
		fp.paused = false
		ready = append(ready, fp)
	}
	clear(f.paused[len(rest):])
	f.paused = rest
	for _, fp := range ready {
		if fp.p.follow.Load() == fp.role {
			f.locate(fp) // also picks up a partially completed append
		}
	}
	return next
}
