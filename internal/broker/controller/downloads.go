package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Operations of ChangeStorage with which brokers end the dependence of restored partitions on a backup. None has a result.
const (
	// ReportDownloads takes a DownloadReport. The controller keeps the reports in memory only, so brokers must repeat them until
	// the pointers have been removed.
	ReportDownloads = "downloads.report"
	// MarkSourceCopied sets metadata.Restore.Copied. The sender must have copied every object of the source that a manifest
	// pointer refers to. It takes an empty object.
	MarkSourceCopied = "source.copied"
	// MarkHoldReleased clears metadata.Restore.HoldID. It takes an empty object.
	MarkHoldReleased = "source.released"
)

// MaxDownloads limits DownloadReport.Partitions.
const MaxDownloads = 1000

// DownloadReport lists restored partitions whose replicas on the sender have all remote records, and have synced them.
type DownloadReport struct {
	Partitions []Download `json:"partitions"`
}

// Download is an entry of a DownloadReport. It is ignored unless PartitionEpoch is current.
type Download struct {
	TopicID        wire.UUID `json:"topicId"`
	Partition      int32     `json:"partition"`
	PartitionEpoch int32     `json:"partitionEpoch"`
}

// downloads holds the reports about a partition in one partition epoch.
type downloads struct {
	partitionEpoch int32
	// brokerEpochs has the registration in which each broker reported. A broker that has restarted since may have lost its disk.
	brokerEpochs map[int32]int64
}

// reportDownloads removes the pointer of each partition for which all replicas have reported.
func (d *decision) reportDownloads(broker int32, report DownloadReport) (struct{}, *apiError) {
	if len(report.Partitions) > MaxDownloads {
		return struct{}{}, reject(wire.InvalidRequest, "A report may have at most %d partitions.", MaxDownloads)
	}

	removed := map[metadata.PartitionID]bool{}
	for _, download := range report.Partitions {
		key := metadata.PartitionID{TopicID: download.TopicID, Partition: download.Partition}
		if !d.image.Restoring(key.TopicID, key.Partition) || removed[key] {
			continue
		}
		partition := d.image.TopicByID(key.TopicID).Partition(key.Partition)
		if partition.PartitionEpoch != download.PartitionEpoch {
			continue
		}

		known := d.downloads[key]
		if known.brokerEpochs == nil || known.partitionEpoch != partition.PartitionEpoch {
			known = downloads{partitionEpoch: partition.PartitionEpoch, brokerEpochs: map[int32]int64{}}
			d.downloads[key] = known
		}
		known.brokerEpochs[broker] = d.image.Broker(broker).Epoch

		// A report counts only for the registration in which the broker has sent it.
		lacksReport := func(id int32) bool {
			b := d.image.Broker(id)
			epoch, reported := known.brokerEpochs[id]
			return !reported || b == nil || b.Epoch != epoch
		}
		if !slices.ContainsFunc(partition.Replicas, lacksReport) {
			d.add(&wire.RemoveRemoteLogRecord{TopicId: key.TopicID, PartitionId: key.Partition})
			delete(d.downloads, key)
			removed[key] = true
		}
	}
	return struct{}{}, nil
}

// markSourceCopied implements MarkSourceCopied.
func (d *decision) markSourceCopied(int32, struct{}) (struct{}, *apiError) {
	restore := d.image.Restore()
	switch {
	case !restore.NeedsSource():
		return struct{}{}, nil
	case restore.Lazy:
		return struct{}{}, reject(wire.InvalidRequest, "A cluster that was restored with --lazy always depends on its backup.")
	}

	for b := range d.image.Brokers() {
		if b.HasStorage() {
			continue
		}
		for key, l := range d.image.RemoteLogs() {
			if !l.Empty() && slices.Contains(d.image.TopicByID(key.TopicID).Partition(key.Partition).Replicas, b.ID) {
				return struct{}{}, reject(wire.InvalidRequest, "Broker %d still needs the backup, because it has no storage.url.", b.ID)
			}
		}
	}

	restore.Copied = true
	d.add(new(restore.Record()))
	return struct{}{}, nil
}

// markHoldReleased implements MarkHoldReleased.
func (d *decision) markHoldReleased(int32, struct{}) (struct{}, *apiError) {
	r := d.image.Restore()
	if r.NeedsSource() {
		return struct{}{}, reject(wire.InvalidRequest, "The cluster still depends on the backup from which it was restored.")
	}

	if !r.HoldID.IsZero() {
		r.HoldID = wire.ZeroUUID
		d.add(new(r.Record()))
	}
	return struct{}{}, nil
}

// checkRestoring rejects an alteration that enables tiered storage if the topic is being downloaded. Disabling it again would
// remove the pointers, and with them the records that are not local yet.
func (d *decision) checkRestoring(a *alteration) *apiError {
	t := d.image.TopicByName(a.resource.Name)
	if t == nil {
		return nil
	}

	for number := range t.Partitions() {
		if d.image.Restoring(t.ID, number) {
			return reject(wire.InvalidConfig, "Topic %s is being restored. Enable tiered storage once it has been downloaded.", t.Name)
		}
	}
	return nil
}
