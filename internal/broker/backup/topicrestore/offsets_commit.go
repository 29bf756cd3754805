package topicrestore

import (
	"errors"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// commitTimeout limits the time for committing the offsets of all groups. Until then, retriable errors are retried, which
	// includes waiting for the group coordinators to learn of the new topic.
	commitTimeout = time.Minute
	commitBackoff = 100 * time.Millisecond
)

// groupCommit is the progress of restoring one group's offsets.
type groupCommit struct {
	groupOffsets
	err error
	// kept counts the partitions for which the group already had another offset.
	kept int
	// skipped is the coordinator's remark if a share group has members or a position of its own.
	skipped string
	// repeats is set if the finished jobs of a share group did not fit into memory.
	repeats bool
}

// commitOffsets commits the offsets for the new topic, and records the outcome for each group in the result.
func (j *job) commitOffsets(topicID wire.UUID, offsets []groupOffsets, mayCommit func(group string) bool) {
	var all []*groupCommit
	for _, g := range offsets {
		if mayCommit(g.group) {
			// The error remains if the time runs out before the group's first try.
			all = append(all, &groupCommit{groupOffsets: g, err: wire.RequestTimedOut})
		}
	}
	if denied := len(offsets) - len(all); denied > 0 { // the caller must not learn their names
		j.warn("The offsets of %d of %d groups were not restored, because that requires the READ permission on the group and the new topic.",
			denied, len(offsets))
	}

	deadline := j.o.Sched.Now().Add(commitTimeout)
	inTime := func() bool { return j.ctx.Err() == nil && j.o.Sched.Now().Before(deadline) }
	for pending := slices.Clone(all); len(pending) > 0 && inTime(); {
		_ = j.o.Sched.Parallel(len(pending), workers, func(i int) error { // each group has its own error
			if inTime() {
				pending[i].err = j.commitGroup(topicID, pending[i])
			}
			return nil
		})
		pending = slices.DeleteFunc(pending, func(g *groupCommit) bool { return !retriable(g.err) })
		if len(pending) > 0 {
			j.o.Sched.Sleep(j.ctx, commitBackoff)
		}
	}

	for _, g := range all {
		if g.repeats {
			j.warn("Group %s may run finished jobs again, because the topic's share groups have too many to restore.", g.group)
		}

		switch {
		case errors.Is(g.err, wire.UnknownMemberId):
			j.warn("The offsets of group %s were not restored, because it has members. Stop them and repeat the restore.", g.group)
		case errors.Is(g.err, wire.GroupAuthorizationFailed), errors.Is(g.err, wire.TopicAuthorizationFailed):
			j.warn("The offsets of group %s were not restored, because the brokers lack the READ permission on it or on the new topic.", g.group)
		case g.err != nil:
			j.warn("Failed to restore the offsets of group %s (%v). Repeat the restore to try again.", g.group, g.err)
		case g.skipped != "":
			j.warn("Group %s: %s.", g.group, g.skipped)
			continue
		case g.kept > 0:
			j.warn("Group %s already has other offsets for %d of %d partitions. They were not changed.", g.group, g.kept, len(g.partitions))
		}
		if g.err == nil && g.kept < len(g.partitions) {
			j.result.Groups = append(j.result.Groups, g.group)
		}
	}
}

// retriable reports whether err is a retriable error code, or a failure without a code, such as a lost connection.
func retriable(err error) bool {
	code, isCode := errors.AsType[wire.ErrorCode](err)
	return err != nil && (!isCode || code.Retriable())
}

// commitGroup commits those of a group's offsets that it does not have yet. The coordinator rejects the commit if the group
// has members.
func (j *job) commitGroup(topicID wire.UUID, commit *groupCommit) error {
	offsetsTopic := j.o.Image().TopicByName(metadata.OffsetsTopic)
	if offsetsTopic == nil {
		return wire.CoordinatorNotAvailable
	}
	partition := shard.PartitionOf(commit.group, int32(offsetsTopic.PartitionCount()))
	coordinator := offsetsTopic.Partition(partition).Leader
	if coordinator == metadata.NoLeader {
		return wire.CoordinatorNotAvailable
	}

	if commit.share {
		return j.storeProgress(coordinator, topicID, commit)
	}

	current, err := j.fetchOffsets(coordinator, topicID, commit)
	if err != nil {
		return err
	}

	// A partition that has an offset is left alone, so that a repeated restore does not rewind a group that has consumed since.
	topic := wire.OffsetCommitRequestTopic{Name: j.result.Topic, TopicId: topicID}
	commit.kept = 0
	for _, p := range commit.partitions {
		if offset, ok := current[p.PartitionIndex]; !ok {
			topic.Partitions = append(topic.Partitions, p)
		} else if offset != p.CommittedOffset {
			commit.kept++
		}
	}
	if len(topic.Partitions) == 0 {
		return nil
	}

	req, resp := new(wire.OffsetCommitRequest), new(wire.OffsetCommitResponse)
	req.SetDefaults() // no member ID and generation -1, as in a commit by an admin client
	req.GroupId, req.Topics = commit.group, []wire.OffsetCommitRequestTopic{topic}
	if err := j.o.Send(coordinator, req, resp); err != nil {
		return err
	}
	if len(resp.Topics) != 1 {
		return wire.UnknownServerError
	}
	for _, p := range resp.Topics[0].Partitions {
		if p.ErrorCode != wire.None {
			return p.ErrorCode
		}
	}
	return nil
}

// fetchOffsets returns the offsets that a group has committed for the new topic, by partition.
func (j *job) fetchOffsets(coordinator int32, topicID wire.UUID, commit *groupCommit) (map[int32]int64, error) {
	topic := wire.OffsetFetchRequestTopics{Name: j.result.Topic, TopicId: topicID}
	for _, p := range commit.partitions {
		topic.PartitionIndexes = append(topic.PartitionIndexes, p.PartitionIndex)
	}
	// With RequireStable, an offset that a transaction is committing causes a retriable error instead of counting as absent.
	req := &wire.OffsetFetchRequest{RequireStable: true, Groups: []wire.OffsetFetchRequestGroup{
		{GroupId: commit.group, MemberEpoch: -1, Topics: []wire.OffsetFetchRequestTopics{topic}},
	}}
	resp := new(wire.OffsetFetchResponse)
	switch err := j.o.Send(coordinator, req, resp); {
	case err != nil:
		return nil, err
	case len(resp.Groups) != 1:
		return nil, wire.UnknownServerError
	case resp.Groups[0].ErrorCode != wire.None:
		return nil, resp.Groups[0].ErrorCode
	}

	offsets := map[int32]int64{}
	for _, t := range resp.Groups[0].Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != wire.None {
				return nil, p.ErrorCode
			}
			if p.CommittedOffset >= 0 { // -1 means that there is none
				offsets[p.PartitionIndex] = p.CommittedOffset
			}
		}
	}
	return offsets, nil
}
