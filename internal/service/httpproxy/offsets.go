package httpproxy

import (
	"cmp"
	"errors"
	"maps"
	"math"
	"net/http"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// autoCommitInterval is the default of auto.commit.interval.ms.
const autoCommitInterval = 5 * time.Second

// partitionOffset is an element of the requests and responses about offsets.
type partitionOffset struct {
	clusterinfo.TopicPartition
	Offset   *int64 `json:"offset"`
	Metadata string `json:"metadata"`
}

// checkOffsets validates the elements of a request. It rejects math.MaxInt64, because commit adds one to each offset.
func checkOffsets(list []partitionOffset, lowest int64) error {
	for _, o := range list {
		if o.Offset == nil || *o.Offset < lowest || *o.Offset == math.MaxInt64 {
			return invalid("Invalid request: each element needs an offset that is not negative.")
		}
	}
	return checkPartitions(list, func(o partitionOffset) clusterinfo.TopicPartition { return o.TopicPartition })
}

// commitBatch holds the offsets to commit, by topic.
type commitBatch map[string][]kmsg.OffsetCommitRequestTopicPartition

// commit is POST …/offsets. It commits the offsets in the request or, if there is no such list, the instance's positions.
func (c *call) commit(inst *instance) (any, error) {
	var req struct {
		Offsets []partitionOffset `json:"offsets"`
	}
	if err := c.decode(&req); err != nil {
		return nil, err
	}
	// The request names the last record that was processed, so -1 commits offset 0.
	if err := checkOffsets(req.Offsets, -1); err != nil {
		return nil, err
	}

	batch := commitBatch{}
	for _, o := range req.Offsets {
		batch[o.Topic] = append(batch[o.Topic], kmsg.OffsetCommitRequestTopicPartition{
			Partition: o.Partition, Offset: *o.Offset + 1, LeaderEpoch: noEpoch, Metadata: &o.Metadata,
		})
	}

	inst.mu.Lock()
	defer inst.mu.Unlock()
	var err error
	switch {
	case req.Offsets != nil:
		err = inst.commitOffsets(c.session, inst.member.Load(), batch)
	case inst.lost:
		inst.lost = false
		err = fail(codeKafka, "Nothing was committed, because the group has rebalanced. The records will be delivered again.")
	default:
		err = inst.commitPositions(c.session, inst.member.Load())
	}

	if err == nil {
		inst.settle()
	}
	return []struct{}{}, err
}

// settle records that the client has finished with the last response. The caller holds in.mu.
func (in *instance) settle() {
	in.processing = false
	sched.Notify(in.settled)
}

// commitPositions commits the positions that are known, except those in topics that have been deleted or re-created. It also postpones
// the next automatic commit, even if it fails. The caller holds in.mu.
func (in *instance) commitPositions(ss *session, member *kgo.Client) error {
	in.commitAt = time.Now().Add(autoCommitInterval)

	batch := commitBatch{}
	for name, partitions := range in.byTopic() {
		var known []*partitionPosition
		for _, partition := range partitions {
			if p := in.positions[clusterinfo.TopicPartition{Topic: name, Partition: partition}]; p.known {
				known = append(known, p)
			}
		}
		if len(known) == 0 {
			continue
		}

		t, err := ss.topic(name, metadataAge)
		if hasCode(err, codeTopicNotFound) {
			continue
		} else if err != nil {
			return err
		}

		for _, p := range known {
			if p.topicID == t.id { // the offset would skip records of a topic that has been re-created
				offset := kmsg.OffsetCommitRequestTopicPartition{Partition: p.partition, Offset: p.offset, LeaderEpoch: p.epoch}
				batch[name] = append(batch[name], offset)
			}
		}
	}
	return in.commitOffsets(ss, member, batch)
}

// commitOffsets commits as a member of the group, or as a standalone consumer if member is nil.
func (in *instance) commitOffsets(ss *session, member *kgo.Client, batch commitBatch) error {
	if len(batch) == 0 {
		return nil
	}

	req := kmsg.NewPtrOffsetCommitRequest()
	req.Group = in.key.group
	if member != nil {
		req.MemberID, req.Generation = member.GroupMetadata()
	}
	for name, partitions := range batch {
		t, err := ss.topic(name, metadataAge)
		if err != nil {
			return err
		}
		req.Topics = append(req.Topics, kmsg.OffsetCommitRequestTopic{Topic: name, TopicID: t.id, Partitions: partitions})
	}

	ctx, cancel := ss.server.requestContext()
	defer cancel()
	resp, err := req.RequestWith(ctx, ss.client)
	if err != nil {
		return err
	}

	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		return fail(codePartitionNotFound, "Partition not found. The offsets of the partitions that exist were committed.")
	}
	return err
}

// committedOffsets returns the offsets of a group that the caller may see.
func (ss *session) committedOffsets(group string) (kadm.OffsetResponses, error) {
	ctx, cancel := ss.server.requestContext()
	defer cancel()
	offsets, err := kadm.NewClient(ss.client).FetchOffsets(kadm.RequireStable(ctx), group)
	if errors.Is(err, kerr.GroupIDNotFound) {
		return nil, nil
	}
	return offsets, err
}

