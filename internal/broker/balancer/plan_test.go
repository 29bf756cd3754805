package balancer

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func imageOf(t testing.TB, records ...wire.Record) *metadata.Image {
	t.Helper()
	image, _, err := metadata.Empty().Apply(records, int64(len(records)), 1)
	if err != nil {
		t.Fatal(err)
	}
	return image
}

// BenchmarkPlanMoves measures everything between the survey and the response, for 1,000,000 partitions on 900 brokers
// and 100 new ones. The target is 10 s.
func BenchmarkPlanMoves(b *testing.B) {
	const brokers, added, topics, partitions = 900, 100, 1000, 1000
	static, err := config.Load(config.Standalone(), nil)
	if err != nil {
		b.Fatal(err)
	}
	var records []wire.Record
	for id := range int32(brokers + added) {
		records = append(records, &wire.RegisterBrokerRecord{BrokerId: id, Rack: new(fmt.Sprint(id % 3))})
	}
	r, s := rand.New(rand.NewPCG(1, 1)), &survey{sizes: map[wire.UUID][]int64{}}
	for topic := range topics {
		id := wire.UUID{1, byte(topic), byte(topic >> 8)}
		records = append(records, &wire.TopicRecord{Name: fmt.Sprint("t", topic), TopicId: id})
		for p := range int32(partitions) {
			first := r.Int32N(brokers)
			replicas := []int32{first, (first + 1 + 3*r.Int32N(100)) % brokers, (first + 2 + 3*r.Int32N(100)) % brokers}
			records = append(records, &wire.PartitionRecord{TopicId: id, PartitionId: p, Replicas: replicas, Isr: replicas, Leader: first})
			s.sizes[id] = append(s.sizes[id], int64(2e7*math.Exp(r.NormFloat64())))
		}
	}
	image := imageOf(b, records...)
	for b.Loop() {
		p := &plan{BalancePlan: adminapi.BalancePlan{Kind: adminapi.Rebalance, Throttle: 1 << 20}}
		(&Balancer{Options: Options{Static: static}}).planMoves(p, image, s, nil)
		marshal(p.BalancePlan)
		b.ReportMetric(float64(p.Replicas), "moves")
	}
}
