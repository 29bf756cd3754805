package inprocess

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/health"
)

// detectionLimit is the time within which a fault must be reported.
const detectionLimit = 10 * time.Second

// healthObserver observes a cluster in the three ways that use the health model.
type healthObserver struct {
	c       *Cluster
	console *sampler.Sampler
}

// openSampler returns a sampler that bootstraps from the first member.
func (c *Cluster) openSampler() *sampler.Sampler {
	o := sampler.Options{Bootstrap: []string{c.Members[0].Address()}, Dial: c.Net.dialer("10.0.2.1")}
	k, err := sampler.Open(context.Background(), "test", o, slog.New(slog.DiscardHandler), time.Now)
	c.noError(err)
	return k
}

// runObserved runs f on a healthy cluster of three nodes with the topic t.
func runObserved(t *testing.T, overrides []string, f func(c *Cluster, h *healthObserver)) {
	t.Parallel()
	Run(t, 1, 3, append(overrides, "transaction.state.log.num.partitions=1"), func(c *Cluster) {
		c.CreateTopic("t", 3)
		h := &healthObserver{c, c.openSampler()}
		h.console.Start()
		defer h.console.Close()
		h.awaitHealthy()
		f(c, h)
	})
}

func (h *healthObserver) report() health.Report {
	return health.Evaluate(h.console.Observe(context.Background()))
}

// diagnose returns the report of `brolga doctor`.
func (h *healthObserver) diagnose() health.Report {
	k := h.c.openSampler()
	defer k.Close()
	return health.Evaluate(k.Diagnose(context.Background()))
}

// await checks that the console and doctor report a finding in time. The summary and cause must contain text.
func (h *healthObserver) await(name health.Name, text string) {
	h.c.T.Helper()
	check := func(r health.Report) error {
		if f := r.Find(name); f == nil || !strings.Contains(f.Summary+": "+f.Cause, text) || f.Remedy == "" {
			return fmt.Errorf("got %+v", r.Findings)
		}
		return nil
	}
	start := time.Now()
	h.c.Within(detectionLimit, fmt.Sprintf("console: %s with %q", name, text), func() error { return check(h.report()) })
	detected := time.Now()
	if err := check(h.diagnose()); err != nil || time.Since(detected) > detectionLimit {
		h.c.T.Errorf("doctor: want %s with %q, took %v: %v", name, text, time.Since(detected), err)
	}
	h.c.T.Logf("%s: console %v, doctor %v", name, detected.Sub(start), time.Since(detected))
}

// awaitMetric checks that a node exports a finding.
func (h *healthObserver) awaitMetric(m *Member, name health.Name) {
	h.c.T.Helper()
	h.c.Within(detectionLimit, fmt.Sprintf("node %d: %s", m.ID, name), func() error {
		if r := m.Node().Health(); r.Find(name) == nil {
			return fmt.Errorf("got %s", r.Summary)
		}
		return nil
	})
}

// problems returns an error if the console or a node has a finding.
func (h *healthObserver) problems() error { return h.problemsExcept() }

// problemsExcept is like problems, but leaves the named findings to the caller.
func (h *healthObserver) problemsExcept(expected ...health.Name) error {
	r := h.report()
	warnings := slices.DeleteFunc(slices.Clone(r.Findings), func(f health.Finding) bool { return f.Severity == health.Notice })
	unexpected := func(f health.Finding) bool { return !slices.Contains(expected, f.Name) }
	onlyExpected := len(warnings) > 0 && !slices.ContainsFunc(warnings, unexpected)
	if !onlyExpected && !strings.HasPrefix(r.Summary, fmt.Sprintf("Healthy: %d brokers", len(h.c.Members))) {
		return fmt.Errorf("console: %s %+v", r.Summary, r.Findings)
	}
	for _, m := range h.c.Members {
		if m.Node() == nil {
			return fmt.Errorf("node %d has not started", m.ID)
		}
		for _, finding := range m.Node().Health().Findings {
			if unexpected(finding) {
				return fmt.Errorf("node %d: %+v", m.ID, finding)
			}
		}
	}
	return nil
}

func (h *healthObserver) awaitHealthy() {
	h.c.T.Helper()
	h.c.Within(2*detectionLimit, "no findings", h.problems)
	if r := h.diagnose(); len(r.Findings) > 0 {
		h.c.T.Errorf("doctor: %+v", r.Findings)
	}
}

