package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/stopsignal"
	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/base/version"
	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/apply"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

// Exit codes of a server process.
const (
	exitOK     = 0
	exitFailed = 1
)

// defaultTablesDir applies to a node without a configuration file.
const defaultTablesDir = "brolga-tables"

// Run is `brolga server`: it starts a node with the arguments of kafka-server-start, runs until a stop signal, and
// returns the exit code. Usage and configuration errors are reported as a single line on stderr.
func Run(args []string, stdout, stderr io.Writer) int {
	return RunWith(args, Options{}, stdout, stderr)
}

// Options let a caller such as the container entry point customize the server. Zero fields have defaults.
type Options struct {
	// Listen opens a listener. It defaults to server.Listen.
	Listen func(address string) (net.Listener, error)
	// Started is called whenever the node is ready for clients.
	Started func()
	// Signals may contain a signal that arrived before the server started.
	Signals chan os.Signal
	// Levels maps loggers to their levels: TRACE, DEBUG, INFO, WARN, ERROR or FATAL. "root" sets the default.
	Levels map[string]string
	// AutoFormatted and SecretUsers are passed to node.Options.
	AutoFormatted bool
	SecretUsers   []string

	file *apply.File // applied at startup; may be nil
}

// RunWith is Run with Options.
func RunWith(args []string, opts Options, stdout, stderr io.Writer) int {
	if len(args) > 0 && (args[0] == "--help" || args[0] == "-h") {
		env := process.EnvWithOutput(stdout, stderr)
		return native.Run(env, ServerCommand(env), args[:1])
	}
	if slices.Contains(args, ephemeralFlag) {
		return runEphemeral(args, opts, stdout, stderr)
	}

	cfg, file, err := loadWithFile(args)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return exitFailed
	}
	opts.file = file

	if opts.Signals == nil {
		opts.Signals = make(chan os.Signal, 2)
	}
	stopsignal.Notify(opts.Signals)
	defer signal.Stop(opts.Signals)

	state := logdir.FindStateDir(os.Getenv)
	return serve(cfg, opts, stdout, stderr, func(nodeOpts node.Options) error {
		nodeOpts.WasFormatted = slices.ContainsFunc(cfg.LogDirs(), state.Remembers)
		// A node that formats itself is remembered only on request, as in the packaged service. Elsewhere, deleting its directory is
		// the usual way to start over.
		if os.Getenv(logdir.StateDirVariable) != "" {
			nodeOpts.Remember = state.Remember
		}
		return runOnce(cfg, nodeOpts, opts, func(*instance) {})
	})
}

