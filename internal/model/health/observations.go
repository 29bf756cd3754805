package health

import (
	"time"
)

// Sample is an observed value with its age. The zero Sample means that the observer does not
// collect the value, and is ignored.
type Sample[T any] struct {
	Value  T
	At     time.Time     // when Value was observed; zero if it never was
	MaxAge time.Duration // age after which Value is disregarded
	Denied bool          // the observer is not authorized to collect the value
	Hidden bool          // the cluster rejects the request for the value, as hosted clusters do
}

// Current returns a sample that was taken at the time of the evaluation.
func Current[T any](value T, now time.Time) Sample[T] {
	return Sample[T]{Value: value, At: now, MaxAge: time.Second}
}

// Observations is the state of a cluster as seen by one observer.
type Observations struct {
	Now          time.Time
	Brokers      Sample[Brokers]
	Quorum       Sample[Quorum]
	Partitions   Sample[Partitions]
	LogDirs      Sample[[]LogDir]
	ObjectStores Sample[[]ObjectStore]
	Replicas     Sample[[]ReplicaProblem]
	Facts        Sample[[]BrokerFact]
	Mirrors      Sample[[]MirrorProblem]
	Memory       Sample[[]MemoryProblem]
	Certificates Sample[[]Certificate]
	Groups       Sample[[]Group]
	Blocked      Sample[[]BlockedGroup]
	Queues       Sample[[]QueueProblem]
	Tables       Sample[[]TableProblem]
	Rejections   Sample[[]Rejection]
	Connect      Sample[[]ConnectCluster]

	// Notifiers has the consoles that post findings to a webhook.
	Notifiers []Notifier

	// GroupsUnwatched is set if there are groups, but nobody has followed their progress for long enough to find a problem.
	GroupsUnwatched bool
	// GroupsTruncated is set if more groups are late than Groups lists.
	GroupsTruncated bool
}

// Brokers is the state of all known brokers.
type Brokers struct {
	List []Broker // sorted by ID
	// Probed is set if the observer has contacted the brokers, rather than relying on the metadata.
	Probed bool
	// Unreachable is set if neither a broker nor a bootstrap server responds.
	Unreachable *Failure
}

// Broker is the state of a broker.
type Broker struct {
	ID int32
	// Fenced is set if the cluster metadata does not list the broker as live.
	Fenced bool
	// Responds is set if the broker responded to the observer, and Failure if it did not. Neither is
	// set if the observer did not contact it.
	Responds bool
	Failure  *Failure
	// SeenByController is set if the broker has fetched metadata from the active controller since it
	// stopped responding to the observer.
	SeenByController bool
	// NoController is set if the broker responds but cannot reach an active controller.
	NoController bool
	// Leaders is the number of partitions that the broker leads according to the metadata.
	Leaders int
}

// BrokerState summarizes the observations of a broker.
type BrokerState string

// Broker states.
const (
	StateOnline      BrokerState = "online"
	StateDown        BrokerState = "down"        // stopped, frozen or cut off from both the observer and the cluster
	StateUnreachable BrokerState = "unreachable" // part of the cluster, but not reachable by the observer
	StateIsolated    BrokerState = "isolated"    // reachable by the observer, but cut off from the active controller
	StateFenced      BrokerState = "fenced"      // running, but not serving partitions
)

// State classifies the broker. hasController is whether the cluster has an active controller.
func (b Broker) State(hasController bool) BrokerState {
	switch {
	case b.Failure != nil && (b.SeenByController || b.Failure.Kind == FailedCertificate):
		return StateUnreachable
	case b.Failure != nil, b.Fenced && !b.Responds:
		return StateDown
	case b.NoController && hasController:
		return StateIsolated
	case b.Fenced:
		return StateFenced
	}
	return StateOnline
}

// Failure describes a failed attempt to contact an address.
type Failure struct {
	Kind    FailureKind
	Address string // host:port
	Detail  string // the error text, for FailedOther; a predicate with the cause, for FailedRejected
}

// FailureKind classifies a Failure.
type FailureKind int

