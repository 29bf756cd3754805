package planner

import "math"

// computeShares determines each active broker's part of the bytes and of the replicas.
func (p *planner) computeShares() {
	var bytes, replicas float64
	for _, b := range p.active {
		bytes += float64(b.Bytes)
		replicas += float64(b.Replicas)
	}
	p.meanSize = bytes / max(replicas, 1)

	// Only the replicas on active brokers count toward a partition's factor.
	bytesByFactor, countByFactor := map[int]float64{}, map[int]float64{}
	largest := 0
	for i, part := range p.partitions {
		n := 0
		for _, b := range p.replicas[i] {
			if p.brokers[b].State == Active {
				n++
			}
		}
		bytesByFactor[n] += float64(part.Bytes)
		countByFactor[n]++
		largest = max(largest, n)
	}

	p.divide(bytes, p.rackBounds(bytesByFactor, largest), func(b *broker) float64 { return float64(b.Bytes + max(b.room, 0)) },
		func(b *broker, share float64) { b.shareBytes = share })
	p.divide(replicas, p.rackBounds(countByFactor, largest), func(*broker) float64 { return replicas },
		func(b *broker, share float64) { b.shareReplicas = share })
}

// bounds are the least and the most load that a rack can have if all partitions are spread evenly over the racks.
type bounds struct{ low, high float64 }

// rackBounds returns the bounds of each rack. byFactor is the load of one replica of all partitions with a replication
// factor, up to largest.
func (p *planner) rackBounds(byFactor map[int]float64, largest int) []bounds {
	all := make([]bounds, len(p.racks))
	for factor := 1; factor <= largest; factor++ {
		// Each rack gets level replicas, or one per broker if it is smaller. Some racks get one more.
		level, placed := 0, 0
		for placed < factor {
			next := 0
			for _, brokers := range p.racks {
				next += min(level+1, len(brokers))
			}
			if next > factor {
				break
			}
			level, placed = level+1, next
		}

		for i, brokers := range p.racks {
			all[i].low += byFactor[factor] * float64(min(level, len(brokers)))
			all[i].high += byFactor[factor] * float64(min(level+min(factor-placed, 1), len(brokers)))
		}
	}
	return all
}

// divide splits total as evenly as the bounds of the racks and the capacities of the brokers allow.
func (p *planner) divide(total float64, racks []bounds, capacity func(*broker) float64, set func(*broker, float64)) {
	// Brokers are filled to a common level, like connected vessels. filled is the load of a rack at a level, and bounded is that load
	// within the rack's bounds.
	filled := func(rack int, level float64) (sum float64) {
		for _, b := range p.racks[rack] {
			sum += min(level, capacity(b))
		}
		return sum
	}
	bounded := func(rack int, level float64) float64 {
		return min(max(filled(rack, level), racks[rack].low), racks[rack].high)
	}

	level := solve(total, total, func(level float64) (sum float64) {
		for rack := range p.racks {
			sum += bounded(rack, level)
		}
		return sum
	})

	// A rack that is held at one of its bounds has a level of its own.
	for rack, brokers := range p.racks {
		own := solve(bounded(rack, level), total, func(level float64) float64 { return filled(rack, level) })
		for _, b := range brokers {
			set(b, min(own, capacity(b)))
		}
	}
}

// solve returns the lowest x in [0, limit] at which the non-decreasing function f reaches want, or else limit.
func solve(want, limit float64, f func(x float64) float64) float64 {
	low, high := 0.0, limit
	// Sixty bisections exhaust the precision of a float64. The margin absorbs rounding errors in f.
	for range 60 {
		if middle := (low + high) / 2; f(middle) < want*(1-1e-12) {
			low = middle
		} else {
			high = middle
		}
	}
	return high
}

// excessBytes is negative for a broker that has less than its share.
func (b *broker) excessBytes() float64 { return float64(b.Bytes) - b.shareBytes }

func (b *broker) excessReplicas() float64 { return float64(b.Replicas) - b.shareReplicas }

// margin returns a fraction of the broker's share of the bytes, but no less than is worth moving.
func (b *broker) margin(fraction float64) float64 {
	return fraction * max(b.shareBytes, noiseBytes/tolerance)
}

// bytesOff reports whether the broker's bytes deviate from its share by more than a fraction.
func (b *broker) bytesOff(fraction float64) bool {
	return math.Abs(b.excessBytes()) > b.margin(fraction)
}

// epsilon absorbs rounding errors in shares that should be whole numbers.
const epsilon = 1e-4

// countOff reports whether count is outside the tolerance around share, rounded outward to whole numbers.
func countOff(count int, share float64) bool {
	if count == 0 && share > 1-epsilon {
		return true // rounding would otherwise accept none for a share of one
	}
	return float64(count) < math.Floor(share*(1-tolerance)+epsilon) || float64(count) > math.Ceil(share*(1+tolerance)-epsilon)
}
