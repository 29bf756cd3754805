package replica

import (
	"errors"
	"time"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/wire"
)

// followedPartition is a partition that a fetcher copies. Only the fetcher's goroutine uses it.
type followedPartition struct {
	p    *Partition
	role *followership

	located       bool  // the end of the log is known
	offset        int64 // next offset to fetch: the end of the log
	lastEpoch     int32 // leader epoch of the last batch, -1 for none
	reportedStart int64 // log start that the leader was told last

	inSession   bool // in the leader's session
	isDue       bool // in fetcher.due
	paused      bool // in fetcher.paused
	isThrottled bool // in fetcher.throttled
	caughtUp    bool // the last response brought it up to the high watermark
	backoff     backoff

	spacePauses int // pauses that are left before the next fetch, while the disk is full

	rebuild       *rebuild // nil unless the log is being rebuilt; offset and lastEpoch then describe its replacement
	repairAfterMs int64    // monotonicMs before which a corrupt log is not rebuilt in this leader epoch
	// copiedSince is the leader's commitlog.Purges.Version when the log was last empty in this leader
	// epoch, or nil.
	copiedSince *int32
}

// handlePart processes the response for one partition: first it truncates what the leader does
// not have, then it appends, then the high watermark moves.
func (f *fetcher) handlePart(fp *followedPartition, d *wire.FetchResponsePartitionData) {
	switch {
	case d.ErrorCode == wire.OffsetOutOfRange:
		f.outOfRange(fp, d.LogStartOffset)
	case d.ErrorCode == wire.CorruptMessage && fp.rebuild != nil:
		f.handleCorruptLeader(fp)
	case d.ErrorCode != wire.None:
		f.failPart(fp, d.ErrorCode)
	case d.DivergingEpoch.EndOffset >= 0:
		f.truncate(fp, d.DivergingEpoch.Epoch, d.DivergingEpoch.EndOffset)
	default:
		f.appendFetched(fp, d)
	}
}

