package view

import (
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
)

// PartitionerQuery requests the partition for a key.
type PartitionerQuery struct {
	Key        string           `json:"key,omitempty"`
	Encoding   records.Encoding `json:"encoding,omitempty"`
	Partitions int32            `json:"partitions,omitempty" doc:"Partition count. Default: the partition count of topic."`
	Cluster    string           `json:"cluster,omitempty"`
	Topic      string           `json:"topic,omitempty"`
}

// Partitioner contains the steps by which Java's default partitioner selects a partition.
type Partitioner struct {
	Key        string        `json:"key"`
	Bytes      string        `json:"bytes" doc:"The key's bytes in hex."`
	Length     int           `json:"length"`
	Seed       string        `json:"seed" doc:"The seed 0x9747b28c and the result of XORing it with the key length."`
	Steps      []Murmur2Step `json:"steps" doc:"At most 16 steps. Intermediate steps are omitted for long keys."`
	Hash       int32         `json:"hash" doc:"murmur2(key), signed."`
	Positive   int32         `json:"positive" doc:"hash & 0x7fffffff."`
	Partitions int32         `json:"partitions"`
	Partition  int32         `json:"partition" doc:"positive modulo partitions."`
	Formula    string        `json:"formula" doc:"The whole computation on one line."`
}

// Murmur2Step is one step of murmur2.
type Murmur2Step struct {
	What string `json:"what" doc:"The input bytes, or the finalization step."`
	K    string `json:"k,omitempty" doc:"The mixed word in hex."`
	H    string `json:"h" doc:"The hash after the step in hex."`
}

// LearnQuery contains the names that the user has chosen in the tour.
type LearnQuery struct {
	Topic string `json:"topic,omitempty" doc:"Default: mytopic."`
	Group string `json:"group,omitempty" doc:"Default: Pizza."`
	Key   string `json:"key,omitempty" doc:"Default: my key."`
}

// LearnFacts is the user's progress in the tour, derived from the cluster.
type LearnFacts struct {
	TopicExists       bool             `json:"topicExists"`
	Partitions        int              `json:"partitions"`
	ReplicationFactor int              `json:"replicationFactor"`
	Brokers           int              `json:"brokers"`
	BrokersOffline    int              `json:"brokersOffline"`
	UnderReplicated   int              `json:"underReplicated" doc:"Number of under-replicated partitions in the topic."`
	Records           jsontype.Int64   `json:"records"`
	Readers           int              `json:"readers" doc:"Number of consumers, in any group, that are currently reading the topic."`
	Keyless           jsontype.Int64   `json:"keyless" doc:"Records without a key among the last 1000 records of the topic."`
	Keyed             jsontype.Int64   `json:"keyed"`
	WithKey           jsontype.Int64   `json:"withKey" doc:"Records with the tour's key."`
	PerPartition      []PartitionTally `json:"perPartition"`
	KeyPartitions     []int32          `json:"keyPartitions" doc:"Partitions that contain the tour's key, normally exactly one."`
	Partitioner       Partitioner      `json:"partitioner"`
	GroupExists       bool             `json:"groupExists"`
	GroupState        string           `json:"groupState,omitempty"`
	GroupMembers      int              `json:"groupMembers"`
	GroupLag          jsontype.Int64   `json:"groupLag"`
	GroupCommitted    jsontype.Int64   `json:"groupCommitted" doc:"Sum of the group's committed offsets in the topic."`
	LagWas            jsontype.Int64   `json:"lagWas" doc:"The largest recent lag of the group."`
	AsOf              jsontype.Millis  `json:"asOf"`
}

// PartitionTally counts the recent records of a partition.
type PartitionTally struct {
	Partition int32          `json:"partition"`
	Records   jsontype.Int64 `json:"records"`
	Keyless   jsontype.Int64 `json:"keyless"`
	Keyed     jsontype.Int64 `json:"keyed"`
	WithKey   jsontype.Int64 `json:"withKey"`
	Leader    int32          `json:"leader"`
	InSync    int            `json:"inSync"`
	Replicas  int            `json:"replicas"`
}
