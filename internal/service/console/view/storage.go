package view

import "github.com/brolga-io/brolga/internal/client/jsontype"

// StorageQuery selects the replicas that Storage lists.
type StorageQuery struct {
	Topic string `json:"topic,omitempty" doc:"List all replicas of this topic. By default, only replicas with a problem are listed."`
}

// Storage is the state of tiered storage.
type Storage struct {
	Unsupported bool             `json:"unsupported" doc:"Whether the brokers cannot report on tiered storage, as with Apache Kafka."`
	InUse       bool             `json:"inUse" doc:"Whether a broker has an object store, or needs one."`
	Brokers     []StorageBroker  `json:"brokers"`
	Topics      []StorageTopic   `json:"topics"`
	Replicas    []StorageReplica `json:"replicas" doc:"At most 10,000."`
	Collected   jsontype.Millis  `json:"collected,omitempty" doc:"When garbage collection last completed."`
}

// StorageBroker is a broker's connection to the object store.
type StorageBroker struct {
	ID          int32  `json:"id"`
	URL         string `json:"url" doc:"The value of storage.url."`
	Error       string `json:"error,omitempty" doc:"Why requests to the store are failing."`
	Unreachable string `json:"unreachable,omitempty" doc:"Why the broker did not report. The partitions that it leads are then missing."`
}

// StorageSizes are the sizes of tiered partitions. Records that are uploaded but not yet evicted count as both local and remote.
type StorageSizes struct {
	LocalBytes  jsontype.Int64 `json:"localBytes" doc:"Of one replica."`
	RemoteBytes jsontype.Int64 `json:"remoteBytes"`
	LagBytes    jsontype.Int64 `json:"lagBytes" doc:"The size of the segments that are due for upload."`
	LagMs       jsontype.Int64 `json:"lagMs" doc:"How long the oldest of them has been waiting."`
}

// StorageTopic is a tiered topic, as reported by its leaders.
type StorageTopic struct {
	Name       string       `json:"name"`
	Partitions int          `json:"partitions"`
	Sizes      StorageSizes `json:"sizes"`
}

// StorageReplica is a replica of a tiered partition.
type StorageReplica struct {
	Topic            string         `json:"topic"`
	Partition        int32          `json:"partition"`
	Broker           int32          `json:"broker"`
	Leader           bool           `json:"leader"`
	StartOffset      jsontype.Int64 `json:"startOffset"`
	LocalStartOffset jsontype.Int64 `json:"localStartOffset"`
	RemoteEndOffset  jsontype.Int64 `json:"remoteEndOffset"`
	EndOffset        jsontype.Int64 `json:"endOffset"`
	Sizes            StorageSizes   `json:"sizes"`
	Problem          string         `json:"problem,omitempty"`
}
