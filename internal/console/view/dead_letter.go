package view

import (
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/records"
)

// DeadLetterQuery selects a page of dead letters, newest first.
type DeadLetterQuery struct {
	Search string `json:"q,omitempty" doc:"Case-insensitive text to find in the key, value or headers."`
	Limit  int    `json:"limit,omitempty" doc:"Default: 50."`
	Cursor string `json:"cursor,omitempty" doc:"The next or previous cursor of an earlier page. The other parameters must not change."`
	records.Deserializers
}

// DeadLetterPage is a page of dead letters.
type DeadLetterPage struct {
	Letters  []DeadLetter   `json:"letters"`
	Next     string         `json:"next,omitempty"`
	Previous string         `json:"previous,omitempty"`
	Progress Progress       `json:"progress"`
	Total    jsontype.Int64 `json:"total" doc:"Number of offsets in the topic, an upper bound on the number of records."`
	SentBack jsontype.Int64 `json:"sentBack" doc:"Number of records that have been redriven."`
	Memory   string         `json:"memory" doc:"The group whose committed offsets track the redrive progress."`
	Problem  string         `json:"problem,omitempty" doc:"Reason why the redrive progress is unknown."`
}

// DeadLetter is a record that could not be processed.
type DeadLetter struct {
	Partition int32          `json:"partition"`
	Offset    jsontype.Int64 `json:"offset"`
	Timestamp jsontype.Int64 `json:"timestamp" doc:"Milliseconds since 1970; -1 if absent."`
	Key       Payload        `json:"key"`
	Value     Payload        `json:"value"`
	Origin    *Origin        `json:"origin" doc:"null if the record has no dead letter headers."`
	SentBack  bool           `json:"sentBack"`
}

// Origin describes the original position of a dead letter and the error that caused it.
type Origin struct {
	By        OriginKind     `json:"by"`
	Topic     string         `json:"topic"`
	Partition int32          `json:"partition" doc:"-1 if unknown."`
	Offset    jsontype.Int64 `json:"offset" doc:"-1 if unknown."`
	Reader    string         `json:"reader,omitempty" doc:"The connector or group that failed to process the record."`
	Error     string         `json:"error,omitempty" doc:"Exception class."`
	Message   string         `json:"message,omitempty"`
	Trace     string         `json:"trace,omitempty" doc:"Stack trace, truncated to 16 KiB."`
	Attempts  int            `json:"attempts,omitempty" doc:"Number of delivery attempts in a share group."`
}

// OriginKind is the software that wrote a dead letter.
type OriginKind string

// Values implements Enum.
func (OriginKind) Values() []string { return []string{"connect", "spring", "share", "streams", "skip"} }

// Redrive produces dead letters back to their original topics. If Records is empty, it redrives all records present at
// the start.
type Redrive struct {
	Records []RecordRef `json:"records,omitempty" doc:"Redrive only these records, at most 1000."`
	Search  string      `json:"q,omitempty" doc:"Redrive only records that contain this text in the key, value or headers."`
	Again   bool        `json:"again,omitempty" doc:"Include records that have already been redriven."`
	ByKey   bool        `json:"byKey,omitempty" doc:"Partition by key instead of using the original partition."`

	IgnoreTimestamps bool `json:"ignoreTimestamps,omitempty" doc:"Accept an original record that is newer than its dead letter."`
	records.Deserializers
}

// RedriveEvent is a line of the response to a redrive. Exactly one field is set.
type RedriveEvent struct {
	Progress *RedriveProgress `json:"progress,omitempty" doc:"Sent about four times per second."`
	End      *RedriveEnd      `json:"end,omitempty" doc:"Final event on success."`
	Error    *failure.Problem `json:"error,omitempty" doc:"Final event on failure."`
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
