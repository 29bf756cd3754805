package balance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/cli/admin"
	"github.com/brolga-io/brolga/internal/cli/inspect"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/health"
	"github.com/brolga-io/brolga/internal/sched"
	"github.com/brolga-io/brolga/internal/wire"
)

// Help lists the subcommands that `brolga cluster` has in addition to those of kafka-cluster.
const Help = `balancing commands:
    rebalance            Even out disk use, replicas and leaders.
    replication-factor   Change the number of replicas of topics.
    decommission         Move all replicas off a broker and remove its vote.
    maintenance          Move leadership off a broker, or back with --end.
    recommission         Return a decommissioned broker to service.
    status               Show the brokers and the current or last operation.
    throttle             Change the throttle of the running operation.
    cancel               Cancel the running operation.`

// IsCommand reports whether name is one of the subcommands in Help.
func IsCommand(name string) bool {
	return slices.ContainsFunc((&balancing{}).commands(), func(cmd *cobra.Command) bool { return cmd.Name() == name })
}

// balancing holds the state of one invocation of a balancing command.
type balancing struct {
	env        *process.Env
	connection inspect.ConnectionArgs
	throttle   string
	topics     []string
	allTopics  bool

	yes, dryRun, noWait, wait, verbose, force, end, json bool

	ctx    context.Context
	admin  *admin.Client
	client adminapi.Balancer
}

// Run runs the balancing subcommand of `brolga cluster` that args start with. The exit code is 0 only if the
// operation was unnecessary, has completed or, with --no-wait, has started.
func Run(env *process.Env, args []string) int {
	cmd := &cobra.Command{Use: "cluster"}
	cmd.AddCommand((&balancing{env: env}).commands()...)
	return admin.RunCommand(env, cmd, args)
}

func (b *balancing) commands() []*cobra.Command {
	rebalance := b.operation(adminapi.Rebalance, "rebalance",
		`Moves replicas and leaders until disk use, replica counts and leader counts are even,
and each topic is spread over the brokers. A cluster whose brokers are all within 10%
of their share is left as it is.`)
	factor := b.operation(adminapi.ReplicationFactor, "replication-factor N (--topic NAME... | --all-topics)",
		`Adds or removes replicas until each partition of the topics has N, and spreads their leaders.
The topics stay available.`)
	factor.Flags().StringSliceVar(&b.topics, "topic", nil, "`name` of a topic; repeat the option or separate names with commas")
	factor.Flags().BoolVar(&b.allTopics, "all-topics", false, "raise all topics with fewer replicas, including internal ones")
	decommission := b.operation(adminapi.Decommission, "decommission ID...",
		`Moves all replicas off the brokers, and removes the nodes from the controller quorum
if they are voters. Afterwards, you can shut them down permanently.`)
	maintenance := b.operation(adminapi.Maintenance, "maintenance ID...",
		`Moves leadership off the brokers and keeps it away, so that you can stop them without
affecting clients. The replicas stay. Use --end when the brokers are back.`)
	maintenance.Flags().BoolVar(&b.end, "end", false, "end the maintenance and move leadership back")
	maintenance.Flags().BoolVar(&b.force, "force", false, "proceed even if stopping the broker violates min.insync.replicas or the quorum")
	recommission := b.operation(adminapi.Recommission, "recommission ID...", `Allows new replicas on decommissioned brokers again.`)

	status := b.command("status", "Shows the brokers and the running or last operation.", cobra.NoArgs, b.status)
	status.Flags().BoolVar(&b.wait, "wait", false, "show the progress until the running operation ends")
	status.Flags().BoolVar(&b.json, "json", false, "print the status as JSON")
	throttle := b.command("throttle RATE", "Changes the throttle of the running operation, in bytes per second and broker, such as 100M.",
		cobra.ExactArgs(1), b.changeThrottle)
	cancel := b.command("cancel", "Cancels the running operation. Moves in progress are reverted, and completed ones stay.",
		cobra.NoArgs, b.cancel)
	return []*cobra.Command{rebalance, factor, decommission, maintenance, recommission, status, throttle, cancel}
}

