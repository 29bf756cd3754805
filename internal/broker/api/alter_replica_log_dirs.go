package api

import (
	"cmp"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// AlterReplicaLogDirs (key 34), versions 1–2.
//
// Starts moving replicas of this broker to other data directories (KIP-113); the response does not wait for the moves
// to finish. A replica that is not on this broker yet gets REPLICA_NOT_AVAILABLE and will be created in that directory.
// If a partition is listed more than once, the last entry wins.
func (a *API) alterReplicaLogDirs(c *Call, req *wire.AlterReplicaLogDirsRequest) *wire.AlterReplicaLogDirsResponse {
	type (
		topicResult = wire.AlterReplicaLogDirsResponseAlterReplicaLogDirTopicResult
		result      = wire.AlterReplicaLogDirsResponseAlterReplicaLogDirPartitionResult
	)

	paths := make(map[commitlog.TopicPartition]string)
	for i := range req.Dirs {
		dir := &req.Dirs[i]
		for j := range dir.Topics {
			for _, number := range dir.Topics[j].Partitions {
				paths[commitlog.TopicPartition{Topic: dir.Topics[j].Name, Partition: number}] = dir.Path
			}
		}
	}

	resp := &wire.AlterReplicaLogDirsResponse{}
	resp.SetDefaults()
	inOrder := slices.SortedFunc(maps.Keys(paths), func(x, y commitlog.TopicPartition) int {
		return cmp.Or(cmp.Compare(x.Topic, y.Topic), cmp.Compare(x.Partition, y.Partition))
	})
	for i, tp := range inOrder {
		if i == 0 || tp.Topic != inOrder[i-1].Topic {
			resp.Results = append(resp.Results, topicResult{TopicName: tp.Topic})
		}
		r := &resp.Results[len(resp.Results)-1]
		r.Partitions = append(r.Partitions, result{PartitionIndex: tp.Partition, ErrorCode: a.moveReplica(c, tp, paths[tp])})
	}
	return resp
}

// moveReplica starts moving a replica and returns the error code. It distinguishes a partition that is not on this broker from one that
// does not exist.
func (a *API) moveReplica(c *Call, tp commitlog.TopicPartition, path string) wire.ErrorCode {
	code := errorCode(a.MoveReplica(tp.Topic, tp.Partition, path))
	if code == wire.ReplicaNotAvailable {
		if t := c.Image.TopicByName(tp.Topic); t == nil || t.Partition(tp.Partition) == nil {
			return wire.UnknownTopicOrPartition
		}
	}
	return code
}
