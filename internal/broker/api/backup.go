package api

import (
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Backups serves the Backup API and the Admin API's operations on backups. *backup.Manager implements it.
type Backups interface {
	Serve(*wire.BackupRequest) *wire.DocumentResponse
	Create(adminapi.CreateBackup) (adminapi.BackupJob, error)
	Delete(adminapi.BackupQuery) error
	Check(adminapi.CheckBackups) (adminapi.CheckedBackups, error)
}

const noBackupStore = "This broker has no object store. Set storage.url on every broker."

// Backup (key 10043, private), version 0. The logic is in package backup.
func (a *API) backup(_ *Call, req *wire.BackupRequest) *wire.DocumentResponse {
	if a.Backups == nil {
		return &wire.DocumentResponse{ErrorCode: wire.InvalidRequest, ErrorMessage: new("storage.url is not set; set it on every broker")}
	}
	return a.Backups.Serve(req)
}

func (a *API) backupStatus(*Call, struct{}) (adminapi.BackupStatus, error) {
	if a.BackupStatus == nil {
		return adminapi.BackupStatus{}, wire.Errorf(wire.InvalidRequest, noBackupStore)
	}
	return a.BackupStatus(), nil
}

func (a *API) backupCreate(_ *Call, q adminapi.CreateBackup) (adminapi.BackupJob, error) {
	if a.Backups == nil {
		return adminapi.BackupJob{}, wire.Errorf(wire.InvalidRequest, noBackupStore)
	}
	return a.Backups.Create(q)
}

func (a *API) backupDelete(_ *Call, q adminapi.BackupQuery) (struct{}, error) {
	if a.Backups == nil {
		return struct{}{}, wire.Errorf(wire.InvalidRequest, noBackupStore)
	}
	return struct{}{}, a.Backups.Delete(q)
}

func (a *API) backupCheck(_ *Call, q adminapi.CheckBackups) (adminapi.CheckedBackups, error) {
	if a.Backups == nil {
		return adminapi.CheckedBackups{}, wire.Errorf(wire.InvalidRequest, noBackupStore)
	}
	return a.Backups.Check(q)
}
