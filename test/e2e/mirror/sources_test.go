//go:build integration

package mirror

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// eachRelease runs a test for each kind of Kafka source. The two earlier releases use ZooKeeper.
func eachRelease(t *testing.T, test func(*testing.T, harness.KafkaRelease)) {
	harness.FullOnly(t)
	for _, release := range []harness.KafkaRelease{harness.Kafka24, harness.Kafka39, harness.KafkaPinned} {
		t.Run(string(release), func(t *testing.T) {
			t.Parallel()
			test(t, release)
		})
	}
}

// TestMigrationFromEachRelease migrates over TLS and SASL with the fewest permissions, and goes back.
func TestMigrationFromEachRelease(t *testing.T) {
	eachRelease(t, func(t *testing.T, release harness.KafkaRelease) {
		prepared := newSource(t, release, "log.retention.ms=-1", "transaction.partition.verification.enable=false")
		address, trust := secure(t, prepared)
		old, c := launch(t, prepared), startDestination(t, authorizer...)
		fillWithEdgeCases(old)
		operator := c.ConfigureMirror(t, "admin", old.Bootstrap())

		file := c.ConfigureMirror(t, "old", address, login(trust, "wrong")...)
		c.Mirror(t, 1, "assess "+file, "(?i)authentication|password")
		c.Mirror(t, 1, "create old --yes", "(?i)authentication")
		c.ConfigureMirror(t, "old", address, login(trust, "secret")...)
		old.tool("acls --add --allow-principal User:mirror --operation Describe --topic * --group *")
		c.AwaitMirror(t, 1, "assess "+file, "Grant READ", "Grant DESCRIBE_CONFIGS")
		old.tool("acls --add --allow-principal User:mirror --operation Read --operation DescribeConfigs --topic *")
		c.AwaitMirror(t, 0, "assess "+file, "settings: Not checked")
		if report := c.Mirror(t, 0, "assess "+operator, "setting log.retention.ms", "--topic='\\*'"); strings.Contains(report, "Not checked") {
			t.Errorf("an administrator's report is incomplete:\n%s", report)
		}

		finish := old.begin(numbered("orders", 20, 30)...)
		c.Mirror(t, 0, "create old --yes")
		c.awaitEnd("orders", old.end("orders"))
		c.Mirror(t, 1, "promote old --yes --timeout 8s", "transaction")
		finish(kgo.TryCommit)
		old.commit("billing", "orders", 7)

		// The password changes with a restart, and the connection file only afterward.
		const jaas = "listener.name.sasl_ssl.plain.sasl.jaas.config"
		node := old.Nodes[0]
		node.Stop(t)
		node.Set(jaas + "=" + strings.Replace(node.Get(jaas), "secret", "rotated", 1))
		node.Start(t)
		old.AwaitBrokers(t, 1)
		c.AwaitMirror(t, 0, "status old", "(?i)authentication")
		old.tool("topics --alter --topic orders --partitions 2")
		old.tool("configs --alter --topic orders --add-config max.message.bytes=2000000")
		old.create("later", 1)
		old.produce(numbered("later", 0, 5)...)
		harness.Send(t, harness.Franz{}, node.Address, harness.To("orders"), []harness.Record{{Partition: 1, Value: []byte("added")}})
		c.ConfigureMirror(t, "old", address, login(trust, "rotated")...)

		c.Mirror(t, 0, "copy-access "+operator+" --yes")
		c.Mirror(t, 0, "verify "+operator+" --timeout 80s")
		c.Mirror(t, 2, "verify "+file, "--skip-acls")
		c.Mirror(t, 0, "promote old --yes")
		c.expect("orders", c.offset("billing", "orders"), 7, 30)
		c.expect("trimmed", 0, 4, 10)
		c.expect("later", 0, 0, 5)
		if configs := c.tool("configs --describe --topic orders"); !strings.Contains(configs, " retention.ms=-1") {
			t.Errorf("the source's default retention was not copied:\n%s", configs)
		}

		written := numbered("orders", 30, 40)
		c.begin(written...)(kgo.TryCommit)
		c.commit("billing", "orders", written[3].Offset)
		c.Mirror(t, 0, "copy-back "+operator+" --topics .*")
		old.hangTransaction("empty")
		c.Mirror(t, 1, "assess "+operator, "BLOCKER +partition empty-0: .*hanging")
		old.expect("orders", 0, 0, 40)
		old.expect("orders", old.offset("billing", "orders"), 33, 40)
	})
}

// hangTransaction writes an old transactional record of which the coordinator knows nothing.
func (c *cluster) hangTransaction(topic string) {
	producer := c.Client(c.t, kgo.TransactionalID("hanging"), kgo.MaxVersions(kversion.V2_4_0()))
	id, epoch, err := producer.ProducerID(c.t.Context())
	check(c.t, err)
	b := batch.NewBuilder(batch.BuilderOptions{ProducerID: id, ProducerEpoch: epoch, Transactional: true})
	b.Append(time.Now().Add(-time.Hour).UnixMilli(), nil, nil)
	req := kmsg.ProduceRequest{TransactionID: new("hanging"), Acks: -1, TimeoutMillis: 10_000, Topics: []kmsg.ProduceRequestTopic{
		{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build(nil)}}},
	}}
	resp, err := req.RequestWith(c.t.Context(), producer)
	check(c.t, err)
	check(c.t, kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode))
}