// Failure kinds.
const (
	FailedOther FailureKind = iota
	FailedRefused
	FailedReset
	FailedTimeout
	FailedLookup
	FailedCertificate // the server's certificate has expired
	FailedRejected    // the server responds, but TLS or the login fails, or it closes the connection
)

// Quorum is the state of the controller quorum.
type Quorum struct {
	Leader    int32    // node ID of the active controller, or -1
	Voters    []Voter  // empty if the observer has no response from the leader
	LastKnown []string // the addresses of the voters when there last was a leader, if known
}

// Voter is a controller as seen by the leader.
type Voter struct {
	ID int32
	// Behind is the time since the voter was last caught up with the leader, or negative if it has
	// not been since the leader was elected.
	Behind time.Duration
}

// NewVoter returns a voter from the timestamps of KIP-836, in Unix milliseconds on the leader's clock.
// lastCaughtUpMs is negative if the voter has not caught up since the election.
func NewVoter(id int32, lastCaughtUpMs, nowMs int64) Voter {
	if lastCaughtUpMs < 0 {
		return Voter{ID: id, Behind: -1}
	}
	return Voter{ID: id, Behind: time.Duration(max(0, nowMs-lastCaughtUpMs)) * time.Millisecond}
}

// Partitions is the replication state of the cluster.
type Partitions struct {
	Total    int         // excluding internal topics
	Degraded []Partition // those without a leader or with an incomplete ISR, sorted
}

// Partition is the replication state of a partition.
type Partition struct {
	Topic         string
	Number        int32
	Leader        int32 // -1 if there is none
	Replicas, ISR []int32
	MinISR        int // min.insync.replicas, or 0 if it is unknown
	// Adding lists the replicas that a reassignment is adding. It is empty if that is unknown.
	Adding []int32
	// Internal is set for the partitions that Partitions.Total does not count.
	Internal bool
}

// LogDir is a log directory. Sizes are in bytes and describe its volume; Total is not positive if
// they are unknown.
type LogDir struct {
	Broker  int32  `json:"broker"`
	Path    string `json:"path"`
	Offline bool   `json:"-"`
	Total   int64  `json:"total"`
	Usable  int64  `json:"usable"`
	Reserve int64  `json:"reserve"` // free space below which the broker rejects client writes
	Full    bool   `json:"full"`    // the broker is known to reject client writes, regardless of the sizes
	// Shortage is a clause that says what a directory that is Full lacks, unless that is free bytes.
	Shortage string `json:"shortage,omitempty"`
	// Largest is the topic that uses the most space, and LargestBytes how much. It is "" unless Problem reports a lack of space.
	Largest      string `json:"-"`
	LargestBytes int64  `json:"-"`
}

// Certificate is the certificate that a node presents on a listener, or that of its authority.
type Certificate struct {
	Broker    int32     `json:"broker"`   // -1 if unknown
	Listener  string    `json:"listener"` // a description such as "listener SSL" or a host:port
	NotAfter  time.Time `json:"notAfter"`
	Authority bool      `json:"authority,omitempty"`
}

// Contact is the result of querying every controller with a node's own credentials.
type Contact struct {
	// Answers has each controller's address, with its error or the leader that it knows. Remedy applies unless the node has joined.
	Answers, Remedy string
	// Rejected is set if a login or a certificate was rejected, and Running if the node itself answered.
	Rejected, Running bool
	// HasLeader is set if the node knows a leader or, unless it is Running, if any controller does.
	HasLeader bool
	// Reached is set if another controller answered without rejecting the node.
	Reached bool
}

// BlockedGroup is a group that waits at the last stable offset of some partitions.
type BlockedGroup struct {
	Group           string
	Partitions      []string      // as topic-partition
	Producer        int64         // -1 if unknown
	TransactionalID string        // "" if unknown
	Open            time.Duration // age of the transaction; not positive if unknown
	Hanging         bool          // no coordinator knows the transaction (KIP-664)
}

// ConnectCluster is the state of a Kafka Connect cluster.
type ConnectCluster struct {
	Name   string
	Error  string   // why its status is unavailable
	Failed []string // connectors that have failed or have a failed task
}
