package api

import (
	"cmp"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// LogDir is a data directory in a DescribeLogDirs response.
type LogDir struct {
	Path string
	// Offline directories have failed and list no replicas.
	Offline bool
	// TotalBytes and UsableBytes describe the directory's volume, -1 if unknown.
	TotalBytes, UsableBytes int64
	Cordoned                bool
	Replicas                []LogDirReplica
}

// LogDirReplica is a replica in a data directory.
type LogDirReplica struct {
	Topic     string
	Partition int32
	Bytes     int64
	// OffsetLag is how far the log is behind the high watermark or, for a future replica, behind
	// the replica that it will replace.
	OffsetLag int64
	// Future marks the copy of a replica that is moving to this directory (KIP-113).
	Future bool
}

// DescribeLogDirs (key 35), versions 1–5.
//
//	v3: top-level error
//	v4: bytes of the volume (KIP-827)
//	v5: cordoned directories (KIP-1066)
//
// Null topics mean all topics except, as in Kafka, the metadata log.
func (a *API) describeLogDirs(c *Call, req *wire.DescribeLogDirsRequest) *wire.DescribeLogDirsResponse {
	resp := &wire.DescribeLogDirsResponse{}
	resp.SetDefaults()
	for _, d := range a.LogDirs(wantedReplicas(req)) {
		row := wire.DescribeLogDirsResponseDescribeLogDirsResult{
			LogDir: d.Path, TotalBytes: d.TotalBytes, UsableBytes: d.UsableBytes, IsCordoned: d.Cordoned,
		}
		if d.Offline {
			row.ErrorCode = wire.KafkaStorageError
		} else {
			row.Topics = logDirTopics(d.Replicas)
		}
		resp.Results = append(resp.Results, row)
	}
	return resp
}

// wantedReplicas returns a function that reports whether a partition was requested.
func wantedReplicas(req *wire.DescribeLogDirsRequest) func(topic string, partition int32) bool {
	if req.Topics == nil {
		return func(string, int32) bool { return true }
	}

	wanted := make(map[string]map[int32]bool, len(req.Topics))
	for i := range req.Topics {
		t := &req.Topics[i]
		if wanted[t.Topic] == nil {
			wanted[t.Topic] = make(map[int32]bool, len(t.Partitions))
		}
		for _, p := range t.Partitions {
			wanted[t.Topic][p] = true
		}
	}
	return func(topic string, partition int32) bool { return wanted[topic][partition] }
}

// logDirTopics groups replicas by topic, sorted.
func logDirTopics(replicas []LogDirReplica) []wire.DescribeLogDirsResponseDescribeLogDirsTopic {
	slices.SortFunc(replicas, func(x, y LogDirReplica) int {
		return cmp.Or(cmp.Compare(x.Topic, y.Topic), cmp.Compare(x.Partition, y.Partition))
	})

	var topics []wire.DescribeLogDirsResponseDescribeLogDirsTopic
	for i, r := range replicas {
		if i == 0 || r.Topic != replicas[i-1].Topic {
			topics = append(topics, wire.DescribeLogDirsResponseDescribeLogDirsTopic{Name: r.Topic})
		}
		t := &topics[len(topics)-1]
		t.Partitions = append(t.Partitions, wire.DescribeLogDirsResponseDescribeLogDirsPartition{
			PartitionIndex: r.Partition, PartitionSize: r.Bytes, OffsetLag: r.OffsetLag, IsFutureKey: r.Future,
		})
	}
	return topics
}
