package controller

import (
	"errors"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// newDownloadFixture returns a restored cluster of two brokers, whose topic r has one partition that is being downloaded.
func newDownloadFixture(t *testing.T, restore metadata.Restore, storage bool) *tieredFixture {
	f := &tieredFixture{fixture: newFixture(t), epochs: map[int32]int64{}}
	f.join(1, true)
	f.join(2, storage)
	f.key.TopicID = f.create("r", 1, 2).ID
	restore.BackupID, restore.HoldID = f.newUUID(), f.newUUID()
	pointer := metadata.RemoteLog{Manifest: metadata.ManifestLocation{Object: f.newUUID(), Length: 1}, EndOffset: 10, Version: 1}
	f.inject(&wire.StorageRecord{StorageId: f.newUUID(), Generation: 2, Version: 1}, new(restore.Record()), new(pointer.Record(f.key)))
	return f
}

// inject commits records that no request can cause.
func (f *fixture) inject(records ...wire.Record) {
	if _, err := decide(f.c, func(d *decision) (struct{}, error) { d.records = records; return struct{}{}, nil }); err != nil {
		f.t.Fatal(err)
	}
}

func (f *tieredFixture) callStorage(broker int32, operation string, arguments any) error {
	return StorageClient{
		BrokerID: broker, BrokerEpoch: func() int64 { return f.epochs[broker] },
		Send: func(req *wire.ChangeStorageRequest) (*wire.DocumentResponse, error) {
			return f.c.ChangeStorage(Caller{}, req)
		},
	}.Call(operation, arguments, nil)
}

// reportDownload reports the partition as complete, and checks whether it still has its pointer.
func (f *tieredFixture) reportDownload(broker, partitionEpoch int32, wantPointer bool) {
	f.t.Helper()
	entry := Download{TopicID: f.key.TopicID, PartitionEpoch: partitionEpoch}
	err := f.callStorage(broker, ReportDownloads, DownloadReport{[]Download{entry, entry, {TopicID: f.newUUID()}}})
	if _, ok := f.image().RemoteLog(f.key.TopicID, 0); ok != wantPointer || err != nil {
		f.t.Fatalf("after the report of broker %d, the partition has a pointer: %v; error: %v", broker, ok, err)
	}
}

func TestPointerIsRemovedOnceAllReplicasHaveReportedInThePartitionEpoch(t *testing.T) {
	f := newDownloadFixture(t, metadata.Restore{}, true)
	old := f.partition().PartitionEpoch
	f.reportDownload(1, old, true)
	change := new(wire.PartitionChangeRecord)
	change.SetDefaults()
	change.TopicId, change.PartitionId, change.Isr = f.key.TopicID, 0, []int32{f.partition().Leader}
	f.inject(change)
	f.reportDownload(2, old+1, true)
	f.reportDownload(1, old, true)
	f.reportDownload(1, old+1, false)
	f.reportDownload(1, old+1, false)
}

func TestReportOfARestartedBrokerDoesNotCount(t *testing.T) {
	f := newDownloadFixture(t, metadata.Restore{}, true)
	epoch := f.partition().PartitionEpoch
	f.reportDownload(2, epoch, true)
	// The registration of a replica outside the ISR does not change the partition.
	registered := new(wire.RegisterBrokerRecord)
	registered.SetDefaults()
	registered.BrokerId, registered.BrokerEpoch, registered.IncarnationId, registered.Fenced = 2, f.epochs[2]+100, f.newUUID(), false
	f.inject(registered)
	f.epochs[2] = registered.BrokerEpoch
	f.reportDownload(1, epoch, true)
	f.reportDownload(2, epoch, false)
}

func TestRestoringPartitionKeepsItsPointer(t *testing.T) {
	f := newDownloadFixture(t, metadata.Restore{}, true)
	if message := f.alterTopic("r", "remote.storage.enable", "true"); !strings.Contains(message, "is being restored") {
		t.Errorf("enabling tiered storage: %q", message)
	}
	message := f.alterTopic("r", "remote.storage.enable", "false", "remote.log.delete.on.disable", "true")
	if message != "" || f.pointer().EndOffset != 10 {
		t.Errorf("disabling tiered storage: %q, pointer %+v", message, f.pointer())
	}
	f.commit(10, 10) // DeleteRecords
	epoch := f.partition().PartitionEpoch
	f.reportDownload(1, epoch, true)
	f.reportDownload(2, epoch, false)
	if code := f.propose(f.partition().Leader, f.next(10, 10))[0]; code != wire.InvalidConfig {
		t.Errorf("an update after the removal of the pointer: %v", code)
	}

	f = newTieredFixture(t)
	f.commit(0, 0)
	f.reportDownload(1, f.partition().PartitionEpoch, true)
	f.reportDownload(2, f.partition().PartitionEpoch, true)
}

func TestSourceIsReleasedOnlyWhenNoBrokerNeedsIt(t *testing.T) {
	expect := func(f *tieredFixture, operation string, want error) {
		t.Helper()
		if err := f.callStorage(1, operation, struct{}{}); !errors.Is(err, want) {
			t.Fatalf("%s returned %v, want %v", operation, err, want)
		}
	}
	expect(newDownloadFixture(t, metadata.Restore{Lazy: true}, true), MarkSourceCopied, wire.InvalidRequest)

	f := newDownloadFixture(t, metadata.Restore{}, false)
	expect(f, MarkSourceCopied, wire.InvalidRequest)
	expect(f, MarkHoldReleased, wire.InvalidRequest)
	f.reportDownload(1, f.partition().PartitionEpoch, true)
	f.reportDownload(2, f.partition().PartitionEpoch, false)
	expect(f, MarkSourceCopied, nil)
	expect(f, MarkHoldReleased, nil)
	r := f.image().Restore()
	if !r.Copied {
		t.Error("the source is not marked as copied")
	}
	if !r.HoldID.IsZero() {
		t.Errorf("the hold %v was not released", r.HoldID)
	}
	if r.BackupID.IsZero() {
		t.Error("the backup ID was cleared")
	}
}
