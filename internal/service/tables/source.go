package tables

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/records/budget"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

const requestTimeout = 10 * time.Second

// The timestamps with which ListOffsets asks for the start and the end of a partition.
const (
	logStart = -2
	logEnd   = -1
)

// source is one incarnation of a topic. It implements rangeread.Topic.
type source struct {
	client     *kgo.Client
	reads      *budget.Reads
	name       string
	clusterID  string
	id         [16]byte
	partitions []kmsg.MetadataResponseTopicPartition // by number
}

// openSource reads the current metadata of a topic.
func openSource(ctx context.Context, client *kgo.Client, topic string) (*source, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	resp, err := sched.Hedge(func() (*kmsg.MetadataResponse, error) {
		req := kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}
		return req.RequestWith(ctx, client)
	})

	switch {
	case err != nil:
	case len(resp.Topics) != 1 || !isPathElement(topic):
		err = kerr.UnknownTopicOrPartition
	case resp.Topics[0].ErrorCode != 0:
		err = kerr.ErrorForCode(resp.Topics[0].ErrorCode)
	case len(resp.Topics[0].Partitions) == 0:
		err = kerr.LeaderNotAvailable
	case resp.ClusterID == nil || resp.Topics[0].TopicID == [16]byte{}:
		err = errors.New("it has no ID; tables need Apache Kafka 3.1 or later")
	}
	if err != nil {
		return nil, fmt.Errorf("failed to describe topic %s: %w", topic, err)
	}

	t := resp.Topics[0]
	slices.SortFunc(t.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return cmp.Compare(a.Partition, b.Partition) })
	reads := budget.NewReads(budget.DefaultReadMemory)
	reads.BatchBytes = maxBatchBytes
	return &source{client: client, reads: reads, name: topic, clusterID: *resp.ClusterID, id: t.TopicID, partitions: t.Partitions}, nil
}

func (s *source) topicID() string { return base64.RawURLEncoding.EncodeToString(s.id[:]) }

func (s *source) Leader(partition int32) int32 { return s.partitions[partition].Leader }

func (s *source) Broker(id int32) kmsg.Requestor { return s.client.Broker(int(id)) }

// Refresh ends a read. The next round starts soon, and finds the new leader together with its epoch.
func (s *source) Refresh(context.Context) error { return kerr.NotLeaderForPartition }

// offsets returns the log start offsets or the last stable offsets. After an error, some partitions are missing.
func (s *source) offsets(ctx context.Context, timestamp int64) (map[int32]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	topic := kmsg.ListOffsetsRequestTopic{Topic: s.name}
	for _, p := range s.partitions {
		if p.Leader >= 0 {
			wanted := kmsg.ListOffsetsRequestTopicPartition{Partition: p.Partition, CurrentLeaderEpoch: -1, Timestamp: timestamp}
			topic.Partitions = append(topic.Partitions, wanted)
		}
	}

	req := kmsg.NewPtrListOffsetsRequest()
	req.IsolationLevel = 1 // read_committed
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, s.client) // has the responses of the leaders that did not fail

	offsets, causes := map[int32]int64{}, map[int32]error{}
	if resp != nil {
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				causes[p.Partition] = kerr.ErrorForCode(p.ErrorCode)
				if p.ErrorCode == 0 && p.Offset >= 0 {
					offsets[p.Partition] = p.Offset
				}
			}
		}
	}

	for partition := range int32(len(s.partitions)) {
		if _, ok := offsets[partition]; !ok {
			return offsets, partitionError(partition, cmp.Or[error](causes[partition], err, kerr.LeaderNotAvailable))
		}
	}
	return offsets, nil
}

func partitionError(partition int32, err error) error {
	return fmt.Errorf("failed to read partition %d: %w", partition, err)
}

// endOfEpoch returns the end of a leader epoch, or of the last one before it, in the leader's log. Its offset may be -1 (KIP-320).
func (s *source) endOfEpoch(ctx context.Context, partition, epoch int32) (position, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	req := kmsg.NewPtrOffsetForLeaderEpochRequest()
	req.ReplicaID = -1 // a consumer, not a follower
	req.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: s.name, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{
		{Partition: partition, CurrentLeaderEpoch: s.partitions[partition].LeaderEpoch, LeaderEpoch: epoch},
	}}}

	resp, err := req.RequestWith(ctx, s.Broker(s.Leader(partition)))
	if err != nil {
		return position{}, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return position{}, kerr.UnknownTopicOrPartition
	}
	p := resp.Topics[0].Partitions[0]
	return position{p.EndOffset, p.LeaderEpoch}, kerr.ErrorForCode(p.ErrorCode)
}

// publish commits positions to a group, so that the usual views show the lag. Writers never resume from them.
func (s *source) publish(ctx context.Context, p *progress) error {
	if p.LossUnknown { // a commit would overwrite the evidence
		return errors.New("failed to read the group; check that it is available, and that the writer has the Read permission on it")
	}

	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	var offsets kadm.Offsets
	for partition, at := range p.Positions {
		offsets.Add(kadm.Offset{Topic: s.name, Partition: int32(partition), At: at.Offset, LeaderEpoch: at.Epoch, Metadata: s.mark()})
	}
	return kadm.NewClient(s.client).CommitAllOffsets(ctx, adminapi.TableGroup, offsets)
}
