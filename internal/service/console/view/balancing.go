package view

import "github.com/brolga-io/brolga/internal/client/jsontype"

// Balancing is the state of the cluster's balancer.
type Balancing struct {
	Unsupported         string            `json:"unsupported,omitempty" doc:"Why the cluster has no balancer. All other fields are then empty."`
	Brokers             []BalancingBroker `json:"brokers"`
	Job                 *BalancingJob     `json:"job,omitempty" doc:"The running operation, or else the last one."`
	Automatic           bool              `json:"automatic" doc:"The value of balancer.auto.enable."`
	AutomaticMessage    string            `json:"automaticMessage" doc:"Why an automatic operation has not started."`
	DeadBrokerTimeoutMs jsontype.Int64    `json:"deadBrokerTimeoutMs" doc:"The value of balancer.dead.broker.timeout.ms."`
	DefaultThrottle     jsontype.Int64    `json:"defaultThrottle" doc:"Bytes per second and broker."`
}

// BalancingBroker is a broker and its load.
type BalancingBroker struct {
	ID     int32          `json:"id"`
	Rack   string         `json:"rack"`
	Mode   string         `json:"mode" doc:"maintenance, decommissioning, decommissioned, or empty for a broker in service."`
	Online bool           `json:"online"`
	Load   BalancingLoad  `json:"load"`
	After  *BalancingLoad `json:"after,omitempty" doc:"The load after a plan has been executed."`
}

// BalancingLoad is what a broker hosts.
type BalancingLoad struct {
	Bytes    jsontype.Int64 `json:"bytes" doc:"-1 if unknown."`
	Replicas int            `json:"replicas"`
	Leaders  int            `json:"leaders"`
}

// BalancingJob is a rebalance, a decommission or a repair.
type BalancingJob struct {
	ID          string          `json:"id"`
	Title       string          `json:"title" doc:"For example: decommission of broker 4."`
	State       string          `json:"state" doc:"running, completed or canceled."`
	Message     string          `json:"message" doc:"What the operation is waiting for, or its outcome."`
	Started     jsontype.Millis `json:"started"`
	Ended       jsontype.Millis `json:"ended" doc:"0 while the operation is running."`
	Throttle    jsontype.Int64  `json:"throttle" doc:"Bytes per second and broker."`
	Partitions  int             `json:"partitions"`
	Moved       int             `json:"moved"`
	Skipped     int             `json:"skipped" doc:"Partitions that were deleted or reassigned by someone else."`
	Bytes       jsontype.Int64  `json:"bytes"`
	Copied      jsontype.Int64  `json:"copied"`
	RemainingMs jsontype.Int64  `json:"remainingMs" doc:"-1 if the operation is not making progress."`
	Moving      []BalancingMove `json:"moving"`
}

// BalancingMove is a change to the replicas of a partition or, for maintenance, to its leader.
type BalancingMove struct {
	Topic     string         `json:"topic"`
	Partition int32          `json:"partition"`
	From      []int32        `json:"from"`
	To        []int32        `json:"to"`
	Bytes     jsontype.Int64 `json:"bytes"`
	Copied    jsontype.Int64 `json:"copied"`
}

// BalancingQuery describes an operation.
type BalancingQuery struct {
	Kind     string         `json:"kind" doc:"rebalance, decommission, maintenance, end-maintenance or recommission."`
	Brokers  []int32        `json:"brokers,omitempty" doc:"Required, except for a rebalance."`
	Throttle jsontype.Int64 `json:"throttle,omitempty" doc:"Bytes per second and broker. Default: balancer.throttle.bytes.per.second."`
	Force    bool           `json:"force,omitempty" doc:"Allow maintenance although stopping the broker takes partitions below min.insync.replicas."`
}

// BalancingPlan describes what an operation would do.
type BalancingPlan struct {
	jsontype.Done
	ID         string            `json:"id" doc:"Pass it to startBalancing. Empty if there is nothing to do."`
	Steps      []string          `json:"steps"`
	Brokers    []BalancingBroker `json:"brokers"`
	Partitions int               `json:"partitions" doc:"The number of partitions that change."`
	Moves      []BalancingMove   `json:"moves" doc:"At most 1,000 of them."`
}

// StartBalancing confirms a plan.
type StartBalancing struct {
	Plan  string         `json:"plan" doc:"The ID that planBalancing returned."`
	Query BalancingQuery `json:"query" doc:"The request for the plan. It only determines the equivalent command line."`
}

// ChangeBalancing changes the running operation.
type ChangeBalancing struct {
	Job      string         `json:"job" doc:"The ID of the running operation."`
	Cancel   bool           `json:"cancel,omitempty"`
	Throttle jsontype.Int64 `json:"throttle,omitempty" doc:"The new throttle in bytes per second and broker, unless cancel is set."`
}
