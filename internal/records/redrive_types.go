package records

import "github.com/brolga-io/brolga/internal/jsontype"

// Redrive produces dead letters back to their original topics. If Records is empty, it redrives all records present at
// the start.
type Redrive struct {
	Records []RecordRef `json:"records,omitempty" doc:"Redrive only these records, at most 1000."`
	Search  string      `json:"q,omitempty" doc:"Redrive only records that contain this text in the key, value or headers."`
	Again   bool        `json:"again,omitempty" doc:"Include records that have already been redriven."`
	ByKey   bool        `json:"byKey,omitempty" doc:"Partition by key instead of using the original partition."`

	IgnoreTimestamps bool `json:"ignoreTimestamps,omitempty" doc:"Accept an original record that is newer than its dead letter."`
	Deserializers
}

// RedriveProgress counts dead letters.
type RedriveProgress struct {
	Seen    jsontype.Int64 `json:"seen" doc:"Records scanned so far."`
	Total   jsontype.Int64 `json:"total" doc:"Upper bound on the number of records to scan."`
	Sent    jsontype.Int64 `json:"sent" doc:"Records redriven, or that would be redriven in a dry run."`
	Before  jsontype.Int64 `json:"before" doc:"Records skipped because they had already been redriven."`
	Failed  jsontype.Int64 `json:"failed"`
	Targets []TopicCount   `json:"targets" doc:"Record counts by destination topic, for at most 100 topics."`
	Reasons []TopicCount   `json:"reasons" doc:"Failure counts by reason, for at most 20 reasons."`
}

// TopicCount is a record count for a topic or a failure reason.
type TopicCount struct {
	Name  string         `json:"name"`
	Count jsontype.Int64 `json:"count"`
}

// RedriveEnd is the result of a redrive.
type RedriveEnd struct {
	jsontype.Done
	RedriveProgress
}
