package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/fault/torture/cluster"
	"github.com/brolga-io/brolga/test/fault/torture/disk"
	"github.com/brolga-io/brolga/test/fault/torture/faults"
	"github.com/brolga-io/brolga/test/fault/torture/load"
	"github.com/brolga-io/brolga/test/fault/torture/proxy"
	"github.com/brolga-io/brolga/test/fault/torture/schedule"
	"github.com/brolga-io/brolga/test/framework/history"
	"github.com/brolga-io/brolga/test/framework/s3"
)

const (
	topic      = "torture"
	partitions = 6
	minISR     = 2

	formLimit = 60 * time.Second
	// recoveryTimeout is the time allowed for recovery after the last fault. Invariant I24 allows 60 s; the limit is higher
	// because several rounds share a machine.
	recoveryTimeout = 120 * time.Second
	stopTimeout     = 40 * time.Second
	diskMiB         = 512
	// sessionTimeout is the session timeout of KIP-848 consumer groups.
	sessionTimeout = 10 * time.Second
	// shareGroupTimeout is the time allowed for the share group to consume its remaining records.
	shareGroupTimeout = 30 * time.Second
	calm              = 2 * time.Second
)

// round is the state of one round.
type round struct {
	*options
	config
	begin   time.Time
	cluster *cluster.Cluster
	client  *kgo.Client
	admin   *kadm.Client
	load    *load.Load
	nemesis *schedule.Nemesis
	disks   map[int]*disk.Disk
	proxy   *proxy.Proxy
	store   *s3.Server
	h       *history.History

	mu         sync.Mutex
	violations []string // violations reported while faults are running
}

// runRound runs a round and returns its exit code.
func runRound(ctx context.Context, o *options) int {
	for _, f := range o.families() {
		if why := o.unavailableReason(f); why != "" {
			fmt.Fprintf(os.Stderr, "torture: %s: %s\n", f, why)
			return harnessError
		}
	}
	r := &round{options: o, config: o.config(), begin: time.Now(), h: &history.History{MinISR: minISR}}
	r.logf("seed %d: %v", o.seed, r.config)
	code := harnessError
	defer func() { r.close(code) }()
	v := result{Seed: o.seed, Shape: r.config.String(), Seconds: o.seconds}
	if err := r.run(ctx, &v); err != nil {
		v.HarnessErrors = append(v.HarnessErrors, err.Error())
	}
	if r.load != nil {
		v.HarnessErrors = append(v.HarnessErrors, r.load.Errors()...)
	}
	v.Violations = append(v.Violations, r.violations...)
	code = v.close(r)
	return code
}

// run executes all phases of the round that precede the checkers.
func (r *round) run(ctx context.Context, v *result) error {
	if err := r.start(ctx); err != nil {
		return err
	}
	time.Sleep(calm)
	r.sample(false)
	faults, cancel := context.WithTimeout(ctx, time.Duration(r.seconds)*time.Second)
	defer cancel()
	r.nemesis.Run(faults)
	<-faults.Done()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err := r.heal(ctx, v); err != nil {
		v.Violations = append(v.Violations, "I24 liveness after heal: "+err.Error())
		r.load.Stop()
		return nil
	}
	if r.load.StopProducers(); r.load.Members {
		if err := r.await(ctx, v, "the share group has consumed all records", shareGroupTimeout, func() error {
			return r.load.CheckQueue(r.admin)
		}); err != nil {
			v.Violations = append(v.Violations, "I24 liveness after heal: "+err.Error())
		}
	}
	r.load.Stop()
	if err := r.load.Finish(); err != nil {
		v.Violations = append(v.Violations, "I24 liveness after heal: "+err.Error())
	}
	if r.store != nil {
		// The nodes keep idle connections to the store for a minute. Their number follows the peak load, and would look like a leak.
		time.Sleep(time.Minute)
	}
	time.Sleep(calm)
	r.sample(true)
	return r.runCheckers(v)
}

