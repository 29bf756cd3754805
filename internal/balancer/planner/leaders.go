package planner

import "slices"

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

// balanceLeaders reorders replicas to even out the preferred leaders, if they are outside the tolerance or replicas
// have moved. If changedOnly is set, it reorders only partitions that change anyway.
func (p *planner) balanceLeaders(changedOnly bool) {
	p.countLeaders()
	share := 0.0
	for _, b := range p.active {
		share += float64(b.Leaders) / float64(len(p.active))
	}
	if p.steps == 0 && !slices.ContainsFunc(p.active, func(b *broker) bool { return countOff(b.Leaders, share) }) {
		return
	}
	order := p.rand.Perm(len(p.partitions)) // a random order spreads the changes over all topics
	order = slices.DeleteFunc(order, func(part int) bool {
		return p.partitions[part].Pinned || len(p.replicas[part]) < 2 || changedOnly && !p.changed[part]
	})
	// The first sweep only moves leaders from above the share to below it. Later ones also pass them through other brokers.
	for sweep := range maxSweeps {
		before := p.steps
		for _, part := range order {
			replicas := p.replicas[part]
			from, at := p.brokers[replicas[0]], 0
			for i, b := range replicas {
				if p.brokers[b].State == Active && p.brokers[b].Leaders < p.brokers[replicas[at]].Leaders {
					at = i
				}
			}
			to := p.brokers[replicas[at]]
			give, take := float64(from.Leaders)-share, share-float64(to.Leaders)
			if from.State != Active || from.Leaders-to.Leaders < 2 || max(give, take) <= goal*share || sweep == 0 && min(give, take) <= 0 {
				continue
			}
			replicas[0], replicas[at] = replicas[at], replicas[0]
			from.Leaders--
			to.Leaders++
			p.changed[part] = true
			p.steps++
		}
		if sweep > 0 && p.steps == before {
			return
		}
	}
}
