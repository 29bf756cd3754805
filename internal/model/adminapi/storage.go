package adminapi

import (
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Operations on tiered storage.
const (
	// StorageStatusOperation takes a StorageStatusQuery and returns a StorageStatus. It requires DESCRIBE on the cluster,
	// and does not access the store.
	StorageStatusOperation = "storage.status"
	// StorageCheckOperation writes, reads, lists and deletes a test object. It takes a StorageCheckQuery, returns a
	// StorageCheck and requires ALTER.
	StorageCheckOperation = "storage.check"
	// StorageClaimOperation removes the ownership tokens of other clusters, so that garbage collection resumes. It must
	// be sent to the storage coordinator, requires ALTER and returns an empty object.
	StorageClaimOperation = "storage.claim"
	// StorageRepairOperation takes a RepairRequest and returns a RepairPlan. It must be sent to the partition leader and requires ALTER.
	StorageRepairOperation = "storage.repair"
	// StorageCopyOperation takes a CopyReplica and returns a ReplicaCopy. It must be sent to a replica and requires ALTER.
	StorageCopyOperation = "storage.copy-replica"
	// StorageAdoptOperation takes an AdoptStore and returns a StoreContents. It requires ALTER.
	StorageAdoptOperation = "storage.adopt"
)

// RepairTimeout limits the repair, copy and adopt operations. A broker runs one repair or copy at a time.
const RepairTimeout = 6 * time.Hour

// MaxStoragePartitions limits StorageStatus.Partitions.
const MaxStoragePartitions = 10_000

// StorageStatusQuery selects the partitions that a StorageStatus lists.
type StorageStatusQuery struct {
	// Topic selects all partitions of one topic. If it is empty, only partitions with a problem are listed.
	Topic string `json:"topic,omitempty"`
	// Test starts a test of the store if it has not been used recently. The broker sets it for requests from clients.
	Test bool `json:"-"`
}

// StorageStatus is one broker's view of tiered storage. Times are in Unix milliseconds.
type StorageStatus struct {
	// URL is the broker's storage.url, or empty if it has none.
	URL string `json:"url"`
	// StorageID names the cluster's directory in the store. It is empty until a topic is tiered.
	StorageID string `json:"storageId,omitempty"`
	// Error describes why requests to the store have been failing since ErrorSinceMs. It is empty if they succeed.
	Error        string `json:"error,omitempty"`
	ErrorSinceMs int64  `json:"errorSinceMs,omitempty"`
	// Testing is set while it is not yet known whether an idle store works. Ask again shortly.
	Testing bool `json:"testing,omitempty"`
	// BacklogBytes is the size of the closed segments, of both leaders and followers, that are not yet in the store.
	BacklogBytes int64 `json:"backlogBytes"`
	// Coordinator is the broker that runs garbage collection, or -1. Only that broker sets Collection.
	Coordinator int32       `json:"coordinator"`
	Collection  *Collection `json:"collection,omitempty"`
	// Topics has the totals of the tiered partitions that this broker leads, sorted by name.
	Topics []TieredTopic `json:"topics"`
	// Partitions lists replicas on this broker, as selected by the query.
	Partitions []TieredPartition `json:"partitions"`
}

// TieredSizes are the sizes of one or more tiered partitions, in bytes. Records that are uploaded but not yet evicted
// count as both local and remote.
type TieredSizes struct {
	LocalBytes  int64 `json:"localBytes"`
	RemoteBytes int64 `json:"remoteBytes"`
	// LagBytes is the size of the closed segments that are due for upload.
	LagBytes int64 `json:"lagBytes"`
	// LagMs is how long the oldest of those segments has been waiting.
	LagMs int64 `json:"lagMs"`
}

// TieredTopic sums up the partitions of a topic that one broker leads.
type TieredTopic struct {
	Topic      string `json:"topic"`
	Partitions int    `json:"partitions"`
	TieredSizes
}

// TieredPartition is one replica of a tiered partition.
type TieredPartition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Leader    bool   `json:"leader"`
	// The remote log covers StartOffset up to RemoteEndOffset, and the local log LocalStartOffset up to EndOffset.
	StartOffset      int64 `json:"startOffset"`
	RemoteEndOffset  int64 `json:"remoteEndOffset"`
	LocalStartOffset int64 `json:"localStartOffset"`
	EndOffset        int64 `json:"endOffset"`
	TieredSizes
	// Problem describes why the replica cannot upload, evict or serve records. It is empty if there is no problem.
	Problem string `json:"problem,omitempty"`
	// Damaged is set if the problem is missing or corrupt data, which retrying will not fix.
	Damaged bool `json:"damaged,omitempty"`
}

