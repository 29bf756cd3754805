package perftools

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/machine"
	"github.com/brolga-io/brolga/bench/options"
)

// SettleTime is how long the measurement of a producer continues after it has exited. brolga flushes in the background every five
// seconds, and its last flush must be charged to producing.
const SettleTime = 6 * time.Second

// comparison holds the configuration of `bench perf-test`.
type comparison struct {
	*options.Common
	kafka        *options.Kafka
	tools        *Tools
	compressions []string
	warm         time.Duration
	durability   string
}

// Run implements `bench perf-test`. It prints each result to standard error as it is measured, and the report to standard output.
func Run(args []string) error {
	c, err := parseOptions(args)
	if err != nil {
		return err
	}
	version, err := brokers.KafkaVersion(c.kafka.Jars)
	if err != nil {
		return err
	}
	storage, err := machine.Storage(c.Dir)
	if err != nil {
		return err
	}

	// An interrupted run must still delete its gigabytes of data, which may be in memory.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	dir, err := os.MkdirTemp(c.Dir, "perf-test")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := c.tools.Prepare(dir); err != nil {
		return err
	}

	// Both brokers stay up, so that their runs can alternate. The one that is not being measured is idle.
	r := &report{kafkaVersion: version, storage: storage, records: c.tools.Records, warm: c.warm, durability: c.durability}
	kafkaKind := c.tools.OnItsCore(brokers.Kafka(c.kafka.Jars, c.kafka.Logging))
	brolgaKind := c.tools.OnItsCore(brokers.Brolga(c.Brolga, brokers.Durability(c.durability)).With("schema.registry.listener=none"))
	err = kafkaKind.Use(dir, func(kafka *brokers.Cluster) error {
		return brolgaKind.Use(dir, func(brolga *brokers.Cluster) error { return c.compare(ctx, brolga, kafka, r) })
	})
	if err != nil {
		return err
	}

	fmt.Print(r)
	return nil
}

func parseOptions(args []string) (*comparison, error) {
	c := &comparison{Common: options.New("perf-test")}
	c.kafka, c.tools = options.NewKafka(c.Flags), NewTools(c.Flags)
	c.Flags.DurationVar(&c.warm, "warm", 3*time.Minute, "minimum duration of Kafka's warm-up")
	c.Flags.StringVar(&c.durability, "durability", string(brokers.Fsync), "brolga's log.durability")
	compressions := c.Flags.String("compression", "none,lz4,zstd", "values of the producer's compression.type to measure")
	if err := c.Parse(args); err != nil {
		return nil, err
	}
	c.compressions = strings.Split(*compressions, ",")

	switch {
	case c.Flags.NArg() > 0:
		return nil, fmt.Errorf("unexpected argument %q", c.Flags.Arg(0))
	case c.Pairs <= 0 || c.tools.Records <= 0:
		return nil, errors.New("-pairs and -records must be positive")
	}
	return c, nil
}

// compare adds the alternating runs of both brokers to the report.
func (c *comparison) compare(ctx context.Context, brolga, kafka *brokers.Cluster, r *report) error {
	if err := c.warmUp(ctx, kafka); err != nil {
		return fmt.Errorf("failed to warm up Kafka: %w", err)
	}

	for range c.Pairs {
		if err := r.noise.Sample(); err != nil {
			return err
		}

		for _, compression := range c.compressions {
			for _, b := range []*brokers.Cluster{brolga, kafka} {
				results, err := c.produceAndConsume(ctx, b, compression)
				if err != nil {
					return fmt.Errorf("%s: %w", b.Name(), err)
				}
				r.results = append(r.results, results...)
			}
		}
	}

	var brolgaErr, kafkaErr error
	r.brolgaIdle, brolgaErr = idleUtilization(brolga)
	r.kafkaIdle, kafkaErr = idleUtilization(kafka)
	return errors.Join(brolgaErr, kafkaErr)
}

// idleUtilization returns the fraction of a core that the broker uses without clients. The runs include that cost, also while a
// tool starts and during SettleTime.
func idleUtilization(b *brokers.Cluster) (float64, error) {
	cpu, _, err := b.CPUWithoutJIT(func() error {
		time.Sleep(SettleTime)
		return nil
	})
	return cpu / SettleTime.Seconds(), err
}

// warmUp runs every case at least once, because the JVM compiles only the code that has run.
func (c *comparison) warmUp(ctx context.Context, kafka *brokers.Cluster) error {
	fmt.Fprintln(os.Stderr, "Warming up Kafka:")
	for end := time.Now().Add(c.warm); ; {
		for _, compression := range c.compressions {
			if _, err := c.produceAndConsume(ctx, kafka, compression); err != nil {
				return err
			}
		}

		if time.Now().After(end) {
			fmt.Fprintln(os.Stderr, "Measuring:")
			return nil
		}
	}
}

// produceAndConsume fills the empty topic, reads it back and empties it again.
func (c *comparison) produceAndConsume(ctx context.Context, b *brokers.Cluster, compression string) ([]result, error) {
	produced, err := c.tools.measureProducer(ctx, b, compression, SettleTime)
	if err != nil {
		return nil, err
	}
	fmt.Fprintln(os.Stderr, produced)

	consumed, err := c.tools.measure(b, row{"consume", compression}, func() (toolRun, error) { return c.tools.consume(ctx, b.Addr) })
	if err != nil {
		return nil, err
	}
	fmt.Fprintln(os.Stderr, consumed)

	return []result{produced, consumed}, b.RecreateTopic()
}
