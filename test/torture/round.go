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

	"github.com/brolga-io/brolga/test/testcluster/history"
	"github.com/brolga-io/brolga/test/torture/cluster"
	"github.com/brolga-io/brolga/test/torture/disk"
	"github.com/brolga-io/brolga/test/torture/faults"
	"github.com/brolga-io/brolga/test/torture/load"
	"github.com/brolga-io/brolga/test/torture/proxy"
	"github.com/brolga-io/brolga/test/torture/schedule"
)

const (
	topic      = "torture"
	partitions = 6
	minISR     = 2

	formLimit = 60 * time.Second
	// healLimit is how long recovery may take after the last fault. Invariant I24 allows 60 s, but
	// several rounds share a machine.
	healLimit = 120 * time.Second
	stopLimit = 40 * time.Second
	diskMiB   = 512
	// memberSession is the session time-out of groups of KIP-848.
	memberSession = 10 * time.Second
	// queueLimit is how long a share group may need for its last records.
	queueLimit = 30 * time.Second
	calm       = 2 * time.Second
)

// round is the state of one round.
type round struct {
	*options
	shape
	begin   time.Time
	cluster *cluster.Cluster
	client  *kgo.Client
	admin   *kadm.Client
	load    *load.Load
	nemesis *schedule.Nemesis
	disks   map[int]*disk.Disk
	proxy   *proxy.Proxy
	h       *history.History

	mu       sync.Mutex
	findings []string // running faults
}

// runRound runs a round and returns its exit code.
func runRound(ctx context.Context, o *options) int {
	for _, f := range o.families() {
		if why := o.whyUnusable(f); why != "" {
			fmt.Fprintf(os.Stderr, "torture: %s: %s\n", f, why)
			return trouble
		}
	}
	r := &round{options: o, shape: o.shape(), begin: time.Now(), h: &history.History{MinISR: minISR}}
	r.say("seed %d: %v", o.seed, r.shape)
	code := trouble
	defer func() { r.close(code) }()
	v := verdict{Seed: o.seed, Shape: r.shape.String(), Seconds: o.seconds}
	if err := r.run(ctx, &v); err != nil {
		v.Trouble = append(v.Trouble, err.Error())
	}
	if r.load != nil {
		v.Trouble = append(v.Trouble, r.load.Errors()...)
	}
	v.Found = append(v.Found, r.findings...)
	code = v.close(r)
	return code
}

// run executes everything before the checks.
func (r *round) run(ctx context.Context, v *verdict) error {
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
		v.Found = append(v.Found, "I24 liveness after heal: "+err.Error())
		r.load.Stop()
		return nil
	}
	if r.load.StopProducers(); r.load.Members {
		if err := r.await(ctx, v, "a share group has got every record", queueLimit, func() error {
			return r.load.CheckQueue(r.admin)
		}); err != nil {
			v.Found = append(v.Found, "I24 liveness after heal: "+err.Error())
		}
	}
	r.load.Stop()
	if err := r.load.Finish(); err != nil {
		v.Found = append(v.Found, "I24 liveness after heal: "+err.Error())
	}
	time.Sleep(calm)
	r.sample(true)
	return r.runCheckers(v)
}

// start starts the cluster, the clients and the faults.
func (r *round) start(ctx context.Context) error {
	var err error
	if r.cluster, err = cluster.New(r.clusterOptions()); err != nil {
		return err
	}
	if err := r.cluster.Start(); err != nil {
		return err
	}
	if r.client, err = r.cluster.Client(); err != nil {
		return err
	}
	r.admin = kadm.NewClient(r.client)
	if err := r.cluster.AwaitInSync(ctx, formLimit); err != nil {
		return fmt.Errorf("the cluster does not form: %w", err)
	}
	limited, cancel := context.WithTimeout(ctx, formLimit)
	defer cancel()
	// Small segments, so that the round includes new segments, index files and deletions. Faults
	// change the clocks, which must not delete or reject records.
	configs := map[string]*string{"segment.bytes": kadm.StringPtr("1048576"), "retention.ms": kadm.StringPtr("-1"),
		"message.timestamp.after.max.ms": kadm.StringPtr(fmt.Sprint(math.MaxInt64))}
	if err := r.cluster.CreateTopic(limited, r.admin, topic, partitions, configs); err != nil {
		return err
	}
	if err := r.cluster.CreateTopic(limited, r.admin, load.TxnTopic, load.TxnPartitions, nil); err != nil {
		return err
	}
	// Measure resource usage without clients before and after the load, to compare them.
	r.sample(true)
	r.load, err = load.Start(load.Options{Seeds: r.cluster.Addresses(), TLS: r.cluster.TLS, Login: r.cluster.Login(), Topic: topic,
		Partitions: partitions, Rate: r.rate, Library: r.shape.library, Logs: r.dir, Transactions: !r.shape.has("upgrade", "mixed"),
		Members: r.members && !r.shape.has("upgrade", "mixed"),
		Begin:   r.begin, Say: r.say}, r.h)
	if err != nil {
		return err
	}
	r.nemesis = &schedule.Nemesis{Seed: r.seed, Families: r.shape.families, Begin: r.begin, World: schedule.World{
		Cluster: r.cluster, Client: r.client, Admin: r.admin, Topic: topic, Partitions: partitions, Groups: load.Groups(), Say: r.say,
		Socket: r.socket, Disks: r.disks, Proxy: r.proxy, Durable: r.shape.durability == "fsync", Older: r.older,
		Newer: r.binary, ReportViolation: r.reportViolation,
		ConsumedOffset: r.load.ConsumedOffset, History: r.h, Now: func() time.Duration { return time.Since(r.begin) },
	}}
	return nil
}

