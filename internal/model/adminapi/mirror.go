package adminapi

import (
	"context"
	"errors"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Operations on mirrors. Those that return a MirrorResult require ALTER on the cluster, and are called with ChangeMirror.
const (
	// MirrorStatusOperation takes a MirrorQuery and returns a MirrorStatus for the whole cluster. Every broker serves it, without
	// contacting a source. It requires DESCRIBE, and omits the topics and groups that the caller may not describe.
	MirrorStatusOperation = "mirror.status"
	// MirrorCreateOperation takes a DefineMirror. Every unfenced broker must be able to reach the source.
	MirrorCreateOperation = "mirror.create"
	// MirrorUpdateOperation takes a DefineMirror, and changes the settings that it has.
	MirrorUpdateOperation = "mirror.update"
	// MirrorPauseOperation takes a MirrorChange.
	MirrorPauseOperation = "mirror.pause"
	// MirrorResumeOperation takes a MirrorChange.
	MirrorResumeOperation = "mirror.resume"
	// MirrorDeleteOperation takes a MirrorChange without topics. The mirror's topics must have been stopped or deleted.
	MirrorDeleteOperation = "mirror.delete"
	// MirrorPromoteOperation takes a MirrorChange, and makes the topics writable once nothing would be lost.
	MirrorPromoteOperation = "mirror.promote"
	// MirrorFailoverOperation takes a MirrorChange, and makes the topics writable without contacting the source.
	MirrorFailoverOperation = "mirror.failover"
	// MirrorSyncGroupOperation takes a SyncMirrorGroup, and returns once the group's final offsets are stored.
	MirrorSyncGroupOperation = "mirror.sync-group"
	// MirrorVerifiedOperation takes a VerifiedMirror, and clears MirrorTopic.Unverified.
	MirrorVerifiedOperation = "mirror.verified"
	// MirrorOriginOperation takes a TopicQuery and returns a MirrorTopic without observations, whose State is empty if it has never
	// been mirrored. A reverse mirror calls it on its source. It requires DESCRIBE on the topic.
	MirrorOriginOperation = "mirror.origin"
	// MirrorPeerOperation carries the documents of package mirror between brokers. It requires CLUSTER_ACTION.
	MirrorPeerOperation = "mirror.peer"
)

// The keys of a mirror's connection file that list what it may copy. Each is a list of regular expressions, separated by commas.
const (
	MirrorTopicsKey = "mirror.topics"
	MirrorGroupsKey = "mirror.groups"
)

// CopyBackGroupPrefix starts the names of the groups in which brolga mirror copy-back stores its progress. They are never mirrored.
const CopyBackGroupPrefix = "brolga-copy-back-"

// The values of MirrorTopic.State and Mirror.State.
const (
	MirrorMirroring = "MIRRORING"
	MirrorPaused    = "PAUSED"
	MirrorFailed    = "FAILED"
	MirrorStopping  = "STOPPING"
	MirrorStopped   = "STOPPED"
	MirrorReversing = "REVERSING"
)

// MirrorNotCreated is the reason in Mirror.Conflicts for a topic that has no known obstacle.
const MirrorNotCreated = "its copy has not been created yet"

// MirrorQuery selects what MirrorStatusOperation returns.
type MirrorQuery struct {
	// Name selects one mirror, which must exist. By default, all are returned.
	Name string `json:"name,omitempty"`
	// Topics are regular expressions that match whole names. By default, all topics are returned.
	Topics []string `json:"topics,omitempty"`
	// Partitions asks for MirrorTopic.Partitions.
	Partitions bool `json:"partitions,omitempty"`
	// MetadataOnly skips the requests to other brokers, which leaves lag and other observations unknown.
	MetadataOnly bool `json:"metadataOnly,omitempty"`
	// CoordinatorOnly returns no mirrors.
	CoordinatorOnly bool `json:"coordinatorOnly,omitempty"`
	// Candidates are up to MaxMirrorCandidates names for MirrorStatus.Unselected. They require Name.
	Candidates []string `json:"candidates,omitempty"`
}

// MaxMirrorCandidates limits MirrorQuery.Candidates.
const MaxMirrorCandidates = 100

// MirrorNames are the names of topics and groups.
type MirrorNames struct {
	Topics []string `json:"topics,omitempty"`
	Groups []string `json:"groups,omitempty"`
}

// MirrorStatus describes the cluster's mirrors. In it and its parts, a nil number is unknown, and times are in Unix milliseconds.
type MirrorStatus struct {
	// Coordinator is the broker that coordinates all mirrors, or -1.
	Coordinator int32 `json:"coordinator"`
	// MetadataOffset is the value for VerifiedMirror.StartedAt.
	MetadataOffset int64    `json:"metadataOffset"`
	Mirrors        []Mirror `json:"mirrors"`
	// Detached are the stopped topics of mirrors that no longer exist. It is set only if the query has no name.
	Detached []MirrorTopic `json:"detached,omitempty"`
	// Unselected are the candidates that the mirror would not copy as a new topic, and as a group.
	Unselected MirrorNames `json:"unselected,omitzero"`
}

// MirrorSettings are chosen by the operator. Filters are regular expressions that match whole names. In DefineMirror, a nil field
// keeps its value.
type MirrorSettings struct {
	Topics        []string `json:"topics"`
	ExcludeTopics []string `json:"excludeTopics"`
	Groups        []string `json:"groups"`
	ExcludeGroups []string `json:"excludeGroups"`
	// Configs are local settings for new topics, such as remote.storage.enable.
	Configs map[string]string `json:"configs"`
	// ReplicationFactor applies to new topics. With 0, it is derived from the source's.
	ReplicationFactor *int16 `json:"replicationFactor"`
	// Throttle limits the whole mirror, in bytes per second. 0 means no limit.
	Throttle *int64 `json:"throttle"`
}

// MirrorLag is how far a copy is behind its source.
type MirrorLag struct {
	// LagRecords is the number of offsets that the source has and the copy has not committed.
	LagRecords *int64 `json:"lagRecords"`
	// LagSeconds is the time since the source ended where the copy now ends. For an initial copy, it is the time since it began.
	LagSeconds *float64 `json:"lagSeconds"`
	// LastLagRecords is the last known LagRecords, and LastContactMs is when the source was read for it, or 0.
	LastLagRecords *int64 `json:"lastLagRecords"`
	LastContactMs  int64  `json:"lastContactMs,omitempty"`
}

// Mirror is the state of one mirror. Its lag covers the listed topics that have not stopped.
type Mirror struct {
	Name            string         `json:"name"`
	SourceClusterID string         `json:"sourceClusterId"`
	Settings        MirrorSettings `json:"settings"`
	Reverse         bool           `json:"reverse,omitempty"`
	CreatedMs       int64          `json:"createdMs"`
	// State is MirrorStopped after a failover of the whole mirror, and otherwise MirrorPaused or MirrorMirroring.
	State string `json:"state"`
	// Unreachable is set while the coordinator cannot read from the source. Error is its last error, which is being retried.
	Unreachable bool   `json:"unreachable,omitempty"`
	Error       string `json:"error,omitempty"`
	MirrorLag
	// OffsetAgeSeconds is the time since the stored group offsets were read from the source.
	OffsetAgeSeconds *float64 `json:"offsetAgeSeconds"`
	// OffsetObstacles keep newer offsets from being stored.
	OffsetObstacles []MirrorIssue `json:"offsetObstacles,omitempty"`
	// Groups had their offsets stored by the last snapshot, and SkippedGroups did not.
	Groups        []string      `json:"groups,omitempty"`
	SkippedGroups []MirrorIssue `json:"skippedGroups,omitempty"`
	// Conflicts are the matching source topics that have no copy in Topics, for example because a local topic has the name.
	Conflicts []MirrorIssue `json:"conflicts,omitempty"`
	Topics    []MirrorTopic `json:"topics"`
	// Warnings describe the filters that match nothing.
	Warnings []MirrorIssue `json:"warnings,omitempty"`
}

// MirrorTopic is the state of a topic that is or was mirrored.
type MirrorTopic struct {
	Topic           string `json:"topic"`
	TopicID         string `json:"topicId"`
	SourceClusterID string `json:"sourceClusterId"`
	// SourceTopicID is empty if the source has no topic IDs.
	SourceTopicID string `json:"sourceTopicId,omitempty"`
	State         string `json:"state"`
	// Cause explains a failure, which is permanent. Error is a problem that is being retried.
	Cause string `json:"cause,omitempty"`
	Error string `json:"error,omitempty"`
	// Unverified is the reason why the topic must be verified before it is promoted, or empty.
	Unverified string `json:"unverified,omitempty"`
	// RetentionSuspended is set while this may be the last copy of the records.
	RetentionSuspended bool `json:"retentionSuspended"`
	// Incomplete is set until the copy has caught up with a snapshot of group offsets.
	Incomplete bool `json:"incomplete,omitempty"`
	MirrorLag
	// CopiedRecords is the number of offsets in the local logs.
	CopiedRecords *int64 `json:"copiedRecords"`
	// TombstoneAgeSeconds is the highest possible age of an uncopied tombstone. Above TombstoneLimitSeconds, a gap fails the
	// topic. Both are nil unless the topic is compacted and being copied.
	TombstoneAgeSeconds   *float64 `json:"tombstoneAgeSeconds,omitempty"`
	TombstoneLimitSeconds *float64 `json:"tombstoneLimitSeconds,omitempty"`
	// Obstacles are the known reasons why a promotion would wait. A topic that is MirrorMirroring and has none seems ready.
	Obstacles []MirrorIssue `json:"obstacles,omitempty"`
	// StoppedMs is when the stop began, and Failover is set unless it was a promotion.
	StoppedMs int64 `json:"stoppedMs,omitempty"`
	Failover  bool  `json:"failover,omitempty"`
	// AbortedTransactions counts, for all partitions, the open transactions that the stop aborted.
	AbortedTransactions int64 `json:"abortedTransactions,omitempty"`
	// SourceGrowth is the number of offsets that the source has beyond the stop offsets of a promoted topic.
	SourceGrowth   *int64            `json:"sourceGrowth,omitempty"`
	PartitionCount int               `json:"partitionCount"`
	Partitions     []MirrorPartition `json:"partitions,omitempty"`
}

// MirrorPartition is the state of a partition of a MirrorTopic. Partitions that were added after the stop are not listed.
type MirrorPartition struct {
	Partition     int32  `json:"partition"`
	Leader        int32  `json:"leader"`
	HighWatermark *int64 `json:"highWatermark"`
	// SourceEnd is the source's high watermark at LastContactMs.
	SourceEnd *int64 `json:"sourceEnd"`
	MirrorLag
	OpenTransactions int    `json:"openTransactions,omitempty"`
	Error            string `json:"error,omitempty"`
	// The source deleted the offsets from SkippedFrom up to SkippedTo before they were copied.
	SkippedFrom int64 `json:"skippedFrom,omitempty"`
	SkippedTo   int64 `json:"skippedTo,omitempty"`
	// StopOffset is the end of the mirrored records. It is followed by AbortedTransactions markers and a reset marker.
	StopOffset          *int64 `json:"stopOffset"`
	AbortedTransactions int64  `json:"abortedTransactions,omitempty"`
	Writable            bool   `json:"writable,omitempty"`
}

// MirrorIssue is a remark about a mirror, a topic or a group. Reason names no other topic or group, so that issues can be
// filtered by permission.
type MirrorIssue struct {
	Topic  string `json:"topic,omitempty"`
	Group  string `json:"group,omitempty"`
	Reason string `json:"reason"`
}

// String returns the reason, preceded by what it applies to.
func (i MirrorIssue) String() string {
	var parts []string
	if i.Topic != "" {
		parts = append(parts, "topic "+i.Topic)
	}
	if i.Group != "" {
		parts = append(parts, "group "+i.Group)
	}
	return strings.Join(append(parts, i.Reason), ": ")
}

// DefineMirror creates or updates a mirror.
type DefineMirror struct {
	Name     string         `json:"name"`
	Settings MirrorSettings `json:"settings"`
	// Reverse reuses the local topics that the source once mirrored from this cluster. It applies only to creation.
	Reverse bool `json:"reverse,omitempty"`
	// Confirmed accepts MirrorResult.Confirm.
	Confirmed bool `json:"confirmed,omitempty"`
	DryRun    bool `json:"dryRun,omitempty"`
	// TimeoutMs limits the wait for local transactions when reversing. See MirrorChange.
	TimeoutMs int64 `json:"timeoutMs,omitempty"`
}

// MirrorChange selects a mirror, or some of its topics.
type MirrorChange struct {
	Name string `json:"name"`
	// Topics are regular expressions that match whole names; each must match a topic. By default, the whole mirror is selected.
	Topics []string `json:"topics,omitempty"`
	DryRun bool     `json:"dryRun,omitempty"`
	// TimeoutMs limits the wait for obstacles to disappear, and then again the wait for the partitions to become writable. The
	// default is one minute, and the maximum is ten.
	TimeoutMs int64 `json:"timeoutMs,omitempty"`
	// Groups names the groups for which a promotion also stores the final offsets of topics that stay mirrored.
	Groups []string `json:"groups,omitempty"`
	// PlanOnly makes the dry run of a promotion return its plan without waiting for the source to become idle.
	PlanOnly bool `json:"planOnly,omitempty"`
	// PlanID, if set, rejects the promotion unless it selects the same topics as the dry run that returned this MirrorResult.PlanID.
	PlanID string `json:"planId,omitempty"`
}

// PlannedTopic is a topic that a promotion selects.
type PlannedTopic struct {
	Topic string `json:"topic"`
	State string `json:"state"`
	// LastWriteMs is the timestamp of the last batch, or when the source was last seen to grow if that is later. It is 0 for an empty
	// topic, and nil if the copy lags or has stopped.
	LastWriteMs *int64 `json:"lastWriteMs"`
	// Groups have members or offsets for the topic in the source.
	Groups []string `json:"groups,omitempty"`
}

// SyncMirrorGroup asks for the final offsets of a group that has stopped in the source.
type SyncMirrorGroup struct {
	Name      string `json:"name"`
	Group     string `json:"group"`
	DryRun    bool   `json:"dryRun,omitempty"`
	TimeoutMs int64  `json:"timeoutMs,omitempty"`
}

// VerifiedMirror reports topics that equal their source.
type VerifiedMirror struct {
	Name string `json:"name"`
	// Topics are names, not expressions.
	Topics []string `json:"topics"`
	// StartedAt is MirrorStatus.MetadataOffset from before the comparison.
	StartedAt int64 `json:"startedAt"`
}

// MirrorResult is the outcome of a change, or what it would be for a dry run. The change has succeeded only if Done is set.
type MirrorResult struct {
	Done bool `json:"done"`
	// Confirm lists the reasons why nothing was changed without DefineMirror.Confirmed.
	Confirm []string `json:"confirm,omitempty"`
	// Obstacles prevented the change. If Partial is set, it has begun nevertheless, and the command can be repeated.
	Obstacles []MirrorIssue `json:"obstacles,omitempty"`
	Partial   bool          `json:"partial,omitempty"`
	// Warnings describe conflicts, and what a failover may lose.
	Warnings        []MirrorIssue `json:"warnings,omitempty"`
	SourceClusterID string        `json:"sourceClusterId,omitempty"`
	// Topics are the topics that the change applies to.
	Topics []string `json:"topics,omitempty"`
	// Stopped describes them after a promotion or failover.
	Stopped []MirrorTopic `json:"stopped,omitempty"`
	// Offsets were stored by MirrorSyncGroupOperation.
	Offsets []MirrorOffset `json:"offsets,omitempty"`
	// Plan and PlanID are set by the dry run of a promotion, once it has read the source.
	Plan   []PlannedTopic `json:"plan,omitempty"`
	PlanID string         `json:"planId,omitempty"`
}

// MirrorOffset is a group's committed offset.
type MirrorOffset struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
}

// ChangeMirror runs an operation on the broker that coordinates mirrors. It fails with NOT_COORDINATOR if that broker has just been
// replaced; every operation can then be repeated. The deadline of ctx should be later than twice the operation's timeout.
func ChangeMirror(ctx context.Context, client *kgo.Client, operation string, arguments any) (*MirrorResult, error) {
	if operation == MirrorFailoverOperation { // every broker serves it, so that it depends on as little as possible
		return Call[MirrorResult](ctx, client, operation, arguments)
	}

	status, err := Call[MirrorStatus](ctx, client, MirrorStatusOperation, MirrorQuery{CoordinatorOnly: true})
	switch {
	case errors.Is(err, wire.ClusterAuthorizationFailed): // let the broker audit the attempt, and name the right permission
		return Call[MirrorResult](ctx, client, operation, arguments)
	case err != nil:
		return nil, err
	case status.Coordinator < 0:
		return nil, wire.Errorf(wire.NotCoordinator, "No broker is available to coordinate mirrors. Try again later.")
	}
	return Call[MirrorResult](ctx, client.Broker(int(status.Coordinator)), operation, arguments)
}
