package planner

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
)

// State determines what a plan may do with a broker.
type State int8

const (
	// Active brokers may gain and lose replicas.
	Active State = iota
	// Frozen brokers keep their replicas and receive no new ones.
	Frozen
	// Draining brokers lose all their replicas.
	Draining
)

// Broker describes a broker. A broker that hosts replicas but is not listed counts as frozen.
type Broker struct {
	ID int32
	// Rack is empty if the broker has none.
	Rack  string
	State State
	// FreeBytes is the free disk space, or negative if it is unknown. A plan fills a broker to at most 90% of the sum of
	// its replicas and its free space.
	FreeBytes int64
}

// Partition describes a partition.
type Partition struct {
	// Topic identifies the topic. The partitions of a topic must be adjacent in Input.Partitions.
	Topic int
	// Replicas are the IDs of distinct brokers, with the preferred leader first. The planner does not modify them.
	Replicas []int32
	// Bytes is the local disk space that one replica needs.
	Bytes int64
	// ReplicationFactor is the required number of replicas, or 0 to keep the current number.
	ReplicationFactor int
	// Lagging lists the replicas that are out of sync. A lower replication factor removes them first, even from frozen brokers.
	Lagging []int32
	// Pinned partitions count toward the load of their brokers, but do not change.
	Pinned bool
}

// Input is the cluster to plan for.
type Input struct {
	Brokers    []Broker
	Partitions []Partition
	// DrainOnly restricts the plan to the partitions that have a replica on a draining broker or another replication
	// factor.
	DrainOnly bool
}

// Move assigns new replicas to a partition. If only their order differs, it changes the preferred leader.
type Move struct {
	// Partition is an index into Input.Partitions.
	Partition int
	Replicas  []int32
}

// The reasons why a required replica cannot be placed.
var (
	ErrTooFewBrokers = errors.New("there are too few brokers")
	ErrNoSpace       = errors.New("no suitable broker has enough free disk space")
)

// Failure is a partition that keeps a replica on a draining broker, or does not reach its replication factor.
type Failure struct {
	Partition int
	// Err is ErrTooFewBrokers or ErrNoSpace.
	Err error
}

// Load is what a broker hosts.
type Load struct {
	Bytes    int64
	Replicas int
	// Leaders counts the partitions whose preferred leader is the broker.
	Leaders int
}

// Result is a plan.
type Result struct {
	// Moves are sorted by partition.
	Moves    []Move
	Failures []Failure
	// Before and After are the loads of Input.Brokers, in the same order.
	Before, After []Load
	// MovedBytes and MovedReplicas measure the replicas that have to be copied.
	MovedBytes    int64
	MovedReplicas int
}

const (
	// tolerance is the relative deviation from its share that a broker may have in a balanced cluster.
	tolerance = 0.10
	// band is the deviation that keeps any two brokers within 10% of each other.
	band = 0.045
	// goal is the deviation at which balancing stops.
	goal = 0.02
	// noiseBytes is a deviation that is never worth a move.
	noiseBytes = 64 << 10
	// maxFill is the fraction of its space up to which a broker is filled.
	maxFill = 0.9
	// maxRounds limits the alternations between bytes and replica counts, and maxSweeps the passes within one of them.
	maxRounds, maxSweeps = 4, 12
	// allowance is the factor by which a plan may copy more than the minimum to bring brokers within the band.
	allowance = 1.15
	// maxAttempts limits the number of plans to choose from, and attemptPartitions their total size.
	maxAttempts, attemptPartitions = 64, 50_000
)

// broker is a Broker during planning.
type broker struct {
	Broker
	Load
	index, rack int32
	// room is the number of bytes that the broker may still receive. It is negative if the broker is too full already.
	room int64
	// shareBytes and shareReplicas are the broker's part of the total load.
	shareBytes, shareReplicas float64
	// movable lists the broker's unpinned replicas. It is sorted, and free of stale entries, unless dirty is set.
	movable []replica
	dirty   bool
}

// planner holds the assignment while it is being changed.
type planner struct {
	partitions []Partition
	// replicas holds indexes into brokers, by partition.
	replicas [][]int32
	changed  []bool
	brokers  []*broker
	active   []*broker
	// racks lists the active brokers of each rack that has any.
	racks  [][]*broker
	topics []*topic
	// topicOf is indexed by partition. It holds nil for the only partition of a topic.
	topicOf []*topic
	// meanSize is the mean size of the replicas on active brokers.
	meanSize float64
	// steps counts the changes so far.
	steps int
	// cursor is the position in active at which the next search for a destination starts.
	cursor int
	// moved is the number of bytes that the plan copies so far, and least the number that perfect balance requires.
	moved, least float64
	// required is the value of moved once racks and topics are spread.
	required float64
	rand     *rand.Rand
	// bias multiplies the preferred size of the replicas to move. Some attempts favor large ones, which are harder to fit.
	bias float64
	// usedRand is set if the assignment depends on rand.
	usedRand bool
}

