package view

import (
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
)

// TopicQuery selects a page of topics.
type TopicQuery struct {
	Search   string    `json:"q,omitempty" doc:"Case-insensitive substring of the name. If there are several words, all must match."`
	Internal bool      `json:"internal,omitempty" doc:"Include internal topics."`
	Sort     TopicSort `json:"sort,omitempty" doc:"Default: name."`
	Desc     bool      `json:"desc,omitempty"`
	Health   string    `json:"health,omitempty" doc:"Set to problem to return only topics with offline or under-replicated partitions."`
	Offset   int       `json:"offset,omitempty" doc:"Rows to skip."`
	Limit    int       `json:"limit,omitempty" doc:"Default: 100. At most limits.pageSize."`
}

// TopicSort is a column to sort topics by.
type TopicSort string

// Values implements Enum.
func (TopicSort) Values() []string {
	return []string{"name", "partitions", "replicationFactor", "records", "bytes", "in", "groups", "lag", "health"}
}

// TopicPage is a page of topics.
type TopicPage struct {
	Topics  []manage.TopicRow `json:"topics"`
	Total   int               `json:"total" doc:"Number of topics in the cluster. Internal topics are counted only if internal is set."`
	Matched int               `json:"matched" doc:"Number of topics that match the query."`
	AsOf    jsontype.Millis   `json:"asOf"`
}

// CloneTopic creates a topic with the partitions, replication factor and configs of another
// one, but without its records.
type CloneTopic struct {
	Name string `json:"name"`
}

// TopicDefaults contains the defaults for a new topic.
type TopicDefaults struct {
	Brokers           int                `json:"brokers" doc:"Number of online brokers, which is the maximum replication factor."`
	Partitions        int32              `json:"partitions" doc:"num.partitions; 0 if unknown."`
	ReplicationFactor int16              `json:"replicationFactor" doc:"default.replication.factor; 0 if unknown."`
	Configs           []manage.ConfigDoc `json:"configs" doc:"All topic configs with their defaults in this cluster."`
}

// BulkTopics performs an action on several topics.
type BulkTopics struct {
	Action TopicAction       `json:"action"`
	Topics []string          `json:"topics"`
	Set    map[string]string `json:"set,omitempty" doc:"Configs to set, if action is config."`
	Unset  []string          `json:"unset,omitempty" doc:"Configs to unset, if action is config."`
}

// TopicAction is an action on several topics.
type TopicAction string

// Actions on several topics.
const (
	ActionDelete TopicAction = "delete"
	ActionPurge  TopicAction = "purge"
	ActionConfig TopicAction = "config"
)

// Values implements Enum.
func (TopicAction) Values() []string { return []string{"delete", "purge", "config"} }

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