func (b *balancing) command(use, about string, args cobra.PositionalArgs, run func(args []string) error) *cobra.Command {
	cmd := &cobra.Command{Use: use, Long: about, Args: args, DisableFlagsInUseLine: true, RunE: func(_ *cobra.Command, args []string) error {
		defer func() {
			if b.admin != nil {
				b.admin.Close()
			}
		}()
		return run(args)
	}}
	cmd.Flags().SortFlags = false
	b.connection.Register(cmd)
	return cmd
}

// operation returns a command that shows a plan and executes it once it is confirmed.
func (b *balancing) operation(kind adminapi.BalanceKind, use, about string) *cobra.Command {
	args := cobra.NoArgs
	if kind != adminapi.Rebalance {
		args = cobra.ArbitraryArgs
	}
	cmd := b.command(use, about, args, func(args []string) error { return b.operate(kind, args) })
	f := cmd.Flags()
	f.BoolVar(&b.dryRun, "dry-run", false, "show the plan and exit")
	f.BoolVarP(&b.yes, "yes", "y", false, "execute the plan without asking")
	if kind.IsJob() {
		f.StringVar(&b.throttle, "throttle", "", "`bytes` per second and broker, such as 100M (default: balancer.throttle.bytes.per.second)")
		f.BoolVar(&b.noWait, "no-wait", false, "exit once the operation has started")
	}
	f.BoolVar(&b.verbose, "verbose", false, "list the partitions that change")
	f.BoolVar(&b.json, "json", false, "with --dry-run, print the plan as JSON")
	return cmd
}

func (b *balancing) connect() error {
	if !b.connection.Given() {
		return errors.New("--bootstrap-server is required, for example --bootstrap-server localhost:9092")
	}
	view, err := b.connection.Open(b.env, adminapi.ClientOptions()...)
	if err != nil {
		return err
	}
	b.ctx, b.admin = b.env.UntilStopped(), view.Client
	b.client.Kafka = &seedsFirst{admin: view.Client}
	b.admin.ForceMetadataRefresh() // discover the other brokers, in case the bootstrap broker stops
	return nil
}

// seedsFirst sends requests to the first bootstrap broker, because advertised addresses may be unreachable, and to any
// broker once that has failed.
type seedsFirst struct {
	admin  *admin.Client
	failed bool
}

func (s *seedsFirst) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	if !s.failed {
		resp, err := s.admin.SeedBrokers()[0].Request(ctx, req)
		if s.failed = err != nil; !s.failed {
			return resp, nil
		}
	}
	return s.admin.Request(ctx, req)
}

// patience is how long a command retries while the cluster is unreachable or has no active controller.
const patience = 2 * time.Minute

// retry repeats a request until the balancer answers it.
func retry[T any](b *balancing, request func(context.Context) (*T, error)) (*T, error) {
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	for {
		result, err := request(ctx)
		var rejected *wire.Error
		if err == nil || errors.As(err, &rejected) && rejected.Code != wire.NotController && rejected.Code != wire.RequestTimedOut {
			return result, err
		}
		if sched.Sleep(ctx, 250*time.Millisecond) != nil {
			if stopped := b.env.Stopped(); stopped != nil {
				return nil, stopped
			}
			return nil, fmt.Errorf("No response from the active controller within %v: %w", patience, err)
		}
	}
}

