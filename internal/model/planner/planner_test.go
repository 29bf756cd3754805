package planner

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"syscall"
	"testing"

	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/model/placement"
)

const mib = 1 << 20

// sizes are distributions of partition sizes.
func sizes() map[string]func(r *rand.Rand, topic int) int64 {
	return map[string]func(*rand.Rand, int) int64{
		"equal":    func(*rand.Rand, int) int64 { return 100 * mib },
		"uniform":  func(r *rand.Rand, _ int) int64 { return 50*mib + r.Int64N(100*mib) },
		"skewed":   func(r *rand.Rand, _ int) int64 { return int64(20 * mib * math.Exp(r.NormFloat64())) },
		"by topic": func(r *rand.Rand, topic int) int64 { return int64(topic%3) * int64(topic%3) * (30*mib + r.Int64N(mib)) },
	}
}

// newCluster places topics as the controller does.
func newCluster(seed uint64, brokers, racks, topics, partitions, factor int, size func(*rand.Rand, int) int64) Input {
	var in Input
	var placed []placement.Broker
	for range brokers {
		b := addBroker(&in, racks)
		placed = append(placed, placement.Broker{ID: b.ID, Rack: &b.Rack})
	}
	r := rand.New(rand.NewPCG(seed, 0))
	for topic := range topics {
		placer := placement.New(placed, r)
		for range partitions {
			in.Partitions = append(in.Partitions, Partition{Topic: topic, Replicas: placer.Place(factor), Bytes: size(r, topic)})
		}
	}
	return in
}

func addBroker(in *Input, racks int) Broker {
	b := Broker{ID: int32(len(in.Brokers) + 1), FreeBytes: -1}
	if racks > 0 {
		b.Rack = fmt.Sprint("rack", len(in.Brokers)%racks)
	}
	in.Brokers = append(in.Brokers, b)
	return b
}

// applied returns the cluster after the plan has run.
func applied(in Input, r Result) Input {
	in.Partitions, in.Brokers = slices.Clone(in.Partitions), slices.Clone(in.Brokers)
	for _, m := range r.Moves {
		in.Partitions[m.Partition].Replicas = m.Replicas
	}
	for i := range in.Brokers {
		if in.Brokers[i].FreeBytes >= 0 {
			in.Brokers[i].FreeBytes -= r.After[i].Bytes - r.Before[i].Bytes
		}
	}
	return in
}

// spread returns the ratio of the largest to the smallest value.
func spread(loads []Load, of func(Load) int64) float64 {
	low, high := int64(math.MaxInt64), int64(0)
	for _, l := range loads {
		low, high = min(low, of(l)), max(high, of(l))
	}
	return float64(high) / float64(low)
}

func bytesOf(l Load) int64    { return l.Bytes }
func replicasOf(l Load) int64 { return int64(l.Replicas) }
func leadersOf(l Load) int64  { return int64(l.Leaders) }

func TestBalancedClusterMovesNothing(t *testing.T) {
	for seed := range uint64(50) {
		for _, brokers := range []int{3, 4, 6} {
			for _, size := range []int64{0, 300, 100 * mib} {
				in := newCluster(seed, brokers, 0, 2, 37, 3, func(*rand.Rand, int) int64 { return size })
				if r := Plan(in); len(r.Moves) > 0 {
					t.Fatalf("seed %d, %d brokers, size %d: %d moves for %v", seed, brokers, size, len(r.Moves), r.Before)
				}
			}
		}
	}
}

func TestOneLargePartitionDoesNotDisplaceSmallOnes(t *testing.T) {
	in := newCluster(1, 4, 0, 2, 36, 3, func(*rand.Rand, int) int64 { return 10_000 })
	in.Partitions[0].Bytes = 1 << 30
	if r := Plan(in); len(r.Moves) > 0 {
		t.Errorf("%d moves from %v to %v", len(r.Moves), r.Before, r.After)
	}
}

