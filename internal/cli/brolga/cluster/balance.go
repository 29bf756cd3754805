package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// balancing holds the state of one invocation of a balancing command.
type balancing struct {
	env       *process.Env
	cli       *native.Call
	throttle  string
	topics    []string
	allTopics bool

	noWait, wait, verbose, force, end bool

	ctx     context.Context
	admin   *adminclient.Client
	cluster *adminclient.Cluster // at the time of connecting
	seeds   seedsFirst
	client  adminapi.Balancer
}

// Command returns `brolga cluster`, without the subcommands of kafka-cluster. The exit code of an operation is 0 only if it was
// unnecessary, has completed or, with --no-wait, has started.
func Command(env *process.Env) *cobra.Command {
	b := &balancing{env: env}
	rebalance := b.operation(adminapi.Rebalance, native.Spec{
		Use: "rebalance", Short: "Even out disk use, replicas and leaders",
		Long: `Moves replicas and leaders until disk use, replica counts and leader counts are even,
and each topic is spread over the brokers. A cluster whose brokers are all within 10%
of their share is left as it is.`,
		Example: `brolga cluster rebalance --dry-run
brolga cluster rebalance --throttle 100M`,
	})

	factor := b.operation(adminapi.ReplicationFactor, native.Spec{
		Use: "replication-factor N (--topic NAME... | --all-topics)", Short: "Change the number of replicas of topics",
		Long: `Adds or removes replicas until each partition of the topics has N, and spreads their leaders.
The topics stay available.`,
		Example: "brolga cluster replication-factor 3 --topic orders",
	})
	factor.Flags().StringSliceVar(&b.topics, "topic", nil, "`name` of a topic; repeat the option or separate names with commas")
	native.CompleteFlag(env, factor, "topic", native.Topics)
	factor.Flags().BoolVar(&b.allTopics, "all-topics", false, "raise all topics with fewer replicas, including internal ones")

	decommission := b.operation(adminapi.Decommission, native.Spec{
		Use: "decommission ID...", Short: "Move all replicas off a broker and remove its vote",
		Long: `Moves all replicas off the brokers, and removes the nodes from the controller quorum
if they are voters. Afterwards, you can shut them down permanently.`,
		Example: "brolga cluster decommission 4 --dry-run",
	})

	maintenance := b.operation(adminapi.Maintenance, native.Spec{
		Use: "maintenance ID...", Short: "Move leadership off a broker, or back with --end",
		Long: `Moves leadership off the brokers and keeps it away, so that you can stop them without
affecting clients. The replicas stay. Use --end when the brokers are back.`,
		Example: `brolga cluster maintenance 2
brolga cluster maintenance 2 --end`,
	})
	maintenance.Flags().BoolVar(&b.end, "end", false, "end the maintenance and move leadership back")
	maintenance.Flags().BoolVar(&b.force, "force", false, "proceed even if stopping the broker violates min.insync.replicas or the quorum")

	recommission := b.operation(adminapi.Recommission, native.Spec{
		Use: "recommission ID...", Short: "Return a decommissioned broker to service",
		Long:    `Allows new replicas on decommissioned brokers again.`,
		Example: "brolga cluster recommission 4",
	})

	status := b.command(b.status, native.Spec{
		Use: "status", Aliases: []string{"info"}, Short: "Show the brokers and the running or last operation",
		Long: "Show the brokers and the running or last operation. brolga cluster info is the same with --wide.",
		Example: `brolga cluster status
brolga cluster status --wait`,
	})
	status.Flags().BoolVar(&b.wait, "wait", false, "show the progress until the running operation ends")
	native.AddWideFlag(status, "the cluster ID, the active controller and the addresses")

	throttle := b.command(b.changeThrottle, native.Spec{
		Use: "throttle RATE", Short: "Change the throttle of the running operation",
		Long:    "Changes the throttle of the running operation, in bytes per second and broker.",
		Example: "brolga cluster throttle 100M",
		Args:    cobra.ExactArgs(1),
	})

	cancel := b.command(b.cancel, native.Spec{
		Use: "cancel", Short: "Cancel the running operation",
		Long:    "Cancels the running operation. Moves in progress are reverted, and completed ones stay.",
		Example: "brolga cluster cancel",
		Effect:  native.Changes,
	})

	return native.Family("cluster", "Balance the cluster, and remove or service brokers",
		status, rebalance, decommission, maintenance, factor, recommission, throttle, cancel)
}