// start starts the cluster, the clients and the faults.
func (r *round) start(ctx context.Context) error {
	var err error
	options := r.clusterOptions()
	if r.tiered() {
		if err := r.configureStore(&options); err != nil {
			return err
		}
	}
	if r.cluster, err = cluster.New(options); err != nil {
		return err
	}
	if r.tiered() {
		if err := r.store.Start(ctx); err != nil {
			return err
		}
	}
	if err := r.cluster.Start(); err != nil {
		return err
	}
	if r.client, err = r.cluster.Client(); err != nil {
		return err
	}
	r.admin = kadm.NewClient(r.client)
	if err := r.cluster.AwaitInSync(ctx, formLimit); err != nil {
		return fmt.Errorf("failed to form the cluster: %w", err)
	}
	limited, cancel := context.WithTimeout(ctx, formLimit)
	defer cancel()
	// Use small segments so that the round exercises segment rolls, index files and deletion. Clock faults must not
	// cause records to be deleted or rejected.
	configs := map[string]*string{"segment.bytes": kadm.StringPtr("1048576"), "retention.ms": kadm.StringPtr("-1"),
		"message.timestamp.after.max.ms": kadm.StringPtr(fmt.Sprint(math.MaxInt64))}
	var txnConfigs map[string]*string
	if r.tiered() {
		txnConfigs = tieredTopicConfigs()
		maps.Copy(configs, txnConfigs)
	}
	if err := r.cluster.CreateTopic(limited, r.admin, topic, partitions, configs); err != nil {
		return err
	}
	if err := r.cluster.CreateTopic(limited, r.admin, load.TxnTopic, load.TxnPartitions, txnConfigs); err != nil {
		return err
	}
	// Sample idle resource usage now, for comparison with a sample taken after the load.
	r.sample(true)
	r.load, err = load.Start(load.Options{Seeds: r.cluster.Addresses(), TLS: r.cluster.TLS, Login: r.cluster.Login(), Topic: topic,
		Partitions: partitions, Rate: r.rate, Library: r.config.library, Logs: r.dir, Members: r.members,
		Reread: r.tiered(), Begin: r.begin, Say: r.logf}, r.h)
	if err != nil {
		return err
	}
	r.nemesis = &schedule.Nemesis{Seed: r.seed, Families: r.config.families, Begin: r.begin, World: schedule.World{
		Cluster: r.cluster, Client: r.client, Admin: r.admin, Topic: topic, Partitions: partitions, Groups: load.Groups(), Say: r.logf,
		Socket: r.socket, Disks: r.disks, Proxy: r.proxy, Durable: r.config.durability == "fsync",
		Store: r.store, ReportViolation: r.reportViolation,
		ConsumedOffset: r.load.ConsumedOffset, History: r.h, Now: func() time.Duration { return time.Since(r.begin) },
	}}
	return nil
}

// clusterOptions returns the cluster options for the round.
func (r *round) clusterOptions() cluster.Options {
	o := cluster.Options{
		Dir: r.dir, Binary: r.binary, Nodes: r.config.nodes, Isolated: cluster.InWorld(), Secured: r.config.secured,
		Dynamic: r.config.has("quorum"), Say: r.logf, Before: r.dryRunRecovery,
		Properties: map[string]string{"log.durability": r.config.durability, "min.insync.replicas": fmt.Sprint(minISR),
			"log.journal.bytes":         "16777216", // small enough to be reused within a round
			"offsets.retention.minutes": fmt.Sprint(math.MaxInt32),
			"metadata.max.retention.ms": fmt.Sprint(math.MaxInt64)},
	}
	if r.config.roles == dedicated {
		o.Controllers = 3
	}
	if r.config.has("clock", "hang", "errors") {
		o.Binary = r.tagged
		o.Env = func(id int) []string { return []string{faults.Variable + "=" + r.socket(id)} }
	}
	if r.members {
		maps.Copy(o.Properties, map[string]string{
			"group.consumer.min.session.timeout.ms": "5000", "group.consumer.session.timeout.ms": fmt.Sprint(sessionTimeout.Milliseconds()),
			"group.consumer.min.heartbeat.interval.ms": "500", "group.consumer.heartbeat.interval.ms": "1000",
			"group.share.min.session.timeout.ms": "5000", "group.share.session.timeout.ms": fmt.Sprint(sessionTimeout.Milliseconds()),
			"group.share.min.heartbeat.interval.ms": "500", "group.share.heartbeat.interval.ms": "1000",
			"group.share.max.delivery.count.limit":    "25",
			"group.share.min.record.lock.duration.ms": "1000", "group.share.record.lock.duration.ms": fmt.Sprint(load.QueueLock.Milliseconds()),
		})
	}
	if r.config.has("power", "blackout", "full", "eio") {
		r.disks = map[int]*disk.Disk{}
		o.DataDir = func(id int) (string, error) {
			d, err := disk.Make(r.dir, fmt.Sprint("disk", id), diskMiB)
			if err != nil {
				return "", err
			}
			r.disks[id] = d
			return filepath.Join(d.Path(), "logs"), nil
		}
	}
	if r.config.has("proxy") {
		r.proxy = proxy.New(slog.New(slog.DiscardHandler))
		o.Front = func(id int, listener, address string) (string, error) {
			return r.proxy.Front(schedule.Front(listener, id), o.Listen(), address)
		}
	}
	return o
}

