package durable

import (
	"context"
	"fmt"
	"os"
)

// metric names a measured value and its unit.
type metric string

const (
	recordRate    metric = "records/s"
	cpuPerRecord  metric = "CPU µs/record"
	p99           metric = "p99, ms"
	sustainedRate metric = "sustained MB/s"
	diskRate      metric = "disk's MB/s"
	totalTime     metric = "seconds"
	loneCommit    metric = "lone commit, ms"
)

// sample holds the values of one run.
type sample map[metric]float64

// runner measures one run of a broker.
type runner func(broker string) (sample, error)

// row is one kind of work.
type row struct {
	name    string
	brokers []string // in the order of their runs
	ratios  []ratio
	// use starts and warms up the named process, calls f, and stops it.
	use func(ctx context.Context, process string, f func(runner) error) error
}

// ratio divides the median of one broker by that of another. A bound of 0 does not apply.
type ratio struct {
	metric          metric
	of, to          string
	atLeast, atMost float64
}

func (c *config) rows() []row {
	sinceEarlier := ratio{metric: recordRate, of: brolgaOS, to: earlierOS}
	return []row{
		{name: "produce", brokers: allBrokers, use: c.useProducer(uncompressed), ratios: []ratio{
			{metric: recordRate, of: brolgaFsync, to: kafka, atLeast: 1},
			{metric: cpuPerRecord, of: brolgaFsync, to: kafka, atMost: 0.8},
			{metric: recordRate, of: brolgaFsync, to: kafkaFlush, atLeast: 10},
			{metric: recordRate, of: brolgaFsync, to: brolgaOS},
			sinceEarlier,
			{metric: cpuPerRecord, of: brolgaOS, to: earlierOS},
		}},
		{name: "lz4", brokers: []string{brolgaFsync, brolgaOS, earlierOS}, use: c.useProducer("lz4"), ratios: []ratio{
			{metric: recordRate, of: brolgaFsync, to: brolgaOS, atLeast: 0.95},
			sinceEarlier,
		}},
		{name: "partitions", brokers: []string{brolgaFsync, brolgaOS, kafka}, use: c.usePartitions, ratios: []ratio{
			{metric: cpuPerRecord, of: brolgaFsync, to: kafka, atMost: 0.35},
			{metric: p99, of: brolgaFsync, to: kafka, atMost: 1},
			{metric: cpuPerRecord, of: brolgaFsync, to: brolgaOS},
		}},
		{name: "bulk", brokers: []string{brolgaFsync, brolgaOS}, use: c.useBulk, ratios: []ratio{
			{metric: sustainedRate, of: brolgaFsync, to: brolgaOS, atLeast: 0.8},
		}},
		{name: "commits", brokers: []string{brolgaFsync, brolgaOS}, use: c.useCommits, ratios: []ratio{
			{metric: totalTime, of: brolgaFsync, to: brolgaOS, atMost: 3},
		}},
	}
}

// processOf returns the process that serves a broker's runs. flush.messages is a topic setting, so one warmed-up Kafka serves both of
// its variants.
func processOf(broker string) string {
	if broker == kafkaFlush {
		return kafka
	}
	return broker
}

// measure starts the brokers, alternates between them, and returns the samples of each.
func (r row) measure(ctx context.Context, brokers []string, runs int) (map[string][]sample, error) {
	samples := map[string][]sample{}
	runners := map[string]runner{} // by process
	err := r.useAll(ctx, brokers, runners, func() error {
		for range runs {
			for _, broker := range brokers {
				if err := ctx.Err(); err != nil {
					return err
				}
				s, err := runners[processOf(broker)](broker)
				if err != nil {
					return fmt.Errorf("%s: %w", broker, err)
				}
				fmt.Fprintf(os.Stderr, "%-10s %-12s %s\n", r.name, broker, summarize([]sample{s}))
				samples[broker] = append(samples[broker], s)
			}
		}
		return nil
	})
	return samples, err
}

// useAll adds the processes of all brokers to runners, and calls f while they run.
func (r row) useAll(ctx context.Context, brokers []string, runners map[string]runner, f func() error) error {
	for _, broker := range brokers {
		if process := processOf(broker); runners[process] == nil {
			return r.use(ctx, process, func(run runner) error {
				runners[process] = run
				return r.useAll(ctx, brokers, runners, f)
			})
		}
	}
	return f()
}
