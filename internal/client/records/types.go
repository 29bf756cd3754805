package records

import (
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/records/serde"
)

// MessageQuery selects the records to read from a topic, and their order.
type MessageQuery struct {
	Position   Position        `json:"position,omitempty" doc:"Default: newest."`
	Partitions []int32         `json:"partitions,omitempty" doc:"Default: all. Repeat the parameter for several."`
	Offset     *jsontype.Int64 `json:"offset,omitempty" doc:"Start offset, if position is offset."`
	Timestamp  *jsontype.Int64 `json:"timestamp,omitempty" doc:"Start time in milliseconds since 1970, if position is time."`
	Until      *jsontype.Int64 `json:"until,omitempty" doc:"End time, exclusive."`
	Filter     string          `json:"filter,omitempty" doc:"Filter expression; see checkFilter."`
	Search     string          `json:"q,omitempty" doc:"Case-insensitive text to find in the key, value or headers."`
	Isolation  Isolation       `json:"isolation,omitempty" doc:"Default: read_uncommitted, but read_committed in a copy or an export."`
	Limit      int             `json:"limit,omitempty" doc:"Records per page. Default: 50, at most limits.pageSize. In a scan or export, 0 means all."`
	Cursor     string          `json:"cursor,omitempty" doc:"The next or previous cursor of an earlier page. The other parameters must not change."`
	Control    bool            `json:"control,omitempty" doc:"Include transaction markers."`
	Fields     []string        `json:"fields,omitempty" doc:"Up to 20 fields to extract from each record, in filter syntax, such as value.customer.id."`
	Deserializers
}

// Unavailable describes the partitions that are missing from a result. It is empty if there are none.
type Unavailable struct {
	UnavailablePartitions []int32 `json:"unavailablePartitions,omitempty" doc:"Partitions that could not be read."`
	Warning               string  `json:"warning,omitempty" doc:"Names the unavailable partitions and the cause."`
}

// Position is where to start reading.
type Position string

// Start positions. PositionNewest reads backward; all others read forward.
const (
	PositionNewest Position = "newest"
	PositionOldest Position = "oldest"
	PositionOffset Position = "offset"
	PositionTime   Position = "time"
)

// Values implements Enum.
func (Position) Values() []string { return []string{"newest", "oldest", "offset", "time"} }

// Isolation is the isolation level for reading.
type Isolation string

// Isolation levels.
const (
	ReadUncommitted Isolation = "read_uncommitted"
	ReadCommitted   Isolation = "read_committed"
)

// Values implements Enum.
func (Isolation) Values() []string { return []string{"read_uncommitted", "read_committed"} }

// OffsetBounds holds the log start offset and log end offset of a partition.
type OffsetBounds struct {
	Partition int32          `json:"partition"`
	Start     jsontype.Int64 `json:"start"`
	End       jsontype.Int64 `json:"end"`
}

// Progress is the progress of a scan.
type Progress struct {
	Scanned  jsontype.Int64  `json:"scanned" doc:"Records scanned."`
	Matched  jsontype.Int64  `json:"matched" doc:"Records that matched the filter."`
	Total    jsontype.Int64  `json:"total" doc:"Upper bound on the number of records in the range at the start of the scan."`
	Bytes    jsontype.Int64  `json:"bytes" doc:"Bytes scanned."`
	Errors   jsontype.Int64  `json:"errors" doc:"Records for which the filter could not be evaluated, for example because of invalid JSON."`
	Problem  string          `json:"problem,omitempty" doc:"The first filter error."`
	Millis   jsontype.Millis `json:"millis" doc:"Elapsed time."`
	Complete bool            `json:"complete" doc:"Whether the whole range was read. If not, continue with next."`
	Stopped  string          `json:"stopped,omitempty" doc:"The limit that stopped the scan: limit, time or bytes."`
	Unavailable
}

// Message is a Kafka record, prepared for display.
type Message struct {
	Partition     int32          `json:"partition"`
	Offset        jsontype.Int64 `json:"offset"`
	Timestamp     jsontype.Int64 `json:"timestamp" doc:"Milliseconds since 1970; -1 if absent."`
	LogAppendTime bool           `json:"logAppendTime" doc:"Whether the timestamp was set by the broker rather than the producer."`
	Key           Payload        `json:"key"`
	Value         Payload        `json:"value"`
	Headers       []Header       `json:"headers"`
	Compression   string         `json:"compression" doc:"none, gzip, snappy, lz4, zstd."`
	LeaderEpoch   int32          `json:"leaderEpoch"`
	ProducerID    jsontype.Int64 `json:"producerId" doc:"-1 if there is none."`
	ProducerEpoch int32          `json:"producerEpoch"`
	Transactional bool           `json:"transactional"`
	Outcome       Outcome        `json:"outcome,omitempty" doc:"Outcome of the record's transaction, if it is transactional. Not available in a live tail."`
	Control       string         `json:"control,omitempty" doc:"commit or abort, if the record is a transaction marker."`
	Fields        []*string      `json:"fields,omitempty" doc:"The requested fields, in order; null for a missing field."`
	Note          string         `json:"note,omitempty" doc:"Summary of the record, for internal topics."`
	DeadLetter    bool           `json:"deadLetter,omitempty" doc:"Whether the headers name a topic to which the record can be redriven."`
}