// appendFetched appends the leader's records and updates the high watermark and the log start.
func (f *fetcher) appendFetched(fp *followedPartition, d *wire.FetchResponsePartitionData) {
	log := fp.log()
	if log.Corrupt() && fp.rebuild == nil && f.s.monotonicMs() >= fp.repairAfterMs {
		f.startRebuild(fp, rebuild{target: fp.offset, matched: true, optional: true}, "the log has a corrupt batch")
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
		end, epoch, err := log.Replicate(fp.role.epoch, d.Records, fp.gapsAllowedFrom(d))
		switch {
		case errors.Is(err, commitlog.ErrStaleEpoch):
			return // the role has changed, and an order about it is queued
		case errors.Is(err, commitlog.ErrGap):
			f.handleGap(fp)
			return
		case err != nil:
			f.failPart(fp, fp.p.report(err))
			return
		case end == fp.offset:
			f.failPart(fp, wire.CorruptMessage) // not a whole batch
			return
		}
		fp.offset, fp.lastEpoch = end, epoch
		f.noteFilled(fp)
		f.makeDue(fp)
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
	// Retention here may have been faster than the leader's.
	if log.StartOffset() > fp.reportedStart {
		f.shorter = append(f.shorter, fp)
		if !fp.paused {
			f.makeDue(fp)
		}
	}
}

// saveStarts makes the log starts that one response moved durable before the next request
// reports them. The leader relies on it when it answers DeleteRecords, because this replica
// may lead next.
func (f *fetcher) saveStarts() {
	if len(f.shorter) == 0 {
		return
	}
	logs := make([]*commitlog.Log, len(f.shorter))
	for i, fp := range f.shorter {
		logs[i] = fp.p.log
	}
	if err := f.s.o.Logs.SaveStarts(logs); err != nil {
		for _, fp := range f.shorter {
			if !fp.paused {
				f.failPart(fp, err)
			}
		}
	}
	clear(f.shorter)
	f.shorter = f.shorter[:0]
}

// truncate cuts the log back to what it can have in common with the leader's, which has no
// batches of epoch at or beyond endOffset, and none of the epochs between that one and the
// last one here (KIP-279, KIP-595). If this log lacks that epoch too, it may take several
// rounds.
func (f *fetcher) truncate(fp *followedPartition, epoch int32, endOffset int64) {
	to := min(endOffset, fp.offset)
	if mine, end := fp.log().EndOffsetForEpoch(epoch); end != unknownOffset {
		if mine == epoch {
			to = min(to, end)
		} else {
			to = min(end, fp.offset)
		}
	}
	f.cut(fp, to, fp.log().TruncateForLeader)
}

// cut truncates the log to an offset and continues from there.
func (f *fetcher) cut(fp *followedPartition, to int64, how func(epoch int32, offset int64) (int64, int32, error)) {
	p := fp.p
	from := fp.offset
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
	lost := p.cutWatermark(end)
	if lost {
		level = f.s.log.Error
		f.s.o.ReplicaMetrics.CommittedTruncations.Inc()
	}
	level("Cut the log of a follower to what its leader has", "topic", p.topic.Name, "partition", p.number,
		"epoch", fp.role.epoch, "from", from, "to", end, "committedRecordsLost", lost)
	f.makeDue(fp)
}

// outOfRange continues at the start of the leader's log if that is beyond the end of this one:
// retention was faster. Otherwise this log, which has no epochs, is longer than the leader's
// and is truncated to the leader's end.
func (f *fetcher) outOfRange(fp *followedPartition, leaderStart int64) {
	if leaderStart > fp.offset {
		f.cut(fp, leaderStart, fp.log().RestartForLeader)
		return
	}
	end, err := f.leaderEnd(fp)
	switch {
	case err != nil:
		f.failPart(fp, err)
	case end >= fp.offset:
		f.failPart(fp, wire.OffsetOutOfRange) // it has moved in the meantime: ask again
	case end < fp.log().StartOffset():
		f.cut(fp, max(leaderStart, 0), fp.log().RestartForLeader)
	default:
		f.cut(fp, end, fp.log().TruncateForLeader)
	}
}

// leaderEnd asks the leader for the end offset of its log.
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
	answer := &resp.Topics[0].Partitions[0]
	if answer.ErrorCode != wire.None {
		return unknownOffset, answer.ErrorCode
	}
	return answer.EndOffset, nil
}

// failPart pauses a failed partition. The others continue without it.
func (f *fetcher) failPart(fp *followedPartition, err error) {
	switch {
	case !errors.Is(err, commitlog.ErrCorrupt):
	case fp.rebuild != nil:
		f.cancelRebuild(fp) // the replacement is corrupt too
	case fp.backoff.times >= quietFailures && f.rebuildUnusable(fp):
		return
	}
	f.backOff(fp, err)
}

// backOff pauses a partition after a failure, and logs one that persists.
func (f *fetcher) backOff(fp *followedPartition, err error) {
	if fp.backoff.times == quietFailures {
		f.s.log.Warn("Replicating a partition fails and is tried again", "topic", fp.p.topic.Name,
			"partition", fp.p.number, "epoch", fp.role.epoch, "broker", f.key.leader, "err", err)
	}
	fp.backoff.fail()
	f.pause(fp)
}

// pause removes a partition from the session until its backoff is over.
func (f *fetcher) pause(fp *followedPartition) {
	f.drop(fp)
	fp.paused = true
	f.paused = append(f.paused, fp)
}

// quietFailures is how often replicating a partition may fail before it is logged: during an
// election brokers disagree for a moment.
const quietFailures = 4

// resumePaused retries the partitions whose backoff is over, and returns the time until the
// next one, or 0 if none is paused.
func (f *fetcher) resumePaused() (next time.Duration) {
	rest := f.paused[:0]
	var ready []*followedPartition
	for _, fp := range f.paused {
		fp.extendSpacePause()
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
			f.locate(fp) // also notices an append that was interrupted
		}
	}
	return next
}
