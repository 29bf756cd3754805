package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// replicaBytes is the memory of a replica that has been written to, with its metadata.
const replicaBytes = 6 << 10

// The metadata does not record who has created a partition or a config.
func replicasOwner() fair.StateOwner { return fair.ByKind("partitions") }
func configsOwner() fair.StateOwner  { return fair.ByKind("topic and group configs") }

// ChargeMetadata enters a change of the configs, and of the replicas on a node, in that node's budget.
func ChargeMetadata(budget *fair.StateBudget, node int32, delta *metadata.Delta) {
	hosted := func(t *metadata.Topic, id int32) int64 {
		// The old version of a topic lacks the partitions that were added to it.
		if int(id) < t.PartitionCount() && slices.Contains(t.Partition(id).Replicas, node) {
			return 1
		}
		return 0
	}

	var added int64
	for _, t := range delta.CreatedTopics {
		for id := range int32(t.PartitionCount()) {
			added += hosted(t, id)
		}
	}
	for _, t := range delta.DeletedTopics {
		for id := range int32(t.PartitionCount()) {
			added -= hosted(t, id)
		}
	}
	for _, change := range delta.ChangedTopics {
		for _, id := range change.Partitions {
			added += hosted(change.New, id) - hosted(change.Old, id)
		}
	}

	budget.Add(replicasOwner(), added*replicaBytes)
	budget.Add(configsOwner(), delta.To.ConfigBytes()-delta.From.ConfigBytes())
}

// admitPartitions checks new partitions against the memory limit, and charges them to the caller's quota.
func (d *decision) admitPartitions(added []assignment) *apiError {
	if apiErr := d.checkReplicaMemory(added); apiErr != nil {
		return apiErr
	}
	return d.chargeMutations(len(added))
}

// checkReplicaMemory rejects partitions that this node's own broker could not hold. The memory of other nodes is not known.
func (d *decision) checkReplicaMemory(added []assignment) *apiError {
	// The budget lags behind the controller's image, so the growth is measured from what it has been charged. Counting this node's
	// replicas is unnecessary if there would be room even for a replica of every partition.
	charged, room := d.Stored.Share(replicasOwner())
	mostReplicas := d.image.PartitionCount() + len(d.records) + len(added)
	if int64(mostReplicas)*replicaBytes-charged <= room {
		return nil
	}

	local := 0
	for _, a := range added {
		if slices.Contains(a.replicas, d.NodeID) {
			local++
		}
	}
	if local == 0 {
		return nil
	}

	if d.localReplicas == nil {
		d.localReplicas = new(0)
		d.partitionsOf(d.NodeID, func(*metadata.Topic, int32, *metadata.Partition) bool {
			*d.localReplicas++
			return true
		})
	}

	growth := int64(*d.localReplicas+d.newLocalReplicas+local)*replicaBytes - charged
	if !d.Stored.Admit(replicasOwner(), growth, fair.Create) {
		return reject(wire.PolicyViolation, "Broker %d has no memory for %d more partitions (stored.state.max.bytes). "+
			"Run brolga doctor to see what uses it, or raise the limit.", d.NodeID, local)
	}
	return nil
}

// usualTopicConfigBytes is the memory of about ten short configs.
const usualTopicConfigBytes = 4 << 10

// admitConfigs rejects an alteration that would exceed the memory for configs. Broker configs, and the usual configs of a topic,
// are always admitted, so that a user who has used up that memory cannot obstruct administrators or other teams.
func (d *decision) admitConfigs(alt *alteration) *apiError {
	if d.Stored == nil || alt.resource.Type == metadata.BrokerResource {
		return nil
	}

	bytes := alt.resource.ConfigBytes(alt.after())
	growth := bytes - alt.resource.ConfigBytes(alt.old)
	if growth <= 0 || (alt.resource.Type == metadata.TopicResource && bytes <= usualTopicConfigBytes) {
		return nil
	}

	charged, _ := d.Stored.Share(configsOwner())
	if !d.Stored.Admit(configsOwner(), d.image.ConfigBytes()+d.newConfigBytes+growth-charged, fair.Create) {
		return reject(wire.PolicyViolation, "Node %d has no memory for more configs (stored.state.max.bytes). "+
			"Delete unused topic or group configs, or raise the limit.", d.NodeID)
	}
	d.newConfigBytes += growth
	return nil
}
