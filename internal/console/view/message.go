package view

import "github.com/brolga-io/brolga/internal/console/serde"

// MessageQuery says which messages of a topic to read and in which order.
type MessageQuery struct {
	Position   Position  `json:"position,omitempty" doc:"Default: newest."`
	Partitions []int32   `json:"partitions,omitempty" doc:"Default: all. Repeat the parameter for several."`
	Offset     *Int64    `json:"offset,omitempty" doc:"For position offset."`
	Timestamp  *Int64    `json:"timestamp,omitempty" doc:"For position time, milliseconds since 1970."`
	Until      *Int64    `json:"until,omitempty" doc:"Stop at this time, exclusive."`
	Filter     string    `json:"filter,omitempty" doc:"An expression, see checkFilter."`
	Search     string    `json:"q,omitempty" doc:"Text that must occur in key, value or a header, any case."`
	Isolation  Isolation `json:"isolation,omitempty" doc:"Default: read_uncommitted."`
	Limit      int       `json:"limit,omitempty" doc:"Messages per page. Default: 50, at most limits.pageSize. In a scan or export, 0 means all."`
	Cursor     string    `json:"cursor,omitempty" doc:"next or previous of an earlier page; the other fields must be as they were."`
	Control    bool      `json:"control,omitempty" doc:"Show the markers of transactions too."`
	Fields     []string  `json:"fields,omitempty" doc:"Fields to return with each message, named as in a filter: value.customer.id. At most 20."`
	Deserializers
}

// Deserializers selects how keys and values are decoded for display, search, columns and export.
type Deserializers struct {
	KeyDeserializer   Deserializer `json:"keyDeserializer,omitempty" doc:"Default: auto."`
	ValueDeserializer Deserializer `json:"valueDeserializer,omitempty" doc:"Default: auto."`
}

// Deserializer is the name of a deserializer. auto detects the format of each record.
type Deserializer string

// Values returns all values.
func (Deserializer) Values() []string { return serde.Names() }

// Unavailable describes the partitions that are missing from a result. It is empty if there are none.
type Unavailable struct {
	UnavailablePartitions []int32 `json:"unavailablePartitions,omitempty" doc:"Partitions that could not be read."`
	Warning               string  `json:"warning,omitempty" doc:"Names the unavailable partitions and the cause."`
}

// Position is where to start reading.
type Position string

// Positions. From newest one reads backwards, from all others forwards.
const (
	PositionNewest Position = "newest"
	PositionOldest Position = "oldest"
	PositionOffset Position = "offset"
	PositionTime   Position = "time"
)

// Values returns all values.
func (Position) Values() []string { return []string{"newest", "oldest", "offset", "time"} }

// Isolation is the isolation level for reading.
type Isolation string

// Isolation levels.
const (
	ReadUncommitted Isolation = "read_uncommitted"
	ReadCommitted   Isolation = "read_committed"
)

// Values returns all values.
func (Isolation) Values() []string { return []string{"read_uncommitted", "read_committed"} }

// MessagePage is a page of messages, merged over partitions by time: newest
// first where position is newest, else oldest first.
type MessagePage struct {
	Messages []Message      `json:"messages"`
	Next     string         `json:"next,omitempty" doc:"Cursor of what follows in the same direction; absent at the end."`
	Previous string         `json:"previous,omitempty" doc:"Cursor of what came before this page; absent on the first."`
	Progress Progress       `json:"progress"`
	Ranges   []OffsetBounds `json:"ranges" doc:"The partitions that were read, with their ends at that moment."`
}

// OffsetBounds are the first offset of a partition and the one after the last record.
type OffsetBounds struct {
	Partition int32 `json:"partition"`
	Start     Int64 `json:"start"`
	End       Int64 `json:"end"`
}

// Progress is the progress of a scan.
type Progress struct {
	Scanned  Int64  `json:"scanned" doc:"Messages looked at."`
	Matched  Int64  `json:"matched" doc:"Messages that passed the filter."`
	Total    Int64  `json:"total" doc:"Messages in range when it began, at most."`
	Bytes    Int64  `json:"bytes" doc:"Bytes of records looked at."`
	Errors   Int64  `json:"errors" doc:"Messages on which the filter could not be computed, for example no JSON."`
	Problem  string `json:"problem,omitempty" doc:"The first of these errors."`
	Millis   Millis `json:"millis" doc:"Time taken."`
	Complete bool   `json:"complete" doc:"Whether the whole range was read. If not, continue with next."`
	Stopped  string `json:"stopped,omitempty" doc:"Which limit: limit, time, bytes."`
	Unavailable
}

// Message is a record.
type Message struct {
	Partition     int32     `json:"partition"`
	Offset        Int64     `json:"offset"`
	Timestamp     Int64     `json:"timestamp" doc:"Milliseconds since 1970; -1: none."`
	LogAppendTime bool      `json:"logAppendTime" doc:"The broker's clock, not the producer's."`
	Key           Payload   `json:"key"`
	Value         Payload   `json:"value"`
	Headers       []Header  `json:"headers"`
	Compression   string    `json:"compression" doc:"none, gzip, snappy, lz4, zstd."`
	LeaderEpoch   int32     `json:"leaderEpoch"`
	ProducerID    Int64     `json:"producerId" doc:"-1: none."`
	ProducerEpoch int32     `json:"producerEpoch"`
	Transactional bool      `json:"transactional"`
	Outcome       Outcome   `json:"outcome,omitempty" doc:"Outcome of the record's transaction, if it has one. Not known in a tail."`
	Control       string    `json:"control,omitempty" doc:"commit or abort: the marker of a transaction, not a message."`
	Fields        []*string `json:"fields,omitempty" doc:"The requested fields in order; null if there is no such field."`
	Note          string    `json:"note,omitempty" doc:"Meaning of the record, for internal topics."`
}

