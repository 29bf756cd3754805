package controller

import (
	"errors"
	"fmt"
	"math"
	"testing"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// mirrorFixture has two brokers, the local topic t, and the mirror m, which broker 1 coordinates.
type mirrorFixture struct {
	*tieredFixture
	MirrorClient
	version int64
}

func testMirror() MirrorDefinition {
	return MirrorDefinition{Name: "m", SourceClusterID: "source", Settings: metadata.MirrorSettings{
		Topics: []string{".*"}, ExcludeTopics: []string{"local|private"}, Configs: map[string]string{"remote.storage.enable": "true"},
	}}
}

func newMirrorFixture(t *testing.T) *mirrorFixture {
	f := &mirrorFixture{tieredFixture: newTieredFixture(t)}
	f.MirrorClient = f.clientOf(1)
	f.ok(f.Create(testMirror()))
	f.version = f.ok(f.Claim("m"))
	return f
}

func (f *mirrorFixture) clientOf(broker int32) MirrorClient {
	return MirrorClient{StorageClient{BrokerID: broker, BrokerEpoch: func() int64 { return f.epochs[broker] },
		Send: func(req *wire.ChangeStorageRequest) (*wire.DocumentResponse, error) {
			return f.c.ChangeStorage(Caller{}, req)
		}}}
}

// ok checks that an operation has succeeded, and that a snapshot reproduces the result.
func (f *mirrorFixture) ok(offset int64, err error) int64 {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
	e := metadata.NewEditor(metadata.Empty())
	for r := range f.image().Records() {
		if err := e.Apply(r); err != nil {
			f.t.Fatal(err)
		}
	}
	loaded, _ := e.Publish(0, 0)
	if d := metadata.Diff(f.image(), loaded); len(d.Mirrors)+len(d.MirrorTopics) > 0 || d.ProducerIDs {
		f.t.Fatalf("the snapshot differs: %+v", d)
	}
	return offset
}

func (f *mirrorFixture) rejected(want wire.ErrorCode) func(int64, error) {
	return func(_ int64, err error) {
		f.t.Helper()
		if !errors.Is(err, want) {
			f.t.Fatalf("got %v, want %v", err, want)
		}
	}
}

func (f *mirrorFixture) source(name string, epochs ...int32) MirrorSourceTopic {
	return MirrorSourceTopic{Mirror: "m", Version: f.version, Name: name, SourceID: wire.UUID{9}, Epochs: epochs, ReplicationFactor: 3,
		Configs: map[string]string{"retention.ms": "-1", "delete.retention.ms": "5000", "min.insync.replicas": "3"}}
}

func (f *mirrorFixture) topic(name string) metadata.MirrorTopic {
	mt, _ := f.image().MirrorTopic(f.image().TopicByName(name).ID)
	return mt
}

func (f *mirrorFixture) wantState(name string, want metadata.MirrorState) {
	f.t.Helper()
	if got := f.image().MirrorState(name); got != want {
		f.t.Fatalf("%s is %v, want %v", name, got, want)
	}
}

func (f *mirrorFixture) leader(name string, number int32) (MirrorClient, MirrorLeader) {
	t := f.image().TopicByName(name)
	return f.clientOf(t.Partition(number).Leader), MirrorLeader{t.ID, number, t.Partition(number).LeaderEpoch}
}

func (f *mirrorFixture) stopAt(name string, number int32, offset int64) (writable bool) {
	c, l := f.leader(name, number)
	f.ok(c.ReportStops([]metadata.MirrorStopReport{
		{TopicID: l.TopicID, Partition: number, LeaderEpoch: l.LeaderEpoch, StopOffset: offset, ResetOffset: offset, ResetEpoch: l.LeaderEpoch},
	}))
	p, _ := f.image().MirrorPartition(l.TopicID, number)
	return p.Writable
}

func selectTopics(names ...string) MirrorSelection {
	return MirrorSelection{Mirror: "m", Topics: names, All: len(names) == 0}
}

func TestMirrorCreation(t *testing.T) {
	f := newMirrorFixture(t)
	next := f.image().NextProducerID()
	if next < 1<<40 || next > 1<<48 {
		t.Errorf("the next producer ID is %d, want 2^40 to 2^48", next)
	}
	if got := f.image().ProducerIDJump().Floor; got != next {
		t.Errorf("the producer ID floor is %d, want %d", got, next)
	}
	if got := f.image().SchemaIDFloor(); got != 0 {
		t.Errorf("the schema ID floor is %d, want 0", got)
	}
	f.ok(f.Create(testMirror()))
	f.ok(f.Create(MirrorDefinition{Name: "n", SourceClusterID: "other", ValidateOnly: true}))
	f.rejected(wire.DuplicateResource)(f.Create(MirrorDefinition{Name: "m", SourceClusterID: "other"}))
	f.rejected(wire.InvalidRequest)(f.Create(MirrorDefinition{Name: "../n", SourceClusterID: "other"}))
	f.rejected(wire.InvalidRequest)(f.Create(MirrorDefinition{Name: "n", SourceClusterID: f.options().ClusterID}))
	f.rejected(wire.InconsistentClusterId)(f.Update(MirrorDefinition{Name: "m", SourceClusterID: "other"}))
	f.rejected(wire.InvalidRequest)(f.Update(MirrorDefinition{Name: "m", Settings: metadata.MirrorSettings{Topics: []string{"a)|(b"}}}))
	for _, key := range []string{"retention.ms", "unknown"} {
		settings := metadata.MirrorSettings{Configs: map[string]string{key: "1"}}
		f.rejected(wire.InvalidConfig)(f.Update(MirrorDefinition{Name: "m", Settings: settings}))
	}
	if f.image().MirrorCount() != 1 || f.image().NextProducerID() != next {
		t.Error("a retry, dry run or rejected request has changed the metadata")
	}
	for name, want := range map[string]bool{"a": true, "locale": true, "local": false, metadata.OffsetsTopic: false} {
		if f.image().ReservedByMirror(name) != want {
			t.Errorf("%s: reserved is %v", name, !want)
		}
	}
}

func TestMirrorRequiresItsFeatureLevel(t *testing.T) {
	f := newMirrorFixture(t)
	f.ok(decide(f.c, func(d *decision) (int64, error) {
		d.add(&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion})
		return 0, nil
	}))
	f.rejected(wire.UnsupportedVersion)(f.Create(MirrorDefinition{Name: "n", SourceClusterID: "other"}))
}

