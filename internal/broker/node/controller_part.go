package node

import (
	"errors"
	"math/rand/v2"
	"slices"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/balancer"
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// controllerPart holds the components that run on a member of the metadata quorum. A node with the controller role has none while it is
// only an observer.
type controllerPart struct {
	*Node
	network  *quorum.Network // nil on a standalone node
	quorum   *quorum.Quorum  // the node's metadataLog
	machine  *controller.Controller
	probes   *membership.Probes
	balancer *balancer.Balancer
}

// openController opens this node's quorum replica and creates the controller part. After an error, only n.metadataLog may be open: the
// other components hold nothing until the quorum starts.
func (n *Node) openController(plan bootstrap.Plan) (err error) {
	c := &controllerPart{Node: n}
	opts := n.quorumOptions(n.logger(logging.Quorum))
	opts.RaftID = plan.RaftID
	opts.Voters = plan.Voters
	opts.Static = plan.Static
	opts.Rejoin = plan.Rejoin
	opts.AwaitAllVoters = n.awaitsAllVoters()
	opts.Role, opts.Failed = c, n.quorumFailed
	if !n.cfg.IsStandalone() {
		c.network = c.newNetwork()
		opts.Transport, opts.Peers = c.network, c.network
	}

	if c.quorum, err = quorum.Open(opts); err != nil {
		return err
	}
	n.metadataLog = c.quorum

	bootstrapRecords, err := bootstrap.Records(n.opts.FS, n.metadata.Path)
	if err != nil {
		return err
	}

	// The callback is a closure because the state machine, which needs the probes, is created next.
	c.probes = membership.NewProbes(n.opts.Dial, n.cfg.InterBrokerListener(), func(id int32, epoch int64) {
		c.machine.BrokerProcessDead(id, epoch)
	})
	c.machine = controller.New(controller.Options{
		Runtime:              n.runtime,
		MetadataLog:          c.quorum,
		Quorum:               c.quorum,
		NodeID:               n.cfg.NodeID(),
		ClusterID:            n.clusterID,
		Static:               n.cfg,
		Rand:                 rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())),
		NewUUID:              bootstrap.NewUUID,
		Bootstrap:            bootstrapRecords,
		Crashed:              n.dirs != nil && n.dirs.Crashed(), // preflight opens no data directories
		Stored:               n.stored,
		SharedShutdownMs:     clusterStopDelay.Milliseconds(),
		Probe:                c.probes.Begin,
		Active:               c.becameActive,
		Metrics:              &n.metrics.Controller,
		Log:                  n.logger(logging.Controller),
		MaxReplicationFactor: n.opts.MaxReplicationFactor,
	})

	c.balancer = balancer.New(balancer.Options{
		Controller: c.machine, Quorum: c.quorum, Static: n.cfg, Log: n.logger(logging.Controller), Sched: n.runtime.Scheduler,
	})
	n.controller = c
	return nil
}

// close stops the controller and closes the metadata log. The endpoint stays open until the quorum leadership has been transferred.
func (c *controllerPart) close() error {
	c.machine.Close()
	err := c.quorum.Close()
	if c.removed.Load() {
		err = errors.Join(err, c.quorum.Discard())
	}
	if c.network != nil {
		c.network.Close()
	}
	c.endpoint.close()
	c.probes.Close()
	return err
}

// Lead implements quorum.Role for the state machine, which is created after the quorum.
func (c *controllerPart) Lead(epoch int32) { c.machine.Lead(epoch) }

// Resign implements quorum.Role.
func (c *controllerPart) Resign() { c.machine.Resign() }

// becameActive is called when this node has become the active controller.
func (c *controllerPart) becameActive() {
	c.heartbeatNow() // the local broker may be waiting for a controller to register with
	c.balancer.Activate()
	c.probes.BeginAll(c.Image(), c.cfg.NodeID(), c.machine.BrokerConnectionLost)
}

// restartIfRemoved is called for every image on a quorum member. If this controller has been removed, it restarts as an
// observer. Its log is deleted, but its votes are kept, because it may be added again.
func (c *controllerPart) restartIfRemoved(*metadata.Image) {
	isMember := slices.ContainsFunc(c.quorum.Members(), func(m quorum.Member) bool { return m.RaftID == c.quorum.RaftID() })
	if !isMember && !c.quorum.Rejoining() {
		c.restartAsObserver()
	}
}

// awaitsAllVoters reports whether creating the metadata log requires all voters. If directories are formatted automatically, an
// empty one may be an unmounted volume, and a missing voter may have the cluster's log.
func (n *Node) awaitsAllVoters() bool {
	if voters := n.cfg.String("controller.quorum.first.start.voters"); voters != "auto" {
		return voters == "all"
	}
	return n.opts.AutoFormatted || n.opts.ClusterID != "" || n.identity.New
}

// newNetwork creates the transport to the other controllers.
func (c *controllerPart) newNetwork() *quorum.Network {
	// The callbacks are closures because c.quorum is opened after its transport.
	return quorum.NewNetwork(quorum.NetworkOptions{
		Peer:         c.peerOptions("raft", millis(c.cfg, "controller.quorum.request.timeout.ms")),
		ClusterID:    c.clusterID,
		NodeID:       c.cfg.NodeID(),
		DirectoryID:  c.metadata.ID,
		MaxLevel:     metadata.LatestBrolgaLevel,
		Address:      c.raftAddress,
		Name:         func(raftID uint64) string { return c.quorum.Name(raftID) },
		Dead:         func(raftID uint64) { c.quorum.LeaderDead(raftID) },
		Unreachable:  func(raftID uint64) { c.quorum.Unreachable(raftID) },
		Envelope:     func(raftID uint64) quorum.Envelope { return c.quorum.Envelope(raftID) },
		Rejected:     func() { c.quorum.RequestSurvey() },
		Logger:       c.logger(logging.Quorum),
		RetryBackoff: quorumOptions(c.cfg).RetryBackoff,
	})
}

// raftAddress returns the address of a controller in the quorum. The configuration overrides
// the log, so that a controller that has moved can be found.
func (c *controllerPart) raftAddress(raftID uint64) (string, bool) {
	for _, v := range c.cfg.Voters() {
		if quorum.InitialRaftID(v.ID) == raftID {
			return hostPort(v.Host, v.Port), true
		}
	}
	for _, m := range c.quorum.Members() {
		if m.RaftID == raftID && len(m.Endpoints) > 0 {
			return m.Endpoints[0].Address(), true
		}
	}
	return "", false
}
