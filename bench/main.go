package main

import (
	"errors"
	"flag"
	"fmt"
	"os"

	"github.com/brolga-io/brolga/bench/compare"
	"github.com/brolga-io/brolga/bench/features"
	"github.com/brolga-io/brolga/bench/perftools"
	"github.com/brolga-io/brolga/bench/workload/suite"
)

func main() {
	if err := run(os.Args[1:]); err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) == 0 {
		return errors.New("the name of a benchmark is required (go doc ./bench lists them)")
	}

	switch name, args := args[0], args[1:]; name {
	case "features":
		return features.Run(args)
	case "perf-test":
		return perftools.Run(args)
	case "workload":
		return suite.Run(args)
	default:
		return compare.Run(name, args)
	}
}
