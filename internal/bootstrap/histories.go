package bootstrap

import (
	"fmt"
	"strings"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/peer"
	"github.com/brolga-io/brolga/internal/quorum"
	"github.com/brolga-io/brolga/internal/wire"
)

// CheckRemovedVoters handles a start at which most former voters (left) are no longer configured. It returns an error
// if one of them is still running, because there would be two clusters. Otherwise it logs a warning: what they
// committed after this node had stopped is lost. directoryID is that of this node's metadata directory.
func CheckRemovedVoters(o Options, clusterID string, directoryID wire.UUID, left []quorum.Member) error {
	if len(left) == 0 {
		return nil
	}
	names := make([]string, len(left))
	for i, m := range left {
		names[i] = fmt.Sprint(m.NodeID)
		for _, e := range m.Endpoints {
			if address := e.Address(); o.askQuorumState(address, clusterID, directoryID) != nil {
				return fmt.Errorf("Controller %d of this cluster runs at %s, but controller.quorum.voters does not name it any more: "+
					"stop it before this node goes on without it", m.NodeID, address)
			}
		}
	}
	o.Log.Warn(fmt.Sprintf("The metadata of cluster %s was kept by controllers %s too, and goes on without them: what they committed "+
		"after this node had stopped is missing here. "+
		"If they ran longer than this node, stop it now and start it together with them (controller.quorum.voters)",
		clusterID, strings.Join(names, ", ")))
	return nil
}

// askQuorumState asks the controller at an address for the state of its metadata log; nil if
// there is none of that cluster. Controllers of earlier releases return an empty one.
func (o Options) askQuorumState(address, clusterID string, directoryID wire.UUID) *wire.RaftStanding {
	conn := peer.NewConn(o.Peer, func() (string, bool) { return address, true })
	defer conn.Close()
	standing, err := quorum.AskStanding(conn, clusterID, o.Config.NodeID(), directoryID)
	switch {
	case err != nil:
		return nil
	case standing == nil:
		return &wire.RaftStanding{LeaderId: -1}
	}
	return standing
}

// EndsCluster reports whether a metadata record is one that remains when all brokers of a
// cluster shut down: then nobody leads, so nothing is lost with it.
func EndsCluster(value []byte) bool {
	record, _, err := wire.DecodeMetadataRecord(value)
	if err != nil {
		return false
	}
	switch r := record.(type) {
	case *wire.NoOpRecord, *wire.BrokerRegistrationChangeRecord:
		return true
	case *wire.PartitionChangeRecord:
		return r.Leader == metadata.NoLeader && r.Replicas == nil
	}
	return false
}