func (b *balancing) command(run func(args []string) error, spec native.Spec) *cobra.Command {
	spec.Connect = native.Cluster
	spec.Run = func(c *native.Call, args []string) error {
		b.cli, b.env = c, c.Env
		return run(args)
	}
	return native.New(b.env, spec)
}

// operation returns a command that shows a plan and executes it once it is confirmed.
func (b *balancing) operation(kind adminapi.BalanceKind, spec native.Spec) *cobra.Command {
	spec.Effect = native.Destroys
	spec.Long += "\n\nWith --json, it prints the cluster's status afterwards or, with --dry-run, the plan."
	if kind != adminapi.Rebalance {
		spec.Args = cobra.ArbitraryArgs
	}
	if kind.TakesBrokers() {
		spec.Complete = []native.Names{native.Brokers}
	}

	cmd := b.command(func(args []string) error { return b.operate(kind, args) }, spec)
	f := cmd.Flags()
	if kind.IsJob() {
		f.StringVar(&b.throttle, "throttle", "", "`bytes` per second and broker, such as 100M (default: balancer.throttle.bytes.per.second)")
		f.BoolVar(&b.noWait, "no-wait", false, "exit once the operation has started")
	}
	f.BoolVar(&b.verbose, "verbose", false, "list the partitions that change")
	return cmd
}

// connect opens the connection to the cluster, unless it is already open.
func (b *balancing) connect() error {
	if b.admin != nil {
		return nil
	}

	view, err := b.cli.Open()
	if err != nil {
		return err
	}

	b.ctx, b.admin = b.env.UntilStopped(), view.Client
	b.cluster = view.Cluster
	b.seeds.admin = view.Client
	b.client.Kafka = &b.seeds
	b.admin.ForceMetadataRefresh() // discover the other brokers, in case the bootstrap broker stops
	return nil
}

// seedsFirst sends requests to the first bootstrap broker, because advertised addresses may be unreachable, and to any
// broker once that has failed.
type seedsFirst struct {
	admin  *adminclient.Client
	failed bool
}

func (s *seedsFirst) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	if !s.failed {
		resp, err := s.admin.SeedBrokers()[0].Request(ctx, req)
		if err == nil {
			return resp, nil
		}
		s.failed = true
	}
	return s.admin.Request(ctx, req)
}

// patience is how long a command retries while the cluster is unreachable or has no active controller.
const patience = 2 * time.Minute

// retry repeats a request until the balancer responds to it, the timeout expires or a signal arrives.
func retry[T any](b *balancing, request func(context.Context) (*T, error)) (*T, error) {
	timeout := b.cli.TimeoutOr(patience)
	ctx, cancel := context.WithTimeout(b.ctx, timeout)
	defer cancel()
	for {
		result, err := request(ctx)
		var rejected *wire.Error
		final := errors.As(err, &rejected) && rejected.Code != wire.NotController && rejected.Code != wire.RequestTimedOut
		if err == nil || final {
			return result, err
		}

		if sched.Sleep(ctx, 250*time.Millisecond) != nil {
			if stopped := b.env.Stopped(); stopped != nil {
				return nil, stopped
			}
			return nil, fmt.Errorf("No response from the active controller within %v: %w", timeout, err)
		}
	}
}

// options parses the arguments and flags of an operation.
func (b *balancing) options(kind adminapi.BalanceKind, args []string) (opts adminapi.PlanOptions, err error) {
	opts.Kind, opts.Force = kind, b.force
	if b.end {
		opts.Kind = adminapi.EndMaintenance
	}

	if kind == adminapi.ReplicationFactor {
		if opts.FactorChange, err = b.factorChange(args); err != nil {
			return opts, err
		}
		args = nil // the argument was the factor, not a broker ID
	}

	for _, arg := range args {
		id, err := strconv.ParseInt(arg, 10, 32)
		if err != nil || id < 0 {
			return opts, fmt.Errorf("Invalid broker ID %q.", arg)
		}
		opts.Targets = append(opts.Targets, int32(id))
	}
	slices.Sort(opts.Targets)
	opts.Targets = slices.Compact(opts.Targets)

	switch {
	case kind.TakesBrokers() && len(args) == 0:
		return opts, fmt.Errorf("Specify a broker ID, for example: brolga cluster %s 4", kind)
	case b.throttle != "":
		opts.Throttle, err = adminclient.ParseRate(b.throttle)
	}
	return opts, err
}

