package planner

import (
	"cmp"
	"math"
	"slices"
	"sort"
)

// maxFailedSwaps limits the unsuccessful searches for a swap per broker and sweep, each of which reads all its replicas.
const maxFailedSwaps = 8

// replica is an entry in a broker's list of movable replicas.
type replica struct {
	bytes int64
	part  int32
	// order is a hash of part. It breaks ties, so that replicas of equal size are not taken from one topic.
	order uint32
}

func (p *planner) replica(part int) replica {
	// The factor is that of Knuth's multiplicative hash.
	return replica{bytes: p.partitions[part].Bytes, part: int32(part), order: uint32(part) * 2654435761}
}

// balance spreads the topics, and then evens out bytes and replica counts if either is outside the tolerance.
func (p *planner) balance() {
	p.computeShares()
	p.least = p.moved
	for _, b := range p.active {
		p.least += max(-b.excessBytes(), 0)
	}

	start := p.steps
	p.spreadReplicas()
	p.required = p.moved

	listed := false
	for round := range maxRounds {
		limit := tolerance
		if round == 0 && p.steps > start {
			limit = band // spreading must not leave a broker at the edge of the tolerance
		}

		bytesOff := slices.ContainsFunc(p.active, func(b *broker) bool { return b.bytesOff(limit) })
		countsOff := slices.ContainsFunc(p.active, func(b *broker) bool { return countOff(b.Replicas, b.shareReplicas) })
		if !bytesOff && !countsOff {
			return
		}

		if !listed {
			p.listMovable()
			listed = true
		}

		before := p.steps
		if bytesOff {
			// Moves that take a broker slightly past its share are tried only after those that do not.
			for _, overshoot := range []float64{0, goal} {
				p.sweeps((*broker).excessBytes, func(from, to *broker) bool { return p.shiftBytes(from, to, overshoot, countsOff) })
			}
			p.narrowGaps()
		}
		if countsOff || p.steps > before {
			p.sweeps((*broker).excessReplicas, p.shiftReplicas)
		}
		if p.steps == before {
			return
		}
	}
}

// penalty rates the result of balance; lower is better. Missing the band or the allowance outweighs uneven counts.
func (p *planner) penalty() float64 {
	var bytes, counts float64
	for _, b := range p.active {
		bytes = max(bytes, math.Abs(b.excessBytes())/b.margin(1))
		counts = max(counts, math.Abs(b.excessReplicas())/max(b.shareReplicas, 1))
	}

	copied := p.moved / max(p.least, noiseBytes)
	return 100*(max(bytes-band, 0)+max(copied-allowance, 0)) + 5*counts + bytes + copied
}

// affordable reports whether the plan stays within the allowance if it copies more bytes.
func (p *planner) affordable(more int64) bool {
	return more <= 0 || p.moved+float64(more) <= allowance*max(p.least, p.required)
}

// extraBytes returns by how many bytes a move makes the plan grow.
func (p *planner) extraBytes(r replica, from, to *broker) (bytes int64) {
	if !p.hosted(to, int(r.part)) {
		bytes += r.bytes
	}
	if !p.hosted(from, int(r.part)) {
		bytes -= r.bytes
	}
	return bytes
}

// listMovable fills the movable list of each active broker.
func (p *planner) listMovable() {
	for _, b := range p.active {
		b.movable, b.dirty = make([]replica, 0, b.Replicas), true
	}

	for part, replicas := range p.replicas {
		for _, i := range replicas {
			if b := p.brokers[i]; b.State == Active && !p.partitions[part].Pinned {
				b.movable = append(b.movable, p.replica(part))
			}
		}
	}
}

// sortedMovable returns the broker's movable replicas in order of size.
func (p *planner) sortedMovable(b *broker) []replica {
	if b.dirty {
		b.movable = slices.DeleteFunc(b.movable, func(r replica) bool { return !slices.Contains(p.replicas[r.part], b.index) })
		slices.SortFunc(b.movable, func(x, y replica) int {
			if x.bytes != y.bytes {
				return cmp.Compare(x.bytes, y.bytes)
			}
			return cmp.Compare(x.order, y.order)
		})
		b.movable, b.dirty = slices.Compact(b.movable), false
	}
	return b.movable
}

// firstAtLeast returns the index of the first replica of a sorted list that has at least the given size.
func firstAtLeast(list []replica, size float64) int {
	return sort.Search(len(list), func(i int) bool { return float64(list[i].bytes) >= size })
}

