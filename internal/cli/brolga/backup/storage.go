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

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// storage holds the state of one invocation of a tiered storage command.
type storage struct {
	env   *process.Env
	cli   *native.Call
	topic string

	quick, allowMissing, ignoreOffline bool

	ctx  context.Context
	view *nodeinfo.ClusterView
	// unreachable describes a broker that did not report its partitions, if there is one.
	unreachable error
	examined    []*examinedPartition
}

// storageTimeout limits an operation, which may wait for several requests to the store.
const storageTimeout = 5 * time.Minute

// StorageCommand returns `brolga storage`, without the subcommands of kafka-storage.
func StorageCommand(env *process.Env) *cobra.Command {
	s := &storage{env: env}
	check := s.command(s.check, native.Spec{
		Use: "check", Short: "Test every broker's access to the object store",
		Long: `Makes every broker write, read, list and delete a test object in its store, and checks that all
of them share the cluster's store. The exit code is 0 only if all brokers succeed.`,
		Example: "brolga storage check",
	})

	status := s.command(s.status, native.Spec{
		Use: "status", Short: "Show local and remote sizes, upload lag and problems",
		Long: `Shows the size and upload lag of each tiered topic, and any problems.
The exit code is 1 if there is a problem.`,
		Example: `brolga storage status
brolga storage status --topic orders`,
	})
	status.Flags().StringVar(&s.topic, "topic", "", "list the replicas of this `topic`")

	claim := s.command(s.claim, native.Spec{
		Use: "claim", Short: "Resume garbage collection after an ownership conflict",
		Long: `Declares this cluster the only user of its directory in the store, so that garbage collection
resumes. Objects that only a copy of this cluster refers to will be deleted.`,
		Example: "brolga storage claim --dry-run",
		Effect:  native.Destroys,
	})

	adopt := s.command(s.adopt, native.Spec{
		Use: "adopt", Short: "Use a store that lacks the cluster's identity",
		Long: `Makes the store that the brokers see the cluster's store, although it lacks the cluster's identity.
Use it after the store was lost or was restored from an older copy.`,
		Example: "brolga storage adopt --dry-run",
		Effect:  native.Destroys,
	})
	adopt.Flags().BoolVar(&s.allowMissing, "allow-missing", false, "adopt the store even if it lacks the cluster's newest objects")

	repair := s.command(s.reportingRepairs(s.repair), native.Spec{
		Use: "repair [TOPIC-N...]", Short: "Find missing and corrupt objects, and repair what has a copy",
		Long: `Reads the remote records of the given partitions, or of all tiered ones, and shows a plan for any
damage. It then rebuilds the partition from intact objects, replicas and backups. It deletes no
records. The exit code is 1 if damage remains.`,
		Example: `brolga storage repair --topic orders --dry-run
brolga storage repair orders-0`,
		Args: cobra.ArbitraryArgs, Complete: []native.Names{native.Partitions}, Effect: native.Destroys,
	})
	repair.Flags().StringVar(&s.topic, "topic", "", "examine all partitions of this `topic`")

	acceptLoss := s.command(s.reportingRepairs(s.acceptLoss), native.Spec{
		Use: "accept-loss TOPIC-N", Short: "Abandon remote records that can no longer be read",
		Long: `Repairs a partition, and permanently abandons the remote records of which there is no copy.
Consumers then skip their offsets. All other records are kept. The exit code is 1 if damage remains,
also after --dry-run.`,
		Example: "brolga storage accept-loss orders-0 --dry-run",
		Args:    cobra.ExactArgs(1), Complete: []native.Names{native.Partitions}, Effect: native.Destroys,
	})
	acceptLoss.Flags().BoolVar(&s.ignoreOffline, "ignore-offline-replicas", false, "proceed although an offline broker may have the records")

	for _, cmd := range []*cobra.Command{repair, acceptLoss} {
		cmd.Flags().BoolVar(&s.quick, "quick", false, "read only the indexes of the objects, and the records on which a consumer has failed")
	}
	native.CompleteFlag(env, status, "topic", native.Topics)
	native.CompleteFlag(env, repair, "topic", native.Topics)
	return native.Family("storage", "Check and repair tiered storage, and format log directories",
		check, status, repair, claim, adopt, acceptLoss)
}

// command returns a command that connects to the selected cluster, if there is one, and then calls run.
func (s *storage) command(run func(args []string) error, spec native.Spec) *cobra.Command {
	spec.Connect = native.Cluster
	spec.Run = func(c *native.Call, args []string) (err error) {
		s.cli, s.env = c, c.Env
		if c.Target.Given() {
			if s.view, err = c.Open(); err != nil {
				return err
			}
		}

		s.ctx = objstore.WithRetries(c.Context())
		err = run(args)
		return cmp.Or(s.env.Stopped(), err)
	}
	return native.New(s.env, spec)
}

// callBroker runs an operation of the Admin API on a broker.
func callBroker[T any](
	ctx context.Context, view *nodeinfo.ClusterView, id int32, timeout time.Duration, operation string, args any,
) (*T, error) {
	broker, err := view.Route(ctx, id)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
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

	// Each check replaces the broker's entry in results.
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
	failed := 0
	urls := map[string]bool{}
	checked := []checkedBroker{}
	for _, result := range results {
		broker := checkedBroker{Broker: result.id}
		switch {
		case result.err != nil:
			broker.Error = result.err.Error()
		case result.value.URL == "":
			broker.Error = "storage.url is not set"
		default:
			broker.StorageCheck, broker.OK = *result.value, result.value.Error == ""
		}
		if broker.OK {
			urls[strings.TrimRight(broker.URL, "/")] = true
		} else {
			failed++
		}
		checked = append(checked, broker)
	}

	var err error
	switch {
	case failed > 0:
		err = fmt.Errorf("The check failed on %d of %d brokers.", failed, len(results))
	case len(urls) > 1:
		err = errors.New("The brokers have different values of storage.url. All brokers must use the same store.")
	}

	if s.cli.JSON {
		return cmp.Or(err, s.cli.Result(map[string]any{"ok": err == nil, "brokers": checked}))
	}
	for _, broker := range checked {
		s.env.Outln(broker.String())
	}
	return err
}

