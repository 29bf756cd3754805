package cli

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/clitest"
)

// shrinkingTopic is a topic with one partition, whose records all have the same key.
type shrinkingTopic struct {
	session
	name string
}

func newShrinkingTopic(t *testing.T, address string, configs ...string) shrinkingTopic {
	t.Parallel()
	s := shrinkingTopic{session{T: t, address: address}, strings.ReplaceAll(t.Name(), "/", ".")}
	s.expect(0, "topic create "+s.name+" -p 1 -c "+strings.Join(configs, " -c "), "")
	return s
}

func (s shrinkingTopic) client(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.address), kgo.DefaultProduceTopic(s.name))...)
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(client.Close)
	return client
}

// write writes one batch for each timestamp.
func (s shrinkingTopic) write(client *kgo.Client, timestamps ...time.Time) {
	s.Helper()
	for _, at := range timestamps {
		if err := client.ProduceSync(s.Context(), &kgo.Record{Key: []byte("k"), Value: []byte("v"), Timestamp: at}).FirstErr(); err != nil {
			s.Fatal(err)
		}
	}
}

func (s shrinkingTopic) set(config string) {
	s.Helper()
	s.expect(0, "topic alter "+s.name+" --yes --set "+config, "")
}

// await repeats a command on the topic until its output matches a pattern.
func (s shrinkingTopic) await(command, pattern string) {
	s.Helper()
	var output string
	defer func() {
		if s.Failed() {
			s.Log(output)
		}
	}()
	waittest.Until(s.T, command+" prints "+pattern, func() bool {
		env, stdout, _ := clitest.Env("")
		env.Now = time.Now
		Run(env, "brolga", append(strings.Fields(command), s.name, "-b", s.address))
		output = stdout.String()
		return regexp.MustCompile("(?s)" + pattern).MatchString(output)
	})
}

func (s shrinkingTopic) awaitReason(format string, args ...any) {
	s.Helper()
	for i, arg := range args {
		args[i] = arg.(time.Time).UTC().Format(time.DateTime) + " UTC"
	}
	s.await("topic describe", fmt.Sprintf(format, args...))
}

func (s shrinkingTopic) awaitOldest(offset int) {
	s.Helper()
	s.await("consume --format %o,", fmt.Sprintf("^%d,", offset))
}

// awaitStart is for deletions, during which a consumer would wait for the records that it has just lost.
func (s shrinkingTopic) awaitStart(offset int) {
	s.Helper()
	s.await("topic describe --json", fmt.Sprintf(`"startOffset": %d,`, offset))
}