// Outcome is the outcome of a transaction.
type Outcome string

// Outcomes.
const (
	OutcomeCommitted Outcome = "committed"
	OutcomeAborted   Outcome = "aborted"
	OutcomeOpen      Outcome = "open"
)

// Values returns all values.
func (Outcome) Values() []string { return []string{"committed", "aborted", "open"} }

// Header is a header of a record.
type Header struct {
	Name  string  `json:"name"`
	Value Payload `json:"value"`
}

// Payload is a key, a value or the value of a header. Valid UTF-8 is returned as text,
// anything else in base64. Long payloads are truncated.
type Payload struct {
	Null      bool        `json:"null"`
	Size      int         `json:"size" doc:"Bytes of the whole; 0 for null."`
	Encoding  Encoding    `json:"encoding"`
	Data      string      `json:"data" doc:"Content is never markup: show it as text."`
	Truncated bool        `json:"truncated" doc:"data is only the beginning; getMessage and downloadPayload have the rest."`
	Format    PayloadKind `json:"format" doc:"The format of text if it is present, otherwise of data."`
	Hit       string      `json:"hit,omitempty" doc:"The search text with its surroundings, if it is after the end of data."`

	Deserializer  Deserializer `json:"deserializer,omitempty" doc:"The deserializer that was applied. Absent if the data was not decoded."`
	Text          string       `json:"text,omitempty" doc:"The decoded data, if it differs from data. MessagePack and CBOR are converted to JSON."`
	TextTruncated bool         `json:"textTruncated,omitempty" doc:"Whether text is truncated."`
	Error         string       `json:"error,omitempty" doc:"Why the selected deserializer failed. The raw data is shown and searched instead."`
}

// Encoding is how bytes are represented in JSON.
type Encoding string

// Encodings.
const (
	EncodingText   Encoding = "text"
	EncodingBase64 Encoding = "base64"
)

// Values returns all values.
func (Encoding) Values() []string { return []string{"text", "base64"} }

// PayloadKind is the detected format of a payload.
type PayloadKind string

// Kinds of bytes.
const (
	KindEmpty  PayloadKind = "empty"
	KindJSON   PayloadKind = "json"
	KindText   PayloadKind = "text"
	KindBinary PayloadKind = "binary"
)

// Values returns all values.
func (PayloadKind) Values() []string { return []string{"empty", "json", "text", "binary"} }

// FullMessage limits the size of a single message.
type FullMessage struct {
	MaxBytes int `json:"maxBytes,omitempty" doc:"For key and value each. Default: 1048576, at most 8388608. downloadPayload has no limit."`
	Deserializers
}

// ScanEvent is a line of the response to a scan. Exactly one field is set.
type ScanEvent struct {
	Message  *Message  `json:"message,omitempty"`
	Progress *Progress `json:"progress,omitempty" doc:"About four a second."`
	End      *ScanEnd  `json:"end,omitempty" doc:"The last line of a scan that came to its end."`
	Error    *Problem  `json:"error,omitempty" doc:"The last line of one that did not."`
}

// ScanEnd is the result of a scan.
type ScanEnd struct {
	Progress Progress `json:"progress"`
	Next     string   `json:"next,omitempty" doc:"Cursor for continuing."`
}

// ExportQuery selects the messages to export.
type ExportQuery struct {
	MessageQuery
	Format ExportFormat `json:"format,omitempty" doc:"Default: ndjson."`
	Raw    bool         `json:"raw,omitempty" doc:"Export the original bytes. Search and filter still use the decoded text."`
}

// ExportFormat is a file format.
type ExportFormat string

// Values returns all values.
func (ExportFormat) Values() []string { return []string{"ndjson", "csv"} }

// FilterCheck is a filter to validate, and optionally a message to apply it to.
type FilterCheck struct {
	Filter    string  `json:"filter"`
	Cluster   string  `json:"cluster,omitempty" doc:"With topic, partition and offset: try it on this message."`
	Topic     string  `json:"topic,omitempty"`
	Partition int32   `json:"partition,omitempty"`
	Offset    *Int64  `json:"offset,omitempty"`
	Sample    *Sample `json:"sample,omitempty" doc:"Try it on this text."`
	Deserializers
}

// Sample is a message for trying out a filter.
type Sample struct {
	Key     *string           `json:"key"`
	Value   *string           `json:"value"`
	Headers map[string]string `json:"headers,omitempty"`
}

// FilterVerdict is the result of validating a filter.
type FilterVerdict struct {
	OK       bool   `json:"ok" doc:"It can be run."`
	Problem  string `json:"problem,omitempty"`
	Position int    `json:"position" doc:"Where the problem is, in characters from the beginning."`
	Length   int    `json:"length" doc:"How many characters are at fault."`
	Meaning  string `json:"meaning,omitempty" doc:"The expression as it was understood, with all brackets."`
	Tried    bool   `json:"tried"`
	Matches  bool   `json:"matches" doc:"The message matches. Only set if tried."`
}