// factorChange parses the arguments of replication-factor.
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

// operate plans an operation, starts it once the plan is confirmed, and follows it if it is a job.
func (b *balancing) operate(kind adminapi.BalanceKind, args []string) error {
	opts, err := b.options(kind, args)
	if err != nil {
		return native.Usagef("%w", err)
	}

	if err := b.connect(); err != nil {
		return err
	}

	// With --yes, a plan that has become stale is replaced, because nobody has reviewed it.
	const attempts = 3
	for attempt := 1; ; attempt++ {
		plan, err := retry(b, func(ctx context.Context) (*adminapi.BalancePlan, error) { return b.client.Plan(ctx, opts) })
		switch {
		case errors.Is(err, wire.ReassignmentInProgress) && !b.cli.DryRun:
			return b.rejoin(opts, err)
		case err != nil:
			return errors.New(strings.ReplaceAll(err.Error(), "--bootstrap-server HOST:PORT", b.cli.ConnectionFlags()))
		case b.cli.JSON && b.cli.DryRun:
			return b.cli.Result(plan)
		}

		b.printPlan(plan)
		nothingToDo := plan.ID == ""
		if nothingToDo && b.cli.JSON {
			return b.status(nil)
		}
		if nothingToDo || b.cli.DryRun {
			return nil
		}

		if proceed, err := b.cli.Confirm("Execute this plan?"); !proceed {
			return err
		}

		status, err := retry(b, func(ctx context.Context) (*adminapi.BalanceStatus, error) { return b.client.Start(ctx, plan.ID) })
		switch {
		case errors.Is(err, adminapi.StalePlan) && (!b.cli.Yes || attempt < attempts):
			b.env.Outf("\n%s Planning again.\n\n", err)
		case err != nil:
			return err
		case !opts.Kind.IsJob():
			b.printModes(opts, status)
			return b.cli.Result(status)
		default:
			b.env.Outf("\nStarted the %s. It continues in the cluster if this command exits.\n", status.Job.Title())
			return b.follow(status)
		}
	}
}

// rejoin follows the running job if it is the requested operation, so that a script can repeat a command. Otherwise it
// returns busy.
func (b *balancing) rejoin(opts adminapi.PlanOptions, busy error) error {
	status, err := retry(b, b.client.Status)
	if err != nil {
		return err
	}

	job := status.Job
	if job == nil || job.Kind != opts.Kind || !slices.Equal(job.Targets, opts.Targets) ||
		job.Factor != opts.Factor || !slices.Equal(job.Topics, opts.Topics) {
		return busy
	}

	b.env.Outf("The %s has already started.\n", status.Job.Title())
	if opts.Throttle != 0 && opts.Throttle != status.Job.Throttle {
		b.env.Outf("Its throttle stays at %s/s. To change it, run: brolga cluster throttle RATE %s\n",
			wording.FormatBytes(status.Job.Throttle), b.cli.ConnectionFlags())
	}
	return b.follow(status)
}

const (
	pollInterval = 500 * time.Millisecond
	// logInterval is the time between progress lines if the output is not a terminal.
	logInterval = 5 * time.Second
)

