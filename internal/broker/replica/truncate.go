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
func (f *fetcher) diverged(followed *followedPartition, data *wire.FetchResponsePartitionData) {
	if followed.lastEpoch < 0 {
		f.restartLog(followed, leaderStart(data)) // the leader cannot compare this empty log, which does not mean that it lacks anything
		return
	}

	// The logs can match only as far as the epoch extends in both. If this log lacks the leader's epoch, it is cut at the end of its next
	// lower one, which the next fetch reports. Every round removes at least one offset.
	to := min(data.DivergingEpoch.EndOffset, followed.offset-1)
	if epoch, end := followed.log().EndOffsetForEpoch(data.DivergingEpoch.Epoch); end != unknownOffset {
		if epoch == data.DivergingEpoch.Epoch {
			to = min(to, end)
		} else {
			to = min(end, followed.offset-1)
		}
	}

	f.truncate(followed, to, data)
}

// outOfRange handles OFFSET_OUT_OF_RANGE. If retention has moved the leader's log start offset beyond this log's end,
// the log restarts at that offset. Otherwise this log has no epochs and is longer than the leader's, so it is truncated
// to the leader's end offset. A corrupt log may also end with an epoch that the leader has not reached; it is rebuilt.
func (f *fetcher) outOfRange(followed *followedPartition, data *wire.FetchResponsePartitionData) {
	if followed.lastEpoch > followed.role.epoch && followed.log().Corrupt() {
		f.failPart(followed, fmt.Errorf("%w: it ends with the future leader epoch %d", commitlog.ErrCorrupt, followed.lastEpoch))
		return
	}

	if data.LogStartOffset > followed.offset {
		f.skipToLeader(followed, leaderStart(data))
		return
	}

	end, err := f.leaderEnd(followed)
	switch {
	case err != nil:
		f.failPart(followed, err)
	case end >= followed.offset:
		f.failPart(followed, wire.OffsetOutOfRange) // the leader's log has grown since, so retry
	default:
		f.truncate(followed, end, data)
	}
}

// skipToLeader empties a log that ends before the leader's begins.
func (f *fetcher) skipToLeader(followed *followedPartition, start commitlog.LogStart) {
	if followed.state != stateReplicating {
		f.restartLog(followed, start)
		return
	}
	log, p := followed.log(), followed.p
	epoch, from := followed.role.epoch, followed.offset
	f.emptyInBackground(followed, func() error {
		skipped, err := log.SkipToLeader(epoch, start)
		if skipped {
			f.set.log.Info("Truncated follower log to match the leader", "topic", p.topic.Name, "partition", p.number,
				"epoch", epoch, "from", from, "to", start.Offset, "committedRecordsLost", false)
		}
		return err
	})
}

// emptyInBackground pauses the partition while empty runs outside the fetcher, so that the fetcher's other partitions do not wait
// for the disk. The partition then resumes at the new end of its log. Its role may have changed by the time that empty runs, so empty
// must check under the log's lock that the log is still behind.
func (f *fetcher) emptyInBackground(followed *followedPartition, empty func() error) {
	p := followed.p
	p.emptying.Add(1)
	f.set.truncations.run(p, func() {
		defer p.emptying.Add(-1)
		if sched.Closed(f.set.stop) {
			return
		}
		if err := empty(); err != nil && !errors.Is(err, commitlog.ErrStaleEpoch) {
			followed.emptyErr.Store(new(p.report(err)))
		}
	})
	followed.backoff.delay(jobPoll)
	f.pause(followed)
}

// awaitEmptied pauses a partition whose job of emptyInBackground is pending or has failed. Reading the log's position would block the
// fetcher while the job runs, even if another fetcher has started it.
func (f *fetcher) awaitEmptied(followed *followedPartition) (paused bool) {
	if followed.p.emptying.Load() > 0 {
		followed.backoff.delay(jobPoll)
		f.pause(followed)
		return true
	}
	err := followed.emptyErr.Swap(nil)
	if err != nil {
		f.failPart(followed, *err)
	}
	return err != nil
}

// leaderStart returns the start of the leader's log, from a response that rejects the follower's position.
func leaderStart(data *wire.FetchResponsePartitionData) commitlog.LogStart {
	return commitlog.LogStart{Offset: max(data.LogStartOffset, 0), Epoch: data.LogStartEpoch}
}

// truncate removes the records from offset to on, which the leader does not have.
func (f *fetcher) truncate(followed *followedPartition, to int64, data *wire.FetchResponsePartitionData) {
	if !followed.state.hasReplacement() && to < followed.p.HighWatermark() {
		if err := f.protectCommitted(followed, to); err != nil {
			f.backOff(followed, err)
			return
		}
	}

	if to < followed.log().StartOffset() {
		// The deleted records are from another history too, and no epochs are left to tell where that began. Any start offset above
		// the leader's could hide its records once this replica is elected.
		f.restartLog(followed, leaderStart(data))
		return
	}

	f.rewind(followed, func() (int64, int32, error) { return followed.log().TruncateForLeader(followed.role.epoch, to) })
}

// restartLog empties the log, and resumes fetching from start.
func (f *fetcher) restartLog(followed *followedPartition, start commitlog.LogStart) {
	f.rewind(followed, func() (int64, int32, error) { return followed.log().RestartForLeader(followed.role.epoch, start) })
}

// rewind calls cut, which truncates the log and returns its new position, and resumes fetching from there.
func (f *fetcher) rewind(followed *followedPartition, cut func() (end int64, lastEpoch int32, err error)) {
	p, from := followed.p, followed.offset
	hadRecords := followed.log().StartOffset() < from
	end, epoch, err := cut()
	switch {
	case errors.Is(err, commitlog.ErrStaleEpoch):
		return // the role has changed, and a command for the new role is queued
	case err != nil:
		f.failPart(followed, p.report(err))
		return
	}

	followed.offset, followed.lastEpoch = end, epoch
	if followed.state.hasReplacement() {
		f.restart(followed)
		return
	}

	logAtLevel := f.set.log.Info
	lowered := p.lowerWatermark(end)
	lost := lowered && hadRecords
	if lost {
		logAtLevel = f.set.log.Error
		f.set.opts.ReplicaMetrics.CommittedTruncations.Inc()
	}
	logAtLevel("Truncated follower log to match the leader", "topic", p.topic.Name, "partition", p.number,
		"epoch", followed.role.epoch, "from", from, "to", end, "committedRecordsLost", lost)
	f.markDue(followed)
}

// leaderEnd requests the leader's log end offset.
func (f *fetcher) leaderEnd(followed *followedPartition) (int64, error) {
	var req wire.OffsetForLeaderEpochRequest
	var resp wire.OffsetForLeaderEpochResponse
	req.SetDefaults()
	req.ReplicaId = f.set.opts.BrokerID
	part := wire.OffsetForLeaderEpochRequestOffsetForLeaderPartition{
		Partition:          followed.p.number,
		CurrentLeaderEpoch: followed.role.epoch,
		LeaderEpoch:        followed.role.epoch,
	}
	req.Topics = []wire.OffsetForLeaderEpochRequestOffsetForLeaderTopic{{
		Topic:      followed.p.topic.Name,
		Partitions: []wire.OffsetForLeaderEpochRequestOffsetForLeaderPartition{part},
	}}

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
