//go:build integration

package mirror

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestMain(m *testing.M) { proctest.Main(m) }

// small adapts the internal topics to a single broker, and makes compaction and mirrors prompt.
var small = []string{
	"offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1", "transaction.state.log.replication.factor=1",
	"transaction.state.log.min.isr=1", "transaction.state.log.num.partitions=1", "log.cleaner.backoff.ms=300",
	"log.cleaner.dedupe.buffer.size=8388608", "mirror.discovery.interval.ms=1000", "mirror.offsets.interval.ms=300",
	"mirror.promote.quiet.ms=500",
}

// authorizer lets the tests' own clients do everything.
var authorizer = []string{"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS"}

// compacting holds the configs of a topic that is compacted soon after each write.
var compacting = []string{"cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0.001"}

// cluster is a running source or destination.
type cluster struct {
	*fleet.Fleet
	t      testing.TB
	client *kgo.Client
	admin  *kadm.Client
}

func launch(t testing.TB, f *fleet.Fleet) *cluster {
	t.Helper()
	for _, n := range f.Nodes {
		n.Set("mirror.config.dir=" + f.Nodes[0].Dir)
	}
	c := f.Launch(t).Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1))
	return &cluster{f, t, c, kadm.NewClient(c)}
}

func newSource(t testing.TB, release harness.KafkaRelease, settings ...string) *fleet.Fleet {
	return fleet.NewSource(t, release, 1, slices.Concat(small, settings)...)
}

func startDestination(t testing.TB, settings ...string) *cluster {
	return launch(t, fleet.New(t, 1, slices.Concat(small, settings)...))
}

// secure gives a source that has not started an authorizer and a SASL_SSL listener. That has a PLAIN user, mirror, whose password is
// secret. It returns the listener's address and the file with its certificate authority.
func secure(t *testing.T, f *fleet.Fleet) (address, trust string) {
	t.Helper()
	n, authority := f.Nodes[0], authtest.NewAuthority(t)
	address, trust = fmt.Sprint("127.0.0.1:", harness.FreePort(t)), filepath.Join(n.Dir, "ca.pem")
	authority.Trust(trust)
	key := authority.Store(filepath.Join(n.Dir, "node.pem"), "kafka")
	store, err := pkcs12.Modern.Encode(key.PrivateKey, key.Leaf, nil, "password") // Kafka 2.4 cannot read PEM
	check(t, err, os.WriteFile(filepath.Join(n.Dir, "node.p12"), store, 0o600))
	const prefix, modules = "listener.name.sasl_ssl.", ".sasl.jaas.config=org.apache.kafka.common.security."
	n.Set(authorizer...)
	n.Set("listeners="+n.Get("listeners")+",SASL_SSL://"+address, "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL",
		"ssl.keystore.type=PKCS12", "ssl.keystore.location="+filepath.Join(n.Dir, "node.p12"), "ssl.keystore.password=password",
		prefix+"plain"+modules+`plain.PlainLoginModule required user_mirror="secret";`,
		prefix+"scram-sha-512"+modules+"scram.ScramLoginModule required;")
	if n.Get("zookeeper.connect") != "" {
		n.Set("authorizer.class.name=kafka.security.authorizer.AclAuthorizer")
	}
	return address, trust
}

// login returns the client properties for the listener of secure.
func login(trust, password string) []string {
	return []string{
		"security.protocol=SASL_SSL", "ssl.truststore.type=PEM", "ssl.truststore.location=" + trust, "sasl.mechanism=PLAIN",
		`sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="mirror" password="` + password + `";`,
	}
}

func check(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// mirrorFrom creates the mirror old for everything in a source, and returns its connection file.
func (c *cluster) mirrorFrom(source *cluster, options ...string) string {
	c.t.Helper()
	file := c.ConfigureMirror(c.t, "old", source.Bootstrap())
	c.Mirror(c.t, 0, "create old --yes "+strings.Join(options, " "))
	return file
}

// tool runs a tool such as "topics --list".
func (c *cluster) tool(line string) string {
	c.t.Helper()
	r := harness.BrolgaTools().Run(c.t, "", "brolga", strings.Fields(line+" --bootstrap-server "+c.Bootstrap())...)
	if r.Code != 0 {
		c.t.Fatalf("%s: %+v", line, r)
	}
	return r.Stdout
}

func (c *cluster) create(topic string, partitions int32, configs ...string) {
	c.t.Helper()
	harness.CreateTopic(c.t, c.Nodes[0].Address, topic, partitions, configs...)
}

// numbered returns records for partition 0 whose keys and values are the numbers from first up to end.
func numbered(topic string, first, end int) (records []*kgo.Record) {
	for i := first; i < end; i++ {
		text := fmt.Append(nil, i)
		records = append(records, &kgo.Record{Topic: topic, Key: text, Value: text, Headers: []kgo.RecordHeader{{Key: "n", Value: text}}})
	}
	return records
}

func (c *cluster) produce(records ...*kgo.Record) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), waittest.Timeout)
	defer cancel()
	check(c.t, c.client.ProduceSync(ctx, records...).FirstErr())
}

