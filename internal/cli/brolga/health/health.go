package health

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/config/kafkaui"
)

// Command returns `brolga health`, which requests /readyz from a node's metrics.listener. It exits with 0 if the node is
// ready for clients, and otherwise prints the reason to stderr and exits with 1. Containers use it as their health
// check, so the default address comes from KAFKA_METRICS_LISTENER.
//
// With --watch, it keeps polling for the given duration, provided that the previous health check also succeeded.
// Starting a process in a container is far more expensive than an HTTP request. This lets a container engine with a
// two-second interval detect changes promptly while starting only about one process per minute on a healthy node.
func Command(env *process.Env) *cobra.Command {
	var watch time.Duration
	cmd := native.New(env, native.Spec{
		Use: "health [URL]", Short: "Exit with 0 if the local node is ready for clients",
		Long: `Asks a node's metrics listener whether the node is ready for clients, and prints the reason if it is not. The
default URL is $KAFKA_METRICS_LISTENER or http://localhost:9404. Profiles do not apply. To check a whole cluster, use brolga doctor.
Without a URL, it also succeeds in a container that only holds the tools.`,
		Example: `brolga health
brolga health http://broker-2:9404`,
		Args: cobra.MaximumNArgs(1),
		Run: func(c *native.Call, args []string) error {
			if c.Cmd.Flags().Changed("watch") && watch <= 0 {
				return native.Usagef("--watch must be positive")
			}

			err := checkHealth(c.Env, args, watch)
			result := map[string]any{"ready": err == nil}
			if err != nil {
				result["reason"] = err.Error()
			}
			return cmp.Or(err, c.Result(result))
		},
	})
	cmd.Flags().DurationVar(&watch, "watch", 0, "if the previous check succeeded too, keep checking for this long, such as 1m")
	return cmd
}

// checkHealth returns nil if the node is ready. Without a URL, it also accepts a container that runs only another service, or that
// only holds the tools.
func checkHealth(env *process.Env, args []string, watch time.Duration) error {
	address := "http://localhost:9404"
	if a := env.Getenv("KAFKA_METRICS_LISTENER"); a != "" && a != config.AutoMetricsListener {
		address = a
	}
	if len(args) == 1 {
		address = args[0]
	}

	console, _ := kafkaui.Load(os.Environ()) // with an unreadable file, no console is running
	ownContainer := len(args) == 0 && env.ContainerConfig != nil

	probe := func() error {
		const timeout = 5 * time.Second
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		err := checkReady(ctx, dialAddress(address))

		noNode := len(args) == 0 && (errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, errNoProbe))
		if noNode && checkReady(ctx, dialAddress(console.Listener())) == nil {
			return nil // the container runs only the console
		}
		if noNode && env.Getenv("SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS") != "" {
			err = checkReady(ctx, serviceAddress(env, "SCHEMA_REGISTRY_", "8081"))
		}
		if noNode && err != nil && env.Getenv("KAFKA_REST_BOOTSTRAP_SERVERS") != "" {
			return checkReady(ctx, serviceAddress(env, "KAFKA_REST_", "8082"))
		}
		return err
	}

	check := func() error {
		err := probe()
		if err != nil && ownContainer && holdsOnlyTools("/proc", startMarker) {
			return nil
		}
		return err
	}

	err := check()
	if watch > 0 {
		err = watchHealth(err, watch, check)
	}
	return err
}

// watchHealth repeats check for the watch duration or until it fails, provided that the previous health check also
// succeeded.
func watchHealth(err error, watch time.Duration, check func() error) error {
	// The file names the run of the container in which the previous check succeeded, so that it does not count after a restart.
	stateFile := filepath.Join(os.TempDir(), "brolga-was-healthy")
	thisRun := containerStart()
	if healthyRun, _ := os.ReadFile(stateFile); err == nil && string(healthyRun) == thisRun {
		const limit = 5 * time.Second
		pause := min(limit, watch/4)
		for end := time.Now().Add(watch); err == nil && time.Now().Before(end); err = check() {
			time.Sleep(pause)
		}
	}

	// If the file cannot be written, every health check is a single request.
	if err == nil {
		_ = os.WriteFile(stateFile, []byte(thisRun), 0o600)
	} else {
		_ = os.Remove(stateFile)
	}
	return err
}

// containerStart returns a string that identifies the current run of a container, based on the start time of PID 1.
func containerStart() string {
	stat, _ := os.ReadFile("/proc/1/stat")
	_, fields, _ := strings.Cut(string(stat), ") ")
	const started = 22 - 3 // see proc_pid_stat(5); fields are counted from the one after the name
	if f := strings.Fields(fields); len(f) > started {
		return "since " + f[started]
	}
	return "since ever"
}

// dialAddress replaces the wildcard address 0.0.0.0 with localhost.
func dialAddress(address string) string {
	return strings.Replace(address, "//0.0.0.0:", "//localhost:", 1)
}

// serviceAddress returns the address of a container that runs only the schema registry or the HTTP proxy, which also serve /readyz.
// prefix is that of the container's variables.
func serviceAddress(env *process.Env, prefix, defaultPort string) string {
	if first, _, _ := strings.Cut(env.Getenv(prefix+"LISTENERS"), ","); first != "" {
		return dialAddress(strings.TrimSpace(first))
	}
	if port := env.Getenv(prefix + "PORT"); port != "" && !strings.Contains(port, ":") {
		return "http://localhost:" + port
	}
	return "http://localhost:" + defaultPort
}

// healthClient skips certificate verification. A node's certificate rarely covers localhost, and the request contains
// nothing sensitive.
//
//nolint:gosec // see above
var healthClient = web.NewClient(&http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}, 0, web.FollowReads)

// errNoProbe is the result for the metrics listener of a standalone service.
var errNoProbe = errors.New("it has no /readyz")

// checkReady requests /readyz, and returns nil if the status is 200.
func checkReady(ctx context.Context, address string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(address, "/")+"/readyz", nil)
	if err != nil {
		return fmt.Errorf("Invalid address %s: expected http://host:port", address)
	}

	resp, err := healthClient.Do(req)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return fmt.Errorf("The node is unreachable at %s (%w). Check that it is running and that this is its metrics.listener",
			address, syscall.ECONNREFUSED)
	}
	if err != nil {
		return fmt.Errorf("The node is unreachable: %w", err)
	}
	defer resp.Body.Close()

	if resp.StatusCode == http.StatusNotFound {
		return fmt.Errorf("The server at %s is not a node: %w", address, errNoProbe)
	}

	const limit = 1 << 10
	body, _ := io.ReadAll(io.LimitReader(resp.Body, limit)) // a partial body is still useful
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("The node is not ready: %s", strings.TrimSpace(string(body)))
	}
	return nil
}
