package controller

import (
	"errors"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The operations of ChangeStorage for mirrors. MirrorClient describes them.
const (
	createMirrorOperation    = "mirror.create"
	updateMirrorOperation    = "mirror.update"
	pauseMirrorOperation     = "mirror.pause"
	resumeMirrorOperation    = "mirror.resume"
	readmitMirrorOperation   = "mirror.readmit"
	deleteMirrorOperation    = "mirror.delete"
	claimMirrorOperation     = "mirror.claim"
	syncMirrorTopicOperation = "mirror.topic"
	mirrorOutdatedOperation  = "mirror.outdated"
	mirrorProgressOperation  = "mirror.progress"
	mirrorGroupsOperation    = "mirror.groups"
	mirrorConfigsOperation   = "mirror.configs"
	mirrorProblemOperation   = "mirror.problem"
	mirrorVerifiedOperation  = "mirror.verified"
	restartMirrorOperation   = "mirror.restart"
	stopMirrorOperation      = "mirror.stop"
	mirrorStoppedOperation   = "mirror.stopped"
	beginReverseOperation    = "mirror.reverse.begin"
	cancelReverseOperation   = "mirror.reverse.cancel"
	finishReverseOperation   = "mirror.reverse.finish"
)

// MirrorClient changes mirrors on behalf of one broker. Every method can be repeated after an unknown outcome, and returns a metadata
// offset: the change is visible in each image whose EndOffset has reached it. Rejections are of type *wire.Error:
//
//   - UNSUPPORTED_VERSION: brolga.version is 0.
//   - RESOURCE_NOT_FOUND or UNKNOWN_TOPIC_OR_PARTITION: there is no such mirror, or it has no such topic.
//   - INVALID_UPDATE_VERSION or FENCED_LEADER_EPOCH: the coordinator or leader has been replaced.
//   - POLICY_VIOLATION: the current state does not allow the change.
type MirrorClient struct{ StorageClient }

// MirrorResult is the result of every mirror operation.
type MirrorResult struct {
	Offset int64 `json:"offset"`
	// More is set if the changes did not fit into one batch, so the operation must be repeated.
	More bool `json:"more"`
}

// call repeats an operation until all its changes have been made, and returns the offset of the last batch.
func (c MirrorClient) call(operation string, arguments any) (int64, error) {
	for {
		var result MirrorResult
		err := c.Call(operation, arguments, &result)
		if err != nil || !result.More {
			return result.Offset, err
		}
	}
}

// MirrorDefinition describes a mirror to create or update.
type MirrorDefinition struct {
	Name            string                  `json:"name"`
	SourceClusterID string                  `json:"sourceClusterId"`
	Settings        metadata.MirrorSettings `json:"settings"`
	Reverse         bool                    `json:"reverse"`
	ValidateOnly    bool                    `json:"validateOnly"`
}

// Create creates a mirror and skips a random number of producer IDs. It fails with DUPLICATE_RESOURCE if the name has another definition.
func (c MirrorClient) Create(q MirrorDefinition) (int64, error) {
	return c.call(createMirrorOperation, q)
}

// Update replaces the settings of a mirror. Its existing topics remain, even if they no longer match.
func (c MirrorClient) Update(q MirrorDefinition) (int64, error) {
	return c.call(updateMirrorOperation, q)
}

// MirrorSelection names topics of a mirror.
type MirrorSelection struct {
	Mirror string `json:"mirror"`
	// All selects the mirror itself and all of its topics, instead of Topics.
	All          bool     `json:"all"`
	Topics       []string `json:"topics"`
	ValidateOnly bool     `json:"validateOnly"`
}

// Pause pauses the selected topics that are being mirrored or have failed.
func (c MirrorClient) Pause(q MirrorSelection) (int64, error) { return c.call(pauseMirrorOperation, q) }

// Resume resumes the selected topics that are paused.
func (c MirrorClient) Resume(q MirrorSelection) (int64, error) {
	return c.call(resumeMirrorOperation, q)
}

// Readmit lets a mirror copy the named topics again, which were stopped and no longer exist in this cluster. It ignores All.
func (c MirrorClient) Readmit(q MirrorSelection) (int64, error) {
	return c.call(readmitMirrorOperation, q)
}

// Delete deletes a mirror whose topics have all been stopped or deleted.
func (c MirrorClient) Delete(q MirrorSelection) (int64, error) {
	return c.call(deleteMirrorOperation, q)
}

// Claim makes this broker the mirror's coordinator. The returned offset is also the new metadata.Mirror.Version.
func (c MirrorClient) Claim(mirror string) (int64, error) {
	return c.call(claimMirrorOperation, MirrorSelection{Mirror: mirror})
}

// MirrorSourceTopic is the coordinator's view of a source topic.
type MirrorSourceTopic struct {
	Mirror   string    `json:"mirror"`
	Version  int64     `json:"version"`
	Name     string    `json:"name"`
	SourceID wire.UUID `json:"sourceId"`
	// Epochs has the source's leader epoch for each partition.
	Epochs []int32 `json:"epochs"`
	// Configs has the effective values of all mirrored configs.
	Configs map[string]string `json:"configs"`
	// ReplicationFactor is the source's. Unless the mirror sets one, a new topic gets it or the local default, whichever is higher,
	// but no more replicas than there are brokers.
	ReplicationFactor int `json:"replicationFactor"`
	// StoppedMs is when the source stopped mirroring this cluster's topic. Only FinishReverse uses it.
	StoppedMs int64 `json:"stoppedMs"`
	// Overrides is the value for metadata.MirrorTopic.Overrides.
	Overrides string `json:"overrides,omitempty"`
}

// SyncTopic creates a mirror topic, or updates its partitions and configs. It fails with TOPIC_ALREADY_EXISTS for a conflict. If an
// update is rejected, the topic is metadata.MirrorTopic.Outdated until one succeeds.
func (c MirrorClient) SyncTopic(q MirrorSourceTopic) (int64, error) {
	offset, err := c.call(syncMirrorTopicOperation, q)
	if rejection, ok := errors.AsType[*wire.Error](err); ok && !rejection.Code.Retriable() {
		_, _ = c.call(mirrorOutdatedOperation, q) // the next discovery repeats both calls
	}
	return offset, err
}

// MirrorProgress is the coordinator's report about a mirror. Absent values remain as they are.
type MirrorProgress struct {
	Mirror      string `json:"mirror"`
	Version     int64  `json:"version"`
	Unreachable *bool  `json:"unreachable"`
	SnapshotMs  int64  `json:"snapshotMs"`
	// SchemaIDs maps each context of a brolga source's registry to its highest schema ID.
	SchemaIDs map[string]int32      `json:"schemaIds"`
	Topics    []MirrorTopicProgress `json:"topics"`
	// Omitted is the value for metadata.Mirror.Omitted. It is ignored once the mirror has ended.
	Omitted *[]string `json:"omitted,omitempty"`
	// Inventory replaces metadata.Mirror.Inventory, unless it is empty.
	Inventory string `json:"inventory,omitempty"`
}

// MirrorTopicProgress is the part of MirrorProgress for one topic. It is ignored unless the topic is being mirrored.
type MirrorTopicProgress struct {
	TopicID  wire.UUID `json:"topicId"`
	CopiedMs int64     `json:"copiedMs"`
	// CopiedOffsets has the high watermark of each partition that CopiedMs relies on.
	CopiedOffsets []int64 `json:"copiedOffsets"`
	// SnapshotAt is the EndOffset of the coordinator's image before it read a snapshot that is now stored. A copy that became
	// incomplete before then is complete.
	SnapshotAt int64 `json:"snapshotAt"`
	// LogStarts has that snapshot's log start offset for each partition.
	LogStarts []int64 `json:"logStarts"`
	// Unreachable is sent without the other values, and also applies to a paused topic.
	Unreachable *bool `json:"unreachable"`
}

// Progress records a report. It writes only what has changed.
func (c MirrorClient) Progress(q MirrorProgress) (int64, error) {
	return c.call(mirrorProgressOperation, q)
}

// MirrorGroups changes entries of a mirror's metadata.MirrorResource.
type MirrorGroups struct {
	Mirror  string        `json:"mirror"`
	Version int64         `json:"version"`
	Groups  []MirrorGroup `json:"groups"`
}

// MirrorGroup is the document of one group. nil removes it.
type MirrorGroup struct {
	Name     string  `json:"name"`
	Document *string `json:"document"`
}

// RecordGroups stores the documents of groups, which must fit into one batch and into the memory for configs.
func (c MirrorClient) RecordGroups(q MirrorGroups) (int64, error) {
	return c.call(mirrorGroupsOperation, q)
}

// MirrorConfigs are configs that a mirror's source has. They must fit into one batch, and those of one resource must be adjacent.
type MirrorConfigs struct {
	Mirror       string         `json:"mirror"`
	Configs      []MirrorConfig `json:"configs"`
	ValidateOnly bool           `json:"validateOnly"`
}

// MirrorConfig is one config of a topic or group.
type MirrorConfig struct {
	Type  int8   `json:"type"`
	Name  string `json:"name"`
	Key   string `json:"key"`
	Value string `json:"value"`
	// Overwrite lets the config replace a value that this cluster has, and with Unset it removes that value instead. An older controller
	// ignores both, and reports that this cluster's value wins.
	Overwrite bool `json:"overwrite,omitempty"`
	Unset     bool `json:"unset,omitempty"`
}

// MirrorAdoption is the result of AdoptConfigs.
type MirrorAdoption struct {
	Offset int64 `json:"offset"`
	// Reasons has an entry for each config: why it does not have the source's value, or "".
	Reasons []string `json:"reasons"`
}

// AdoptConfigs sets the configs that are valid, and that have no value in this cluster yet or may overwrite it.
func (c MirrorClient) AdoptConfigs(q MirrorConfigs) (result MirrorAdoption, err error) {
	err = c.Call(mirrorConfigsOperation, q, &result)
	return result, err
}

// MirrorLeader identifies the leader of a partition in one epoch.
type MirrorLeader struct {
	TopicID     wire.UUID `json:"topicId"`
	Partition   int32     `json:"partition"`
	LeaderEpoch int32     `json:"leaderEpoch"`
}

// MirrorProblem makes a topic failed or unverified.
type MirrorProblem struct {
	MirrorLeader
	// Version is set instead of Partition and LeaderEpoch if the coordinator is reporting.
	Version    int64  `json:"version"`
	Cause      string `json:"cause"`
	Unverified bool   `json:"unverified"`
	// SourceLost sets metadata.MirrorTopic.SourceLost, even if the topic has already failed.
	SourceLost bool `json:"sourceLost,omitempty"`
}

// ReportProblem records a problem. The first cause of a failure is kept.
func (c MirrorClient) ReportProblem(q MirrorProblem) (int64, error) {
	return c.call(mirrorProblemOperation, q)
}

// MirrorVerification reports topics that equal their source.
type MirrorVerification struct {
	MirrorSelection
	// StartedAt is the metadata's EndOffset before the comparison. It is rejected if a topic has become unverified since.
	StartedAt int64 `json:"startedAt"`
}

// Verified clears metadata.MirrorTopic.Unverified.
func (c MirrorClient) Verified(q MirrorVerification) (int64, error) {
	return c.call(mirrorVerifiedOperation, q)
}

// MirrorRestart proposes that a partition which ends at EndOffset continue at Offset.
type MirrorRestart struct {
	MirrorLeader
	EndOffset int64 `json:"endOffset"`
	Offset    int64 `json:"offset"`
}

// Restart records a restart offset, empties the remote log and increments the leader epoch.
func (c MirrorClient) Restart(q MirrorRestart) (int64, error) {
	return c.call(restartMirrorOperation, q)
}

// MirrorStop promotes or fails over topics. Failing over all of them ends discovery.
type MirrorStop struct {
	MirrorSelection
	Failover bool `json:"failover"`
	// Ends has the checked end offset of each source partition, by topic name. A promotion requires it.
	Ends map[string][]int64 `json:"ends"`
	// Defaults has the brokers' default of each topic config on which they agree. A topic stops overriding the configs that its source
	// inherits and that have these values. The controller's own defaults may differ from the brokers'.
	Defaults map[string]string `json:"defaults,omitempty"`
}

// Stop begins to stop topics. They are writable once their state is metadata.MirrorStopped.
func (c MirrorClient) Stop(q MirrorStop) (int64, error) { return c.call(stopMirrorOperation, q) }

// ReportStops records stop offsets. It ignores the reports of replaced leaders.
func (c MirrorClient) ReportStops(reports []metadata.MirrorStopReport) (int64, error) {
	return c.call(mirrorStoppedOperation, reports)
}

// BeginReverse makes writable topics metadata.MirrorReversing, and increments their leader epochs to fence writes in flight.
func (c MirrorClient) BeginReverse(q MirrorSelection) (int64, error) {
	return c.call(beginReverseOperation, q)
}

// CancelReverse makes reversing topics writable again.
func (c MirrorClient) CancelReverse(q MirrorSelection) (int64, error) {
	return c.call(cancelReverseOperation, q)
}

// FinishReverse turns a reversing topic into a copy. The caller has checked that it is a prefix of the source.
func (c MirrorClient) FinishReverse(q MirrorSourceTopic) (int64, error) {
	return c.call(finishReverseOperation, q)
}
