package compare

import (
	"cmp"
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
	brolgaFsync  = "brolga-fsync"
	earlierFsync = "earlier-fsync" // the binary of -earlier
	brolgaOS     = "brolga-os"
	earlierOS    = "earlier-os"
	kafka        = "kafka"
	kafkaFlush   = "kafka-flush" // with flush.messages=1
)

var (
	onlyBrolga   = []string{brolgaFsync, earlierFsync, brolgaOS, earlierOS}
	withoutFlush = slices.Concat(onlyBrolga, []string{kafka})
	allBrokers   = slices.Concat(withoutFlush, []string{kafkaFlush})
)

// config holds the flags, and the clusters that outlast a row.
type config struct {
	*options.Common
	kafka           *options.Kafka
	tools           *perftools.Tools
	earlier, python string
	brokers         []string

	warm, duration              time.Duration
	partitions, bulkMB, commits int

	brokerCPU  int
	clientCPUs []int
	clusters   map[clusterKey]*brokers.Cluster
}

// Run implements the subcommand of a benchmark. It prints each run to standard error, and the report to standard output. A row that
// could not be measured is an error, but a missed target is one only for the guard.
func Run(name string, args []string) error {
	b, ok := benchmarks[name]
	if !ok {
		return fmt.Errorf("unknown benchmark %q (go doc ./bench lists them)", name)
	}
	c, err := parseOptions(name, b, args)
	if err != nil {
		return err
	}
	for _, prepare := range b.prepare {
		if err := prepare(c); err != nil {
			return err
		}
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
	if c.Dir, err = os.MkdirTemp(c.Dir, name); err != nil {
		return err
	}
	defer os.RemoveAll(c.Dir)
	return errors.Join(c.measureAll(ctx, b), c.stopClusters())
}

func (c *config) measureAll(ctx context.Context, b benchmark) error {
	var results []result
	var noise machine.Noise
	var errs []error
	for _, r := range b.rows(c) {
		if !options.Selects(c.Flags.Args(), r.name) || ctx.Err() != nil {
			continue
		}
		errs = append(errs, noise.Sample())
		res, err := r.attempt(ctx, c.brokersOf(r), c.Pairs, b.attempts)
		if err != nil {
			fmt.Fprintf(os.Stderr, "%s failed: %v\n", r.name, err)
			errs = append(errs, fmt.Errorf("%s: %w", r.name, err))
		}
		if res.samples != nil {
			results = append(results, res)
		}
	}

	if len(results) > 0 {
		fmt.Printf("Measured on %s.\nMedians and ranges of %d alternating runs; %s.\n\n", machine.Describe(), c.Pairs, &noise)
		fmt.Print(valueTable(results), "\n", ratioTable(results))
	}
	return errors.Join(errs...)
}

func parseOptions(name string, b benchmark, args []string) (*config, error) {
	c := &config{Common: options.New(name), clusters: map[clusterKey]*brokers.Cluster{}}
	c.Pairs, c.warm, c.duration = cmp.Or(b.pairs, 7), b.warm, b.duration
	c.kafka = options.NewKafka(c.Flags)
	c.Flags.StringVar(&c.earlier, "earlier", "", "another brolga binary, which the brokers earlier-fsync and earlier-os run")
	list := c.Flags.String("brokers", "", "brokers to run, of "+strings.Join(allBrokers, ",")+" (default: all that a row has)")
	if b.duration > 0 {
		c.Flags.DurationVar(&c.warm, "warm", b.warm, "duration of Kafka's warm-up")
		c.Flags.DurationVar(&c.duration, "duration", b.duration, "duration of each run that is not limited by a number of records")
	}
	if b.flags != nil {
		b.flags(c)
	}
	if err := c.Parse(args); err != nil {
		return nil, err
	}
	if c.Pairs <= 0 || (b.duration > 0 && c.duration <= 0) {
		return nil, errors.New("-pairs and -duration must be positive")
	}

	c.brokers = strings.Split(cmp.Or(*list, strings.Join(allBrokers, ",")), ",")
	for _, broker := range c.brokers {
		if !slices.Contains(allBrokers, broker) {
			return nil, fmt.Errorf("invalid -brokers: %q is not one of %s", broker, strings.Join(allBrokers, ","))
		}
	}

	var names []string
	for _, r := range b.rows(c) {
		names = append(names, r.name)
	}
	return c, options.CheckNames(c.Flags.Args(), names)
}

func (c *config) brokersOf(r row) []string {
	return slices.DeleteFunc(slices.Clone(r.brokers), func(name string) bool {
		return !slices.Contains(c.brokers, name) || (isEarlier(name) && c.earlier == "")
	})
}

func isEarlier(broker string) bool { return broker == earlierFsync || broker == earlierOS }

// kind returns the broker that processOf names.
func (c *config) kind(process string) (brokers.Kind, error) {
	if process == kafka {
		_, err := brokers.KafkaVersion(c.kafka.Jars)
		return brokers.Kafka(c.kafka.Jars, c.kafka.Logging), errors.Join(err, require("java"))
	}

	binary, durability := c.Brolga, brokers.Fsync
	if isEarlier(process) {
		binary = c.earlier
	}
	if process == brolgaOS || process == earlierOS {
		durability = brokers.OS
	}
	return brokers.Brolga(binary, durability).With("schema.registry.listener=none"), nil
}

func require(program string) error {
	if _, err := exec.LookPath(program); err != nil {
		return fmt.Errorf("%s is required: %w", program, err)
	}
	return nil
}
