package daemon

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/stopsignal"
	"github.com/brolga-io/brolga/internal/base/version"
	"github.com/brolga-io/brolga/internal/broker/api/fault"
	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/launch/services"
)

const (
	ephemeralFlag = "--ephemeral"
	verboseFlag   = "--verbose"
	// parentPollInterval is the time between checks for the parent's exit.
	parentPollInterval = 100 * time.Millisecond
)

// addresses is the JSON line that an ephemeral server prints when it is ready. docs/reference/test-brokers.md documents
// the fields, which test fixtures depend on.
type addresses struct {
	BootstrapServers  string            `json:"bootstrapServers"`
	Listeners         map[string]string `json:"listeners"`
	SchemaRegistryURL string            `json:"schemaRegistryUrl,omitempty"`
	HTTPProxyURL      string            `json:"httpProxyUrl,omitempty"`
	TableCatalogURL   string            `json:"tableCatalogUrl,omitempty"`
	ConsoleURL        string            `json:"consoleUrl,omitempty"`
	MetricsURL        string            `json:"metricsUrl,omitempty"`
	ClusterID         string            `json:"clusterId"`
	DataDir           string            `json:"dataDir"`
	PID               int               `json:"pid"`
	Version           string            `json:"version"`
}

// runEphemeral is `brolga server --ephemeral`: one or more nodes on free ports and in a temporary directory, which
// live no longer than their parent process. Only the addresses and the replies to commands are written to stdout;
// the log goes to stderr.
func runEphemeral(args []string, opts Options, stdout, stderr io.Writer) int {
	parent := os.Getppid()
	if wasAdopted(parent) {
		fmt.Fprintln(stderr, "Not starting an ephemeral server because its parent process has already exited")
		return exitFailed
	}

	// The parent's exit closes its pipes, and the next log line must not terminate this process before it has cleaned up.
	signal.Ignore(syscall.SIGPIPE)
	ctx, cancel := signal.NotifyContext(context.Background(), stopsignal.All()...)
	defer cancel()
	defer watchParent(parent, cancel)() // starts watching now, and stops on return

	dir, remove, err := temporaryDir()
	if err != nil {
		fmt.Fprintln(stderr, "Failed to create a temporary directory (set TMPDIR to choose its location):", err)
		return exitFailed
	}
	defer remove()

	if !slices.Contains(args, verboseFlag) {
		opts.Levels = map[string]string{logging.Root: "WARN"}
	}
	setup, err := loadEphemeralSetup(args, dir)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return exitFailed
	}

	return serve(setup.cfg, opts, stderr, stderr, func(nodeOpts node.Options) error {
		nodeOpts.MaxReplicationFactor = setup.maxReplicas
		if setup.control {
			nodeOpts.Faults = &fault.Injector{}
		}
		return setup.run(ctx, nodeOpts, stdout)
	})
}

// printAddresses writes the addresses of running nodes. Clients get those of all nodes, and people those of the first.
func (e *ephemeralSetup) printAddresses(instances []atomic.Pointer[instance], to io.Writer) error {
	first := instances[0].Load()
	line := addresses{
		Listeners:       map[string]string{},
		HTTPProxyURL:    first.URLs[services.ProxyKey],
		ConsoleURL:      first.URLs[services.ConsoleKey],
		TableCatalogURL: first.URLs[services.CatalogKey],
		MetricsURL:      first.MetricsURL(),
		ClusterID:       first.ClusterID(),
		DataDir:         e.dir,
		PID:             os.Getpid(),
		Version:         version.Current().Version,
	}

	add := func(list, item string) string { return strings.Trim(list+","+item, ",") }
	for i := range instances {
		n := instances[i].Load()
		line.SchemaRegistryURL = add(line.SchemaRegistryURL, n.URLs[services.RegistryKey])
		for _, l := range n.Config.AdvertisedListeners() {
			line.Listeners[l.Name] = add(line.Listeners[l.Name], n.Advertised(l.Name))
		}
	}
	line.BootstrapServers = line.Listeners[first.Config.AdvertisedListeners()[0].Name]

	out := json.NewEncoder(to)
	out.SetEscapeHTML(false) // the jar does not decode such escapes
	return out.Encode(line)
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
	// The test says nothing about a session leader, or about a parent outside this PID namespace, whose ID reads as 0.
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
	cleaner.Env = []string{"PATH=/usr/bin:/bin:" + os.Getenv("PATH")}
	cleaner.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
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
