package kubernetes

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/launch/container"
	"github.com/brolga-io/brolga/internal/logging"
	"github.com/brolga-io/brolga/internal/sched"
)

// Host provides the commands with their process environment and the server.
type Host struct {
	Stdout, Stderr io.Writer
	Environ        []string // name=value
	// Server is `brolga server`; it returns the exit code.
	Server func(args []string, o container.Options, stdout, stderr io.Writer) int
}

const usage = `USAGE: brolga kubernetes COMMAND [options]

The pods of the Helm chart run these commands. Add --help to list a command's options.

  run           start the node of a StatefulSet's pod
  provision     create the initial topics and users
  check-scale   exit with 1 if a scale-down would remove replicas or voters`

// command is a subcommand with its options.
type command interface {
	declare(*flag.FlagSet)
	// run returns when its work is done or ctx is canceled by a signal.
	run(ctx context.Context) error
}

// errServerFailed means that the server has exited with an error, which it has already printed.
var errServerFailed = errors.New("the server failed")

// Run is `brolga kubernetes`; it returns the exit code.
func Run(args []string, h Host) int {
	env := container.ParseEnviron(h.Environ)
	log := logging.New(h.Stdout, logging.Options{JSON: env["KAFKA_LOG_FORMAT"] == "json"}).With(logging.LoggerKey, "brolga.kubernetes")
	// The kernel discards signals that PID 1 does not handle. The buffer keeps one for a server that has not started yet.
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	defer signal.Stop(signals)
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()

	commands := map[string]command{
		"run":         &pod{host: h, env: env, log: log, signals: signals, runDir: runDir, dataDir: dataDir, accountDir: accountDir},
		"provision":   &provisioner{log: log},
		"check-scale": &scaleCheck{log: log},
	}
	if len(args) == 0 || commands[args[0]] == nil {
		fmt.Fprintln(h.Stderr, usage)
		return 1
	}
	c, flags := commands[args[0]], flag.NewFlagSet("brolga kubernetes "+args[0], flag.ContinueOnError)
	flags.SetOutput(h.Stderr)
	c.declare(flags)
	switch err := flags.Parse(args[1:]); {
	case errors.Is(err, flag.ErrHelp):
		return 0
	case err != nil:
		return 1
	case flags.NArg() > 0:
		fmt.Fprintln(h.Stderr, "Unexpected argument:", flags.Arg(0))
		return 1
	}
	done := make(chan error, 1)
	go func() { done <- c.run(ctx) }()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		// Only a node has to shut down. The other commands can be repeated, and may be waiting for a broker that hangs.
		if err = ctx.Err(); args[0] == "run" {
			err = <-done
		}
	}
	switch {
	case err == nil:
		return 0
	case errors.Is(err, errServerFailed):
	case ctx.Err() != nil:
		return 128 + int((<-signals).(syscall.Signal))
	default:
		fmt.Fprintln(h.Stderr, err)
	}
	return 1
}

const (
	// retryPause is the delay between attempts, and attemptTimeout limits each of them.
	retryPause     = time.Second
	attemptTimeout = 15 * time.Second
	// retryLogInterval is the interval between log messages about a failing attempt.
	retryLogInterval = 15 * time.Second
)

// permanentError is an error that retry does not retry.
type permanentError struct{ error }

func (e permanentError) Unwrap() error { return e.error }

// retry calls attempt until it succeeds, it returns a permanentError or ctx ends. It returns the last attempt's error.
func retry(ctx context.Context, log *slog.Logger, waitingFor string, attempt func(context.Context) error) error {
	for logged := (time.Time{}); ; {
		limited, cancel := context.WithTimeout(ctx, attemptTimeout)
		err := attempt(limited)
		cancel()
		if err == nil || errors.As(err, new(permanentError)) {
			return err
		}
		if time.Since(logged) >= retryLogInterval {
			log.Info("Waiting for "+waitingFor, "reason", err)
			logged = time.Now()
		}
		if sched.Sleep(ctx, retryPause) != nil {
			return err
		}
	}
}