// socket returns the path of a node's fault control socket.
func (r *round) socket(id int) string { return filepath.Join(r.dir, fmt.Sprint("clock", id)) }

// heal clears all faults and waits for the cluster to recover. It also allows time for outstanding produce requests to
// complete.
func (r *round) heal(ctx context.Context, v *result) error {
	if err := r.cluster.Heal(); err != nil {
		return err
	}
	r.load.Settle()
	r.h.Record(func(h *history.History) { h.Healed = time.Since(r.begin) })
	if err := r.await(ctx, v, "every partition has a leader", history.LeaderLimit, func() error {
		return r.cluster.CheckLeaders(ctx, topic, load.TxnTopic, "__consumer_offsets")
	}); err != nil {
		return err
	}
	if err := r.await(ctx, v, "all replicas are in sync", history.ISRLimit, func() error {
		return r.cluster.CheckInSync(ctx, topic, load.TxnTopic, "__consumer_offsets")
	}); err != nil {
		return err
	}
	if r.load.Members {
		if err := r.await(ctx, v, "the consumer group is stable and balanced", 2*sessionTimeout, func() error {
			return r.load.CheckSettled(ctx, r.client)
		}); err != nil {
			return err
		}
	}
	r.sample(false)
	time.Sleep(history.LeaderLimit + calm - (time.Since(r.begin) - r.h.Healed))
	return nil
}

// await waits up to limit for a condition that the cluster must reach without intervention.
func (r *round) await(ctx context.Context, v *result, what string, limit time.Duration, done func() error) error {
	begin := time.Now()
	err := waittest.Poll(ctx, recoveryTimeout, cluster.PollInterval, done)
	one := history.Wait{What: what, Took: time.Since(begin), Limit: limit, Done: err == nil}
	r.h.Record(func(h *history.History) { h.Waits = append(h.Waits, one) })
	v.Healed = max(v.Healed, one.Took.Seconds())
	return err
}

// logf prints a line prefixed with the round's name.
func (r *round) logf(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	fmt.Printf("[%d] %s\n", r.seed, fmt.Sprintf(format, args...))
}

// reportViolation records an invariant violation detected during fault injection.
func (r *round) reportViolation(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.violations = append(r.violations, fmt.Sprintf(format, args...))
}

// close releases the round's resources. If the round failed, it first copies the data files next to the node logs,
// because the loop-mounted disks are deleted with their images.
func (r *round) close(code int) {
	if r.load != nil {
		r.load.Stop()
	}
	if r.client != nil {
		r.client.Close()
	}
	if r.cluster != nil {
		r.cluster.Close()
	}
	if r.proxy != nil {
		r.proxy.Close()
	}
	if r.store != nil {
		r.store.Kill()
	}
	for id, d := range r.disks {
		var err error
		if code == failed || code == harnessError {
			err = os.CopyFS(filepath.Join(r.dir, fmt.Sprintf("files%d", id)), os.DirFS(d.Path()))
		}
		if err := errors.Join(err, d.Close()); err != nil {
			r.logf("%v", err)
		}
	}
}
