package nodeinfo

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
)

// watchAfter is how long a command runs before the cluster is probed. Most have finished by then.
const watchAfter = 1500 * time.Millisecond

// explainWithin is how long after its start a failed command may be delayed to find the cause.
const explainWithin = 9 * time.Second

// WatchOutage runs a command, and prints a warning if the cluster in its arguments has no controller quorum or object store, so
// that it neither waits silently nor fails with only a timeout. It watches for at most limit.
func WatchOutage(env *process.Env, args []string, limit time.Duration, run func() int) (code int) {
	a := ConnectionArgs{
		Servers:       cmp.Or(optionValue(args, "--bootstrap-server"), optionValue(args, "--broker-list")),
		CommandConfig: optionValue(args, "--command-config"),
	}

	await := a.awaitOutage
	if a.Servers == "" {
		a.Servers, await = optionValue(args, "--bootstrap-controller"), a.awaitNoController
	}
	return a.watch(env, limit, await, run)
}

// WatchOutage is like the function of that name, for a command whose options have been parsed.
func (a *ConnectionArgs) WatchOutage(env *process.Env, limit time.Duration, run func() int) int {
	return a.watch(env, limit, a.awaitOutage, run)
}

// watch calls run and returns its exit code. If run takes longer than watchAfter, await runs beside it, and its finding is printed as a
// warning. BrokerLost also starts await after a quicker failure. If the exit code is 1 and await has started, watch sets await's second
// argument and waits for it for a limited time.
func (a *ConnectionArgs) watch(
	env *process.Env, limit time.Duration, await func(context.Context, *atomic.Bool) *health.Finding, run func() int,
) (code int) {
	if !a.Given() {
		return run()
	}

	ctx, cancel := context.WithTimeout(context.Background(), limit)
	began := time.Now()
	done := make(chan struct{})
	var failed atomic.Bool
	var printing sync.Mutex
	watcher := time.AfterFunc(watchAfter, func() {
		defer close(done)
		finding := await(ctx, &failed)
		printing.Lock()
		defer printing.Unlock()
		if finding != nil && ctx.Err() == nil {
			env.Errf("Warning: %s. %s %s\n", finding.Summary, finding.Cause, finding.Remedy)
		}
	})

	code = run()

	started := !watcher.Stop()
	if !started && code == 1 && a.BrokerLost {
		watcher.Reset(0)
		started = true
	}
	if started && code == 1 { // other codes stand for success, a signal or wrong usage
		failed.Store(true)
		sched.SleepUnless(done, explainWithin-time.Since(began))
	}

	// The probes may be stuck on the network, so they are only kept from printing.
	printing.Lock()
	defer printing.Unlock()
	cancel()
	return code
}

// awaitOutage probes the cluster until it finds an outage. It returns nil if ctx ends first, or if the options are invalid, which
// the command itself reports. Once failed is set, one probe suffices.
func (a *ConnectionArgs) awaitOutage(ctx context.Context, failed *atomic.Bool) *health.Finding {
	opts, err := a.SamplerOptions()
	if err != nil {
		return nil
	}

	cluster, err := sampler.Open(ctx, "command", opts, slog.New(slog.DiscardHandler), time.Now)
	if err != nil {
		return nil
	}
	defer cluster.Close()

	cluster.StartProbes()
	for {
		cluster.Touch() // keeps the sampler at its fast rate
		// This is read before the outage, so that the probe that it has seen is also evaluated.
		last := failed.Load() && cluster.Probes.Newest.Load() != nil
		finding := cluster.Health().Outage(health.NoQuorum, health.BrokerIsolated, health.StorageUnavailable)
		if finding != nil || last || sched.Sleep(ctx, 100*time.Millisecond) != nil {
			return finding
		}
	}
}

// electionGrace is how long the controllers may be without a leader before that counts as an outage.
const electionGrace = 3 * time.Second

// awaitNoController is awaitOutage for controller listeners, which do not serve the requests of a health probe.
func (a *ConnectionArgs) awaitNoController(ctx context.Context, failed *atomic.Bool) *health.Finding {
	opts, err := a.SamplerOptions()
	if err != nil {
		return nil
	}

	controllers, err := kgo.NewClient(append(opts.Security, kgo.SeedBrokers(opts.Bootstrap...), kgo.DisableClientMetrics())...)
	if err != nil {
		return nil
	}
	defer controllers.Close()

	for since := time.Now(); time.Since(since) < electionGrace; {
		if !isLeaderless(ctx, controllers.SeedBrokers()) {
			if failed.Load() {
				return nil
			}
			since = time.Now()
		}
		if sched.Sleep(ctx, 250*time.Millisecond) != nil {
			return nil
		}
	}

	return &health.Finding{Summary: "The controller quorum has no leader", Cause: "No controller that responds knows an active controller.",
		Remedy: "Check that a majority of the controllers are running and can reach each other."}
}

// isLeaderless reports whether some controller responds, and none names an active controller.
func isLeaderless(ctx context.Context, controllers []*kgo.Broker) (leaderless bool) {
	const controllerEndpoints = 2
	for _, controller := range controllers {
		req := kmsg.NewPtrDescribeClusterRequest()
		req.EndpointType = controllerEndpoints
		attempt, cancel := context.WithTimeout(ctx, time.Second)
		resp, err := req.RequestWith(attempt, controller)
		cancel()
		if err != nil || resp.ErrorCode != 0 {
			continue
		}
		if resp.ControllerID >= 0 {
			return false
		}
		leaderless = true
	}
	return leaderless
}

// SamplerOptions returns the options for observing the cluster in the same way as the console.
func (a *ConnectionArgs) SamplerOptions() (o sampler.Options, err error) {
	props, err := a.ReadProps()
	if err != nil {
		return o, err
	}
	o.Bootstrap = config.SplitList(a.Servers)
	o.Security, err = connection.SecurityOptions(props, nil)
	return o, err
}

// optionValue returns the value of an option in a command line that has not been parsed, or "".
func optionValue(args []string, name string) string {
	for i, arg := range args {
		if value, ok := strings.CutPrefix(arg, name+"="); ok {
			return value
		}
		if arg == name && i+1 < len(args) {
			return args[i+1]
		}
	}
	return ""
}
