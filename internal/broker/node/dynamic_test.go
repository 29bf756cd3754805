package node

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// TestDynamicConfigsReachTheLogs verifies that a topic's config overrides the broker's, which overrides the cluster's
// and the file. Changes take effect immediately.
func TestDynamicConfigsReachTheLogs(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "log.retention.ms=1000")
	defer n.stop()
	ctx := limit(t)
	admin := n.client()
	must(admin.CreateTopic(ctx, 1, 1, nil, "t"))(t)
	effective := func() *commitlog.Config {
		t.Helper()
		p, err := n.broker.replicas.Find(n.publisher.Image(), "t", 0)
		if err != nil {
			t.Fatal(err)
		}
		return p.Log().Config()
	}
	set := func(op kadm.IncrementalOp, name, value string) []kadm.AlterConfig {
		return []kadm.AlterConfig{{Op: op, Name: name, Value: &value}}
	}
	mustAlter := func(responses kadm.AlterConfigsResponses, err error) {
		t.Helper()
		for _, r := range must(responses, err)(t) {
			if r.Err != nil {
				t.Fatalf("%s: %v %s", r.Name, r.Err, r.ErrMessage)
			}
		}
	}
	mustBe := func(what string, want int64) {
		t.Helper()
		if got := effective().RetentionMs; got != want {
			t.Errorf("%s: retention %d ms, want %d", what, got, want)
		}
	}
	mustBe("the file", 1000)
	mustAlter(admin.AlterBrokerConfigs(ctx, set(kadm.SetConfig, "log.retention.ms", "2000")))
	mustBe("the cluster", 2000)
	mustAlter(admin.AlterBrokerConfigs(ctx, set(kadm.SetConfig, "log.retention.ms", "3000"), 1))
	mustBe("the broker", 3000)
	mustAlter(admin.AlterTopicConfigs(ctx, set(kadm.SetConfig, "retention.ms", "4000"), "t"))
	mustBe("the topic", 4000)
	mustAlter(admin.AlterTopicConfigs(ctx, set(kadm.DeleteConfig, "retention.ms", ""), "t"))
	mustAlter(admin.AlterBrokerConfigs(ctx, set(kadm.DeleteConfig, "log.retention.ms", ""), 1))
	mustBe("the cluster again", 2000)
	mustAlter(admin.AlterBrokerConfigs(ctx, set(kadm.SetConfig, "log.flush.interval.messages", "7")))
	mustAlter(admin.AlterBrokerConfigs(ctx, set(kadm.SetConfig, "message.max.bytes", "5000")))
	mustAlter(admin.AlterTopicConfigs(ctx, set(kadm.SetConfig, "segment.bytes", "1048576"), "t"))
	c := effective()
	if c.FlushMessages != 7 {
		t.Errorf("FlushMessages is %d, want 7", c.FlushMessages)
	}
	if c.MaxMessageBytes != 5000 {
		t.Errorf("MaxMessageBytes is %d, want 5000", c.MaxMessageBytes)
	}
	if c.SegmentBytes != 1<<20 {
		t.Errorf("SegmentBytes is %d, want %d", c.SegmentBytes, 1<<20)
	}
}

// TestInvalidStoredConfigsAreIgnored verifies that a cluster-wide log.retention.ms=0 stored by an earlier release is
// ignored and logged, and deletes no data.
func TestInvalidStoredConfigsAreIgnored(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "log.retention.ms=5000")
	defer n.stop()
	must(n.client().CreateTopic(limit(t), 1, 1, nil, "t"))(t)
	image := n.publisher.Image()
	editor := metadata.NewEditor(image)
	for name, value := range map[string]string{
		"log.retention.ms": "0", "log.roll.ms": "0", "log.cleaner.threads": "0", "message.max.bytes": "5000",
	} {
		if err := editor.Apply(&wire.ConfigRecord{ResourceType: metadata.BrokerResource, Name: name, Value: &value}); err != nil {
			t.Fatal(err)
		}
	}
	image, delta := editor.Publish(image.EndOffset(), image.Epoch())
	n.publisher.publish(image, delta)
	p, err := n.broker.replicas.Find(image, "t", 0)
	if err != nil {
		t.Fatal(err)
	}
	c := p.Log().Config()
	if c.RetentionMs != 5000 {
		t.Errorf("RetentionMs is %d, want 5000", c.RetentionMs)
	}
	if c.SegmentMs != 604800000 {
		t.Errorf("SegmentMs is %d, want 604800000", c.SegmentMs)
	}
	if c.MaxMessageBytes != 5000 {
		t.Errorf("MaxMessageBytes is %d, want 5000", c.MaxMessageBytes)
	}
	if threads := cleanerConfig(n.cfg, n.effective.Load()).Threads; threads != 1 {
		t.Errorf("%d cleaner threads", threads)
	}
	const told = "Ignoring stored dynamic config log.retention.ms=0: " +
		"log.retention.ms must be unlimited (-1) or, greater than or equal to 1. " +
		"The effective value is 5000. To remove it, run: " +
		"kafka-configs --alter --entity-type brokers --entity-default --delete-config log.retention.ms"
	if !strings.Contains(n.text.String(), told) {
		t.Errorf("the log does not say %q:\n%s", told, n.text)
	}
}

// TestTopicValidationUsesBrokerDefaults verifies that constraints between keys use the broker's values for keys that the
// topic does not set.
func TestTopicValidationUsesBrokerDefaults(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	defer n.stop()
	n.create("t")
	five, ten := "5", "10"
	for _, r := range must(n.client().AlterBrokerConfigs(limit(t), []kadm.AlterConfig{
		{Op: kadm.SetConfig, Name: "log.cleaner.max.compaction.lag.ms", Value: &five},
	}))(t) {
		if r.Err != nil {
			t.Fatal(r.Err, r.ErrMessage)
		}
	}
	const says = "conflict topic config setting min.compaction.lag.ms (10) > max.compaction.lag.ms (5)"
	for _, r := range must(n.client().AlterTopicConfigs(limit(t), []kadm.AlterConfig{
		{Op: kadm.SetConfig, Name: "min.compaction.lag.ms", Value: &ten},
	}, "t"))(t) {
		if r.Err == nil || r.ErrMessage != says {
			t.Errorf("altered: %v %s", r.Err, r.ErrMessage)
		}
	}
	if r := must(n.client().CreateTopics(limit(t), 1, 1, map[string]*string{"min.compaction.lag.ms": &ten}, "new"))(t)["new"]; r.Err == nil ||
		r.ErrMessage != says {
		t.Errorf("created: %v %s", r.Err, r.ErrMessage)
	}
}
