//go:build integration

package differential

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const (
	userCount = 64 // the maximum number of concurrent sequences
	password  = "secret"
)

type broker struct {
	*harness.Broker
	saslAddress string
}

// cluster is a node of Kafka and a node of brolga with the same configuration.
type cluster struct {
	brokers  [2]*broker
	users    chan string // the users that no sequence has
	intended []Difference
	coverage *coverage
}

// configs keep the brokers from doing anything on a timer while a sequence runs.
func configs() []string {
	all := []string{
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users=User:ANONYMOUS",
		"sasl.enabled.mechanisms=PLAIN",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
		"transaction.state.log.num.partitions=2",
		"share.coordinator.state.topic.num.partitions=2",
		"log.cleaner.backoff.ms=86400000",
		"log.retention.check.interval.ms=86400000",
		"log.initial.task.delay.ms=86400000",
		"log.index.size.max.bytes=4096",
		"controller.quorum.append.linger.ms=0",
		"group.consumer.assignors=range,uniform", // the only assignor whose result is specified
		"group.streams.initial.rebalance.delay.ms=0",
		fmt.Sprint("group.max.session.timeout.ms=", longTimeoutMs),
		fmt.Sprint("group.share.record.lock.duration.ms=", longTimeoutMs),
		fmt.Sprint("group.share.max.record.lock.duration.ms=", longTimeoutMs),
	}
	for _, kind := range []string{consumer, share, streams} {
		all = append(all,
			fmt.Sprintf("group.%s.session.timeout.ms=%d", kind, longTimeoutMs),
			fmt.Sprintf("group.%s.max.session.timeout.ms=%d", kind, longTimeoutMs),
			fmt.Sprintf("group.%s.assignment.interval.ms=0", kind))
	}
	return all
}

// kafkaBehavior overrides the defaults in which brolga differs. Kafka ignores these configs.
var kafkaBehavior = []string{
	"log.durability=os", "group.share.retry.backoff.ms=0", "group.share.failed.records=drop", "group.share.isolation.level=read_uncommitted",
}

func startCluster(t *testing.T, overrides ...string) *cluster {
	t.Helper()
	intended, err := Intended()
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{users: make(chan string, userCount), intended: intended, coverage: newCoverage()}
	var logins strings.Builder
	for i := range userCount {
		c.users <- fmt.Sprint("user", i)
		fmt.Fprintf(&logins, " user_user%d=%q", i, password)
	}
	for i, start := range []func(testing.TB, ...string) *harness.Broker{kafka: harness.StartKafka, brolga: harness.Start} {
		port := harness.FreePorts(t, 2)
		b := &broker{saslAddress: fmt.Sprint("127.0.0.1:", port+1)}
		listeners := []string{
			fmt.Sprintf("listeners=PLAINTEXT://127.0.0.1:%d,SASL_PLAINTEXT://%s", port, b.saslAddress),
			fmt.Sprintf("listener.name.sasl_plaintext.plain.sasl.jaas.config=%s required%s;", auth.PlainModule, &logins),
		}
		b.Broker = start(t, slices.Concat(configs(), kafkaBehavior, listeners, overrides)...)
		c.brokers[i] = b
	}
	c.awaitCoordinators()
	return c
}

// restart restarts both brokers, either after SIGKILL or after a clean shutdown.
func (c *cluster) restart(t *testing.T, kill bool, overrides ...string) {
	t.Helper()
	for _, b := range c.brokers {
		if kill {
			b.Kill()
		} else {
			b.Stop(t)
		}
		b.Restart(t, overrides...)
	}
	c.awaitCoordinators()
}

// awaitCoordinators creates the internal topics, and waits until their partitions have been loaded.
func (c *cluster) awaitCoordinators() {
	s := c.newSession(time.Second)
	defer s.close()
	s.onBoth(func(side *side) {
		for keyType, key := range []string{"g", "t", fmt.Sprintf("g:%s:0", wire.UUID{0: 1})} {
			mustFinish("the coordinators", func() bool {
				req := &wire.FindCoordinatorRequest{KeyType: int8(keyType), CoordinatorKeys: []string{key}}
				return must[*wire.FindCoordinatorResponse](side.admin(), req).Coordinators[0].ErrorCode == wire.None
			})
		}
		side.awaitMetadata()
		mustFinish("the coordinators to load", func() bool {
			groups := must[*wire.ListGroupsResponse](side.admin(), new(wire.ListGroupsRequest))
			transactions := must[*wire.ListTransactionsResponse](side.admin(), &wire.ListTransactionsRequest{DurationFilter: -1})
			producer := must[*wire.InitProducerIdResponse](side.admin(), &wire.InitProducerIdRequest{ProducerId: -1, ProducerEpoch: -1})
			return groups.ErrorCode == wire.None && transactions.ErrorCode == wire.None && producer.ErrorCode == wire.None
		})
	})
}

// coverage counts what the sequences have reached, according to Kafka's responses.
type coverage struct {
	mu          sync.Mutex
	counts      map[string]int
	versions    map[string]map[int16]bool  // API → versions
	errors      map[string]map[string]bool // API → error codes
	differences map[string]int
}

func newCoverage() *coverage {
	return &coverage{
		counts: map[string]int{}, versions: map[string]map[int16]bool{}, errors: map[string]map[string]bool{}, differences: map[string]int{},
	}
}

func (c *coverage) count(what string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts[what]++
}

func (c *coverage) addDifference(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.differences[name]++
}

func (c *coverage) addResponse(api wire.API, version int16, resp *value) {
	c.count("responses")
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.versions[api.Name] == nil {
		c.versions[api.Name] = map[int16]bool{}
		c.errors[api.Name] = map[string]bool{}
	}
	c.versions[api.Name][version] = true
	collectErrors(resp, c.errors[api.Name])
}

func collectErrors(v *value, codes map[string]bool) {
	for key, child := range v.children {
		if strings.HasSuffix(key, "ErrorCode") && child.text != wire.None.Name() {
			codes[child.text] = true
		}
		collectErrors(child, codes)
	}
}

func (c *coverage) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var b strings.Builder
	allCodes := map[string]bool{}
	for _, api := range slices.Sorted(maps.Keys(c.versions)) {
		codes := slices.Sorted(maps.Keys(c.errors[api]))
		fmt.Fprintf(&b, "%s %v: %s\n", api, slices.Sorted(maps.Keys(c.versions[api])), strings.Join(codes, " "))
		maps.Copy(allCodes, c.errors[api])
	}
	for _, name := range slices.Sorted(maps.Keys(c.differences)) {
		fmt.Fprintf(&b, "intended difference %s: %d fields\n", name, c.differences[name])
	}
	for _, what := range slices.Sorted(maps.Keys(c.counts)) {
		fmt.Fprintf(&b, "%s: %d\n", what, c.counts[what])
	}
	fmt.Fprintf(&b, "APIs: %d\nerror codes: %d\n", len(c.versions), len(allCodes))
	return b.String()
}
