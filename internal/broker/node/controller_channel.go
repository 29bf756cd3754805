package node

import (
	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/broker/peer"
)

// newChannel creates the channel to the active controller. It connects lazily.
func (n *Node) newChannel() *membership.Channel {
	channel := &membership.Channel{Self: n.cfg.NodeID(), Leader: n.ActiveController}
	if n.controller != nil {
		channel.Local = n.controller.machine
	}
	channel.Address = func() (string, bool) {
		id := channel.Leader()
		if id < 0 {
			return "", false
		}
		return n.controllerAddress(id)
	}

	channel.Heartbeats = peer.NewConn(n.peerOptions("heartbeat", membership.HeartbeatTimeout), channel.Address)
	requestTimeout := millis(n.cfg, "controller.socket.timeout.ms")
	channel.Requests = peer.NewConn(n.peerOptions("controller", requestTimeout), channel.Address)
	return channel
}