// Outcome is the outcome of a transaction.
type Outcome string

// Transaction outcomes.
const (
	OutcomeCommitted Outcome = "committed"
	OutcomeAborted   Outcome = "aborted"
	OutcomeOpen      Outcome = "open"
)

// Values implements Enum.
func (Outcome) Values() []string { return []string{"committed", "aborted", "open"} }

// Header is a header of a record.
type Header struct {
	Name  string  `json:"name"`
	Value Payload `json:"value"`
}

// Payload is a key, a value or the value of a header. Data that serde.IsText or the string deserializer has accepted is returned
// as text, anything else in base64. Long payloads are truncated.
type Payload struct {
	Null      bool        `json:"null"`
	Size      int         `json:"size" doc:"Full size in bytes; 0 for null."`
	Encoding  Encoding    `json:"encoding"`
	Data      string      `json:"data" doc:"The content. Always render it as text, never as markup."`
	Truncated bool        `json:"truncated" doc:"Whether data is truncated. Use getMessage or downloadPayload to get the full content."`
	Format    PayloadKind `json:"format" doc:"The format of text if it is present, otherwise of data."`
	Hit       string      `json:"hit,omitempty" doc:"Excerpt around the search match, if the match lies beyond the end of data."`

	Deserializer  Deserializer `json:"deserializer,omitempty" doc:"The deserializer that was applied. Absent if the data was not decoded."`
	Text          string       `json:"text,omitempty" doc:"The decoded data, if it differs from data. Structured formats are converted to JSON."`
	TextTruncated bool         `json:"textTruncated,omitempty" doc:"Whether text is truncated."`
	Error         string       `json:"error,omitempty" doc:"Why the selected deserializer or the schema could not be applied. The raw data is shown and searched instead."`

	Schema   *codec.RecordSchema `json:"schema,omitempty" doc:"The schema that the data was written with."`
	Editable string              `json:"editable,omitempty" doc:"Only in getMessage: JSON to produce the data again with schema. Unlike text, it names the branches of Avro unions."`
}

// Encoding is how bytes are represented in JSON.
type Encoding string

// Payload encodings.
const (
	EncodingText   Encoding = "text"
	EncodingBase64 Encoding = "base64"
)

// Values implements Enum.
func (Encoding) Values() []string { return []string{"text", "base64"} }

// PayloadKind is the detected format of a payload.
type PayloadKind string

// Payload formats.
const (
	KindEmpty  PayloadKind = "empty"
	KindJSON   PayloadKind = "json"
	KindText   PayloadKind = "text"
	KindBinary PayloadKind = "binary"
)

// Values implements Enum.
func (PayloadKind) Values() []string { return []string{"empty", "json", "text", "binary"} }

// Deserializers selects how keys and values are decoded for display, search, columns and export.
type Deserializers struct {
	KeyDeserializer   Deserializer `json:"keyDeserializer,omitempty" doc:"Default: auto, unless the cluster is configured with another."`
	ValueDeserializer Deserializer `json:"valueDeserializer,omitempty" doc:"Default: auto, unless the cluster is configured with another."`
	ValueMessage      string       `json:"valueMessage,omitempty" doc:"Full name of the Protobuf message of values without a schema ID. It replaces the detection of auto. Requires protoSubject."`
	ProtoSubject      string       `json:"protoSubject,omitempty" doc:"The subject whose latest version defines valueMessage."`
}

// Deserializer is the name of a deserializer. auto detects the format of each record.
type Deserializer string

// Values implements Enum.
func (Deserializer) Values() []string { return append(serde.Names(), serde.Schema) }

// Produced contains the partitions and offsets of the produced records.
type Produced struct {
	jsontype.Done
	Written    int            `json:"written"`
	Failed     int            `json:"failed"`
	Problem    string         `json:"problem,omitempty" doc:"The first failure."`
	Records    []RecordAt     `json:"records" doc:"In request order, at most 1000."`
	Partitions []WrittenRange `json:"partitions" doc:"Record count and offset range per partition."`
}

// RecordAt is the position of a written record.
type RecordAt struct {
	Partition int32          `json:"partition"`
	Offset    jsontype.Int64 `json:"offset" doc:"-1 if acks is none or writing failed."`
	Timestamp jsontype.Int64 `json:"timestamp"`
	Problem   string         `json:"problem,omitempty"`
}

// WrittenRange is the range of offsets written to a partition.
type WrittenRange struct {
	Partition int32          `json:"partition"`
	Count     int            `json:"count"`
	First     jsontype.Int64 `json:"first"`
	Last      jsontype.Int64 `json:"last"`
}

// RecordRef identifies a record of a topic.
type RecordRef struct {
	Partition int32          `json:"partition"`
	Offset    jsontype.Int64 `json:"offset"`
}

// Compression is a compression type.
type Compression string

// Values implements Enum.
func (Compression) Values() []string { return []string{"none", "gzip", "snappy", "lz4", "zstd"} }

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
