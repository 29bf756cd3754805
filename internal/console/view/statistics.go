package view

// StatisticsQuery says how much of a topic to count.
type StatisticsQuery struct {
	Newest Int64 `json:"newest,omitempty" doc:"Only about so many of the newest records, evenly from all partitions. Default: all."`
	Deserializers
}

// StatisticsEvent is a line of the response of statistics. Exactly one field is set.
type StatisticsEvent struct {
	Progress *Statistics `json:"progress,omitempty" doc:"What is known so far, about twice a second."`
	End      *Statistics `json:"end,omitempty" doc:"The last line of a count that came to its end."`
	Error    *Problem    `json:"error,omitempty" doc:"The last line of one that did not."`
}

// Statistics describes the records of a topic.
type Statistics struct {
	Unavailable
	Records    Int64  `json:"records" doc:"Read so far, without the markers of transactions."`
	Seen       Int64  `json:"seen" doc:"Offsets passed so far."`
	Total      Int64  `json:"total" doc:"Offsets to pass."`
	Millis     Millis `json:"millis" doc:"Time taken."`
	NullKeys   Int64  `json:"nullKeys"`
	Tombstones Int64  `json:"tombstones" doc:"Records with a key and a null value."`

	Keys      SizeStatistics `json:"keys" doc:"Without null."`
	Values    SizeStatistics `json:"values" doc:"Without null."`
	Headers   SizeStatistics `json:"headers" doc:"Names and values of a record's headers, if it has any."`
	Distinct  Int64          `json:"distinct" doc:"Different keys."`
	Estimated bool           `json:"estimated" doc:"distinct is an estimate, typically right within 2 %."`
	TopKeys   []KeyCount     `json:"topKeys" doc:"The most frequent keys, at most 20."`

	StepMs     Millis           `json:"stepMs" doc:"Width of a bucket in time."`
	Times      Series           `json:"times" doc:"Records by time."`
	Oldest     Int64            `json:"oldest" doc:"Smallest timestamp; -1: none."`
	Newest     Int64            `json:"newest" doc:"Largest timestamp; -1: none."`
	Partitions []PartitionCount `json:"partitions"`
}

// SizeStatistics describes sizes in bytes.
type SizeStatistics struct {
	Count   Int64     `json:"count"`
	Sum     Int64     `json:"sum"`
	Max     Int64     `json:"max"`
	Median  Int64     `json:"median" doc:"This and the next are at most a quarter too large."`
	P95     Int64     `json:"p95"`
	P99     Int64     `json:"p99"`
	Buckets []SizeBar `json:"buckets" doc:"By powers of two."`
}

// SizeBar is the number of sizes below a power of two, and not below the one before.
type SizeBar struct {
	Below Int64 `json:"below"`
	Count Int64 `json:"count"`
}

// KeyCount is a frequent key.
type KeyCount struct {
	Key   Payload `json:"key" doc:"Its first 200 bytes."`
	Count Int64   `json:"count"`
	Over  Int64   `json:"over" doc:"The count may be that much too high."`
}

// PartitionCount describes the records of a partition.
type PartitionCount struct {
	Partition int32 `json:"partition"`
	Records   Int64 `json:"records"`
	Bytes     Int64 `json:"bytes" doc:"Of keys, values and headers, uncompressed."`
}
