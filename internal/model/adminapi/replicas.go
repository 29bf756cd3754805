package adminapi

import "github.com/brolga-io/brolga/internal/model/health"

// ReplicaStatusOperation returns a ReplicaStatus. Every broker serves it. Like DescribeLogDirs, it requires DESCRIBE.
const ReplicaStatusOperation = "replica.status"

// MaxReplicaProblems limits the problems of each kind in a ReplicaStatus.
const MaxReplicaProblems = 100

// ReplicaStatus lists the problems of a broker's replicas.
type ReplicaStatus struct {
	Problems []health.ReplicaProblem `json:"problems"`
	// Mirrors is set by the broker that coordinates mirrors. It does not name the topics that the caller may not describe.
	Mirrors []health.MirrorProblem `json:"mirrors,omitempty"`
	// Memory lists the memory limits of the node that need attention.
	Memory []health.MemoryProblem `json:"memory,omitempty"`
	// Queues lists the problems of share groups. It omits the groups and topics that the caller may not describe.
	Queues []health.QueueProblem `json:"queues,omitempty"`
	// Tables lists the problems of the tables that the broker writes. It omits the topics that the caller may not describe.
	Tables []health.TableProblem `json:"tables,omitempty"`
	// Certificates lists the certificates on which the node depends. It requires DESCRIBE_CONFIGS on the cluster.
	Certificates []health.Certificate `json:"certificates,omitempty"`
	// Facts lists what else the broker has measured or experienced. Those about quotas and advertised addresses require DESCRIBE_CONFIGS on
	// the cluster.
	Facts health.Facts `json:"facts,omitempty"`
	// Notifiers has the broker's built-in console, if that has a webhook. Its messages name groups and topics, so they require
	// CLUSTER_ACTION.
	Notifiers []health.Notifier `json:"notifiers,omitempty"`
	// FollowerDelaysMs is how long records on this broker have waited for each in-sync follower in the last minute, by broker ID. It omits
	// the followers that have received too few records.
	FollowerDelaysMs map[int32]int64 `json:"followerDelaysMs,omitempty"`
	// FullDirs lists the directories that reject writes, including that of the metadata log. DescribeLogDirs shows only free bytes.
	FullDirs []health.LogDir `json:"fullDirs,omitempty"`
	// ClockMs is the Unix time on the broker's clock. It is 0 from a broker of an earlier release.
	ClockMs int64 `json:"clockMs,omitempty"`
}

// DiskFailureOperation takes a DiskFailure, which a broker sends to the others before it exits. It requires CLUSTER_ACTION.
const DiskFailureOperation = "disk.failure"

// DiskFailure is the error of a disk without which a broker cannot run.
type DiskFailure struct {
	Broker int32  `json:"broker"`
	Epoch  int64  `json:"epoch"`
	Error  string `json:"error"`
}

// GroupWaitsOperation takes a GroupWaitsQuery and returns GroupWaits. It omits the groups and topics that the caller may not describe.
const GroupWaitsOperation = "group.waits"

// MaxGroupWaits limits the groups in GroupWaits, and the partitions of each.
const MaxGroupWaits = 200

// GroupWaitsQuery selects one group, several, or all if it is empty. A broker of an earlier release ignores Groups.
type GroupWaitsQuery struct {
	Group  string   `json:"group,omitempty"`
	Groups []string `json:"groups,omitempty"`
}

// GroupWaits lists the groups for which records are waiting, according to the broker's built-in console. Those with a warning come first.
type GroupWaits struct {
	Groups []health.Group `json:"groups"`
	// Watched is false if the broker has no console, or the console has no current sample. Groups is then empty.
	Watched bool `json:"watched"`
	// Truncated is set if MaxGroupWaits has left out a group that is late.
	Truncated bool `json:"truncated,omitempty"`
}

// LagExportOperation returns LagExport. It requires DESCRIBE on the cluster.
const LagExportOperation = "group.lag.export"

// LagExport says whether a broker could export the lag of groups as metrics.
type LagExport struct {
	// SinceMs is when its console started, as a Unix time. It is 0 without a console, a metrics listener or a current sample.
	SinceMs int64 `json:"sinceMs"`
}