// Each case reads the reason, checks that the oldest record is still there, and then removes it in the way that the reason names.
func TestDescribeSaysWhyATopicIsNotShrinking(t *testing.T) {
	t.Parallel()
	address := clitest.StartBroker(t, 1, "log.retention.check.interval.ms=100", "log.initial.task.delay.ms=0", "log.cleaner.backoff.ms=50",
		"storage.url=file://"+t.TempDir(), "remote.log.manager.task.interval.ms=100").Bootstrap
	// Records that are an hour apart get a segment each with this setting.
	const hourly = "segment.ms=1800000"
	now := time.Now()
	hour := func(n time.Duration) time.Time { return now.Add(n * time.Hour) }

	t.Run("time", func(t *testing.T) {
		s := newShrinkingTopic(t, address, hourly, "retention.ms=1d")
		s.write(s.client(), hour(-3), hour(0))
		s.awaitReason(`oldest segment expires at %s, .* retention.ms=86400000.\n$`, hour(21))
		s.awaitOldest(0)
		s.set("retention.ms=2h")
		s.awaitStart(1)
	})
	t.Run("size", func(t *testing.T) {
		s := newShrinkingTopic(t, address, hourly, "retention.ms=-1")
		s.write(s.client(), hour(-3), hour(0))
		s.awaitReason("does not expire, because neither retention.ms nor retention.bytes")
		s.set("retention.bytes=1000")
		s.awaitReason("when the later ones hold retention.bytes=1000")
		s.awaitOldest(0)
		s.set("retention.bytes=10")
		s.awaitStart(1)
	})
	t.Run("active", func(t *testing.T) {
		s := newShrinkingTopic(t, address, "retention.ms=1d", "segment.ms=1d")
		s.write(s.client(), hour(-5), hour(-3))
		s.awaitReason(`expires at %s.*has not rolled.*after %s \(segment.ms=86400000\)`, hour(21), hour(19))
		s.set(hourly)
		s.awaitReason(`\(segment.ms=1800000\)`)
		s.write(s.client(), hour(0))
		s.set("retention.ms=2h")
		s.awaitStart(2)
	})
	t.Run("future", func(t *testing.T) {
		s := newShrinkingTopic(t, address, "retention.ms=1", "message.timestamp.after.max.ms=100d")
		s.write(s.client(), hour(48))
		s.awaitReason("timestamp in the future, %s, .*message.timestamp.after.max.ms", hour(48))
		s.awaitOldest(0)
		s.set("message.timestamp.after.max.ms=1h")
		s.await("topic describe", "message.timestamp.after.max.ms +3600000")
		if s.client().ProduceSync(t.Context(), &kgo.Record{Timestamp: hour(48)}).FirstErr() == nil {
			t.Error("another record with a future timestamp was accepted")
		}
		s.set("retention.bytes=0")
		s.awaitStart(1)
	})
	t.Run("uncompacted", func(t *testing.T) {
		s := newShrinkingTopic(t, address, "cleanup.policy=compact", "max.compaction.lag.ms=4h")
		s.write(s.client(), hour(-5), hour(-3), hour(-2))
		s.awaitReason(`cannot be compacted.*after %s \(max.compaction.lag.ms=14400000\)`, hour(-1))
		s.awaitOldest(0)
		s.write(s.client(), hour(0))
		s.awaitOldest(2)
	})
	t.Run("ratio", func(t *testing.T) {
		s := newShrinkingTopic(t, address, hourly, "cleanup.policy=compact", "min.cleanable.dirty.ratio=1")
		s.write(s.client(), hour(-2), hour(-1), hour(0))
		s.awaitReason("exceeds min.cleanable.dirty.ratio=1,")
		s.awaitOldest(0)
		s.set("min.cleanable.dirty.ratio=0.1")
		s.awaitOldest(1)
	})
	t.Run("overdue", func(t *testing.T) {
		s := newShrinkingTopic(t, address, hourly, "cleanup.policy=compact", "min.cleanable.dirty.ratio=1")
		s.write(s.client(), hour(-2), hour(-1), hour(0))
		s.awaitReason("older than max.compaction.lag.ms")
		s.set("max.compaction.lag.ms=1h")
		s.awaitOldest(1)
	})
	t.Run("lag", func(t *testing.T) {
		s := newShrinkingTopic(t, address, hourly, "cleanup.policy=compact", "min.compaction.lag.ms=1d", "min.cleanable.dirty.ratio=0")
		s.write(s.client(), hour(-2), hour(-1), hour(0))
		s.awaitReason("until %s, .* min.compaction.lag.ms=86400000", hour(22))
		s.awaitOldest(0)
		s.set("min.compaction.lag.ms=0")
		s.awaitOldest(1)
	})
	t.Run("transaction", func(t *testing.T) {
		s := newShrinkingTopic(t, address, hourly, "cleanup.policy=compact", "min.cleanable.dirty.ratio=0")
		producer := s.client(kgo.TransactionalID(s.name), kgo.TransactionTimeout(10*time.Minute))
		if err := producer.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		s.write(producer, hour(-2), hour(-1), hour(0))
		s.awaitReason("An open transaction .*transaction.timeout.ms")
		if err := producer.EndTransaction(t.Context(), kgo.TryCommit); err != nil {
			t.Fatal(err)
		}
		s.awaitOldest(1)
	})
	t.Run("tiered", func(t *testing.T) {
		s := newShrinkingTopic(t, address, hourly, "remote.storage.enable=true", "retention.ms=2d", "local.retention.ms=1d",
			"remote.copy.lag.ms=10h", "remote.copy.lag.bytes=-1")
		s.write(s.client(), hour(-3), hour(0))
		s.awaitReason("segment expires at %s.*local segment expires at %s.*until it is uploaded.*remote.copy.lag.ms", hour(45), hour(21))
		s.set("remote.copy.lag.ms=0")
		s.awaitReason("segment expires at %s.*local.retention.ms=86400000.\n$", hour(45))
		s.set("local.retention.ms=2h")
		s.awaitReason("segment expires at %s.*local segment expires at %s.*has not rolled", hour(45), hour(2))
		s.awaitOldest(0)
		s.set("retention.ms=2h")
		s.awaitStart(1)
	})
}

func TestDescribeSaysWhatTheBrokerHoldsUp(t *testing.T) {
	t.Parallel()
	address := clitest.StartBroker(t, 1, "log.cleaner.enable=false", "storage.url=file://"+t.TempDir(),
		"remote.log.manager.task.interval.ms=100", "remote.log.manager.copy.max.bytes.per.second=1").Bootstrap
	now := time.Now()

	t.Run("cleaner", func(t *testing.T) {
		s := newShrinkingTopic(t, address, "cleanup.policy=compact")
		s.write(s.client(), now)
		s.awaitReason("Nothing is compacted, because log.cleaner.enable")
	})
	t.Run("upload", func(t *testing.T) {
		s := newShrinkingTopic(t, address, "segment.ms=1000", "remote.storage.enable=true", "local.retention.ms=1h")
		// The first upload uses up the quota.
		s.write(s.client(), now.Add(-4*time.Hour), now.Add(-3*time.Hour))
		s.awaitReason("local segment expires at %s", now.Add(-2*time.Hour))
		s.write(s.client(), now)
		s.awaitReason("An upload is pending.*remote.log.manager.copy.max.bytes.per.second")
		s.expect(0, "configs --alter --entity-type brokers --entity-default "+
			"--add-config remote.log.manager.copy.max.bytes.per.second=9999999", "")
		s.awaitReason("local segment expires at %s", now.Add(time.Hour))
	})
}
