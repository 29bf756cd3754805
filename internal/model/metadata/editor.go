package metadata

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// ErrMismatch means that a record is inconsistent with the image: it refers to a topic, partition or broker that is
// missing or already exists, or has a value that this release does not support. The log is corrupt or belongs to
// another cluster.
var ErrMismatch = errors.New("metadata record is inconsistent with the image")

// Editor applies the records of a log in order and creates images. It keeps state that makes the next image cheap to
// build, so use one Editor per log. It is not safe for concurrent use.
type Editor struct {
	// TimestampMs is the append time of the records being applied, or 0 if unknown.
	TimestampMs int64

	next       Image  // the image being built
	last       *Image // result of the last Publish
	owner      *owner // marks the parts of next that no published image shares
	placements interner
	touched    touched // the keys that have changed since last
}

// NewEditor returns an Editor that continues from the image.
func NewEditor(from *Image) *Editor {
	return &Editor{next: *from, last: from, owner: new(owner)}
}

// Publish returns the image that includes all applied records, and the delta since the previous call. endOffset is the
// exclusive end offset of the applied log, and epoch is the epoch of its last record.
func (e *Editor) Publish(endOffset int64, epoch int32) (*Image, *Delta) {
	e.next.endOffset, e.next.epoch = endOffset, epoch
	e.indexACLs()

	image := e.next
	delta := e.touched.delta(e.last, &image)

	// The tree nodes are now shared with readers, so the Editor must copy them before any further change.
	e.owner = new(owner)
	e.touched = touched{}
	e.last = &image

	return &image, delta
}

// Apply applies one record to the next image. The caller may reuse the record. After an error, the Editor must not be
// used again.
func (e *Editor) Apply(r wire.Record) error {
	var err error
	if e.next.transaction != nil {
		err = e.applyInTransaction(r)
	} else {
		err = e.apply(r)
	}
	if err != nil {
		return fmt.Errorf("%T: %w", r, err)
	}
	return nil
}

// apply applies a record at once. It passes the types that it does not know to applyNode, which passes the rest to applySecurity.
func (e *Editor) apply(record wire.Record) error {
	switch record := record.(type) {
	case *wire.TopicRecord:
		return e.addTopic(record)
	case *wire.RemoveTopicRecord:
		return e.removeTopic(record)
	case *wire.PartitionRecord:
		return e.setPartition(record)
	case *wire.PartitionChangeRecord:
		return e.changePartition(record)
	case *wire.ClearElrRecord:
		return e.clearELR(record)
	case *wire.ConfigRecord:
		e.setConfig(record)
	case *wire.FeatureLevelRecord:
		return e.setFeature(record)
	case *wire.SchemaIdsRecord:
		e.addSchemaIDs(record)
	case *wire.SchemaUsageRecord:
		treeSet(&e.next.schemas.principals, e.owner, record.Principal, *record)
	case *wire.SchemaTopicRecord:
		e.setSchemaTopic(record)
	case *wire.ProducerIdsRecord:
		return e.setProducerIDs(record)
	case *wire.RemoteLogRecord:
		return e.setRemoteLog(record)
	case *wire.RemoveRemoteLogsRecord:
		e.removeRemoteLogs(record.TopicId)
	case *wire.StorageRecord:
		e.setStorage(record)
	case *wire.BackupRecord, *wire.RemoveBackupRecord, *wire.RemoveRemoteLogRecord, *wire.RestoreRecord, *wire.RestoredTopicRecord:
		return e.applyBackup(record)
	case *wire.MirrorRecord, *wire.MirrorTopicRecord, *wire.MirrorPartitionRecord, *wire.MirrorReleaseRecord, *wire.ProducerIdJumpRecord:
		return e.applyMirror(record)
	case *wire.BeginTransactionRecord:
		e.beginTransaction(record)
	case *wire.EndTransactionRecord, *wire.AbortTransactionRecord:
		return fmt.Errorf("%w: no transaction is in progress", ErrMismatch)
	case *wire.NoOpRecord, *wire.ZkMigrationStateRecord:
		// NoOpRecord only advances the log, and ZooKeeper migration is no longer supported.
	default:
		return e.applyNode(record)
	}
	return nil
}

// applyNode applies records about brokers and controllers.
func (e *Editor) applyNode(record wire.Record) error {
	switch record := record.(type) {
	case *wire.RegisterBrokerRecord:
		e.registerBroker(record)
	case *wire.UnregisterBrokerRecord:
		return e.unregisterBroker(record)
	case *wire.BrokerRegistrationChangeRecord:
		return e.changeRegistration(record)
	case *wire.FenceBrokerRecord:
		return e.changeBroker(record.Id, record.Epoch, func(b *Broker) { b.Fenced, b.FencedMs = true, e.TimestampMs })
	case *wire.UnfenceBrokerRecord:
		return e.changeBroker(record.Id, record.Epoch, func(b *Broker) { b.Fenced = false })
	case *wire.RegisterControllerRecord:
		e.registerController(record)
	case *wire.UnregisterControllerRecord:
		return e.unregisterController(record)
	default:
		return e.applySecurity(record)
	}
	return nil
}

// applySecurity applies records about ACLs, roles, credentials, quotas and delegation tokens.
func (e *Editor) applySecurity(record wire.Record) error {
	switch record := record.(type) {
	case *wire.AccessControlEntryRecord:
		e.setACL(record)
	case *wire.RemoveAccessControlEntryRecord:
		return e.removeACL(record)
	case *wire.RoleMemberRecord:
		e.setRoleMember(record)
	case *wire.UserScramCredentialRecord:
		e.setScram(record)
	case *wire.RemoveUserScramCredentialRecord:
		return e.removeScram(record)
	case *wire.ClientQuotaRecord:
		e.setQuota(record)
	case *wire.DelegationTokenRecord:
		e.setToken(record)
	case *wire.RemoveDelegationTokenRecord:
		return e.removeToken(record)
	default:
		return fmt.Errorf("%w: not a metadata record type", ErrMismatch)
	}
	return nil
}