func TestAddingABrokerMovesLittleMoreThanItsShare(t *testing.T) {
	worstMoved, worstSpread := 0.0, 0.0
	for name, size := range sizes() {
		for seed := range uint64(5) {
			for _, shape := range [][3]int{{3, 8, 3}, {3, 25, 3}, {3, 40, 1}, {5, 30, 2}, {12, 60, 3}} {
				in := newCluster(seed, shape[0], 0, 3, shape[1], shape[2], size)
				addBroker(&in, 0)
				r := Plan(in)
				var share, least float64
				for _, l := range r.Before {
					share += float64(l.Bytes) / float64(len(r.Before))
				}
				for _, l := range r.Before {
					least += max(share-float64(l.Bytes), 0)
				}
				if slices.ContainsFunc(in.Partitions, func(p Partition) bool { return float64(p.Bytes) > share/3 }) {
					continue // the sizes may not allow an even split
				}
				moved, apart := float64(r.MovedBytes)/least, spread(r.After, bytesOf)
				worstMoved, worstSpread = max(worstMoved, moved), max(worstSpread, apart)
				if moved > 1.2 || apart > 1.1 { // spreading each topic limits the choice of sizes
					t.Errorf("%s, seed %d, %v: moved %.3f of the minimum, spread %.3f: %v", name, seed, shape, moved, apart, r.After)
				}
				if spread(r.After, replicasOf) > 1.35 || spread(r.After, leadersOf) > 1.2 {
					t.Errorf("%s, seed %d, %v: uneven counts: %v", name, seed, shape, r.After)
				}
				if again := Plan(applied(in, r)); len(again.Moves) > 0 {
					t.Errorf("%s, seed %d, %v: a second plan has %d moves: %v", name, seed, shape, len(again.Moves), r.After)
				}
			}
		}
	}
	t.Logf("at worst %.3f times the minimum bytes, and a ratio of %.3f between brokers", worstMoved, worstSpread)
}

func TestNewBrokerGetsAMixOfTopics(t *testing.T) {
	for _, unit := range []int64{0, mib} {
		in := newCluster(1, 3, 0, 4, 100, 3, func(_ *rand.Rand, topic int) int64 { return int64(topic+1) * unit })
		addBroker(&in, 0)
		perTopic := make([]int, 4)
		for _, m := range Plan(in).Moves {
			if slices.Contains(m.Replicas, 4) {
				perTopic[m.Partition/100]++
			}
		}
		if slices.Min(perTopic) < 55 || slices.Max(perTopic) > 95 {
			t.Errorf("unit %d: replicas per topic are %v, want about 75 each", unit, perTopic)
		}
	}
}

func TestEveryTopicIsSpread(t *testing.T) {
	distributions := sizes()
	distributions["empty"] = func(*rand.Rand, int) int64 { return 0 }
	for name, size := range distributions {
		for seed, c := range []struct{ brokers, racks, partitions, factor int }{
			{6, 0, 12, 2}, {6, 3, 12, 3}, {6, 3, 12, 2}, {6, 0, 6, 1}, {4, 0, 8, 3}, {5, 0, 7, 2}, {9, 0, 3, 3},
		} {
			in := newCluster(uint64(seed), 3, c.racks, 10, c.partitions, c.factor, size)
			for len(in.Brokers) < c.brokers {
				addBroker(&in, c.racks)
			}
			t.Run(fmt.Sprint(name, c), func(t *testing.T) { mustSpread(t, in, c.partitions, c.factor) })
		}
	}
}

func TestTopicsAreSpreadAlthoughTheTotalsAreEven(t *testing.T) {
	in := newCluster(1, 4, 0, 0, 0, 0, nil)
	for i := range int32(16) {
		first := i/8*2 + 1
		in.Partitions = append(in.Partitions, Partition{Topic: int(i / 8), Replicas: []int32{first + i%2, first + 1 - i%2}, Bytes: mib})
	}
	mustSpread(t, in, 8, 2)
}

// mustSpread checks that one plan brings every broker within one replica and one leader of its share of each topic.
func mustSpread(t *testing.T, in Input, partitions, factor int) {
	in = applied(in, Plan(in))
	share := float64(partitions) / float64(len(in.Brokers))
	for topic := range slices.Chunk(in.Partitions, partitions) {
		loads := newPlanner(Input{Brokers: in.Brokers, Partitions: topic}, 0).loads(len(in.Brokers))
		for _, l := range loads {
			if math.Abs(float64(l.Leaders)-share) > 1 || math.Abs(float64(l.Replicas)-math.Round(share*float64(factor))) > 1 {
				t.Fatalf("topic %d: %v", topic[0].Topic, loads)
			}
		}
	}
	if again := Plan(in); len(again.Moves) > 0 {
		t.Errorf("a second plan has %d moves from %v to %v", len(again.Moves), again.Before, again.After)
	}
}

func TestNewBrokerSharesTheLoadOfItsRack(t *testing.T) {
	in := newCluster(1, 6, 3, 3, 60, 3, sizes()["uniform"])
	addBroker(&in, 3)
	r := Plan(in)
	if rack := []Load{r.After[0], r.After[3], r.After[6]}; spread(rack, bytesOf) > 1.1 || r.MovedBytes > r.After[6].Bytes*11/10 {
		t.Errorf("moved %d bytes: %v", r.MovedBytes, r.After)
	}
}

