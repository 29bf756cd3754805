package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/cli/admin"
	"github.com/brolga-io/brolga/internal/cli/inspect"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/health"
	"github.com/brolga-io/brolga/internal/remote/objstore"
	"github.com/brolga-io/brolga/internal/sched"
)

// StorageHelp lists the subcommands that `brolga storage` has in addition to those of kafka-storage.
const StorageHelp = `tiered storage commands:
    check                Test every broker's access to the object store.
    status               Show local and remote sizes, upload lag and problems.
    claim                Resume garbage collection after an ownership conflict.
    adopt                Use a store that lacks the cluster's identity.
    repair               Find missing and corrupt objects, and repair what has a copy.
    accept-loss          Abandon remote records that can no longer be read.`

// IsStorageCommand reports whether name is one of the subcommands in StorageHelp.
func IsStorageCommand(name string) bool {
	return slices.ContainsFunc((&storage{}).commands(), func(cmd *cobra.Command) bool { return cmd.Name() == name })
}

// storage holds the state of one invocation of a tiered storage command.
type storage struct {
	env        *process.Env
	connection inspect.ConnectionArgs
	topic      string
	yes, json  bool

	dryRun, quick, allowMissing, ignoreOffline bool

	ctx  context.Context
	view *inspect.ClusterView
	// unreachable describes a broker that did not report its partitions, if there is one.
	unreachable error
}

// storageTimeout limits an operation, which may wait for several requests to the store.
const storageTimeout = 5 * time.Minute

// statusTimeout limits a request for a broker's status.
const statusTimeout = 10 * time.Second

// RunStorage runs the tiered storage subcommand of `brolga storage` that args start with.
func RunStorage(env *process.Env, args []string) int {
	cmd := &cobra.Command{Use: "storage"}
	cmd.AddCommand((&storage{env: env}).commands()...)
	return admin.RunCommand(env, cmd, args)
}

func (s *storage) commands() []*cobra.Command {
	check := s.command("check", `Makes every broker write, read, list and delete a test object in its store, and checks that all
of them share the cluster's store. The exit code is 0 only if all brokers succeed.`, cobra.NoArgs, s.check)
	check.Flags().BoolVar(&s.json, "json", false, "print each broker's result as JSON")
	status := s.command("status", `Shows the size and upload lag of each tiered topic, and any problems.
The exit code is 1 if there is a problem.`, cobra.NoArgs, s.status)
	status.Flags().StringVar(&s.topic, "topic", "", "list the replicas of this `topic`")
	status.Flags().BoolVar(&s.json, "json", false, "print each broker's status as JSON")
	claim := s.command("claim", `Declares this cluster the only user of its directory in the store, so that garbage collection
resumes. Objects that only a copy of this cluster refers to will be deleted.`, cobra.NoArgs, s.claim)
	adopt := s.command("adopt", `Makes the store that the brokers see the cluster's store, although it lacks the cluster's identity.
Use it after the store was lost or was restored from an older copy.`, cobra.NoArgs, s.adopt)
	adopt.Flags().BoolVar(&s.allowMissing, "allow-missing", false, "adopt the store even if it lacks the cluster's newest objects")
	repair := s.command("repair [TOPIC-N ...]",
		`Reads the remote records of the given partitions, or of all tiered ones, and shows a plan for any
damage. It then rebuilds the partition from intact objects, replicas and backups. It deletes no
records. The exit code is 1 if damage remains.`, cobra.ArbitraryArgs, s.repair)
	repair.Flags().StringVar(&s.topic, "topic", "", "examine all partitions of this `topic`")
	acceptLoss := s.command("accept-loss TOPIC-N", `Repairs a partition, and permanently abandons the remote records of which there is no copy.
Consumers then skip their offsets. All other records are kept.`, cobra.ExactArgs(1), s.acceptLoss)
	acceptLoss.Flags().BoolVar(&s.ignoreOffline, "ignore-offline-replicas", false, "proceed although an offline replica may have the records")
	for _, cmd := range []*cobra.Command{repair, acceptLoss} {
		cmd.Flags().BoolVar(&s.dryRun, "dry-run", false, "only show the plan")
		cmd.Flags().BoolVar(&s.quick, "quick", false, "read only the indexes of the objects, and the records on which a consumer has failed")
	}
	for _, cmd := range []*cobra.Command{claim, adopt, repair, acceptLoss} {
		cmd.Flags().BoolVarP(&s.yes, "yes", "y", false, "proceed without asking")
	}
	return []*cobra.Command{check, status, claim, adopt, repair, acceptLoss}
}

