package planner

import "slices"

// countLeaders recomputes Load.Leaders, which moves do not keep up to date.
func (p *planner) countLeaders() {
	for _, b := range p.brokers {
		b.Leaders = 0
	}

	for _, replicas := range p.replicas {
		if len(replicas) > 0 {
			p.brokers[replicas[0]].Leaders++
		}
	}
}

// balanceLeaders reorders replicas to even out the preferred leaders of each topic and in total, if they are outside the tolerance
// or replicas have moved. If changedOnly is set, it reorders only partitions that change anyway.
func (p *planner) balanceLeaders(changedOnly bool) {
	p.countLeaders()
	fixed := func(part int) bool {
		return p.partitions[part].Pinned || len(p.replicas[part]) < 2 || (changedOnly && !p.changed[part])
	}

	spreader := leaderSpread{planner: p, counts: make([]int, len(p.brokers)), led: make([][]int, len(p.brokers))}
	for _, t := range p.topics {
		spreader.spread(t, fixed)
	}

	// With each topic spread, the totals remain to be evened out.
	share := 0.0
	for _, b := range p.active {
		share += float64(b.Leaders) / float64(len(p.active))
	}
	if p.steps == 0 && !slices.ContainsFunc(p.active, func(b *broker) bool { return countOff(b.Leaders, share) }) {
		return
	}

	order := p.rand.Perm(len(p.partitions)) // a random order spreads the changes over all topics
	order = slices.DeleteFunc(order, fixed)

	type topicOnBroker struct{ topic, broker int }
	key := func(part int, b int32) topicOnBroker { return topicOnBroker{p.partitions[part].Topic, int(b)} }
	led := map[topicOnBroker]int{}
	for part, replicas := range p.replicas {
		if len(replicas) > 0 {
			led[key(part, replicas[0])]++
		}
	}

	// The first sweep only moves leaders from above the share to below it. Later ones also pass them through other brokers.
	for sweep := range maxSweeps {
		before := p.steps
		for _, part := range order {
			replicas := p.replicas[part]
			// The candidate is the active replica with the fewest leaders, among those that lead less of this topic.
			from, candidate := p.brokers[replicas[0]], 0
			for i, b := range replicas {
				if p.brokers[b].State == Active && p.brokers[b].Leaders < p.brokers[replicas[candidate]].Leaders &&
					led[key(part, b)] < led[key(part, from.index)] { // the topic stays as even as it is
					candidate = i
				}
			}

			to := p.brokers[replicas[candidate]]
			give, take := float64(from.Leaders)-share, share-float64(to.Leaders)
			narrowsGap := from.Leaders-to.Leaders >= 2
			withinGoal := max(give, take) <= goal*share
			aboveToBelow := min(give, take) > 0
			if from.State != Active || !narrowsGap || withinGoal || (sweep == 0 && !aboveToBelow) {
				continue
			}

			led[key(part, from.index)]--
			led[key(part, to.index)]++
			p.prefer(part, to.index)
		}

		if sweep > 0 && p.steps == before {
			return
		}
	}
}

// prefer makes one of a partition's replicas its preferred leader.
func (p *planner) prefer(part int, to int32) {
	replicas := p.replicas[part]
	p.brokers[replicas[0]].Leaders--
	p.brokers[to].Leaders++
	replicas[slices.Index(replicas, to)] = replicas[0]
	replicas[0] = to
	p.changed[part] = true
	p.steps++
}

// leaderSpread evens out the leaders of one topic at a time.
type leaderSpread struct {
	*planner
	// counts holds the topic's leaders by broker index, and led those of the partitions that may be reordered.
	counts []int
	led    [][]int
}

// spread evens out the leaders of a topic, if it has changed or is outside the tolerance. It does not reorder fixed partitions.
func (s *leaderSpread) spread(t *topic, fixed func(part int) bool) {
	clear(s.counts)
	clear(s.led)

	share := 0.0
	for part := t.first; part < t.end; part++ {
		if replicas := s.replicas[part]; len(replicas) > 0 && s.brokers[replicas[0]].State == Active {
			share += 1 / float64(len(s.active))
			s.counts[replicas[0]]++
			if !fixed(part) {
				s.led[replicas[0]] = append(s.led[replicas[0]], part)
			}
		}
	}

	off := func(b *broker) bool { return countOff(s.counts[b.index], share) }
	if !slices.Contains(s.changed[t.first:t.end], true) && !slices.ContainsFunc(s.active, off) {
		return
	}

	// The first pass only fills brokers up to the share, so that few leaders change in vain.
	for _, limit := range []int{int(share + epsilon), t.end - t.first} {
		stuck := map[int32]bool{}
		for level := slices.Max(s.counts); level > 1 && limit > 0; level-- {
			for _, b := range s.active {
				if s.counts[b.index] == level && !stuck[b.index] {
					s.relieve(b.index, min(level-1, limit), stuck)
				}
			}
		}
	}
}

// relieve passes a leader from a broker to one that has fewer than limit. If they share no partition, it uses the shortest chain of
// brokers that each take one and give one. If there is none, it marks all brokers that it has reached as stuck.
func (s *leaderSpread) relieve(source int32, limit int, stuck map[int32]bool) {
	via := map[int32]int{source: -1} // the partition that each broker would take
	queue := []int32{source}
	// This is a breadth-first search, in which each partition leads from its preferred leader to its other replicas.
	for i := 0; i < len(queue); i++ {
		for _, part := range s.led[queue[i]] {
			for _, to := range s.replicas[part][1:] {
				if _, seen := via[to]; seen || stuck[to] || s.brokers[to].State != Active {
					continue
				}

				via[to] = part
				if s.counts[to] < limit {
					s.passAlong(via, to)
					return
				}
				queue = append(queue, to)
			}
		}
	}

	for _, b := range queue {
		stuck[b] = true
	}
}

// passAlong applies the chain that ends at a broker.
func (s *leaderSpread) passAlong(via map[int32]int, to int32) {
	for via[to] >= 0 {
		part := via[to]
		from := s.replicas[part][0]
		i := slices.Index(s.led[from], part)
		s.led[from] = slices.Delete(s.led[from], i, i+1)
		s.led[to] = append(s.led[to], part)
		s.counts[from]--
		s.counts[to]++
		s.prefer(part, to)
		to = from
	}
}
