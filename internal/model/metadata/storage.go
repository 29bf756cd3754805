package metadata

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// StorageConfigured is advertised by brokers that have an object store (storage.url). It describes a broker's configuration,
// so it is never finalized and is not visible to clients.
const StorageConfigured = "brolga.storage"

// PartitionID identifies a partition by topic ID, like Kafka's TopicIdPartition. A topic that is deleted and created again has
// other partitions.
type PartitionID struct {
	TopicID   wire.UUID
	Partition int32
}

func comparePartitionIDs(a, b PartitionID) int {
	return cmp.Or(compareUUIDs(a.TopicID, b.TopicID), cmp.Compare(a.Partition, b.Partition))
}

// ManifestLocation is a byte range of the object <storage ID>/data/<Object>-<Generation>.
type ManifestLocation struct {
	Object                     wire.UUID
	Generation, Offset, Length int32
}

// RemoteLog is the manifest pointer of a tiered partition. It takes the place of Kafka's __remote_log_metadata topic.
type RemoteLog struct {
	// Manifest is zero if the remote log is empty.
	Manifest ManifestLocation
	// StartOffset is the partition's log start offset, and EndOffset the offset after the last remote record. They are
	// equal if and only if the remote log is empty.
	StartOffset, EndOffset int64
	// LastEpoch is the leader epoch of the record before EndOffset, or -1 if it is unknown.
	LastEpoch int32
	// StaleGeneration is 0 unless a quorum recovery may have lost updates of the pointer. It is then the first garbage collection
	// generation that the surviving metadata had not reached. The leader clears it once it has searched the store for later uploads.
	StaleGeneration int32
	// Bytes is the size of the batches in the remote segments that are not wholly below StartOffset.
	Bytes int64
	// Version is assigned by the controller and increases with every update. It is never 0.
	Version int64
}

// Empty reports whether the remote log has no records.
func (l RemoteLog) Empty() bool { return l.Manifest == ManifestLocation{} }

// Stale reports whether the store may have later uploads. The partition is unavailable meanwhile, because it could reuse their offsets.
func (l RemoteLog) Stale() bool { return l.StaleGeneration != 0 }

// Valid reports whether the fields are consistent with each other.
func (l RemoteLog) Valid() bool {
	if l.Empty() {
		return l.StartOffset >= 0 && l.StartOffset == l.EndOffset && l.Bytes == 0
	}

	validManifest := l.Manifest.Generation >= 0 && l.Manifest.Offset >= 0 && l.Manifest.Length > 0
	return validManifest && l.StartOffset >= 0 && l.StartOffset < l.EndOffset && l.Bytes >= 0
}

// Record returns the record that sets the pointer.
func (l RemoteLog) Record(key PartitionID) wire.RemoteLogRecord {
	return wire.RemoteLogRecord{
		TopicId:            key.TopicID,
		PartitionId:        key.Partition,
		ManifestObject:     l.Manifest.Object,
		ManifestGeneration: l.Manifest.Generation,
		ManifestOffset:     l.Manifest.Offset,
		ManifestLength:     l.Manifest.Length,
		StartOffset:        l.StartOffset,
		EndOffset:          l.EndOffset,
		LastEpoch:          l.LastEpoch,
		Bytes:              l.Bytes,
		Version:            l.Version,
		StaleGeneration:    l.StaleGeneration,
	}
}

// RemoteLogOf is the inverse of RemoteLog.Record.
func RemoteLogOf(record *wire.RemoteLogRecord) (PartitionID, RemoteLog) {
	return PartitionID{record.TopicId, record.PartitionId}, RemoteLog{
		Manifest:        ManifestLocation{record.ManifestObject, record.ManifestGeneration, record.ManifestOffset, record.ManifestLength},
		StartOffset:     record.StartOffset,
		EndOffset:       record.EndOffset,
		LastEpoch:       record.LastEpoch,
		Bytes:           record.Bytes,
		Version:         record.Version,
		StaleGeneration: record.StaleGeneration,
	}
}

// MaxStorageTokens limits Storage.Tokens.
const MaxStorageTokens = 64

