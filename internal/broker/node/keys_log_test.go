package node

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// logKeys are the keys for data directories, topics and logs.
var logKeys = []keyCheck{
	// Directories.
	{"log.dir", func(t *testing.T, key string) {
		props := config.Standalone()
		delete(props, "log.dirs")
		mustEqual(t, must(config.Load(props, []string{key + "=/one"}))(t).LogDirs()[0], "/one")
	}},
	{"log.dirs", withNode("DIR/a,DIR/b", hasFile("b/meta.properties"))},
	{"metadata.log.dir", withNode("DIR/meta", hasFile("meta/"+metadataLogName))},
	{"log.dir.reserve.bytes", withNode("9000000000000000000", func(t *testing.T, n *testNode) {
		n.create("t")
		got := n.produceRaw("t", recordsAt(batch.None, 1, n.nowMs()))
		mustEqual(t, got.ErrorCode, wire.KafkaStorageError)
		mustBeOneLine(t, *got.ErrorMessage, "disk is full")
		name := `brolga_log_dir_full{logDirectory="` + n.dir + `"} 1`
		_, body := n.get("/metrics")
		mustEqual(t, strings.Contains(body, name) && strings.Contains(body, "brolga_log_dir_usable_bytes{"), true)
	}, "metrics.listener=http://127.0.0.1:0")},
	{"stored.state.max.bytes", withNode("1000", rejectsTopic(wire.PolicyViolation))},
	{"cordoned.log.dirs", rejects("/none", "All entries in cordoned.log.dirs must be present in log.dirs")},
	{"cordoned.log.dirs", withNode("DIR/b", func(t *testing.T, n *testNode) {
		dirs := n.dirs.Dirs()
		mustEqual(t, [2]bool{dirs[0].Cordoned, dirs[1].Cordoned}, [2]bool{false, true})
	}, "log.dirs=DIR/a,DIR/b")},
	{"num.recovery.threads.per.data.dir", rejects("0", "Value must be at least 1")},
	{"num.recovery.threads.per.data.dir", withNode("7", fieldIs("dirs.cfg.RecoveryThreads", "7"))},

	// Topics.
	{"num.partitions", withNode("3", func(t *testing.T, n *testNode) { mustEqual(t, n.createTopic(t, "t").PartitionCount(), 3) })},
	{"default.replication.factor", withNode("2", rejectsTopic(wire.InvalidReplicationFactor))},
	{"auto.create.topics.enable", withNode("false", createsNothing)},
	{"delete.topic.enable", withNode("false", deletesNothing)},
	{"max.request.partition.size.limit", withNode("1", func(t *testing.T, n *testNode) {
		must(n.client().CreateTopic(limit(t), 3, 1, nil, "t"))(t)
		req := &wire.DescribeTopicPartitionsRequest{
			Topics: []wire.DescribeTopicPartitionsRequestTopicRequest{{Name: "t"}}, ResponsePartitionLimit: 100,
		}
		resp := roundTrip(n, req, 0, &wire.DescribeTopicPartitionsResponse{})
		mustEqual(t, len(resp.Topics[0].Partitions), 1)
	})},
	{"offsets.topic.num.partitions", withNode("7", createsInternalTopic(metadata.OffsetsTopic, 0, "7 "))},
	{"offsets.topic.replication.factor", internalTopicHas("7", metadata.OffsetsTopic, "replicas")},
	{"offsets.topic.segment.bytes", withNode("7000000", createsInternalTopic(metadata.OffsetsTopic, 0, "segment.bytes:7000000"))},
	{"transaction.state.log.num.partitions", withNode("7", createsInternalTopic(metadata.TransactionTopic, 1, "7 "))},
	{"transaction.state.log.replication.factor", internalTopicHas("7", metadata.TransactionTopic, "replicas")},
	{"transaction.state.log.min.isr", withNode("7", createsInternalTopic(metadata.TransactionTopic, 1, "min.insync.replicas:7"))},
	{"transaction.state.log.segment.bytes",
		withNode("7000000", createsInternalTopic(metadata.TransactionTopic, 1, "segment.bytes:7000000"))},
	{"share.coordinator.state.topic.num.partitions", internalTopicHas("7", metadata.ShareStateTopic, "partitions")},
	{"share.coordinator.state.topic.replication.factor", internalTopicHas("7", metadata.ShareStateTopic, "replicas")},
	{"share.coordinator.state.topic.min.isr", internalTopicHas("7", metadata.ShareStateTopic, "min.insync.replicas")},
	{"share.coordinator.state.topic.segment.bytes", internalTopicHas("7000000", metadata.ShareStateTopic, "segment.bytes")},

	// Logs.
	{"log.cleaner.enable", passes("false", "dirs.cleaners", "<nil>")},
	{"log.cleaner.threads", passes("2", "dirs.cleaners.cfg.Threads", "2")},
	{"log.cleaner.backoff.ms", passes("7000", "dirs.cleaners.cfg.Backoff", "7s")},
	{"log.cleaner.dedupe.buffer.size", passes("100000000", "dirs.cleaners.cfg.DedupeBufferBytes", "100000000")},
	{"log.cleaner.io.buffer.load.factor", passes("0.7", "dirs.cleaners.cfg.LoadFactor", "0.7")},
	{"log.cleaner.io.buffer.size", passes("70000", "dirs.cleaners.cfg.BufferBytes", "70000")},
	{"log.cleaner.io.max.bytes.per.second", passes("7000", "dirs.cleaners.cfg.MaxBytesPerSecond", "7000")},
	{"log.journal.bytes", withNode("262144", journalStaysWithin(262144), "log.durability=fsync")},
	{"log.scrub.interval.ms", passes("7000", "dirs.cfg.ScrubInterval", "7s")},
	{"log.scrub.bytes.per.second", passes("7000", "dirs.cfg.ScrubBytesPerSecond", "7000")},
	{"log.retention.check.interval.ms", withNode("20", deletesRepeatedly)},
	{"log.retention.check.interval.ms", passes("7000", "dirs.cfg.RetentionInterval", "7s")},
	{"log.flush.offset.checkpoint.interval.ms", passes("7000", "dirs.cfg.CheckpointEvery", "7s")},
	{"log.flush.start.offset.checkpoint.interval.ms", passes("7000", "dirs.cfg.CheckpointEvery", "7s")},
	{"replica.high.watermark.checkpoint.interval.ms", passes("7000", "dirs.cfg.CheckpointEvery", "7s")},
	{"log.initial.task.delay.ms", passes("7000", "dirs.cfg.FirstRetention", "7s")},
	{"log.initial.task.delay.ms", deletesSoonAfterStart},
	{"producer.id.expiration.ms", passes("7", "dirs.idExpirationMs.v", "7")},
	{"producer.id.expiration.ms", withNode("1", expiresProducerID,
		"producer.id.expiration.check.interval.ms=1", "log.flush.offset.checkpoint.interval.ms=20")},
	{"producer.id.expiration.check.interval.ms",
		withNode("1", expiresProducerID, "producer.id.expiration.ms=1", "log.flush.offset.checkpoint.interval.ms=20")},
	{"replica.alter.log.dirs.io.max.bytes.per.second", passes("7", "dirs.futures.limiter.perSecond", "7")},
	{"num.replica.alter.log.dirs.threads", passes("7", "dirs.cfg.MoveThreads", "7")},
	{"alter.log.dirs.replication.quota.window.num", passes("7", "dirs.cfg.MoveWindow", "7s")},
	{"alter.log.dirs.replication.quota.window.size.seconds", passes("2", "dirs.cfg.MoveWindow", "22s")},
	{"log.dir.failure.timeout.ms", passes("7", "registrar.ReportLimit", "7ms")},
}

