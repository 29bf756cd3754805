package records

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// ChoosePartitions validates, sorts and deduplicates partition numbers. An empty list selects all partitions.
func ChoosePartitions(topic *clusterinfo.Topic, chosen []int32) ([]int32, error) {
	if len(chosen) == 0 {
		all := make([]int32, len(topic.Partitions))
		for i := range all {
			all[i] = int32(i)
		}
		return all, nil
	}

	chosen = slices.Clone(chosen)
	slices.Sort(chosen)
	chosen = slices.Compact(chosen)
	for _, p := range chosen {
		if p < 0 || int(p) >= len(topic.Partitions) {
			return nil, failure.Invalid("partitions",
				fmt.Sprintf("Topic %s has no partition %d. Valid partitions are 0 to %d.", wording.Clip(topic.Name, 249), p, len(topic.Partitions)-1))
		}
	}
	return chosen, nil
}

// ReadRecord fetches the record at an offset, which may be a control record.
func (rw *ReadWriter) ReadRecord(ctx context.Context, topic *clusterinfo.Topic, partition int32, offset int64) (*kgo.Record, error) {
	// A limit of one byte fetches just the first batch, which a broker returns whatever its size (KIP-74).
	found, err := readFrom(ctx, rw.Reader(topic, 1), topic, partition, offset)
	if err != nil {
		return nil, err
	}
	return found[0], nil
}

// readFrom returns the record at an offset, followed by those that the same fetch yields. They include control records.
func readFrom(
	ctx context.Context, reader *rangeread.Reader, topic *clusterinfo.Topic, partition int32, offset int64,
) ([]*kgo.Record, error) {
	if partition < 0 || int(partition) >= len(topic.Partitions) {
		return nil, failure.NotFound("Partition not found.")
	}

	reader.Control = true
	result := reader.Read(ctx, []rangeread.Position{{Partition: partition, Offset: offset}})[partition]
	// An offset outside the log is reported below, like any other that has no record.
	outsideLog := errors.Is(result.Err, kerr.OffsetOutOfRange) || errors.Is(result.Err, rangeread.ErrDeleted)
	if result.Err != nil && !outsideLog {
		return nil, failure.OfPartition(topic.Name, partition, result.Err)
	}

	if len(result.Records) > 0 && result.Records[0].Offset == offset {
		return result.Records, nil
	}
	return nil, failure.NotFound("No record at offset " + strconv.FormatInt(offset, 10) +
		". It was deleted, removed by compaction, or has not been written yet.")
}

// ChoosePartition returns the requested partition if there is one, otherwise the partition for the key. For a nil key,
// it selects the partitions that have a leader round-robin.
func (rw *ReadWriter) ChoosePartition(topic *clusterinfo.Topic, requested *int32, key []byte) int32 {
	switch {
	case requested != nil:
		return *requested
	case key != nil:
		return PartitionOf(key, len(topic.Partitions))
	}

	var next int32
	for range topic.Partitions {
		next = int32((rw.nextPartition.Add(1) - 1) % uint64(len(topic.Partitions)))
		if topic.Partitions[next].Leader >= 0 {
			break
		}
	}
	return next
}

// ReadWriter reads and writes the records of a cluster, as one principal. It is safe for concurrent use if its Topics are.
type ReadWriter struct {
	Topics
	Client        *kgo.Client
	ClientOptions []kgo.Opt       // for creating additional clients
	Registry      *codec.Registry // nil if there is none
	// Deserializers apply to the queries that name none.
	Deserializers Deserializers
	// Types take precedence over Deserializers. The first one that matches applies.
	Types []codec.TopicType
	// CheckSubject fails unless the caller may read a subject of Registry. It is required for queries that name one.
	CheckSubject func(ctx context.Context, subject string) error
	Now          func() time.Time

	nextPartition atomic.Uint64 // round-robin counter for records without a key
}

// The isolation levels of Topics.ListOffsets.
const (
	isolationUncommitted int8 = 0
	isolationCommitted   int8 = 1
)

// Topics locates the partitions and offsets of a cluster's topics. sampler.Sampler implements it.
type Topics interface {
	// Metadata returns a recent snapshot.
	Metadata(ctx context.Context) (*clusterinfo.Metadata, error)
	// RefreshMetadata requests a new snapshot. If that fails, it returns the previous one, or nil.
	RefreshMetadata(ctx context.Context) *clusterinfo.Metadata
	// FindTopic returns a topic and the snapshot that has it.
	FindTopic(ctx context.Context, name string) (*clusterinfo.Metadata, *clusterinfo.Topic, error)
	// ListOffsets returns, for each partition, the first offset at or after a timestamp. isolation is 1 for read_committed.
	ListOffsets(
		ctx context.Context, isolation int8, timestamps map[clusterinfo.TopicPartition]int64,
	) map[clusterinfo.TopicPartition]clusterinfo.ListedOffset
	// Reader returns a reader of a topic that fetches up to maxBytes from each partition at a time.
	Reader(t *clusterinfo.Topic, maxBytes int32) *rangeread.Reader
	// DescribeConfigs returns the named configs of each resource.
	DescribeConfigs(
		ctx context.Context, kind kmsg.ConfigResourceType, resources, names []string,
	) (map[string][]kmsg.DescribeConfigsResponseResourceConfig, error)
	// CheckTopic fails if the principal is known to lack a permission on a topic.
	CheckTopic(ctx context.Context, op auth.Operation, topic string) error
}
