package adminapi

import (
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Operations of the balancer. Any broker accepts them, and the active controller serves them. Except where noted, they
// require ALTER on the cluster and return a BalanceStatus.
const (
	// BalanceStatusOperation has no arguments and requires DESCRIBE.
	BalanceStatusOperation = "balance.status"
	// BalancePlanOperation takes PlanOptions and returns a BalancePlan, which the controller keeps for a limited time.
	BalancePlanOperation = "balance.plan"
	// BalanceStartOperation takes a PlanID and executes exactly that plan.
	BalanceStartOperation = "balance.start"
	// BalanceCancelOperation takes a PlanID and cancels its job.
	BalanceCancelOperation = "balance.cancel"
	// BalanceThrottleOperation takes a JobThrottle.
	BalanceThrottleOperation = "balance.throttle"
)

// PlanOptions are the parameters of an operation.
type PlanOptions struct {
	Kind    BalanceKind `json:"kind"`
	Targets []int32     `json:"targets"`
	// Throttle is in bytes per second and broker. If it is 0, balancer.throttle.bytes.per.second applies.
	Throttle int64 `json:"throttle"`
	// Force allows maintenance although stopping the broker would take partitions below min.insync.replicas,
	// or the controller quorum below a majority.
	Force bool `json:"force"`
	FactorChange
}

// FactorChange holds the parameters of a ReplicationFactor operation.
type FactorChange struct {
	Factor int `json:"replicationFactor,omitempty"`
	// Topics lists up to MaxTopics topics that get exactly Factor replicas. If it is empty, all partitions with fewer replicas
	// are raised to Factor, including those of internal topics.
	Topics []string `json:"topics,omitempty"`
}

// MaxTopics limits FactorChange.Topics, so that a job fits into a config value.
const MaxTopics = 100

// PlanID selects a plan, or the job that executes it.
type PlanID struct {
	ID string `json:"id"`
}

// JobThrottle is a new throttle for the running job, in bytes per second and broker.
type JobThrottle struct {
	ID       string `json:"id"`
	Throttle int64  `json:"throttle"`
}

// BalanceKind is a type of operation.
type BalanceKind string

// Operations that run as a BalanceJob. Only the cluster itself starts a Repair, which re-replicates the partitions of dead
// brokers.
const (
	Rebalance         BalanceKind = "rebalance"
	Decommission      BalanceKind = "decommission"
	Repair            BalanceKind = "repair"
	ReplicationFactor BalanceKind = "replication-factor"
)

// Operations that copy no data and are complete when BalanceStartOperation returns.
const (
	Maintenance    BalanceKind = "maintenance"
	EndMaintenance BalanceKind = "end-maintenance"
	Recommission   BalanceKind = "recommission"
)

// IsJob reports whether the operation runs as a BalanceJob.
func (k BalanceKind) IsJob() bool {
	return k == Rebalance || k == Decommission || k == Repair || k == ReplicationFactor
}

// TakesBrokers reports whether the operation has targets.
func (k BalanceKind) TakesBrokers() bool { return k != Rebalance && k != ReplicationFactor }

// MinThrottle is the lowest throttle, in bytes per second.
const MinThrottle = 1024

// BrokerLoad is what a broker hosts.
type BrokerLoad struct {
	// Bytes is 0 in the plans of operations that are not jobs.
	Bytes    int64 `json:"bytes"`
	Replicas int   `json:"replicas"`
	// Leaders counts preferred leaders in the plans of jobs, and actual leaders elsewhere.
	Leaders int `json:"leaders"`
}

// Broker is the state of a broker.
type Broker struct {
	ID   int32  `json:"id"`
	Rack string `json:"rack"`
	// Mode is "maintenance", "decommissioning", "decommissioned" or empty.
	Mode   string `json:"mode"`
	Online bool   `json:"online"`
}

// BrokerPlan is the effect of a plan on a broker.
type BrokerPlan struct {
	Broker
	Before BrokerLoad `json:"before"`
	After  BrokerLoad `json:"after"`
}

// Move is a change to the replicas of a partition or, in an operation that is not a job, to its leader.
type Move struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	From      []int32 `json:"from"`
	To        []int32 `json:"to"`
	// Bytes is the amount to copy, of which CopiedBytes have been copied.
	Bytes       int64 `json:"bytes"`
	CopiedBytes int64 `json:"copiedBytes"`
}

