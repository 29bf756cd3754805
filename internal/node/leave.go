package node

import (
	"time"

	"github.com/brolga-io/brolga/internal/membership"
	"github.com/brolga-io/brolga/internal/metadata"
)

// Close has to fit into the time that package daemon allows after a signal. Each step has a
// deadline that counts from the start of the stop, so that a slow step leaves less time for
// the next ones.
const (
	// handoverLimit is how long a broker waits for others to take over its leaderships.
	handoverLimit = 900 * time.Millisecond
	// requestsUntil is when running requests are cut off.
	requestsUntil = 1100 * time.Millisecond
	// requestsAtLeast is the minimum time that they get.
	requestsAtLeast = 100 * time.Millisecond
	// controllerUntil is how long a controller keeps running so that other brokers can complete their
	// controlled shutdown.
	controllerUntil = 1300 * time.Millisecond
	// syncUntil is when the last log starts to be synced.
	syncUntil = 1300 * time.Millisecond
	// syncAtLeast is the minimum time for syncing logs: the last broker of a cluster has waited in
	// vain for somebody to take over its leaderships.
	syncAtLeast = 200 * time.Millisecond
	// clusterStopDelay is how long the controller delays a broker's shutdown to see whether others
	// follow: whoever stops a cluster signals its nodes one after the other.
	clusterStopDelay = 200 * time.Millisecond
)

// confirmShutdowns is a publisher's step. A broker may shut down when all others have confirmed
// that they know the new leaders; this sends the confirmation at once instead of with the next
// heartbeat.
func (n *Node) confirmShutdowns(image *metadata.Image, _ *metadata.Delta) {
	if membership.OthersLeave(image, n.cfg.NodeID()) {
		n.heartbeatNow()
	}
}

// heartbeatNow sends the next heartbeat at once.
func (n *Node) heartbeatNow() {
	select {
	case n.heartbeatWanted <- struct{}{}:
	default:
	}
}
