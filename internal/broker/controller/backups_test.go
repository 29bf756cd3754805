package controller

import (
	"errors"
	"strconv"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// callBackup runs an operation as broker 1 and checks its error code.
func (f *tieredFixture) callBackup(operation string, arguments any, want wire.ErrorCode) {
	f.t.Helper()
	client := StorageClient{BrokerID: 1, BrokerEpoch: func() int64 { return f.epochs[1] },
		Send: func(req *wire.ChangeStorageRequest) (*wire.DocumentResponse, error) {
			return f.c.ChangeStorage(Caller{}, req)
		}}
	var result StorageCommit
	err := client.Call(operation, arguments, &result)
	if want != wire.None {
		if !errors.Is(err, want) {
			f.t.Fatalf("%s returned %v, want %v", operation, err, want)
		}
		return
	}
	if err != nil {
		f.t.Fatalf("%s: %v", operation, err)
	}
	if result.EndOffset != f.log.End() {
		f.t.Fatalf("%s returned the end offset %d, want %d", operation, result.EndOffset, f.log.End())
	}
}

func TestRegisterBackup(t *testing.T) {
	f := newTieredFixture(t)
	f.callBackup(SyncStorage, struct{}{}, wire.None)
	state, end := f.image().Storage(), f.log.End()
	f.callBackup(SyncStorage, struct{}{}, wire.None)
	if state.ID.IsZero() {
		t.Fatal("the storage has no ID")
	}
	now := f.image().Storage()
	if now.ID != state.ID {
		t.Fatalf("the storage ID is %v, want %v", now.ID, state.ID)
	}
	if now.Version != state.Version {
		t.Fatalf("the storage version is %d, want %d", now.Version, state.Version)
	}
	if f.log.End() == end {
		t.Fatal("the second sync wrote nothing")
	}
	next := func(name string, base BackupDocument) BackupRegistration {
		return BackupRegistration{StorageID: state.ID, Base: base, Backup: BackupDocument{ID: f.newUUID(), Length: 1, Name: name}}
	}
	first := next("a", BackupDocument{})
	f.callBackup(RegisterBackup, first, wire.None)
	f.callBackup(RegisterBackup, first, wire.None)
	f.callBackup(RegisterBackup, next("a", first.Backup), wire.DuplicateResource)
	f.callBackup(RegisterBackup, next("a/b", first.Backup), wire.InvalidRequest)
	second := next("", first.Backup)
	f.callBackup(RegisterBackup, second, wire.None)

	f.callBackup(MarkBackupDamaged, BackupID{first.Backup.ID}, wire.None)
	f.callBackup(RegisterBackup, next("", first.Backup), wire.InvalidUpdateVersion)
	f.callBackup(RemoveBackup, BackupID{second.Backup.ID}, wire.None)
	f.callBackup(RemoveBackup, BackupID{second.Backup.ID}, wire.None)
	f.callBackup(RegisterBackup, next("", second.Backup), wire.InvalidUpdateVersion)

	state.Generation++
	resp, err := f.c.UpdateStorage(Caller{}, &wire.UpdateStorageRequest{BrokerId: 1, BrokerEpoch: f.epochs[1], State: state.Record()})
	if err != nil || resp.ErrorCode != wire.None {
		t.Fatal(resp, err)
	}
	f.callBackup(RegisterBackup, next("", BackupDocument{}), wire.InvalidUpdateVersion)
	if all := f.image().Backups(); len(all) != 1 || !all[0].Damaged {
		t.Errorf("the backups are %+v", all)
	}
}

func TestBackupLimits(t *testing.T) {
	var records []wire.Record
	for i := range MaxBackups {
		r := &wire.BackupRecord{Id: wire.UUID{1, byte(i), byte(i >> 8)}}
		if i < MaxNamedBackups {
			r.Name = "b" + strconv.Itoa(i)
		}
		records = append(records, r)
	}
	for _, test := range []struct {
		count int
		name  string
		fits  bool
	}{{MaxNamedBackups - 1, "x", true}, {MaxNamedBackups, "x", false}, {MaxBackups - 1, "", true}, {MaxBackups, "", false}} {
		image, _, err := metadata.Empty().Apply(records[:test.count], 1, 1)
		if err != nil || (CheckNewBackup(image, test.name) == nil) != test.fits {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
