package controller

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// tieredFixture is a cluster of two brokers with an object store and one tiered partition.
type tieredFixture struct {
	*fixture
	epochs map[int32]int64
	key    metadata.PartitionID
}

func newTieredFixture(t *testing.T) *tieredFixture {
	f := &tieredFixture{fixture: newFixture(t), epochs: map[int32]int64{}}
	f.join(1, true)
	f.join(2, true)
	f.key.TopicID = f.create("t", 1, 2, "remote.storage.enable", "true").ID
	return f
}

func (f *tieredFixture) join(id int32, storage bool) {
	req := registration(id, 1)
	if storage {
		req.Features = append(req.Features, wire.BrokerRegistrationRequestFeature{Name: metadata.StorageConfigured, MaxSupportedVersion: 1})
	}
	f.epochs[id] = f.register(req)
	f.heartbeat(id, f.epochs[id])
}

func (f *tieredFixture) partition() *metadata.Partition {
	return f.image().TopicByID(f.key.TopicID).Partition(0)
}

func (f *tieredFixture) pointer() metadata.RemoteLog {
	l, _ := f.image().RemoteLog(f.key.TopicID, 0)
	return l
}

// next returns a valid update that replaces the current pointer with one for the given offsets.
func (f *tieredFixture) next(start, end int64) wire.RemoteLogUpdate {
	l := metadata.RemoteLog{StartOffset: start, EndOffset: end, Version: f.pointer().Version}
	if start != end {
		l.Manifest = metadata.ManifestLocation{Object: f.newUUID(), Generation: f.image().Storage().Generation, Length: 1}
	}
	return wire.RemoteLogUpdate{Log: l.Record(f.key), LeaderEpoch: f.partition().LeaderEpoch, OldestGeneration: -1}
}

func (f *tieredFixture) propose(broker int32, updates ...wire.RemoteLogUpdate) []wire.ErrorCode {
	f.t.Helper()
	req := &wire.UpdateRemoteLogsRequest{BrokerId: broker, BrokerEpoch: f.epochs[broker], Updates: updates}
	resp, err := f.c.UpdateRemoteLogs(Caller{}, req)
	if err != nil {
		f.t.Fatal(err)
	}
	if resp.ErrorCode != wire.None {
		return []wire.ErrorCode{resp.ErrorCode}
	}
	return resp.Results
}

func (f *tieredFixture) commit(start, end int64) {
	f.t.Helper()
	if code := f.propose(f.partition().Leader, f.next(start, end))[0]; code != wire.None {
		f.t.Fatalf("pointer %d-%d: %v", start, end, code)
	}
}

func (f *tieredFixture) updateStorage(change func(*wire.StorageRecord)) wire.ErrorCode {
	f.t.Helper()
	req := &wire.UpdateStorageRequest{BrokerId: 1, BrokerEpoch: f.epochs[1], State: f.image().Storage().Record()}
	change(&req.State)
	resp, err := f.c.UpdateStorage(Caller{}, req)
	if err != nil {
		f.t.Fatal(err)
	}
	return resp.ErrorCode
}

// alterTopic returns the error message of a config change, or "" if it succeeds.
func (f *tieredFixture) alterTopic(name string, pairs ...string) string {
	r := f.alter(metadata.Resource{Type: metadata.TopicResource, Name: name}, pairs...).Responses[0]
	if r.ErrorCode == wire.None {
		return ""
	}
	return *r.ErrorMessage
}

