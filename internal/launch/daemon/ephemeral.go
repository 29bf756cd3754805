package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/fault"
	"github.com/brolga-io/brolga/internal/logging"
	"github.com/brolga-io/brolga/internal/version"
)

const (
	ephemeralFlag = "--ephemeral"
	verboseFlag   = "--verbose"
	// parentPollInterval is the time between checks for the parent's exit.
	parentPollInterval = 100 * time.Millisecond
)

// addresses is the JSON line that an ephemeral server prints when it is ready. docs/use/embedded.md documents the
// fields, which test fixtures depend on.
type addresses struct {
	BootstrapServers  string            `json:"bootstrapServers"`
	Listeners         map[string]string `json:"listeners"`
	SchemaRegistryURL string            `json:"schemaRegistryUrl,omitempty"`
	ConsoleURL        string            `json:"consoleUrl,omitempty"`
	MetricsURL        string            `json:"metricsUrl,omitempty"`
	ClusterID         string            `json:"clusterId"`
	DataDir           string            `json:"dataDir"`
	PID               int               `json:"pid"`
	Version           string            `json:"version"`
}

// runEphemeral is `brolga server --ephemeral`: a standalone node on free ports and in a temporary directory, which
// lives no longer than its parent process. Only the addresses and the replies to commands are written to stdout;
// the log goes to stderr.
func runEphemeral(args []string, s Options, stdout, stderr io.Writer) int {
	parent := os.Getppid()
	if wasAdopted(parent) {
		fmt.Fprintln(stderr, "Not starting an ephemeral server because its parent process has already exited")
		return exitFailed
	}
	// The parent's exit closes its pipes, and the next log line must not terminate this process before it has cleaned up.
	signal.Ignore(syscall.SIGPIPE)
	s.ephemeral = true
	s.Signals = make(chan os.Signal, 2)
	signal.Notify(s.Signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	defer signal.Stop(s.Signals)
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	defer cancel()
	stop := func() {
		cancel()
		select {
		case s.Signals <- syscall.SIGTERM:
		default:
		}
	}
	defer watchParent(parent, stop)()

	dir, remove, err := temporaryDir()
	if err != nil {
		fmt.Fprintln(stderr, "Failed to create a temporary directory (set TMPDIR to choose its location):", err)
		return exitFailed
	}
	defer remove()
	if !slices.Contains(args, verboseFlag) {
		s.Levels = map[string]string{logging.Root: "WARN"}
	}
	setup, err := loadEphemeralSetup(args, dir)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return exitFailed
	}
	if setup.control {
		s.faults = &fault.Injector{}
	}
	var seedErr error
	announced := false
	code := serve(setup.cfg, s, stderr, stderr, func(n *instance) {
		if announced {
			return
		}
		announced = true
		if seedErr = n.seed(ctx, setup.plan); seedErr != nil {
			stop()
			return
		}
		if err := json.NewEncoder(stdout).Encode(n.addresses()); err != nil {
			n.log.Error("Shutting down: failed to print the addresses", "err", err)
			stop()
		}
		if setup.control {
			go func() {
				defer stop()
				if err := s.faults.Serve(os.Stdin, stdout); err != nil {
					n.log.Error("Shutting down: failed to read or answer a command", "err", err)
				}
			}()
		}
	})
	if seedErr != nil {
		fmt.Fprintln(stderr, "Failed to set up the broker:", seedErr)
		return exitFailed
	}
	return code
}

