package main

import (
	"errors"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/bench/load"
)

// timesKafka returns the targets relative to Kafka: how many
// times brolga's value Kafka's must be.
func timesKafka() map[string]float64 {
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

// contests returns all contests in the order in which they run: first those with one running
// broker, of which the groups are last because they leave topics behind, then those with
// three, and finally those that start their own brokers.
func contests(others clients) []contest {
	var one, three, cold []contest
	for _, r := range rows() {
		c := contest{
			rows: []contestRow{{name: r.name, what: r.what, unit: r.unit, most: r.goal, absolute: r.absolute}}, nodes: max(1, r.nodes), floor: true,
		}
		switch r.name {
		case "a4":
			// A broker that takes twenty times as long shall not take minutes.
			r.on = producing(load.Produce{Conns: 2, InFlight: 100, Records: 1, Size: 100, Bytes: 100e6, Acks: load.Leader})
		case "a5":
			one = append(one, tripContest())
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
	one = append(one, lossContest(), latencyContest(), endToEndContest("c2p", 1, load.Leader), franzContest(),
		rdkafkaContest(others.python), javaContest(others.java), committedContest(), groupContest(), nextGroupContest(), shareContest())
	three = append(three, endToEndContest("c2all", 3, load.All), transactionContest())
	all := append(append(one, three...), cold...)
	all = append(all, tlsContest(), scenarioContest(manyPartitions(), 1, 1),
		contest{nodes: 1, cold: recoverOnly, repeats: 1, rows: []contestRow{
			{name: "i", what: "2 GB, kill -9, to the first ack", unit: "s", most: 0.5, absolute: true},
			{name: "imany", what: "… in 1,000 partitions", unit: "s", most: 0.5, absolute: true},
		}},
		scenarioContest(compactions(), 1, 1), scenarioContest(failovers(), 3, 3))
	goals := timesKafka()
	for _, c := range all {
		for i := range c.rows {
			c.rows[i].times = goals[c.rows[i].name]
		}
	}
	return all
}

// scenarioContest runs a scenario with brolga and with Kafka. The floor's value, if there is
// one, is measured together with brolga's.
func scenarioContest(s scenario, nodes, repeats int) contest {
	c := contest{nodes: nodes, repeats: repeats}
	for _, v := range s.rows {
		c.rows = append(c.rows, contestRow{name: v.name, what: v.what, unit: v.unit, most: v.goal, absolute: !v.relative})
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

// tripContest measures row a5 both as CPU time and as elapsed time.
func tripContest() contest {
	return contest{nodes: 1, floor: true,
		rows: []contestRow{
			{name: "a5", what: "produce, one record in flight", unit: "CPU µs/request", most: 1.4},
			{name: "a5rt", what: "… p50 of its round trips", unit: "µs", most: 1.4},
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

// lossContest measures a producer with one record of 10 KB in flight: how many fewer records
// it can send while four consumers together read a log of 400 MB at 200 MB/s.
func lossContest() contest {
	return contest{nodes: 1, floor: true,
		rows: []contestRow{
			{name: "b3", what: "round trips lost beside 200 MB/s of catch-up", unit: "%"},
			{name: "b3p99", what: "… and how many times their p99", unit: "×"},
			{name: "b3rt", what: "… their p50 then", unit: "µs"},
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
			beside, err := load.RoundTrips(b.addr, load.Leader, size, d)
			close(stop)
			err = errors.Join(err, <-done)
			return []float64{
				100 * (1 - float64(len(beside))/float64(len(alone))), quantile(beside, 0.99) / quantile(alone, 0.99), quantile(beside, 0.5),
			}, err
		}}
}

// pacedFor is how long a load at a fixed rate lasts. It must be long enough for a p99.9.
const pacedFor = 5 * time.Second

func latencyContest() contest {
	return contest{nodes: 1, floor: true,
		rows: []contestRow{
			{name: "c1p50", what: "1,000 records/s, acks=1, p50", unit: "µs", most: 1.3},
			{name: "c1p99", what: "… p99", unit: "µs", most: 1.5},
			{name: "c1p999", what: "… p99.9", unit: "µs"},
			{name: "c1echo", what: "… p99 of a TCP echo in the same seconds", unit: "µs"},
		},
		on: func(b *broker) ([]float64, error) {
			l, err := load.Paced(b.addr, load.Leader, 1000, 100, 0, pacedFor)
			return []float64{quantile(l.Produce, 0.5), quantile(l.Produce, 0.99), quantile(l.Produce, 0.999), quantile(l.Echo, 0.99)}, err
		}}
}

func endToEndContest(name string, nodes int, acks int16) contest {
	most := 1.4
	if nodes > 1 {
		most = 1.5
	}
	return contest{nodes: nodes, floor: true,
		rows: []contestRow{
			{name: name + "50", what: "1,000 records/s to a consumer, p50", unit: "µs", most: most},
			{name: name + "99", what: "… p99", unit: "µs"},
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
