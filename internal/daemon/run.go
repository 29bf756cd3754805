package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/logging"
	"github.com/brolga-io/brolga/internal/node"
)

// Exit codes of a server process.
const (
	exitOK     = 0
	exitFailed = 1
)

// Run is `brolga server`: it starts a node with the arguments of kafka-server-start, runs
// until SIGTERM or SIGINT, and returns the exit code. Mistakes of the user are reported in one
// sentence on stderr.
func Run(args []string, stdout, stderr io.Writer) int {
	return RunWith(args, Options{}, stdout, stderr)
}

// Options let a caller such as the container entry point customise the server. Zero fields have defaults.
type Options struct {
	// Listen opens a listener's address. nil is the default, server.Listen.
	Listen func(address string) (net.Listener, error)
	// Started is called whenever the node is ready for clients.
	Started func()
	// Signals may contain a signal that arrived before the server started.
	Signals chan os.Signal
	// Levels maps loggers to their levels: TRACE, DEBUG, INFO, WARN, ERROR or FATAL. "root" is for
	// all others.
	Levels map[string]string
}

// RunWith is Run with Options.
func RunWith(args []string, s Options, stdout, stderr io.Writer) int {
	if len(args) > 0 && (args[0] == "--help" || args[0] == "-h") {
		fmt.Fprint(stdout, help)
		return 0
	}
	cfg, err := Load(args)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return exitFailed
	}
	log := logging.New(stdout, logging.Options{JSON: cfg.String("log.format") == "json", Levels: s.Levels})
	defer logging.Flush(log)
	slog.SetDefault(log)
	limitMemory()
	if s.Signals == nil {
		s.Signals = make(chan os.Signal, 2)
	}
	signal.Notify(s.Signals, syscall.SIGTERM, syscall.SIGINT)
	defer signal.Stop(s.Signals)
	o := node.Options{Log: log, Listen: s.Listen, ClusterID: strings.TrimSpace(os.Getenv("CLUSTER_ID"))}
	behave, err := misbehave(os.Getenv(faultsVariable), &o)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return exitFailed
	}
	defer behave()
	for {
		err := runOnce(cfg, o, s)
		switch {
		case err == nil, errors.Is(err, context.Canceled):
			return exitOK
		case node.Restarts(err):
			continue
		}
		fmt.Fprintln(stderr, err)
		return exitFailed
	}
}

// runOnce runs a node until a signal arrives or the node fails.
func runOnce(cfg *config.Static, o node.Options, s Options) error {
	log := o.Log
	n, err := startUntil(cfg, o, s.Signals)
	if err != nil {
		return err
	}
	if s.Started != nil {
		s.Started()
	}
	select {
	case got := <-s.Signals:
		log.Info(fmt.Sprintf("Terminating process due to signal %s", signalName(got)), logging.LoggerKey,
			"org.apache.kafka.common.utils.LoggingSignalHandler")
		_, err = closeWithin(stopLimit, log, n.Close)
		return err
	case err = <-n.Failed():
		if node.Restarts(err) {
			log.Info("Restarting", "reason", err)
			break
		}
		log.Error("Stopping: the node cannot go on", "err", err)
	}
	ended, closeErr := closeWithin(failedLimit, log, n.Close)
	switch {
	case node.Restarts(err) && !ended:
		return fmt.Errorf("The node had to start again (%v), and its disk does not answer: start it when the disk is back", err)
	case closeErr != nil && !errors.Is(err, node.ErrRestart):
		log.Warn("Not everything could be closed in order", "err", closeErr)
	}
	return err
}

// startUntil starts a node. A signal cancels a start that waits for other nodes, and stays in
// the channel. If a disk blocks the start, it is abandoned.
func startUntil(cfg *config.Static, o node.Options, signals chan os.Signal) (*instance, error) {
	type start struct {
		n   *instance
		err error
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	started := make(chan start, 1)
	go func() {
		n, err := startInstance(ctx, cfg, o)
		started <- start{n, err}
	}()
	select {
	case s := <-started:
		return s.n, s.err
	case s := <-signals:
		signals <- s // the channel has room for it
		cancel()
	}
	late := time.NewTimer(stopLimit)
	defer late.Stop()
	select {
	case s := <-started:
		return s.n, s.err
	case <-late.C:
		return nil, context.Canceled
	}
}

// help is the output of brolga server --help.
const help = `Starts a broker. Without a file it stands alone: it listens on localhost:9092, has its web
console on http://localhost:8080, and keeps its data in ./brolga-data. With a file it is what
the file says, as Kafka's kafka-server-start reads it.

` + usage + `

  --override property=value   a property instead of that of the file; may be repeated

  brolga server --override log.dirs=/tmp/data --override listeners=PLAINTEXT://:19092

brolga config shows every property with its value; brolga doctor says what clients will be told.
Ctrl-C or SIGTERM ends it in order.
`

// usage is printed after an invalid command line.
const usage = "USAGE: brolga server [server.properties] [--override property=value]*"

// Load returns the validated configuration for the arguments `[server.properties] [--override key=value]…`. Without a
// file the node is standalone.
func Load(args []string) (*config.Static, error) {
	var file string
	var overrides []string
	for i := 0; i < len(args); i++ {
		arg := args[i]
		value, inline := strings.CutPrefix(arg, "--override=")
		switch {
		case inline:
			overrides = append(overrides, value)
		case arg == "--override":
			if i++; i == len(args) {
				return nil, errors.New("Option override requires an argument\n" + usage)
			}
			overrides = append(overrides, args[i])
		case strings.HasPrefix(arg, "-") || file != "":
			return nil, fmt.Errorf("Found non argument parameter: %s\n%s", arg, usage)
		default:
			file = arg
		}
	}
	props := config.Standalone()
	if file != "" {
		var err error
		if props, err = readProperties(file); err != nil {
			return nil, err
		}
	}
	return config.LoadFrom(props, overrides, config.Sources{Env: os.LookupEnv, File: os.ReadFile})
}

func readProperties(file string) (config.Properties, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, fmt.Errorf("Cannot read the configuration: %w", err)
	}
	defer f.Close()
	props, err := config.Parse(f)
	if err != nil {
		return nil, fmt.Errorf("Cannot read the configuration %s: %w", file, err)
	}
	return props, nil
}

func signalName(s os.Signal) string {
	if s == syscall.SIGINT {
		return "SIGINT"
	}
	return "SIGTERM"
}