func TestHealthOfKilledBroker(t *testing.T) {
	runObserved(t, nil, func(c *Cluster, h *healthObserver) {
		_, err := c.Admin().CreateTopic(context.Background(), 3, 1, nil, "single")
		c.noError(err)
		c.Members[1].Kill()
		h.await(health.BrokerDown, "broker 2 is down: Broker 2 at 10.0.0.2:9092 refused the connection")
		h.await(health.OfflinePartitions, "1 offline partition: No in-sync replica is available to lead single-")
		h.await(health.UnderReplicated, "broker 2")
		h.awaitMetric(c.Members[0], health.BrokerDown)
		h.awaitMetric(c.Members[0], health.OfflinePartitions)
		c.Members[1].Start()
		h.awaitHealthy()
	})
}

func TestHealthOfFrozenBroker(t *testing.T) {
	runObserved(t, nil, func(c *Cluster, h *healthObserver) {
		for _, m := range c.Members[1:] {
			m.Pause()
			h.await(health.BrokerDown, fmt.Sprintf("broker %d is down: Broker %[1]d at %s does not respond", m.ID, m.Address()))
			m.Resume()
			h.awaitHealthy()
		}
	})
}

func TestHealthOfFrozenMajority(t *testing.T) {
	runObserved(t, nil, func(c *Cluster, h *healthObserver) {
		c.Members[1].Pause()
		c.Members[2].Pause()
		h.await(health.NoQuorum, "no active controller")
		if !h.console.Freshness().Interrupted() {
			t.Error("sampling is not reported as interrupted")
		}
		c.Members[1].Resume()
		c.Members[2].Resume()
		h.awaitHealthy()
	})
}

func TestHealthWithoutQuorum(t *testing.T) {
	runObserved(t, nil, func(c *Cluster, h *healthObserver) {
		c.Members[1].Kill()
		c.Members[2].Kill()
		h.await(health.NoQuorum, "no active controller")
		h.await(health.BrokerDown, "brokers 2, 3 are down")
		h.awaitMetric(c.Members[0], health.NoQuorum)
		fresh := h.console.Freshness()
		if !fresh.Metadata(h.report()).Stale || !fresh.Topic(h.console.Meta.Newest.Load().Topics["t"]).Stale {
			t.Error("the metadata and offsets are not marked as stale")
		}
		c.Members[0].Kill()
		h.await(health.ClusterUnreachable, ":9092 refused the connection")
		h.await(health.ClusterUnreachable, "10.0.0.1:9092") // the console lists it together with the other brokers
		for _, m := range c.Members {
			m.Start()
		}
		h.awaitHealthy()
	})
}

// TestHealthOfNetworkPartition verifies that a network partition is reported when the observer can reach both sides and
// its bootstrap server is on the minority side.
func TestHealthOfNetworkPartition(t *testing.T) {
	runObserved(t, nil, func(c *Cluster, h *healthObserver) {
		c.Net.Split([]string{"10.0.0.1"}, []string{"10.0.0.2", "10.0.0.3"})
		h.await(health.BrokerIsolated, "broker 1 is cut off")
		h.await(health.UnderReplicated, "broker 1")
		h.awaitMetric(c.Members[0], health.NoQuorum)
		c.Net.Heal()
		h.awaitHealthy()

		c.Net.Split([]string{"10.0.0.2"}, []string{"10.0.2.1"})
		h.await(health.BrokerUnreachable, "broker 2 is running but unreachable")
		c.Net.Heal()
		h.awaitHealthy()
	})
}

func TestHealthOfFullDisk(t *testing.T) {
	runObserved(t, nil, func(c *Cluster, h *healthObserver) {
		c.useSmallDisks()
		c.Members[1].fillDisk()
		h.await(health.DiskFull, "disk full on broker 2: Log directory /data")
		h.awaitMetric(c.Members[1], health.DiskFull)
		c.Members[1].freeDisk()
		h.awaitHealthy()
	})
}

func TestHealthOfFailedDisk(t *testing.T) {
	runObserved(t, []string{"log.dirs=" + dataDir + "," + metaDir}, func(c *Cluster, h *healthObserver) {
		m := c.Members[1]
		m.proc.disk.breakDir(metaDir)
		client := c.Client(kgo.DisableIdempotentWrite(), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		for p := range int32(3) {
			client.Produce(context.Background(), &kgo.Record{Topic: "t", Partition: p}, nil)
		}
		h.await(health.LogDirOffline, "Log directory /meta on broker 2 has failed")
		h.awaitMetric(m, health.LogDirOffline)
		m.Kill()
		m.Start()
		h.awaitHealthy()
	})
}

// consume runs a read_committed consumer with the default commit interval until stop is called.
func (c *Cluster) consume(group string, opts ...kgo.Opt) (stop func()) {
	client := c.Client(append(opts, kgo.ConsumeTopics("t"), kgo.ConsumerGroup(group), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
	return repeat(0, func(ctx context.Context) { client.PollFetches(ctx) })
}

// repeat calls f with pauses until stop is called.
func repeat(pause time.Duration, f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			f(ctx)
			time.Sleep(pause)
		}
	})
	return func() { cancel(); running.Wait() }
}

