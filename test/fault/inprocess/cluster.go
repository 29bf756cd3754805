package inprocess

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

const (
	clusterID = "4L6g3nShT-eMCtK--X86sw"
	// latency is the minimum one-way network latency. The maximum is twice that.
	latency = 200 * time.Microsecond
	// formTimeout is the timeout for a cluster to form, in simulated time.
	formTimeout = 30 * time.Second
)

// Cluster is a cluster of members, which are brokers and controllers, and their network.
type Cluster struct {
	T       testing.TB
	Seed    uint64
	Net     *Network
	Members []*Member
	Begin   time.Time

	rng       *rand.Rand
	log       *journal
	overrides []string
	observers int // number of members at the end of the list that are not in the quorum
	// noGroup omits the group consumer from workloads. While no broker is up, its client may wait for the network with
	// a mutex held, which stops the bubble's clock.
	noGroup  bool
	compacts bool // metadata logs may begin at a snapshot
	dynamic  bool // the quorum is formatted with initial controllers
	running  sync.WaitGroup

	mu         sync.Mutex
	violations []string
	clients    int
	open       []*kgo.Client
	work       []*Workload
}

// Run starts a cluster of n members in a synctest bubble and calls f once it has formed.
// Overrides are key=value for every node. The cluster is stopped when f returns.
func Run(t *testing.T, seed uint64, n int, overrides []string, f func(c *Cluster)) {
	t.Helper()
	RunWithObservers(t, seed, n, 0, overrides, f)
}

// RunWithObservers is like Run, but the last members are only brokers.
func RunWithObservers(t *testing.T, seed uint64, n, observers int, overrides []string, f func(c *Cluster)) {
	t.Helper()
	run(t, &Cluster{Seed: seed, overrides: overrides, observers: observers}, n, func(c *Cluster) {
		for _, m := range c.Members {
			m.Start()
		}
		c.AwaitBrokers(n)
		f(c)
	})
}

// run calls f in a synctest bubble, with n members of c that are formatted but not started.
func run(t *testing.T, c *Cluster, n int, f func(c *Cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c.T, c.Begin, c.log = t, time.Now(), newJournal(time.Now())
		c.rng, c.Net = rand.New(rand.NewPCG(c.Seed, 1)), NewNetwork(rand.New(rand.NewPCG(c.Seed, 2)), latency)
		for id := 1; id <= n; id++ {
			c.Members = append(c.Members, &Member{ID: int32(id), Host: fmt.Sprintf("10.0.0.%d", id), c: c, files: vfstest.NewMem()})
		}
		for _, m := range c.Members {
			if err := m.format(); err != nil {
				t.Fatal(err)
			}
		}
		defer c.end()
		f(c)
	})
}

// controllers returns the members that have the controller role.
func (c *Cluster) controllers() []*Member { return c.Members[:len(c.Members)-c.observers] }

// settings returns a node's properties.
func (m *Member) settings() []string {
	var voters, servers []string
	for _, other := range m.c.controllers() {
		voters = append(voters, fmt.Sprintf("%d@%s", other.ID, other.controllerAddress()))
		servers = append(servers, other.controllerAddress())
	}
	controllers := "controller.quorum.voters=" + strings.Join(voters, ",")
	if m.c.dynamic {
		controllers = "controller.quorum.bootstrap.servers=" + strings.Join(servers, ",")
	}
	roles, listeners := "broker,controller", fmt.Sprintf("PLAINTEXT://%s,CONTROLLER://%s", m.Address(), m.controllerAddress())
	if !m.isController() {
		roles, listeners = "broker", "PLAINTEXT://"+m.Address()
	}
	return slices.Concat([]string{
		fmt.Sprintf("node.id=%d", m.ID),
		fmt.Sprint("num.replica.fetchers=", 1+(m.ID-1)%3), // the default depends on the cores
		controllers,
		"process.roles=" + roles, "listeners=" + listeners,
		"controller.listener.names=CONTROLLER", "inter.broker.listener.name=PLAINTEXT",
		"log.dirs=" + dataDir, "offsets.topic.num.partitions=2", "offsets.topic.replication.factor=3",
		"default.replication.factor=3", "min.insync.replicas=2", "group.initial.rebalance.delay.ms=0",
		"replica.lag.time.max.ms=5000", "metrics.listener=none", "console.listener=none", "log.journal.bytes=262144",
		"log.durability=os", // so that a power failure loses records, from which replication must recover; other tests enable fsync
	}, m.c.overrides, m.Overrides)
}