// listCommitted is GET …/offsets. It omits the partitions that have no committed offset.
func (c *call) listCommitted(inst *instance) (any, error) {
	partitions, err := c.readPartitions()
	if err != nil {
		return nil, err
	}

	return c.sendBounded(func() (any, error) {
		all, err := c.session.committedOffsets(inst.key.group)
		if err != nil {
			return nil, err
		}

		offsets := []partitionOffset{}
		size := 0
		for _, at := range partitions {
			committed, ok := all.Lookup(at.Topic, at.Partition)
			if ok && committed.Err != nil {
				return nil, committed.Err
			}
			if !ok || committed.At < 0 {
				continue
			}

			size += len(committed.Metadata)
			if size > maxGroupBytes {
				return nil, fail(http.StatusRequestEntityTooLarge, "The metadata of these offsets exceeds 1 MiB. Ask for fewer partitions.")
			}
			offsets = append(offsets, partitionOffset{TopicPartition: at, Offset: &committed.At, Metadata: committed.Metadata})
			delete(all[at.Topic], at.Partition) // repeating a partition must not multiply its metadata
		}
		return object{"offsets": offsets}, nil
	})
}

// target is where to move in a partition: to an offset if that is not nil, and otherwise to a timestamp.
type target struct {
	offset    *int64
	timestamp int64
}

// seek is POST …/positions.
func (c *call) seek(inst *instance) (any, error) {
	type partitionTime struct {
		clusterinfo.TopicPartition
		Timestamp jsonValue `json:"timestamp"`
		Metadata  string    `json:"metadata"`
	}
	var req struct {
		Offsets    []partitionOffset `json:"offsets"`
		Timestamps []partitionTime   `json:"timestamps"`
	}
	if err := c.decode(&req); err != nil {
		return nil, err
	}
	if req.Offsets == nil && req.Timestamps == nil {
		return nil, invalid("Invalid request: give offsets or timestamps.")
	}
	if err := checkOffsets(req.Offsets, 0); err != nil {
		return nil, err
	}

	targets := map[clusterinfo.TopicPartition]target{}
	for _, o := range req.Offsets {
		targets[o.TopicPartition] = target{offset: o.Offset}
	}
	for _, o := range req.Timestamps {
		at, err := parseTime(o.Timestamp.unquoted())
		if err != nil {
			return nil, err
		}
		targets[o.TopicPartition] = target{timestamp: at.UnixMilli()}
	}

	inst.mu.Lock()
	defer inst.mu.Unlock()
	return noContent{}, inst.move(c.session, targets)
}

// seekTo returns the handler that moves partitions to earliest or latest. An empty list stands for all that are assigned.
func seekTo(timestamp int64) func(*call, *instance) (any, error) {
	return func(c *call, inst *instance) (any, error) {
		partitions, err := c.readPartitions()
		if err != nil {
			return nil, err
		}

		inst.mu.Lock()
		defer inst.mu.Unlock()
		if len(partitions) == 0 {
			partitions = slices.Collect(maps.Keys(inst.positions))
		}

		targets := map[clusterinfo.TopicPartition]target{}
		for _, at := range partitions {
			targets[at] = target{timestamp: timestamp}
		}
		return noContent{}, inst.move(c.session, targets)
	}
}

// move sets all the positions or none. The caller holds in.mu.
func (in *instance) move(ss *session, targets map[clusterinfo.TopicPartition]target) error {
	// Partitions of a topic that move to the same timestamp share a lookup. Offsets are compared as pointers, and each partition has its
	// own, so a lookup with an offset has one partition.
	type lookup struct {
		topic *topic
		target
	}
	lookups := map[lookup][]int32{}
	for at, to := range targets {
		if in.positions[at] == nil {
			return fail(codeIllegalState, "Illegal state: partition %d of %.300s is not assigned to this consumer.", at.Partition, at.Topic)
		}
		t, err := ss.topicWith(at.Topic, at.Partition)
		if err != nil {
			return err
		}
		key := lookup{topic: t, target: to}
		lookups[key] = append(lookups[key], at.Partition)
	}

	moved := map[clusterinfo.TopicPartition]partitionPosition{}
	for shared, partitions := range lookups {
		var offsets map[int32]int64
		var err error
		if shared.offset != nil {
			offsets = map[int32]int64{partitions[0]: *shared.offset}
		} else if offsets, err = ss.findOffsets(shared.topic, partitions, shared.timestamp, ss.server.opts.ReadCommitted); err != nil {
			return err
		}
		for partition, offset := range offsets {
			moved[clusterinfo.TopicPartition{Topic: shared.topic.name, Partition: partition}] = positionAt(shared.topic, partition, offset)
		}
	}

	for at, p := range moved {
		*in.positions[at] = p
	}
	in.pending = nil
	sched.Notify(in.wake)
	return nil
}

// positionAt returns a known position that does not come from a fetch, and so has no leader epoch.
func positionAt(t *topic, partition int32, offset int64) partitionPosition {
	return partitionPosition{cursor: cursor{partition: partition, offset: offset, epoch: noEpoch}, topicID: t.id, known: true}
}
