package view

// Produce contains messages to write.
type Produce struct {
	Messages    []NewMessage `json:"messages"`
	Compression Compression  `json:"compression,omitempty" doc:"Default: none."`
	Acks        Acks         `json:"acks,omitempty" doc:"Default: all."`
	Copies      int          `json:"copies,omitempty" doc:"How often to write each message. Default: 1."`
}

// NewMessage is a message to write. An absent or null key or value is Kafka's null. The parts
// listed in keep are copied from the record at from, unchanged and in full.
type NewMessage struct {
	Partition *int32        `json:"partition,omitempty" doc:"Default: the partition for the key (murmur2, like Java's default partitioner), or without a key each partition in turn."`
	Key       *string       `json:"key,omitempty"`
	Value     *string       `json:"value,omitempty"`
	Encoding  Encoding      `json:"encoding,omitempty" doc:"Of key, value and headers. Default: text."`
	Headers   []NewHeader   `json:"headers,omitempty"`
	Timestamp *Int64        `json:"timestamp,omitempty" doc:"Default: now."`
	From      *RecordRef    `json:"from,omitempty" doc:"A record of the same topic; only with one message."`
	Keep      []PayloadPart `json:"keep,omitempty" doc:"The parts that are those of from."`
}

// PayloadPart is the key or the value of a record.
type PayloadPart string

// Parts of a record.
const (
	PartKey   PayloadPart = "key"
	PartValue PayloadPart = "value"
)

// Values returns all values.
func (PayloadPart) Values() []string { return []string{"key", "value"} }

// NewHeader is a header to write.
type NewHeader struct {
	Name  string  `json:"name"`
	Value *string `json:"value"`
	Keep  *int32  `json:"keep,omitempty" doc:"Instead of name and value: the header of from with this number, counted from 0."`
}

// Compression is a compression type.
type Compression string

// Values returns all values.
func (Compression) Values() []string { return []string{"none", "gzip", "snappy", "lz4", "zstd"} }

// Acks is the producer's acks setting.
type Acks string

// Values returns all values.
func (Acks) Values() []string { return []string{"all", "leader", "none"} }

// Produced contains the partitions and offsets of written messages.
type Produced struct {
	Done
	Written    int            `json:"written"`
	Failed     int            `json:"failed"`
	Problem    string         `json:"problem,omitempty" doc:"The first failure."`
	Records    []RecordAt     `json:"records" doc:"In the order of the request, at most 1000."`
	Partitions []WrittenRange `json:"partitions" doc:"How many went where."`
}

// RecordAt is the position of a written record.
type RecordAt struct {
	Partition int32  `json:"partition"`
	Offset    Int64  `json:"offset" doc:"-1 if acks is none or writing failed."`
	Timestamp Int64  `json:"timestamp"`
	Problem   string `json:"problem,omitempty"`
}

// WrittenRange is the range of offsets written to a partition.
type WrittenRange struct {
	Partition int32 `json:"partition"`
	Count     int   `json:"count"`
	First     Int64 `json:"first"`
	Last      Int64 `json:"last"`
}

// Resend writes copies of existing messages.
type Resend struct {
	Messages  []RecordRef `json:"messages"`
	Topic     string      `json:"topic,omitempty" doc:"Target topic. Default: the same."`
	Partition *int32      `json:"partition,omitempty" doc:"Default: the partition for the key."`
}

// RecordRef identifies a record of a topic.
type RecordRef struct {
	Partition int32 `json:"partition"`
	Offset    Int64 `json:"offset"`
}

// CopyRange copies the messages of a query to another topic.
type CopyRange struct {
	MessageQuery
	To             string `json:"to" doc:"The topic to write to; it must exist."`
	KeepPartition  bool   `json:"keepPartition,omitempty" doc:"Write to the same partition instead of the one for the key."`
	KeepTimestamp  bool   `json:"keepTimestamp,omitempty"`
	PerSecond      int    `json:"perSecond,omitempty" doc:"Messages per second at most; 0: as fast as it goes."`
	AddOriginHeads bool   `json:"addOriginHeaders,omitempty" doc:"Add headers that say where each came from."`
}

// CopyEvent is a line of the response to a copy. Exactly one field is set.
type CopyEvent struct {
	Progress *CopyProgress `json:"progress,omitempty"`
	End      *CopyEnd      `json:"end,omitempty"`
	Error    *Problem      `json:"error,omitempty"`
}

// CopyProgress is the progress of a copy.
type CopyProgress struct {
	Progress
	Written Int64 `json:"written"`
}

// CopyEnd is the result of a copy.
type CopyEnd struct {
	Done
	CopyProgress
}

// TailQuery selects the messages of a tail.
type TailQuery struct {
	Partitions []int32   `json:"partitions,omitempty" doc:"Default: all."`
	Filter     string    `json:"filter,omitempty"`
	Search     string    `json:"q,omitempty"`
	Isolation  Isolation `json:"isolation,omitempty"`
	Fields     []string  `json:"fields,omitempty" doc:"As of a query of messages."`
	Back       int       `json:"back,omitempty" doc:"Begin with that many messages of the past, at most 1000."`
	PerSecond  int       `json:"perSecond,omitempty" doc:"Maximum number of messages sent per second. Default: 500, at most 5000. After a pause, a burst of ten times as many is allowed, at most 5000. Further messages are dropped and counted."`
	Deserializers
}

// TailEvent is an event of a tail. Exactly one field is set.
type TailEvent struct {
	Hello    *StreamHello `json:"hello,omitempty" doc:"The first."`
	Messages []Message    `json:"messages,omitempty" doc:"Oldest first, at most four times a second."`
	Status   *TailStatus  `json:"status,omitempty" doc:"Once a second."`
	Error    *Problem     `json:"error,omitempty" doc:"The tail goes on unless it is the last event."`
}

// TailStatus contains the counters of a tail.
type TailStatus struct {
	Paused  bool    `json:"paused"`
	Seen    Int64   `json:"seen" doc:"Messages that the broker sent."`
	Matched Int64   `json:"matched"`
	Sent    Int64   `json:"sent"`
	Dropped Int64   `json:"dropped" doc:"Matched, but not sent because there were too many."`
	Errors  Int64   `json:"errors" doc:"Messages on which the filter could not be computed."`
	Rate    float64 `json:"rate" doc:"Messages seen per second, now."`
	Unavailable
}

// TailControl pauses or continues a tail.
type TailControl struct {
	Paused bool `json:"paused"`
	Skip   bool `json:"skip,omitempty" doc:"When continuing: skip to the latest messages instead of continuing where it stopped."`
}