func TestUnsafePointerUpdatesAreRejected(t *testing.T) {
	f := newTieredFixture(t)
	leader := f.partition().Leader
	if code := f.propose(leader, f.next(0, 10))[0]; code != wire.InvalidRequest || f.image().Storage().ID != wire.ZeroUUID {
		t.Errorf("a first pointer with records: %v, storage %+v", code, f.image().Storage())
	}
	partitionEpoch := f.partition().PartitionEpoch
	f.commit(5, 5)
	f.commit(5, 100)
	for range 3 {
		f.updateStorage(func(s *wire.StorageRecord) { s.Generation++ })
	}
	before := f.pointer()
	for name, c := range map[string]struct {
		change func(*wire.RemoteLogUpdate)
		want   wire.ErrorCode
	}{
		"other leader epoch":  {func(u *wire.RemoteLogUpdate) { u.LeaderEpoch-- }, wire.FencedLeaderEpoch},
		"stale version":       {func(u *wire.RemoteLogUpdate) { u.Log.Version-- }, wire.InvalidUpdateVersion},
		"lower start":         {func(u *wire.RemoteLogUpdate) { u.Log.StartOffset = 4 }, wire.InvalidRequest},
		"lower end":           {func(u *wire.RemoteLogUpdate) { u.Log.EndOffset = 99 }, wire.InvalidRequest},
		"start beyond end":    {func(u *wire.RemoteLogUpdate) { u.Log.StartOffset = 201 }, wire.InvalidRequest},
		"collectable object":  {func(u *wire.RemoteLogUpdate) { u.OldestGeneration = 1 }, wire.InvalidUpdateVersion},
		"collectable segment": {func(u *wire.RemoteLogUpdate) { u.Log.ManifestGeneration = 1 }, wire.InvalidUpdateVersion},
		"future generation":   {func(u *wire.RemoteLogUpdate) { u.Log.ManifestGeneration = 4 }, wire.InvalidRequest},
		"unknown partition":   {func(u *wire.RemoteLogUpdate) { u.Log.PartitionId = 1 }, wire.UnknownTopicOrPartition},
		"unknown topic":       {func(u *wire.RemoteLogUpdate) { u.Log.TopicId = wire.UUID{9} }, wire.UnknownTopicId},
	} {
		u := f.next(5, 200)
		if c.change(&u); f.propose(leader, u)[0] != c.want || f.pointer() != before {
			t.Fatalf("%s: %v, want %v; pointer %+v", name, f.propose(leader, u), c.want, f.pointer())
		}
	}
	if code := f.propose(3-leader, f.next(5, 200))[0]; code != wire.FencedLeaderEpoch {
		t.Errorf("update from a follower: %v", code)
	}
	previous := f.next(5, 200)
	previous.OldestGeneration = 2
	if got := f.propose(leader, previous, f.next(5, 300)); !slices.Equal(got, []wire.ErrorCode{wire.None, wire.InvalidUpdateVersion}) {
		t.Errorf("two updates of one pointer: %v", got)
	}
	if f.pointer().EndOffset != 200 || f.partition().PartitionEpoch != partitionEpoch {
		t.Errorf("pointer %+v, partition epoch %d", f.pointer(), f.partition().PartitionEpoch)
	}
	f.check()
}

func TestUnsafeStorageUpdatesAreRejected(t *testing.T) {
	f := newTieredFixture(t)
	f.commit(0, 0)
	for name, change := range map[string]func(*wire.StorageRecord){
		"stale version":    func(s *wire.StorageRecord) { s.Version-- },
		"other storage ID": func(s *wire.StorageRecord) { s.StorageId[0]++ },
		"lower generation": func(s *wire.StorageRecord) { s.Generation-- },
		"too many tokens":  func(s *wire.StorageRecord) { s.Tokens = make([]wire.UUID, metadata.MaxStorageTokens+1) },
	} {
		if f.updateStorage(change) == wire.None {
			t.Errorf("%s: accepted", name)
		}
	}
	f.updateStorage(func(s *wire.StorageRecord) { s.Generation, s.Tokens = 1, []wire.UUID{{7}} })
	if s := f.image().Storage(); s.Generation != 1 || len(s.Tokens) != 1 {
		t.Errorf("state %+v", s)
	}
}

func TestDisablingTieringRequiresConfirmationAndRemovesPointers(t *testing.T) {
	f := newTieredFixture(t)
	f.commit(0, 0)
	late := f.next(0, 10)
	for _, value := range []string{"false", ""} {
		if got := f.alterTopic("t", "remote.storage.enable", value); !strings.HasPrefix(got, "It is invalid to disable remote storage") {
			t.Errorf("value %q: %q", value, got)
		}
	}
	disable := func() {
		t.Helper()
		if got := f.alterTopic("t", "remote.storage.enable", "false", "remote.log.delete.on.disable", "true"); got != "" {
			t.Fatal(got)
		}
		if code := f.propose(f.partition().Leader, f.next(0, 0))[0]; code != wire.InvalidConfig || f.image().RemoteLogCount() != 0 {
			t.Errorf("after disabling: %v, %d pointers", code, f.image().RemoteLogCount())
		}
	}
	disable()
	f.alterTopic("t", "remote.storage.enable", "true")
	f.commit(0, 0)
	if code := f.propose(f.partition().Leader, late)[0]; code != wire.InvalidUpdateVersion {
		t.Errorf("update from before tiering was disabled: %v", code)
	}
	disable()
	f.inject(&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion})
	if got := f.alterTopic("t", "remote.storage.enable", "true"); !strings.Contains(got, "--feature brolga.version=8") {
		t.Errorf("enabling at level 0: %q", got)
	}
}