func TestHealthOfGroupBlockedByTransaction(t *testing.T) {
	runObserved(t, nil, func(c *Cluster, h *healthObserver) {
		c.configureQueue("g", "lag.warning.ms=60000")
		defer c.consume("g", kgo.GreedyAutoCommit())()
		producer := c.Client(kgo.TransactionalID("shop"), kgo.TransactionTimeout(10*time.Minute))
		for range 2 { // first without committed offsets, then with them
			c.noError(producer.BeginTransaction())
			c.noError(producer.ProduceSync(context.Background(), &kgo.Record{Topic: "t", Key: []byte("k")}).FirstErr())
			for range 45 { // as a job does between two checkpoints
				time.Sleep(time.Second)
				c.noError(h.problems())
			}
			h.awaitHealthy()
			time.Sleep(15 * time.Second)
			h.await(health.GroupBlocked, "by transaction shop of producer")
			c.noError(producer.EndTransaction(context.Background(), kgo.TryCommit))
			h.awaitHealthy()
		}
	})
}

// The age of a transaction must not include the time for which its partition was idle before.
func TestHealthIgnoresNewTransactionInIdlePartition(t *testing.T) {
	runObserved(t, []string{"group.lag.warning.ms=15000"}, func(c *Cluster, h *healthObserver) {
		defer c.consume("g", kgo.GreedyAutoCommit())()
		producer := c.Client(kgo.TransactionalID("shop"))
		for range 2 { // the commit marker leaves the group with a lag of 1
			c.noError(producer.BeginTransaction())
			c.noError(producer.ProduceSync(context.Background(), &kgo.Record{Topic: "t", Key: []byte("k")}).FirstErr())
			for second := range 20 {
				if second == 5 {
					c.noError(producer.EndTransaction(context.Background(), kgo.TryCommit))
				}
				time.Sleep(time.Second)
				c.noError(h.problems())
			}
		}
	})
}

func TestHealthOfSlowConsumer(t *testing.T) {
	runObserved(t, []string{"group.lag.warning.ms=20000"}, func(c *Cluster, h *healthObserver) {
		producer, consumer := c.Client(kgo.DisableIdempotentWrite()), c.Client(kgo.ConsumeTopics("t"), kgo.ConsumerGroup("g"))
		stopProducer := repeat(time.Second, func(ctx context.Context) {
			for range 20 {
				producer.Produce(ctx, &kgo.Record{Topic: "t", Key: []byte("k")}, nil)
			}
		})
		defer stopProducer()
		defer repeat(time.Second, func(ctx context.Context) { consumer.PollRecords(ctx, 10) })()
		c.Within(time.Minute, "a late group", func() error {
			if r := h.report(); r.Find(health.GroupLate) == nil || !strings.Contains(r.Findings[0].Cause, "too slowly") {
				return fmt.Errorf("got %s", r.Summary)
			}
			return nil
		})
		stopProducer()
		time.Sleep(time.Minute)
		h.awaitHealthy()
	})
}