// between returns the part of a sorted list whose sizes are in [low, high].
func between(list []replica, low, high float64) []replica {
	list = list[firstAtLeast(list, low):]
	return list[:firstAtLeast(list, math.Floor(high)+1)]
}

// candidates returns the replicas with sizes in [low, high] that may move between two brokers. blocked is set if
// there are replicas of that size, but rack placement keeps all of them from the destination's rack.
func (p *planner) candidates(from, to *broker, low, high float64) (list []replica, blocked bool) {
	sized := between(p.sortedMovable(from), low, high)
	blocked = from.rack != to.rack && len(sized) > 0
	for _, r := range sized {
		if p.mayMove(int(r.part), from, to) {
			list = append(list, r)
			blocked = false
		} else if blocked && p.inRack(int(r.part), to.rack) < p.inRack(int(r.part), from.rack) {
			blocked = false // something other than rack placement keeps this replica from moving
		}
	}
	return list, blocked
}

// sweeps calls shift for pairs of brokers, starting with the largest and the smallest excess, until nothing moves.
// If shift returns true, the remaining brokers in the destination's rack are skipped for that source.
func (p *planner) sweeps(excess func(*broker) float64, shift func(from, to *broker) (blocked bool)) {
	order := slices.Clone(p.active)
	skip := make([]bool, len(p.racks))
	for range maxSweeps {
		before := p.steps
		slices.SortStableFunc(order, func(a, b *broker) int { return cmp.Compare(excess(a), excess(b)) })
		for i, from := range slices.Backward(order) {
			clear(skip)
			for _, to := range order[:i] {
				if !skip[to.rack] {
					skip[to.rack] = shift(from, to)
				}
			}
		}
		if p.steps == before {
			return
		}
	}
}

// significant is the size below which a replica affects replica counts more than bytes.
func (p *planner) significant() float64 { return max(p.meanSize/4, 1) }

// shiftBytes moves replicas from a broker above its share to one below, without taking either past its share by more
// than the fraction overshoot, so that no byte is moved in vain. It draws them at random to mix topics, from the larger
// or the smaller ones as needed to reach the shares of bytes and replicas together. Insignificant replicas move only if
// countsOff is set.
func (p *planner) shiftBytes(from, to *broker, overshoot float64, countsOff bool) (blocked bool) {
	// limits returns the range of sizes that may move now, and whether the pair still needs a move. A replica as large as the gap between
	// the two brokers would only reverse it.
	limits := func() (low, high float64, ok bool) {
		low = p.significant()
		if countsOff && from.excessReplicas() >= 1 && to.excessReplicas() <= -1 {
			low = 1
		}
		give, take := from.excessBytes(), -to.excessBytes()
		high = min(give+from.margin(overshoot), take+to.margin(overshoot), 0.9*(give+take))
		return low, high, give > 0 && take > 0 && (from.bytesOff(goal) || to.bytesOff(goal))
	}

	low, high, ok := limits()
	if !ok {
		return false
	}

	list, blocked := p.candidates(from, to, low, high)
	// ideal is the size at which the gaps in bytes and in replicas would close together, times the bias.
	ideal := p.bias * (from.excessBytes() - to.excessBytes()) / max(from.excessReplicas()-to.excessReplicas(), 2)
	p.usedRand = p.usedRand || len(list) > 1

	// ahead is by how much the replicas moved so far exceed the ideal size in total. The next one is drawn from the other side.
	for ahead := 0.0; ok; low, high, ok = limits() {
		if list = between(list, low, high); len(list) == 0 {
			break
		}

		i := firstAtLeast(list, ideal)
		switch {
		case i == len(list): // all are smaller, so the largest is taken
			i--
		case i == 0: // none is smaller, so the smallest is taken
		case ahead <= 0:
			i += p.rand.IntN(len(list) - i)
		default:
			i = p.rand.IntN(i)
		}

		if r := list[i]; p.mayMove(int(r.part), from, to) {
			p.move(int(r.part), from, to)
			ahead += float64(r.bytes) - ideal
		}
		list = slices.Delete(list, i, i+1)
	}
	return blocked
}

