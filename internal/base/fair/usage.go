package fair

// Usage is a snapshot of a memory limit, for metrics and health findings. Sizes are in bytes.
type Usage struct {
	Used     int64
	Capacity int64 // 0 means that there is no limit
	// Largest describes the owner that uses the most, such as "User:alice", "host 10.0.0.7" or "topic events". It may be empty.
	Largest     string
	LargestUsed int64
	// Rejections counts the requests that the limit has rejected and the connections that it has closed since the start.
	Rejections int64
}
