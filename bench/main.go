package main

import (
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"runtime"
	"strings"

	"github.com/brolga-io/brolga/bench/baseline"
)

func main() {
	args := os.Args[1:]
	var err error
	switch {
	case len(args) > 0 && args[0] == "baseline":
		err = serveBaseline(args[1:])
	case len(args) > 0 && args[0] == "guard":
		err = guard(args[1:])
	case len(args) > 0 && args[0] == "kafka":
		err = compareKafka(args[1:])
	case len(args) > 0 && args[0] == "workload":
		err = runWorkload(args[1:])
	case len(args) > 0 && args[0] == "scale":
		err = runScale(args[1:])
	case len(args) > 0 && args[0] == "steady":
		err = runSteady(args[1:])
	default:
		err = table(args)
	}
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func serveBaseline(args []string) error {
	flags := flag.NewFlagSet("baseline", flag.ContinueOnError)
	addr := flags.String("addr", "127.0.0.1:0", "listen address")
	dir := flags.String("dir", "baseline-data", "data directory")
	followers := flags.Int("followers", 0, "number of followers that acks=all waits for")
	leader := flags.String("leader", "", "address of the leader to replicate from, instead of listening")
	follower := flags.Int("follower", 1, "follower number, starting at 1")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if *leader != "" {
		return baseline.Follow(*leader, *dir, partitions, *follower)
	}
	l, err := net.Listen("tcp", *addr)
	if err != nil {
		return err
	}
	return baseline.Serve(l, *dir, partitions, *followers)
}

// options holds the flags shared by the subcommands.
type options struct {
	brolga, dir string
	pairs       int
	flags       *flag.FlagSet
}

func parse(name string, args []string) (*options, error) {
	o := &options{flags: flag.NewFlagSet(name, flag.ContinueOnError)}
	return o, o.parse(args)
}

func (o *options) parse(args []string) error {
	o.flags.StringVar(&o.brolga, "brolga", "bin/brolga", "path to the brolga binary")
	o.flags.StringVar(&o.dir, "dir", os.TempDir(), "parent directory for broker data")
	o.flags.IntVar(&o.pairs, "pairs", 5, "number of interleaved measurements per row")
	if err := o.flags.Parse(args); err != nil {
		return err
	}
	if _, err := os.Stat(o.brolga); err != nil {
		return fmt.Errorf("%w (run make build)", err)
	}
	return nil
}

// kinds returns the baseline broker and brolga.
func (o *options) kinds() (a, b kind, err error) {
	self, err := os.Executable()
	return baselineKind(self), brolgaKind(o.brolga), err
}

// table measures and prints the named rows, or all rows if none are named.
func table(args []string) error {
	o, err := parse("bench", args)
	if err != nil {
		return err
	}
	names := o.flags.Args()
	if err := checkNames(names, baselineNames()); err != nil {
		return err
	}
	a, b, err := o.kinds()
	if err != nil {
		return err
	}
	c, err := calibrate()
	if err != nil {
		return err
	}
	fmt.Printf("calibration: TCP echo %.1f µs, CRC-32C %.1f GB/s; %d CPUs, load average %s\n",
		c.EchoMicros, c.CRCGBs, runtime.NumCPU(), loadAverage())
	fmt.Printf("%-31s %-42s %-15s %9s %9s %7s %7s %6s %8s %s\n",
		"benchmark", "description", "unit", "baseline", "brolga", "ratio", "±", "target", "dropped", "")
	for _, r := range rows() {
		if !selects(names, r.name) {
			continue
		}
		res, err := r.run(a, b, o.dir, o.pairs)
		if err != nil {
			return err
		}
		r.print(&res)
	}
	for _, s := range scenarios() {
		if !s.selected(names) {
			continue
		}
		if err := s.print(b, o.dir, o.pairs, names); err != nil {
			return err
		}
	}
	return nil
}

// baselineNames returns the names of all rows that table can measure.
func baselineNames() (names []string) {
	for _, r := range rows() {
		names = append(names, r.name)
	}
	for _, s := range scenarios() {
		for _, v := range s.rows {
			names = append(names, v.name)
		}
	}
	return names
}

// lineFormat is the format of a table row.
const lineFormat = "%-31s %-42s %-15s %9s %9s %7s %6.0f%% %6s %8d %s\n"

func (r row) print(res *result) {
	status := "ok"
	if r.target > 0 && r.score(res) > r.target {
		status = "above target"
	}
	if res.unsteady {
		status += ", unstable machine"
	}
	target := fmt.Sprintf("%.2f×", r.target)
	spread := res.spread(ratioOf)
	if r.absolute {
		target = fmt.Sprint(r.target)
		spread = res.spread(brolgaOf)
	}
	if r.target == 0 {
		target = "none"
	}
	fmt.Printf(lineFormat, r.name, r.desc, r.unit, number(res.median(baselineOf)), number(res.median(brolgaOf)),
		number(res.median(ratioOf)), 100*spread, target, res.dropped, status)
}

// loadAverage returns the system load average for display.
func loadAverage() string {
	text, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return "unknown"
	}
	first, _, _ := strings.Cut(string(text), " ")
	return first
}
