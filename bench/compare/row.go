package compare

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// metric names a measured value and its unit.
type metric string

const (
	recordRate    metric = "records/s"
	cpuPerRecord  metric = "CPU µs/record"
	p50           metric = "p50, ms"
	p99           metric = "p99, ms"
	sustainedRate metric = "sustained MB/s"
	totalTime     metric = "seconds"
	startupTime   metric = "startup, ms"
	idleMemory    metric = "idle MiB"
	readRate      metric = "reader's MB/s"

	keptRate   metric = "rate kept"
	p99Alone   metric = "p99 alone, ms"
	coreAlone  metric = "broker's core alone"
	diskRate   metric = "disk's MB/s"
	loneCommit metric = "lone commit, ms"
	roundTrip  metric = "round trip, ms"
	brokerCore metric = "broker's core"
	jitCore    metric = "JIT's core"
	loadCore   metric = "load's core"
)

// The metrics in the order of the report's columns. Those that describe the circumstances of a run get no ratios.
var (
	comparedMetrics = []metric{recordRate, cpuPerRecord, p50, p99, sustainedRate, totalTime, startupTime, idleMemory, readRate}
	allMetrics      = slices.Concat(comparedMetrics,
		[]metric{keptRate, p99Alone, coreAlone, diskRate, loneCommit, roundTrip, brokerCore, jitCore, loadCore})
)

// sample holds the values of one run.
type sample map[metric]float64

// runner measures one run of a broker.
type runner func(broker string) (sample, error)

// useFunc prepares the named process for a row and warms it up, calls f, and cleans up.
type useFunc func(ctx context.Context, process string, f func(runner) error) error

// row is one kind of work.
type row struct {
	name    string
	brokers []string // in the order of their runs
	use     useFunc
	targets []target
}

// target bounds the median of its subject, divided by that of another broker. Only one of the bounds is set.
type target struct {
	metric          metric
	to              string
	atLeast, atMost float64
}

// subject returns the broker that must meet the target.
func (t target) subject() string {
	if t.to == earlierOS {
		return brolgaOS
	}
	return brolgaFsync
}

// processOf returns the process that serves a broker's runs. flush.messages is a topic setting, so one warmed-up Kafka serves both of
// its variants.
func processOf(broker string) string {
	if broker == kafkaFlush {
		return kafka
	}
	return broker
}

// attempt measures the row. If attempts is positive, it measures up to that many times, and fails if each misses a target: a
// regression persists, whereas noise does not.
func (r row) attempt(ctx context.Context, brokers []string, runs, attempts int) (result, error) {
	for attempt := 1; ; attempt++ {
		samples, err := r.measure(ctx, brokers, runs)
		if err != nil {
			return result{}, err
		}

		res := result{r, samples}
		if attempts > 0 && slices.ContainsFunc(r.targets, res.lacks) {
			return res, errors.New("a target was not measured (leave out -brokers)")
		}
		if attempts == 0 || !slices.ContainsFunc(r.targets, res.misses) {
			return res, nil
		}
		if attempt == attempts {
			return res, fmt.Errorf("missed a target in each of %d attempts", attempts)
		}
	}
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
				printRun(r.name, broker, s)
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
