package controller

import (
	"errors"
	"fmt"
	"testing"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// schemaFixture is a controller with a registry's topic.
type schemaFixture struct {
	*fixture
	topic adminapi.SchemaTopic
	log   adminapi.SchemaLog
}

func newSchemaFixture(t *testing.T) *schemaFixture {
	f := &schemaFixture{fixture: newFixture(t, "broker.session.timeout.ms=600000")}
	f.start(1)
	f.use(metadata.SchemasTopic)
	return f
}

func (f *schemaFixture) use(topic string) {
	f.topic.Topic, f.log = topic, adminapi.SchemaLog{TopicID: f.create(topic, 1, 1).ID, Owned: true}
}

func (f *schemaFixture) reserve(context string, schema byte, want int32, wantErr error) {
	f.t.Helper()
	got, err := f.c.ReserveSchemaID(adminapi.SchemaReservation{
		SchemaTopic: f.topic, Log: f.log, Context: context, Fingerprint: wire.UUID{schema},
	})
	if got.ID != want || !errors.Is(err, wantErr) {
		f.t.Errorf("got %d, %v; want %d, %v", got.ID, err, want, wantErr)
	}
}

func TestSchemaIDsSurviveATruncation(t *testing.T) {
	f := newSchemaFixture(t)
	f.reserve(".", 1, 1, nil)
	f.reserve(".", 1, 1, nil)
	for _, step := range []struct {
		epoch        int32
		end          int64
		accept, lost bool
	}{
		{epoch: 0, end: 9}, {epoch: 0, end: 5}, {epoch: 1, end: 9}, {epoch: 2, end: 8, lost: true}, {epoch: 2, end: 20, lost: true},
		{epoch: 2, end: 20, accept: true}, {epoch: 1, end: 30}, {epoch: 3, end: 20},
	} {
		f.log.LeaderEpoch, f.log.EndOffset = step.epoch, step.end
		_, err := f.c.CheckpointSchemas(adminapi.SchemaCheckpoint{SchemaTopic: f.topic, Log: f.log, AcceptLoss: step.accept})
		if loss := f.image().SchemaLoss(f.topic.Topic); err != nil || (loss != "") != step.lost {
			t.Errorf("%+v: %q, %v", step, loss, err)
		}
	}
	f.reserve(".", 2, 2, nil)
}

func TestSchemaIDsAreSkippedIfTheTopicIsLostRightAfterFinalizing(t *testing.T) {
	f := newSchemaFixture(t)
	f.inject(&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion})
	f.reserve(".", 1, 0, wire.UnsupportedVersion)
	upgrade := featureUpdate{Feature: metadata.BrolgaVersion, MaxVersionLevel: metadata.OwnFormatsLevel, UpgradeType: upgradeOnly}
	f.expectCode("upgrade", f.update(false, upgrade).ErrorCode, wire.None)
	f.inject(&wire.RemoveTopicRecord{TopicId: f.log.TopicID})
	f.reserve(".", 1, 0, wire.UnknownTopicOrPartition)
	f.use(metadata.SchemasTopic)
	f.reserve(".", 1, 1_000_001, nil)
	f.reserve(".", 2, 1_000_002, nil)
	f.reserve(".other", 1, 1_000_001, nil)
}

func TestSchemaReservationsAreLimitedAndInSnapshots(t *testing.T) {
	f := newSchemaFixture(t)
	builtIn := *f
	f.use("custom")
	for first := int32(1); first < maxSchemaFingerprints+2; first += 10_000 {
		q := adminapi.SchemaIDs{SchemaTopic: f.topic, Context: "."}
		for i := range int32(10_000) {
			q.IDs = append(q.IDs, adminapi.SchemaID{ID: first + i})
		}
		if _, err := f.c.RecordSchemaIDs(q); err != nil {
			t.Fatal(err)
		}
	}
	for i := range maxContextsPerCustomTopic - 1 {
		f.reserve(fmt.Sprint(".", i), 1, 1, nil)
	}
	f.reserve(".last", 1, 0, wire.PolicyViolation)
	f.reserve(".", 1, 110_001, nil)
	builtIn.reserve(".last", 1, 1, nil)

	// More topics give a principal no more than half of the contexts.
	f.use("second")
	for i := range maxContextsPerCustomTopic {
		f.reserve(fmt.Sprint(".", i), 1, 1, nil)
	}
	f.use("third")
	f.reserve(".", 1, 0, wire.PolicyViolation)
	f.topic.Principal = "User:other"
	f.reserve(".", 1, 1, nil)

	e := metadata.NewEditor(metadata.Empty())
	for r := range f.image().Records() {
		if err := e.Apply(r); err != nil {
			t.Fatal(err)
		}
	}
	loaded, _ := e.Publish(1, 1)
	counter, _ := loaded.SchemaCounter(metadata.SchemaContext{Topic: "custom", Name: "."})
	other := loaded.SchemaUsageOf("User:other")
	if other.Topics != 1 {
		t.Errorf("the other user has %d topics in the snapshot, want 1", other.Topics)
	}
	if other.Contexts != 1 {
		t.Errorf("the other user has %d contexts in the snapshot, want 1", other.Contexts)
	}
	if other.Fingerprints != 1 {
		t.Errorf("the other user has %d fingerprints in the snapshot, want 1", other.Fingerprints)
	}
	want := metadata.SchemaUsage{Topics: 3, Contexts: maxSchemaContexts/2 + 1, Fingerprints: maxSchemaFingerprints/2 + 1}
	if got := loaded.SchemaUsage("custom"); got != want || counter.Highest != 110_001 {
		t.Errorf("the snapshot has %+v and the highest ID %d", got, counter.Highest)
	}
}

func TestSchemaIDsAreSkippedIfTheRestoredTopicWasLostBeforeFinalizing(t *testing.T) {
	tiered, valid := newTopicRestore(t)
	r := valid()
	r.Name = metadata.SchemasTopic
	if _, err := tiered.restoreTopic(r); err != nil {
		t.Fatal(err)
	}
	f := schemaFixture{tiered.fixture, adminapi.SchemaTopic{Topic: r.Name}, adminapi.SchemaLog{TopicID: r.TopicID, Owned: true}}
	f.reserve(".", 1, 1_000_001, nil)
}
