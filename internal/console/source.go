package console

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/records/rangeread"
	"github.com/brolga-io/brolga/internal/records/schemas"
)

// source is where records are read and written, as one principal. It is safe for concurrent use if its Topics are.
type source struct {
	Topics
	Client        *kgo.Client
	ClientOptions []kgo.Opt         // for creating additional clients
	Registry      *schemas.Registry // nil if there is none
	// Deserializers apply to the queries that name none.
	Deserializers records.Deserializers
	Now           func() time.Time

	nextPartition atomic.Uint64 // round-robin counter for records without a key
}

// Topics locates the partitions and offsets of a cluster's topics. The Cluster of package monitor/sampler implements it.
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
	// CheckTopic fails if the principal is known to lack a permission on a topic.
	CheckTopic(ctx context.Context, op auth.Operation, topic string) error
}