// Both groups stop committing while offsets keep arriving, but only one has records to read.
func TestHealthOfLatePartition(t *testing.T) {
	runObserved(t, nil, func(c *Cluster, h *healthObserver) {
		c.Members[1].Node().ObserveClientsWith(h.console.ObserveClients)
		c.CreateTopic("aborted", 1)
		for group, topic := range map[string]string{"g": "t", "idle": "aborted"} {
			c.configureQueue(group, "lag.warning.ms=60000")
			offsets := kadm.Offsets{}
			offsets.AddOffset(topic, 0, 0, -1)
			c.noError(c.Admin().CommitAllOffsets(context.Background(), group, offsets))
			c.Client(kgo.ConsumeTopics(topic), kgo.ConsumerGroup(group), kgo.DisableAutoCommit())
		}
		producer := c.Client(kgo.DisableIdempotentWrite(), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		transactional := c.Client(kgo.TransactionalID("shop"))
		defer repeat(time.Second, func(context.Context) {
			ctx := context.Background() // an interrupted transaction would stay open
			producer.Produce(ctx, &kgo.Record{Topic: "t"}, nil)
			_ = transactional.BeginTransaction()
			transactional.ProduceSync(ctx, &kgo.Record{Topic: "aborted"})
			_ = transactional.EndTransaction(ctx, kgo.TryAbort)
		})()
		time.Sleep(2 * time.Minute)
		h.await(health.GroupLate, "group g is late at t-0, offset 0")
		events := h.console.Store.Events(h.console.Viewer(context.Background()), time.Now(), history.EventQuery{Group: "g", Limit: 1}).Events
		if len(events) != 1 || events[0].Sentence != "Group g is late at t-0, offset 0." {
			t.Errorf("events: %+v", events)
		}
	})
}

// A group that has committed past an open transaction uses read_uncommitted, so the transaction does not keep it from reading.
func TestHealthOfLateGroupPastOpenTransaction(t *testing.T) {
	runObserved(t, []string{"group.lag.warning.ms=20000"}, func(c *Cluster, h *healthObserver) {
		c.Members[1].Node().ObserveClientsWith(h.console.ObserveClients)
		producer := c.Client(kgo.TransactionalID("shop"), kgo.TransactionTimeout(10*time.Minute), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		c.noError(producer.BeginTransaction())
		c.noError(producer.ProduceSync(context.Background(), &kgo.Record{Topic: "t"}, &kgo.Record{Topic: "t"}).FirstErr())
		for group, offset := range map[string]int64{"before": 0, "past": 1} {
			offsets := kadm.Offsets{}
			offsets.AddOffset("t", 0, offset, -1)
			c.noError(c.Admin().CommitAllOffsets(context.Background(), group, offsets))
		}
		time.Sleep(time.Minute)
		h.await(health.GroupLateWithoutMembers, "group past is late and has no members: Offset 1 of t-0")
	})
}

// TestHealthyMixedLoadRaisesNoFinding verifies that a healthy load causes no finding. The load has plain and
// transactional producers, two consumers, and topics that are created and deleted.
func TestHealthyMixedLoadRaisesNoFinding(t *testing.T) {
	length := 2 * time.Minute
	if os.Getenv("BROLGA_TEST_FULL") == "1" {
		length = 10 * time.Minute
	}
	runObserved(t, nil, func(c *Cluster, h *healthObserver) {
		producer, transactional, admin := c.Client(kgo.DisableIdempotentWrite()), c.Client(kgo.TransactionalID("shop")), c.Admin()
		for _, stop := range []func(){
			c.consume("first"), c.consume("second", kgo.AutoCommitInterval(30*time.Second)),
			repeat(250*time.Millisecond, func(ctx context.Context) {
				for range 5 {
					producer.Produce(ctx, &kgo.Record{Topic: "t"}, nil)
				}
			}),
			repeat(time.Second, func(context.Context) {
				ctx := context.Background() // an interrupted transaction would stay open
				_ = transactional.BeginTransaction()
				transactional.ProduceSync(ctx, &kgo.Record{Topic: "t"})
				time.Sleep(3 * time.Second)
				_ = transactional.EndTransaction(ctx, time.Now().Unix()%3 != 0)
			}),
			repeat(7*time.Second, func(ctx context.Context) {
				_, _ = admin.CreateTopic(ctx, 2, 3, nil, "temporary")
				time.Sleep(2 * time.Second)
				_, _ = admin.DeleteTopic(ctx, "temporary")
			}),
		} {
			defer stop()
		}
		for end := time.Now().Add(length); time.Now().Before(end); time.Sleep(500 * time.Millisecond) {
			c.noError(h.problems())
		}
		for _, name := range []string{"first", "second"} {
			if g := h.console.Groups.Newest.Load().Get(name); g == nil || len(g.Commits) == 0 {
				t.Errorf("group %s has not committed offsets", name)
			}
		}
	})
}

func TestHealthNamesTheControllersOfALostQuorum(t *testing.T) {
	runObserved(t, nil, func(c *Cluster, h *healthObserver) {
		c.Members[1].Kill()
		c.Members[2].Kill()
		c.Within(2*detectionLimit, "the controllers' addresses", func() error {
			if f := h.report().Find(health.NoQuorum); f == nil || !strings.Contains(f.Cause, "10.0.0.3:") {
				return fmt.Errorf("got %+v", f)
			}
			return nil
		})
		c.Members[1].Start()
		c.Members[2].Start()
	})
}
