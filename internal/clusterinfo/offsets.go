package clusterinfo

// Special timestamps in a ListOffsets request.
const (
	AtEnd   int64 = -1
	AtStart int64 = -2
)

// ListedOffset is the ListOffsets result for one partition.
type ListedOffset struct {
	Offset    int64
	Timestamp int64
	Err       error
}

// Bounds holds the start offset and the end offset (exclusive) of a partition.
type Bounds struct{ Start, End int64 }