func TestMirrorTopicFollowsOnlyItsSource(t *testing.T) {
	f := newMirrorFixture(t)
	f.ok(f.SyncTopic(f.source("a", 4)))
	grown := f.source("a", 9, 6)
	grown.Configs["delete.retention.ms"] = "9000"
	first := f.ok(f.SyncTopic(grown))
	if f.ok(f.SyncTopic(grown)) != first {
		t.Error("an unchanged topic has written records")
	}
	a := f.image().TopicByName("a")
	got := fmt.Sprint(a.Partition(0).LeaderEpoch, a.Partition(1).LeaderEpoch, f.topic("a").DeleteRetentionMs,
		f.image().Config(metadata.TopicResource, "a"))
	if got != "1000004 1000006 5000 map[delete.retention.ms:9000 remote.storage.enable:true retention.ms:-1]" {
		t.Error(got)
	}
	compacted := f.source("b", 0)
	compacted.Configs["cleanup.policy"] = "compact"
	f.ok(f.SyncTopic(compacted))
	compacted.SourceID = wire.UUID{8}
	f.rejected(wire.InconsistentTopicId)(f.SyncTopic(compacted))
	f.rejected(wire.TopicAlreadyExists)(f.SyncTopic(f.source("t", 0)))
	f.rejected(wire.PolicyViolation)(f.SyncTopic(f.source("private", 0)))
	f.rejected(wire.PolicyViolation)(f.SyncTopic(f.source("c", math.MaxInt32-5)))

	for key, want := range map[string]wire.ErrorCode{"retention.ms": wire.PolicyViolation, "min.insync.replicas": wire.None} {
		if got := f.alter(metadata.Resource{Type: metadata.TopicResource, Name: "a"}, key, "2").Responses[0].ErrorCode; got != want {
			t.Errorf("altering %s: %v", key, got)
		}
	}
	resp, err := f.c.CreatePartitions(Caller{}, &wire.CreatePartitionsRequest{
		Topics: []wire.CreatePartitionsRequestCreatePartitionsTopic{{Name: "a", Count: 5}}})
	if err != nil || resp.Results[0].ErrorCode != wire.PolicyViolation {
		t.Errorf("CreatePartitions: %+v, %v", resp, err)
	}
	f.rejected(wire.InvalidUpdateVersion)(f.clientOf(2).Claim("m"))
	f.ok(f.Claim("m"))
	f.rejected(wire.InvalidUpdateVersion)(f.SyncTopic(grown))
	f.rejected(wire.InvalidUpdateVersion)(f.Progress(MirrorProgress{Mirror: "m", Version: f.version}))
	f.check()
}