func (b *balancing) options(kind adminapi.BalanceKind, args []string) (o adminapi.PlanOptions, err error) {
	o.Kind, o.Force = kind, b.force
	if b.end {
		o.Kind = adminapi.EndMaintenance
	}
	if kind == adminapi.ReplicationFactor {
		if o.FactorChange, err = b.factorChange(args); err != nil {
			return o, err
		}
		args = nil
	}
	for _, arg := range args {
		id, err := strconv.ParseInt(arg, 10, 32)
		if err != nil || id < 0 {
			return o, fmt.Errorf("Invalid broker ID %q.", arg)
		}
		o.Targets = append(o.Targets, int32(id))
	}
	slices.Sort(o.Targets)
	o.Targets = slices.Compact(o.Targets)
	switch {
	case kind.TakesBrokers() && len(args) == 0:
		return o, fmt.Errorf("Specify a broker ID, for example: brolga cluster %s 4", kind)
	case b.json && !b.dryRun:
		return o, errors.New("--json requires --dry-run. For the progress as JSON, use brolga cluster status --json.")
	case b.throttle != "":
		o.Throttle, err = admin.ParseRate(b.throttle)
	}
	return o, err
}

func (b *balancing) factorChange(args []string) (c adminapi.FactorChange, err error) {
	if len(args) != 1 || b.allTopics == (len(b.topics) > 0) {
		return c, errors.New("Specify a number and either --topic or --all-topics, for example: brolga cluster replication-factor 3 --all-topics")
	}
	if c.Factor, err = strconv.Atoi(args[0]); err != nil || c.Factor < 1 {
		return c, fmt.Errorf("Invalid replication factor %q: use a positive number.", args[0])
	}
	c.Topics = slices.Compact(slices.Sorted(slices.Values(b.topics)))
	return c, nil
}

func (b *balancing) operate(kind adminapi.BalanceKind, args []string) error {
	o, err := b.options(kind, args)
	if err == nil {
		err = b.connect()
	}
	if err != nil {
		return err
	}
	// With --yes, a plan that has become stale is replaced, because nobody has reviewed it.
	const attempts = 3
	for attempt := 1; ; attempt++ {
		plan, err := retry(b, func(ctx context.Context) (*adminapi.BalancePlan, error) { return b.client.Plan(ctx, o) })
		switch {
		case errors.Is(err, wire.ReassignmentInProgress) && !b.dryRun:
			return b.rejoin(o, err)
		case err != nil:
			return errors.New(strings.ReplaceAll(err.Error(), "--bootstrap-server HOST:PORT", b.connectionFlags()))
		case b.json:
			return admin.PrintJSON(b.env, plan)
		}
		b.printPlan(plan)
		if plan.ID == "" || b.dryRun {
			return nil
		}
		if err := admin.Confirm(b.ctx, b.env, b.yes, "Execute this plan?"); err != nil {
			return err
		}
		status, err := retry(b, func(ctx context.Context) (*adminapi.BalanceStatus, error) { return b.client.Start(ctx, plan.ID) })
		switch {
		case errors.Is(err, adminapi.StalePlan) && (!b.yes || attempt < attempts):
			b.env.Outf("\n%s Planning again.\n\n", err)
		case err != nil:
			return err
		case !o.Kind.IsJob():
			b.printModes(o, status)
			return nil
		default:
			b.env.Outf("\nStarted the %s. It continues in the cluster if this command exits.\n", status.Job.Title())
			return b.follow(status)
		}
	}
}

// rejoin follows the running job if it is the requested operation, so that a script can repeat a command. Otherwise it
// returns busy.
func (b *balancing) rejoin(o adminapi.PlanOptions, busy error) error {
	status, err := retry(b, b.client.Status)
	if err != nil {
		return err
	}
	j := status.Job
	if j == nil || j.Kind != o.Kind || !slices.Equal(j.Targets, o.Targets) || j.Factor != o.Factor || !slices.Equal(j.Topics, o.Topics) {
		return busy
	}
	b.env.Outf("The %s has already started.\n", status.Job.Title())
	if o.Throttle != 0 && o.Throttle != status.Job.Throttle {
		b.env.Outf("Its throttle stays at %s/s. To change it, use brolga cluster throttle.\n", health.FormatBytes(status.Job.Throttle))
	}
	return b.follow(status)
}