// topicDefaultKeys returns the keys that provide the default of a topic config. Each must have the
// same result as setting that config on the topic.
func topicDefaultKeys() []keyCheck {
	values := map[string]string{
		"log.cleanup.policy": "compact", "compression.type": "gzip", "log.message.timestamp.type": "LogAppendTime",
		"log.segment.bytes": "1048577", "log.cleaner.min.cleanable.ratio": "0.75", "message.max.bytes": "7000",
	}
	var keys []keyCheck
	for _, topic := range config.TopicDefs() {
		for _, key := range topic.Synonyms {
			if _, noEffect := config.NoEffect(key); noEffect {
				continue
			}
			value, topicValue := "7", "7"
			switch d, _ := config.Broker(key); {
			case values[key] != "":
				value, topicValue = values[key], values[key]
			case d.Type == config.Boolean:
				value = strconv.FormatBool(d.Default != "true")
				topicValue = value
			case strings.HasSuffix(key, ".minutes"):
				topicValue = "420000"
			case strings.HasSuffix(key, ".hours"):
				topicValue = "25200000"
			}
			keys = append(keys, keyCheck{key, withStaticAndDynamic(value, func(t *testing.T, n *testNode) {
				defaults := must(config.Load(config.Standalone(), nil))(t)
				want := config.ResolveTopic(map[string]string{topic.Name: topicValue}, defaults.Lookup)
				mustEqual(t, fmt.Sprintf("%+v", n.topicSettings(n.Image(), "t")), fmt.Sprintf("%+v", want))
			})})
		}
	}
	return keys
}

