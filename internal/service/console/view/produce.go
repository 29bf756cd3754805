package view

import (
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
)

// Produce contains the records to produce.
type Produce struct {
	Messages     []NewMessage        `json:"messages"`
	Compression  records.Compression `json:"compression,omitempty" doc:"Default: none."`
	Acks         Acks                `json:"acks,omitempty" doc:"Default: all."`
	Copies       int                 `json:"copies,omitempty" doc:"Number of times to produce each record. Default: 1."`
	AllowExpired bool                `json:"allowExpired,omitempty" doc:"Write records whose timestamps are already past the retention of the topic."`
	ValueMessage string              `json:"valueMessage,omitempty" doc:"Values without valueSchema are JSON, and are serialized as this Protobuf message without a schema ID. Default: the type that is configured for the topic, if any."`
	ProtoSubject string              `json:"protoSubject,omitempty" doc:"The subject whose latest version defines valueMessage."`
}

// NewMessage is a record to produce. An absent or null key or value is Kafka's null. The parts listed in Keep are
// copied in full from the record identified by From.
type NewMessage struct {
	Partition *int32              `json:"partition,omitempty" doc:"Default: the partition for the key (murmur2, like Java's default partitioner), or round-robin if there is no key."`
	Key       *string             `json:"key,omitempty"`
	Value     *string             `json:"value,omitempty"`
	Encoding  records.Encoding    `json:"encoding,omitempty" doc:"Encoding of the key, value and headers. Default: text."`
	Headers   []NewHeader         `json:"headers,omitempty"`
	Timestamp *jsontype.Int64     `json:"timestamp,omitempty" doc:"Default: now."`
	From      *records.RecordRef  `json:"from,omitempty" doc:"Source record in the same topic. Allowed only if the request has a single record."`
	Keep      []codec.PayloadPart `json:"keep,omitempty" doc:"The parts to copy from the source record."`

	KeySchema   *codec.RecordSchema `json:"keySchema,omitempty" doc:"If set, the key is JSON that is validated and serialized with this schema."`
	ValueSchema *codec.RecordSchema `json:"valueSchema,omitempty" doc:"If set, the value is JSON that is validated and serialized with this schema."`
}

// NewHeader is a header to write.
type NewHeader struct {
	Name  string  `json:"name"`
	Value *string `json:"value"`
	Keep  *int32  `json:"keep,omitempty" doc:"Zero-based index of the source record's header to copy, instead of name and value."`
}

// Acks is the producer's acks setting.
type Acks string

// Values implements Enum.
func (Acks) Values() []string { return []string{"all", "leader", "none"} }

// Resend produces copies of existing records.
type Resend struct {
	Messages  []records.RecordRef `json:"messages"`
	Topic     string              `json:"topic,omitempty" doc:"Destination topic. Default: the source topic."`
	Partition *int32              `json:"partition,omitempty" doc:"Default: the partition for the key."`
	TopicID   string              `json:"topicId,omitempty" doc:"If set, the request fails unless the source topic still has this ID."`
}

// CopyRange copies the records that match a query to another topic.
type CopyRange struct {
	records.MessageQuery
	To             string `json:"to" doc:"Destination topic, which must exist."`
	KeepPartition  bool   `json:"keepPartition,omitempty" doc:"Write to the same partition instead of the one for the key."`
	KeepTimestamp  bool   `json:"keepTimestamp,omitempty"`
	AllowExpired   bool   `json:"allowExpired,omitempty" doc:"Write records whose timestamps are already past the retention of the topic."`
	PerSecond      int    `json:"perSecond,omitempty" doc:"Maximum records per second; 0 for unlimited."`
	AddOriginHeads bool   `json:"addOriginHeaders,omitempty" doc:"Add headers with the source topic, partition and offset."`
}

// CopyEvent is a line of the response to a copy. Exactly one field is set.
type CopyEvent struct {
	Progress *CopyProgress    `json:"progress,omitempty"`
	End      *CopyEnd         `json:"end,omitempty"`
	Error    *failure.Problem `json:"error,omitempty"`
}

// CopyProgress is the progress of a copy.
type CopyProgress struct {
	records.Progress
	Written jsontype.Int64 `json:"written"`
}

// CopyEnd is the result of a copy.
type CopyEnd struct {
	jsontype.Done
	CopyProgress
}

// TailQuery selects the records of a live tail.
type TailQuery struct {
	Partitions []int32           `json:"partitions,omitempty" doc:"Default: all."`
	Filter     string            `json:"filter,omitempty"`
	Search     string            `json:"q,omitempty"`
	Isolation  records.Isolation `json:"isolation,omitempty"`
	Fields     []string          `json:"fields,omitempty" doc:"Fields to extract, as in listMessages."`
	Back       int               `json:"back,omitempty" doc:"Number of existing records to send first, at most 1000."`
	PerSecond  int               `json:"perSecond,omitempty" doc:"Maximum number of records sent per second. Default: 500, at most 5000. After a pause, a burst of ten times as many is allowed, at most 5000. Excess records are dropped and counted."`
	records.Deserializers
}

// TailEvent is an event of a tail. Exactly one field is set.
type TailEvent struct {
	Hello    *StreamHello      `json:"hello,omitempty" doc:"Always the first event."`
	Messages []records.Message `json:"messages,omitempty" doc:"New records, oldest first. Sent at most four times per second."`
	Status   *TailStatus       `json:"status,omitempty" doc:"Sent once per second."`
	Error    *failure.Problem  `json:"error,omitempty" doc:"The tail continues after an error unless this is the last event."`
}

// TailStatus contains the counters of a tail.
type TailStatus struct {
	Paused  bool           `json:"paused"`
	Seen    jsontype.Int64 `json:"seen" doc:"Records fetched from the brokers."`
	Matched jsontype.Int64 `json:"matched"`
	Sent    jsontype.Int64 `json:"sent"`
	Dropped jsontype.Int64 `json:"dropped" doc:"Matching records that were dropped because of the rate or memory limit."`
	Errors  jsontype.Int64 `json:"errors" doc:"Records for which the filter could not be evaluated."`
	Rate    float64        `json:"rate" doc:"Current number of records fetched per second."`
	records.Unavailable
}

// TailControl pauses or resumes a tail.
type TailControl struct {
	Paused bool `json:"paused"`
	Skip   bool `json:"skip,omitempty" doc:"When resuming, skip to the end of the log instead of continuing from the paused position."`
}