func TestMirrorPromotionAcceptsOnlyTheCheckedEnd(t *testing.T) {
	f := newMirrorFixture(t)
	before := f.ok(f.SyncTopic(f.source("a", 0, 0)))
	promote := MirrorStop{MirrorSelection: selectTopics("a"), Ends: map[string][]int64{"a": {10, 20}}}
	c, leader := f.leader("a", 0)
	after := f.ok(c.ReportProblem(MirrorProblem{MirrorLeader: leader, Cause: "gap", Unverified: true}))
	f.rejected(wire.PolicyViolation)(f.Stop(promote))
	f.rejected(wire.PolicyViolation)(f.Verified(MirrorVerification{selectTopics("a"), before}))
	f.ok(f.Verified(MirrorVerification{selectTopics("a"), after}))
	f.rejected(wire.PolicyViolation)(f.Stop(MirrorStop{MirrorSelection: selectTopics("a")}))
	f.ok(f.Stop(promote))
	f.rejected(wire.FencedLeaderEpoch)(c.Restart(MirrorRestart{MirrorLeader: leader, Offset: 50}))
	if !f.stopAt("a", 0, 10) || f.stopAt("a", 1, 19) {
		t.Fatal("only partition 0 should be writable")
	}
	f.ok(f.Stop(promote))
	f.wantState("a", metadata.MirrorStopping)
	f.rejected(wire.PolicyViolation)(f.Delete(selectTopics()))
	f.ok(f.Stop(MirrorStop{MirrorSelection: selectTopics("a"), Failover: true}))
	f.wantState("a", metadata.MirrorStopped)
	if f.image().ReservedByMirror("a") {
		t.Error("the stopped topic is still in the filter")
	}
	f.ok(f.Delete(selectTopics()))
	f.ok(f.Create(testMirror()))
	if f.topic("a").Mirror != "" || !f.image().ReservedByMirror("a") {
		t.Error("a new mirror has inherited the state of a deleted one")
	}
}

func TestMirrorFailoverWorksInEveryState(t *testing.T) {
	f := newMirrorFixture(t)
	names := []string{"failed", "paused", metadata.SchemasTopic}
	for _, name := range names {
		f.ok(f.SyncTopic(f.source(name, 0)))
	}
	f.ok(f.Progress(MirrorProgress{Mirror: "m", Version: f.version, SchemaIDs: map[string]int32{".": 40}}))
	f.ok(f.ReportProblem(MirrorProblem{MirrorLeader: MirrorLeader{TopicID: f.topic("failed").ID}, Version: f.version, Cause: "diverged"}))
	f.ok(f.Pause(selectTopics("failed", "paused")))
	f.ok(f.Resume(selectTopics("failed")))
	f.wantState("failed", metadata.MirrorFailed)
	f.ok(decide(f.c, func(d *decision) (int64, error) { d.batchRecords = 2; return 0, nil }))
	for range 2 {
		f.ok(f.Stop(MirrorStop{MirrorSelection: selectTopics(), Failover: true}))
	}
	for _, name := range names {
		f.stopAt(name, 0, 3)
		f.wantState(name, metadata.MirrorStopped)
	}
	f.rejected(wire.PolicyViolation)(f.SyncTopic(f.source("new", 0)))
	reserved, err := f.c.ReserveSchemaID(adminapi.SchemaReservation{SchemaTopic: adminapi.SchemaTopic{Topic: metadata.SchemasTopic},
		Context: ".", Highest: 30, Log: adminapi.SchemaLog{TopicID: f.topic(metadata.SchemasTopic).ID}})
	if err != nil || reserved.ID != 10_041 {
		t.Errorf("the next schema ID is %d: %v", reserved.ID, err)
	}
}