// Collection is the state of garbage collection.
type Collection struct {
	// CompletedMs is when the last run on this broker completed, or 0.
	CompletedMs int64 `json:"completedMs"`
	// Error describes why the last run failed, or is empty.
	Error string `json:"error,omitempty"`
	// Contested is set while deletion is suspended because another cluster has written to the same directory.
	Contested bool `json:"contested,omitempty"`
	// MissingObjects is the number of referenced objects that the last run did not find. Damaged names up to 100 of the
	// references to them, as TOPIC-N, "backup NAME" or "hold OBJECT".
	MissingObjects int      `json:"missingObjects,omitempty"`
	Damaged        []string `json:"damaged,omitempty"`
}

// StorageCheckQuery extends a check by the steps that show whether brokers share their store.
type StorageCheckQuery struct {
	// Leave asks for an object to be left in the store, whose ID is StorageCheck.Probe.
	Leave bool `json:"leave,omitempty"`
	// Find is the ID of such an object, which must exist. Remove is the ID of one to delete.
	Find   wire.UUID `json:"find,omitzero"`
	Remove wire.UUID `json:"remove,omitzero"`
}

// StorageCheck is the result of a broker's test of its store.
type StorageCheck struct {
	// URL is the broker's storage.url, or empty if it has none.
	URL string `json:"url"`
	// Error names the step that failed and the setting to correct. It is empty if the test passed.
	Error      string    `json:"error,omitempty"`
	DurationMs int64     `json:"durationMs"`
	Probe      wire.UUID `json:"probe,omitzero"`
}

// OffsetRange is the offsets from From up to, but excluding, To.
type OffsetRange struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

// String names the first and the last offset.
func (r OffsetRange) String() string {
	if r.To == r.From+1 {
		return fmt.Sprintf("offset %d", r.From)
	}
	return fmt.Sprintf("offsets %d to %d", r.From, r.To-1)
}

// RepairRequest asks a leader to examine or repair its remote log.
type RepairRequest struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	// Apply is false for a dry run, which verifies the indexes of all segments.
	Apply bool `json:"apply,omitempty"`
	// Scrub selects the segments that are verified completely. With Apply, it is RepairPlan.Damaged of the dry run.
	Scrub []OffsetRange `json:"scrub,omitempty"`
	// Accept lists the offsets that are abandoned if there is no copy of them.
	Accept []OffsetRange `json:"accept,omitempty"`
	// Copies has records that followers have uploaded for this repair.
	Copies []ReplicaCopy `json:"copies,omitempty"`
}

// RepairPlan is what a repair has found. remotelog.RepairPlan describes the fields.
type RepairPlan struct {
	Reason      string                 `json:"reason,omitempty"`
	Damaged     []OffsetRange          `json:"damaged,omitempty"`
	Found       []OffsetRange          `json:"found,omitempty"`
	Unconfirmed []OffsetRange          `json:"unconfirmed,omitempty"`
	Forked      bool                   `json:"forked,omitempty"`
	Rebuilt     []OffsetRange          `json:"rebuilt,omitempty"`
	Lost        []OffsetRange          `json:"lost,omitempty"`
	Aborted     []UndecidedTransaction `json:"aborted,omitempty"`
	// Replicas lists the brokers that may have a copy of the lost records.
	Replicas []int32 `json:"replicas,omitempty"`
}

// Intact reports whether there is nothing to repair.
func (p *RepairPlan) Intact() bool { return len(p.Damaged)+len(p.Found) == 0 }

// UndecidedTransaction is a transaction whose outcome is among the lost records.
type UndecidedTransaction struct {
	ProducerID  int64 `json:"producerId"`
	FirstOffset int64 `json:"firstOffset"`
}

// CopyReplica asks a replica to upload its local records in a range of offsets.
type CopyReplica struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	OffsetRange
}

// ReplicaCopy has the offsets that a replica has uploaded, and the location of their manifest. It stays valid for at least
// storage.gc.interval.ms.
type ReplicaCopy struct {
	OffsetRange
	Object     wire.UUID `json:"object"`
	Generation int32     `json:"generation"`
	Position   int32     `json:"position"`
	Length     int32     `json:"length"`
}

// AdoptStore asks a broker to make its store the cluster's. Without Apply, it is a dry run.
type AdoptStore struct {
	Apply bool `json:"apply,omitempty"`
	// AllowedMissing is the highest StoreContents.Missing with which the store is adopted.
	AllowedMissing int `json:"allowedMissing,omitempty"`
}

// StoreContents compares a broker's store with the cluster metadata.
type StoreContents struct {
	URL string `json:"url"`
	// Current is set if it already is the cluster's store. The counts are then 0.
	Current bool `json:"current,omitempty"`
	// Expected is the number of manifests and backup descriptors in the metadata, and Missing the number that the store lacks.
	Expected int `json:"expected"`
	Missing  int `json:"missing"`
}
