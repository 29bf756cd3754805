package wire

// The flags of FetchRequestFetchPartition.ReplicaCondition.
const (
	ReplicaCorrupt    int8 = 1 // the log is complete, but has a corrupt batch
	ReplicaRebuilding int8 = 2 // the fetch offset is that of a replacement log
	ReplicaDiskFull   int8 = 4 // the disk has no space for client data
)