// fillWithEdgeCases writes transactions, all codecs, gaps, a log start inside a batch and an empty log that does not start at 0.
func fillWithEdgeCases(c *cluster) {
	for _, topic := range []string{"orders", "trimmed", "purged", "empty"} {
		c.create(topic, 1)
	}
	c.produce(numbered("orders", 0, 10)...)
	c.begin(numbered("orders", 100, 105)...)(kgo.TryAbort)
	c.begin(numbered("orders", 10, 20)...)(kgo.TryCommit)
	for topic, start := range map[string]int64{"trimmed": 4, "purged": 10} {
		c.produce(numbered(topic, 0, 10)...)
		deleted, err := c.admin.DeleteRecords(c.t.Context(), kadm.Offsets{topic: {0: {Topic: topic, At: start}}})
		check(c.t, err, deleted.Error())
	}
	c.create("codecs", 1, "message.timestamp.type=LogAppendTime")
	for _, codec := range harness.Codecs() {
		harness.Send(c.t, harness.Franz{}, c.Bootstrap(), []harness.Target{{Topic: "codecs", Codec: codec}},
			harness.Lines(strings.Repeat(codec, 1000)))
	}
	c.create("compacted", 1, compacting...)
	c.produce(numbered("compacted", 0, 10)...)
	c.produce(&kgo.Record{Topic: "compacted", Key: []byte("5")})
	c.compactAway("compacted", func(r *kgo.Record) bool { return r.Offset == 5 })
}

// TestChangedHistoryKeepsTheCopy re-creates one topic and removes the tail of another. Both then grow beyond the copy.
func TestChangedHistoryKeepsTheCopy(t *testing.T) {
	eachRelease(t, func(t *testing.T, release harness.KafkaRelease) {
		old, c := launch(t, newSource(t, release, "auto.create.topics.enable=false")), startDestination(t)
		node, topics := old.Nodes[0], []string{"recreated", "truncated"}
		for _, topic := range topics {
			old.create(topic, 1)
			old.produce(numbered(topic, 0, 10)...)
		}
		segment := filepath.Join(node.Get("log.dirs"), "truncated-0", "00000000000000000000.log")
		short, err := os.Stat(segment)
		check(t, err)
		file := c.mirrorFrom(old)
		for _, topic := range topics {
			old.produce(numbered(topic, 10, 20)...)
			c.awaitEnd(topic, 20)
		}

		c.Nodes[0].Freeze(t)
		old.tool("topics --delete --topic recreated")
		waittest.Eventually(t, func() error {
			_, err := old.admin.CreateTopic(t.Context(), 1, 1, nil, "recreated")
			return err
		})
		node.Stop(t)
		check(t, os.Truncate(segment, short.Size()))
		node.Start(t)
		old.AwaitBrokers(t, 1)
		old.client = old.Client(t, kgo.UnknownTopicRetries(-1))
		for _, topic := range topics {
			for first := 100; first < 130; first += 10 { // the same batch boundaries as before
				old.produce(numbered(topic, first, first+10)...)
			}
		}
		c.Nodes[0].Signal(syscall.SIGCONT)

		c.AwaitMirror(t, 0, "status old", "recreated +FAILED", "truncated +FAILED")
		c.Mirror(t, 1, "verify "+file, "DIFFERENCE +(topic|partition) recreated", "truncated-0: The records at offset 10")
		c.Mirror(t, 1, "promote old --yes --timeout 2s")
		c.Mirror(t, 0, "failover old --yes")
		for _, topic := range topics {
			c.expect(topic, 0, 0, 20)
			c.Mirror(t, 1, "copy-back "+file+" --topics "+topic, "re-created|Another producer")
		}
	})
}

func TestOldMessageFormatIsRejected(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	old, c := launch(t, newSource(t, harness.Kafka24)), startDestination(t)
	old.client = old.Client(t, kgo.DisableIdempotentWrite(), kgo.UnknownTopicRetries(-1))
	old.create("configured", 1, "message.format.version=0.10.2")
	old.create("upgraded", 1, "message.format.version=0.10.2")
	old.produce(&kgo.Record{Topic: "upgraded", Value: []byte("v1")})
	old.tool("configs --alter --topic upgraded --add-config message.format.version=2.4")
	file := c.ConfigureMirror(t, "old", old.Bootstrap())
	c.Mirror(t, 1, "assess "+file, "BLOCKER +topic configured: .*format", "BLOCKER +topic upgraded: .*format", "MirrorMaker")
	c.mirrorFrom(old)
	c.AwaitMirror(t, 0, "status old", "upgraded +FAILED", "MirrorMaker")
}

func TestFrozenSourceHasUnknownLag(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	old, c := launch(t, newSource(t, harness.KafkaPinned)), startDestination(t)
	old.create("orders", 1)
	old.produce(numbered("orders", 0, 10)...)
	c.mirrorFrom(old)
	c.AwaitMirror(t, 0, "status old", "orders +MIRRORING +1 +0 ")
	old.Nodes[0].Freeze(t)
	c.AwaitMirror(t, 0, "status old", "orders +MIRRORING +1 +unknown")
	c.Mirror(t, 1, "promote old --yes --timeout 8s")
	old.Nodes[0].Signal(syscall.SIGCONT)
	old.produce(numbered("orders", 10, 20)...)
	c.Mirror(t, 0, "promote old --yes")
	c.expect("orders", 0, 0, 20)
}
