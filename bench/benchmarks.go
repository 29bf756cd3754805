package main

import (
	"errors"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/bench/load"
)

// speedupTargets returns, for each row, the target ratio of Kafka's value to brolga's.
func speedupTargets() map[string]float64 {
	return map[string]float64{
		"a1": 3, "a2": 2.5, "a3": 1.5, "a4": 6, "a5": 2.5, "a5rt": 2, "a6": 3, "a6kb": 2.5, "a7": 2,
		"b1": 1.5, "b2": 2.5, "b2x10": 2.5, "b3": 2, "b3p99": 2,
		"c1p50": 2, "c1p99": 2, "c1p999": 3.3, "c2p50": 2.5, "c2p99": 2, "c2all50": 2.5, "c2all99": 2,
		"d": 50, "e2": 5, "e3": 3, "f1": 5, "f2": 5, "f2kill": 5,
		"g1wait": 2, "g1x10w": 2.5, "g1wall": 2.5, "g2": 2, "h": 5, "i": 3, "imany": 3, "t1": 2, "t100": 2, "tcpu": 3,
		"q": 3, "j": 1.5, "jwide": 1.5,
		"l1": 1 / 0.6, "l2": 1 / 0.6,
	}
}

// benchmarks returns all benchmarks in execution order: those that share one broker, those that share three brokers, and
// those that start their own. Within the first set, the group benchmarks run last because they leave topics behind.
func benchmarks(others clients) []benchmark {
	var one, three, cold []benchmark
	for _, r := range rows() {
		c := benchmark{
			rows:  []benchmarkRow{{name: r.name, desc: r.desc, unit: r.unit, limit: r.target, absolute: r.absolute}},
			nodes: max(1, r.nodes), baseline: true,
		}
		switch r.name {
		case "a4":
			// Keep the volume small, so that even a broker that is 20 times slower finishes quickly.
			r.on = producing(load.Produce{Conns: 2, InFlight: 100, Records: 1, Size: 100, Bytes: 100e6, Acks: load.Leader})
		case "a5":
			one = append(one, roundTripBenchmark())
			continue
		case "e3":
			c.repeats = 2
		}
		if r.cold != nil || r.memory {
			c.cold = func(k kind, dir string) ([]float64, error) { v, err := r.measure(k, dir); return []float64{v}, err }
			cold = append(cold, c)
			continue
		}
		c.on = func(b *broker) ([]float64, error) { v, err := r.on(b); return []float64{v}, err }
		if c.nodes == 1 {
			one = append(one, c)
		} else {
			three = append(three, c)
		}
	}
	one = append(one, catchUpImpactBenchmark(), latencyBenchmark(), endToEndBenchmark("c2p", 1, load.Leader), franzBenchmark(),
		rdkafkaBenchmark(others.python), javaBenchmark(others.java), readCommittedBenchmark(),
		groupBenchmark(), consumerGroupBenchmark(), shareBenchmark())
	three = append(three, endToEndBenchmark("c2all", 3, load.All), transactionBenchmark())
	all := append(append(one, three...), cold...)
	all = append(all, tlsBenchmark(), scenarioBenchmark(manyPartitions(), 1, 1),
		benchmark{nodes: 1, cold: recoverOnly, repeats: 1, rows: []benchmarkRow{
			{name: "i", desc: "first ack after kill -9, 2 GB log", unit: "s", limit: 0.5, absolute: true},
			{name: "imany", desc: "… in 1,000 partitions", unit: "s", limit: 0.5, absolute: true},
		}},
		scenarioBenchmark(compactions(), 1, 1), scenarioBenchmark(failovers(), 3, 3))
	goals := speedupTargets()
	for _, c := range all {
		for i := range c.rows {
			c.rows[i].minSpeedup = goals[c.rows[i].name]
		}
	}
	return all
}

// scenarioBenchmark runs a scenario against brolga and Kafka. The baseline value, if any, is measured during brolga's
// run.
func scenarioBenchmark(s scenario, nodes, repeats int) benchmark {
	c := benchmark{nodes: nodes, repeats: repeats}
	for _, v := range s.rows {
		c.rows = append(c.rows, benchmarkRow{name: v.name, desc: v.desc, unit: v.unit, limit: v.target, absolute: !v.relative})
	}
	c.cold = func(k kind, dir string) (values []float64, err error) {
		measures, err := s.run(k, dir)
		for _, m := range measures {
			values = append(values, m.value)
		}
		return values, err
	}
	return c
}

