package node

import (
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// controllerEndpoint serves the controller listeners, and announces their addresses to the cluster. It is separate from controllerPart,
// because a controller that observes the quorum has only an endpoint, and a standalone node may have none.
type controllerEndpoint struct {
	// server starts before and stops after the broker's, and is not subject to the limits for clients.
	server    *server.Server
	registrar *membership.ControllerRegistrar
	voter     *membership.Voter // nil on a standalone node, whose quorum cannot change
}

func (n *Node) newEndpoint(registration wire.ControllerRegistrationRequest) *controllerEndpoint {
	// Half of the connections are reserved for other nodes, so that clients cannot lock them out.
	cfg := n.serverConfig()
	cfg.MaxOpen, cfg.Reserved = n.descriptors.controllers/2, n.descriptors.controllers/2
	cfg.ReservedListeners = n.cfg.ControllerListenerNames()

	e := &controllerEndpoint{
		server:    server.New(cfg, n.api),
		registrar: membership.NewControllerRegistrar(n.log, n.channel, n.publisher, registration),
	}
	if !n.cfg.IsStandalone() {
		e.voter = n.newVoter(registration.Listeners)
	}
	return e
}

// announce keeps the controller's registration and its entry in the quorum up to date, until stopAnnouncing.
func (e *controllerEndpoint) announce() {
	go e.registrar.Run()
	if e.voter != nil {
		go e.voter.Run()
	}
}

func (e *controllerEndpoint) stopAnnouncing() {
	e.registrar.Close()
	if e.voter != nil {
		e.voter.Close()
	}
}

// close closes the listeners and their connections. e may be nil.
func (e *controllerEndpoint) close() {
	if e != nil {
		e.server.Shutdown(0)
	}
}

// newVoter creates the component that keeps this controller's entry in the quorum up to date.
func (n *Node) newVoter(listeners []wire.ControllerRegistrationRequestListener) *membership.Voter {
	opts := membership.VoterOptions{
		Log:           n.log,
		ClusterID:     n.clusterID,
		Self:          n.cfg.NodeID(),
		DirectoryID:   n.metadata.ID,
		AutoJoin:      n.cfg.Bool("controller.quorum.auto.join.enable"),
		Leader:        n.metadataLog.Leader,
		Members:       n.metadataLog.Members,
		LeaderAddress: n.channel.Address,
		Candidates:    n.controllerCandidates,
		Connection:    n.peerOptions("voter", membership.ForwardTimeout),
		Removed:       n.restartAsObserver,
	}
	if n.controller != nil {
		opts.Quorum = n.controller.quorum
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
