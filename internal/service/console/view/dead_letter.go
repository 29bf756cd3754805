package view

import (
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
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
	Letters  []DeadLetter     `json:"letters"`
	Next     string           `json:"next,omitempty"`
	Previous string           `json:"previous,omitempty"`
	Progress records.Progress `json:"progress"`
	Total    jsontype.Int64   `json:"total" doc:"Number of offsets in the topic, an upper bound on the number of records."`
	SentBack jsontype.Int64   `json:"sentBack" doc:"Number of records that have been redriven."`
	Memory   string           `json:"memory" doc:"The group whose committed offsets track the redrive progress."`
	Problem  string           `json:"problem,omitempty" doc:"Reason why the redrive progress is unknown."`
}

// DeadLetter is a record that could not be processed.
type DeadLetter struct {
	Partition int32           `json:"partition"`
	Offset    jsontype.Int64  `json:"offset"`
	Timestamp jsontype.Int64  `json:"timestamp" doc:"Milliseconds since 1970; -1 if absent."`
	Key       records.Payload `json:"key"`
	Value     records.Payload `json:"value"`
	Origin    *Origin         `json:"origin" doc:"null if the record has no dead letter headers."`
	SentBack  bool            `json:"sentBack"`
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

	LastAttempt string `json:"lastAttempt,omitempty" doc:"How a share group's last attempt ended: released, expired or disconnected."`
}

// OriginKind is the software that wrote a dead letter.
type OriginKind string

// Values implements Enum.
func (OriginKind) Values() []string { return []string{"connect", "spring", "share", "streams", "skip"} }

// RedriveEvent is a line of the response to a redrive. Exactly one field is set.
type RedriveEvent struct {
	Progress *records.RedriveProgress `json:"progress,omitempty" doc:"Sent about four times per second."`
	End      *records.RedriveEnd      `json:"end,omitempty" doc:"Final event on success."`
	Error    *failure.Problem         `json:"error,omitempty" doc:"Final event on failure."`
}