// roundTripBenchmark measures row a5 both as CPU time and as elapsed time.
func roundTripBenchmark() benchmark {
	return benchmark{nodes: 1, baseline: true,
		rows: []benchmarkRow{
			{name: "a5", desc: "produce, one record in flight", unit: "CPU µs/request", limit: 1.4},
			{name: "a5rt", desc: "… round-trip p50", unit: "µs", limit: 1.4},
		},
		on: func(b *broker) ([]float64, error) {
			var times []time.Duration
			cpu, err := b.cpuOf(func() (err error) {
				times, err = load.RoundTrips(b.addr, load.Leader, 100, 3*time.Second)
				return err
			})
			return []float64{cpu / float64(len(times)) * 1e6, quantile(times, 0.5)}, err
		}}
}

// catchUpImpactBenchmark measures the throughput loss of a producer with one 10 KB record in flight while four consumers read a
// 400 MB log at a combined 200 MB/s.
func catchUpImpactBenchmark() benchmark {
	return benchmark{nodes: 1, baseline: true,
		rows: []benchmarkRow{
			{name: "b3", desc: "produce rate lost to 200 MB/s of catch-up", unit: "%"},
			{name: "b3p99", desc: "… p99 increase", unit: "×"},
			{name: "b3rt", desc: "… p50 during catch-up", unit: "µs"},
		},
		on: func(b *broker) ([]float64, error) {
			const d, size, fetches = 2 * time.Second, 10_000, 200
			fill := load.Produce{Conns: partitions, InFlight: 5, Records: 16, Size: 1000, Bytes: 400e6, Acks: load.Leader}
			if _, _, err := fill.Run(b.addr, partitions); err != nil {
				return nil, err
			}
			alone, err := load.RoundTrips(b.addr, load.Leader, size, d)
			if err != nil {
				return nil, err
			}
			stop, done := make(chan struct{}), make(chan error, 1)
			go func() { done <- load.CatchUpAt(b.addr, partitions, 1<<20, fetches, stop) }()
			loaded, err := load.RoundTrips(b.addr, load.Leader, size, d)
			close(stop)
			err = errors.Join(err, <-done)
			return []float64{
				100 * (1 - float64(len(loaded))/float64(len(alone))), quantile(loaded, 0.99) / quantile(alone, 0.99), quantile(loaded, 0.5),
			}, err
		}}
}

// pacedFor is the duration of a fixed-rate load. It must yield enough samples for a p99.9.
const pacedFor = 5 * time.Second

func latencyBenchmark() benchmark {
	return benchmark{nodes: 1, baseline: true,
		rows: []benchmarkRow{
			{name: "c1p50", desc: "1,000 records/s, acks=1, p50", unit: "µs", limit: 1.3},
			{name: "c1p99", desc: "… p99", unit: "µs", limit: 1.5},
			{name: "c1p999", desc: "… p99.9", unit: "µs"},
			{name: "c1echo", desc: "… p99 of a concurrent TCP echo", unit: "µs"},
		},
		on: func(b *broker) ([]float64, error) {
			l, err := load.Paced(b.addr, load.Leader, 1000, 100, 0, pacedFor)
			return []float64{quantile(l.Produce, 0.5), quantile(l.Produce, 0.99), quantile(l.Produce, 0.999), quantile(l.Echo, 0.99)}, err
		}}
}

func endToEndBenchmark(name string, nodes int, acks int16) benchmark {
	most := 1.4
	if nodes > 1 {
		most = 1.5
	}
	return benchmark{nodes: nodes, baseline: true,
		rows: []benchmarkRow{
			{name: name + "50", desc: "end-to-end latency, 1,000 records/s, p50", unit: "µs", limit: most},
			{name: name + "99", desc: "… p99", unit: "µs"},
		},
		on: func(b *broker) ([]float64, error) {
			l, err := load.Paced(b.addr, acks, 1000, 100, 1, pacedFor)
			return []float64{quantile(l.EndToEnd, 0.5), quantile(l.EndToEnd, 0.99)}, err
		}}
}

// quantile returns a quantile in µs.
func quantile(times []time.Duration, q float64) float64 {
	if len(times) == 0 {
		return math.NaN()
	}
	times = slices.Sorted(slices.Values(times))
	return float64(times[min(len(times)-1, int(q*float64(len(times))))].Nanoseconds()) / 1000
}
