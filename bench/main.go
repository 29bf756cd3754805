package main

import (
	"errors"
	"flag"
	"fmt"
	"net"
	"os"

	"github.com/brolga-io/brolga/bench/baseline"
	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/durable"
	"github.com/brolga-io/brolga/bench/features"
	"github.com/brolga-io/brolga/bench/guard"
	"github.com/brolga-io/brolga/bench/perftools"
	"github.com/brolga-io/brolga/bench/scale"
	"github.com/brolga-io/brolga/bench/steady"
	"github.com/brolga-io/brolga/bench/vsbaseline"
	"github.com/brolga-io/brolga/bench/vskafka"
	"github.com/brolga-io/brolga/bench/workload/suite"
)

func main() {
	args := os.Args[1:]
	var err error
	switch {
	case len(args) > 0 && args[0] == "baseline":
		err = serveBaseline(args[1:])
	case len(args) > 0 && args[0] == "durable":
		err = durable.Run(args[1:])
	case len(args) > 0 && args[0] == "features":
		err = features.Run(args[1:])
	case len(args) > 0 && args[0] == "guard":
		err = guard.Run(args[1:])
	case len(args) > 0 && args[0] == "kafka":
		err = vskafka.Run(args[1:])
	case len(args) > 0 && args[0] == "perf-test":
		err = perftools.Run(args[1:])
	case len(args) > 0 && args[0] == "workload":
		err = suite.Run(args[1:])
	case len(args) > 0 && args[0] == "scale":
		err = scale.Run(args[1:])
	case len(args) > 0 && args[0] == "steady":
		err = steady.Run(args[1:])
	default:
		err = vsbaseline.Run(args)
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
		return baseline.Follow(*leader, *dir, brokers.Partitions, *follower)
	}
	l, err := net.Listen("tcp", *addr)
	if err != nil {
		return err
	}
	return baseline.Serve(l, *dir, brokers.Partitions, *followers)
}