// follow shows the progress of the job in status until it ends.
func (b *balancing) follow(status *adminapi.BalanceStatus) error {
	job := status.Job
	out := b.env.UnbufferedStdout()
	if b.noWait {
		b.env.Outf("To follow it: %s --wait %s\n", adminclient.BrolgaCommand("cluster status"), b.cli.ConnectionFlags())
		return b.cli.Result(status)
	}

	var printed time.Time
	for job.State == adminapi.Running {
		switch {
		case b.cli.JSON: // only the result is printed
		case b.env.Console:
			fmt.Fprintf(out, "\r\x1b[K\x1b[?7l%s\x1b[?7h", progressText(job)) // redraws the line without wrapping it
		case b.env.Now().Sub(printed) >= logInterval:
			printed = b.env.Now()
			fmt.Fprintln(out, progressText(job))
		}

		_ = sched.Sleep(b.ctx, pollInterval) // retry notices a signal
		next, err := retry(b, b.client.Status)
		if err != nil {
			b.env.Errf("\nThe %s continues in the cluster. To follow or cancel it:\n  brolga cluster status %s\n  brolga cluster cancel %[2]s\n",
				job.Title(), b.cli.ConnectionFlags())
			return err
		}
		if next.Job == nil || next.Job.ID != job.ID {
			return fmt.Errorf("The %s has ended, and another operation has started. See brolga cluster status.", job.Title())
		}

		status, job = next, next.Job
	}

	var err error
	if b.cli.JSON {
		err = b.cli.Result(status)
	} else {
		if b.env.Console {
			fmt.Fprint(out, "\r\x1b[K")
		}
		b.env.Outln(outcomeText(job))
	}
	if job.State != adminapi.Completed || job.Incomplete {
		return native.Exit(native.ExitFailure)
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
	}

	result := clusterStatus{BalanceStatus: status}
	if b.cli.Wide() || b.cli.Cmd.CalledAs() == "info" {
		if !b.seeds.failed {
			b.admin.Only = b.admin.SeedBrokers()[0] // advertised addresses may be unreachable
		}
		// Brokers name a random broker as the controller, so only the quorum knows the real one.
		quorum, err := b.admin.DescribeQuorum()
		if err != nil {
			return fmt.Errorf("failed to find the active controller: %w", err)
		}

		result.Controller = &quorum.LeaderID
		result.ClusterID = b.cluster.ID
		result.Addresses = map[int32]string{}
		for _, node := range b.cluster.Nodes {
			result.Addresses[node.ID] = net.JoinHostPort(node.Host, strconv.Itoa(int(node.Port)))
		}
	}

	return b.cli.Print(result, func() { b.printStatus(result) })
}

// clusterStatus is the result of brolga cluster status. Its own fields are set only with --wide.
type clusterStatus struct {
	*adminapi.BalanceStatus
	ClusterID  string `json:"clusterId,omitempty"`
	Controller *int32 `json:"controller,omitempty"`
	// Addresses has the advertised address of each live broker, by ID.
	Addresses map[int32]string `json:"addresses,omitempty"`
}

func running(s *adminapi.BalanceStatus) bool { return s.Job != nil && s.Job.State == adminapi.Running }

func (b *balancing) cancel([]string) error {
	status, err := b.currentStatus()
	if err != nil {
		return err
	}

	b.cli.Set("job", status.Job)
	if !running(status) {
		b.env.Outln("No operation is running.")
		for _, broker := range status.Brokers {
			if broker.Mode == "maintenance" {
				b.env.Outf("Broker %d is in maintenance. To end that, run: brolga cluster maintenance %[1]d --end %s\n",
					broker.ID, b.cli.ConnectionFlags())
			}
		}
		return nil
	}
	if b.cli.DryRun {
		b.env.Outf("Would cancel the %s. Nothing was changed, because of --dry-run.\n", status.Job.Title())
		return nil
	}

	id := status.Job.ID
	if status, err = retry(b, func(ctx context.Context) (*adminapi.BalanceStatus, error) { return b.client.Cancel(ctx, id) }); err != nil {
		return err
	}

	b.cli.Set("changed", true)
	b.cli.Set("job", status.Job)
	b.env.Outln(outcomeText(status.Job))
	return nil
}

func (b *balancing) changeThrottle(args []string) error {
	rate, err := adminclient.ParseRate(args[0])
	if err != nil {
		return native.Usagef("%w", err)
	}

	status, err := b.currentStatus()
	switch {
	case err != nil:
		return err
	case !running(status):
		return errors.New("No operation is running. The default throttle is the setting balancer.throttle.bytes.per.second.")
	}

	job := status.Job
	status, err = retry(b, func(ctx context.Context) (*adminapi.BalanceStatus, error) {
		return b.client.SetThrottle(ctx, job.ID, rate)
	})
	if err != nil {
		return err
	}

	b.env.Outf("The %s is now throttled to %s/s per broker.\n", job.Title(), wording.FormatBytes(rate))
	return b.cli.Result(status)
}
