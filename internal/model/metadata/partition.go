package metadata

import (
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Special leader IDs.
const (
	// NoLeader is the leader ID of a leaderless partition.
	NoLeader int32 = -1
	// NoLeaderChange is the leader ID in a PartitionChangeRecord that leaves the leader unchanged.
	NoLeaderChange int32 = -2
)

// Values of Partition.LeaderRecoveryState (KIP-704).
const (
	// Recovered means that the leader has all committed records or has finished its recovery.
	Recovered int8 = 0
	// Recovering means that the leader was chosen in an unclean election and has not finished its recovery.
	Recovering int8 = 1
	// noRecoveryChange is the value in a PartitionChangeRecord that leaves the recovery state unchanged.
	noRecoveryChange int8 = -1
)

// Partition is a partition in an Image. Neither it nor its slices may be modified.
type Partition struct {
	*Placement
	// Leader is a broker ID or NoLeader.
	Leader int32
	// LeaderEpoch increases with each election, and PartitionEpoch with each change.
	LeaderEpoch, PartitionEpoch int32
	// LeaderRecoveryState is Recovered or Recovering.
	LeaderRecoveryState int8
}

// Placement holds the partition fields that are often identical across partitions. Sharing it saves most of a
// partition's memory.
type Placement struct {
	// Replicas lists the assigned brokers; the first is the preferred leader. During a reassignment it contains both
	// the old and the new replicas (KIP-455).
	Replicas []int32
	// ISR lists the in-sync replicas, which have all committed records.
	ISR []int32
	// AddingReplicas and RemovingReplicas are only set during a reassignment.
	AddingReplicas, RemovingReplicas []int32
	// ELR lists the replicas outside the ISR that can still lead without losing records (KIP-966). LastKnownELR holds
	// the last leader of a leaderless partition.
	ELR, LastKnownELR []int32
	// Directories holds the log directory of each replica, in the order of Replicas (KIP-858).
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

// Directory returns the log directory of the broker's replica, or UnassignedDir if the broker has no replica.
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

// partitionFromRecord converts a PartitionRecord. The result's slices alias the record.
func partitionFromRecord(record *wire.PartitionRecord) (Partition, Placement, error) {
	placement := Placement{
		Replicas:         record.Replicas,
		ISR:              record.Isr,
		AddingReplicas:   record.AddingReplicas,
		RemovingReplicas: record.RemovingReplicas,
		ELR:              record.EligibleLeaderReplicas,
		LastKnownELR:     record.LastKnownElr,
		Directories:      record.Directories,
	}
	part := Partition{
		Leader:              record.Leader,
		LeaderEpoch:         record.LeaderEpoch,
		PartitionEpoch:      record.PartitionEpoch,
		LeaderRecoveryState: record.LeaderRecoveryState,
	}

	err := placement.fitDirectories()
	return part, placement, err
}

// merge applies a change record to p. It also updates both epochs, which the record does not
// contain.
func (p *Partition) merge(record *wire.PartitionChangeRecord) (Partition, Placement, error) {
	placement, next := *p.Placement, *p

	// A nil list means no change, whereas an empty one clears the field.
	for _, change := range []struct {
		to   *[]int32
		from []int32
	}{
		{&placement.Replicas, record.Replicas}, {&placement.ISR, record.Isr},
		{&placement.AddingReplicas, record.AddingReplicas}, {&placement.RemovingReplicas, record.RemovingReplicas},
		{&placement.ELR, record.EligibleLeaderReplicas}, {&placement.LastKnownELR, record.LastKnownElr},
	} {
		if change.from != nil {
			*change.to = change.from
		}
	}
	if record.Directories != nil {
		placement.Directories = record.Directories
	}

	// The leader epoch increases even if the record names the current leader.
	if record.Leader != NoLeaderChange {
		next.Leader = record.Leader
		next.LeaderEpoch++
	}
	if record.LeaderRecoveryState != noRecoveryChange {
		next.LeaderRecoveryState = record.LeaderRecoveryState
	}

	next.PartitionEpoch++

	err := placement.fitDirectories()
	return next, placement, err
}

// fitDirectories makes sure that there is one directory per replica. A list of another length is an error if it names any directory.
// Otherwise, the directories are missing, and default to MigratingDir, as in Kafka.
func (p *Placement) fitDirectories() error {
	if len(p.Directories) == len(p.Replicas) {
		return nil
	}
	if slices.ContainsFunc(p.Directories, func(d wire.UUID) bool { return d != MigratingDir }) {
		return fmt.Errorf("%d directories for %d replicas", len(p.Directories), len(p.Replicas))
	}

	p.Directories = slices.Repeat([]wire.UUID{MigratingDir}, len(p.Replicas))
	return nil
}
