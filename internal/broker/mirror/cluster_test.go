package mirror_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// cluster is a brolga cluster with a client. Its mirror is named "m".
type cluster struct {
	*embedded.Cluster
	t      *testing.T
	dir    string
	login  []kgo.Opt
	client *kgo.Client
	admin  *kadm.Client
	// flags are added to commands.
	flags []string
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func settings(pairs ...string) (opts []embedded.Option) {
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		opts = append(opts, embedded.WithConfig(key, value))
	}
	return opts
}

func newCluster(t *testing.T, opts ...embedded.Option) *cluster {
	c := &cluster{t: t, dir: t.TempDir()}
	c.Cluster = embedded.New(t, append(settings("mirror.config.dir="+c.dir, "mirror.discovery.interval.ms=200",
		"mirror.offsets.interval.ms=50", "mirror.promote.quiet.ms=100", "log.retention.check.interval.ms=200",
		"log.initial.task.delay.ms=0"), opts...)...)
	return c.with()
}

const plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule required "

// newSecureCluster has the users root, who is a super user, ann and mirror. A password is the name followed by "-secret".
func newSecureCluster(t *testing.T, more ...string) *cluster {
	return newCluster(t, settings(append(more, "listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
		"sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.inter.broker.protocol=PLAIN", "super.users=User:root",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "listener.name.client.plain.sasl.jaas.config="+
			plainModule+`username="root" password="root-secret" user_root="root-secret" user_ann="ann-secret" `+
			`user_mirror="mirror-secret";`)...)...).as("root")
}

func (c *cluster) as(user string) *cluster {
	return c.with(kgo.SASL(plain.Auth{User: user, Pass: user + "-secret"}.AsMechanism()))
}

func (c *cluster) with(login ...kgo.Opt) *cluster {
	other := *c
	other.login = login
	other.client = other.connect()
	other.admin = kadm.NewClient(other.client)
	return &other
}

func (c *cluster) connect(opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(slices.Concat(adminapi.ClientOptions(), c.login, opts, []kgo.Opt{
		kgo.SeedBrokers(c.Addrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(10 * time.Millisecond),
		kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.FetchMaxWait(50 * time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 50 * time.Millisecond }),
	})...)
	check(c.t, err)
	c.t.Cleanup(client.Close)
	return client
}

func (c *cluster) ctx() context.Context {
	ctx, cancel := context.WithTimeout(c.t.Context(), waittest.Timeout)
	c.t.Cleanup(cancel)
	return ctx
}

func (c *cluster) createTopic(name string, partitions int32, configs ...string) {
	c.t.Helper()
	values := map[string]*string{}
	for _, pair := range configs {
		key, value, _ := strings.Cut(pair, "=")
		values[key] = &value
	}
	_, err := c.admin.CreateTopic(c.ctx(), partitions, -1, values, name)
	check(c.t, err)
}

func (c *cluster) deleteTopic(name string) {
	c.t.Helper()
	_, err := c.admin.DeleteTopic(c.ctx(), name)
	check(c.t, err)
	c.client.PurgeTopicsFromClient(name)
}

func offsetOf(topic string, offset int64) (offsets kadm.Offsets) {
	offsets.AddOffset(topic, 0, offset, 0)
	return offsets
}

func (c *cluster) deleteRecords(topic string, before int64) {
	c.t.Helper()
	resp, err := c.admin.DeleteRecords(c.ctx(), offsetOf(topic, before))
	check(c.t, cmp.Or(err, resp.Error()))
}

// write appends one batch to partition 0.
func (c *cluster) write(topic string, values ...string) error {
	client := c.connect(kgo.ManualFlushing(), kgo.DisableIdempotentWrite())
	defer client.Close()
	var result kgo.FirstErrPromise
	for _, value := range values {
		client.Produce(c.ctx(), &kgo.Record{Topic: topic, Key: []byte(value[:1]), Value: []byte(value)}, result.Promise())
	}
	return cmp.Or(client.Flush(c.ctx()), result.Err())
}

// produce appends one batch for each value to partition 0.
func (c *cluster) produce(topic string, values ...string) {
	c.t.Helper()
	for _, value := range values {
		check(c.t, c.write(topic, value))
	}
}

// begin writes a record in a transaction, and returns the function that ends it.
func (c *cluster) begin(topic, value string) (end func(kgo.TransactionEndTry)) {
	c.t.Helper()
	client := c.connect(kgo.TransactionalID(value))
	check(c.t, client.BeginTransaction())
	check(c.t, client.ProduceSync(c.ctx(), &kgo.Record{Topic: topic, Key: []byte(value), Value: []byte(value)}).FirstErr())
	return func(commit kgo.TransactionEndTry) {
		check(c.t, client.EndTransaction(c.ctx(), commit))
		waittest.Until(c.t, "the marker", func() bool { return c.offset(c.admin.ListCommittedOffsets, topic) == c.end(topic) })
	}
}

func (c *cluster) offset(list func(context.Context, ...string) (kadm.ListedOffsets, error), topic string) int64 {
	offsets, _ := list(c.ctx(), topic)
	if o, ok := offsets.Lookup(topic, 0); ok && o.Err == nil {
		return o.Offset
	}
	return -1
}

func (c *cluster) end(topic string) int64 { return c.offset(c.admin.ListEndOffsets, topic) }

