package view

import (
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/records"
)

// StatisticsQuery selects the records to compute statistics for.
type StatisticsQuery struct {
	Newest jsontype.Int64 `json:"newest,omitempty" doc:"Approximate number of recent records to scan, spread evenly across partitions. Default: all."`
	records.Deserializers
}

// StatisticsEvent is a line of a statistics response. Exactly one field is set.
type StatisticsEvent struct {
	Progress *Statistics      `json:"progress,omitempty" doc:"Partial results, sent about twice per second."`
	End      *Statistics      `json:"end,omitempty" doc:"Final event on success."`
	Error    *failure.Problem `json:"error,omitempty" doc:"Final event on failure."`
}

// Statistics describes the records of a topic.
type Statistics struct {
	records.Unavailable
	Records    jsontype.Int64  `json:"records" doc:"Records read so far, excluding transaction markers."`
	Seen       jsontype.Int64  `json:"seen" doc:"Offsets scanned so far."`
	Total      jsontype.Int64  `json:"total" doc:"Total number of offsets to scan."`
	Millis     jsontype.Millis `json:"millis" doc:"Elapsed time."`
	NullKeys   jsontype.Int64  `json:"nullKeys"`
	Tombstones jsontype.Int64  `json:"tombstones" doc:"Records with a key and a null value."`

	Keys      SizeStatistics `json:"keys" doc:"Sizes of the non-null keys."`
	Values    SizeStatistics `json:"values" doc:"Sizes of the non-null values."`
	Headers   SizeStatistics `json:"headers" doc:"Total header size of each record that has headers."`
	Distinct  jsontype.Int64 `json:"distinct" doc:"Number of distinct keys."`
	Estimated bool           `json:"estimated" doc:"Whether distinct is an estimate, typically accurate to within 2%."`
	TopKeys   []KeyCount     `json:"topKeys" doc:"The most frequent keys, at most 20."`

	StepMs     jsontype.Millis  `json:"stepMs" doc:"Width of a time bucket."`
	Times      history.Series   `json:"times" doc:"Record count per time bucket."`
	Oldest     jsontype.Int64   `json:"oldest" doc:"Smallest timestamp; -1 if there is none."`
	Newest     jsontype.Int64   `json:"newest" doc:"Largest timestamp; -1 if there is none."`
	Partitions []PartitionCount `json:"partitions"`
}

// SizeStatistics describes sizes in bytes.
type SizeStatistics struct {
	Count   jsontype.Int64 `json:"count"`
	Sum     jsontype.Int64 `json:"sum"`
	Max     jsontype.Int64 `json:"max"`
	Median  jsontype.Int64 `json:"median" doc:"The median, p95 and p99 overestimate by at most 25%."`
	P95     jsontype.Int64 `json:"p95"`
	P99     jsontype.Int64 `json:"p99"`
	Buckets []SizeBar      `json:"buckets" doc:"Histogram by powers of two."`
}

// SizeBar counts the sizes that are less than Below, a power of two, and at least the previous power of two.
type SizeBar struct {
	Below jsontype.Int64 `json:"below"`
	Count jsontype.Int64 `json:"count"`
}

// KeyCount is a frequent key.
type KeyCount struct {
	Key   records.Payload `json:"key" doc:"The first 200 bytes of the key."`
	Count jsontype.Int64  `json:"count"`
	Over  jsontype.Int64  `json:"over" doc:"Maximum amount by which count overestimates."`
}

// PartitionCount describes the records of a partition.
type PartitionCount struct {
	Partition int32          `json:"partition"`
	Records   jsontype.Int64 `json:"records"`
	Bytes     jsontype.Int64 `json:"bytes" doc:"Uncompressed size of the keys, values and headers."`
}
