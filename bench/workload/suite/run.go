package suite

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/options"
	"github.com/brolga-io/brolga/bench/workload"
)

// workloadOptions holds the flags of `bench workload`.
type workloadOptions struct {
	brolga, dir, report string
	kafka               *options.Kafka

	bootstrap, commandConfig string // of an existing cluster

	brokers     []string
	overrides   []string
	cases       []workloadCase // ascending
	nodes, runs int
	tls         bool
	compression string

	linger, warm, duration, maxP99, syncDelay time.Duration
}

// workloadCase is a partition count and a rate in records per second.
type workloadCase struct{ Partitions, Rate int }

func (c workloadCase) String() string { return fmt.Sprintf("%dx%d", c.Partitions, c.Rate) }

// existingCluster is the name under which the cluster of -bootstrap-server is reported.
const existingCluster = "cluster"

// coresPerNode is the number of cores that a Kafka broker and its share of the clients need to run without starving each other.
const coresPerNode = 2

func codecs() map[string]kgo.CompressionCodec {
	return map[string]kgo.CompressionCodec{
		"none": kgo.NoCompression(),
		"gzip": kgo.GzipCompression(), "lz4": kgo.Lz4Compression(), "snappy": kgo.SnappyCompression(), "zstd": kgo.ZstdCompression(),
	}
}

func parseWorkloadOptions(args []string) (*workloadOptions, error) {
	o := &workloadOptions{}
	flags := flag.NewFlagSet("workload", flag.ContinueOnError)
	flags.StringVar(&o.brolga, "brolga", "bin/brolga", "path to the brolga binary")
	flags.StringVar(&o.dir, "dir", os.TempDir(), "parent directory for broker data")
	o.kafka = options.NewKafka(flags)
	flags.StringVar(&o.report, "report", "", "directory for the report, its chart and the raw results; a second run adds the missing results")
	flags.StringVar(&o.bootstrap, "bootstrap-server", "", "measure this existing cluster, using a temporary topic and group")
	flags.StringVar(&o.commandConfig, "command-config", "", "client properties file with the TLS and SASL settings for -bootstrap-server")
	brokers := flags.String("brokers", "brolga-os,brolga-fsync,kafka", "brokers to start and measure, in this order")
	cases := flags.String("cases", "6x5000,300x5000,300x10000,300x20000,3000x5000",
		"list of PARTITIONSxRATE, with rates in records per second")
	flags.IntVar(&o.nodes, "nodes", 0, "brokers to start, which is also the replication factor (default 3 with six or more cores, else 1)")
	flags.IntVar(&o.runs, "runs", 3, "runs of each case")
	flags.BoolVar(&o.tls, "tls", false, "connect to the started brokers over TLS")
	flags.StringVar(&o.compression, "compression", "lz4", "producer compression: none, gzip, lz4, snappy or zstd")
	flags.DurationVar(&o.linger, "linger", 10*time.Millisecond, "producer linger time")
	flags.DurationVar(&o.warm, "warm", 3*time.Minute, "warm-up of a started Kafka; other clusters get at most 5s")
	flags.DurationVar(&o.duration, "duration", time.Minute, "duration of each run")
	flags.DurationVar(&o.maxP99, "max-p99", 500*time.Millisecond, "p99 latency above which a run counts as overloaded")
	flags.DurationVar(&o.syncDelay, "sync-delay", 0, "time to add to each of brolga's syncs; requires a binary built with -tags faults")
	flags.Func("override", "key=value for the started brokers; may be repeated", func(s string) error {
		o.overrides = append(o.overrides, s)
		return nil
	})
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if flags.NArg() > 0 {
		return nil, fmt.Errorf("unexpected argument %q", flags.Arg(0))
	}
	o.brokers = strings.Split(*brokers, ",")
	var conflict error
	if o.bootstrap != "" {
		o.brokers = []string{existingCluster}
		flags.Visit(func(f *flag.Flag) {
			if slices.Contains([]string{"brokers", "nodes", "tls", "sync-delay", "override"}, f.Name) {
				conflict = fmt.Errorf("-%s cannot be used with -bootstrap-server", f.Name)
			}
		})
	}
	if o.nodes == 0 {
		o.nodes = 1
		if runtime.NumCPU() >= 3*coresPerNode {
			o.nodes = 3
		}
	}
	return o, errors.Join(conflict, o.parseCases(*cases), o.validate())
}