func (b *balancing) connectionFlags() string {
	flags := "--bootstrap-server " + b.connection.Servers
	if b.connection.CommandConfig != "" {
		flags += " --command-config " + b.connection.CommandConfig
	}
	return flags
}

const (
	pollInterval = 500 * time.Millisecond
	// logInterval is the time between progress lines if the output is not a terminal.
	logInterval = 5 * time.Second
)

// follow shows the progress of the job in status until it ends.
func (b *balancing) follow(status *adminapi.BalanceStatus) error {
	job, out := status.Job, b.env.UnbufferedStdout()
	if b.noWait {
		b.env.Outf("To follow it: %s --wait %s\n", admin.BrolgaCommand("cluster status"), b.connectionFlags())
		return nil
	}
	var printed time.Time
	for job.State == adminapi.Running {
		switch {
		case b.json:
		case b.env.Console:
			fmt.Fprintf(out, "\r\x1b[K\x1b[?7l%s\x1b[?7h", progressText(job)) // redraws the line without wrapping it
		case b.env.Now().Sub(printed) >= logInterval:
			printed = b.env.Now()
			fmt.Fprintln(out, progressText(job))
		}
		_ = sched.Sleep(b.ctx, pollInterval) // retry notices a signal
		next, err := retry(b, b.client.Status)
		if err != nil {
			b.env.Errf("\nThe %s continues in the cluster. Use brolga cluster status or brolga cluster cancel.\n", job.Title())
			return err
		}
		if next.Job == nil || next.Job.ID != job.ID {
			return fmt.Errorf("The %s has ended, and another operation has started. See brolga cluster status.", job.Title())
		}
		status, job = next, next.Job
	}
	var err error
	if b.json {
		err = admin.PrintJSON(b.env, status)
	} else {
		if b.env.Console {
			b.env.Outf("\r\x1b[K")
		}
		b.env.Outln(outcomeText(job))
	}
	if job.State != adminapi.Completed || job.Incomplete {
		return &process.ExitError{Code: 1}
	}
	return err
}

func (b *balancing) currentStatus() (*adminapi.BalanceStatus, error) {
	if err := b.connect(); err != nil {
		return nil, err
	}
	return retry(b, b.client.Status)
}

func (b *balancing) status([]string) error {
	status, err := b.currentStatus()
	switch {
	case err != nil:
		return err
	case b.wait && running(status):
		return b.follow(status)
	case b.json:
		return admin.PrintJSON(b.env, status)
	}
	b.printStatus(status)
	return nil
}

func running(s *adminapi.BalanceStatus) bool { return s.Job != nil && s.Job.State == adminapi.Running }

func (b *balancing) cancel([]string) error {
	status, err := b.currentStatus()
	if err != nil {
		return err
	}
	if !running(status) {
		b.env.Outln("No operation is running.")
		for _, broker := range status.Brokers {
			if broker.Mode == "maintenance" {
				b.env.Outf("Broker %d is in maintenance. To end that, run brolga cluster maintenance %[1]d --end.\n", broker.ID)
			}
		}
		return nil
	}
	id := status.Job.ID
	if status, err = retry(b, func(ctx context.Context) (*adminapi.BalanceStatus, error) { return b.client.Cancel(ctx, id) }); err != nil {
		return err
	}
	b.env.Outln(outcomeText(status.Job))
	return nil
}

func (b *balancing) changeThrottle(args []string) error {
	rate, err := admin.ParseRate(args[0])
	if err != nil {
		return err
	}
	status, err := b.currentStatus()
	switch {
	case err != nil:
		return err
	case !running(status):
		return errors.New("No operation is running. The default throttle is the setting balancer.throttle.bytes.per.second.")
	}
	job := status.Job
	_, err = retry(b, func(ctx context.Context) (*adminapi.BalanceStatus, error) {
		return b.client.SetThrottle(ctx, job.ID, rate)
	})
	if err != nil {
		return err
	}
	b.env.Outf("The %s is now throttled to %s/s per broker.\n", job.Title(), health.FormatBytes(rate))
	return nil
}
