package perftools

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/machine"
	"github.com/brolga-io/brolga/bench/options"
	"github.com/brolga-io/brolga/bench/workload"
)

// settleTime is how long the measurement of a producer continues after it has exited. brolga flushes in the background every five
// seconds, and its last flush must be charged to producing.
const settleTime = 6 * time.Second

// comparison holds the configuration of `bench perf-test`.
type comparison struct {
	*options.Common
	kafka        *options.Kafka
	tools        tools
	compressions []string
	warm         time.Duration
	brokerCPU    int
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
	c.tools.payloadFile = filepath.Join(dir, "records.json")
	if err := os.WriteFile(c.tools.payloadFile, bytes.Join(workload.Documents(), []byte("\n")), 0o600); err != nil {
		return err
	}

	// Both brokers stay up, so that their runs can alternate. The one that is not being measured is idle.
	r := &report{kafkaVersion: version, storage: storage, records: c.tools.records, warm: c.warm}
	kafkaKind := c.onItsCore(brokers.Kafka(c.kafka.Jars, c.kafka.Logging))
	brolgaKind := c.onItsCore(brokers.Brolga(c.Brolga).With("schema.registry.listener=none"))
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
	c.kafka = options.NewKafka(c.Flags)
	c.Flags.StringVar(&c.tools.jars, "tools", "test/e2e/compat/java/target/tools", "directory of the Kafka tool JARs")
	c.Flags.StringVar(&c.tools.logging, "tools-logging", "test/e2e/compat/java/log4j2-tools.xml", "Log4j configuration for the Kafka tools")
	c.Flags.IntVar(&c.tools.records, "records", 2_000_000, "records of 1 KB per run")
	c.Flags.DurationVar(&c.warm, "warm", 3*time.Minute, "minimum duration of Kafka's warm-up")
	compressions := c.Flags.String("compression", "none,lz4,zstd", "values of the producer's compression.type to measure")
	if err := c.Parse(args); err != nil {
		return nil, err
	}
	c.compressions = strings.Split(*compressions, ",")

	switch {
	case c.Flags.NArg() > 0:
		return nil, fmt.Errorf("unexpected argument %q", c.Flags.Arg(0))
	case c.Pairs <= 0 || c.tools.records <= 0:
		return nil, errors.New("-pairs and -records must be positive")
	}

	cores, err := machine.Cores()
	if err != nil {
		return nil, err
	}
	if len(cores) < 2 {
		return nil, errors.New("at least two physical cores are required: one for the broker and one for the clients")
	}

	// Any other hardware threads of the broker's core stay unused.
	last := len(cores) - 1
	c.tools.cpus, c.brokerCPU = slices.Concat(cores[:last]...), cores[last][0]
	return c, nil
}

func (c *comparison) onItsCore(k brokers.Kind) brokers.Kind {
	return k.WithSharedSettings(1).OnCPU(c.brokerCPU)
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
// tool starts and during settleTime.
func idleUtilization(b *brokers.Cluster) (float64, error) {
	cpu, _, err := b.CPUWithoutJIT(func() error {
		time.Sleep(settleTime)
		return nil
	})
	return cpu / settleTime.Seconds(), err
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
	if err := machine.TouchMemory(c.tools.records * workload.RecordBytes); err != nil {
		return nil, err
	}

	produced, err := c.measure(b, row{"produce", compression}, func() (toolRun, error) {
		run, err := c.tools.produce(ctx, b.Addr, compression)
		if err == nil {
			time.Sleep(settleTime)
		}
		return run, err
	})
	if err != nil {
		return nil, err
	}

	consumed, err := c.measure(b, row{"consume", compression}, func() (toolRun, error) { return c.tools.consume(ctx, b.Addr) })
	if err != nil {
		return nil, err
	}

	return []result{produced, consumed}, b.RecreateTopic()
}

func (c *comparison) measure(b *brokers.Cluster, row row, runTool func() (toolRun, error)) (result, error) {
	r := result{row: row, broker: b.Name()}
	cpu, jit, err := b.CPUWithoutJIT(func() (err error) {
		r.toolRun, err = runTool()
		return err
	})
	if err != nil {
		return result{}, err
	}

	microsPerRecord := 1e6 / float64(c.tools.records)
	r.cpuMicros, r.jitMicros = cpu*microsPerRecord, jit*microsPerRecord
	fmt.Fprintln(os.Stderr, r)
	return r, nil
}
