package ops

import (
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

	"github.com/brolga-io/brolga/internal/cli/process"
)

// healthUsage is printed for invalid arguments of `brolga health`.
const healthUsage = "USAGE: brolga health [--watch 1m] [http://host:port]"

// RunHealth runs `brolga health`. It requests /readyz from a node's metrics.listener. The exit
// code is 0 if the node is ready for clients, otherwise 1 with the reason on stderr.
// Containers use this as their health check, so the default address comes from
// KAFKA_METRICS_LISTENER, which configures the listener there.
//
// With --watch, it continues to check for that long if the previous check was successful too.
// Starting a process in a container costs far more than a request. So a container engine with
// an interval of two seconds notices changes at once, but starts only about one process a
// minute while the node is healthy.
func RunHealth(env *process.Env, args []string) int {
	var watch time.Duration
	if len(args) >= 2 && args[0] == "--watch" {
		d, err := time.ParseDuration(args[1])
		if err != nil || d <= 0 {
			fmt.Fprintln(env.Stderr, healthUsage)
			return 1
		}
		watch, args = d, args[2:]
	}
	address := "http://localhost:9404"
	if a := env.Getenv("KAFKA_METRICS_LISTENER"); a != "" {
		address = a
	}
	switch {
	case len(args) > 1 || len(args) == 1 && strings.HasPrefix(args[0], "-"):
		fmt.Fprintln(env.Stderr, healthUsage)
		return 1
	case len(args) == 1:
		address = args[0]
	}
	check := func() error {
		const patience = 5 * time.Second
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		err := checkReady(ctx, dialAddress(address))
		if len(args) == 0 && errors.Is(err, syscall.ECONNREFUSED) && checkReady(ctx, consoleAddress(env)) == nil {
			return nil // the container only runs the console
		}
		return err
	}
	err := check()
	if watch > 0 {
		err = watchHealth(err, watch, check)
	}
	if err != nil {
		fmt.Fprintln(env.Stderr, err)
		return 1
	}
	return 0
}

// watchHealth repeats the check for a while if the previous health check was successful too.
func watchHealth(err error, watch time.Duration, check func() error) error {
	last, this := filepath.Join(os.TempDir(), "brolga-was-healthy"), containerStart()
	if before, _ := os.ReadFile(last); err == nil && string(before) == this {
		const most = 5 * time.Second
		pause := min(most, watch/4)
		for end := time.Now().Add(watch); err == nil && time.Now().Before(end); err = check() {
			time.Sleep(pause)
		}
	}
	// If the file cannot be written, every health check is a single request.
	if err == nil {
		_ = os.WriteFile(last, []byte(this), 0o600)
	} else {
		_ = os.Remove(last)
	}
	return err
}

// containerStart identifies one start of a container by the time when its first process
// started.
func containerStart() string {
	stat, _ := os.ReadFile("/proc/1/stat")
	_, fields, _ := strings.Cut(string(stat), ") ")
	const started = 22 - 3 // see proc_pid_stat(5); fields are counted from the one after the name
	if f := strings.Fields(fields); len(f) > started {
		return "since " + f[started]
	}
	return "since ever"
}

// dialAddress replaces 0.0.0.0, on which a server listens, by an address to connect to.
func dialAddress(address string) string {
	return strings.Replace(address, "//0.0.0.0:", "//localhost:", 1)
}

// consoleAddress is the address of the container's console, which serves /readyz too.
func consoleAddress(env *process.Env) string {
	if a := env.Getenv("KAFKA_CONSOLE_LISTENER"); a != "" {
		return dialAddress(a)
	}
	port := env.Getenv("SERVER_PORT")
	if port == "" {
		port = "8080"
	}
	return "http://localhost:" + port + env.Getenv("SERVER_SERVLET_CONTEXT_PATH")
}

// healthClient accepts any certificate: that of a node here is seldom for localhost, and nothing
// secret is asked.
//
//nolint:gosec // see above
var healthClient = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}

func checkReady(ctx context.Context, address string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(address, "/")+"/readyz", nil)
	if err != nil {
		return fmt.Errorf("%s is no address of the form http://host:port", address)
	}
	resp, err := healthClient.Do(req)
	if err != nil {
		return fmt.Errorf("The node does not answer: %w", err)
	}
	defer resp.Body.Close()
	const most = 1 << 10
	body, _ := io.ReadAll(io.LimitReader(resp.Body, most)) // part of the reason is better than none
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("The node is not ready: %s", strings.TrimSpace(string(body)))
	}
	return nil
}