// Plan returns the moves that achieve the goals in the package documentation.
func Plan(in Input) Result {
	// Balancing draws replicas at random. With few partitions the outcome varies, but attempts are cheap.
	var best *planner
	var result Result
	attempts := min(max(attemptPartitions/max(len(in.Partitions), 1), 1), maxAttempts)
	for seed := range attempts {
		next := newPlanner(in, uint64(seed))
		// These two do not depend on the seed.
		result.Before = next.loads(len(in.Brokers))
		result.Failures = next.placeRequired()
		if !in.DrainOnly && len(next.active) > 1 {
			next.repairRacks()
			next.balance()
		}

		if best == nil || next.penalty() < best.penalty() {
			best = next
		}
		if !next.usedRand {
			break // another seed would yield the same plan
		}
	}

	best.balanceLeaders(in.DrainOnly)
	result.After = best.loads(len(in.Brokers))

	for i, part := range best.partitions {
		if !best.changed[i] {
			continue
		}

		ids := make([]int32, len(best.replicas[i]))
		added := 0
		for j, b := range best.replicas[i] {
			ids[j] = best.brokers[b].ID
			if !slices.Contains(part.Replicas, ids[j]) {
				added++
			}
		}

		// A partition may have returned to its original brokers. A new order of its followers alone is not worth a move.
		if added > 0 || len(ids) != len(part.Replicas) || ids[0] != part.Replicas[0] {
			result.Moves = append(result.Moves, Move{Partition: i, Replicas: ids})
			result.MovedReplicas += added
			result.MovedBytes += int64(added) * part.Bytes
		}
	}
	return result
}

// newPlanner returns a planner for the current assignment. Even seeds have no bias, and odd ones a bias between 1.25 and 4.75.
func newPlanner(in Input, seed uint64) *planner {
	p := &planner{
		partitions: in.Partitions,
		replicas:   make([][]int32, len(in.Partitions)),
		changed:    make([]bool, len(in.Partitions)),
		rand:       rand.New(rand.NewPCG(seed, 1)),
		bias:       1 + float64(seed%2*seed%16)/4,
	}

	byID, racks := map[int32]*broker{}, map[string]int32{}
	for _, b := range in.Brokers { // number the racks of active brokers first, so that they index p.racks
		if _, known := racks[b.Rack]; !known && b.State == Active {
			racks[b.Rack] = int32(len(racks))
		}
	}
	p.racks = make([][]*broker, len(racks))

	add := func(described Broker) *broker {
		if _, known := racks[described.Rack]; !known {
			racks[described.Rack] = int32(len(racks))
		}
		b := &broker{Broker: described, index: int32(len(p.brokers)), rack: racks[described.Rack]}
		p.brokers = append(p.brokers, b)
		byID[b.ID] = b
		if b.State == Active {
			p.active = append(p.active, b)
			p.racks[b.rack] = append(p.racks[b.rack], b)
		}
		return b
	}

	for _, b := range in.Brokers {
		add(b)
	}

	// The replica lists share one array. Each is clipped, so that appending to it cannot overwrite the next.
	total := 0
	for _, part := range in.Partitions {
		total += len(part.Replicas)
	}
	all := make([]int32, 0, total)
	for i, part := range in.Partitions {
		for _, id := range part.Replicas {
			b := byID[id]
			if b == nil {
				b = add(Broker{ID: id, State: Frozen})
			}
			b.Bytes += part.Bytes
			b.Replicas++
			all = append(all, b.index)
		}
		p.replicas[i] = slices.Clip(all[len(all)-len(part.Replicas):])
	}

	for _, b := range p.brokers {
		b.room = math.MaxInt64 / 4 // unlimited, but sums with it do not overflow
		if b.FreeBytes >= 0 {
			b.room = int64(maxFill*(float64(b.Bytes)+float64(b.FreeBytes))) - b.Bytes
		}
	}

	p.findTopics()
	return p
}

// loads returns the current loads of the first n brokers.
func (p *planner) loads(n int) []Load {
	p.countLeaders()
	loads := make([]Load, n)
	for i := range loads {
		loads[i] = p.brokers[i].Load
	}
	return loads
}

// hosted reports whether b had a replica of the partition before the plan.
func (p *planner) hosted(b *broker, part int) bool {
	return slices.Contains(p.partitions[part].Replicas, b.ID)
}

// fits reports whether b has the space for a replica of the partition.
func (p *planner) fits(b *broker, part int) bool {
	return p.partitions[part].Bytes <= b.room || p.hosted(b, part)
}

// account adds a replica of the partition to the load of b if sign is 1, and subtracts it if sign is -1.
func (p *planner) account(b *broker, part, sign int) {
	size := int64(sign) * p.partitions[part].Bytes
	b.Bytes += size
	b.Replicas += sign

	if t := p.topicOf[part]; t != nil && t.counts != nil {
		t.counts[b.index] += int32(sign)
	}
	// An original replica is not copied, and the space that its removal frees is not counted.
	if !p.hosted(b, part) {
		b.room -= size
		p.moved += float64(size)
	}

	b.dirty, p.changed[part] = true, true
	p.steps++
}

// move moves a replica, which keeps its position in the partition's list.
func (p *planner) move(part int, from, to *broker) {
	p.replicas[part][slices.Index(p.replicas[part], from.index)] = to.index
	p.account(from, part, -1)
	p.account(to, part, 1)
	to.movable = append(to.movable, p.replica(part))
}

// inRack counts the replicas of the partition in a rack.
func (p *planner) inRack(part int, rack int32) (n int) {
	for _, b := range p.replicas[part] {
		if p.brokers[b].rack == rack {
			n++
		}
	}
	return n
}

// mayMove reports whether to can take over a replica without harming the spread of the partition over racks, or that of
// its topic over brokers.
func (p *planner) mayMove(part int, from, to *broker) bool {
	if slices.Contains(p.replicas[part], to.index) {
		return false
	}
	keepsRacks := from.rack == to.rack || p.inRack(part, to.rack) < p.inRack(part, from.rack)
	return keepsRacks && p.fits(to, part) && p.keepsSpread(part, from, to)
}
