package adminapi

import "github.com/brolga-io/brolga/internal/health"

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
}

// GroupProblemsOperation returns GroupProblems. It omits the groups and topics that the caller may not describe.
const GroupProblemsOperation = "group.problems"

// MaxGroupProblems limits the groups in GroupProblems, and the stuck partitions of each.
const MaxGroupProblems = 200

// GroupProblems lists the groups that are stuck, falling behind or in a rebalance loop, according to the broker's built-in console.
type GroupProblems struct {
	Groups []health.Group `json:"groups"`
	// Watched is false if the broker has no console, or the console has no current sample. Groups is then empty.
	Watched bool `json:"watched"`
}
