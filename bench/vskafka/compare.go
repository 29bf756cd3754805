package vskafka

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/figures"
	"github.com/brolga-io/brolga/bench/options"
)

// Run implements `bench kafka`, which measures brolga, Apache Kafka and the baseline broker in turn.
func Run(args []string) error {
	o := options.New("kafka")
	kafka := options.NewKafka(o.Flags)
	python := o.Flags.String("python", "test/e2e/compat/python/venv/bin/python", "Python interpreter with confluent-kafka installed")
	warm := o.Flags.Duration("warm", time.Minute, "warm-up duration for each broker")
	quick := o.Flags.Bool("quick", false, "measure each row once, after a 15 s warm-up")
	report := o.Flags.String("report", "", "also write the report to this file, and its charts to a sibling directory")
	if err := o.Parse(args); err != nil {
		return err
	}
	all := benchmarks(*python)
	var available []string
	for _, c := range all {
		for _, r := range c.rows {
			available = append(available, r.name)
		}
	}
	if err := options.CheckNames(o.Flags.Args(), available); err != nil {
		return err
	}
	if *quick {
		o.Pairs, *warm = 1, min(*warm, 15*time.Second)
	}
	version, err := brokers.KafkaVersion(kafka.Jars)
	if err != nil {
		return err
	}
	baseline, brolga, err := o.Kinds()
	if err != nil {
		return err
	}
	s := sides{brolga: brolga, kafka: brokers.Kafka(kafka.Jars, kafka.Logging), baseline: baseline, dir: o.Dir}
	t := &comparison{version: version, begin: time.Now(), repeats: o.Pairs, warm: *warm, report: *report}
	err = s.all(all, o.Flags.Args(), o.Pairs, *warm, t)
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
	if err := t.noise.Sample(); err != nil {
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
			r.name, r.desc, figures.Format(medianOrNaN(b)), figures.Format(medianOrNaN(k)), figures.Format(medianOrNaN(f)), r.unit)
	}
	fmt.Fprintf(os.Stderr, "  %d repetitions, %v\n", len(o.repetitions), time.Since(begin).Round(time.Second))
	return t.write()
}
