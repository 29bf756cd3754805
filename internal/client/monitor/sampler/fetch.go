package sampler

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
)

// readPatience is how long a read waits for a leader or the object store, which lets a page name the cause within ten seconds.
const readPatience = 7 * time.Second

// Reader returns a reader of a topic that stays within the console's memory budget. maxBytes applies to each partition.
func (s *Sampler) Reader(t *clusterinfo.Topic, maxBytes int32) *rangeread.Reader {
	memory := int64(t.PartitionMemory())
	return &rangeread.Reader{
		Topic: &topicLeaders{s, t}, Name: t.Name, ID: t.ID,
		MaxBytes: min(maxBytes, int32(memory)), MaxWait: 100 * time.Millisecond, Patience: readPatience, Slots: s.Reads.Fetches,
		Decode: func(o kgo.ProcessFetchPartitionOpts, p *kmsg.FetchResponseTopicPartition) (kgo.FetchPartition, int64) {
			return s.Reads.DecodeRecords(o, p, min(4*int64(maxBytes), memory))
		},
	}
}

// topicLeaders locates partitions with the sampler's metadata.
type topicLeaders struct {
	sampler *Sampler
	topic   *clusterinfo.Topic
}

// Leader implements rangeread.Topic.
func (t *topicLeaders) Leader(partition int32) int32 {
	if int(partition) >= len(t.topic.Partitions) {
		return -1
	}
	return t.topic.Partitions[partition].Leader
}

// Broker implements rangeread.Topic.
func (t *topicLeaders) Broker(id int32) kmsg.Requestor { return t.sampler.Broker(id) }

// Refresh implements rangeread.Topic.
func (t *topicLeaders) Refresh(ctx context.Context) error {
	m := t.sampler.RefreshMetadata(ctx)
	if m == nil {
		return nil
	}

	now := m.Topics[t.topic.Name]
	if now == nil || now.ID != t.topic.ID {
		return kerr.UnknownTopicID
	}
	t.topic = now
	return nil
}
