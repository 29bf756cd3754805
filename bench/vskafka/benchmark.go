package vskafka

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/figures"
	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/bench/machine"
	"github.com/brolga-io/brolga/bench/options"
)

// benchmark measures one or more rows against brolga, Kafka and, where supported, the baseline broker.
type benchmark struct {
	rows  []benchmarkRow
	nodes int
	// Exactly one of on and cold is set, and it returns one value per row. on measures a running, warmed-up broker with
	// a fresh topic. cold starts and stops its own broker in an empty directory.
	on       func(b *brokers.Cluster) ([]float64, error)
	cold     func(k brokers.Kind, dir string) ([]float64, error)
	baseline bool
	// repeats caps the number of repetitions. Zero means no cap.
	repeats int
}

// benchmarkRow is a row of the results table. Lower values are better.
type benchmarkRow struct {
	name, desc, unit string
	// minSpeedup is the target for the ratio of Kafka's value to brolga's. Zero means no target.
	minSpeedup float64
	// limit is the target maximum for brolga's value: a multiple of the baseline's value or, if absolute is set, a
	// value in the row's unit. Zero means no target.
	limit    float64
	absolute bool
}

// sides are the brokers under comparison, in the order in which each repetition measures them.
type sides struct {
	brolga, kafka, baseline brokers.Kind
	dir                     string
}

// repetition holds the values from one repetition of a benchmark.
type repetition struct {
	brolga, kafka, baseline []float64 // nil if not measured
	steady                  bool
}

// outcome holds the results of all repetitions of a benchmark.
type outcome struct {
	benchmark
	repetitions []repetition
	// failed holds the error for each broker that could not be measured.
	failed map[string]error
}

// runningBrokers are the brokers that are reused across benchmarks.
type runningBrokers struct {
	sides
	nodes         int
	brolga, kafka *brokers.Cluster
}

// startBrokers starts brolga and Kafka and warms them up.
func (s sides) startBrokers(nodes int, warm time.Duration) (st *runningBrokers, err error) {
	st = &runningBrokers{sides: s, nodes: nodes}
	defer func() {
		if err != nil {
			err = errors.Join(err, st.stop())
		}
	}()
	for _, side := range []struct {
		kind brokers.Kind
		at   **brokers.Cluster
	}{{s.kafka, &st.kafka}, {s.brolga, &st.brolga}} {
		b, err := side.kind.WithSharedSettings(nodes).Start(s.dir)
		if err != nil {
			return st, err
		}
		*side.at = b
		if err := b.AwaitReady(); err != nil {
			return st, fmt.Errorf("%s: %w: %s", side.kind.Name, err, b.LogTail())
		}
		duration := warm
		if side.kind.Name == s.brolga.Name {
			duration = min(warm, 15*time.Second) // brolga needs no JIT warm-up
		}
		if err := warmUp(b, duration); err != nil {
			return st, fmt.Errorf("failed to warm up %s: %w", side.kind.Name, err)
		}
	}
	return st, nil
}

func (st *runningBrokers) stop() error {
	var errs []error
	for _, b := range []*brokers.Cluster{st.brolga, st.kafka} {
		if b != nil {
			errs = append(errs, b.Close())
		}
	}
	return errors.Join(errs...)
}

// warmRound is the maximum duration of one warm-up round on an idle machine. A round produces half a million records.
const warmRound = 6 * time.Second

// warmUp runs every workload that is measured later, because the JVM compiles only hot code. It runs for at least d, and
// for at least as many rounds as an idle machine would complete in d.
func warmUp(b *brokers.Cluster, d time.Duration) error {
	acks := load.Leader
	if len(b.Nodes) > 1 {
		acks = load.All
	}
	end := time.Now().Add(d)
	for round := range 1000 {
		if round >= int(d/warmRound) && time.Now().After(end) {
			break
		}
		for _, p := range []load.Produce{
			{Conns: 2, InFlight: 5, Records: 100, Size: 100, Bytes: 40e6, Acks: acks},
			{Conns: 2, InFlight: 5, Records: 16, Size: 1000, Bytes: 40e6, Acks: acks},
			{Conns: 2, InFlight: 5, Records: 1000, Size: 1000, Bytes: 40e6, Acks: acks},
			{Conns: 2, InFlight: 100, Records: 1, Size: 100, Bytes: 5e6, Acks: acks},
		} {
			if _, _, err := p.Run(b.Addr, brokers.Partitions); err != nil {
				return err
			}
		}
		if _, _, err := load.CatchUp(b.Addr, brokers.Partitions, 1<<20); err != nil {
			return err
		}
		if _, err := load.Paced(b.Addr, acks, 1000, 100, 2, time.Second); err != nil {
			return err
		}
		if _, err := load.RoundTrips(b.Addr, acks, 100, time.Second); err != nil {
			return err
		}
		if err := b.RecreateTopic(); err != nil {
			return err
		}
	}
	return nil
}