// serve prepares the process, calls run until no restart is required, and returns the exit code.
func serve(cfg *config.Static, opts Options, logTo, stderr io.Writer, run func(node.Options) error) int {
	log := logging.New(logTo, logging.Options{JSON: cfg.String("log.format") == "json", Levels: opts.Levels})
	defer logging.Flush(log)
	slog.SetDefault(log)
	log.Info("Starting " + version.Banner())
	host.LimitMemory()

	nodeOpts := node.Options{
		Log:           log,
		Listen:        opts.Listen,
		ClusterID:     strings.TrimSpace(os.Getenv("CLUSTER_ID")),
		AutoFormatted: opts.AutoFormatted,
		SecretUsers:   opts.SecretUsers,
	}
	nodeOpts.Space = diskspace.FromEnv(os.Getenv, func(message string) { log.Warn(message) })

	stopFaults, err := enableFaults(os.Getenv(faultsVariable), &nodeOpts)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return exitFailed
	}
	defer stopFaults()

	profiler, err := startProfiler(cfg.String(profilerKey), log)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return exitFailed
	}
	if profiler != nil {
		defer profiler.Close()
	}

	for {
		err := run(nodeOpts)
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

// runOnce runs a node until a signal arrives, the node fails or has to restart, or the file cannot be applied. ready is called once the
// node has started, before the file is applied.
func runOnce(cfg *config.Static, nodeOpts node.Options, opts Options, ready func(*instance)) error {
	log := nodeOpts.Log
	var seeding atomic.Bool
	seeding.Store(opts.file != nil)
	nodeOpts.Seeding = seeding.Load

	progress := make(chan struct{}, 1)
	nodeOpts.OnProgress = func() { sched.Notify(progress) }
	// Another signal cuts short a shutdown that a signal began, but not one that follows a failure.
	afterFailure := shutdown{stallTimeout: stallTimeout, progress: progress}
	afterSignal := afterFailure
	afterSignal.signals = opts.Signals

	inst, err := startUntil(cfg, nodeOpts, opts.Signals, afterSignal)
	if err != nil {
		return err
	}
	ready(inst)

	seedFailed, stopSeeding := inst.startSeeding(opts.file, func() {
		seeding.Store(false)
		if opts.Started != nil {
			opts.Started()
		}
	})
	shutDown := func() error {
		stopSeeding()
		return inst.Close()
	}

	select {
	case err = <-seedFailed:
	case got := <-opts.Signals:
		logSignal(log, got)
		return afterSignal.await(shutDown)
	case err = <-inst.Failed():
		if node.Restarts(err) {
			log.Info("Restarting", "reason", err)
			break
		}
		log.Error("Shutting down after a fatal error", "err", err)
	}

	closeErr := afterFailure.await(shutDown)
	switch {
	case node.Restarts(err) && errors.Is(closeErr, errUnclean):
		return fmt.Errorf("Failed to restart the node (%v): its disk is not responding. Start the node again when the disk has "+
			"recovered", err)
	case closeErr != nil && !errors.Is(err, node.ErrRestart):
		log.Warn("Failed to shut down cleanly", "err", closeErr)
	}
	return err
}

// startUntil starts a node. A signal cancels the start, and startUntil then waits for the node to close. The error is
// context.Canceled if it closed cleanly.
func startUntil(cfg *config.Static, opts node.Options, signals <-chan os.Signal, stop shutdown) (*instance, error) {
	type start struct {
		n   *instance
		err error
	}

	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	started := make(chan start, 1)
	go func() {
		n, err := startInstance(ctx, cfg, opts)
		started <- start{n, err}
	}()

	select {
	case result := <-started:
		return result.n, result.err
	case got := <-signals:
		logSignal(opts.Log, got)
		cancel()
	}

	err := stop.await(func() error {
		result := <-started
		switch {
		case node.Restarts(result.err):
			return nil // the signal overrides the restart
		case result.err != nil:
			return result.err
		}
		return result.n.Close()
	})
	return nil, cmp.Or(err, context.Canceled)
}

func logSignal(log *slog.Logger, s os.Signal) {
	log.Info("Terminating process due to signal "+signalName(s), logging.LoggerKey, "org.apache.kafka.common.utils.LoggingSignalHandler")
}

// usage is printed after an invalid command line.
const usage = "USAGE: brolga server [server.properties] [--override property=value]*"

// Load returns the validated configuration for the arguments `[server.properties] [--override key=value]…`. Without a
// file the node is standalone. It also applies the process's memory limit, on which some defaults depend.
func Load(args []string) (*config.Static, error) {
	file, overrides, err := parseArgs(args)
	if err != nil {
		return nil, err
	}

	// A file replaces the standalone defaults instead of adding to them.
	props := config.Standalone()
	props[services.RegistryKey] = services.Registry().DefaultListener
	props[services.ProxyKey] = services.Proxy().DefaultListener
	if file != "" {
		if props, err = host.ReadProperties(file); err != nil {
			return nil, err
		}
	}

	sources := config.Sources{Env: os.LookupEnv, File: textfile.Read}
	cfg, err := config.LoadFrom(props, overrides, sources)
	if err != nil {
		return nil, err
	}

	// The default is left out if it would split the tables of a cluster, or overlaps a directory that the user has chosen.
	if dir, err := filepath.Abs(defaultTablesDir); err == nil && file == "" && cfg.IsStandalone() {
		props[services.TablesURLKey] = "file://" + dir
		if withTables, err := config.LoadFrom(props, overrides, sources); err == nil {
			cfg = withTables
		}
	}
	return ForMachine(cfg), nil
}

// ForMachine applies the process's memory limit, and returns cfg with the defaults that suit that limit and the process's cores.
func ForMachine(cfg *config.Static) *config.Static {
	host.LimitMemory()
	return cfg.ForMachine(runtime.GOMAXPROCS(0), fair.HeapTarget())
}

// parseArgs splits the arguments of kafka-server-start into the properties file, which may be "", and the key=value overrides.
func parseArgs(args []string) (file string, overrides []string, err error) {
	for i := 0; i < len(args); i++ {
		arg := args[i]
		value, inline := strings.CutPrefix(arg, "--override=")
		switch {
		case inline:
			overrides = append(overrides, value)
		case arg == "--override":
			if i++; i == len(args) {
				return "", nil, errors.New("Option override requires an argument\n" + usage)
			}
			overrides = append(overrides, args[i])
		case strings.HasPrefix(arg, "-") || file != "":
			return "", nil, fmt.Errorf("Found non argument parameter: %s\n%s", arg, usage)
		default:
			file = arg
		}
	}
	return file, overrides, nil
}

func signalName(s os.Signal) string { return unix.SignalName(s.(syscall.Signal)) }
