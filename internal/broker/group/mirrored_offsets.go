package group

import (
	"cmp"
	"fmt"
	"maps"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// MirroredOffsets are offsets of one group that a mirror has read from its source.
type MirroredOffsets struct {
	Group   string           `json:"group"`
	Stamp   wire.MirrorStamp `json:"stamp"`
	Offsets []MirroredOffset `json:"offsets"`
	// Final also writes the offsets that are unchanged, so that no older snapshot can replace them.
	Final  bool `json:"final,omitempty"`
	DryRun bool `json:"dryRun,omitempty"`
	// Share marks the start offsets of a share group. They have no stamp, so only partitions without a start offset get one. With Rewind,
	// so do those that have a higher one.
	Share  bool `json:"share,omitempty"`
	Rewind bool `json:"rewind,omitempty"`
}

// MirroredOffset is the offset for one partition of a local topic. The caller has capped it at the high watermark.
type MirroredOffset struct {
	Topic     string    `json:"topic"`
	TopicID   wire.UUID `json:"topicId"`
	Partition int32     `json:"partition"`
	Offset    int64     `json:"offset"`
	Metadata  []byte    `json:"metadata,omitempty"`
	// End is the end of the copied records, where a share group without a start offset may begin.
	End int64 `json:"end,omitempty"`
}

type mirroredResult struct {
	skipped string // the reason why offsets were left out, or ""
	err     error
}

var errStaleSnapshot = wire.Errorf(wire.InvalidUpdateVersion, "The mirror has a newer coordinator or snapshot.")

// Reasons why a mirror's offsets are not stored.
const (
	hasLocalMembers = "the group has members in this cluster; if it has not moved yet, stop them"
	otherGroupType  = "a group of another type has the same name in this cluster; give one of the applications another group ID"
)

// StoreMirrored commits the offsets that do not belong to local consumers. If it leaves any out, it returns the reason.
func (c *Coordinator) StoreMirrored(req MirroredOffsets) (skipped string, _ error) {
	if req.Share {
		return c.storeMirroredStarts(&req)
	}

	result, code := shard.Execute(c.partitions, req.Group, func(m *machine, op *shard.Operation) mirroredResult {
		op.Copied = true
		result := m.storeMirrored(op, &req)
		if result.err != nil || req.DryRun {
			op.Records = nil
		}
		return result
	})
	if code != wire.None {
		return "", code
	}
	return result.skipped, result.err
}

// storeMirroredStarts sets the start offsets of those share partitions that have none yet or, with req.Rewind, a higher one.
func (c *Coordinator) storeMirroredStarts(req *MirroredOffsets) (skipped string, _ error) {
	var moved []wire.AlterShareGroupOffsetsRequestTopic
	var jobs int64        // that the group skips unless it is moved
	var commands []string // that recover them
	for _, copied := range req.Offsets {
		described := c.describeShareOffsets(&wire.DescribeShareGroupOffsetsRequestGroup{
			GroupId: req.Group,
			Topics:  []wire.DescribeShareGroupOffsetsRequestTopic{{TopicName: copied.Topic, Partitions: []int32{copied.Partition}}},
		})
		local := described.Topics[0].Partitions[0]

		switch {
		case local.ErrorCode != wire.None:
			return "", local.ErrorCode
		case local.StartOffset == noStartOffset:
			local.StartOffset = max(copied.End, copied.Offset)
		case local.StartOffset == copied.Offset:
			continue
		case !req.Rewind:
			skipped = "the share group has start offsets in this cluster, which take precedence over the source's; only if it has since " +
				"gone back to the source, run kafka-share-groups --delete-offsets --group GROUP --topic TOPIC in this cluster"
			continue
		default:
			skipped = "the share group also has a position in this cluster; in each partition the lower one wins, so jobs may repeat"
			if local.StartOffset < copied.Offset {
				continue
			}
		}

		if len(moved) == 0 || moved[len(moved)-1].TopicName != copied.Topic {
			moved = append(moved, wire.AlterShareGroupOffsetsRequestTopic{TopicName: copied.Topic})
		}
		topic := &moved[len(moved)-1]
		topic.Partitions = append(topic.Partitions, wire.AlterShareGroupOffsetsRequestPartition{
			PartitionIndex: copied.Partition, StartOffset: copied.Offset,
		})

		jobs += local.StartOffset - copied.Offset
		commands = append(commands, fmt.Sprintf("brolga group reset-offsets %s --topic %s:%d --to-offset %d",
			wording.ShellQuote(req.Group), copied.Topic, copied.Partition, copied.Offset))
	}

	if len(moved) == 0 {
		return skipped, nil
	}
	if req.DryRun {
		moved = nil // without topics, the request only checks the group's type and members
	}

	resp := c.AlterShareGroupOffsets(&wire.AlterShareGroupOffsetsRequest{GroupId: req.Group, Topics: moved})
	code := resp.ErrorCode
	for _, topic := range resp.Responses {
		for _, p := range topic.Partitions {
			code = cmp.Or(code, p.ErrorCode)
		}
	}

	switch code {
	case wire.None:
		return skipped, nil
	case wire.NonEmptyGroup:
		return fmt.Sprintf("the share group has members in this cluster, so it is not moved, and may skip %s or get finished "+
			"ones again; to correct its position, stop its members and run %s",
			wording.Count(int(jobs), "job"), strings.Join(commands, " && ")), nil
	case wire.GroupIdNotFound:
		return otherGroupType, nil
	}
	return "", code
}

// storeMirrored appends the records for the offsets. The caller must discard them if the result has an error.
func (m *machine) storeMirrored(op *shard.Operation, req *MirroredOffsets) (result mirroredResult) {
	if g := m.groupKind(req.Group); g != nil && !g.idle() {
		if _, shares := g.(*shareGroup); shares { // it is never idle, even without members
			return mirroredResult{skipped: otherGroupType}
		}
		return mirroredResult{skipped: hasLocalMembers}
	}

	stored := cmp.Or(m.state.groups[req.Group], new(groupState))
	topics := m.topics()
	size := 0
	for _, copied := range req.Offsets {
		topic, mirror := topics.Mirror(copied.Topic)
		if topic.State != metadata.Mirroring || topic.ID != copied.TopicID || mirror == nil {
			result.skipped = "one of the group's topics is not being mirrored; run brolga mirror status NAME"
			continue
		}

		old, exists := stored.offsets.find(copied.Topic, copied.Partition)
		// Clocks decide only where the topic ID cannot: a reversed topic has offsets from before it was mirrored.
		sinceMirroring := old.commitMs >= topic.StartedMs || (!mirror.Reverse && !old.topicID.IsZero())
		exists = exists && sameTopic(old.topicID, topic.ID) && sinceMirroring
		unchanged := exists && old.offset == copied.Offset && old.metadata == string(copied.Metadata)
		newer := exists && old.stamp.After(req.Stamp)

		switch {
		case mirror.Version > req.Stamp.Version, newer && req.Final && !unchanged:
			return mirroredResult{err: errStaleSnapshot}
		case exists && old.stamp == wire.MirrorStamp{}, stored.pending.has(copied.Topic, copied.Partition):
			// An offset without a stamp was committed in this cluster, and so was a pending one.
			result.skipped = "the group has committed offsets in this cluster, which take precedence over the source's; only if it has since " +
				"gone back to the source, run kafka-consumer-groups --delete-offsets --group GROUP --topic TOPIC in this cluster"
		case newer, unchanged && !req.Final: // there is nothing to write
		default:
			value := wire.OffsetCommitValue{Offset: copied.Offset, LeaderEpoch: -1, Metadata: string(copied.Metadata), TopicId: topic.ID}
			// Even if this broker's clock is behind, the offset must not look like one from before the topic was mirrored.
			value.CommitTimestamp = max(op.NowMs, topic.StartedMs)
			record := shard.Record{Key: offsetCommitKey(req.Group, copied.Topic, copied.Partition), Value: value.AppendStamped(nil, req.Stamp)}
			size += recordBytes(record)
			op.Append(record)
		}
	}

	if !m.batchFits(size) {
		result.err = wire.InvalidCommitOffsetSize
	}
	return result
}

// OffsetCounts has the number of offsets by group and topic.
type OffsetCounts map[string]map[string]int

// MirroredGroups counts the offsets of this coordinator's groups that the named mirror has copied. It omits groups without any.
func (c *Coordinator) MirroredGroups(mirror string) (OffsetCounts, error) {
	all := OffsetCounts{}
	for _, p := range c.partitions.All() {
		reply := shard.NewReply[OffsetCounts](c.opts.Runtime)
		p.Run(reply, func(op *shard.Operation) {
			reply.Value = OffsetCounts{}
			for name, stored := range p.Machine.state.groups {
				if counts := p.Machine.countMirrored(stored, mirror); len(counts) > 0 {
					reply.Value[name] = counts
				}
			}
			op.Respond(reply)
		})
		found, code := reply.Wait()
		if code != wire.None && code != wire.NotCoordinator {
			return nil, code
		}
		maps.Copy(all, found)
	}
	return all, nil
}

// countMirrored returns the number of a group's offsets that the mirror has copied, by topic.
func (m *machine) countMirrored(stored *groupState, mirror string) map[string]int {
	counts := map[string]int{}
	for name, partitions := range stored.offsets {
		if topic, _ := m.topics().Mirror(name); topic.Mirror != mirror || !topic.State.Attached() {
			continue
		}

		for _, o := range partitions {
			if o.stamp != (wire.MirrorStamp{}) {
				counts[name]++
			}
		}
	}
	return counts
}

// keptForMirror reports whether a topic's offsets must not expire. A mirror does not rewrite unchanged offsets, so their retention
// starts when it stops.
func (m *machine) keptForMirror(name string, nowMs int64) bool {
	topic, _ := m.topics().Mirror(name)
	return topic.State.Attached() || (topic.State == metadata.MirrorStopped && nowMs-topic.StoppedMs < m.config.OffsetsRetentionMs)
}
