package features

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"

	"github.com/brolga-io/brolga/bench/machine"
	"github.com/brolga-io/brolga/bench/options"
)

// config holds the flags of `bench features`.
type config struct {
	*options.Common
	seed                         uint64
	scale                        float64
	tools, python, readersPython string
}

// Run implements `bench features`. It prints each run to standard error, and the report to standard output. A flagged row is not an
// error, but one that fails its check is.
func Run(args []string) error {
	c := &config{Common: options.New("features")}
	c.Pairs = 1
	c.Flags.Uint64Var(&c.seed, "seed", 1, "seed of the generated records")
	c.Flags.Float64Var(&c.scale, "scale", 1, "factor for the sizes of all inputs")
	c.Flags.StringVar(&c.tools, "tools", "test/e2e/compat/java/target/tools", "directory of the Kafka tool JARs")
	c.Flags.StringVar(&c.python, "python", "test/e2e/compat/python/venv/bin/python", "Python with confluent-kafka")
	c.Flags.StringVar(&c.readersPython, "readers-python", "test/e2e/tables/python/venv/bin/python", "Python with DuckDB")
	if err := c.Parse(args); err != nil {
		return err
	}
	if err := options.CheckNames(c.Flags.Args(), featureNames()); err != nil {
		return err
	}

	// An interrupted run must still delete its data.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	fmt.Printf("%s, load average %s, seed %d\n", machine.Describe(), machine.LoadAverage(), c.seed)

	var errs []error
	for _, s := range suites() {
		if s.rows = c.selectRows(s.rows); len(s.rows) == 0 || ctx.Err() != nil {
			continue
		}
		s.small = max(1, int(math.Round(float64(s.small)*c.scale)))
		results, err := c.measureSuite(ctx, s)
		errs = append(errs, err)
		report(os.Stdout, s, results)
	}
	return errors.Join(append(errs, ctx.Err())...)
}

func featureNames() []string {
	var names []string
	for _, s := range suites() {
		for _, r := range s.rows {
			names = append(names, r.feature)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// selectRows returns the rows that the arguments select, without those of programs that are not installed.
func (c *config) selectRows(rows []row) []row {
	return slices.DeleteFunc(rows, func(r row) bool {
		if !options.Selects(c.Flags.Args(), r.feature) {
			return true
		}
		err := c.findPeer(r.via)
		if err != nil {
			fmt.Printf("Skipping %s with %s: %v (run make deps DEPS=\"clients readers\")\n", r.feature, r.via, err)
		}
		return err != nil
	})
}

func (c *config) findPeer(v via) (err error) {
	switch v {
	case kcat:
		_, err = exec.LookPath("kcat")
	case duckDB:
		_, err = os.Stat(c.readersPython)
	case librdkafka:
		_, err = os.Stat(c.python)
	case javaTool:
		_, err = os.Stat(c.tools)
	}
	return err
}

// measureSuite returns a result for each row. With -pairs, a result has the cheapest run of each size.
func (c *config) measureSuite(ctx context.Context, s suite) ([]result, error) {
	results := make([]result, len(s.rows))
	for i, r := range s.rows {
		results[i].row = r
	}

	var errs []error
	for range c.Pairs {
		for _, size := range []int{s.small, s.small * sizeRatio} {
			errs = append(errs, c.withTrial(ctx, s, size, func(t *trial) error { return t.measureRows(results, size == s.small) }))
		}
	}
	return results, errors.Join(errs...)
}

// measureRows runs the row of each result. Other programs are only compared at the large size.
func (t *trial) measureRows(results []result, small bool) error {
	var errs []error
	for i := range results {
		r := &results[i]
		if (small && r.via.isPeer()) || t.ctx.Err() != nil {
			continue
		}

		t.variables["NAME"] = fmt.Sprint("row", i, "x")
		used, err := t.measure(r.row)
		if err != nil {
			r.failed = true
			errs = append(errs, fmt.Errorf("failed to measure %s (%s) at size %d: %w", r.feature, r.via, t.size, err))
			continue
		}
		fmt.Fprintf(os.Stderr, "%s (%s) at size %d: %.2f s, %.2f s of CPU\n", r.feature, r.via, t.size, used.wall, used.cpu())

		best := &r.large
		if small {
			best = &r.small
		}
		if *best == (cost{}) || used.cpu() < best.cpu() {
			*best = used
		}
	}
	return errors.Join(errs...)
}