// internalTopicHas checks one setting of the request that creates an internal topic: "partitions",
// "replicas" or a topic config.
func internalTopicHas(value, topic, setting string) check {
	return func(t *testing.T, key string) {
		req := controller.AutoTopic(topic, must(config.Load(config.Standalone(), []string{key + "=" + value}))(t))
		got := map[string]string{"partitions": fmt.Sprint(req.NumPartitions), "replicas": fmt.Sprint(req.ReplicationFactor)}
		for _, c := range req.Configs {
			got[c.Name] = *c.Value
		}
		mustEqual(t, got[setting], value)
	}
}

// createsInternalTopic checks the settings with which an internal topic is created for its first
// client.
func createsInternalTopic(topic string, kind int8, want string) func(*testing.T, *testNode) {
	return func(t *testing.T, n *testNode) {
		waittest.Until(t, topic+" is created", func() bool {
			roundTrip(n, &wire.FindCoordinatorRequest{Key: "x", KeyType: kind}, 3, &wire.FindCoordinatorResponse{})
			return n.Image().TopicByName(topic) != nil
		})
		got := fmt.Sprint(n.Image().TopicByName(topic).PartitionCount(), n.Image().Config(metadata.TopicResource, topic))
		if !strings.Contains(got, want) {
			t.Errorf("%s has %s, want %s", topic, got, want)
		}
	}
}

// hasFile looks for a file below the directory that replaces DIR.
func hasFile(path string) func(*testing.T, *testNode) {
	return func(t *testing.T, n *testNode) {
		if _, err := os.Stat(filepath.Join(filepath.Dir(n.dir), path)); err != nil {
			t.Error(err)
		}
	}
}

// createTopic creates a topic with the cluster's defaults.
func (r *testNode) createTopic(t *testing.T, name string) *metadata.Topic {
	t.Helper()
	must(r.client().CreateTopic(limit(t), -1, -1, nil, name))(t)
	return r.Image().TopicByName(name)
}

func rejectsTopic(want wire.ErrorCode) func(*testing.T, *testNode) {
	return func(t *testing.T, n *testNode) {
		resp := roundTrip(n, createRequest(newTopic{Name: "t", NumPartitions: -1, ReplicationFactor: -1}), 7, &wire.CreateTopicsResponse{})
		mustEqual(t, resp.Topics[0].ErrorCode, want)
	}
}

