package controller

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/shard/shardtest"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// restoredRecords returns bootstrap records like those of package clusterrestore, with topics whose replicas are on brokers 1 to 3.
func restoredRecords(topics, partitions int) []wire.Record {
	records := append(DefaultFeatures(metadata.LastMetadataVersion), clusterConfig(minISRKey, "2"),
		&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion, FeatureLevel: metadata.OwnFormatsLevel})
	for i := range topics {
		id := wire.UUID{7, byte(i), byte(i >> 8)}
		records = append(records, &wire.TopicRecord{Name: fmt.Sprint("t", i), TopicId: id}, &wire.RestoredTopicRecord{TopicId: id})
		for p := range int32(partitions) {
			replicas := []int32{1 + p%3, 1 + (p+1)%3, 1 + (p+2)%3}
			records = append(records, &wire.PartitionRecord{
				TopicId: id, PartitionId: p, Replicas: replicas, Isr: replicas, Leader: metadata.NoLeader, LeaderEpoch: 9,
				Directories: slices.Repeat([]wire.UUID{metadata.UnassignedDir}, 3),
			}, &wire.RemoteLogRecord{TopicId: id, PartitionId: p, Version: 1})
		}
	}
	return append(records, &wire.StorageRecord{Generation: 5, Version: 1}, &wire.RestoreRecord{BackupId: wire.UUID{1}, LeaderEpoch: 9})
}

// limitedLog rejects large batches, and fails once it has a given number of batches.
type limitedLog struct {
	*shardtest.Log
	maxBytes, maxBatches int
}

func (l limitedLog) Append(epoch int32, records []shard.Record) (int64, error) {
	size := 0
	for _, r := range records {
		size += len(r.Value)
	}
	switch {
	case size > l.maxBytes:
		return 0, shard.ErrTooLarge
	case l.maxBatches > 0 && len(l.Batches()) >= l.maxBatches:
		return 0, shard.ErrNotLeader
	}
	return l.Log.Append(epoch, records)
}

func TestRestoreOfManyPartitionsSpansBatches(t *testing.T) {
	f := newFixtureWith(t, func(o *Options) {
		o.Bootstrap, o.MetadataLog = restoredRecords(100, 1000), limitedLog{Log: o.MetadataLog.(*shardtest.Log), maxBytes: 300_000}
	})
	image := f.image()
	if got := image.PartitionCount(); got != 100_000 {
		t.Errorf("got %d partitions, want 100000", got)
	}
	if got := image.RemoteLogCount(); got != 100_000 {
		t.Errorf("got %d pointers, want 100000", got)
	}
	if image.Storage().ID.IsZero() {
		t.Error("the storage has no ID")
	}
	if got := image.Config(metadata.BrokerResource, "")[minISRKey]; got != "2" {
		t.Errorf("the controller's own %s replaced the restored one: %s", minISRKey, got)
	}
}

func TestInterruptedRestoreStartsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		log := shardtest.NewLog()
		lead := func(epoch int32, records []wire.Record, maxBatches int) *Controller {
			o := f.options()
			o.MetadataLog, o.Bootstrap, o.Log = limitedLog{log, 500, maxBatches}, records, slog.New(slog.DiscardHandler)
			c := New(o)
			t.Cleanup(c.Close)
			log.Elect(epoch)
			c.Lead(epoch)
			synctest.Wait()
			return c
		}
		for i, records := range [][]wire.Record{restoredRecords(5, 10), nil} { // the second controller has no backup
			c := lead(int32(i+1), records, 3+100*i)
			if _, err := c.BrokerRegistration(Caller{}, registration(1, 1)); err == nil {
				t.Fatalf("controller %d registers a broker after a partial restore", i+1)
			}
			if len(f.active) > 0 {
				t.Fatalf("controller %d became active after a partial restore", i+1)
			}
			if got := len(log.Batches()); got != 3 {
				t.Fatalf("controller %d: the log has %d batches, want 3", i+1, got)
			}
			c.Close()
		}
		f.c = lead(3, restoredRecords(4, 10), 0)
		if image := f.image(); image.PartitionCount() != 40 || len(f.active) != 1 {
			t.Errorf("%d partitions after the second attempt", image.PartitionCount())
		}
	})
}

func TestFirstBrokerToStartLeadsRestoredPartitions(t *testing.T) {
	f := newFixtureWith(t, func(o *Options) { o.Bootstrap = restoredRecords(1, 3) }, "broker.session.timeout.ms=600000")
	check := func(when, want string) {
		t.Helper()
		for _, p := range f.image().TopicByName("t0").Partitions() {
			state := *p.Placement
			state.ISR, state.ELR = slices.Sorted(slices.Values(p.ISR)), slices.Sorted(slices.Values(p.ELR))
			sorted := *p
			if sorted.Placement = &state; partitionState(&sorted) != want {
				t.Errorf("%s: %s, want %s", when, partitionState(&sorted), want)
			}
		}
	}
	f.register(registration(3, 1))
	epoch := f.register(registration(2, 1))
	check("after two registrations", "leader -1 epoch 9 isr [1 2 3]")
	f.heartbeat(2, epoch)
	check("with one active broker", "leader 2 epoch 10 isr [2] elr [1 3]")
	f.heartbeat(1, f.register(registration(1, 1)))
	check("after a late start", "leader 2 epoch 10 isr [2] elr [3]")
	f.check()
}