// expect waits until the committed records of partition 0 are as given, in the form "0:a 1:b".
func (c *cluster) expect(topic, want string) {
	c.t.Helper()
	c.expectMatch("^"+want+"$", func() any {
		start, end := c.offset(c.admin.ListStartOffsets, topic), c.offset(c.admin.ListCommittedOffsets, topic)
		client := c.connect(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().AtStart()}}),
			kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
		defer client.Close()
		var got []string
		ctx, cancel := context.WithTimeout(c.ctx(), 5*time.Second) // the records may be deleted before they are read
		defer cancel()
		for start >= 0 && start < end && ctx.Err() == nil {
			for _, r := range client.PollFetches(ctx).Records() {
				start = r.Offset + 1
				if !r.Attrs.IsControl() {
					got = append(got, fmt.Sprintf("%d:%s", r.Offset, r.Value))
				}
			}
		}
		return cmp.Or[any](ctx.Err(), strings.Join(got, " "))
	})
}

func (c *cluster) commit(group, topic string, offset int64) {
	c.t.Helper()
	check(c.t, c.admin.CommitAllOffsets(c.ctx(), group, offsetOf(topic, offset)))
}

func (c *cluster) committed(group, topic string) int64 {
	c.t.Helper()
	offsets, err := c.admin.FetchOffsets(c.ctx(), group)
	if err != nil {
		c.t.Log(err)
	}
	if o, ok := offsets.Lookup(topic, 0); ok {
		return o.At
	}
	return -1
}

func (c *cluster) expectOffset(group, topic string, want int64) {
	c.t.Helper()
	c.expectMatch(fmt.Sprintf("^%d$", want), func() any { return c.committed(group, topic) })
}

// matches compares a string, an error or the JSON of another value with a regular expression.
func matches(want string, got any) error {
	text, _ := json.Marshal(got)
	switch got.(type) {
	case string, error:
		text = fmt.Append(nil, got)
	}
	if !regexp.MustCompile(want).Match(text) {
		return fmt.Errorf("got %s, want %s", text, want)
	}
	return nil
}

func (c *cluster) expectMatch(want string, get func() any) {
	c.t.Helper()
	waittest.Eventually(c.t, func() error { return matches(want, get()) })
}

// install writes the connection file.
func (c *cluster) install(address string, lines ...string) {
	text := "bootstrap.servers=" + address + "\nmirror.topics=.*\nmirror.groups=.*\n" + strings.Join(lines, "\n")
	check(c.t, os.WriteFile(filepath.Join(c.dir, "new"), []byte(text), 0o600))
	check(c.t, os.Rename(filepath.Join(c.dir, "new"), filepath.Join(c.dir, "m.properties")))
}

// run performs an operation, whose result or error must match want.
func (c *cluster) run(operation string, arguments any, want string) {
	c.t.Helper()
	result, err := adminapi.ChangeMirror(c.ctx(), c.client, "mirror."+operation, arguments)
	check(c.t, matches(want, cmp.Or[any](err, result)))
}

const done = `"done":true`

func everything() adminapi.DefineMirror {
	return adminapi.DefineMirror{Name: "m", Confirmed: true, Settings: adminapi.MirrorSettings{Topics: []string{".*"}, Groups: []string{".*"}}}
}

func topics(filters ...string) adminapi.MirrorChange {
	return adminapi.MirrorChange{Name: "m", Topics: filters}
}

// expectObstacle requires that promotions fail. On a busy machine, one may time out before it finds the obstacle.
func (c *cluster) expectObstacle(want string) {
	c.t.Helper()
	q := topics()
	c.expectMatch(want, func() any {
		q.TimeoutMs += 400
		result, err := adminapi.ChangeMirror(c.ctx(), c.client, adminapi.MirrorPromoteOperation, q)
		check(c.t, cmp.Or(err, matches(`"done":false`, result)))
		return result
	})
}

func (c *cluster) mirror(source *cluster) {
	c.t.Helper()
	c.install(source.BootstrapServers())
	c.run("create", everything(), done)
}

func (c *cluster) status() (*adminapi.MirrorStatus, error) {
	return adminapi.Call[adminapi.MirrorStatus](c.ctx(), c.client, adminapi.MirrorStatusOperation, adminapi.MirrorQuery{Partitions: true})
}

func (c *cluster) expectStatus(want string) {
	c.t.Helper()
	c.expectMatch(want, func() any {
		status, err := c.status()
		return cmp.Or[any](err, status)
	})
}

// newPair returns a source with the records a and b in topic t, and a cluster that has copied them through a proxy.
func newPair(t *testing.T, legacy bool, configs ...string) (source, dest *cluster, p *proxy) {
	t.Parallel()
	source, dest = newCluster(t), newCluster(t)
	source.createTopic("t", 1, configs...)
	source.produce("t", "a", "b")
	p = newProxy(t, source.BootstrapServers())
	p.locked(func() { p.legacy = legacy })
	dest.install(p.listener.Addr().String())
	dest.run("create", everything(), done)
	dest.expect("t", "0:a 1:b")
	return source, dest, p
}

func forBothVersions(t *testing.T, test func(t *testing.T, legacy bool)) {
	t.Parallel()
	t.Run("current", func(t *testing.T) { test(t, false) })
	t.Run("protocol of Kafka 2.4", func(t *testing.T) { test(t, true) })
}