// loadEphemeral returns the configuration of an ephemeral server. A properties file and overrides take precedence over
// its defaults, but may not move the data out of dir.
func loadEphemeral(args []string, dir string) (*config.Static, error) {
	file, overrides, err := parseArgs(slices.DeleteFunc(slices.Clone(args), func(arg string) bool {
		return arg == ephemeralFlag || arg == verboseFlag
	}))
	if err != nil {
		return nil, err
	}
	const anyPort = "127.0.0.1:0"
	props := config.ForTests()
	maps.Copy(props, config.Properties{
		"log.dirs": dir, "listeners": "PLAINTEXT://" + anyPort,
		registryKey: "http://" + anyPort, consoleKey: "http://" + anyPort, "metrics.listener": "http://" + anyPort,
	})
	if file != "" {
		own, err := readProperties(file)
		if err != nil {
			return nil, err
		}
		maps.Copy(props, own)
	}
	cfg, err := config.LoadFrom(props, overrides, config.Sources{Env: os.LookupEnv, File: os.ReadFile})
	switch {
	case err != nil:
		return nil, err
	case !slices.Equal(cfg.LogDirs(), []string{dir}) || cfg.MetadataLogDir() != dir || cfg.IsSet("log.dir"):
		return nil, errors.New("An ephemeral server stores its data in a temporary directory and deletes it on exit. Remove log.dirs, " +
			"log.dir and metadata.log.dir from the configuration, or run without " + ephemeralFlag + " to keep the data")
	case !cfg.IsStandalone():
		return nil, errors.New("An ephemeral server cannot be part of a cluster. Remove controller.quorum.voters and " +
			"controller.quorum.bootstrap.servers from the configuration")
	}
	return cfg, nil
}

// addresses returns the addresses of a running broker.
func (n *instance) addresses() addresses {
	a := addresses{
		Listeners: map[string]string{}, SchemaRegistryURL: n.registryURL, ConsoleURL: n.consoleURL, MetricsURL: n.MetricsURL(),
		ClusterID: n.ClusterID(), DataDir: n.cfg.LogDirs()[0], PID: os.Getpid(), Version: version.Current().Version,
	}
	for _, e := range n.Image().Broker(n.cfg.NodeID()).Endpoints {
		a.Listeners[e.Name] = net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port)))
	}
	a.BootstrapServers = a.Listeners[n.cfg.AdvertisedListeners()[0].Name]
	return a
}

// watchParent calls exited once the process has a different parent, until the returned function is called. It polls
// because PR_SET_PDEATHSIG exists only on Linux, and because that signal is also sent when the thread that started this
// process exits, which is routine in test runners with thread pools.
func watchParent(parent int, exited func()) (cancel func()) {
	done := make(chan struct{})
	go func() {
		tick := time.NewTicker(parentPollInterval)
		defer tick.Stop()
		for os.Getppid() == parent {
			select {
			case <-tick.C:
			case <-done:
				return
			}
		}
		exited()
	}()
	return func() { close(done) }
}

// wasAdopted reports whether the original parent exited before this process could look at it. A process inherits its
// parent's session unless it leads a new one, so a parent in another session is init or a subreaper. The process ID
// alone is no evidence, because a test runner in a container may be process 1.
func wasAdopted(parent int) bool {
	own, err := unix.Getsid(0)
	if err != nil || own == os.Getpid() || parent == 0 {
		return false
	}
	theirs, err := unix.Getsid(parent)
	return err == nil && theirs != own
}

// temporaryDir creates a directory and returns a function that removes it. In case this process is killed, a shell in
// its own session waits for the end of a pipe and then removes the directory. Without a shell, only the function does.
func temporaryDir() (dir string, remove func(), err error) {
	if dir, err = os.MkdirTemp("", "brolga-ephemeral-"); err != nil {
		return "", nil, err
	}
	cleaner := exec.Command("/bin/sh", "-c", `read -r line; rm -rf -- "$0"`, dir)
	cleaner.Env, cleaner.SysProcAttr = []string{"PATH=/usr/bin:/bin:" + os.Getenv("PATH")}, &syscall.SysProcAttr{Setsid: true}
	alive, err := cleaner.StdinPipe()
	started := err == nil && cleaner.Start() == nil
	return dir, func() {
		_ = os.RemoveAll(dir) // the shell tries again
		if started {
			alive.Close()
			_ = cleaner.Wait()
		}
	}, nil
}
