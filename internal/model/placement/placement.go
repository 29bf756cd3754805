package placement

import (
	"cmp"
	"math/rand/v2"
	"slices"
)

// Broker is a broker that may get replicas. Rack is nil if it has none.
type Broker struct {
	ID     int32
	Rack   *string
	Fenced bool
}

// Placer chooses replicas for the partitions of one topic. It iterates round-robin over the racks and over the brokers
// within each rack, advancing the starting rack and broker for each partition. Leaders and replicas are therefore
// spread evenly over racks first, and then over brokers. Fenced brokers are chosen last and never as leaders (KIP-631).
type Placer struct {
	rand  *rand.Rand
	racks []*rack
	// Total is the number of brokers, and Unfenced the number of unfenced brokers.
	Total, Unfenced int
	// round counts the placed partitions; shuffled is the round of the last shuffle.
	round, shuffled int
	// first is the rack of the next partition's leader.
	first int
}

// rack holds the brokers of one rack. Brokers without a rack share one.
type rack struct {
	name          *string
	alive, fenced ring
}

// ring returns brokers in round-robin order, each at most once per round. Its starting point only advances in rounds
// that use it; otherwise some brokers in a rack that is used for every second partition would never lead.
type ring struct {
	ids         []int32
	offset      int // index of the round's first broker
	round, used int // the latest round, and the number of brokers returned in it
}

// New returns a placer for brokers. It starts at random positions, so that small topics do not
// all end up on the first broker.
func New(brokers []Broker, rand *rand.Rand) *Placer {
	p := &Placer{rand: rand}
	for _, b := range brokers {
		r := p.rack(b.Rack)
		p.Total++
		if b.Fenced {
			r.fenced.ids = append(r.fenced.ids, b.ID)
			continue
		}
		p.Unfenced++
		r.alive.ids = append(r.alive.ids, b.ID)
	}

	slices.SortFunc(p.racks, func(a, b *rack) int { return compareRacks(a.name, b.name) })
	for _, r := range p.racks {
		r.alive.begin(rand)
		r.fenced.begin(rand)
	}
	if len(p.racks) > 0 {
		p.first = rand.IntN(len(p.racks))
	}
	return p
}

// rack returns the rack with the given name, and adds it if it is new.
func (p *Placer) rack(name *string) *rack {
	for _, r := range p.racks {
		if compareRacks(r.name, name) == 0 {
			return r
		}
	}
	r := &rack{name: name}
	p.racks = append(p.racks, r)
	return r
}

// compareRacks sorts brokers without a rack first.
func compareRacks(a, b *string) int {
	switch {
	case a == nil && b == nil:
		return 0
	case a == nil:
		return -1
	case b == nil:
		return 1
	}
	return cmp.Compare(*a, *b)
}

// Place returns the replicas of the next partition, the leader first. The caller has checked
// that there are enough brokers, and that at least one is unfenced; otherwise Place does not return.
func (p *Placer) Place(replicas int) []int32 {
	// Reshuffle once every unfenced broker has led a partition, because the same replica sets would otherwise repeat.
	if p.round-p.shuffled == p.Unfenced && p.Unfenced > 1 {
		p.shuffle()
		p.shuffled = p.round
	}

	// The leader comes from the first rack, counting from p.first, that has an unfenced broker.
	p.first %= len(p.racks)
	chosen := make([]int32, 0, replicas)
	leaderRack := p.first
	for len(chosen) == 0 {
		if b, ok := p.racks[leaderRack].alive.next(p.round); ok {
			chosen = append(chosen, b)
			break
		}
		leaderRack = (leaderRack + 1) % len(p.racks)
	}

	// The leader's rack is skipped once: it already has a replica.
	for at := p.first; len(chosen) < replicas; at = (at + 1) % len(p.racks) {
		if at == leaderRack {
			leaderRack = -1
			continue
		}
		if b, ok := p.racks[at].next(p.round); ok {
			chosen = append(chosen, b)
		}
	}

	p.round++
	p.first++
	return chosen
}

func (p *Placer) shuffle() {
	p.rand.Shuffle(len(p.racks), func(i, j int) { p.racks[i], p.racks[j] = p.racks[j], p.racks[i] })
	for _, r := range p.racks {
		for _, ids := range [][]int32{r.alive.ids, r.fenced.ids} {
			p.rand.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
		}
	}
}

// next returns a broker of the rack, fenced ones last.
func (r *rack) next(round int) (int32, bool) {
	if b, ok := r.alive.next(round); ok {
		return b, true
	}
	return r.fenced.next(round)
}

// begin chooses a random starting point, before the first round.
func (r *ring) begin(rand *rand.Rand) {
	r.round = -1
	if len(r.ids) > 0 {
		r.offset = rand.IntN(len(r.ids))
	}
}

// next returns the next broker, unless all have been returned in this round.
func (r *ring) next(round int) (int32, bool) {
	if len(r.ids) == 0 {
		return 0, false
	}

	if r.round != round {
		r.round, r.used = round, 0
		r.offset = (r.offset + 1) % len(r.ids)
	}
	if r.used == len(r.ids) {
		return 0, false
	}
	b := r.ids[(r.offset+r.used)%len(r.ids)]
	r.used++
	return b, true
}
