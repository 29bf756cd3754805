package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

type (
	dirRequest  = wire.AssignReplicasToDirsRequestDirectoryData
	dirResponse = wire.AssignReplicasToDirsResponseDirectoryData
)

// AssignReplicasToDirs records the log directories of a broker's replicas (KIP-858). A replica in an offline directory
// is removed from the ISR.
func (c *Controller) AssignReplicasToDirs(_ Caller, req *wire.AssignReplicasToDirsRequest) (*wire.AssignReplicasToDirsResponse, error) {
	return decide(c, func(d *decision) (*wire.AssignReplicasToDirsResponse, error) {
		resp := &wire.AssignReplicasToDirsResponse{}
		if !d.recordsDirectories() {
			resp.ErrorCode = wire.UnsupportedVersion
			return resp, nil
		}
		b, apiErr := d.brokerAtEpoch(req.BrokerId, req.BrokerEpoch)
		if apiErr != nil {
			resp.ErrorCode = apiErr.code
			return resp, nil
		}

		done := make(map[metadata.PartitionID]bool)
		for i := range req.Directories {
			resp.Directories = append(resp.Directories, d.assignDir(done, b, &req.Directories[i]))
		}
		return resp, nil
	})
}

// assignDir assigns the replicas that the request lists for one directory. done holds the partitions that the request has already
// assigned.
func (d *decision) assignDir(done map[metadata.PartitionID]bool, b *metadata.Broker, requested *dirRequest) dirResponse {
	dir := dirResponse{Id: requested.Id}
	for i := range requested.Topics {
		topic := wire.AssignReplicasToDirsResponseTopicData{TopicId: requested.Topics[i].TopicId}
		for _, p := range requested.Topics[i].Partitions {
			key := metadata.PartitionID{TopicID: topic.TopicId, Partition: p.PartitionIndex}
			topic.Partitions = append(topic.Partitions, wire.AssignReplicasToDirsResponsePartitionData{
				PartitionIndex: p.PartitionIndex, ErrorCode: d.assignReplica(done, b, requested.Id, key),
			})
		}
		dir.Topics = append(dir.Topics, topic)
	}
	return dir
}

// assignReplica adds the record for one directory assignment, or returns an error code. The broker retries assignments
// that do not fit into the batch.
func (d *decision) assignReplica(
	done map[metadata.PartitionID]bool, broker *metadata.Broker, dir wire.UUID, key metadata.PartitionID,
) wire.ErrorCode {
	topic := d.image.TopicByID(key.TopicID)
	if topic == nil {
		return wire.UnknownTopicId
	}
	partition := topic.Partition(key.Partition)
	switch {
	case partition == nil:
		return wire.UnknownTopicOrPartition
	case !slices.Contains(partition.Replicas, broker.ID):
		return wire.NotLeaderOrFollower
	case done[key]:
		return wire.InvalidRequest
	case d.batchFull():
		return wire.NotController // the broker retries
	}
	done[key] = true

	settings := d.electionSettings(topic.Name)
	var change partitionChange
	change.begin(d, settings, key.TopicID, key.Partition, partition)
	change.unclean = settings.unclean
	change.moved, change.dir = broker.ID, dir
	if !broker.HasOnlineDir(dir) {
		change.leavingBroker = broker.ID
		if !change.hasSingleReplica() {
			change.isr = without(change.isr, broker.ID)
		}
	}

	if r := change.record(); r != nil {
		d.add(r)
	}
	return wire.None
}