func (s *storage) command(use, about string, args cobra.PositionalArgs, run func(args []string) error) *cobra.Command {
	cmd := &cobra.Command{Use: use, Long: about, Args: args, DisableFlagsInUseLine: true}
	cmd.RunE = func(_ *cobra.Command, args []string) (err error) {
		if !s.connection.Given() {
			return errors.New("--bootstrap-server is required, for example --bootstrap-server localhost:9092")
		}
		if s.view, err = s.connection.Open(s.env, adminapi.ClientOptions()...); err != nil {
			return err
		}
		defer s.view.Close()
		s.ctx = objstore.WithRetries(s.env.UntilStopped())
		err = run(args)
		return cmp.Or(s.env.Stopped(), err)
	}
	cmd.Flags().SortFlags = false
	s.connection.Register(cmd)
	return cmd
}

// callBroker runs an operation of the Admin API on a broker.
func callBroker[T any](
	ctx context.Context, view *inspect.ClusterView, id int32, timeout time.Duration, operation string, args any,
) (*T, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	broker := view.Broker(int(id))
	if id == view.Self {
		broker = view.SeedBrokers()[0] // its advertised address may be unreachable
	}
	return adminapi.Call[T](ctx, broker, operation, args)
}

// brokerResult is the result of an operation on one broker.
type brokerResult[T any] struct {
	id    int32
	value *T
	err   error
}

// callBrokers runs an operation on all live brokers concurrently. The results are sorted by ID, and include an error
// for every fenced broker.
func callBrokers[T any](s *storage, timeout time.Duration, operation string, args any) []brokerResult[T] {
	ids := s.view.Cluster.IDs()
	results := make([]brokerResult[T], len(ids))
	var calls sync.WaitGroup
	for i, id := range ids {
		calls.Go(func() {
			results[i].id = id
			results[i].value, results[i].err = callBroker[T](s.ctx, s.view, id, timeout, operation, args)
		})
	}
	calls.Wait()
	for _, id := range s.view.Fenced {
		results = append(results, brokerResult[T]{id: id, err: errors.New("the broker is down or fenced")})
	}
	slices.SortFunc(results, func(a, b brokerResult[T]) int { return cmp.Compare(a.id, b.id) })
	return results
}

// checkedBroker is an element of the JSON output of `brolga storage check`.
type checkedBroker struct {
	Broker int32 `json:"broker"`
	OK     bool  `json:"ok"`
	adminapi.StorageCheck
}

func (c checkedBroker) String() string {
	switch {
	case c.OK:
		return fmt.Sprintf("Broker %d: %s: OK (%d ms)", c.Broker, c.URL, c.DurationMs)
	case c.URL == "":
		return fmt.Sprintf("Broker %d: FAILED: %s", c.Broker, c.Error)
	}
	return fmt.Sprintf("Broker %d: %s: FAILED: %s", c.Broker, c.URL, c.Error)
}

// checkBrokers tests each broker's store, and then whether those that work find an object that the first of them has written.
func (s *storage) checkBrokers() []brokerResult[adminapi.StorageCheck] {
	results := callBrokers[adminapi.StorageCheck](s, storageTimeout, adminapi.StorageCheckOperation, nil)
	var working []*brokerResult[adminapi.StorageCheck]
	for i, r := range results {
		if r.err == nil && r.value.Error == "" {
			working = append(working, &results[i])
		}
	}
	if len(working) < 2 {
		return results
	}
	check := func(r *brokerResult[adminapi.StorageCheck], q adminapi.StorageCheckQuery) {
		r.value, r.err = callBroker[adminapi.StorageCheck](s.ctx, s.view, r.id, storageTimeout, adminapi.StorageCheckOperation, q)
	}
	first := working[0]
	check(first, adminapi.StorageCheckQuery{Leave: true})
	if first.err != nil || first.value.Error != "" {
		return results
	}
	var calls sync.WaitGroup
	for _, r := range working[1:] {
		calls.Go(func() { check(r, adminapi.StorageCheckQuery{Find: first.value.Probe}) })
	}
	calls.Wait()
	check(first, adminapi.StorageCheckQuery{Remove: first.value.Probe})
	return results
}

