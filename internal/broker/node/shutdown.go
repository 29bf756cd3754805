package node

import (
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// The steps of Close that wait for clients or other nodes have deadlines, measured from the start of the shutdown, so a slow step
// leaves less time for the following ones. The logs are synced afterwards.
const (
	// leadershipTransferTimeout is how long a broker waits for its leadership transfers.
	leadershipTransferTimeout = 900 * time.Millisecond
	// leadershipTransferPerPartition extends that, because the controller writes a record for each partition of the broker.
	leadershipTransferPerPartition = 200 * time.Microsecond
	// requestsDeadline is the deadline for in-flight requests.
	requestsDeadline = 1100 * time.Millisecond
	// minRequestGrace is the minimum grace period for in-flight requests.
	minRequestGrace = 100 * time.Millisecond
	// controllerDeadline is how long a controller keeps running so that other brokers can complete their
	// controlled shutdown.
	controllerDeadline = 1300 * time.Millisecond
	// clusterStopDelay is how long the controller delays a broker's shutdown to detect a shutdown of the whole cluster,
	// whose nodes are signaled one after another.
	clusterStopDelay = 200 * time.Millisecond
)

// confirmShutdowns is a publisher step. A broker may shut down once all others have confirmed that they know the new
// leaders. This step sends the confirmation immediately instead of with the next regular heartbeat.
func (n *Node) confirmShutdowns(image *metadata.Image, _ *metadata.Delta) {
	if membership.OthersShuttingDown(image, n.cfg.NodeID()) {
		n.heartbeatNow()
	}
}

// heartbeatNow triggers an immediate heartbeat.
func (n *Node) heartbeatNow() {
	sched.Notify(n.heartbeatWanted)
}
