package view

import (
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
)

// MessagePage is a page of records, merged across partitions by timestamp. It is sorted newest first for PositionNewest
// and oldest first otherwise.
type MessagePage struct {
	Messages []records.Message      `json:"messages"`
	Next     string                 `json:"next,omitempty" doc:"Cursor of the next page; absent on the last page."`
	Previous string                 `json:"previous,omitempty" doc:"Cursor of the previous page; absent on the first page."`
	Progress records.Progress       `json:"progress"`
	Ranges   []records.OffsetBounds `json:"ranges" doc:"Start and end offsets of the partitions at the time of the query."`
}

// FullMessage limits the size of a single record in a response.
type FullMessage struct {
	MaxBytes int `json:"maxBytes,omitempty" doc:"Limit for each of the key and the value. Default: 1048576, at most 8388608. downloadPayload has no limit."`
	records.Deserializers
}

// ScanEvent is a line of the response to a scan. Exactly one field is set.
type ScanEvent struct {
	Message  *records.Message  `json:"message,omitempty"`
	Progress *records.Progress `json:"progress,omitempty" doc:"Sent about four times per second."`
	End      *ScanEnd          `json:"end,omitempty" doc:"Final event on success."`
	Error    *failure.Problem  `json:"error,omitempty" doc:"Final event on failure."`
}

// ScanEnd is the result of a scan.
type ScanEnd struct {
	Progress records.Progress `json:"progress"`
	Next     string           `json:"next,omitempty" doc:"Cursor for continuing the scan."`
	Range    string           `json:"range,omitempty" doc:"After a count, a cursor that selects the same offsets again, without later records."`
}

// ExportQuery selects the records to export.
type ExportQuery struct {
	records.MessageQuery
	Format ExportFormat `json:"format,omitempty" doc:"Default: ndjson, as from brolga consume --json: oldest first, without transaction markers."`
	Raw    bool         `json:"raw,omitempty" doc:"Export the stored bytes instead of the decoded text, which search and filter still use."`
}

// ExportFormat is a file format.
type ExportFormat string

// Values implements Enum.
func (ExportFormat) Values() []string { return []string{"ndjson", "csv"} }

// FilterCheck is a filter to validate, and optionally a record to test it against.
type FilterCheck struct {
	Filter    string          `json:"filter"`
	Cluster   string          `json:"cluster,omitempty" doc:"Together with topic, partition and offset, identifies a record to test the filter against."`
	Topic     string          `json:"topic,omitempty"`
	Partition int32           `json:"partition,omitempty"`
	Offset    *jsontype.Int64 `json:"offset,omitempty"`
	Sample    *Sample         `json:"sample,omitempty" doc:"A sample record to test the filter against."`
	records.Deserializers
}

// Sample is a user-supplied record for testing a filter.
type Sample struct {
	Key     *string           `json:"key"`
	Value   *string           `json:"value"`
	Headers map[string]string `json:"headers,omitempty"`
}

// FilterVerdict is the result of validating a filter.
type FilterVerdict struct {
	IsFilter bool   `json:"isFilter" doc:"Whether a search box should take the input for a filter, valid or not, rather than for text."`
	OK       bool   `json:"ok" doc:"Whether the filter is valid."`
	Problem  string `json:"problem,omitempty"`
	Position int    `json:"position" doc:"Position of the error, in characters."`
	Length   int    `json:"length" doc:"Length of the invalid text, in characters."`
	Meaning  string `json:"meaning,omitempty" doc:"The parsed expression in fully parenthesized form."`
	Tried    bool   `json:"tried"`
	Matches  bool   `json:"matches" doc:"Whether the record matches. Meaningful only if tried is true."`
}

// CommandQuery selects the records that a command is to print.
type CommandQuery struct {
	records.MessageQuery
	Follow bool `json:"follow,omitempty" doc:"Print new records instead."`
}

// SavedSearch is a search that all users of the console can see.
type SavedSearch struct {
	Name  string `json:"name"`
	Query string `json:"query" doc:"The search parameters, as a URL query string."`
}

// SavedSearches contains the saved searches of a topic, sorted by name.
type SavedSearches struct {
	Searches []SavedSearch `json:"searches"`
}
