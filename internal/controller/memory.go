package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// replicaBytes is the memory of a replica that has been written to, with its metadata.
const replicaBytes = 8 << 10

// admitPartitions checks new partitions against the memory limit, and charges them to the caller's quota.
func (d *decision) admitPartitions(added []assignment) *apiError {
	if f := d.checkReplicaMemory(added); f != nil {
		return f
	}
	return d.chargeMutations(len(added))
}

// checkReplicaMemory rejects partitions that this node's own broker could not hold. The memory of other nodes is not known.
func (d *decision) checkReplicaMemory(added []assignment) *apiError {
	limit := int(d.ReplicaCapacity / replicaBytes)
	if limit == 0 || d.image.PartitionCount()+len(d.records)+len(added) <= limit {
		return nil
	}
	n := 0
	for _, a := range added {
		if slices.Contains(a.replicas, d.NodeID) {
			n++
		}
	}
	if n == 0 {
		return nil
	}
	if d.localReplicas == nil {
		d.localReplicas = new(0)
		d.partitionsOf(d.NodeID, func(*metadata.Topic, int32, *metadata.Partition) bool {
			*d.localReplicas++
			return true
		})
	}
	if *d.localReplicas+d.newLocalReplicas+n > limit {
		return reject(wire.PolicyViolation, "Broker %d has memory for at most %d partitions. Delete unused topics, or raise its memory limit.",
			d.NodeID, limit)
	}
	return nil
}

// usualTopicConfigBytes is the memory of about ten short configs.
const usualTopicConfigBytes = 4 << 10

// admitConfigs rejects an alteration that would exceed the memory for configs. Broker configs, and the usual configs of a topic,
// are always admitted, so that a user who has used up that memory cannot obstruct administrators or other teams.
func (d *decision) admitConfigs(a *alteration) *apiError {
	if d.ConfigCapacity == 0 || a.resource.Type == metadata.BrokerResource {
		return nil
	}
	bytes := a.resource.ConfigBytes(a.after())
	growth := bytes - a.resource.ConfigBytes(a.old)
	if growth <= 0 || a.resource.Type == metadata.TopicResource && bytes <= usualTopicConfigBytes {
		return nil
	}
	if d.image.ConfigBytes()+d.newConfigBytes+growth > d.ConfigCapacity {
		return reject(wire.PolicyViolation, "Node %d has no memory for more configs. Delete unused topic or group configs, "+
			"or raise its memory limit.", d.NodeID)
	}
	d.newConfigBytes += growth
	return nil
}
