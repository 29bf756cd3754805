package planner

import (
	"cmp"
	"math"
	"slices"
)

const (
	// sampledReplicas is the number of movable replicas among which spreading chooses one by size.
	sampledReplicas = 4
	// countsPerPartition limits the memory for topic.counts.
	countsPerPartition = 32
)

// topic is a range of partitions.
type topic struct {
	first, end int
	// counts holds the replicas by broker index. It is nil for a small topic in a large cluster, which is counted on demand.
	counts []int32
	// replicas is the number of replicas on active brokers, and fractions each broker's part of them.
	replicas  float64
	fractions []float64
}

func (t *topic) share(b *broker) float64 { return t.replicas * t.fractions[b.index] }

// findTopics lists the topics that have more than one partition. The others cannot be spread.
func (p *planner) findTopics() {
	p.topicOf = make([]*topic, len(p.partitions))
	for first, end := 0, 0; first < len(p.partitions); first = end {
		for end < len(p.partitions) && p.partitions[end].Topic == p.partitions[first].Topic {
			end++
		}
		if end-first == 1 {
			continue
		}

		t := &topic{first: first, end: end}
		p.topics = append(p.topics, t)
		for part := first; part < end; part++ {
			p.topicOf[part] = t
		}
	}
}

// countTopics determines the counts and shares of all topics. Rack placement makes the shares depend on the replication factor.
func (p *planner) countTopics() {
	byFactor := map[int][]float64{}
	for _, t := range p.topics {
		if (t.end-t.first)*countsPerPartition >= len(p.brokers) {
			t.counts = make([]int32, len(p.brokers))
		}
		for _, replicas := range p.replicas[t.first:t.end] {
			for _, i := range replicas {
				if p.brokers[i].State == Active {
					t.replicas++
				}
				if t.counts != nil {
					t.counts[i]++
				}
			}
		}

		factor := max(int(math.Round(t.replicas/float64(t.end-t.first))), 1)
		if byFactor[factor] == nil {
			byFactor[factor] = make([]float64, len(p.brokers))
			p.divide(1, p.rackBounds(map[int]float64{factor: 1 / float64(factor)}, factor), func(*broker) float64 { return 1 },
				func(b *broker, share float64) { byFactor[factor][b.index] = share })
		}
		t.fractions = byFactor[factor]
	}
}

// onBroker counts a topic's replicas on a broker.
func (p *planner) onBroker(t *topic, b *broker) (n int) {
	if t.counts != nil {
		return int(t.counts[b.index])
	}
	for _, replicas := range p.replicas[t.first:t.end] {
		if slices.Contains(replicas, b.index) {
			n++
		}
	}
	return n
}

// keepsSpread reports whether a move leaves the partition's topic within the tolerance, or at least no less even.
func (p *planner) keepsSpread(part int, from, to *broker) bool {
	t := p.topicOf[part]
	if t == nil {
		return true
	}

	// The first test compares the brokers' deviations from their shares. The move changes their difference by 2, so it is no larger than
	// before if it is at most 1 afterwards.
	left, reached := p.onBroker(t, from)-1, p.onBroker(t, to)+1
	if float64(reached-left)-t.share(to)+t.share(from) <= 1+epsilon {
		return true
	}
	return !countOff(left, t.share(from)) && !countOff(reached, t.share(to))
}

// holding is what an active broker has of the topic that is being spread.
type holding struct {
	*broker
	movable []int
	count   int
	bytes   int64
	share   float64
}

func (h *holding) excess() float64 { return float64(h.count) - h.share }
func (h *holding) off() bool       { return countOff(h.count, h.share) }

// spreadReplicas evens out the replicas of each topic that is outside the tolerance.
func (p *planner) spreadReplicas() {
	p.countTopics()

	held := make([]holding, len(p.brokers))
	active := make([]*holding, len(p.active))
	for _, t := range p.topics {
		for i, b := range p.active {
			held[b.index] = holding{broker: b, movable: held[b.index].movable[:0], share: t.share(b)}
			active[i] = &held[b.index]
		}

		for part := t.first; part < t.end; part++ {
			for _, i := range p.replicas[part] {
				h := &held[i]
				h.count++
				h.bytes += p.partitions[part].Bytes
				// h.broker is nil unless the broker is active.
				if h.broker != nil && !p.partitions[part].Pinned {
					h.movable = append(h.movable, part)
				}
			}
		}

		if slices.ContainsFunc(active, (*holding).off) {
			p.spreadTopic(active)
		}
	}
}

// spreadTopic moves replicas from brokers above their share of a topic to brokers below it, one per broker and round. The first
// move must help a broker that is outside the tolerance, so that an imbalance without a remedy does not cause moves in every plan.
func (p *planner) spreadTopic(holdings []*holding) {
	start := p.steps
	exhausted := map[[2]int32]bool{}      // the pairs of brokers between which no replica may move
	blocked := make([]bool, len(p.racks)) // the racks that can take nothing from the current source
	for before := -1; p.steps > before; {
		before = p.steps

		slices.SortFunc(holdings, func(a, b *holding) int {
			if difference := a.excess() - b.excess(); math.Abs(difference) > epsilon {
				return cmp.Compare(difference, 0)
			}
			return cmp.Or(cmp.Compare(a.excessBytes(), b.excessBytes()), cmp.Compare(a.excessReplicas(), b.excessReplicas()))
		})

		takers := slices.Clone(holdings) // those that have not received a replica in this round
		for _, from := range slices.Backward(holdings) {
			clear(blocked)
			for i, to := range takers {
				// The takers are sorted, so if this one does not qualify, neither does a later one.
				if from.excess() < epsilon || to.excess() > -epsilon || from.excess()-to.excess() < 1+epsilon {
					break
				}

				pair := [2]int32{from.index, to.index}
				if blocked[to.rack] || exhausted[pair] || (p.steps == start && !from.off() && !to.off()) {
					continue
				}
				if p.moveTopicReplica(from, to) {
					takers = slices.Delete(takers, i, i+1)
					break
				}

				blocked[to.rack] = to.rack != from.rack &&
					!slices.ContainsFunc(from.movable, func(part int) bool { return p.inRack(part, to.rack) < p.inRack(part, from.rack) })
				if len(from.movable) > sampledReplicas { // a short list is cheaper to search again
					exhausted[pair] = true
				}
			}
		}
	}
}

// moveTopicReplica moves one replica of the topic between two brokers, of a size that also evens out the topic's bytes. It returns false if
// none may move.
func (p *planner) moveTopicReplica(from, to *holding) bool {
	ideal := float64(from.bytes-to.bytes) / float64(max(from.count-to.count, 1))
	miss := func(i int) float64 { return math.Abs(float64(p.partitions[from.movable[i]].Bytes) - ideal) }

	// The best of a few movable replicas is chosen, starting at a random position.
	n := len(from.movable)
	best, offset := -1, p.rand.IntN(max(n, 1))
	for k, seen := 0, 0; k < n && seen < sampledReplicas; k++ {
		if i := (offset + k) % n; p.mayMove(from.movable[i], from.broker, to.broker) {
			seen++
			if best < 0 || miss(i) < miss(best) {
				best = i
			}
		}
	}
	if best < 0 {
		return false
	}

	part := from.movable[best]
	from.movable[best] = from.movable[n-1]
	from.movable = from.movable[:n-1]
	from.count--
	to.count++
	from.bytes -= p.partitions[part].Bytes
	to.bytes += p.partitions[part].Bytes

	p.move(part, from.broker, to.broker)
	p.usedRand = true
	return true
}