func TestMirrorRestartEmptiesTheRemoteLog(t *testing.T) {
	f := newMirrorFixture(t)
	f.commit(0, 0)
	f.commit(0, 10)
	f.ok(f.BeginReverse(selectTopics("t")))
	before := f.ok(f.FinishReverse(f.source("t", 0)))
	c, leader := f.leader("t", 0)
	f.rejected(wire.InvalidRequest)(c.Restart(MirrorRestart{leader, 20, 20}))
	after := f.ok(c.Restart(MirrorRestart{leader, 20, 50}))
	if remote, _ := f.image().RemoteLog(leader.TopicID, 0); !remote.Empty() || remote.StartOffset != 50 {
		t.Errorf("remote log: %+v", remote)
	}
	for _, at := range []int64{before, after} {
		f.ok(f.Progress(MirrorProgress{Mirror: "m", Version: f.version,
			Topics: []MirrorTopicProgress{{TopicID: leader.TopicID, SnapshotAt: at}}}))
		if complete := f.topic("t").IncompleteAt == 0; complete != (at == after) {
			t.Errorf("snapshot at %d, restart at %d: complete is %v", at, after, complete)
		}
	}
}

func TestMirrorRoundTrips(t *testing.T) {
	f := newMirrorFixture(t)
	for trip, writable := range []metadata.MirrorState{metadata.NotMirrored, metadata.MirrorStopped} {
		source := f.source("t", int32(trip+1)*5_000_000, 0)
		f.ok(f.BeginReverse(selectTopics("t")))
		f.ok(f.CancelReverse(selectTopics("t")))
		f.wantState("t", writable)
		f.rejected(wire.PolicyViolation)(f.FinishReverse(source))
		f.ok(f.BeginReverse(selectTopics("t")))
		f.ok(f.FinishReverse(source))
		p, _ := f.image().MirrorPartition(f.key.TopicID, 0)
		if p != metadata.NewMirrorPartition(source.Epochs[0]+metadata.MirrorEpochGap) || f.partition().LeaderEpoch != p.BaseEpoch {
			t.Fatalf("after reversing: %+v", p)
		}
		f.ok(f.Stop(MirrorStop{MirrorSelection: selectTopics("t"), Failover: true}))
		f.stopAt("t", 0, 0)
		f.stopAt("t", 1, 0)
	}
	f.check()
}

func TestRejectedMirrorUpdateSuspendsRetention(t *testing.T) {
	f := newMirrorFixture(t)
	f.ok(f.SyncTopic(f.source("tiered", 0)))
	compacted := f.source("tiered", 0)
	compacted.Configs["cleanup.policy"] = "compact"
	for _, q := range []MirrorSourceTopic{compacted, f.source("tiered", 0)} {
		_, err := f.SyncTopic(q)
		if suspended := f.image().MirrorSuspendsRetention(f.topic("tiered").ID); suspended != (q.Configs["cleanup.policy"] != "") {
			t.Errorf("with %v, suspended is %v: %v", q.Configs, suspended, err)
		}
	}
}

// An earlier release did not record the overrides, and a copy that is paused or has failed never learns them.
func TestMirrorStopKeepsAllConfigsIfTheOverridesAreUnknown(t *testing.T) {
	for overrides, want := range map[string]string{"": "-1", "retention.ms": "-1", "none": ""} {
		f := newMirrorFixture(t)
		source := f.source("copy", 0)
		source.Overrides = overrides
		f.ok(f.SyncTopic(source))
		f.ok(f.Stop(MirrorStop{MirrorSelection: selectTopics(), Failover: true, Defaults: map[string]string{"retention.ms": "-1"}}))
		if got := f.image().Config(metadata.TopicResource, "copy")["retention.ms"]; got != want {
			t.Errorf("with the overrides %q, retention.ms is %q, want %q", overrides, got, want)
		}
	}
}
