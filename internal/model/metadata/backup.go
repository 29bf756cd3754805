package metadata

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Backup is the registration of a backup. It keeps garbage collection from deleting the backup's objects.
type Backup struct {
	// ID identifies the backup. Its descriptor is the data object with this ID and Generation, and has Length bytes.
	ID                 wire.UUID
	Generation, Length int32
	// Name is empty unless an operator chose one. Named backups do not expire.
	Name string
	// TimeMs is the time of the checkpoint, in Unix milliseconds.
	TimeMs int64
	// Complete is set if the backup has every partition up to a consistent checkpoint.
	Complete bool
	// Damaged is set while an object of the backup is known to be missing or corrupt.
	Damaged bool
}

// Record returns the record that registers the backup.
func (b Backup) Record() wire.BackupRecord {
	return wire.BackupRecord{
		Id:         b.ID,
		Generation: b.Generation,
		Length:     b.Length,
		Name:       b.Name,
		TimeMs:     b.TimeMs,
		Complete:   b.Complete,
		Damaged:    b.Damaged,
	}
}

// Backup returns a registered backup.
func (i *Image) Backup(id wire.UUID) (Backup, bool) {
	if b, ok := treeGet(&i.backups, id); ok {
		return *b, true
	}
	return Backup{}, false
}

// Backups returns the registered backups, oldest first: by generation, which does not depend on a clock, and then by time.
func (i *Image) Backups() []Backup {
	all := make([]Backup, 0, i.backups.len())
	for _, b := range treeAll(&i.backups) {
		all = append(all, *b)
	}

	slices.SortStableFunc(all, func(a, b Backup) int {
		return cmp.Or(cmp.Compare(a.Generation, b.Generation), cmp.Compare(a.TimeMs, b.TimeMs))
	})
	return all
}

// Restore describes the backup from which a cluster was restored. It is zero in other clusters.
type Restore struct {
	BackupID wire.UUID
	// BackupTimeMs is the time of the backup's checkpoint, in Unix milliseconds.
	BackupTimeMs int64
	// SourceURL is the store that has the backup, in the form of storage.url, and SourceID is the storage ID of the cluster
	// that took it.
	SourceURL string
	SourceID  wire.UUID
	// SourceGeneration is the highest generation of the source's objects. This cluster's generations are higher, so the name
	// of an object shows which cluster wrote it.
	SourceGeneration int32
	// HoldID names the hold that keeps the source from deleting the backup's objects. It is zero if there is no hold, or
	// once the hold has been released.
	HoldID wire.UUID
	// LeaderEpoch is the first leader epoch of the restored partitions. It exceeds every leader epoch in the backup.
	LeaderEpoch int32
	// Lazy is set if the cluster reads from the source on demand, and never writes to an object store.
	Lazy bool
	// Copied is set once the cluster no longer needs the source's objects.
	Copied bool
	// FirstProducerID is the first producer ID that this cluster allocated. Lower IDs belong to producers of the source.
	FirstProducerID int64
	// PlanID is a digest of the backup and the options of `brolga restore cluster`, which must be the same on every node.
	PlanID wire.UUID
}

// NeedsSource reports whether manifest pointers may refer to objects that only the source has.
func (r Restore) NeedsSource() bool { return !r.BackupID.IsZero() && !r.Copied }

// Record returns the record that sets the state.
func (r Restore) Record() wire.RestoreRecord {
	return wire.RestoreRecord{
		BackupId:         r.BackupID,
		BackupTimeMs:     r.BackupTimeMs,
		SourceUrl:        r.SourceURL,
		SourceId:         r.SourceID,
		SourceGeneration: r.SourceGeneration,
		HoldId:           r.HoldID,
		LeaderEpoch:      r.LeaderEpoch,
		Lazy:             r.Lazy,
		Copied:           r.Copied,
		FirstProducerId:  r.FirstProducerID,
		PlanId:           r.PlanID,
	}
}

// Restore returns the state of the cluster's restore.
func (i *Image) Restore() Restore { return i.restore }