// Storage is the cluster's state in the object store. It is zero until the first manifest pointer or backup.
type Storage struct {
	// ID is the random name of the cluster's directory in the store.
	ID wire.UUID
	// Generation is the current garbage collection generation, which is part of the name of every new object.
	Generation int32
	// Version is assigned by the controller and increases with every update.
	Version int64
	// CollectedMs is the time of the last garbage collection, in Unix milliseconds, or 0.
	CollectedMs int64
	// Tokens are the ownership tokens that this cluster may have written to the store. They must not be modified.
	Tokens []wire.UUID
	// StoreID names the object by which brokers recognize the cluster's store. It is zero until the first use.
	StoreID wire.UUID
}

// Record returns the record that sets the state. It shares Tokens.
func (s Storage) Record() wire.StorageRecord {
	return wire.StorageRecord{
		StorageId:   s.ID,
		Generation:  s.Generation,
		Version:     s.Version,
		CollectedMs: s.CollectedMs,
		Tokens:      s.Tokens,
		StoreId:     s.StoreID,
	}
}

// RemoteLog returns the manifest pointer of a partition, or false if it has none.
func (i *Image) RemoteLog(topicID wire.UUID, partition int32) (RemoteLog, bool) {
	if l, ok := treeGet(&i.remoteLogs, PartitionID{topicID, partition}); ok {
		return *l, true
	}
	return RemoteLog{}, false
}

// RemoteLogs returns all manifest pointers, sorted by topic ID and partition.
func (i *Image) RemoteLogs() iter.Seq2[PartitionID, RemoteLog] {
	return func(yield func(PartitionID, RemoteLog) bool) {
		for key, l := range treeAll(&i.remoteLogs) {
			if !yield(key, *l) {
				return
			}
		}
	}
}

// RemoteLogCount returns the number of partitions that have a manifest pointer.
func (i *Image) RemoteLogCount() int { return i.remoteLogs.len() }

// Storage returns the cluster's state in the object store.
func (i *Image) Storage() Storage { return i.storage }

// StorageCoordinator returns the broker that runs garbage collection: the unfenced broker with the lowest ID among
// those that have an object store.
func (i *Image) StorageCoordinator() (brokerID int32, ok bool) {
	for _, b := range i.brokers {
		if !b.Fenced && b.HasStorage() {
			return b.ID, true
		}
	}
	return -1, false
}

// HasStorage reports whether the broker advertises StorageConfigured.
func (b *Broker) HasStorage() bool {
	return slices.ContainsFunc(b.Features, func(f FeatureRange) bool { return f.Name == StorageConfigured })
}

func (e *Editor) setRemoteLog(r *wire.RemoteLogRecord) error {
	key, l := RemoteLogOf(r)
	if t := e.next.TopicByID(key.TopicID); t == nil || t.Partition(key.Partition) == nil {
		return fmt.Errorf("%w: unknown partition %d of topic ID %v", ErrMismatch, key.Partition, key.TopicID)
	}

	touch(&e.touched.remoteLogs, key)
	treeSet(&e.next.remoteLogs, e.owner, key, &l)
	return nil
}

// removeRemoteLogs removes the manifest pointers of all partitions of a topic.
func (e *Editor) removeRemoteLogs(topicID wire.UUID) {
	// The keys are collected first, because the tree must not change during an iteration.
	var keys []PartitionID
	for key := range treeFrom(&e.next.remoteLogs, PartitionID{TopicID: topicID}) {
		if key.TopicID != topicID {
			break
		}
		keys = append(keys, key)
	}

	for _, key := range keys {
		touch(&e.touched.remoteLogs, key)
		treeRemove(&e.next.remoteLogs, e.owner, key)
	}
}

// setStorage sets the cluster's state in the object store. A record without a storage ID clears it.
func (e *Editor) setStorage(r *wire.StorageRecord) {
	e.touched.storage = true
	e.next.storage = Storage{}
	if r.StorageId != wire.ZeroUUID {
		e.next.storage = Storage{
			ID:          r.StorageId,
			Generation:  r.Generation,
			Version:     r.Version,
			CollectedMs: r.CollectedMs,
			Tokens:      append([]wire.UUID(nil), r.Tokens...),
			StoreID:     r.StoreId,
		}
	}
}

// writeStorage writes the state in the object store, the manifest pointers and the backups.
func (i *Image) writeStorage(yield func(wire.Record) bool) bool {
	if state := i.storage.Record(); state.StorageId != wire.ZeroUUID && !yield(&state) {
		return false
	}

	r := new(wire.RemoteLogRecord)
	for key, l := range i.RemoteLogs() {
		*r = l.Record(key)
		if !yield(r) {
			return false
		}
	}

	return i.writeBackups(yield)
}
