package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

type (
	reassignable = wire.AlterPartitionReassignmentsRequestReassignablePartition
	reassigned   = wire.AlterPartitionReassignmentsResponseReassignablePartitionResponse
)

// AlterPartitionReassignments starts or cancels partition reassignments (KIP-455, KIP-860). Errors are reported per
// partition in the response. New replicas are added immediately; old ones are removed by the AlterPartition request
// that adds the last new replica to the ISR.
func (c *Controller) AlterPartitionReassignments(
	_ Caller, req *wire.AlterPartitionReassignmentsRequest,
) (*wire.AlterPartitionReassignmentsResponse, error) {
	return decide(c, func(d *decision) (*wire.AlterPartitionReassignmentsResponse, error) {
		resp := &wire.AlterPartitionReassignmentsResponse{AllowReplicationFactorChange: req.AllowReplicationFactorChange}
		done := make(map[metadata.PartitionID]bool)
		for i := range req.Topics {
			requested := &req.Topics[i]
			row := wire.AlterPartitionReassignmentsResponseReassignableTopicResponse{Name: requested.Name}
			for j := range requested.Partitions {
				p := &requested.Partitions[j]
				apiErr := d.reassignOnce(done, requested.Name, p, req.AllowReplicationFactorChange)
				result := reassigned{PartitionIndex: p.PartitionIndex}
				result.ErrorCode, result.ErrorMessage = apiErr.codeAndMessage()
				row.Partitions = append(row.Partitions, result)
			}
			resp.Responses = append(resp.Responses, row)
		}

		d.Log.Info("Altering partition reassignments", "changedPartitions", len(d.records))
		return resp, nil
	})
}

// reassignOnce adds the record for one reassignment, or returns an error. A partition may only appear once per request,
// because a second change would not see the first.
func (d *decision) reassignOnce(done map[metadata.PartitionID]bool, name string, requested *reassignable, mayResize bool) *apiError {
	topic := d.image.TopicByName(name)
	if topic == nil {
		return reject(wire.UnknownTopicOrPartition, "Unable to find a topic named %s.", name)
	}

	partition := topic.Partition(requested.PartitionIndex)
	key := metadata.PartitionID{TopicID: topic.ID, Partition: requested.PartitionIndex}
	switch {
	case partition == nil:
		return reject(wire.UnknownTopicOrPartition, "Unable to find partition %s:%d.", name, requested.PartitionIndex)
	case done[key]:
		return reject(wire.InvalidRequest, "The partition appears in the request more than once.")
	case d.batchFull():
		return reject(wire.PolicyViolation, "Unable to perform excessively large batch operation.")
	}
	done[key] = true

	settings := d.electionSettings(name)
	var change partitionChange
	change.begin(d, settings, topic.ID, requested.PartitionIndex, partition)
	var apiErr *apiError
	if requested.Replicas == nil { // a null list cancels the reassignment
		change.unclean = settings.unclean
		apiErr = change.cancelReassignment(name)
	} else {
		apiErr = change.reassign(requested.Replicas, mayResize)
	}
	if apiErr != nil {
		return apiErr
	}

	if r := change.record(); r != nil {
		d.add(r)
	}
	return nil
}

// reassign starts a reassignment to target. Replicas to be removed stay until the target replicas are in sync. Replicas
// that an earlier reassignment was adding still count as added, so that canceling restores the original list.
func (c *partitionChange) reassign(target []int32, mayResize bool) *apiError {
	if apiErr := c.d.checkReplicas(target, 0); apiErr != nil {
		return apiErr
	}
	if apiErr := c.d.checkNotDecommissioned(difference(target, c.from.Replicas)); apiErr != nil {
		return apiErr
	}
	if size := reassignedSize(c.from); !mayResize && len(target) != size {
		return reject(wire.InvalidReplicationFactor, "The replication factor is changed from %d to %d", size, len(target))
	}

	c.retarget(target)
	return nil
}

// retarget is reassign without validation.
func (c *partitionChange) retarget(target []int32) {
	removing := slices.Sorted(slices.Values(difference(c.from.Replicas, target)))
	added := slices.Sorted(slices.Values(difference(target, c.from.Replicas)))
	c.replicas = slices.Concat(target, removing)
	c.removing = removing
	c.adding = slices.Concat(c.from.AddingReplicas, added)
}

// reassignedSize is the number of replicas after the current reassignment.
func reassignedSize(p *metadata.Partition) int {
	return len(difference(p.Replicas, p.RemovingReplicas))
}

// cancelReassignment restores the original replicas. This loses records if only the added replicas are in sync or
// eligible.
func (c *partitionChange) cancelReassignment(topic string) *apiError {
	if !c.from.Reassigning() {
		return rejectWithDefaultMessage(wire.NoReassignmentInProgress)
	}
	c.replicas = difference(c.from.Replicas, c.from.AddingReplicas)
	c.isr = difference(c.from.ISR, c.from.AddingReplicas)
	c.adding, c.removing = nil, nil

	switch {
	case len(c.replicas) == 0: // brolga never creates such a partition
		return reject(wire.InvalidReplicaAssignment, "Invalid replica assignment: addingReplicas contains all replicas.")
	case len(c.isr) > 0 || len(difference(c.from.ELR, c.from.AddingReplicas)) > 0:
		return nil // an original replica has all acknowledged records
	case len(c.from.ISR) == 0 && len(c.from.ELR) == 0 && c.lastLeader() != metadata.NoLeader:
		return nil // no replica is known to be complete, and the last leader is one of the original replicas
	case !c.unclean:
		return reject(wire.InvalidReplicaAssignment, "Unable to revert partition assignment for %s:%d because it would require "+
			"an unclean leader election.", topic, c.partition)
	case c.elr && len(c.replicas) > 1:
		return nil // the partition has no leader until the unclean election has compared the logs
	}

	// The first original replica is declared in sync, although it may lack records.
	c.isr = []int32{c.replicas[0]}
	c.recovery = metadata.Recovering
	return nil
}
