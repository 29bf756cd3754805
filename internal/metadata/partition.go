package metadata

import (
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/wire"
)

// Special leader ids.
const (
	// NoLeader is the leader of a partition that has none.
	NoLeader int32 = -1
	// NoLeaderChange is the leader in a PartitionChangeRecord that keeps the leader.
	NoLeaderChange int32 = -2
)

// Values of Partition.LeaderRecoveryState (KIP-704).
const (
	// Recovered: the leader was elected with all committed data.
	Recovered int8 = 0
	// Recovering: the leader comes from an unclean election and has not finished its recovery.
	Recovering int8 = 1
	// noRecoveryChange is the value in a PartitionChangeRecord that keeps the state.
	noRecoveryChange int8 = -1
)

// Partition is a partition of an Image. It and its lists must not be changed.
type Partition struct {
	*Placement
	// Leader is a broker id or NoLeader.
	Leader int32
	// LeaderEpoch grows with each election, PartitionEpoch with each change.
	LeaderEpoch, PartitionEpoch int32
	// LeaderRecoveryState is Recovered or Recovering.
	LeaderRecoveryState int8
}

// Placement is the part of a partition that many partitions have in common. They share it,
// which saves most of a partition's memory.
type Placement struct {
	// Replicas are the assigned brokers; the first is the preferred leader. During a reassignment
	// it has the old and the new ones (KIP-455).
	Replicas []int32
	// ISR are the replicas that have all committed records.
	ISR []int32
	// AddingReplicas and RemovingReplicas are only set during a reassignment.
	AddingReplicas, RemovingReplicas []int32
	// ELR are replicas outside the ISR that may still lead without losing records. LastKnownELR is
	// the last leader of a partition without any (KIP-966).
	ELR, LastKnownELR []int32
	// Directories has the log directory of each replica (KIP-858).
	Directories []wire.UUID
}

// PreferredReplica returns the first replica, or NoLeader if there is none.
func (p *Partition) PreferredReplica() int32 {
	if len(p.Replicas) == 0 {
		return NoLeader
	}
	return p.Replicas[0]
}

// Reassigning reports whether the partition is being reassigned.
func (p *Partition) Reassigning() bool {
	return len(p.AddingReplicas) > 0 || len(p.RemovingReplicas) > 0
}

// Directory returns the log directory of a replica, or UnassignedDir if the broker has none.
func (p *Partition) Directory(broker int32) wire.UUID {
	if i := slices.Index(p.Replicas, broker); i >= 0 && i < len(p.Directories) {
		return p.Directories[i]
	}
	return UnassignedDir
}

// equal compares all fields, whether the placement is shared or not.
func (p *Partition) equal(q *Partition) bool {
	return p.Leader == q.Leader && p.LeaderEpoch == q.LeaderEpoch &&
		p.PartitionEpoch == q.PartitionEpoch && p.LeaderRecoveryState == q.LeaderRecoveryState &&
		(p.Placement == q.Placement || p.Placement.equal(q.Placement))
}

func (p *Placement) equal(q *Placement) bool {
	return slices.Equal(p.Replicas, q.Replicas) && slices.Equal(p.ISR, q.ISR) &&
		slices.Equal(p.AddingReplicas, q.AddingReplicas) &&
		slices.Equal(p.RemovingReplicas, q.RemovingReplicas) &&
		slices.Equal(p.ELR, q.ELR) && slices.Equal(p.LastKnownELR, q.LastKnownELR) &&
		slices.Equal(p.Directories, q.Directories)
}

// fromRecord returns the partition of a PartitionRecord. The lists still belong to the record.
func fromRecord(r *wire.PartitionRecord) (Partition, Placement, error) {
	place := Placement{
		Replicas: r.Replicas, ISR: r.Isr,
		AddingReplicas: r.AddingReplicas, RemovingReplicas: r.RemovingReplicas,
		ELR: r.EligibleLeaderReplicas, LastKnownELR: r.LastKnownElr,
		Directories: r.Directories,
	}
	p := Partition{
		Leader: r.Leader, LeaderEpoch: r.LeaderEpoch, PartitionEpoch: r.PartitionEpoch,
		LeaderRecoveryState: r.LeaderRecoveryState,
	}
	return p, place, place.fitDirectories()
}

// merge applies a change record to p. It also updates both epochs, which the record does not
// contain.
func (p *Partition) merge(r *wire.PartitionChangeRecord) (Partition, Placement, error) {
	place, next := *p.Placement, *p
	for _, change := range []struct {
		to   *[]int32
		from []int32
	}{
		{&place.Replicas, r.Replicas}, {&place.ISR, r.Isr},
		{&place.AddingReplicas, r.AddingReplicas}, {&place.RemovingReplicas, r.RemovingReplicas},
		{&place.ELR, r.EligibleLeaderReplicas}, {&place.LastKnownELR, r.LastKnownElr},
	} {
		if change.from != nil {
			*change.to = change.from
		}
	}
	if r.Directories != nil {
		place.Directories = r.Directories
	}
	if r.Leader != NoLeaderChange {
		next.Leader = r.Leader
		next.LeaderEpoch++
	}
	if r.LeaderRecoveryState != noRecoveryChange {
		next.LeaderRecoveryState = r.LeaderRecoveryState
	}
	next.PartitionEpoch++
	return next, place, place.fitDirectories()
}

// fitDirectories gives replicas without a directory the same one as Kafka does, and refuses
// lists of different length.
func (p *Placement) fitDirectories() error {
	if !slices.ContainsFunc(p.Directories, func(d wire.UUID) bool { return d != MigratingDir }) {
		if len(p.Directories) == len(p.Replicas) {
			return nil
		}
		p.Directories = slices.Repeat([]wire.UUID{MigratingDir}, len(p.Replicas))
	}
	if len(p.Directories) != len(p.Replicas) {
		return fmt.Errorf("%d directories for %d replicas", len(p.Directories), len(p.Replicas))
	}
	return nil
}