// end stops all clients and nodes, because a remaining goroutine would keep the synctest bubble open.
func (c *Cluster) end() {
	c.Net.Heal()
	for _, w := range c.work { // stop workloads that were not verified
		w.stop()
	}
	for _, client := range c.open {
		client.Close()
	}
	for _, m := range c.Members {
		m.unstall()
		m.SlowDisk(0)
		if m.Running() {
			m.proc.end(false)
		}
	}
	c.running.Wait()
	for _, w := range c.work {
		w.running.Wait()
	}
	for _, text := range c.log.bugs() {
		c.failf("unexpected log line: %s", text)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, f := range c.violations {
		c.T.Errorf("seed %d: %s", c.Seed, f)
	}
	if c.T.Failed() {
		c.T.Logf("seed %d, tail of the nodes' logs:\n%s", c.Seed, c.log.tail())
	}
}

// failf records a violation, which fails the test when the cluster stops.
func (c *Cluster) failf(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.violations) < 30 {
		c.violations = append(c.violations, fmt.Sprintf(format, args...))
	}
}

// logf adds a line from the test to the combined log of the nodes.
func (c *Cluster) logf(format string, args ...any) { c.log.note(fmt.Sprintf(format, args...)) }

// newestImage returns the newest image that any running node has.
func (c *Cluster) newestImage() *metadata.Image {
	newest := metadata.Empty()
	for _, m := range c.Members {
		if image := m.image(); image != nil && image.EndOffset() > newest.EndOffset() {
			newest = image
		}
	}
	return newest
}

// now returns the simulated time since the cluster started.
func (c *Cluster) now() time.Duration { return time.Since(c.Begin) }

// Client returns a client on its own host. It is closed with the cluster.
func (c *Cluster) Client(opts ...kgo.Opt) *kgo.Client {
	c.T.Helper()
	c.mu.Lock()
	c.clients++
	host := fmt.Sprintf("10.0.1.%d", c.clients)
	c.mu.Unlock()
	var seeds []string
	for _, m := range c.Members {
		seeds = append(seeds, m.Address())
	}
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(seeds...), kgo.Dialer(c.Net.dialer(host)), kgo.MetadataMinAge(50 * time.Millisecond),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.RequestTimeoutOverhead(2 * time.Second),
	}, opts...)...)
	if err != nil {
		c.T.Fatal(err)
	}
	c.mu.Lock()
	c.open = append(c.open, client)
	c.mu.Unlock()
	return client
}

// Admin returns an admin client.
func (c *Cluster) Admin(opts ...kgo.Opt) *kadm.Client { return kadm.NewClient(c.Client(opts...)) }

// CreateTopic creates a topic and retries until it exists.
func (c *Cluster) CreateTopic(name string, partitions int32, configs ...string) {
	c.T.Helper()
	settings := map[string]*string{}
	for _, kv := range configs {
		key, value, _ := strings.Cut(kv, "=")
		settings[key] = &value
	}
	admin, tried := c.Admin(), false
	c.Within(formTimeout, "the topic "+name, func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		r, err := admin.CreateTopics(ctx, partitions, 3, settings, name)
		if err == nil {
			err = r[name].Err
		}
		if errors.Is(err, kerr.TopicAlreadyExists) && tried {
			return nil // created by an earlier request whose response was lost
		}
		tried = true
		return err
	})
}

// Within retries try until it succeeds, and fails the test after limit in simulated time.
func (c *Cluster) Within(limit time.Duration, what string, try func() error) {
	c.T.Helper()
	if err := waittest.Poll(context.Background(), limit, 50*time.Millisecond, try); err != nil {
		c.failf("%s: %v", what, err)
		c.T.FailNow()
	}
}

// AwaitBrokers waits until every running member sees this number of unfenced brokers.
func (c *Cluster) AwaitBrokers(want int) {
	c.T.Helper()
	c.Within(formTimeout, fmt.Sprintf("%d brokers", want), func() error {
		for _, m := range c.Members {
			if !m.Running() {
				continue
			}
			image := m.image()
			if image == nil {
				return fmt.Errorf("node %d has not started", m.ID)
			}
			n := 0
			for b := range image.Brokers() {
				if !b.Fenced {
					n++
				}
			}
			if n != want {
				return fmt.Errorf("node %d sees %d unfenced brokers", m.ID, n)
			}
		}
		return nil
	})
}