func TestSwapsWhenNoSingleMoveHelps(t *testing.T) {
	in := Input{Brokers: []Broker{{ID: 1, FreeBytes: -1}, {ID: 2, FreeBytes: -1}}}
	for i, size := range []int64{10, 10, 5, 5} {
		in.Partitions = append(in.Partitions, Partition{Replicas: []int32{int32(i/2 + 1)}, Bytes: size * mib})
	}
	if r := Plan(in); r.After[0] != r.After[1] {
		t.Errorf("loads are %v", r.After)
	}
}

func TestRepairsRackPlacement(t *testing.T) {
	in := newCluster(1, 6, 0, 2, 30, 3, sizes()["equal"])
	for i := range in.Brokers {
		in.Brokers[i].Rack = fmt.Sprint(i / 2)
	}
	for _, p := range applied(in, Plan(in)).Partitions {
		if n := rackCount(in, p.Replicas); n != 3 {
			t.Fatalf("replicas %v are in %d racks", p.Replicas, n)
		}
	}
}

func TestDrainMovesOnlyTheBrokersReplicas(t *testing.T) {
	in := newCluster(1, 6, 0, 3, 40, 3, sizes()["skewed"])
	in.Brokers[2].State, in.DrainOnly = Draining, true
	r := Plan(in)
	if want := r.Before[2].Bytes; r.MovedBytes != want {
		t.Errorf("moved %d bytes, want the %d of the drained broker", r.MovedBytes, want)
	}
	if want := r.Before[2].Replicas; len(r.Moves) != want {
		t.Errorf("got %d moves, want %d, one for each replica of the drained broker", len(r.Moves), want)
	}
	if r.After[2] != (Load{}) {
		t.Errorf("the drained broker keeps the load %+v, want none", r.After[2])
	}
	if rest := slices.Delete(r.After, 2, 3); spread(rest, bytesOf) > 1.1 {
		t.Errorf("loads are %v", rest)
	}
}

func TestImpossibleDrainsAreReported(t *testing.T) {
	for want, in := range map[error]Input{
		ErrTooFewBrokers: newCluster(1, 3, 0, 1, 6, 3, sizes()["equal"]), ErrNoSpace: newCluster(1, 4, 3, 1, 6, 3, sizes()["equal"]),
	} {
		in.Brokers[0].State, in.Brokers[len(in.Brokers)-1].FreeBytes = Draining, 10*mib
		if r := Plan(in); len(r.Failures) != r.Before[0].Replicas || !errors.Is(r.Failures[0].Err, want) {
			t.Errorf("failures are %v, want %v", r.Failures, want)
		}
	}
}

func rackCount(in Input, replicas []int32) int {
	racks := map[string]bool{}
	for _, id := range replicas {
		racks[in.Brokers[id-1].Rack] = true
	}
	return len(racks)
}

func drawInput(t *rapid.T) Input {
	in := Input{DrainOnly: rapid.Bool().Draw(t, "drainOnly")}
	racks := rapid.IntRange(0, 4).Draw(t, "racks")
	var ids []int32
	for i := range rapid.IntRange(1, 9).Draw(t, "brokers") {
		ids = append(ids, addBroker(&in, racks).ID)
		in.Brokers[i].State = rapid.SampledFrom([]State{Active, Active, Active, Active, Frozen, Draining}).Draw(t, "state")
		in.Brokers[i].FreeBytes = rapid.SampledFrom([]int64{-1, -1, 0, 300 * mib, 5000 * mib}).Draw(t, "free")
	}
	for range rapid.IntRange(0, 80).Draw(t, "partitions") {
		order := rapid.Permutation(ids[:rapid.IntRange(1, len(ids)).Draw(t, "among")]).Draw(t, "order")
		in.Partitions = append(in.Partitions, Partition{
			Topic:    len(in.Partitions) / 13,
			Replicas: order[:rapid.IntRange(1, min(4, len(order))).Draw(t, "factor")], Bytes: rapid.Int64Range(0, 200).Draw(t, "size") * mib,
			Pinned: rapid.IntRange(0, 9).Draw(t, "pinned") == 9, ReplicationFactor: max(rapid.IntRange(-20, 4).Draw(t, "newFactor"), 0),
		})
	}
	return in
}