func TestFinishRestoreRemovesOnlyInheritedConfigsThatEqualTheDefaults(t *testing.T) {
	isPartition := func(r wire.Record) bool {
		_, ok := r.(*wire.PartitionRecord)
		return ok
	}
	for brokers, want := range map[int32]int{3: 2, 2: 3} { // a broker that has never started may have other defaults
		records := restoredRecords(2, 1)
		first := records[slices.IndexFunc(records, isPartition)].(*wire.PartitionRecord)
		first.Replicas = first.Replicas[:2] // only t1 reveals broker 3, but t0 may move there later
		first.Isr = first.Isr[:2]
		first.Directories = first.Directories[:2]
		for _, r := range records {
			if restored, ok := r.(*wire.RestoredTopicRecord); ok {
				restored.Inherited = []string{"retention.ms", "retention.bytes"}
			}
		}
		for _, key := range []string{"retention.ms", "retention.bytes", "delete.retention.ms"} {
			records = append(records, &wire.ConfigRecord{ResourceType: metadata.TopicResource, ResourceName: "t0", Name: key, Value: new("5")})
		}
		f := newFixtureWith(t, func(o *Options) { o.Bootstrap = records }, "broker.session.timeout.ms=600000")
		var epoch int64
		for id := range brokers {
			epoch = f.register(registration(id+1, 1))
		}
		client := StorageClient{BrokerID: brokers, BrokerEpoch: func() int64 { return epoch },
			Send: func(req *wire.ChangeStorageRequest) (*wire.DocumentResponse, error) {
				return f.c.ChangeStorage(Caller{}, req)
			}}
		_, err := client.FinishRestore(map[string]string{"retention.ms": "5", "retention.bytes": "4", "delete.retention.ms": "5"})
		if err != nil {
			t.Fatalf("with %d brokers: %v", brokers, err)
		}
		got := f.image().Config(metadata.TopicResource, "t0")
		if len(got) != want {
			t.Errorf("with %d brokers: got %v, want %d settings", brokers, got, want)
		}
		for _, key := range []string{"retention.bytes", "delete.retention.ms"} {
			if got[key] != "5" {
				t.Errorf("with %d brokers: %s is %q, want 5", brokers, key, got[key])
			}
		}
	}
}

func TestFinishRestore(t *testing.T) {
	f := newFixtureWith(t, func(o *Options) { o.Bootstrap = restoredRecords(maxRecords+5, 0) }, "broker.session.timeout.ms=600000")
	epoch := f.register(registration(1, 1))
	client := StorageClient{BrokerID: 1, BrokerEpoch: func() int64 { return epoch },
		Send: func(req *wire.ChangeStorageRequest) (*wire.DocumentResponse, error) {
			return f.c.ChangeStorage(Caller{}, req)
		}}
	for _, want := range []int{maxRecords + 5, 0} {
		topics, err := client.FinishRestore(nil)
		if err != nil {
			t.Fatal(err)
		}
		if topics != want {
			t.Errorf("FinishRestore() = %d, want %d", topics, want)
		}
		if suspended := maps.Collect(f.image().SuspendedTopics()); len(suspended) != 0 {
			t.Errorf("%d topics are suspended, want 0", len(suspended))
		}
	}
}

func TestFinishRestoreResumesTheScheduleExceptWhatTheOperatorHasSet(t *testing.T) {
	t.Parallel()
	records := append(restoredRecords(1, 1), clusterConfig("backup.exclude.topics", "own"))
	for _, key := range metadata.BackupKeys {
		records = append(records, &wire.ConfigRecord{
			ResourceType: metadata.WithheldResource, ResourceName: metadata.WithheldSchedule, Name: key, Value: new("60000"),
		})
	}
	f := newFixtureWith(t, func(o *Options) { o.Bootstrap = records }, "broker.session.timeout.ms=600000")
	epoch := f.register(registration(1, 1))
	client := StorageClient{BrokerID: 1, BrokerEpoch: func() int64 { return epoch },
		Send: func(req *wire.ChangeStorageRequest) (*wire.DocumentResponse, error) {
			return f.c.ChangeStorage(Caller{}, req)
		}}

	// The second call has no file, and must not apply what the first one has declined.
	for _, file := range []map[string]string{{"backup.retention.ms": "70000"}, nil} {
		if _, err := client.FinishRestore(file); err != nil {
			t.Fatal(err)
		}
		for key, want := range map[string]string{"backup.exclude.topics": "own", "backup.interval.ms": "60000", "backup.retention.ms": ""} {
			if got := f.image().Config(metadata.BrokerResource, "")[key]; got != want {
				t.Errorf("%s is %q, want %q", key, got, want)
			}
		}
	}
}