// statuses returns each broker's status. It waits for up to half the timeout while a broker is still testing its store.
func (s *storage) statuses() []brokerResult[adminapi.StorageStatus] {
	testing := func(r brokerResult[adminapi.StorageStatus]) bool { return r.value != nil && r.value.Testing }
	for began := time.Now(); ; {
		all := callBrokers[adminapi.StorageStatus](s, s.view.Timeout, adminapi.StorageStatusOperation,
			adminapi.StorageStatusQuery{Topic: s.topic})
		if !slices.ContainsFunc(all, testing) || time.Since(began) > s.view.Timeout/2 || sched.Sleep(s.ctx, 100*time.Millisecond) != nil {
			return all
		}
	}
}

func (s *storage) status([]string) error {
	now := s.env.Now()
	results := s.statuses()
	var statuses []*adminapi.StorageStatus
	var stores []health.ObjectStore
	var problems []string
	byBroker := map[int32]*adminapi.StorageStatus{}
	for _, r := range results {
		if r.err != nil {
			problems = append(problems, fmt.Sprintf("Broker %d did not report, so its partitions may be missing: %v", r.id, r.err))
			continue
		}
		statuses = append(statuses, r.value)
		stores = append(stores, r.value.Observe(r.id, now))
		byBroker[r.id] = r.value
	}

	for _, f := range health.Evaluate(health.Observations{Now: now, ObjectStores: health.Current(stores, now)}).Findings {
		problems = append(problems, f.Title()+". "+f.Cause+" "+f.Remedy)
	}

	switch i := slices.IndexFunc(statuses, (*adminapi.StorageStatus).InUse); {
	case s.cli.JSON:
		if err := s.cli.Result(byBroker); err != nil {
			return err
		}
	case len(statuses) == 0: // no broker has reported, as the problems say
	case i < 0:
		s.env.Outln("Tiered storage is not configured. To enable it, set storage.url on every broker.")
	case s.topic != "":
		s.printReplicas(results)
	default:
		s.printTopics(statuses[i], statuses, len(problems) == 0)
	}

	if len(problems) > 0 {
		return native.ErrorOf(problems...)
	}
	return nil
}

// sizeCells returns the local size, the remote size and the upload lag, separated by tabs.
func sizeCells(t adminapi.TieredSizes) string {
	lag := "none"
	if t.LagBytes > 0 {
		lag = wording.FormatBytes(t.LagBytes) + ", " + wording.FormatDuration(time.Duration(t.LagMs)*time.Millisecond)
	}
	return wording.FormatBytes(t.LocalBytes) + "\t" + wording.FormatBytes(t.RemoteBytes) + "\t" + lag
}

func (s *storage) printTopics(first *adminapi.StorageStatus, statuses []*adminapi.StorageStatus, healthy bool) {
	s.env.Outf("Store: %s\n", cmp.Or(first.URL, "not set"))
	if first.StorageID != "" {
		s.env.Outf("Storage ID: %s\n", first.StorageID)
	}
	for _, status := range statuses {
		if c := status.Collection; c != nil && c.CompletedMs > 0 {
			s.env.Outf("Last garbage collection: %s ago\n", wording.FormatDuration(s.env.Now().Sub(time.UnixMilli(c.CompletedMs))))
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
	native.PrintRows(s.env, rows)
}

// printReplicas prints a row for each replica of --topic, ordered by partition and then by broker.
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
	native.PrintRows(s.env, rows)
}

func (s *storage) claim([]string) error {
	// A check makes the coordinator look for foreign tokens now, instead of within five minutes.
	callBrokers[adminapi.StorageCheck](s, s.view.Timeout, adminapi.StorageCheckOperation, nil)
	results := s.statuses()
	i := slices.IndexFunc(results, func(r brokerResult[adminapi.StorageStatus]) bool { return r.err == nil && r.value.Collection != nil })
	if i < 0 {
		if j := slices.IndexFunc(results, func(r brokerResult[adminapi.StorageStatus]) bool { return r.err != nil }); j >= 0 {
			return fmt.Errorf("Failed to find the storage coordinator. Broker %d: %w", results[j].id, results[j].err)
		}
		return errors.New("The cluster does not use tiered storage.")
	}

	coordinator := results[i]
	s.cli.Set("contested", coordinator.value.Collection.Contested)
	if !coordinator.value.Collection.Contested {
		s.env.Outln("There is no ownership conflict. Nothing was changed.")
		return nil
	}

	s.env.Outf("Another cluster has written to %s under the storage ID %s.\n", coordinator.value.URL, coordinator.value.StorageID)
	s.env.Outln("If this cluster claims the store, the objects that only the other cluster refers to will be deleted.")
	if proceed, err := s.cli.Confirm("Claim the store?"); !proceed {
		return err
	}

	if _, err := callBroker[struct{}](s.ctx, s.view, coordinator.id, storageTimeout, adminapi.StorageClaimOperation, nil); err != nil {
		return err
	}

	s.cli.Set("changed", true)
	s.env.Outln("Claimed the store. Garbage collection resumes with its next run.")
	return nil
}