// clusterOptions returns the cluster options for the shape.
func (r *round) clusterOptions() cluster.Options {
	o := cluster.Options{
		Dir: r.dir, Binary: r.binary, Nodes: r.shape.nodes, Isolated: cluster.InWorld(), Secured: r.shape.secured,
		Dynamic: r.shape.has("quorum"), Say: r.say, Before: r.rehearse,
		Properties: map[string]string{"log.durability": r.shape.durability, "min.insync.replicas": fmt.Sprint(minISR),
			"offsets.retention.minutes": fmt.Sprint(math.MaxInt32),
			"metadata.max.retention.ms": fmt.Sprint(math.MaxInt64)},
	}
	if r.shape.roles == dedicated {
		o.Controllers = 3
	}
	if r.shape.has("clock", "hang", "errors") {
		o.Binary = r.tagged
		o.Env = func(id int) []string { return []string{faults.Variable + "=" + r.socket(id)} }
	}
	if r.shape.has("upgrade", "mixed") {
		o.Binary = r.older
	} else if r.members {
		maps.Copy(o.Properties, map[string]string{
			"group.consumer.min.session.timeout.ms": "5000", "group.consumer.session.timeout.ms": fmt.Sprint(memberSession.Milliseconds()),
			"group.consumer.min.heartbeat.interval.ms": "500", "group.consumer.heartbeat.interval.ms": "1000",
			"group.share.min.session.timeout.ms": "5000", "group.share.session.timeout.ms": fmt.Sprint(memberSession.Milliseconds()),
			"group.share.min.heartbeat.interval.ms": "500", "group.share.heartbeat.interval.ms": "1000",
			"group.share.max.delivery.count.limit":    "25",
			"group.share.min.record.lock.duration.ms": "1000", "group.share.record.lock.duration.ms": fmt.Sprint(load.QueueLock.Milliseconds()),
		})
	}
	if r.shape.has("power", "blackout", "full", "eio") {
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
	if r.shape.has("proxy") {
		r.proxy = proxy.New(slog.New(slog.DiscardHandler))
		o.Front = func(id int, listener, address string) (string, error) {
			return r.proxy.Front(schedule.Front(listener, id), o.Listen(), address)
		}
	}
	return o
}

// socket returns the path of the socket for a node's clock.
func (r *round) socket(id int) string { return filepath.Join(r.dir, fmt.Sprint("clock", id)) }

// heal ends all faults and waits until the cluster has recovered. It also waits as long as
// producers may have to wait for responses.
func (r *round) heal(ctx context.Context, v *verdict) error {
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
		if err := r.await(ctx, v, "the members of a group share its partitions", 2*memberSession, func() error {
			return r.load.CheckSettled(ctx, r.client)
		}); err != nil {
			return err
		}
	}
	r.sample(false)
	time.Sleep(history.LeaderLimit + calm - (time.Since(r.begin) - r.h.Healed))
	return nil
}

// await waits for something that must happen by itself within a limit.
func (r *round) await(ctx context.Context, v *verdict, what string, limit time.Duration, done func() error) error {
	begin := time.Now()
	err := r.cluster.Eventually(ctx, healLimit, done)
	one := history.Wait{What: what, Took: time.Since(begin), Limit: limit, Done: err == nil}
	r.h.Record(func(h *history.History) { h.Waits = append(h.Waits, one) })
	v.Healed = max(v.Healed, one.Took.Seconds())
	return err
}

// say prints a line with the round's name.
func (r *round) say(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	fmt.Printf("[%d] %s\n", r.seed, fmt.Sprintf(format, args...))
}

// reportViolation records a violation that a fault has detected.
func (r *round) reportViolation(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.findings = append(r.findings, fmt.Sprintf(format, args...))
}

// close releases everything. After a failed round, the files are copied next to the logs,
// because simulated disks are deleted with their images.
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
	for id, d := range r.disks {
		var err error
		if code == failed || code == trouble {
			err = os.CopyFS(filepath.Join(r.dir, fmt.Sprintf("files%d", id)), os.DirFS(d.Path()))
		}
		if err := errors.Join(err, d.Close()); err != nil {
			r.say("%v", err)
		}
	}
}