// narrowGaps handles the brokers that shiftBytes has left outside the band because their replicas are too large. It
// accepts moves past a share, and swaps. Only a broker outside the tolerance justifies exceeding the allowance.
func (p *planner) narrowGaps() {
	failed := make([]int, len(p.brokers)) // consecutive failed swaps, by broker index
	p.sweeps((*broker).excessBytes, func(from, to *broker) bool {
		gap := from.excessBytes() - to.excessBytes()
		over, under := from.excessBytes() > 0, to.excessBytes() < 0
		urgent := (over && from.bytesOff(tolerance)) || (under && to.bytesOff(tolerance))
		outsideBand := (over && from.bytesOff(band)) || (under && to.bytesOff(band))
		if gap <= from.margin(goal) || !outsideBand {
			return false
		}

		// A replica of half the gap would close it. Any size in this range narrows it by at least a fifth.
		list, blocked := p.candidates(from, to, max(p.significant(), gap/10), 0.9*gap)
		if len(list) > 0 {
			if r := nearest(list, gap/2); urgent || p.affordable(p.extraBytes(r, from, to)) {
				p.move(int(r.part), from, to)
				return false
			}
		}

		if max(failed[from.index], failed[to.index]) >= maxFailedSwaps {
			return blocked
		}

		if p.swap(from, to, gap, urgent) {
			failed[from.index], failed[to.index] = 0, 0
		} else {
			failed[from.index]++
			failed[to.index]++
		}
		return false
	})
}

// nearest returns the replica of a sorted, non-empty list whose size is closest to size.
func nearest(list []replica, size float64) replica {
	i := firstAtLeast(list, size)
	if i == len(list) || (i > 0 && size-float64(list[i-1].bytes) <= float64(list[i].bytes)-size) {
		i--
	}
	return list[i]
}

// swap exchanges a replica of from with a smaller one of to if that narrows the gap between them. Unless urgent is
// set, the exchange must be affordable.
func (p *planner) swap(from, to *broker, gap float64, urgent bool) bool {
	back, _ := p.candidates(to, from, 1, math.MaxInt64)
	if len(back) == 0 {
		return false
	}

	forth, _ := p.candidates(from, to, gap/10, math.MaxInt64)
	var out, in replica
	// The sizes should differ by half the gap. As in narrowGaps, the gap must narrow by at least a fifth.
	best := 0.4 * gap
	for _, a := range forth {
		b := nearest(back, float64(a.bytes)-gap/2)
		miss := math.Abs(float64(a.bytes-b.bytes) - gap/2)
		if miss < best && (urgent || p.affordable(p.extraBytes(a, from, to)+p.extraBytes(b, to, from))) {
			out, in, best = a, b, miss
		}
	}
	if out.bytes == 0 {
		return false
	}

	p.move(int(out.part), from, to)
	p.move(int(in.part), to, from)
	return true
}

// shiftReplicas moves the smallest replicas from a broker with too many to one with too few, as long as the bytes of
// both stay within the band. Only a count outside the tolerance justifies exceeding the allowance.
func (p *planner) shiftReplicas(from, to *broker) (blocked bool) {
	// slack returns how many bytes may move in the direction in which b deviates by excess.
	slack := func(b *broker, excess float64) float64 {
		if excess > b.margin(band) {
			return p.meanSize / 100 // negligible for a broker that is outside the band anyway
		}
		return max(b.margin(band), -excess) - excess
	}

	// limit returns the largest size that may move now, and whether the pair still needs a move. A move narrows the gap between the
	// counts only if that exceeds 1.
	limit := func() (high float64, ok bool) {
		give, take := from.excessReplicas(), -to.excessReplicas()
		off := give > goal*from.shareReplicas || take > goal*to.shareReplicas
		narrowsGap := give > epsilon && take > epsilon && give+take > 1+epsilon
		high = min(slack(from, -from.excessBytes()), slack(to, to.excessBytes()))
		return high, off && narrowsGap
	}

	high, ok := limit()
	if !ok {
		return false
	}

	urgent := countOff(from.Replicas, from.shareReplicas) || countOff(to.Replicas, to.shareReplicas)
	list, blocked := p.candidates(from, to, 0, high)
	for _, r := range list {
		if high, ok = limit(); !ok || float64(r.bytes) > high || !p.fits(to, int(r.part)) {
			break // the list is sorted by size
		}
		if p.keepsSpread(int(r.part), from, to) && (urgent || p.affordable(p.extraBytes(r, from, to))) {
			p.move(int(r.part), from, to)
		}
	}
	return blocked
}