func createsNothing(t *testing.T, n *testNode) {
	name := "t"
	req := &wire.MetadataRequest{Topics: []wire.MetadataRequestTopic{{Name: &name}}, AllowAutoTopicCreation: true}
	resp := roundTrip(n, req, 9, &wire.MetadataResponse{})
	mustEqual(t, resp.Topics[0].ErrorCode, wire.UnknownTopicOrPartition)
	mustEqual(t, n.Image().TopicByName("t") == nil, true)
}

func deletesNothing(t *testing.T, n *testNode) {
	must(n.client().CreateTopic(limit(t), 1, 1, nil, "t"))(t)
	responses := must(n.client().DeleteTopics(limit(t), "t"))(t)
	if !slices.ContainsFunc(responses.Sorted(), func(r kadm.DeleteTopicResponse) bool { return r.Err != nil }) {
		t.Error("the topic was deleted")
	}
}

// expiresProducerID checks that an idle producer ID is deleted as soon as it expires.
func expiresProducerID(t *testing.T, n *testNode) {
	n.create("t")
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence = 1, 0, 0
	b := batch.NewBuilder(o)
	b.Append(time.Now().UnixMilli(), nil, []byte("v"))
	mustEqual(t, n.produceRaw("t", b.Build(nil)).ErrorCode, wire.None)
	waittest.Until(t, "the producer id expires", func() bool {
		topics := []wire.DescribeProducersRequestTopicRequest{{Name: "t", PartitionIndexes: []int32{0}}}
		resp := roundTrip(n, &wire.DescribeProducersRequest{Topics: topics}, 0, &wire.DescribeProducersResponse{})
		p := resp.Topics[0].Partitions[0]
		return p.ErrorCode == wire.None && len(p.ActiveProducers) == 0
	})
}

// deletesSoonAfterStart checks that old records are deleted soon after a start, long before
// log.retention.check.interval.ms.
func deletesSoonAfterStart(t *testing.T, key string) {
	dir := t.TempDir()
	n := start(t, dir)
	n.create("t", "retention.ms", "1000", "message.timestamp.before.max.ms", "9223372036854775807")
	mustEqual(t, n.produceRaw("t", recordsAt(batch.None, 10, 1)).ErrorCode, wire.None)
	n.stop()
	// The delay lets the partition elect a leader first. Without a leader nothing is deleted, and the next check is
	// much later.
	n = start(t, dir, key+"=2000", "log.flush.offset.checkpoint.interval.ms=20")
	defer n.stop()
	waittest.Until(t, "the record is deleted", func() bool {
		return n.fetchRaw("t", 0).ErrorCode == wire.OffsetOutOfRange
	})
}

// deletesRepeatedly waits for two retention checks, because the first one does not depend on the interval.
func deletesRepeatedly(t *testing.T, n *testNode) {
	n.create("t", "retention.ms", "1000", "message.timestamp.before.max.ms", "9223372036854775807")
	for offset := range int64(2) {
		mustEqual(t, n.produceRaw("t", recordsAt(batch.None, 10, 1)).ErrorCode, wire.None)
		waittest.Until(t, "the record is deleted", func() bool { return n.fetchRaw("t", offset).ErrorCode == wire.OffsetOutOfRange })
	}
}

// journalStaysWithin checks that the journal grows under load, but not beyond limit bytes.
func journalStaysWithin(limit int64) func(*testing.T, *testNode) {
	return func(t *testing.T, n *testNode) {
		size := func() (total int64) {
			for _, name := range must(filepath.Glob(filepath.Join(n.dir, ".brolga_journal_?")))(t) {
				total += must(os.Stat(name))(t).Size()
			}
			return total
		}

		n.create("t")
		waittest.Until(t, "the journal grows", func() bool {
			n.writeNumbered(0, 100)
			return size() > limit/2
		})
		n.writeNumbered(0, 100)
		if size() > limit {
			t.Errorf("the journal has %d bytes", size())
		}
	}
}
