package vskafka

import (
	"errors"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/bench/operation"
	"github.com/brolga-io/brolga/bench/scenario"
)

// speedupTargets returns, for each row, the target ratio of Kafka's value to brolga's.
func speedupTargets() map[string]float64 {
	return map[string]float64{
		"produce-100b":                   3,
		"produce-1kb":                    2.5,
		"produce-large-batches":          1.5,
		"produce-unbatched":              6,
		"produce-sequential":             2.5,
		"produce-sequential-p50":         2,
		"replicated-100b":                3,
		"replicated-1kb":                 2.5,
		"replicated-sequential-p50":      2,
		"fetch-catch-up":                 1.5,
		"fetch-tail":                     2.5,
		"fetch-tail-10-consumers":        2.5,
		"interference-throughput":        2,
		"interference-p99":               2,
		"latency-produce-p50":            2,
		"latency-produce-p99":            2,
		"latency-produce-p999":           3.3,
		"latency-end-to-end-p50":         2.5,
		"latency-end-to-end-p99":         2,
		"latency-replicated-p50":         2.5,
		"latency-replicated-p99":         2,
		"startup":                        20,
		"idle-memory":                    5,
		"partitions-10k-memory":          5,
		"partitions-10k-create":          5,
		"partitions-10k-restart":         5,
		"partitions-10k-recovery":        5,
		"group-100-join-time":            2,
		"group-1000-join-time":           2.5,
		"group-1000-rebalance-time":      2.5,
		"group-kip848-rebalance-time":    2,
		"failover-kill":                  5,
		"recovery-time":                  3,
		"recovery-1000-partitions-time":  3,
		"transaction-p50":                2,
		"transaction-100-partitions-p50": 2,
		"transaction-cpu":                3,
		"share-group-cpu":                3,
		"compaction-10k-keys":            1.5,
		"compaction-1m-keys":             1.5,
		"tls-produce":                    1 / 0.6,
		"tls-fetch":                      1 / 0.6,
	}
}

// benchmarks returns all benchmarks in execution order: those that share one broker, those that share three brokers, and
// those that start their own. Within the first set, the group benchmarks run last because they leave topics behind.
func benchmarks(python string) []benchmark {
	var one, three, cold []benchmark
	for _, r := range operation.Rows() {
		c := benchmark{
			rows:  []benchmarkRow{{name: r.Name, desc: r.Desc, unit: r.Unit, limit: r.Target, absolute: r.Absolute}},
			nodes: max(1, r.Nodes), baseline: true,
		}
		switch r.Name {
		case "produce-unbatched":
			// Keep the volume small, so that even a broker that is 20 times slower finishes quickly.
			r.On = operation.Producing(load.Produce{Conns: 2, InFlight: 100, Records: 1, Size: 100, Bytes: 100e6, Acks: load.Leader})
		case "produce-sequential":
			one = append(one, roundTripBenchmark())
			continue
		case "idle-connection-memory":
			c.repeats = 2
		}
		if r.Cold != nil || r.Memory {
			c.cold = func(k brokers.Kind, dir string) ([]float64, error) {
				v, err := r.Measure(k, dir)
				return []float64{v}, err
			}
			cold = append(cold, c)
			continue
		}
		c.on = func(b *brokers.Cluster) ([]float64, error) { v, err := r.On(b); return []float64{v}, err }
		if c.nodes == 1 {
			one = append(one, c)
		} else {
			three = append(three, c)
		}
	}
	one = append(one, catchUpImpactBenchmark(), latencyBenchmark(), endToEndBenchmark("latency-end-to-end", 1, load.Leader),
		franzBenchmark(), rdkafkaBenchmark(python), readCommittedBenchmark(),
		groupBenchmark(), consumerGroupBenchmark(), shareBenchmark())
	three = append(three, endToEndBenchmark("latency-replicated", 3, load.All), transactionBenchmark())
	all := append(append(one, three...), cold...)
	all = append(all, tlsBenchmark(), scenarioBenchmark(scenario.ManyPartitions(), 1, 1),
		benchmark{nodes: 1, cold: scenario.RecoveryTimes, repeats: 1, rows: []benchmarkRow{
			{name: "recovery-time", desc: "first ack after kill -9, 2 GB log", unit: "s", limit: 0.5, absolute: true},
			{name: "recovery-1000-partitions-time", desc: "… in 1,000 partitions", unit: "s", limit: 0.5, absolute: true},
		}},
		scenarioBenchmark(scenario.Compactions(), 1, 1), scenarioBenchmark(scenario.Failovers(), 3, 3))
	targets := speedupTargets()
	for _, c := range all {
		for i := range c.rows {
			c.rows[i].minSpeedup = targets[c.rows[i].name]
		}
	}
	return all
}

