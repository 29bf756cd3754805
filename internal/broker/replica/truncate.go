package replica

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// diverged truncates the log to the longest prefix that it may share with the leader. The leader's log has no batches of the
// diverging epoch at or beyond its end offset, and no epochs between that one and this log's last epoch (KIP-279, KIP-595). If this
// log does not contain that epoch either, several rounds may be needed.
func (f *fetcher) diverged(fp *followedPartition, d *wire.FetchResponsePartitionData) {
	if fp.lastEpoch < 0 {
		f.restartLog(fp, leaderStart(d)) // the leader cannot compare this empty log, which does not mean that it lacks anything
		return
	}

	// The logs can match only as far as the epoch extends in both. If this log lacks the leader's epoch, it is cut at the end of its next
	// lower one, which the next fetch reports. Every round removes at least one offset.
	to := min(d.DivergingEpoch.EndOffset, fp.offset-1)
	if epoch, end := fp.log().EndOffsetForEpoch(d.DivergingEpoch.Epoch); end != unknownOffset {
		if epoch == d.DivergingEpoch.Epoch {
			to = min(to, end)
		} else {
			to = min(end, fp.offset-1)
		}
	}

	f.truncate(fp, to, d)
}

// outOfRange handles OFFSET_OUT_OF_RANGE. If retention has moved the leader's log start offset beyond this log's end,
// the log restarts at that offset. Otherwise this log has no epochs and is longer than the leader's, so it is truncated
// to the leader's end offset. A corrupt log may also end with an epoch that the leader has not reached; it is rebuilt.
func (f *fetcher) outOfRange(fp *followedPartition, d *wire.FetchResponsePartitionData) {
	if fp.lastEpoch > fp.role.epoch && fp.log().Corrupt() {
		f.failPart(fp, fmt.Errorf("%w: it ends with the future leader epoch %d", commitlog.ErrCorrupt, fp.lastEpoch))
		return
	}

	if d.LogStartOffset > fp.offset {
		f.skipToLeader(fp, leaderStart(d))
		return
	}

	end, err := f.leaderEnd(fp)
	switch {
	case err != nil:
		f.failPart(fp, err)
	case end >= fp.offset:
		f.failPart(fp, wire.OffsetOutOfRange) // the leader's log has grown since, so retry
	default:
		f.truncate(fp, end, d)
	}
}

// skipToLeader empties a log that ends before the leader's begins.
func (f *fetcher) skipToLeader(fp *followedPartition, start commitlog.LogStart) {
	if fp.state != stateReplicating {
		f.restartLog(fp, start)
		return
	}
	log, p := fp.log(), fp.p
	epoch, from := fp.role.epoch, fp.offset
	f.emptyInBackground(fp, func() error {
		skipped, err := log.SkipToLeader(epoch, start)
		if skipped {
			f.s.log.Info("Truncated follower log to match the leader", "topic", p.topic.Name, "partition", p.number,
				"epoch", epoch, "from", from, "to", start.Offset, "committedRecordsLost", false)
		}
		return err
	})
}

// emptyInBackground pauses the partition while empty runs outside the fetcher, so that the fetcher's other partitions do not wait
// for the disk. The partition then resumes at the new end of its log. Its role may have changed by the time that empty runs, so empty
// must check under the log's lock that the log is still behind.
func (f *fetcher) emptyInBackground(fp *followedPartition, empty func() error) {
	p := fp.p
	p.emptying.Add(1)
	f.s.truncations.run(p, func() {
		defer p.emptying.Add(-1)
		if sched.Closed(f.s.stop) {
			return
		}
		if err := empty(); err != nil && !errors.Is(err, commitlog.ErrStaleEpoch) {
			fp.emptyErr.Store(new(p.report(err)))
		}
	})
	fp.backoff.delay(jobPoll)
	f.pause(fp)
}

// awaitEmptied pauses a partition whose job of emptyInBackground is pending or has failed. Reading the log's position would block the
// fetcher while the job runs, even if another fetcher has started it.
func (f *fetcher) awaitEmptied(fp *followedPartition) (paused bool) {
	if fp.p.emptying.Load() > 0 {
		fp.backoff.delay(jobPoll)
		f.pause(fp)
		return true
	}
	err := fp.emptyErr.Swap(nil)
	if err != nil {
		f.failPart(fp, *err)
	}
	return err != nil
}

// leaderStart returns the start of the leader's log, from a response that rejects the follower's position.
func leaderStart(d *wire.FetchResponsePartitionData) commitlog.LogStart {
	return commitlog.LogStart{Offset: max(d.LogStartOffset, 0), Epoch: d.LogStartEpoch}
}

// truncate removes the records from offset to on, which the leader does not have.
func (f *fetcher) truncate(fp *followedPartition, to int64, d *wire.FetchResponsePartitionData) {
	if !fp.state.hasReplacement() && to < fp.p.HighWatermark() {
		if err := f.protectCommitted(fp, to); err != nil {
			f.backOff(fp, err)
			return
		}
	}

	if to < fp.log().StartOffset() {
		// The deleted records are from another history too, and no epochs are left to tell where that began. Any start offset above
		// the leader's could hide its records once this replica is elected.
		f.restartLog(fp, leaderStart(d))
		return
	}

	f.rewind(fp, func() (int64, int32, error) { return fp.log().TruncateForLeader(fp.role.epoch, to) })
}

// restartLog empties the log, and resumes fetching from start.
func (f *fetcher) restartLog(fp *followedPartition, start commitlog.LogStart) {
	f.rewind(fp, func() (int64, int32, error) { return fp.log().RestartForLeader(fp.role.epoch, start) })
}

// rewind calls cut, which truncates the log and returns its new position, and resumes fetching from there.
func (f *fetcher) rewind(fp *followedPartition, cut func() (end int64, lastEpoch int32, err error)) {
	p, from := fp.p, fp.offset
	hadRecords := fp.log().StartOffset() < from
	end, epoch, err := cut()
	switch {
	case errors.Is(err, commitlog.ErrStaleEpoch):
		return // the role has changed, and a command for the new role is queued
	case err != nil:
		f.failPart(fp, p.report(err))
		return
	}

	fp.offset, fp.lastEpoch = end, epoch
	if fp.state.hasReplacement() {
		f.restart(fp)
		return
	}

	level := f.s.log.Info
	lost := p.lowerWatermark(end) && hadRecords
	if lost {
		level = f.s.log.Error
		f.s.o.ReplicaMetrics.CommittedTruncations.Inc()
	}
	level("Truncated follower log to match the leader", "topic", p.topic.Name, "partition", p.number,
		"epoch", fp.role.epoch, "from", from, "to", end, "committedRecordsLost", lost)
	f.markDue(fp)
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