// begin writes records of one partition in a transaction. The returned function ends it and waits for the marker.
func (c *cluster) begin(records ...*kgo.Record) (end func(kgo.TransactionEndTry)) {
	c.t.Helper()
	producer := c.Client(c.t, kgo.TransactionalID("writer"), kgo.TransactionTimeout(10*time.Minute),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	check(c.t, producer.BeginTransaction(), producer.ProduceSync(c.t.Context(), records...).FirstErr())
	return func(outcome kgo.TransactionEndTry) {
		c.t.Helper()
		check(c.t, producer.EndTransaction(c.t.Context(), outcome))
		last := records[len(records)-1]
		waittest.Until(c.t, "the transaction has ended", func() bool {
			stable, _ := c.admin.ListCommittedOffsets(c.t.Context(), last.Topic)
			return stable[last.Topic][last.Partition].Offset > last.Offset
		})
	}
}

// commit commits an offset for partition 0.
func (c *cluster) commit(group, topic string, at int64) {
	c.t.Helper()
	offsets := kadm.Offsets{topic: {0: {Topic: topic, At: at, LeaderEpoch: -1}}}
	waittest.Eventually(c.t, func() error { return c.admin.CommitAllOffsets(c.t.Context(), group, offsets) })
}

// offset returns the offset of a group for partition 0.
func (c *cluster) offset(group, topic string) int64 {
	c.t.Helper()
	offsets, err := c.admin.FetchOffsets(c.t.Context(), group)
	check(c.t, err, offsets.Error())
	return offsets[topic][0].At
}

// end returns the sum of the high watermarks of a topic's available partitions.
func (c *cluster) end(topic string) (sum int64) {
	ends, _ := c.admin.ListEndOffsets(c.t.Context(), topic)
	ends.Each(func(o kadm.ListedOffset) { sum += max(0, o.Offset) })
	return sum
}

func (c *cluster) awaitEnd(topic string, want int64) {
	c.t.Helper()
	waittest.Eventually(c.t, func() error {
		if got := c.end(topic); got < want {
			return fmt.Errorf("%s ends at %d, want %d", topic, got, want)
		}
		return nil
	})
}

// read returns the committed records of partition 0 from an offset on, without the code under test.
func (c *cluster) read(topic string, from int64) (records []*kgo.Record) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), waittest.Timeout)
	defer cancel()
	ends, err := c.admin.ListEndOffsets(ctx, topic)
	check(c.t, err, ends.Error())
	consumer := c.Client(c.t, kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), kgo.FetchMaxWait(100*time.Millisecond),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(from)}}))
	defer consumer.Close()
	for from < ends[topic][0].Offset {
		fetches := consumer.PollFetches(ctx)
		check(c.t, fetches.Err())
		for _, r := range fetches.Records() {
			from = r.Offset + 1
			if !r.Attrs.IsControl() {
				records = append(records, r)
			}
		}
	}
	return records
}

// expect verifies that the committed records from an offset on are those of numbered.
func (c *cluster) expect(topic string, from int64, first, end int) {
	c.t.Helper()
	got := c.read(topic, from)
	if len(got) != end-first {
		c.t.Fatalf("%s has %d records from offset %d, want %d", topic, len(got), from, end-first)
	}
	for i, want := range numbered(topic, first, end) {
		if fmt.Sprint(got[i].Key, got[i].Value, got[i].Headers) != fmt.Sprint(want.Key, want.Value, want.Headers) {
			c.t.Fatalf("%s has %s at offset %d, want %s", topic, got[i].Value, got[i].Offset, want.Value)
		}
	}
}

// compactAway writes the key 0 until compaction has removed every record for which unwanted is true.
func (c *cluster) compactAway(topic string, unwanted func(*kgo.Record) bool) {
	c.t.Helper()
	waittest.EventuallyEvery(c.t, 200*time.Millisecond, func() error {
		c.produce(numbered(topic, 0, 1)...)
		if slices.ContainsFunc(c.read(topic, 0), unwanted) {
			return fmt.Errorf("%s has not been compacted", topic)
		}
		return nil
	})
}