func (s *storage) check([]string) error {
	results := s.checkBrokers()
	failed, urls := 0, map[string]bool{}
	checked := []checkedBroker{}
	for _, r := range results {
		c := checkedBroker{Broker: r.id}
		switch {
		case r.err != nil:
			c.Error = r.err.Error()
		case r.value.URL == "":
			c.Error = "storage.url is not set"
		default:
			c.StorageCheck, c.OK = *r.value, r.value.Error == ""
		}
		if c.OK {
			urls[strings.TrimRight(c.URL, "/")] = true
		} else {
			failed++
		}
		checked = append(checked, c)
	}
	var err error
	switch {
	case failed > 0:
		err = fmt.Errorf("The check failed on %d of %d brokers.", failed, len(results))
	case len(urls) > 1:
		err = errors.New("The brokers have different values of storage.url. All brokers must use the same store.")
	}
	if s.json {
		return cmp.Or(err, admin.PrintJSON(s.env, map[string]any{"ok": err == nil, "brokers": checked}))
	}
	for _, c := range checked {
		s.env.Outln(c.String())
	}
	return err
}

func (s *storage) statuses() []brokerResult[adminapi.StorageStatus] {
	testing := func(r brokerResult[adminapi.StorageStatus]) bool { return r.value != nil && r.value.Testing }
	for began := time.Now(); ; {
		all := callBrokers[adminapi.StorageStatus](s, statusTimeout, adminapi.StorageStatusOperation, adminapi.StorageStatusQuery{Topic: s.topic})
		if !slices.ContainsFunc(all, testing) || time.Since(began) > statusTimeout/2 || sched.Sleep(s.ctx, 100*time.Millisecond) != nil {
			return all
		}
	}
}

func (s *storage) status([]string) error {
	now, results := s.env.Now(), s.statuses()
	var statuses []*adminapi.StorageStatus
	var stores []health.ObjectStore
	var problems []string
	byBroker := map[int32]*adminapi.StorageStatus{}
	for _, r := range results {
		if r.err != nil {
			problems = append(problems, fmt.Sprintf("Broker %d did not report, so its partitions may be missing: %v", r.id, r.err))
			continue
		}
		statuses, stores, byBroker[r.id] = append(statuses, r.value), append(stores, r.value.Observe(r.id, now)), r.value
	}
	for _, f := range health.Evaluate(health.Observations{Now: now, ObjectStores: health.Current(stores, now)}).Findings {
		problems = append(problems, f.Title()+". "+f.Cause+" "+f.Remedy)
	}
	switch i := slices.IndexFunc(statuses, (*adminapi.StorageStatus).InUse); {
	case s.json:
		if err := admin.PrintJSON(s.env, byBroker); err != nil {
			return err
		}
	case len(statuses) == 0:
	case i < 0:
		s.env.Outln("Tiered storage is not configured. To enable it, set storage.url on every broker.")
	case s.topic != "":
		s.printReplicas(results)
	default:
		s.printTopics(statuses[i], statuses, len(problems) == 0)
	}
	if len(problems) > 0 {
		return errors.New(strings.Join(problems, "\n"))
	}
	return nil
}

func sizeCells(t adminapi.TieredSizes) string {
	lag := "none"
	if t.LagBytes > 0 {
		lag = health.FormatBytes(t.LagBytes) + ", " + health.FormatDuration(time.Duration(t.LagMs)*time.Millisecond)
	}
	return health.FormatBytes(t.LocalBytes) + "\t" + health.FormatBytes(t.RemoteBytes) + "\t" + lag
}

