package node

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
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
	n := start(t, dir, "log.durability=os")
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

// expectDefault waits until the node uses a cluster-wide value, and checks that it describes the value as such.
func (r *testNode) expectDefault(key, want string) {
	r.t.Helper()
	waittest.Until(r.t, key+" is "+want, func() bool {
		value, _ := r.effective.Load().Lookup(key)
		return value == want && (key != durabilityKey || r.fsyncs() == (want == durableFsync))
	})
	described := must(r.client().DescribeBrokerConfigs(limit(r.t), 1))(r.t)
	i := slices.IndexFunc(described[0].Configs, func(c kadm.Config) bool { return c.Key == key })
	if i < 0 {
		r.t.Fatalf("got no config %s (error %v), want %s", key, described[0].Err, want)
	}
	if c := described[0].Configs[i]; c.MaybeValue() != want || c.Source != kmsg.ConfigSourceDynamicDefaultBrokerConfig {
		r.t.Errorf("%s is described as %s from %s, want %s", key, c.MaybeValue(), c.Source, want)
	}
}

// alterDefault sets a cluster-wide value, or deletes it if value is nil.
func (r *testNode) alterDefault(key string, value *string) {
	r.t.Helper()
	change := kadm.AlterConfig{Name: key, Value: value}
	if value == nil {
		change.Op = kadm.DeleteConfig
	}
	if resp := must(r.client().AlterBrokerConfigs(limit(r.t), []kadm.AlterConfig{change}))(r.t)[0]; resp.Err != nil {
		r.t.Fatalf("failed to alter %s: %v: %s", key, resp.Err, resp.ErrMessage)
	}
}

func TestDurabilityIsClusterWide(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "log.durability=os")
	defer n.stop()
	n.expectDefault(durabilityKey, "os")

	change := []kadm.AlterConfig{{Name: durabilityKey, Value: new(durableFsync)}}
	if resp := must(n.client().AlterBrokerConfigs(limit(t), change, 1))(t)[0]; !strings.Contains(resp.ErrMessage, "cluster-wide setting") {
		t.Errorf("for one broker: %+v", resp)
	}
	n.alterDefault(durabilityKey, new(durableFsync))
	n.expectDefault(durabilityKey, durableFsync)
}

func TestEditedFileAppliesUnlessACommandOverridesIt(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ key, weak, safe string }{{durabilityKey, "os", durableFsync}, {"min.insync.replicas", "1", "2"}} {
		t.Run(c.key, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			start(t, dir).stop()
			for _, value := range []string{c.weak, c.safe, c.weak} {
				n := start(t, dir, c.key+"="+value)
				n.expectDefault(c.key, value)
				if strings.Contains(n.text.String(), "WARN") {
					t.Errorf("got a warning with %s:\n%s", value, n.text)
				}
				n.stop()
			}

			n := start(t, dir, c.key+"="+c.weak)
			n.alterDefault(c.key, &c.weak)
			if found := n.Health().Find(health.OverriddenSetting); found != nil {
				t.Errorf("got %+v, although the file has the stored value", found)
			}
			n.stop()

			n = start(t, dir, c.key+"="+c.safe)
			defer n.stop()
			n.expectDefault(c.key, c.weak)
			if want := "Ignoring " + c.key + "=" + c.safe; !strings.Contains(n.text.String(), want) {
				t.Errorf("the log lacks %q:\n%s", want, n.text)
			}
			found := n.Health().Find(health.OverriddenSetting)
			if want := c.key + "=" + c.weak + ", and the files name " + c.safe; found == nil || !strings.Contains(found.Cause, want) {
				t.Errorf("got the finding %+v, want one with %q", found, want)
			}

			n.alterDefault(c.key, nil)
			n.expectDefault(c.key, c.safe)
			if found := n.Health().Find(health.OverriddenSetting); found != nil {
				t.Errorf("got %+v after the deletion", found)
			}
		})
	}
}

func TestNodeUsesOSUntilTheClusterStoresAValue(t *testing.T) {
	t.Parallel()
	for _, file := range [][]string{nil, {"log.durability=fsync"}} {
		n := &Node{cfg: must(config.Load(config.Standalone(), file))(t)}
		if value, _ := n.effectiveIn(metadata.Empty()).Lookup(durabilityKey); value != "os" {
			t.Errorf("got %s with the settings %q, want os", value, file)
		}
	}
}
