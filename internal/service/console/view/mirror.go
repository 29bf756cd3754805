package view

import "github.com/brolga-io/brolga/internal/client/jsontype"

// Mirrors is the state of a cluster's mirrors.
type Mirrors struct {
	Unsupported bool     `json:"unsupported" doc:"Whether the brokers have no mirroring, as with Apache Kafka."`
	Mirrors     []Mirror `json:"mirrors"`
}

// MirrorLag is how far a copy is behind its source.
type MirrorLag struct {
	Records *jsontype.Int64 `json:"records" doc:"Null if unknown."`
	Seconds *float64        `json:"seconds" doc:"Null if unknown."`
}

// Mirror copies topics and group offsets from another cluster.
type Mirror struct {
	Name             string         `json:"name"`
	SourceClusterID  string         `json:"sourceClusterId"`
	State            string         `json:"state"`
	Error            string         `json:"error,omitempty" doc:"A problem that is being retried."`
	Throttle         jsontype.Int64 `json:"throttle" doc:"In bytes per second; 0 if there is no limit."`
	Lag              MirrorLag      `json:"lag"`
	OffsetAgeSeconds *float64       `json:"offsetAgeSeconds" doc:"The age of the stored group offsets; null if unknown."`
	Remarks          []string       `json:"remarks" doc:"The topics and groups that are not being copied, and why."`
	Topics           []MirrorTopic  `json:"topics"`
	PromoteCommand   string         `json:"promoteCommand"`
}

// MirrorTopic is a topic that is or was mirrored.
type MirrorTopic struct {
	Name     string    `json:"name"`
	State    string    `json:"state"`
	Lag      MirrorLag `json:"lag"`
	Percent  *float64  `json:"percent" doc:"The share of the source's offsets that has been copied; null if unknown."`
	Ready    bool      `json:"ready" doc:"Whether no obstacle to a promotion is known. The promotion itself checks again."`
	Problems []string  `json:"problems" doc:"The obstacles to a promotion, or the problems since it."`
}