func TestPlansKeepTheInvariants(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		in := drawInput(t)
		r := Plan(in)
		if !reflect.DeepEqual(r, Plan(in)) {
			t.Fatal("the plan is not deterministic")
		}
		incoming, loads := make([]int64, len(in.Brokers)), make([]Load, len(in.Brokers))
		for i, after := range applied(in, r).Partitions {
			before := in.Partitions[i]
			failed := slices.ContainsFunc(r.Failures, func(f Failure) bool { return f.Partition == i })
			if before.Pinned && !slices.Equal(before.Replicas, after.Replicas) {
				t.Fatalf("pinned partition %d has moved", i)
			}
			loads[after.Replicas[0]-1].Leaders++
			for j, id := range after.Replicas {
				loads[id-1].Bytes += after.Bytes
				loads[id-1].Replicas++
				added, state := !slices.Contains(before.Replicas, id), in.Brokers[id-1].State
				if slices.Contains(after.Replicas[:j], id) {
					t.Fatalf("partition %d moves from %v to %v, which has broker %d twice", i, before.Replicas, after.Replicas, id)
				}
				if added && state != Active {
					t.Fatalf("partition %d moves from %v to %v, but broker %d is not active", i, before.Replicas, after.Replicas, id)
				}
				if state == Draining && !failed && !before.Pinned {
					t.Fatalf("partition %d moves from %v to %v, but broker %d is draining", i, before.Replicas, after.Replicas, id)
				}
				if added {
					incoming[id-1] += after.Bytes
				}
			}
			forced := before.ReplicationFactor > 0
			for _, id := range before.Replicas {
				forced = forced || in.Brokers[id-1].State == Draining
				if in.Brokers[id-1].State == Frozen && !slices.Contains(after.Replicas, id) {
					t.Fatalf("partition %d leaves frozen broker %d", i, id)
				}
			}
			if !forced && (len(after.Replicas) != len(before.Replicas) || rackCount(in, after.Replicas) < rackCount(in, before.Replicas) ||
				(in.DrainOnly && !slices.Equal(before.Replicas, after.Replicas))) {
				t.Fatalf("partition %d moves from %v to %v", i, before.Replicas, after.Replicas)
			}
			if !failed && !before.Pinned && len(after.Replicas) < before.ReplicationFactor {
				t.Fatalf("partition %d has the replicas %v", i, after.Replicas)
			}
		}
		if !slices.Equal(loads, r.After) {
			t.Fatalf("the plan reports %v, but yields %v", r.After, loads)
		}
		for i, b := range in.Brokers {
			if used := r.Before[i].Bytes; b.FreeBytes >= 0 && incoming[i] > 0 && used+incoming[i] > (used+b.FreeBytes)*9/10+1 {
				t.Fatalf("broker %d receives %d bytes with %d used and %d free", b.ID, incoming[i], used, b.FreeBytes)
			}
		}
	})
}

func cpuSeconds() float64 {
	var usage syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e9
}

// BenchmarkPlan plans for 1,000 brokers and 1,000,000 partitions. The target is 10 s.
func BenchmarkPlan(b *testing.B) {
	grow := func(n, racks int) func(*Input) {
		return func(in *Input) {
			for range n {
				addBroker(in, racks)
			}
		}
	}
	for _, c := range []struct {
		name           string
		brokers, racks int
		change         func(*Input)
	}{
		{"unchanged", 1000, 3, func(*Input) {}},
		{"add 1 broker", 999, 3, grow(1, 3)},
		{"add 100 brokers", 900, 3, grow(100, 3)},
		{"add 500 brokers", 500, 0, grow(500, 0)},
		{"drain 1 broker", 1000, 3, func(in *Input) { in.Brokers[0].State, in.DrainOnly = Draining, true }},
		{"introduce racks", 1000, 0, func(in *Input) {
			for i := range in.Brokers {
				in.Brokers[i].Rack = fmt.Sprint(i % 3)
			}
		}},
		{"oversized partitions", 999, 3, func(in *Input) {
			grow(1, 3)(in)
			for i := range 100 {
				in.Partitions[i*9973].Bytes = 200 << 30
			}
		}},
	} {
		b.Run(c.name, func(b *testing.B) {
			in := newCluster(1, c.brokers, c.racks, 1000, 1000, 3, sizes()["skewed"])
			c.change(&in)
			var r Result
			begin := cpuSeconds()
			for b.Loop() {
				r = Plan(in)
			}
			b.ReportMetric((cpuSeconds()-begin)/float64(b.N), "cpu-s/op")
			b.ReportMetric(float64(r.MovedReplicas), "moves")
		})
	}
}