// scenarioBenchmark runs a scenario against brolga and Kafka. The baseline value, if any, is measured during brolga's
// run.
func scenarioBenchmark(s scenario.Scenario, nodes, repeats int) benchmark {
	c := benchmark{nodes: nodes, repeats: repeats}
	for _, v := range s.Rows {
		c.rows = append(c.rows, benchmarkRow{name: v.Name, desc: v.Desc, unit: v.Unit, limit: v.Target, absolute: !v.Relative})
	}
	c.cold = func(k brokers.Kind, dir string) (values []float64, err error) {
		measures, err := s.Run(k, dir)
		for _, m := range measures {
			values = append(values, m.Value)
		}
		return values, err
	}
	return c
}

// roundTripBenchmark measures the CPU time and the latency of sequential Produce requests.
func roundTripBenchmark() benchmark {
	return benchmark{nodes: 1, baseline: true,
		rows: []benchmarkRow{
			{name: "produce-sequential", desc: "produce, one record in flight", unit: "CPU µs/request", limit: 1.4},
			{name: "produce-sequential-p50", desc: "… round-trip p50", unit: "µs", limit: 1.4},
		},
		on: func(b *brokers.Cluster) ([]float64, error) {
			var times []time.Duration
			cpu, err := b.CPUOf(func() (err error) {
				times, err = load.RoundTrips(b.Addr, load.Leader, 100, 3*time.Second)
				return err
			})
			return []float64{cpu / float64(len(times)) * 1e6, load.Quantile(times, 0.5)}, err
		}}
}

// catchUpImpactBenchmark measures the throughput loss of a producer with one 10 KB record in flight while four consumers read a
// 400 MB log at a combined 200 MB/s.
func catchUpImpactBenchmark() benchmark {
	return benchmark{nodes: 1, baseline: true,
		rows: []benchmarkRow{
			{name: "interference-throughput", desc: "produce rate lost to 200 MB/s of catch-up", unit: "%"},
			{name: "interference-p99", desc: "… p99 increase", unit: "×"},
			{name: "interference-p50", desc: "… p50 during catch-up", unit: "µs"},
		},
		on: func(b *brokers.Cluster) ([]float64, error) {
			const d, size, fetches = 2 * time.Second, 10_000, 200
			fill := load.Produce{Conns: brokers.Partitions, InFlight: 5, Records: 16, Size: 1000, Bytes: 400e6, Acks: load.Leader}
			if _, _, err := fill.Run(b.Addr, brokers.Partitions); err != nil {
				return nil, err
			}
			alone, err := load.RoundTrips(b.Addr, load.Leader, size, d)
			if err != nil {
				return nil, err
			}
			stop, done := make(chan struct{}), make(chan error, 1)
			go func() { done <- load.CatchUpAt(b.Addr, brokers.Partitions, 1<<20, fetches, stop) }()
			loaded, err := load.RoundTrips(b.Addr, load.Leader, size, d)
			close(stop)
			err = errors.Join(err, <-done)
			return []float64{
				100 * (1 - float64(len(loaded))/float64(len(alone))),
				load.Quantile(loaded, 0.99) / load.Quantile(alone, 0.99),
				load.Quantile(loaded, 0.5),
			}, err
		}}
}

// pacedDuration is the duration of a fixed-rate load. It must yield enough samples for a p99.9.
const pacedDuration = 5 * time.Second

func latencyBenchmark() benchmark {
	return benchmark{nodes: 1, baseline: true,
		rows: []benchmarkRow{
			{name: "latency-produce-p50", desc: "1,000 records/s, acks=1, p50", unit: "µs", limit: 1.3},
			{name: "latency-produce-p99", desc: "… p99", unit: "µs", limit: 1.5},
			{name: "latency-produce-p999", desc: "… p99.9", unit: "µs"},
			{name: "latency-tcp-echo-p99", desc: "… p99 of a concurrent TCP echo", unit: "µs"},
		},
		on: func(b *brokers.Cluster) ([]float64, error) {
			l, err := load.Paced(b.Addr, load.Leader, 1000, 100, 0, pacedDuration)
			return []float64{
				load.Quantile(l.Produce, 0.5), load.Quantile(l.Produce, 0.99), load.Quantile(l.Produce, 0.999), load.Quantile(l.Echo, 0.99),
			}, err
		}}
}

func endToEndBenchmark(name string, nodes int, acks int16) benchmark {
	limit := 1.4
	if nodes > 1 {
		limit = 1.5
	}
	return benchmark{nodes: nodes, baseline: true,
		rows: []benchmarkRow{
			{name: name + "-p50", desc: "end-to-end latency, 1,000 records/s, p50", unit: "µs", limit: limit},
			{name: name + "-p99", desc: "… p99", unit: "µs"},
		},
		on: func(b *brokers.Cluster) ([]float64, error) {
			l, err := load.Paced(b.Addr, acks, 1000, 100, 1, pacedDuration)
			return []float64{load.Quantile(l.EndToEnd, 0.5), load.Quantile(l.EndToEnd, 0.99)}, err
		}}
}
