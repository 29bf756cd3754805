package group

import (
	"cmp"
	"maps"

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
	// Share marks the start offsets of a share group. They have no stamp, so only partitions without a start offset get one.
	Share bool `json:"share,omitempty"`
}

// MirroredOffset is the offset for one partition of a local topic. The caller has capped it at the high watermark.
type MirroredOffset struct {
	Topic     string    `json:"topic"`
	TopicID   wire.UUID `json:"topicId"`
	Partition int32     `json:"partition"`
	Offset    int64     `json:"offset"`
	Metadata  []byte    `json:"metadata,omitempty"`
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
func (c *Coordinator) StoreMirrored(q MirroredOffsets) (skipped string, _ error) {
	if q.Share {
		return c.storeMirroredStarts(&q)
	}

	result, code := shard.Execute(c.partitions, q.Group, func(m *machine, t *shard.Operation) mirroredResult {
		t.Copied = true
		result := m.storeMirrored(t, &q)
		if result.err != nil || q.DryRun {
			t.Records = nil
		}
		return result
	})
	if code != wire.None {
		return "", code
	}
	return result.skipped, result.err
}

// storeMirroredStarts sets the start offsets of those share partitions that have none yet.
func (c *Coordinator) storeMirroredStarts(q *MirroredOffsets) (skipped string, _ error) {
	var unset []wire.AlterShareGroupOffsetsRequestTopic
	for _, o := range q.Offsets {
		local := c.describeShareOffsets(&wire.DescribeShareGroupOffsetsRequestGroup{
			GroupId: q.Group, Topics: []wire.DescribeShareGroupOffsetsRequestTopic{{TopicName: o.Topic, Partitions: []int32{o.Partition}}},
		}).Topics[0].Partitions[0]
		switch {
		case local.ErrorCode != wire.None:
			return "", local.ErrorCode
		case local.StartOffset == noStart:
			if len(unset) == 0 || unset[len(unset)-1].TopicName != o.Topic {
				unset = append(unset, wire.AlterShareGroupOffsetsRequestTopic{TopicName: o.Topic})
			}
			t := &unset[len(unset)-1]
			t.Partitions = append(t.Partitions, wire.AlterShareGroupOffsetsRequestPartition{PartitionIndex: o.Partition, StartOffset: o.Offset})
		case local.StartOffset != o.Offset:
			skipped = "the share group has start offsets in this cluster, which take precedence over the source's; only if it has since " +
				"gone back to the source, run kafka-share-groups --delete-offsets --group GROUP --topic TOPIC in this cluster"
		}
	}

	if q.DryRun || len(unset) == 0 {
		return skipped, nil
	}

	resp := c.AlterShareGroupOffsets(&wire.AlterShareGroupOffsetsRequest{GroupId: q.Group, Topics: unset})
	code := resp.ErrorCode
	for _, t := range resp.Responses {
		for _, p := range t.Partitions {
			code = cmp.Or(code, p.ErrorCode)
		}
	}

	switch code {
	case wire.None:
		return skipped, nil
	case wire.NonEmptyGroup:
		return hasLocalMembers, nil
	case wire.GroupIdNotFound:
		return otherGroupType, nil
	}
	return "", code
}

// storeMirrored appends the records for the offsets. The caller must discard them if the result has an error.
func (m *machine) storeMirrored(t *shard.Operation, q *MirroredOffsets) (result mirroredResult) {
	// A share group is never idle.
	if g := m.groupKind(q.Group); g != nil && !g.idle() {
		if _, shares := g.(*shareGroup); shares {
			return mirroredResult{skipped: otherGroupType}
		}
		return mirroredResult{skipped: hasLocalMembers}
	}

	gs, topics, size := cmp.Or(m.state.groups[q.Group], new(groupState)), m.topics(), 0
	for _, o := range q.Offsets {
		topic, mirror := topics.Mirror(o.Topic)
		if topic.State != metadata.Mirroring || topic.ID != o.TopicID || mirror == nil {
			result.skipped = "one of the group's topics is not being mirrored; run brolga mirror status NAME"
			continue
		}

		old, exists := gs.offsets.find(o.Topic, o.Partition)
		// Clocks decide only where the topic ID cannot: a reversed topic has offsets from before it was mirrored.
		exists = exists && sameTopic(old.topicID, topic.ID) && (old.commitMs >= topic.StartedMs || (!mirror.Reverse && !old.topicID.IsZero()))
		unchanged := exists && old.offset == o.Offset && old.metadata == string(o.Metadata)
		newer := exists && old.stamp.After(q.Stamp)

		switch {
		case mirror.Version > q.Stamp.Version, newer && q.Final && !unchanged:
			return mirroredResult{err: errStaleSnapshot}
		case exists && old.stamp == wire.MirrorStamp{}, gs.pending.has(o.Topic, o.Partition):
			// An offset without a stamp was committed in this cluster, and so was a pending one.
			result.skipped = "the group has committed offsets in this cluster, which take precedence over the source's; only if it has since " +
				"gone back to the source, run kafka-consumer-groups --delete-offsets --group GROUP --topic TOPIC in this cluster"
		case newer, unchanged && !q.Final: // there is nothing to write
		default:
			value := wire.OffsetCommitValue{Offset: o.Offset, LeaderEpoch: -1, Metadata: string(o.Metadata), TopicId: topic.ID}
			// Even if this broker's clock is behind, the offset must not look like one from before the topic was mirrored.
			value.CommitTimestamp = max(t.NowMs, topic.StartedMs)
			record := shard.Record{Key: offsetCommitKey(q.Group, o.Topic, o.Partition), Value: value.AppendStamped(nil, q.Stamp)}
			size += recordBytes(record)
			t.Append(record)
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
		r := shard.NewReply[OffsetCounts](c.opts.Runtime)
		p.Run(r, func(t *shard.Operation) {
			r.Value = OffsetCounts{}
			for name, gs := range p.Machine.state.groups {
				if counts := p.Machine.countMirrored(gs, mirror); len(counts) > 0 {
					r.Value[name] = counts
				}
			}
			t.Respond(r)
		})
		found, code := r.Wait()
		if code != wire.None && code != wire.NotCoordinator {
			return nil, code
		}
		maps.Copy(all, found)
	}
	return all, nil
}

// countMirrored returns the number of a group's offsets that the mirror has copied, by topic.
func (m *machine) countMirrored(gs *groupState, mirror string) map[string]int {
	counts := map[string]int{}
	for name, partitions := range gs.offsets {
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
