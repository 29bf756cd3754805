package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/workload"
)

// workloadOptions holds the flags of `bench workload`.
type workloadOptions struct {
	brolga, dir, jars, logging, report string

	brokers     []string
	partitions  []int // ascending
	compression string
	rate        float64 // records per second at which CPU time is compared
	requestRate float64 // Produce requests per second at which partition counts are compared
	linger      time.Duration

	warm, measure, trial, search, limit time.Duration
}

func codecs() map[string]kgo.CompressionCodec {
	return map[string]kgo.CompressionCodec{
		"gzip": kgo.GzipCompression(), "lz4": kgo.Lz4Compression(), "snappy": kgo.SnappyCompression(), "zstd": kgo.ZstdCompression(),
	}
}

func parseWorkloadOptions(args []string) (*workloadOptions, error) {
	o := &workloadOptions{}
	flags := flag.NewFlagSet("workload", flag.ContinueOnError)
	flags.StringVar(&o.brolga, "brolga", "bin/brolga", "path to the brolga binary")
	flags.StringVar(&o.dir, "dir", os.TempDir(), "parent directory for broker data")
	flags.StringVar(&o.jars, "jars", "test/compat/java/target/broker", "directory of the Kafka broker JARs")
	flags.StringVar(&o.logging, "logging", "test/compat/java/log4j2-broker.xml", "Log4j configuration for the Kafka broker")
	flags.StringVar(&o.report, "report", "", "also write the report to this file, after every measurement")
	brokers := flags.String("brokers", "brolga,kafka", "brokers to measure, in this order")
	counts := flags.String("partitions", "6,300,3000", "partition counts")
	flags.StringVar(&o.compression, "compression", "lz4", "producer compression: gzip, lz4, snappy or zstd")
	flags.Float64Var(&o.rate, "rate", 1000, "records per second at which CPU time is compared")
	flags.Float64Var(&o.requestRate, "request-rate", 200, "Produce requests per second at which partition counts are compared")
	flags.DurationVar(&o.linger, "linger", 10*time.Millisecond, "producer linger time")
	flags.DurationVar(&o.warm, "warm", 180*time.Second, "warm-up of the Kafka cluster")
	flags.DurationVar(&o.measure, "measure", 5*time.Second, "duration of each CPU measurement")
	flags.DurationVar(&o.trial, "trial", 3*time.Second, "time for which a rate must be sustained")
	flags.DurationVar(&o.search, "search", 10*time.Second, "time to search for each highest rate; 0 skips the searches")
	flags.DurationVar(&o.limit, "limit", 11*time.Minute+30*time.Second, "stop after this time and report what has been measured")
	thorough := flags.Bool("thorough", false, "default to -warm 10m -measure 1m -trial 30s -search 5m -limit 3h")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if *thorough {
		o.warm, o.measure, o.trial, o.search, o.limit = 10*time.Minute, time.Minute, 30*time.Second, 5*time.Minute, 3*time.Hour
		_ = flags.Parse(args) // explicit flags take precedence; they have been parsed successfully above
	}
	o.brokers = strings.Split(*brokers, ",")
	for text := range strings.SplitSeq(*counts, ",") {
		n, err := strconv.Atoi(text)
		if err != nil || n < workload.Consumers {
			return nil, fmt.Errorf("invalid partition count %q: must be at least %d", text, workload.Consumers)
		}
		o.partitions = append(o.partitions, n)
	}
	slices.Sort(o.partitions)
	o.partitions = slices.Compact(o.partitions)
	switch _, known := codecs()[o.compression]; {
	case flags.NArg() > 0:
		return nil, fmt.Errorf("unexpected argument %q", flags.Arg(0))
	case !known:
		return nil, fmt.Errorf("invalid compression %q: must be gzip, lz4, snappy or zstd", o.compression)
	case o.rate <= 0 || o.requestRate <= 0 || o.measure <= 0 || o.trial <= 0:
		return nil, errors.New("-rate, -request-rate, -measure and -trial must be positive")
	}
	return o, nil
}

// kinds returns the brokers to measure, and Kafka's version if it is one of them.
func (o *workloadOptions) kinds() (kinds []kind, version string, err error) {
	for _, name := range o.brokers {
		switch name {
		case "brolga":
			if _, err := os.Stat(o.brolga); err != nil {
				return nil, "", fmt.Errorf("%w (run make build)", err)
			}
			kinds = append(kinds, brolgaKind(o.brolga))
		case "kafka":
			if version, err = kafkaVersion(o.jars); err != nil {
				return nil, "", err
			}
			kinds = append(kinds, kafkaKind(o.jars, o.logging))
		default:
			return nil, "", fmt.Errorf("invalid broker %q: must be brolga or kafka", name)
		}
	}
	return kinds, version, nil
}

// runWorkload implements `bench workload`. It prints each result to standard error as it is measured, and the report to
// standard output at the end, even after a failure, an interrupt or the time limit.
func runWorkload(args []string) error {
	o, err := parseWorkloadOptions(args)
	if err != nil {
		return err
	}
	kinds, version, err := o.kinds()
	if err != nil {
		return err
	}
	report := newWorkloadReport(o, version)
	if err := report.save(); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(o.dir, "workload")
	if err != nil {
		return err
	}
	debug.SetGCPercent(400) // the clients share the CPUs with the brokers
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	deadline := time.Now().Add(o.limit)
	for i, k := range kinds {
		// A broker that hangs cannot use up the time of the next one.
		ctx, cancel := context.WithTimeout(ctx, time.Until(deadline)/time.Duration(len(kinds)-i))
		s := &suite{workloadOptions: o, kind: k, dir: dir, report: report}
		s.run(ctx)
		cancel()
	}
	fmt.Print(report)
	return errors.Join(report.save(), report.err(), os.RemoveAll(dir))
}
