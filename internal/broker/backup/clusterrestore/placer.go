package clusterrestore

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
)

// placer assigns the restored partitions to brokers. If the source had the same broker IDs, it keeps the source's
// assignment, which may reflect racks and load. Otherwise it spreads leaders and followers evenly.
type placer struct {
	brokers []int32 // sorted
	keep    bool    // the source had the same broker IDs
	// ignoresRacks is set if the source had racks and its assignment is not kept.
	ignoresRacks bool
	placed       int // the partitions that did not keep their replicas
}

func newPlacer(source *metadata.Image, brokers []int32) *placer {
	p := &placer{brokers: brokers, keep: slices.Equal(SourceBrokers(source), brokers)}
	for b := range source.Brokers() {
		if b.Rack != nil && !p.keep && len(brokers) > 1 {
			p.ignoresRacks = true
		}
	}
	return p
}

// SourceBrokers returns the sorted IDs of the registered brokers, except those that have been decommissioned.
func SourceBrokers(source *metadata.Image) (ids []int32) {
	modes := source.BrokerModes()
	for b := range source.Brokers() {
		if modes.Of(b.ID) != metadata.Decommissioned {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// assigned returns the replicas that a partition had before its reassignment, if it has one.
func assigned(p *metadata.Partition) []int32 {
	return slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return slices.Contains(p.AddingReplicas, id) })
}

// place returns the replicas of the next partition.
func (p *placer) place(old *metadata.Partition) []int32 {
	replicas := assigned(old)
	isMissing := func(id int32) bool { return !slices.Contains(p.brokers, id) }
	if p.keep && len(replicas) > 0 && !slices.ContainsFunc(replicas, isMissing) {
		return replicas
	}

	// The followers' distance from the leader changes with each round, so a failed broker's load goes to all the others.
	n := len(p.brokers)
	leader, round := p.placed%n, p.placed/n
	p.placed++

	placed := []int32{p.brokers[leader]}
	for i := range min(len(replicas), n) - 1 {
		distance := 1 + (round+i)%(n-1)
		placed = append(placed, p.brokers[(leader+distance)%n])
	}
	return placed
}
