package view

import (
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/manage"
)

// Election triggers a leader election.
type Election struct {
	Unclean    bool    `json:"unclean,omitempty" doc:"Allow an out-of-sync replica to become leader, which may lose records."`
	Partitions []int32 `json:"partitions,omitempty" doc:"Default: all."`
}

// Elected contains the result for each partition.
type Elected struct {
	jsontype.Done
	Partitions []manage.PartitionResult `json:"partitions"`
}

// ProducerList contains the active producers of a topic.
type ProducerList struct {
	Producers []Producer `json:"producers"`
}

// Producer is an idempotent or transactional producer of a partition.
type Producer struct {
	Partition    int32           `json:"partition"`
	ProducerID   jsontype.Int64  `json:"producerId"`
	Epoch        int32           `json:"epoch"`
	LastSequence int32           `json:"lastSequence"`
	LastWrite    jsontype.Int64  `json:"lastWrite" doc:"Timestamp of the last write."`
	OpenTxnFrom  *jsontype.Int64 `json:"openTxnFrom,omitempty" doc:"First offset of the producer's open transaction."`
}
