package api

import (
	"cmp"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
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

	paths := make(map[topicPartition]string)
	for i := range req.Dirs {
		dir := &req.Dirs[i]
		for j := range dir.Topics {
			for _, number := range dir.Topics[j].Partitions {
				paths[topicPartition{dir.Topics[j].Name, number}] = dir.Path
			}
		}
	}

	resp := &wire.AlterReplicaLogDirsResponse{}
	resp.SetDefaults()
	inOrder := slices.SortedFunc(maps.Keys(paths), func(x, y topicPartition) int {
		return cmp.Or(cmp.Compare(x.topic, y.topic), cmp.Compare(x.partition, y.partition))
	})
	for i, tp := range inOrder {
		if i == 0 || tp.topic != inOrder[i-1].topic {
			resp.Results = append(resp.Results, topicResult{TopicName: tp.topic})
		}
		r := &resp.Results[len(resp.Results)-1]
		r.Partitions = append(r.Partitions, result{PartitionIndex: tp.partition, ErrorCode: a.moveReplica(c, tp, paths[tp])})
	}
	return resp
}

// moveReplica starts moving a replica and returns the error code. It distinguishes a partition that is not on this broker from one that
// does not exist.
func (a *API) moveReplica(c *Call, tp topicPartition, path string) wire.ErrorCode {
	code := errorCode(a.MoveReplica(tp.topic, tp.partition, path))
	if code == wire.ReplicaNotAvailable {
		if t := c.Image.TopicByName(tp.topic); t == nil || t.Partition(tp.partition) == nil {
			return wire.UnknownTopicOrPartition
		}
	}
	return code
}
