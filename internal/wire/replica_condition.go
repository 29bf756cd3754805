package wire

// The values of FetchRequestFetchPartition.ReplicaCondition.
const (
	ReplicaHealthy    int8 = 0
	ReplicaCorrupt    int8 = 1 // the log is complete, but has a corrupt batch
	ReplicaRebuilding int8 = 2 // the fetch offset is that of a replacement log
	ReplicaDiskFull   int8 = 3
)
