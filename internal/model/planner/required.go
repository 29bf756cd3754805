package planner

import (
	"cmp"
	"math"
	"slices"
)

// sampledDestinations is the number of suitable brokers after which the search for a destination stops. It keeps the
// time per replica independent of the size of the cluster.
const sampledDestinations = 64

// bytesWeight is how much more an imbalance in bytes counts than the same relative imbalance in replicas.
const bytesWeight = 8

// placeRequired empties the draining brokers and applies new replication factors. It places the largest partitions
// first, so that the small ones can even out the differences.
func (p *planner) placeRequired() (failures []Failure) {
	draining := func(b int32) bool { return p.brokers[b].State == Draining }
	var parts []int
	var bytes, replicas float64
	for i, part := range p.partitions {
		factor := cmp.Or(part.ReplicationFactor, len(part.Replicas))
		bytes += float64(part.Bytes) * float64(factor)
		replicas += float64(factor)
		if !part.Pinned && (factor != len(part.Replicas) || slices.ContainsFunc(p.replicas[i], draining)) {
			parts = append(parts, i)
		}
	}
	p.meanSize = bytes / max(replicas, 1)

	slices.SortStableFunc(parts, func(a, b int) int { return cmp.Compare(p.partitions[b].Bytes, p.partitions[a].Bytes) })
	for _, part := range parts {
		if err := p.complete(part); err != nil {
			failures = append(failures, Failure{Partition: part, Err: err})
		}
	}

	slices.SortFunc(failures, func(a, b Failure) int { return a.Partition - b.Partition })
	return failures
}

// complete gives a partition its replication factor without draining brokers.
func (p *planner) complete(part int) error {
	factor := cmp.Or(p.partitions[part].ReplicationFactor, len(p.replicas[part]))
	for len(p.replicas[part]) > factor {
		b := p.mostRedundant(part)
		if b == nil {
			return ErrTooFewBrokers
		}
		p.replicas[part] = slices.DeleteFunc(p.replicas[part], func(i int32) bool { return i == b.index })
		p.account(b, part, -1)
	}

	for _, i := range p.replicas[part] {
		if from := p.brokers[i]; from.State == Draining {
			to, err := p.destination(part, from)
			if err != nil {
				return err
			}
			p.move(part, from, to)
		}
	}

	for len(p.replicas[part]) < factor {
		to, err := p.destination(part, nil)
		if err != nil {
			return err
		}
		p.replicas[part] = append(p.replicas[part], to.index)
		p.account(to, part, 1)
	}
	return nil
}

// cost is proportional to the growth of the squared imbalance in bytes and replicas if b receives the partition.
func (p *planner) cost(b *broker, part int) float64 {
	cost := float64(b.Replicas)
	if p.meanSize > 0 {
		cost += bytesWeight * float64(p.partitions[part].Bytes) / p.meanSize * float64(b.Bytes) / p.meanSize
	}
	return cost
}

// mostRedundant returns the replica that a partition misses least: one that is draining or lagging, or else, among those on active
// brokers, the one on the busiest broker of the rack with the most replicas. It returns nil if all are frozen and none is lagging.
func (p *planner) mostRedundant(part int) (chosen *broker) {
	for _, i := range p.replicas[part] {
		switch b := p.brokers[i]; {
		case b.State == Draining || slices.Contains(p.partitions[part].Lagging, b.ID):
			return b
		case b.State == Frozen:
		case chosen == nil ||
			cmp.Or(p.inRack(part, b.rack)-p.inRack(part, chosen.rack), cmp.Compare(p.cost(b, part), p.cost(chosen, part))) >= 0:
			chosen = b
		}
	}
	return chosen
}

// destination returns the least loaded broker in the racks that have the fewest replicas of the partition. from is the
// replica to be replaced, or nil. If these racks are full, it does not fall back to others.
func (p *planner) destination(part int, from *broker) (*broker, error) {
	others := len(p.replicas[part])
	if from != nil {
		others--
	}

	var best *broker
	// fewest is the lowest number of the partition's replicas in the rack of any broker so far, whether or not that broker has space.
	fewest, sampled := math.MaxInt, 0
	for range p.active {
		p.cursor = (p.cursor + 1) % len(p.active)
		b := p.active[p.cursor]

		inRack := p.inRack(part, b.rack)
		if from != nil && from.rack == b.rack {
			inRack--
		}
		if inRack > fewest || slices.Contains(p.replicas[part], b.index) {
			continue
		}
		if inRack < fewest {
			fewest, best = inRack, nil
		}

		if !p.fits(b, part) {
			continue
		}
		if best == nil || p.cost(b, part) < p.cost(best, part) {
			best = b
		}

		// Only brokers in racks with at most the average number of replicas count as a sample, so that the search does not end in a crowded
		// rack.
		if inRack <= others/len(p.racks) {
			if sampled++; sampled >= sampledDestinations {
				break
			}
		}
	}

	switch {
	case best != nil:
		return best, nil
	case fewest == math.MaxInt:
		return nil, ErrTooFewBrokers
	}
	return nil, ErrNoSpace
}

// repairRacks moves replicas out of racks that have more of a partition than necessary. It does nothing if a broker
// has no rack, because that broker would count as a rack of its own and receive a replica of every partition.
func (p *planner) repairRacks() {
	if len(p.racks) < 2 || slices.ContainsFunc(p.active, func(b *broker) bool { return b.Rack == "" }) {
		return
	}

	for part := range p.partitions {
		for !p.partitions[part].Pinned && p.crowded(part) {
			from := p.mostRedundant(part)
			if from == nil {
				break
			}
			to, err := p.destination(part, from)
			if err != nil || to.rack == from.rack || p.inRack(part, to.rack)+1 >= p.inRack(part, from.rack) {
				break
			}
			p.move(part, from, to)
		}
	}
}

// crowded reports whether a rack has at least two more replicas of the partition than another one that has an active broker to spare.
func (p *planner) crowded(part int) bool {
	most := 0
	for _, b := range p.replicas[part] {
		most = max(most, p.inRack(part, p.brokers[b].rack))
	}

	for rack := 0; most > 1 && rack < len(p.racks); rack++ {
		if n := p.inRack(part, int32(rack)); n+1 < most && n < len(p.racks[rack]) {
			return true
		}
	}
	return false
}
