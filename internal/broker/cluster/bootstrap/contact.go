package bootstrap

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/health"
)

// Contact queries the configured controllers and those at more addresses, to explain why the node cannot join them. It includes the
// node's own listener, which reveals a certificate that the others reject. Only Config and Peer must be set.
func (o Options) Contact(more ...string) health.Contact {
	addresses := slices.Concat(o.configuredControllers(), more)
	for _, v := range o.Config.Voters() {
		addresses = append(addresses, addressOf(v))
	}
	slices.Sort(addresses)

	o.Peer.ConnectTimeout = max(o.Peer.ConnectTimeout, peer.RejectionTimeout)
	return o.contactOf(o.queryAll(slices.Compact(addresses)))
}

// contactOf summarizes the results of queryAll.
func (o Options) contactOf(results []controller) (result health.Contact) {
	var lines []string                    // one for each address
	var peerResponded, peerHasLeader bool // these concern the other controllers
	for _, queried := range results {
		line := fmt.Sprintf("answers, knows a leader: %t", queried.LeaderID >= 0)
		var opErr *net.OpError

		switch {
		case queried.err != nil:
			line = queried.err.Error()
			// A controller that fails after the connection was made is at least running.
			isSilent := peer.Refused(queried.err) || (errors.As(queried.err, &opErr) && opErr.Op == "dial")
			peerResponded = peerResponded || !isSilent
			result.Rejected = result.Rejected || peer.Rejected(queried.err)
			result.Reached = result.Reached || queried.responded()
		case queried.NodeID == o.Config.NodeID() && len(queried.Members) > 0: // an observer reports neither
			result.Running, result.HasLeader = true, queried.LeaderID >= 0
		default:
			peerResponded, result.Reached = true, true
			peerHasLeader = peerHasLeader || queried.LeaderID >= 0
		}
		lines = append(lines, queried.address+": "+line)
	}
	result.Answers = strings.Join(lines, "; ")

	// If this node is running as a member, only its own view of the leader counts.
	result.HasLeader = result.HasLeader || (!result.Running && peerHasLeader)

	switch {
	case result.Rejected:
		result.Remedy = "A login or a certificate was rejected. Correct the key store, the trust store, the password or super.users. " +
			"The last two need a restart; begin with the node that cannot join. If someone has changed the password of the nodes' user " +
			"with kafka-configs, change it back to the configured one before you restart anything"
	case peerHasLeader:
		result.Remedy = "Another controller knows a leader. Check the network between the leader and this node in both directions, and " +
			"this node's log for logins or certificates that it rejects"
	case peerResponded:
		result.Remedy = "Start a majority of the controllers. If they are running, check their logs, the network between them, and " +
			"that listener.security.protocol.map gives the controller listener the same protocol on every node"
	default:
		result.Remedy = "No other controller answers. Start them, or repair the network. Only if a majority of the controllers have lost " +
			"their disks permanently, stop all controllers and see brolga quorum recover --help; recovery can lose data"
	}
	return result
}
