package main

import (
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"slices"
	"time"
)

// compareKafka implements `bench kafka`, which measures brolga, Apache Kafka and the baseline broker in turn.
func compareKafka(args []string) error {
	o := &options{flags: flag.NewFlagSet("kafka", flag.ContinueOnError)}
	jars := o.flags.String("jars", "test/e2e/compat/java/target/broker", "directory of the Kafka broker JARs")
	external := clients{}
	o.flags.StringVar(&external.java.jars, "tools", "test/e2e/compat/java/target/tools", "directory of the Kafka tool JARs")
	logging := o.flags.String("logging", "test/e2e/compat/java/log4j2-broker.xml", "Log4j configuration for the Kafka broker")
	o.flags.StringVar(&external.java.logging, "tools-logging", "test/e2e/compat/java/log4j2-tools.xml",
		"Log4j configuration for the Kafka tools")
	o.flags.StringVar(&external.python, "python", "test/e2e/compat/python/venv/bin/python",
		"Python interpreter with confluent-kafka installed")
	warm := o.flags.Duration("warm", time.Minute, "warm-up duration for each broker")
	quick := o.flags.Bool("quick", false, "measure each row once, after a 15 s warm-up")
	report := o.flags.String("report", "", "also write the report to this file, and its charts to a sibling directory")
	if err := o.parse(args); err != nil {
		return err
	}
	all := benchmarks(external)
	var available []string
	for _, c := range all {
		for _, r := range c.rows {
			available = append(available, r.name)
		}
	}
	if err := checkNames(o.flags.Args(), available); err != nil {
		return err
	}
	if *quick {
		o.pairs, *warm = 1, min(*warm, 15*time.Second)
	}
	version, err := kafkaVersion(*jars)
	if err != nil {
		return err
	}
	baseline, brolga, err := o.kinds()
	if err != nil {
		return err
	}
	s := sides{brolga: brolga, kafka: kafkaKind(*jars, *logging), baseline: baseline, dir: o.dir}
	t := &comparison{version: version, begin: time.Now(), repeats: o.pairs, warm: *warm, report: *report}
	err = s.all(all, o.flags.Args(), o.pairs, *warm, t)
	fmt.Print(t)
	return err
}

// all runs the selected benchmarks: first single-broker, then three-broker, then those that start their own brokers.
func (s sides) all(all []benchmark, names []string, repeats int, warm time.Duration, t *comparison) error {
	all = slices.DeleteFunc(all, func(c benchmark) bool { return !c.selected(names) })
	for _, nodes := range []int{1, 3} {
		hot := slices.DeleteFunc(slices.Clone(all), func(c benchmark) bool { return c.cold != nil || c.nodes != nodes })
		if len(hot) == 0 {
			continue
		}
		st, err := s.startBrokers(nodes, warm)
		if err != nil {
			return err
		}
		for _, c := range hot {
			if err := t.add(c, st, s, repeats); err != nil {
				return errors.Join(err, st.stop())
			}
		}
		if err := st.stop(); err != nil {
			return err
		}
	}
	for _, c := range all {
		if c.cold == nil {
			continue
		}
		if err := t.add(c, nil, s, repeats); err != nil {
			return err
		}
	}
	return nil
}

// add runs a benchmark, prints progress to standard error and rewrites the report, so that partial results survive. A
// full run takes almost an hour.
func (t *comparison) add(c benchmark, st *runningBrokers, s sides, repeats int) error {
	if err := t.noise.sample(); err != nil {
		return err
	}
	begin := time.Now()
	o := c.run(st, s, repeats)
	t.outcomes = append(t.outcomes, o)
	for i, r := range c.rows {
		b, _ := o.values(i, brolgaValues)
		k, _ := o.values(i, kafkaValues)
		f, _ := o.values(i, baselineValues)
		fmt.Fprintf(os.Stderr, "%-31s %-42s brolga %s, Kafka %s, baseline %s %s\n",
			r.name, r.desc, formatValue(medianOrNaN(b)), formatValue(medianOrNaN(k)), formatValue(medianOrNaN(f)), r.unit)
	}
	fmt.Fprintf(os.Stderr, "  %d repetitions, %v\n", len(o.repetitions), time.Since(begin).Round(time.Second))
	return t.write()
}

// formatValue formats a number with three significant digits.
func formatValue(f float64) string {
	switch {
	case math.IsNaN(f) || math.IsInf(f, 0):
		return "–"
	case math.Abs(f) >= 100:
		return fmt.Sprintf("%.0f", f)
	}
	return fmt.Sprintf("%.3g", f)
}