func (o *workloadOptions) parseCases(list string) error {
	for text := range strings.SplitSeq(list, ",") {
		var c workloadCase
		_, err := fmt.Sscanf(text, "%dx%d", &c.Partitions, &c.Rate)
		if err != nil || c.String() != text || c.Partitions < workload.Consumers || c.Rate <= 0 {
			return fmt.Errorf("invalid case %q: expected at least %d partitions and a rate, such as 300x5000", text, workload.Consumers)
		}
		o.cases = append(o.cases, c)
	}
	slices.SortFunc(o.cases, func(a, b workloadCase) int { return cmp.Or(a.Partitions-b.Partitions, a.Rate-b.Rate) })
	o.cases = slices.Compact(o.cases)
	return nil
}

func (o *workloadOptions) validate() error {
	switch _, known := codecs()[o.compression]; {
	case !known:
		return fmt.Errorf("invalid compression %q: must be none, gzip, lz4, snappy or zstd", o.compression)
	case o.nodes <= 0 || o.runs <= 0 || o.duration <= 0 || o.maxP99 <= 0:
		return errors.New("-nodes, -runs, -duration and -max-p99 must be positive")
	case o.commandConfig != "" && o.bootstrap == "":
		return errors.New("-command-config requires -bootstrap-server")
	}
	return nil
}

// kinds returns the brokers to measure, and Kafka's version if it is one of them.
func (o *workloadOptions) kinds() (kinds []brokers.Kind, version string, err error) {
	if o.bootstrap != "" {
		return []brokers.Kind{{Name: existingCluster}}, "", nil
	}
	for _, name := range o.brokers {
		var k brokers.Kind
		switch name {
		case "brolga-os", "brolga-fsync":
			durability := brokers.Durability(strings.TrimPrefix(name, "brolga-"))
			k = brokers.Brolga(o.brolga, durability).With("schema.registry.listener=none")
		case "kafka":
			if version, err = brokers.KafkaVersion(o.kafka.Jars); err != nil {
				return nil, "", err
			}
			k = brokers.Kafka(o.kafka.Jars, o.kafka.Logging)
		default:
			return nil, "", fmt.Errorf("invalid broker %q: must be brolga-os, brolga-fsync or kafka", name)
		}
		if _, err := os.Stat(o.brolga); err != nil && name != "kafka" {
			return nil, "", fmt.Errorf("%w (run make build)", err)
		}
		k.Name = name
		kinds = append(kinds, k)
	}
	return kinds, version, nil
}

// Run implements `bench workload`. It prints each result to standard error as it is measured, and the report to
// standard output at the end, even after a failure or an interrupt.
func Run(args []string) error {
	o, err := parseWorkloadOptions(args)
	if err != nil {
		return err
	}
	kinds, version, err := o.kinds()
	if err != nil {
		return err
	}
	report, err := openWorkloadReport(o, version)
	if err != nil {
		return err
	}
	debug.SetGCPercent(400) // the clients may share the CPUs with the brokers
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var errs []error
	for _, k := range kinds {
		s := &suite{workloadOptions: o, kind: k, report: report}
		if err := s.run(ctx); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", k.Name, err))
		}
	}
	fmt.Print(report)
	return errors.Join(append(errs, report.save())...)
}

// MeasureP99 takes the same arguments as Run, but instead of a report returns the p99 latency of each run in ms, in the order of
// the runs.
func MeasureP99(args []string) ([]float64, error) {
	o, err := parseWorkloadOptions(args)
	if err != nil {
		return nil, err
	}
	kinds, _, err := o.kinds()
	if err != nil {
		return nil, err
	}

	report := &workloadReport{o: o}
	for _, k := range kinds {
		s := &suite{workloadOptions: o, kind: k, report: report}
		if err := s.run(context.Background()); err != nil {
			return nil, err
		}
	}

	var p99 []float64
	for _, run := range report.Runs {
		p99 = append(p99, run.Values[p99Ms])
	}
	return p99, nil
}
