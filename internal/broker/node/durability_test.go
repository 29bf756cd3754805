package node

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// TestFsyncAcknowledgesOnlySyncedRecords verifies that with log.durability=fsync, records are acknowledged after they are
// synced, even in a log that was written by a process without this setting.
func TestFsyncAcknowledgesOnlySyncedRecords(t *testing.T) {
	t.Parallel()
	dir, ctx := t.TempDir(), limit(t)
	tp := commitlog.TopicPartition{Topic: "t"}
	send := func(n *testNode) {
		t.Helper()
		client, err := kgo.NewClient(kgo.SeedBrokers(n.address()), kgo.DefaultProduceTopic("t"), kgo.AllowAutoTopicCreation())
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		for range 20 {
			if err := client.ProduceSync(ctx, kgo.StringRecord("v")).FirstErr(); err != nil {
				t.Fatal(err)
			}
			log, err := n.dirs.Get(tp)
			if err != nil {
				t.Fatal(err)
			}
			if durable, end := log.RecoveryPoint(), log.EndOffset(); n.fsyncs() && durable < end {
				t.Fatalf("acknowledged up to %d, durable up to %d", end, durable)
			}
		}
	}
	n := start(t, dir)
	send(n)
	if err := n.dirs.Close(false); err != nil { // simulate a crash
		t.Fatal(err)
	}
	_ = n.Close() // its logs are already closed

	n = start(t, dir, "log.durability=fsync", "log.journal.bytes=0") // with a journal, the recovery point would lag
	defer n.stop()
	log, err := n.dirs.Get(tp)
	if err != nil {
		t.Fatal(err)
	}
	if durable, end := log.RecoveryPoint(), log.EndOffset(); durable < end || end != 20 {
		t.Errorf("started with the log up to %d, durable up to %d", end, durable)
	}
	send(n)
}

// TestDurabilityIsClusterWide verifies that the first log.durability in any node's file becomes the cluster setting.
// kafka-configs shows it, it overrides other nodes' files, and it can be changed for all nodes at run time.
func TestDurabilityIsClusterWide(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, dir)
	if n.fsyncs() || n.Image().Config(metadata.BrokerResource, "")[durabilityKey] != "" {
		t.Fatal("something was recorded that nobody said")
	}
	n.stop()

	n = start(t, dir, "log.durability=fsync") // the first node with this setting
	recorded := func(want string) {
		t.Helper()
		waittest.Until(t, "it is recorded", func() bool {
			return n.Image().Config(metadata.BrokerResource, "")[durabilityKey] == want && n.fsyncs() == (want == "fsync")
		})
		described := must(n.client().DescribeBrokerConfigs(limit(t), 1))(t)
		i := slices.IndexFunc(described[0].Configs, func(c kadm.Config) bool { return c.Key == durabilityKey })
		if i < 0 {
			t.Fatalf("got no config %s (error %v), want %s", durabilityKey, described[0].Err, want)
		}
		if c := described[0].Configs[i]; c.MaybeValue() != want || c.Source != kmsg.ConfigSourceDynamicDefaultBrokerConfig {
			t.Errorf("described as %s from %s", c.MaybeValue(), c.Source)
		}
	}
	recorded("fsync")
	n.stop()

	n = start(t, dir, "log.durability=os")
	recorded("fsync")
	if !strings.Contains(n.text.String(), "log.durability=os in this node's configuration because the cluster uses fsync.") {
		t.Errorf("nobody was told that the file does not count:\n%s", n.text)
	}
	alter := func(op kadm.IncrementalOp, value *string, broker ...int32) error {
		c := []kadm.AlterConfig{{Op: op, Name: durabilityKey, Value: value}}
		resps, err := n.client().AlterBrokerConfigs(limit(t), c, broker...)
		for _, r := range resps {
			err = errors.Join(err, r.Err, errors.New(r.ErrMessage))
		}
		return err
	}
	if err := alter(kadm.SetConfig, kadm.StringPtr("os"), 1); err == nil || !strings.Contains(err.Error(), "is a cluster-wide setting") {
		t.Errorf("for one broker: %v", err)
	}
	if err := alter(kadm.DeleteConfig, nil); err == nil || !strings.Contains(err.Error(), "cannot be removed") {
		t.Errorf("removed: %v", err)
	}
	if err := alter(kadm.SetConfig, kadm.StringPtr("os")); err != nil && strings.TrimSpace(err.Error()) != "" {
		t.Fatal(err)
	}
	recorded("os")
	n.stop()

	n = start(t, t.TempDir(), "log.durability=fsync") // a new cluster stores it in its bootstrap records
	defer n.stop()
	recorded("fsync")
}

func TestEditedMinISRIsReportedAsIgnored(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	start(t, dir).stop()
	n := start(t, dir, "min.insync.replicas=2")
	defer n.stop()
	if !strings.Contains(n.text.String(), "Ignoring min.insync.replicas=2 in this node's configuration because the cluster uses 1.") {
		t.Errorf("nobody was told that the file does not count:\n%s", n.text)
	}
}
