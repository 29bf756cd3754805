package manage

import "github.com/brolga-io/brolga/internal/client/jsontype"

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
	RetentionMs       string         `json:"retentionMs,omitempty" doc:"retention.ms; absent if unknown."`

	StaleSince *jsontype.Millis `json:"staleSince,omitempty" doc:"Set if the offsets are outdated: the time of the last sample, or 0 if there is none."`
}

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
	Protected        bool            `json:"protected" doc:"deletion.protection.enable; false if unknown."`
	Protectable      bool            `json:"protectable" doc:"Whether the brokers are brolga's, which have that config."`
	MinISR           int             `json:"minIsr" doc:"min.insync.replicas; 0 if unknown."`
	PartitionList    []Partition     `json:"partitionList"`
	GroupNames       []string        `json:"groupNames"`
	DeletionDisabled bool            `json:"deletionDisabled" doc:"Whether topic deletion is disabled on the brokers."`
	AsOf             jsontype.Millis `json:"asOf"`
}

// Partition is one partition of a topic.
type Partition struct {
	StaleSince *jsontype.Millis `json:"staleSince,omitempty" doc:"Set if the offsets are outdated: the time of the last sample, or 0 if there is none."`

	Partition   int32          `json:"partition"`
	Leader      int32          `json:"leader" doc:"-1 if there is none."`
	LeaderEpoch int32          `json:"leaderEpoch"`
	Preferred   bool           `json:"preferred" doc:"Whether the leader is the preferred replica."`
	Replicas    []Replica      `json:"replicas" doc:"In assignment order."`
	Start       jsontype.Int64 `json:"start" doc:"Log start offset; -1 if unknown."`
	End         jsontype.Int64 `json:"end" doc:"Log end offset; -1 if unknown."`
	Records     jsontype.Int64 `json:"records" doc:"End offset minus start offset; -1 if unknown."`
	Bytes       jsontype.Int64 `json:"bytes" doc:"Size of the leader's log; -1 if unknown."`
	In          float64        `json:"in" doc:"Records written per second; -1 if unknown."`
	Problem     string         `json:"problem,omitempty" doc:"Reason why the offsets are unknown."`
}

// Replica is one copy of a partition.
type Replica struct {
	Broker   int32          `json:"broker"`
	InSync   bool           `json:"inSync"`
	Offline  bool           `json:"offline"`
	Bytes    jsontype.Int64 `json:"bytes" doc:"-1 if unknown."`
	Lag      jsontype.Int64 `json:"lag" doc:"Offset lag behind the leader; -1 if unknown."`
	Adding   bool           `json:"adding" doc:"Whether a reassignment is adding this replica."`
	Removing bool           `json:"removing" doc:"Whether a reassignment is removing this replica."`
}

// AddPartitions increases the number of partitions.
type AddPartitions struct {
	Total int `json:"total" doc:"The new partition count."`
}

// DeleteRecords deletes the oldest records of partitions. Exactly one of all, timestamp and
// offsets is set.
type DeleteRecords struct {
	All       bool            `json:"all,omitempty" doc:"Delete all records, in all partitions unless partitions is set."`
	Timestamp *jsontype.Int64 `json:"timestamp,omitempty" doc:"Delete the records before this time, in all partitions unless partitions is set."`
	Offsets   []BeforeOffset  `json:"offsets,omitempty" doc:"Delete the records before these offsets."`

	Partitions []int32 `json:"partitions,omitempty"`
	TopicID    string  `json:"topicId,omitempty" doc:"If set, the request fails unless the topic still has this ID."`
}

// BeforeOffset is the new log start offset of a partition.
type BeforeOffset struct {
	Partition int32          `json:"partition"`
	Offset    jsontype.Int64 `json:"offset" doc:"First offset to keep; -1 for the end offset."`
}

// DeletedRecords contains the result for each partition.
type DeletedRecords struct {
	jsontype.Done
	Partitions []DeletedRange `json:"partitions"`
}

// DeletedRange is the range of deleted offsets in a partition.
type DeletedRange struct {
	Partition int32          `json:"partition"`
	From      jsontype.Int64 `json:"from"`
	To        jsontype.Int64 `json:"to" doc:"Exclusive: the first offset that is kept."`
	Problem   string         `json:"problem,omitempty"`
}

// PartitionResult is the result for one partition.
type PartitionResult struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	OK        bool   `json:"ok"`
	Problem   string `json:"problem,omitempty"`
}

// ConfigList contains the configs of a topic or a broker.
type ConfigList struct {
	Configs []Config `json:"configs" doc:"Sorted by name."`
}

// Config is a config with its effective value.
type Config struct {
	ConfigDoc
	Value    *string         `json:"value" doc:"null if the config is unset or sensitive."`
	Source   ConfigSource    `json:"source"`
	Synonyms []ConfigSynonym `json:"synonyms" doc:"Values that apply if this one is removed, in order of precedence."`
}

// ConfigDoc documents a config.
type ConfigDoc struct {
	Name      string   `json:"name"`
	Type      string   `json:"type" doc:"boolean, string, int, short, long, double, list, class, password."`
	Default   *string  `json:"default" doc:"null if there is no default or it is unknown."`
	Subject   string   `json:"subject" doc:"Category, such as Retention."`
	Doc       string   `json:"doc,omitempty"`
	Rule      string   `json:"rule,omitempty" doc:"Description of the valid values."`
	Values    []string `json:"values" doc:"The valid values, if they are enumerated."`
	Unit      string   `json:"unit,omitempty" doc:"Unit derived from the name, such as ms or bytes."`
	Sensitive bool     `json:"sensitive"`
	ReadOnly  bool     `json:"readOnly" doc:"Whether changing the config requires a broker restart."`
}

// ConfigSource is where a value was configured.
type ConfigSource string

// Values implements Enum.
func (ConfigSource) Values() []string {
	return []string{"topic", "broker", "cluster", "static", "default", "group", "client-metrics", "logger", "unknown"}
}

// ConfigSynonym is a value that applies if those before it are removed.
type ConfigSynonym struct {
	Name   string       `json:"name"`
	Value  *string      `json:"value"`
	Source ConfigSource `json:"source"`
}

// ConfigChange sets and unsets configs. If one of them fails, none is changed.
type ConfigChange struct {
	Set   map[string]string `json:"set,omitempty"`
	Unset []string          `json:"unset,omitempty" doc:"Configs to revert to their inherited or default values."`
}
