package controller

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// CreateRestoredTopic is the operation of ChangeStorage that creates a topic together with its manifest pointers, and suspends
// its retention. It takes a TopicRestore and returns a TopicRestored. Besides the errors of CreateTopics, it fails with
// INVALID_UPDATE_VERSION if garbage collection may delete objects that the pointers need.
const CreateRestoredTopic = "restore.topic"

// TopicRestore describes a topic to create from a backup.
type TopicRestore struct {
	// BackupID is the backup that keeps the shared objects from being deleted.
	BackupID wire.UUID `json:"BackupID"`
	Name     string    `json:"Name"`
	// TopicID is new. The broker chooses it, because the manifests contain it.
	TopicID wire.UUID         `json:"TopicID"`
	Configs map[string]string `json:"Configs"`
	// ReplicationFactor is reduced if the cluster has fewer brokers that accept replicas.
	ReplicationFactor int `json:"ReplicationFactor"`
	// LeaderEpoch is the first leader epoch of every partition. It must exceed the epochs in Logs.
	LeaderEpoch int32 `json:"LeaderEpoch"`
	// Logs has the pointer of each partition. All objects that the backup lacks have the generation of their manifest.
	Logs []RemoteLogDocument `json:"Logs"`
	// ValidateOnly checks everything except TopicID and the contents of Logs, and changes nothing.
	ValidateOnly bool `json:"ValidateOnly"`
}

// RemoteLogDocument is the form of a metadata.RemoteLog in ChangeStorage.
type RemoteLogDocument struct {
	Manifest    ManifestDocument `json:"Manifest"`
	StartOffset int64            `json:"StartOffset"`
	EndOffset   int64            `json:"EndOffset"`
	LastEpoch   int32            `json:"LastEpoch"`
	Bytes       int64            `json:"Bytes"`
	Version     int64            `json:"Version"`
}

// ManifestDocument is the form of a metadata.ManifestLocation in ChangeStorage. The two are convertible.
type ManifestDocument struct {
	Object     wire.UUID `json:"Object"`
	Generation int32     `json:"Generation"`
	Offset     int32     `json:"Offset"`
	Length     int32     `json:"Length"`
}

// RemoteLogDocuments converts manifest pointers for TopicRestore.Logs.
func RemoteLogDocuments(logs []metadata.RemoteLog) []RemoteLogDocument {
	documents := make([]RemoteLogDocument, len(logs))
	for i, l := range logs {
		documents[i] = RemoteLogDocument{
			Manifest: ManifestDocument(l.Manifest), StartOffset: l.StartOffset, EndOffset: l.EndOffset,
			LastEpoch: l.LastEpoch, Bytes: l.Bytes, Version: l.Version,
		}
	}
	return documents
}

// RemoteLog returns the manifest pointer that the document describes.
func (l RemoteLogDocument) RemoteLog() metadata.RemoteLog {
	return metadata.RemoteLog{
		Manifest: metadata.ManifestLocation(l.Manifest), StartOffset: l.StartOffset, EndOffset: l.EndOffset,
		LastEpoch: l.LastEpoch, Bytes: l.Bytes, Version: l.Version,
	}
}

// TopicRestored is the result of CreateRestoredTopic.
type TopicRestored struct {
	ReplicationFactor int `json:"ReplicationFactor"`
}

// createRestoredTopic implements CreateRestoredTopic.
func (d *decision) createRestoredTopic(broker int32, req TopicRestore) (TopicRestored, *apiError) {
	if t := d.image.TopicByID(req.TopicID); t != nil && t.Name == req.Name { // a retry after a lost response
		return TopicRestored{len(t.Partition(0).Replicas)}, nil
	}
	if apiErr := d.checkTopicRestore(&req); apiErr != nil {
		return TopicRestored{}, apiErr
	}

	replicas := min(req.ReplicationFactor, max(len(d.image.PlaceableBrokers()), 1))
	topic := wire.CreateTopicsRequestCreatableTopic{Name: req.Name, NumPartitions: int32(len(req.Logs)), ReplicationFactor: int16(replicas)}
	for _, key := range slices.Sorted(maps.Keys(req.Configs)) {
		topic.Configs = append(topic.Configs, topicConfigs(key, req.Configs[key])...)
	}

	caller := Caller{ClientID: CreateRestoredTopic, Broker: broker}
	configs, partitions, apiErr := d.planTopic(caller, &topic)
	if apiErr != nil {
		return TopicRestored{}, apiErr
	}

	d.addTopic(req.Name, req.TopicID, configs, partitions)
	if apiErr := d.tooLarge(); apiErr != nil || req.ValidateOnly {
		d.records = nil
		return TopicRestored{replicas}, apiErr
	}

	for _, record := range d.records {
		if p, ok := record.(*wire.PartitionRecord); ok {
			p.LeaderEpoch = req.LeaderEpoch
		}
	}

	for i := range req.Logs {
		l := req.Logs[i].RemoteLog()
		if apiErr := d.checkRestoredLog(l, req.LeaderEpoch); apiErr != nil {
			return TopicRestored{}, apiErr
		}
		l.Version = d.end + 1 // as in updateRemoteLog, versions start at the metadata offset
		d.add(new(l.Record(metadata.PartitionID{TopicID: req.TopicID, Partition: int32(i)})))
	}

	d.add(&wire.RestoredTopicRecord{TopicId: req.TopicID}) // suspends the topic's retention
	d.restoreSchemaTopic(&req)
	d.caller = caller // makes decide log the new topic
	return TopicRestored{replicas}, nil
}

// checkTopicRestore makes the checks that the creation of an empty topic does not need.
func (d *decision) checkTopicRestore(req *TopicRestore) *apiError {
	switch _, registered := d.image.Backup(req.BackupID); {
	case !registered:
		return reject(wire.InvalidUpdateVersion, "The backup has expired or been deleted. Choose another one.")
	case metadata.InternalTopic(req.Name) || req.Name == metadata.ClusterMetadataTopic:
		return reject(wire.InvalidTopicException, "The name %s is reserved for an internal topic.", req.Name)
	case len(req.Logs) > maxNewPartitions:
		return reject(wire.PolicyViolation, "A topic with more than %d partitions cannot be created in one step.", maxNewPartitions)
	case req.ReplicationFactor < 1 || (!req.ValidateOnly && (req.TopicID.IsZero() || d.image.TopicByID(req.TopicID) != nil)):
		return reject(wire.InvalidRequest, "Invalid replication factor or topic ID.")
	}

	for b := range d.image.Brokers() {
		if !b.Fenced && !b.HasStorage() {
			return reject(wire.InvalidConfig, "Broker %d cannot read backups. Set storage.url on every broker.", b.ID)
		}
	}
	return nil
}

// checkRestoredLog validates the manifest pointer of a partition that starts in leaderEpoch.
func (d *decision) checkRestoredLog(l metadata.RemoteLog, leaderEpoch int32) *apiError {
	switch generation := d.image.Storage().Generation; {
	case !l.Valid() || l.Manifest.Generation > generation || leaderEpoch <= max(l.LastEpoch, -1):
		return reject(wire.InvalidRequest, "Invalid manifest pointer.")
	case !l.Empty() && l.Manifest.Generation < generation-1:
		return reject(wire.InvalidUpdateVersion, "The restore took so long that garbage collection may delete its objects. Run it again.")
	}
	return nil
}
