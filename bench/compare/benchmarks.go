package compare

import (
	"errors"
	"time"

	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/bench/perftools"
)

// benchmark is a subcommand.
type benchmark struct {
	rows    func(*config) []row
	flags   func(*config) // adds its own flags; may be nil
	prepare []func(*config) error

	warm, duration time.Duration // the defaults of the flags; without a duration, it has neither
	pairs          int           // 0 means 7
	attempts       int           // see row.attempt
}

var benchmarks = map[string]benchmark{
	"fleet": {rows: (*config).fleetRows, prepare: []func(*config) error{divideCores}, warm: 90 * time.Second, duration: 3 * time.Second},
	"network": {rows: (*config).networkRows, prepare: []func(*config) error{delayNetwork, divideCores},
		warm: 3 * time.Minute, duration: 3 * time.Second},
	"catch-up": {rows: (*config).catchUpRows, prepare: []func(*config) error{divideCores},
		warm: 90 * time.Second, duration: 3 * time.Second},
	"durable": {rows: (*config).durableRows, flags: addDurableFlags, prepare: []func(*config) error{checkDurableFlags},
		warm: 3 * time.Minute, duration: 15 * time.Second},
	"kafka": {rows: (*config).startupRows},
	"guard": {rows: (*config).guardRows, prepare: []func(*config) error{buildBaseline, divideCores},
		warm: 2 * time.Second, duration: 1500 * time.Millisecond, pairs: 5, attempts: 3},
}

// The shapes of many clients. bench/README.md says which real clients send such requests.
var (
	services = load.Shape{Partitions: 24, Producers: 100, InFlight: 1, Width: 1, Records: 1, Size: 500, Groups: 1}
	keyed    = load.Shape{Partitions: 96, Producers: 32, InFlight: 5, Width: 8, Records: 2, Size: 500, Groups: 1}
	wide     = load.Shape{Partitions: 1000, Producers: 32, InFlight: 5, Width: 32, Records: 1, Size: 500, Groups: 1}
	fanOut   = load.Shape{Partitions: 24, Producers: 16, InFlight: 1, Width: 4, Records: 2, Size: 500, Groups: 10}
	bulk     = load.Shape{Partitions: 24, Producers: 4, InFlight: 5, Width: 1, Records: 128, Size: 1000, Groups: 1}
	lone     = load.Shape{Partitions: 1, Producers: 1, InFlight: 1, Width: 1, Records: 1, Size: 500}
)

// timesKafka returns the target of a rate, as a multiple of Kafka's without fsync.
func timesKafka(factor float64) []target {
	return []target{{metric: recordRate, to: kafka, atLeast: factor}}
}

func (c *config) fleetRows() []row {
	return []row{
		{"services", allBrokers, c.useShape(services, 1), timesKafka(2)},
		{"keyed", allBrokers, c.useShape(keyed, 1), timesKafka(3)},
		{"wide", allBrokers, c.useShape(wide, 1), timesKafka(3)},
		{"fan-out", allBrokers, c.useShape(fanOut, 1), timesKafka(3)},
		{"bulk", allBrokers, c.useShape(bulk, 1), timesKafka(1.2)},
		{"lone", allBrokers, c.useShape(lone, 1), []target{{metric: cpuPerRecord, to: kafka, atMost: 1.2}}},
	}
}

func (c *config) durableRows() []row {
	return []row{
		{"produce", allBrokers, c.useProducer(uncompressed), []target{
			{metric: recordRate, to: kafka, atLeast: 1},
			{metric: cpuPerRecord, to: kafka, atMost: 0.8},
			{metric: recordRate, to: kafkaFlush, atLeast: 10},
		}},
		{"lz4", onlyBrolga, c.useProducer("lz4"), []target{{metric: recordRate, to: brolgaOS, atLeast: 0.95}}},
		{"partitions", withoutFlush, c.useWorkload("-nodes", "1", "-cases", "300x5000"), []target{
			{metric: cpuPerRecord, to: kafka, atMost: 0.35},
			{metric: p99, to: kafka, atMost: 1},
		}},
		{"bulk", onlyBrolga, c.useBulk, []target{{metric: sustainedRate, to: brolgaOS, atLeast: 0.8}}},
		{"commits", onlyBrolga, c.useCommits, []target{{metric: totalTime, to: brolgaOS, atMost: 3}}},
	}
}

func addDurableFlags(c *config) {
	c.tools = perftools.NewTools(c.Flags)
	c.Flags.StringVar(&c.python, "python", "test/e2e/compat/python/venv/bin/python", "Python interpreter with confluent-kafka")
	c.Flags.IntVar(&c.partitions, "partitions", 6, "partitions of the rows produce, lz4 and bulk; each adds 80 KB in flight")
	c.Flags.IntVar(&c.bulkMB, "bulk-mb", 1000, "megabytes per run of the row bulk")
	c.Flags.IntVar(&c.commits, "commits", 20_000, "offset commits per run of the row commits")
}

func checkDurableFlags(c *config) error {
	if min(c.tools.Records, c.partitions, c.bulkMB, c.commits) <= 0 {
		return errors.New("-records, -partitions, -bulk-mb and -commits must be positive")
	}
	return nil
}
