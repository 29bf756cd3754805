package view

import "github.com/brolga-io/brolga/internal/jsontype"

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
	Topics  []TopicRow      `json:"topics"`
	Total   int             `json:"total" doc:"Number of topics in the cluster. Internal topics are counted only if internal is set."`
	Matched int             `json:"matched" doc:"Number of topics that match the query."`
	AsOf    jsontype.Millis `json:"asOf"`
}

// TopicRow is a topic in the list.
type TopicRow struct {
	Name              string         `json:"name"`
	Internal          bool           `json:"internal"`
	Partitions        int            `json:"partitions"`
	ReplicationFactor int            `json:"replicationFactor"`
	UnderReplicated   int            `json:"underReplicated"`
	Offline           int            `json:"offline"`
	Records           jsontype.Int64 `json:"records" doc:"Sum of end offset minus start offset over all partitions; -1 if unknown."`
	Exact             bool           `json:"exact" doc:"Whether records is the exact number, because the topic is not compacted and has no transaction markers."`
	Bytes             jsontype.Int64 `json:"bytes" doc:"Disk usage of all replicas; -1 if unknown."`
	In                float64        `json:"in" doc:"Records written per second; -1 if unknown."`
	Groups            int            `json:"groups" doc:"Number of groups with committed offsets in the topic."`
	Lag               jsontype.Int64 `json:"lag" doc:"Largest lag of any group; -1 if there are no groups."`
	CleanupPolicy     string         `json:"cleanupPolicy,omitempty"`

	StaleSince *jsontype.Millis `json:"staleSince,omitempty" doc:"Set if the offsets are outdated: the time of the last sample, or 0 if there is none."`
}

// NewTopic is a topic to be created.
type NewTopic struct {
	Name              string            `json:"name"`
	Partitions        int32             `json:"partitions" doc:"-1 for the broker default."`
	ReplicationFactor int16             `json:"replicationFactor" doc:"-1 for the broker default."`
	Configs           map[string]string `json:"configs,omitempty"`
}

// CloneTopic creates a topic with the partitions, replication factor and configs of another
// one, but without its records.
type CloneTopic struct {
	Name string `json:"name"`
}

// TopicDefaults contains the defaults for a new topic.
type TopicDefaults struct {
	Brokers           int         `json:"brokers" doc:"Number of online brokers, which is the maximum replication factor."`
	Partitions        int32       `json:"partitions" doc:"num.partitions."`
	ReplicationFactor int16       `json:"replicationFactor" doc:"default.replication.factor."`
	Configs           []ConfigDoc `json:"configs" doc:"All topic configs with their defaults in this cluster."`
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

// BulkResult contains the result for each topic or group.
type BulkResult struct {
	jsontype.Done
	Results []ItemResult `json:"results"`
}

// ItemResult is the result for one topic or group.
type ItemResult struct {
	Name    string `json:"name"`
	OK      bool   `json:"ok"`
	Problem string `json:"problem,omitempty"`
}

// Topic is a topic with all details.
type Topic struct {
	TopicRow
	ID               string          `json:"id"`
	Tiered           bool            `json:"tiered" doc:"remote.storage.enable; false if unknown."`
	MinISR           int             `json:"minIsr" doc:"min.insync.replicas; 0 if unknown."`
	PartitionList    []Partition     `json:"partitionList"`
	GroupNames       []string        `json:"groupNames"`
	DeletionDisabled bool            `json:"deletionDisabled" doc:"Whether topic deletion is disabled on the brokers."`
	AsOf             jsontype.Millis `json:"asOf"`
}
