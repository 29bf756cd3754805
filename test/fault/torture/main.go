package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
)

// Exit codes.
const (
	passed = iota
	failed
	harnessError
	inconclusive
)

// roundEnvVar is the environment variable that makes a child process run a single round. Its value is the round's
// directory.
const roundEnvVar = "BROLGA_TORTURE_ROUND"

func main() {
	o, err := parse(os.Args[1:])
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "torture:", err)
		os.Exit(harnessError)
	}
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	if os.Getenv(roundEnvVar) == "" {
		os.Exit(rounds(ctx, o))
	}
	if cluster.InWorld() {
		if err := cluster.SetUpNamespace(); err != nil {
			fmt.Fprintln(os.Stderr, "torture:", err)
			os.Exit(harnessError)
		}
	}
	os.Exit(runRound(ctx, o))
}