// run repeats a benchmark, alternating between the brokers. st may be nil if the benchmark starts its own brokers.
func (c benchmark) run(st *runningBrokers, s sides, repeats int) outcome {
	if c.repeats > 0 {
		repeats = min(repeats, c.repeats)
	}
	o := outcome{benchmark: c, failed: map[string]error{}}
	for range repeats {
		before, err := machine.Calibrate()
		h := repetition{
			brolga: o.measure("brolga", func() ([]float64, error) { return c.side(st.of("brolga"), s.brolga, s.dir) }),
			kafka:  o.measure("kafka", func() ([]float64, error) { return c.side(st.of("kafka"), s.kafka, s.dir) }),
		}
		if c.baseline {
			h.baseline = o.measure("baseline", func() ([]float64, error) { return c.side(nil, s.baseline, s.dir) })
		}
		after, afterErr := machine.Calibrate()
		h.steady = err == nil && afterErr == nil && before.Near(after)
		o.repetitions = append(o.repetitions, h)
	}
	return o
}

// measure calls f for the named broker. If f fails, it records the error and skips that broker from then on.
func (o *outcome) measure(name string, f func() ([]float64, error)) []float64 {
	if o.failed[name] != nil {
		return nil
	}
	values, err := f()
	if err != nil {
		fmt.Fprintf(os.Stderr, "bench: %s, %s: %v\n", o.rows[0].name, name, err)
		o.failed[name] = err
		return nil
	}
	return values
}

// side takes one measurement, using the running broker or starting a new one.
func (c benchmark) side(b *brokers.Cluster, k brokers.Kind, dir string) (values []float64, err error) {
	switch {
	case c.cold != nil:
		return c.inDir(k, dir)
	case b == nil:
		err = k.WithNodes(c.nodes).Use(dir, func(b *brokers.Cluster) error {
			values, err = c.on(b)
			return err
		})
		return values, err
	}
	if err := b.RecreateTopic(); err != nil {
		return nil, err
	}
	return c.on(b)
}

func (c benchmark) inDir(k brokers.Kind, parent string) ([]float64, error) {
	if k.Name != "baseline" {
		k = k.WithSharedSettings(c.nodes)
	}
	dir, err := os.MkdirTemp(parent, k.Name)
	if err != nil {
		return nil, err
	}
	values, err := c.cold(k, dir)
	return values, errors.Join(err, os.RemoveAll(dir))
}

// of returns the named broker, or nil if it is not running.
func (st *runningBrokers) of(name string) *brokers.Cluster {
	switch {
	case st == nil:
		return nil
	case name == "kafka":
		return st.kafka
	}
	return st.brolga
}

// values returns the values of row i. If any repetitions were steady, it returns only their values.
func (o *outcome) values(i int, of func(h repetition) []float64) (values []float64, steady bool) {
	for _, onlySteady := range []bool{true, false} {
		values = nil
		for _, h := range o.repetitions {
			if v := of(h); i < len(v) && (h.steady || !onlySteady) {
				values = append(values, v[i])
			}
		}
		if len(values) > 0 {
			return values, onlySteady
		}
	}
	return nil, false
}

// steadyRepetitions counts the repetitions during which the machine's speed was stable.
func (o *outcome) steadyRepetitions() int {
	return len(slices.DeleteFunc(slices.Clone(o.repetitions), func(h repetition) bool { return !h.steady }))
}

func brolgaValues(h repetition) []float64   { return h.brolga }
func kafkaValues(h repetition) []float64    { return h.kafka }
func baselineValues(h repetition) []float64 { return h.baseline }

// medianOrNaN returns the median, or NaN if there are no values.
func medianOrNaN(values []float64) float64 {
	if len(values) == 0 {
		return math.NaN()
	}
	return figures.Median(values)
}

// selected reports whether any of the names matches one of the benchmark's rows.
func (c benchmark) selected(names []string) bool {
	return slices.ContainsFunc(c.rows, func(r benchmarkRow) bool { return options.Selects(names, r.name) })
}

// familyOf returns the first word of a row's name, which related rows share.
func familyOf(row string) string {
	family, _, _ := strings.Cut(row, "-")
	return family
}
