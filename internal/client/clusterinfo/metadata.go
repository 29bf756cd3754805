package clusterinfo

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
)

// PartitionMemory returns the per-partition limit, in bytes, on the decoded records that a reader of the topic may
// hold.
func (t *Topic) PartitionMemory() int {
	const (
		total   = 32 << 20 // shared by all partitions
		minimum = 16 << 10
		limit   = 4 << 20
	)
	return min(max(total/max(1, len(t.Partitions)), minimum), limit)
}

// TopicPartition identifies a partition.
type TopicPartition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
}

// String formats the partition as topic-partition.
func (tp TopicPartition) String() string { return fmt.Sprintf("%s-%d", tp.Topic, tp.Partition) }

// ComparePartitions orders partitions by topic name, then by partition number.
func ComparePartitions(a, b TopicPartition) int {
	return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

// SortedPartitions returns the keys of m in the order of ComparePartitions.
func SortedPartitions[V any](m map[TopicPartition]V) []TopicPartition {
	tps := slices.AppendSeq(make([]TopicPartition, 0, len(m)), maps.Keys(m))
	slices.SortFunc(tps, ComparePartitions)
	return tps
}

// Metadata is an immutable snapshot of a cluster's brokers and topics.
type Metadata struct {
	At                 time.Time
	ClusterID          string
	Controller         int32
	Brokers            []Broker // sorted by ID, including offline brokers
	Topics             map[string]*Topic
	Names              []string // sorted
	Internal           int      // number of internal topics
	Partitions         int      // including internal topics
	InternalPartitions int

	Degraded []string // topics with offline or under-replicated partitions, sorted
}

// Broker describes a broker and its advertised address.
type Broker struct {
	ID     int32
	Host   string
	Port   int32
	Rack   string
	Online bool
}

// Topic describes a topic. UnderReplicated and Offline are partition counts.
type Topic struct {
	Name              string
	ID                [16]byte
	Internal          bool
	Partitions        []Partition // indexed by partition
	ReplicationFactor int         // the maximum over all partitions
	UnderReplicated   int
	Offline           int
	Problem           error // why the topic could not be described, or nil
}

// Partition describes a partition. Leader is -1 if it is offline.
type Partition struct {
	Leader   int32
	Epoch    int32
	Replicas []int32
	ISR      []int32
	Offline  []int32
	// Adding lists the replicas that a reassignment is adding. It is empty if the sampler has not found out.
	Adding []int32
	// CaughtUp is set if the ISR was found to be complete just after the snapshot.
	CaughtUp bool
}

// Broker returns the broker with the given ID.
func (m *Metadata) Broker(id int32) (Broker, bool) {
	i := slices.IndexFunc(m.Brokers, func(b Broker) bool { return b.ID == id })
	if i < 0 {
		return Broker{}, false
	}
	return m.Brokers[i], true
}

// Online returns the number of online brokers.
func (m *Metadata) Online() int {
	n := 0
	for _, b := range m.Brokers {
		if b.Online {
			n++
		}
	}
	return n
}

// Topic returns the named topic, or a 404 error if it does not exist. A topic that has a Problem is returned with that error.
func (m *Metadata) Topic(name string) (*Topic, error) {
	t := m.Topics[name]
	if t == nil {
		return nil, &failure.Error{
			Status: 404, Code: kerr.UnknownTopicOrPartition.Message, Message: "Topic " + wording.Clip(name, 249) + " does not exist.",
		}
	}
	return t, t.Problem
}

// IsInternal reports whether the topic is marked as internal, belongs to the schema registry, or starts with two underscores.
func (t *Topic) IsInternal() bool {
	return t.Internal || t.Name == "_schemas" || strings.HasPrefix(t.Name, "__")
}

// Address returns the advertised host:port, or "" if it is unknown.
func (b Broker) Address() string {
	if b.Host == "" {
		return ""
	}
	return net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
}

// Special timestamps in a ListOffsets request.
const (
	AtEnd   int64 = -1
	AtStart int64 = -2
)

// ListedOffset is the ListOffsets result for one partition.
type ListedOffset struct {
	Offset    int64
	Timestamp int64
	Err       error
}

// Bounds holds the start offset and the end offset (exclusive) of a partition.
type Bounds struct{ Start, End int64 }

// LiveBrokers returns the brokers of a response, unless they are listed only because all are fenced. Such a response names neither a
// controller nor a leader, whereas a cluster with ZooKeeper keeps its leaders while it has no controller.
func LiveBrokers(resp *kmsg.MetadataResponse) []kmsg.MetadataResponseBroker {
	hasLeader := func(t kmsg.MetadataResponseTopic) bool {
		return slices.ContainsFunc(t.Partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Leader >= 0 })
	}
	if resp.ControllerID < 0 && !slices.ContainsFunc(resp.Topics, hasLeader) {
		return nil
	}
	return resp.Brokers
}
