// Package catalog reads and writes the descriptors of backups, and lists, verifies and copies the backups in an object store. It
// needs no running cluster. internal/storage/remote/FORMAT.md describes the objects.
package catalog

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Descriptor is the complete description of a backup. It is immutable once it has been uploaded.
type Descriptor struct {
	// Backup is the registration. Its Length and Damaged fields are not stored.
	metadata.Backup
	// StorageID names the directory of the cluster that took the backup, which has all the objects.
	StorageID wire.UUID
	ClusterID string
	// Image is at least as new as every broker's metadata was during the checkpoint. The stored image lacks password configs.
	Image *metadata.Image
	// Partitions has one entry for each partition of Image, sorted by topic ID and partition.
	Partitions []Partition
	// Defaults is the coordinator's config.RetentionDefaults, which may come from server.properties, and those of metadata.BackupKeys
	// that its file sets. It is nil in an export, and in version 1 of the format.
	Defaults map[string]string
	// Export is set if the descriptor was derived from a metadata export. It is then incomplete, has only the records that were
	// tiered, and has no ClusterID.
	Export bool
}

// Partition is what a backup has of one partition.
type Partition struct {
	Key metadata.PartitionID
	// Log has the records. In a complete backup, its offsets are the log start offset and the high watermark at the checkpoint.
	// Its Version is 0.
	Log metadata.RemoteLog
	// Incomplete is set if Log does not end at the checkpoint, because the partition had no leader or was not uploaded in time.
	Incomplete bool
	// Excluded is set if Log is empty because of backup.exclude.topics.
	Excluded bool
	// RewrittenMs is when the whole log was last uploaded, in Unix milliseconds.
	RewrittenMs int64
}

// Partition returns the entry of a partition, or nil.
func (d *Descriptor) Partition(key metadata.PartitionID) *Partition {
	i, ok := slices.BinarySearchFunc(d.Partitions, key, func(p Partition, key metadata.PartitionID) int {
		return CompareKeys(p.Key, key)
	})
	if !ok {
		return nil
	}
	return &d.Partitions[i]
}

// Bytes returns the size of the batches in the backup.
func (d *Descriptor) Bytes() (total int64) {
	for i := range d.Partitions {
		total += d.Partitions[i].Log.Bytes
	}
	return total
}

// Validate checks that the fields are consistent with each other. Decode rejects a descriptor that fails this check.
func (d *Descriptor) Validate() error {
	switch {
	case d.StorageID.IsZero() || d.Generation < 0 || d.TimeMs < 0:
		return errors.New("the storage ID, generation or time is invalid")
	case len(d.Name) > maxNameBytes || len(d.ClusterID) > maxNameBytes:
		return fmt.Errorf("the name or the cluster ID is longer than %d bytes", maxNameBytes)
	case !validName(d.Name):
		return fmt.Errorf("the name %q is invalid", d.Name)
	case len(d.Partitions) != d.Image.PartitionCount():
		return fmt.Errorf("the metadata has %d partitions, but %d are described", d.Image.PartitionCount(), len(d.Partitions))
	}

	for topic := range d.Image.Topics() {
		if metadata.InvalidTopicNameReason(topic.Name) != "" { // a restore would use it as the name of a directory
			return fmt.Errorf("the topic name %q is invalid", topic.Name)
		}
	}

	for i, p := range d.Partitions {
		topic := d.Image.TopicByID(p.Key.TopicID)
		switch {
		case topic == nil || topic.Partition(p.Key.Partition) == nil:
			return fmt.Errorf("partition %d of topic ID %v is not in the metadata", p.Key.Partition, p.Key.TopicID)
		case i > 0 && CompareKeys(d.Partitions[i-1].Key, p.Key) >= 0:
			return errors.New("the partitions are not sorted")
		case !p.Log.Valid():
			return fmt.Errorf("the remote log of %s-%d is invalid", topic.Name, p.Key.Partition)
		case p.Incomplete && d.Complete:
			return fmt.Errorf("the backup is complete, but %s-%d is not", topic.Name, p.Key.Partition)
		}
	}
	return nil
}

// validName reports whether a backup's name is empty, or safe to print and to pass to a command.
func validName(name string) bool { return name == "" || metadata.InvalidTopicNameReason(name) == "" }

// CompareKeys is the order of Descriptor.Partitions.
func CompareKeys(a, b metadata.PartitionID) int {
	return cmp.Or(bytes.Compare(a.TopicID[:], b.TopicID[:]), cmp.Compare(a.Partition, b.Partition))
}

// ListedName returns the name by which commands select a backup: the one that an operator chose, or else one that is derived
// from its time and ID.
func ListedName(b metadata.Backup) string {
	return cmp.Or(b.Name, time.UnixMilli(b.TimeMs).UTC().Format("20060102T150405Z")+"-"+hexID(b.ID)[:6])
}