func (s *storage) printTopics(first *adminapi.StorageStatus, statuses []*adminapi.StorageStatus, healthy bool) {
	s.env.Outf("Store: %s\n", cmp.Or(first.URL, "not set"))
	if first.StorageID != "" {
		s.env.Outf("Storage ID: %s\n", first.StorageID)
	}
	for _, status := range statuses {
		if c := status.Collection; c != nil && c.CompletedMs > 0 {
			s.env.Outf("Last garbage collection: %s ago\n", health.FormatDuration(s.env.Now().Sub(time.UnixMilli(c.CompletedMs))))
		}
	}
	topics := adminapi.SumTopics(statuses)
	s.env.Outln("")
	if len(topics) == 0 {
		if healthy { // otherwise, the leaders of tiered topics may not have reported them
			s.env.Outln("No topic is tiered. To tier one, set remote.storage.enable=true on it.")
		}
		return
	}
	rows := []string{"TOPIC\tPARTITIONS\tLOCAL\tREMOTE\tUPLOAD LAG"}
	for _, t := range topics {
		rows = append(rows, fmt.Sprintf("%s\t%d\t%s", t.Topic, t.Partitions, sizeCells(t.TieredSizes)))
	}
	admin.PrintTable(s.env, rows)
}

func (s *storage) printReplicas(results []brokerResult[adminapi.StorageStatus]) {
	type row struct {
		partition int32
		text      string
	}
	var all []row
	for _, r := range results {
		if r.err != nil {
			continue
		}
		for _, p := range r.value.Partitions {
			role := "follower"
			if p.Leader {
				role = "leader"
			}
			all = append(all, row{p.Partition, fmt.Sprintf("%d\t%d\t%s\t%d\t%d\t%d\t%d\t%s", p.Partition, r.id, role,
				p.StartOffset, p.LocalStartOffset, p.RemoteEndOffset, p.EndOffset, sizeCells(p.TieredSizes))})
		}
	}
	if len(all) == 0 {
		s.env.Outf("Topic %s does not exist or is not tiered.\n", s.topic)
		return
	}
	slices.SortStableFunc(all, func(a, b row) int { return cmp.Compare(a.partition, b.partition) })
	rows := []string{"PARTITION\tBROKER\tROLE\tSTART\tLOCAL START\tREMOTE END\tEND\tLOCAL\tREMOTE\tUPLOAD LAG"}
	for _, r := range all {
		rows = append(rows, r.text)
	}
	admin.PrintTable(s.env, rows)
}

func (s *storage) claim([]string) error {
	// A check makes the coordinator look for foreign tokens now, instead of within five minutes.
	callBrokers[adminapi.StorageCheck](s, statusTimeout, adminapi.StorageCheckOperation, nil)
	results := s.statuses()
	i := slices.IndexFunc(results, func(r brokerResult[adminapi.StorageStatus]) bool { return r.err == nil && r.value.Collection != nil })
	if i < 0 {
		if j := slices.IndexFunc(results, func(r brokerResult[adminapi.StorageStatus]) bool { return r.err != nil }); j >= 0 {
			return fmt.Errorf("Failed to find the storage coordinator. Broker %d: %w", results[j].id, results[j].err)
		}
		return errors.New("The cluster does not use tiered storage.")
	}
	if !results[i].value.Collection.Contested {
		s.env.Outln("There is no ownership conflict. Nothing was changed.")
		return nil
	}
	s.env.Outf("Another cluster has written to %s under the storage ID %s.\n", results[i].value.URL, results[i].value.StorageID)
	s.env.Outln("If this cluster claims the store, the objects that only the other cluster refers to will be deleted.")
	if err := admin.Confirm(s.ctx, s.env, s.yes, "Claim the store?"); err != nil {
		return err
	}
	if _, err := callBroker[struct{}](s.ctx, s.view, results[i].id, storageTimeout, adminapi.StorageClaimOperation, nil); err != nil {
		return err
	}
	s.env.Outln("Claimed the store. Garbage collection resumes with its next run.")
	return nil
}