// RetentionSuspended reports whether a topic has been restored and `brolga restore finish` has not been run since. Neither its
// records nor the offsets that groups have committed for it expire.
func (i *Image) RetentionSuspended(topicID wire.UUID) bool {
	_, ok := treeGet(&i.restored, topicID)
	return ok
}

// SuspendedTopics returns the IDs of the topics for which RetentionSuspended is true, in order. Each comes with the keys that the
// original inherited from its brokers, and that a cluster restore has turned into configs. The caller must not modify them.
func (i *Image) SuspendedTopics() iter.Seq2[wire.UUID, []string] { return treeAll(&i.restored) }

// Restoring reports whether a partition has a manifest pointer although its topic is not tiered, which is the case from a
// restore until every replica has downloaded the records.
func (i *Image) Restoring(topicID wire.UUID, partition int32) bool {
	_, ok := treeGet(&i.remoteLogs, PartitionID{topicID, partition})
	return ok && !config.IsTiered(i.Config(TopicResource, i.TopicByID(topicID).Name))
}

// WithheldResource is the config resource type that holds what a cluster restore has not applied. It is specific to brolga, and no
// config API accepts it.
const WithheldResource int8 = 104

// The names of a WithheldResource.
const (
	// WithheldSchedule has the source's values of BackupKeys, until `brolga restore finish` applies them.
	WithheldSchedule = "schedule"
	// WithheldTables maps the name of each topic that had a table to its ID, until an operator sets or removes its table.enable.
	WithheldTables = "tables"
)

// BackupKeys are the broker configs that make up the backup schedule.
var BackupKeys = []string{"backup.exclude.topics", "backup.interval.ms", "backup.retention.ms"}

// applyBackup applies records about backups and restores.
func (e *Editor) applyBackup(record wire.Record) error {
	switch record := record.(type) {
	case *wire.BackupRecord:
		touch(&e.touched.backups, record.Id)
		treeSet(&e.next.backups, e.owner, record.Id, &Backup{
			ID:         record.Id,
			Generation: record.Generation,
			Length:     record.Length,
			Name:       record.Name,
			TimeMs:     record.TimeMs,
			Complete:   record.Complete,
			Damaged:    record.Damaged,
		})
	case *wire.RemoveBackupRecord:
		touch(&e.touched.backups, record.Id)
		treeRemove(&e.next.backups, e.owner, record.Id)
	case *wire.RemoveRemoteLogRecord:
		key := PartitionID{record.TopicId, record.PartitionId}
		touch(&e.touched.remoteLogs, key)
		treeRemove(&e.next.remoteLogs, e.owner, key)
	case *wire.RestoreRecord:
		e.touched.restore = true
		e.next.restore = Restore{}
		if !record.BackupId.IsZero() {
			e.next.restore = Restore{
				BackupID:         record.BackupId,
				BackupTimeMs:     record.BackupTimeMs,
				SourceURL:        record.SourceUrl,
				SourceID:         record.SourceId,
				SourceGeneration: record.SourceGeneration,
				HoldID:           record.HoldId,
				LeaderEpoch:      record.LeaderEpoch,
				Lazy:             record.Lazy,
				Copied:           record.Copied,
				FirstProducerID:  record.FirstProducerId,
				PlanID:           record.PlanId,
			}
		}
	case *wire.RestoredTopicRecord:
		if e.next.TopicByID(record.TopicId) == nil {
			return fmt.Errorf("%w: unknown topic ID %v", ErrMismatch, record.TopicId)
		}

		touch(&e.touched.restored, record.TopicId)
		if record.Finished {
			treeRemove(&e.next.restored, e.owner, record.TopicId)
		} else {
			treeSet(&e.next.restored, e.owner, record.TopicId, slices.Clone(record.Inherited))
		}
	}
	return nil
}

func (i *Image) writeBackups(yield func(wire.Record) bool) bool {
	for _, b := range treeAll(&i.backups) {
		if !yield(new(b.Record())) {
			return false
		}
	}

	if !i.restore.BackupID.IsZero() && !yield(new(i.restore.Record())) {
		return false
	}

	for id, inherited := range treeAll(&i.restored) {
		if !yield(&wire.RestoredTopicRecord{TopicId: id, Inherited: inherited}) {
			return false
		}
	}
	return true
}
