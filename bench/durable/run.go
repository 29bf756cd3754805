package durable

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/machine"
	"github.com/brolga-io/brolga/bench/options"
	"github.com/brolga-io/brolga/bench/perftools"
)

// The names of the brokers under comparison.
const (
	brolgaFsync = "brolga-fsync"
	brolgaOS    = "brolga-os"
	earlierOS   = "earlier-os" // the binary of -earlier
	kafka       = "kafka"
	kafkaFlush  = "kafka-flush" // with flush.messages=1
)

// config holds the flags of `bench durable`.
type config struct {
	*options.Common
	kafka           *options.Kafka
	tools           *perftools.Tools
	earlier, python string
	skip            []string

	warm, duration              time.Duration
	partitions, bulkMB, commits int
}

// Run implements `bench durable`. It prints each run to standard error, and the report to standard output. A missed target is not an
// error, but a row that could not be measured is.
func Run(args []string) error {
	c, err := parseOptions(args)
	if err != nil {
		return err
	}
	storage, err := machine.Storage(c.Dir)
	if err != nil {
		return err
	}
	if storage == machine.InMemory {
		return fmt.Errorf("invalid -dir: %s is %s, where a sync costs nothing; choose a directory on a disk", c.Dir, storage)
	}

	debug.SetGCPercent(400) // the clients share the CPUs with the brokers
	// An interrupted run must still delete its data and its loop device.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if c.Dir, err = os.MkdirTemp(c.Dir, "durable"); err != nil {
		return err
	}
	defer os.RemoveAll(c.Dir)

	var results []result
	var noise machine.Noise
	var errs []error
	for _, r := range c.rows() {
		if !options.Selects(c.Flags.Args(), r.name) || ctx.Err() != nil {
			continue
		}
		errs = append(errs, noise.Sample())
		samples, err := r.measure(ctx, c.brokersOf(r), c.Pairs)
		if err != nil {
			errs = append(errs, fmt.Errorf("failed to measure %s: %w", r.name, err))
			continue
		}
		results = append(results, result{r, samples})
	}

	if len(results) > 0 {
		fmt.Printf("Measured on %s.\nMedians and ranges of %d alternating runs; %s.\n\n", machine.Describe(), c.Pairs, &noise)
		fmt.Print(ratioTable(results), "\n", valueTable(results))
	}
	return errors.Join(errs...)
}

func parseOptions(args []string) (*config, error) {
	c := &config{Common: options.New("durable")}
	c.Pairs = 7
	c.kafka, c.tools = options.NewKafka(c.Flags), perftools.NewTools(c.Flags)
	c.Flags.StringVar(&c.earlier, "earlier", "", "another brolga binary, to compare its rates with log.durability=os")
	c.Flags.StringVar(&c.python, "python", "test/e2e/compat/python/venv/bin/python", "Python interpreter with confluent-kafka")
	c.Flags.DurationVar(&c.warm, "warm", 3*time.Minute, "minimum duration of Kafka's warm-up, for each row that has Kafka")
	c.Flags.DurationVar(&c.duration, "duration", 15*time.Second, "duration of each run of the row partitions")
	c.Flags.IntVar(&c.partitions, "partitions", 6, "partitions of the rows produce, lz4 and bulk; each adds 80 KB in flight")
	c.Flags.IntVar(&c.bulkMB, "bulk-mb", 1000, "megabytes per run of the row bulk")
	c.Flags.IntVar(&c.commits, "commits", 20_000, "offset commits per run of the row commits")
	c.Flags.Func("skip", "brokers to leave out: "+strings.Join(allBrokers, ","), func(list string) error {
		c.skip = strings.Split(list, ",")
		if slices.ContainsFunc(c.skip, func(name string) bool { return !slices.Contains(allBrokers, name) }) {
			return errors.New("unknown broker")
		}
		return nil
	})
	if err := c.Parse(args); err != nil {
		return nil, err
	}

	if min(c.Pairs, c.tools.Records, c.partitions, c.bulkMB, c.commits) <= 0 || c.duration <= 0 {
		return nil, errors.New("-pairs, -records, -partitions, -duration, -bulk-mb and -commits must be positive")
	}
	if c.earlier == "" {
		c.skip = append(c.skip, earlierOS)
	}

	var names []string
	for _, r := range c.rows() {
		names = append(names, r.name)
	}
	return c, options.CheckNames(c.Flags.Args(), names)
}

var allBrokers = []string{brolgaFsync, brolgaOS, earlierOS, kafka, kafkaFlush}

func (c *config) brokersOf(r row) []string {
	return slices.DeleteFunc(slices.Clone(r.brokers), func(name string) bool { return slices.Contains(c.skip, name) })
}

// kind returns the broker that processOf names.
func (c *config) kind(process string) (brokers.Kind, error) {
	if process == kafka {
		_, err := brokers.KafkaVersion(c.kafka.Jars)
		return brokers.Kafka(c.kafka.Jars, c.kafka.Logging), errors.Join(err, require("java"))
	}

	binary, durability := c.Brolga, brokers.OS
	switch process {
	case brolgaFsync:
		durability = brokers.Fsync
	case earlierOS:
		binary = c.earlier
	}
	return brokers.Brolga(binary, durability).With("schema.registry.listener=none"), nil
}

func require(program string) error {
	if _, err := exec.LookPath(program); err != nil {
		return fmt.Errorf("%s is required: %w", program, err)
	}
	return nil
}
