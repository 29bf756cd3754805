package node

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// metadataLog is this node's source of committed metadata: its quorum replica, or an observer's copy of the log.
type metadataLog interface {
	Start()
	Members() []quorum.Member
	// MemberSince reports whether the log up to endOffset makes this observer a member of the quorum.
	MemberSince(endOffset int64) bool
	// Subscribe delivers committed batches to o, starting at offset from.
	Subscribe(from int64, o quorum.Subscriber) (stop func())
	ReplayStored(o quorum.Subscriber) error
	HighWatermark() int64
	LogBytesSinceSnapshot() int64
	// FetchedBytes increases while this node is catching up with the quorum.
	FetchedBytes() int64
	WriteSnapshot(endOffset int64, epoch int32, write func(add func(value []byte) error) error) error
	Status() quorum.Status
	Mode() quorum.Mode
	// Leader returns the node ID of the active controller, -1 if unknown, and its epoch.
	Leader() (nodeID, epoch int32)
	Close() error
}

// quorumOptions returns the options that controllers and observers have in common.
func (n *Node) quorumOptions(log *slog.Logger) quorum.Options {
	o := quorumOptions(n.cfg)
	o.FS, o.Dir = n.metadataFS(), n.metadata.LogPath()
	o.ClusterID, o.NodeID, o.DirectoryID = n.clusterID, n.cfg.NodeID(), n.metadata.ID
	o.Clock, o.Logger, o.Metrics = n.opts.Clock, log, &n.metrics.Quorum
	return o
}

// openObserver opens this node's copy of the metadata log.
func (n *Node) openObserver() error {
	n.source = quorum.NewNetworkSource(quorum.NetworkSourceOptions{
		Peer:        n.peerOptions("observer", 0),
		ClusterID:   n.clusterID,
		NodeID:      n.cfg.NodeID(),
		DirectoryID: n.metadata.ID,
		Candidates:  n.controllerCandidates,
		AddressOf:   n.controllerAddress,
		Logger:      n.logger(logging.Quorum),
	})

	opts := n.quorumOptions(n.log)
	opts.RaftID = quorum.JoinedRaftID(n.metadata.ID)
	opts.Voters = n.plan.Voters
	opts.Static = true
	opts.Source = n.source
	opts.Failed = n.quorumFailed
	// Only a broker's copy is disposable: the log of a controller may have counted toward a majority.
	opts.Disposable = !n.isController()

	observer, err := quorum.Open(opts)
	if err != nil {
		return err
	}
	n.metadataLog = observer
	return nil
}

// controllerCandidates returns the addresses of possible controllers.
func (n *Node) controllerCandidates() []string {
	var all []string
	for _, v := range n.cfg.Voters() {
		all = append(all, hostPort(v.Host, v.Port))
	}
	for _, b := range n.cfg.BootstrapControllers() {
		all = append(all, hostPort(b.Host, b.Port))
	}
	for _, m := range n.metadataLog.Status().Voters {
		if len(m.Endpoints) > 0 {
			all = append(all, m.Endpoints[0].Address())
		}
	}
	return all
}

// peerOptions returns the options for connections to controllers. For connections to brokers, the caller replaces Dial.
func (n *Node) peerOptions(purpose string, requestTimeout time.Duration) peer.Options {
	return peer.Options{
		ClientID:       fmt.Sprintf("%s%d-%s", wire.NodeClientPrefix, n.cfg.NodeID(), purpose),
		Dial:           n.security.DialController(n.opts.Dial),
		ConnectTimeout: connectTimeout(n.cfg),
		RequestTimeout: requestTimeout,
		Negotiate:      true,
	}
}

// controllerAddress returns the address of the controller with that node ID. It prefers the configuration to the quorum's voters,
// and those to what an observer has learned from its fetches.
func (n *Node) controllerAddress(nodeID int32) (string, bool) {
	for _, v := range n.cfg.Voters() {
		if v.ID == nodeID {
			return hostPort(v.Host, v.Port), true
		}
	}
	for _, m := range n.metadataLog.Status().Voters {
		if m.NodeID == nodeID && len(m.Endpoints) > 0 {
			return m.Endpoints[0].Address(), true
		}
	}
	if n.source != nil {
		return n.source.Endpoint(nodeID)
	}
	return "", false
}
