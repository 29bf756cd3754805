package controller

import (
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Operations of ChangeStorage on backups. Each can be repeated if its outcome is unknown, and returns a StorageCommit.
const (
	// SyncStorage takes no arguments. It creates the storage ID if there is none. It always writes a record, so that its
	// result includes every change that any controller had committed before the call.
	SyncStorage = "backup.sync"
	// RegisterBackup takes a BackupRegistration. It fails with INVALID_UPDATE_VERSION if garbage collection may not have
	// kept the backup's objects, DUPLICATE_RESOURCE if the name is in use, and POLICY_VIOLATION beyond the limits.
	RegisterBackup = "backup.register"
	// RemoveBackup takes a BackupID and removes the registration, if there is one.
	RemoveBackup = "backup.remove"
	// MarkBackupDamaged takes a BackupID and flags that backup, if it is registered.
	MarkBackupDamaged = "backup.damaged"
	// MarkBackupIntact takes a BackupID and removes that flag.
	MarkBackupIntact = "backup.intact"
)

// Limits on the registered backups. Named ones never expire, so they must leave room for the others.
const (
	MaxBackups      = 4096
	MaxNamedBackups = 1024
)

// StorageCommit is the result of an operation on backups.
type StorageCommit struct {
	// EndOffset is the lowest metadata.Image.EndOffset that reflects the operation.
	EndOffset int64 `json:"EndOffset"`
}

// BackupID selects a registered backup.
type BackupID struct {
	ID wire.UUID `json:"ID"`
}

// BackupRegistration is a backup whose objects are all in the store.
type BackupRegistration struct {
	StorageID wire.UUID `json:"StorageID"`
	// Backup.Generation is the generation in which the backup began.
	Backup BackupDocument `json:"Backup"`
	// Base is the backup whose manifests it extends, as it was registered at that time. It is zero if there is none.
	Base BackupDocument `json:"Base"`
}

// BackupDocument is the form of a metadata.Backup in ChangeStorage. The two are convertible.
type BackupDocument struct {
	ID         wire.UUID `json:"ID"`
	Generation int32     `json:"Generation"`
	Length     int32     `json:"Length"`
	Name       string    `json:"Name"`
	TimeMs     int64     `json:"TimeMs"`
	Complete   bool      `json:"Complete"`
	Damaged    bool      `json:"Damaged"`
}

// storageCommit returns the result of an operation that adds at most one record.
func (d *decision) storageCommit() (StorageCommit, *apiError) {
	return StorageCommit{d.end + int64(len(d.records))}, nil
}

// syncStorage implements SyncStorage.
func (d *decision) syncStorage(int32, struct{}) (StorageCommit, *apiError) {
	state := d.image.Storage().Record()
	if state.StorageId.IsZero() {
		state = wire.StorageRecord{StorageId: d.NewUUID(), Version: 1}
	}
	d.add(&state)
	return d.storageCommit()
}

// registerBackup implements RegisterBackup.
func (d *decision) registerBackup(_ int32, req BackupRegistration) (StorageCommit, *apiError) {
	backup, state := metadata.Backup(req.Backup), d.image.Storage()
	if _, repeated := d.image.Backup(backup.ID); repeated {
		return d.storageCommit()
	}

	var apiErr *apiError
	switch base, _ := d.image.Backup(req.Base.ID); { // zero if it is not registered, as req.Base is if there is no base
	case backup.ID.IsZero() || backup.Length <= 0:
		apiErr = reject(wire.InvalidRequest, "The backup has no descriptor.")
	case d.image.Restore().NeedsSource():
		apiErr = reject(wire.InvalidRequest, "The cluster still depends on the backup from which it was restored.")
	case state.ID.IsZero() || req.StorageID != state.ID || backup.Generation != state.Generation:
		apiErr = reject(wire.InvalidUpdateVersion, "Garbage collection has started since the backup began.")
	case base != metadata.Backup(req.Base):
		apiErr = reject(wire.InvalidUpdateVersion, "The previous backup has been deleted or found damaged since this one began.")
	default:
		if e := CheckNewBackup(d.image, backup.Name); e != nil {
			apiErr = reject(e.Code, "%s", e.Message)
		}
	}
	if apiErr != nil {
		return StorageCommit{}, apiErr
	}

	d.add(new(backup.Record()))
	return d.storageCommit()
}

// maxBackupName limits the length of a backup's name.
const maxBackupName = 100

// CheckNewBackup returns the reason why a backup of the given name, which may be empty, cannot be added to an image, or nil.
func CheckNewBackup(image *metadata.Image, name string) *wire.Error {
	if name != "" && (len(name) > maxBackupName || metadata.InvalidTopicNameReason(name) != "" || !isLetter(name[0])) {
		// Times and generated names start with a digit.
		return &wire.Error{
			Code:    wire.InvalidRequest,
			Message: "Invalid backup name: it must start with a letter and consist of at most 100 ASCII letters, digits, '.', '_' and '-'.",
		}
	}

	all, named := image.Backups(), 0
	for _, b := range all {
		if name != "" && b.Name == name {
			return &wire.Error{Code: wire.DuplicateResource,
				Message: "A backup named " + name + " already exists. Choose another name or delete it."}
		}
		if b.Name != "" {
			named++
		}
	}

	if len(all) >= MaxBackups || (name != "" && named >= MaxNamedBackups) {
		return &wire.Error{Code: wire.PolicyViolation, Message: "The cluster has too many backups. Delete some with brolga backup delete."}
	}
	return nil
}

func isLetter(c byte) bool { return ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') }

func (d *decision) removeBackup(_ int32, req BackupID) (StorageCommit, *apiError) {
	if _, ok := d.image.Backup(req.ID); ok {
		d.add(&wire.RemoveBackupRecord{Id: req.ID})
	}
	return d.storageCommit()
}

func (d *decision) markBackupDamaged(_ int32, req BackupID) (StorageCommit, *apiError) {
	return d.setBackupDamaged(req.ID, true)
}

func (d *decision) markBackupIntact(_ int32, req BackupID) (StorageCommit, *apiError) {
	return d.setBackupDamaged(req.ID, false)
}

func (d *decision) setBackupDamaged(id wire.UUID, damaged bool) (StorageCommit, *apiError) {
	if b, ok := d.image.Backup(id); ok && b.Damaged != damaged {
		b.Damaged = damaged
		d.add(new(b.Record()))
	}
	return d.storageCommit()
}
