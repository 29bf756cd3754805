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
)

func main() {
	if err := soak(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "soak:", err)
		os.Exit(1)
	}
}

// soak runs the workload and prints the report. It keeps the data if the run fails.
func soak(args []string) error {
	flags := flag.NewFlagSet("soak", flag.ContinueOnError)
	binary := flags.String("brolga", "bin/brolga", "path to the brolga binary, which is copied before the run")
	hours := flags.Float64("hours", 1, "duration of the workload, in hours")
	parent := flags.String("dir", os.TempDir(), "parent directory for broker data")
	report := flags.String("report", "", "also write the report to this file")
	if err := flags.Parse(args); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(*parent, "brolga-soak")
	if err != nil {
		return err
	}
	// Each node runs in a directory of its own, where a relative path would be wrong.
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	// Copy the binary so that a rebuild during the run does not affect restarted nodes.
	copied := filepath.Join(dir, "brolga")
	if err := copyBinary(*binary, copied); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	duration := time.Duration(*hours * float64(time.Hour))
	fmt.Printf("running a soak test for %v in %s\n", duration, dir)
	r, err := execute(ctx, copied, dir, duration)
	if err != nil {
		return fmt.Errorf("%w (see %s)", err, dir)
	}
	text, ok := r.report(duration)
	fmt.Print(text)
	if *report != "" {
		if err := os.WriteFile(*report, []byte(text), 0o644); err != nil {
			return err
		}
	}
	if !ok {
		return fmt.Errorf("soak test failed (see %s)", dir)
	}
	return os.RemoveAll(dir)
}

func copyBinary(from, to string) error {
	b, err := os.ReadFile(from)
	if err != nil {
		return fmt.Errorf("%w (run make build)", err)
	}
	return os.WriteFile(to, b, 0o755)
}
