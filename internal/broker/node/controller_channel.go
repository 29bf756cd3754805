package node

import (
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// newChannel creates the channel to the active controller. It connects lazily.
func (n *Node) newChannel() *membership.Channel {
	channel := &membership.Channel{Self: n.cfg.NodeID(),
		Local:  n.controller,
		Leader: n.ActiveController}
	channel.Address = func() (string, bool) {
		id := channel.Leader()
		if id < 0 {
			return "", false
		}
		return n.controllerAddress(id)
	}

	channel.Heartbeats = peer.NewConn(n.peerOptions("heartbeat", membership.HeartbeatTimeout), channel.Address)
	requestTimeout := n.durationOr("controller.socket.timeout.ms", membership.RequestTimeout.Milliseconds())
	channel.Requests = peer.NewConn(n.peerOptions("controller", requestTimeout), channel.Address)
	return channel
}

// becameActive is called when this node has become the active controller.
func (n *Node) becameActive() {
	n.heartbeatNow() // the local broker may be waiting for a controller to register with
	n.balancer.Activate()
	n.probes.BeginAll(n.publisher.Image(), n.cfg.NodeID(), func(brokerID int32, brokerEpoch int64) {
		n.controller.BrokerConnectionLost(brokerID, brokerEpoch)
	})
}

// newVoter creates the component that keeps this controller's entry in the quorum up to date. It returns nil for a broker-only or
// standalone node.
func (n *Node) newVoter(listeners []wire.ControllerRegistrationRequestListener) *membership.Voter {
	if !n.isController() || n.cfg.IsStandalone() {
		return nil
	}

	opts := membership.VoterOptions{
		Log:           n.log,
		ClusterID:     n.clusterID,
		Self:          n.cfg.NodeID(),
		DirectoryID:   n.metadata.ID,
		AutoJoin:      n.cfg.Bool("controller.quorum.auto.join.enable"),
		Quorum:        n.quorum,
		Leader:        n.metadataLog.Leader,
		Members:       n.metadataLog.Members,
		LeaderAddress: n.channel.Address,
		Candidates:    n.controllerCandidates,
		Connection:    n.peerOptions("voter", membership.ForwardTimeout),
		Removed:       n.restartAsObserver,
	}

	for _, m := range bootstrap.ConfiguredVoters(n.cfg) {
		if m.NodeID == opts.Self { // a configured voter uses its configured endpoints
			opts.Replace, opts.Endpoints = true, m.Endpoints
			return membership.NewVoter(opts)
		}
	}

	for _, l := range listeners {
		opts.Endpoints = append(opts.Endpoints, quorum.Endpoint{Name: l.Name, Host: l.Host, Port: l.Port})
	}
	return membership.NewVoter(opts)
}