// MaxListedMoves limits the moves in a BalancePlan or a BalanceJob.
const MaxListedMoves = 1000

// BalancePlan describes what an operation would do.
type BalancePlan struct {
	// ID is empty if there is nothing to do.
	ID      string      `json:"id"`
	Kind    BalanceKind `json:"kind"`
	Targets []int32     `json:"targets"`
	FactorChange
	// Steps are sentences that describe the operation, or explain why there is nothing to do.
	Steps    []string     `json:"steps"`
	Warnings []string     `json:"warnings"`
	Brokers  []BrokerPlan `json:"brokers"`
	// Moves lists at most MaxListedMoves of the Partitions that change.
	Moves      []Move `json:"moves"`
	Partitions int    `json:"partitions"`
	// Replicas and Bytes measure the replicas to copy.
	Replicas int   `json:"replicas"`
	Bytes    int64 `json:"bytes"`
	// Throttle is in bytes per second and broker. Seconds is the estimated duration at that rate.
	Throttle int64 `json:"throttle"`
	Seconds  int64 `json:"seconds"`
}

// JobState is the state of a BalanceJob.
type JobState string

// The states of a job.
const (
	Running   JobState = "running"
	Completed JobState = "completed"
	Canceled  JobState = "canceled"
)

// BalanceJob is an operation that moves replicas. A cluster runs one at a time.
type BalanceJob struct {
	// ID is that of the job's plan.
	ID      string      `json:"id"`
	Kind    BalanceKind `json:"kind"`
	Targets []int32     `json:"targets"`
	State   JobState    `json:"state"`
	FactorChange
	// StartedBy is a principal, or empty if the cluster started the job itself.
	StartedBy string `json:"startedBy"`
	// StartedMs and EndedMs are in Unix milliseconds. EndedMs is 0 while the job is running.
	StartedMs int64 `json:"startedMs"`
	EndedMs   int64 `json:"endedMs"`
	Throttle  int64 `json:"throttle"`
	// Partitions counts the planned moves. Moved have been completed. Skipped were dropped, for example because their
	// topic was deleted or someone else reassigned them.
	Partitions int `json:"partitions"`
	Moved      int `json:"moved"`
	Skipped    int `json:"skipped"`
	// Incomplete is set if a completed ReplicationFactor job has missed partitions that were created or reassigned meanwhile.
	Incomplete bool `json:"incomplete,omitempty"`
	// Bytes is the planned amount to copy, without the skipped moves.
	Bytes       int64 `json:"bytes"`
	CopiedBytes int64 `json:"copiedBytes"`
	// RemainingSeconds is an estimate, or -1 if the job is not making progress.
	RemainingSeconds int64 `json:"remainingSeconds"`
	// Message is a sentence about what a running job is waiting for, or about the outcome. It may be empty.
	Message string `json:"message"`
	// Moving lists the moves in progress.
	Moving []Move `json:"moving"`
}

// BrokerStatus is a broker with its current load.
type BrokerStatus struct {
	Broker
	Replicas int `json:"replicas"`
	Leaders  int `json:"leaders"`
}

// BalanceStatus is the state of the balancer.
type BalanceStatus struct {
	// Job is the running job or else the last one, or nil if there has been none.
	Job     *BalanceJob    `json:"job"`
	Brokers []BrokerStatus `json:"brokers"`
	// Automatic, DeadBrokerTimeoutMs and DefaultThrottle are the values of the balancer's settings.
	Automatic           bool  `json:"automatic"`
	DeadBrokerTimeoutMs int64 `json:"deadBrokerTimeoutMs"`
	DefaultThrottle     int64 `json:"defaultThrottle"`
	// AutomaticMessage is a sentence about why a due automatic operation has not started. It may be empty.
	AutomaticMessage string `json:"automaticMessage"`
}

// StalePlan is the error code for a plan that has expired or no longer fits the cluster.
const StalePlan = wire.InvalidUpdateVersion

// PlanTimeout is how long a client waits for a plan.
const PlanTimeout = 30 * time.Second
