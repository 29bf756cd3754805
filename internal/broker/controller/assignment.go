package controller

import (
	"math/rand/v2"
	"slices"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/placement"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// assignment holds the replicas of a new partition and its initial ISR. The ISR consists of the active replicas, and
// its first member that is not in maintenance is the leader.
type assignment struct {
	replicas, isr []int32
}

// newPlacer returns a placer for partitions with this many replicas.
func newPlacer(image *metadata.Image, rand *rand.Rand, replicas int) *placement.Placer {
	// A broker in controlled shutdown is skipped if the others suffice, and is otherwise treated as fenced, like one that has completed its
	// shutdown. Kafka always skips it, but then a rolling restart of three brokers would reject topics with the default replication factor.
	placeable := image.PlaceableBrokers()
	isStopping := func(b *metadata.Broker) bool { return b.InControlledShutdown && !b.Fenced }
	if others := slices.DeleteFunc(slices.Clone(placeable), isStopping); len(others) >= replicas {
		placeable = others
	}

	var brokers []placement.Broker
	for _, b := range placeable {
		brokers = append(brokers, placement.Broker{ID: b.ID, Rack: b.Rack, Fenced: b.Fenced || b.InControlledShutdown})
	}

	// A broker in maintenance is treated as fenced too, unless no other can lead.
	modes := image.BrokerModes()
	if slices.ContainsFunc(brokers, func(b placement.Broker) bool { return !b.Fenced && modes.Of(b.ID) != metadata.Maintenance }) {
		for i, b := range brokers {
			brokers[i].Fenced = b.Fenced || modes.Of(b.ID) == metadata.Maintenance
		}
	}
	return placement.New(brokers, rand)
}

// defaultReplicationFactor returns the replication factor of a topic that requests none. As in Kafka, the controller's own value wins.
func (d *decision) defaultReplicationFactor() int {
	if d.static().IsSet(config.DefaultFactorKey) {
		return d.static().Int(config.DefaultFactorKey)
	}
	return d.image.DefaultReplicationFactor(d.files())
}

// place assigns new partitions to brokers.
func (d *decision) place(partitions, replicas int) ([]assignment, *apiError) {
	placer := newPlacer(d.image, d.Rand, replicas)
	switch {
	case replicas <= 0:
		return nil, reject(wire.InvalidReplicationFactor,
			"Invalid replication factor %d: the replication factor must be positive.", replicas)
	case placer.Unfenced == 0:
		return nil, reject(wire.InvalidReplicationFactor,
			"All brokers are currently fenced, or have all their log directories cordoned.")
	case replicas > placer.Total:
		return nil, reject(wire.InvalidReplicationFactor,
			"The target replication factor of %d cannot be reached because only %d broker(s) are registered "+
				"or some brokers have all their log directories cordoned.", replicas, placer.Total)
	}

	placed := make([]assignment, partitions)
	for i := range placed {
		a := assignment{replicas: placer.Place(replicas)}
		if a.isr = d.activeReplicas(a.replicas); len(a.isr) == 0 {
			return nil, reject(wire.InvalidReplicationFactor,
				"All brokers are currently fenced or in controlled shutdown.")
		}
		placed[i] = a
	}
	return placed, nil
}

// activeReplicas returns the replicas on active brokers. If all are active, it returns replicas itself.
func (d *decision) activeReplicas(replicas []int32) []int32 {
	if !slices.ContainsFunc(replicas, func(id int32) bool { return !d.active(id) }) {
		return replicas
	}
	return slices.DeleteFunc(slices.Clone(replicas), func(id int32) bool { return !d.active(id) })
}

// checkReplicas validates a client-supplied replica list. want is the required number of replicas, or 0 for any. As in
// Kafka 4.4, a cordoned broker is rejected even if it already has a replica.
func (d *decision) checkReplicas(replicas []int32, want int) *apiError {
	if len(replicas) == 0 {
		return reject(wire.InvalidReplicaAssignment, "The manual partition assignment includes an empty replica list.")
	}

	// Sorting makes duplicates adjacent.
	sorted := slices.Sorted(slices.Values(replicas))
	for i, id := range sorted {
		switch b := d.image.Broker(id); {
		case b == nil:
			return reject(wire.InvalidReplicaAssignment,
				"The manual partition assignment includes broker %d, but no such broker is registered.", id)
		case i > 0 && id == sorted[i-1]:
			return reject(wire.InvalidReplicaAssignment,
				"The manual partition assignment includes the broker %d more than once.", id)
		case !b.HasUncordonedDir():
			return reject(wire.InvalidReplicaAssignment,
				"The manual partition assignment includes broker %d, but all its log directories are cordoned.", id)
		}
	}

	if want > 0 && len(replicas) != want {
		return reject(wire.InvalidReplicaAssignment,
			"The manual partition assignment includes a partition with %d replica(s), but this is not consistent "+
				"with previous partitions, which have %d replica(s).", len(replicas), want)
	}
	return nil
}

// checkNotDecommissioned rejects new replicas on a broker that is being decommissioned or has been.
func (d *decision) checkNotDecommissioned(added []int32) *apiError {
	for _, id := range added {
		if mode := d.modeOf(id); mode.Leaving() {
			return reject(wire.InvalidReplicaAssignment, "The manual partition assignment includes broker %d, but it is %s.", id, mode)
		}
	}
	return nil
}

// clientAssignment converts a client-supplied replica list to the assignment of a new partition. want is the
// replication factor of the preceding partitions, or 0 for the first.
func (d *decision) clientAssignment(partition int, replicas []int32, want int) (assignment, *apiError) {
	if apiErr := d.checkReplicas(replicas, want); apiErr != nil {
		return assignment{}, apiErr
	}
	if apiErr := d.checkNotDecommissioned(replicas); apiErr != nil {
		return assignment{}, apiErr
	}

	a := assignment{replicas: replicas, isr: d.activeReplicas(replicas)}
	if len(a.isr) == 0 {
		return assignment{}, reject(wire.InvalidReplicaAssignment,
			"All brokers specified in the manual partition assignment for partition %d are fenced or in controlled shutdown.", partition)
	}
	return a, nil
}

// addPartition adds the record of a new partition.
func (d *decision) addPartition(topic wire.UUID, id int, assigned assignment) {
	if slices.Contains(assigned.replicas, d.NodeID) {
		d.newLocalReplicas++
	}

	record := &wire.PartitionRecord{
		TopicId: topic, PartitionId: int32(id), Replicas: assigned.replicas, Isr: assigned.isr, Leader: assigned.isr[0],
	}
	if i := slices.IndexFunc(assigned.isr, func(b int32) bool { return !d.inMaintenance(b) }); i > 0 {
		record.Leader = assigned.isr[i]
	}

	if d.recordsDirectories() {
		record.Directories = make([]wire.UUID, len(assigned.replicas))
		for i, b := range assigned.replicas {
			record.Directories[i] = d.newReplicaDir(b)
		}
	}
	d.add(record)
}

// newReplicaDir returns the directory of a new replica if the broker has only one. Otherwise
// the broker chooses and reports its choice. A broker that has registered no directories gets metadata.MigratingDir.
func (d *decision) newReplicaDir(broker int32) wire.UUID {
	b := d.image.Broker(broker)
	switch {
	case b == nil || len(b.LogDirs) > 1:
		return metadata.UnassignedDir
	case len(b.LogDirs) == 0:
		return metadata.MigratingDir
	}
	return b.LogDirs[0]
}
