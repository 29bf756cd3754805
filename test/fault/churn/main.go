package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

func main() {
	if err := churn(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "churn:", err)
		os.Exit(1)
	}
}

// churn runs one round and prints its results. It keeps the data if the round fails.
func churn(args []string) error {
	flags := flag.NewFlagSet("churn", flag.ContinueOnError)
	binary := flags.String("brolga", "bin/brolga", "path to the brolga binary")
	minutes := flags.Float64("minutes", 2, "duration of membership churn, in minutes")
	parent := flags.String("dir", os.TempDir(), "parent directory for broker data")
	r := &round{}
	flags.IntVar(&r.members, "members", 500, "number of group members")
	flags.IntVar(&r.changes, "changes", 200, "membership changes per minute")
	flags.Uint64Var(&r.seed, "seed", 1, "random seed that selects the departing members")
	if err := flags.Parse(args); err != nil {
		return err
	}
	r.length = time.Duration(*minutes * float64(time.Minute))
	dir, err := os.MkdirTemp(*parent, "brolga-churn")
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var ports proctest.Ports
	defer ports.Release()
	if err := ports.Assign(&r.addr); err != nil {
		return err
	}
	cmd := proctest.Standalone(*binary, filepath.Join(dir, "data"), "listeners=PLAINTEXT://"+r.addr)
	broker, err := proctest.StartLogged(cmd, filepath.Join(dir, "log"))
	if err != nil {
		return fmt.Errorf("%w (run make build)", err)
	}
	defer broker.Kill()
	if err := broker.AwaitBroker(ctx, r.addr); err != nil {
		return fmt.Errorf("the broker did not start: %w (see %s)", err, dir)
	}
	err = r.run(ctx)
	broker.Kill()
	cpu := broker.ExitState().UserTime() + broker.ExitState().SystemTime()
	fmt.Printf("%d members, %d changes in %v, including %d crashes; %d records consumed, %d commits\n",
		r.members, r.changed, r.length, r.crashed, r.ledger.read.Load(), r.ledger.commits.Load())
	fmt.Printf("stable %.1f s after the last change (limit %v); the broker used %.1f CPU s in %v\n",
		r.settled.Seconds(), 2*sessionTimeout, cpu.Seconds(), time.Since(r.started).Round(time.Second))
	if err != nil {
		return fmt.Errorf("%w (see %s)", err, dir)
	}
	fmt.Println("PASSED")
	return os.RemoveAll(dir)
}
