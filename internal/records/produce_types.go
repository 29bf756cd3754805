package records

import "github.com/brolga-io/brolga/internal/jsontype"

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