func TestTieredTopicValidation(t *testing.T) {
	f := newTieredFixture(t)
	f.create("plain", 1, 1)
	f.create(metadata.ShareStateTopic, 1, 1)
	for _, c := range []struct{ topic, configs, want string }{
		{"t", "cleanup.policy compact,delete", "Remote log storage only supports topics with cleanup.policy=delete"},
		{"t", "retention.ms 10 local.retention.ms 20", "Invalid value 20 for configuration local.retention.ms: Value must not be more than"},
		{"t", "local.retention.ms -1", "Value must not be -1 as retention.ms value is set as 604800000."},
		{"t", "local.retention.bytes 1 remote.copy.lag.bytes 5", "Value must not exceed local.retention.bytes (effective value: 1)"},
		{"t", "local.retention.bytes 1 remote.log.copy.disable true", "the `local.retention.bytes` and `retention.bytes` must be set"},
		{metadata.ShareStateTopic, "remote.storage.enable true", "Internal topics cannot"},
	} {
		if got := f.alterTopic(c.topic, strings.Fields(c.configs)...); !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want %q", c.configs, got, c.want)
		}
	}
	f.join(3, false)
	if got := f.alterTopic("plain", "remote.storage.enable", "true"); !strings.Contains(got, "broker 3. Set storage.url") {
		t.Errorf("with a broker that has no store: %q", got)
	}
	if got := f.alterTopic("t", "retention.ms", "1000"); got != "" {
		t.Errorf("changing the retention of a tiered topic: %q", got)
	}
}

// As in Kafka, this error takes precedence over those of the other configs.
func TestTieredTopicIsRejectedWithoutStorage(t *testing.T) {
	const want = "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage."
	f := &tieredFixture{fixture: newFixture(t), epochs: map[int32]int64{}}
	f.join(1, false)
	f.create("plain", 1, 1)
	for _, configs := range []string{
		"remote.storage.enable true",
		"remote.storage.enable true cleanup.policy compact",
		"local.retention.ms 100 retention.ms 50 remote.storage.enable true",
		"remote.copy.lag.ms 10 local.retention.ms 5 remote.storage.enable true",
	} {
		pairs := strings.Fields(configs)
		altered := f.alter(metadata.Resource{Type: metadata.TopicResource, Name: "plain"}, pairs...)
		if r := altered.Responses[0]; r.ErrorCode != wire.InvalidConfig || *r.ErrorMessage != want {
			t.Errorf("altering %s: %s", configs, describe(altered))
		}
		created, err := f.c.CreateTopics(Caller{Broker: 1}, &wire.CreateTopicsRequest{Topics: []wire.CreateTopicsRequestCreatableTopic{
			{Name: "t", NumPartitions: 1, ReplicationFactor: 1, Configs: topicConfigs(pairs...)},
		}})
		if err != nil {
			t.Fatal(err)
		}
		if r := created.Topics[0]; r.ErrorCode != wire.InvalidConfig || *r.ErrorMessage != want {
			t.Errorf("creating with %s: %s", configs, describe(created))
		}
	}
}

// BenchmarkPointers reports the metadata written by updating 100,000 pointers, and how the pointers affect the time
// that the controller needs to move leadership off a broker.
func BenchmarkPointers(b *testing.B) {
	f := &tieredFixture{fixture: newFixture(b, "broker.session.timeout.ms=86400000"), epochs: map[int32]int64{}}
	for id := range int32(3) {
		f.join(id+1, true)
	}
	for i := range 100 {
		f.create(fmt.Sprint("t", i), 1000, 3, "remote.storage.enable", "true")
	}
	failover := func() (fastest time.Duration) {
		for range 5 {
			start := time.Now()
			for f.heartbeat(3, f.epochs[3], func(r *wire.BrokerHeartbeatRequest) { r.WantFence = true }); !f.image().Broker(3).Fenced; {
				runtime.Gosched() // let the remaining batches run
			}
			took := time.Since(start)
			fastest = min(cmp.Or(fastest, took), took)
			f.heartbeat(3, f.epochs[3])
			f.rejoinAll(b, []int64{0, f.epochs[1], f.epochs[2], f.epochs[3]})
		}
		return fastest
	}
	updateAll := func(end int64) {
		image := f.image()
		for t := range image.Topics() {
			updates := map[int32][]wire.RemoteLogUpdate{}
			for number, p := range t.Partitions() {
				l, _ := image.RemoteLog(t.ID, number)
				if l.EndOffset = end; end > 0 {
					l.Manifest, l.Bytes = metadata.ManifestLocation{Object: f.newUUID(), Offset: 64 << 20, Length: 20_000}, 1<<40
				}
				key := metadata.PartitionID{TopicID: t.ID, Partition: number}
				updates[p.Leader] = append(updates[p.Leader], wire.RemoteLogUpdate{Log: l.Record(key), LeaderEpoch: p.LeaderEpoch})
			}
			for leader, own := range updates {
				if code := f.propose(leader, own...)[0]; code != wire.None {
					b.Fatal(code)
				}
			}
		}
	}
	without := failover()
	updateAll(0)
	for end := int64(1 << 33); b.Loop(); end++ {
		const recordOverhead = 9 // in a batch
		before, bytes := len(f.log.Batches()), 0
		updateAll(end)
		for _, r := range slices.Concat(f.log.Batches()[before:]...) {
			bytes += len(r.Value) + recordOverhead
		}
		b.ReportMetric(float64(bytes)/1e6, "MB")
		b.ReportMetric(failover().Seconds()/without.Seconds(), "failover/untiered")
	}
}
