package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/stopsignal"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/launch/container"
)

// Host provides the commands with their process environment and the server.
type Host struct {
	Stdout, Stderr io.Writer
	Environ        []string // name=value
	// Server is `brolga server`; it returns the exit code.
	Server  func(args []string, o container.Options, stdout, stderr io.Writer) int
	Service container.ServiceFunc
}

// command is a subcommand with its options.
type command interface {
	declare(*cobra.Command)
	// run returns when its work is done or ctx is canceled by a signal.
	run(ctx context.Context) error
}

// errServerFailed means that the server has exited with an error, which it has already printed.
var errServerFailed = errors.New("the server failed")

// Command returns `brolga kubernetes`.
func Command(host Host) *cobra.Command {
	env := container.ParseEnviron(host.Environ)
	log := logging.New(host.Stdout, logging.Options{JSON: env["KAFKA_LOG_FORMAT"] == "json"}).With(logging.LoggerKey, "brolga.kubernetes")
	signals := make(chan os.Signal, 2) // the buffer keeps a signal for a server that has not started yet

	var commands []*cobra.Command
	add := func(example, about string, c command) {
		cmd := &cobra.Command{Use: strings.Fields(example)[0], Short: about, Example: "brolga kubernetes " + example, Args: cobra.NoArgs}
		cmd.RunE = func(*cobra.Command, []string) error { return native.Exit(runUntilSignal(c, signals, host.Stderr)) }
		c.declare(cmd)
		commands = append(commands, native.Service(process.EnvWithOutput(host.Stdout, host.Stderr), cmd))
	}

	add("run --broker --domain brolga-headless --controllers 0@brolga-0.brolga-headless:9093", "Start the node of a StatefulSet's pod",
		&pod{host: host, env: env, log: log, signals: signals, runDir: runDir, dataDir: dataDir, accountDir: accountDir})
	addService := func(kind, name, user string, port int) {
		add(kind+" --bootstrap-server brolga:9092", "Start a standalone "+name,
			&service{host: host, env: env, log: log, runDir: runDir, kind: kind, user: user, port: port})
	}
	addService(consoleService, "console", consoleUser, consolePort)
	addService(registryService, "schema registry", registryUser, registryPort)
	addService(proxyService, "HTTP proxy", "", proxyPort)
	addService(tableWriterService, "table writer", tableWriterUser, catalogPort)
	add("provision --bootstrap-server brolga:9092 --file resources.yaml", "Create the initial topics and users",
		&provisioner{log: log})
	add("check-scale --bootstrap-server brolga:9092 --brokers 3", "Exit with 1 if a scale-down would remove replicas or voters",
		&scaleCheck{log: log})
	return native.Family("kubernetes", "Run the pods and jobs of the Helm chart", commands...)
}

// runUntilSignal runs a command and returns its exit code.
func runUntilSignal(cmd command, signals chan os.Signal, stderr io.Writer) int {
	// The kernel discards signals that PID 1 does not handle.
	stopsignal.Notify(signals)
	defer signal.Stop(signals)
	ctx, stop := signal.NotifyContext(context.Background(), stopsignal.All()...)
	defer stop()

	done := make(chan error, 1)
	go func() { done <- cmd.run(ctx) }()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		// Only a server has to shut down. The other commands can be repeated, and may be waiting for a broker that hangs.
		err = ctx.Err()
		switch cmd.(type) {
		case *pod, *service:
			err = <-done
		}
	}

	switch {
	case err == nil:
		return 0
	case errors.Is(err, errServerFailed): // already printed
	case ctx.Err() != nil:
		// A process that a signal has ended conventionally exits with 128 plus the signal's number.
		return 128 + int((<-signals).(syscall.Signal))
	default:
		fmt.Fprintln(stderr, err)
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
