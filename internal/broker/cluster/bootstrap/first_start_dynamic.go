package bootstrap

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// Containers that have only controller.quorum.bootstrap.servers are formatted without initial voters, and agree on them here.
//
// The controller with the lowest node ID makes all listed controllers the initial voters, once each has responded that it is empty
// and has the same list. It stores them before reporting them, as `kafka-storage format --initial-controllers` would. The others
// copy them from any controller that has them. By default, the quorum holds its first election only when all have done so, and a
// node that restarts before then therefore still becomes a voter.

// undecidedName is an empty file in a metadata directory whose initial voters have yet to be agreed on. It tells that directory from
// one that an operator has formatted with --no-initial-controllers, which must never form a quorum.
const undecidedName = "initial-voters-undecided"

// MarkVotersUndecided lets a controller take part in forming a dynamic quorum. It must precede the formatting, so that a crash
// cannot leave a formatted directory without the mark.
func MarkVotersUndecided(fsys vfs.FS, metadataDir string) error {
	if err := fsys.MkdirAll(metadataDir, 0o750); err != nil {
		return err
	}
	return vfs.WriteFileAtomic(fsys, filepath.Join(metadataDir, undecidedName), nil)
}

// StoreAgreedVoters replaces the mark of MarkVotersUndecided with the plan's voters. It must precede the start of the quorum.
func (p Plan) StoreAgreedVoters(fsys vfs.FS, metadataDir string) error {
	if !p.undecided {
		return nil
	}

	if !p.Observer && !p.Static {
		var voters []wire.VotersRecordVoter
		for _, m := range p.Voters {
			voter := wire.VotersRecordVoter{VoterId: m.NodeID, VoterDirectoryId: m.DirectoryID}
			voter.KRaftVersionFeature.MaxSupportedVersion = 1
			for _, e := range m.Endpoints {
				voter.Endpoints = append(voter.Endpoints, wire.VotersRecordEndpoint{Name: e.Name, Host: e.Host, Port: e.Port})
			}
			voters = append(voters, voter)
		}
		if err := logdir.WriteInitialVoters(fsys, metadataDir, voters); err != nil {
			return err
		}
	}
	return fsys.Remove(filepath.Join(metadataDir, undecidedName))
}

// agreeOnVoters waits until the initial voters are known, or until it finds an existing quorum, for which it returns none.
func (o Options) agreeOnVoters(ctx context.Context, id Identity, dir MetadataDir) (voters []quorum.Member, err error) {
	self := quorum.Member{RaftID: quorum.InitialRaftID(o.Config.NodeID()), NodeID: o.Config.NodeID(), DirectoryID: dir.ID}
	own := quorum.PeerState{
		LeaderID: -1, NodeID: self.NodeID, ClusterID: id.ClusterID, Members: []quorum.Member{self}, RestorePlan: id.RestorePlan,
		BootstrapServers: strings.Join(slices.Compact(slices.Sorted(slices.Values(o.configuredControllers()))), ","),
	}
	o.restorePlan = id.RestorePlan

	err = o.awaitAgreement(ctx, &preClusterHandler{authenticate: o.Authenticate, state: own}, func(results []controller) (bool, string) {
		for _, c := range byAuthority(results) {
			awaitsFirstElection := c.Mode.Dynamic && c.Term == 0 && c.ClusterID == id.ClusterID
			switch m := c.Member(self.NodeID); {
			case c.knowsQuorum():
				return true, ""
			case awaitsFirstElection && m != nil:
				m.DirectoryID = dir.ID // the disk may have been replaced since this node responded
				voters = c.Members
				return true, ""
			}
		}

		listed, waitsFor := o.emptyControllers(results, own)
		if waitsFor != "" || listed[0].DirectoryID != dir.ID {
			return false, waitsFor
		}
		o.Log.Info("Starting a new cluster: all controllers in controller.quorum.bootstrap.servers are reachable and none has existing data")
		voters = listed
		return true, ""
	})
	return voters, err
}

// emptyControllers returns the listed controllers by node ID if they can form a quorum, or else a description of what prevents it.
// results are in the order of controller.quorum.bootstrap.servers, and own is what this node responds.
func (o Options) emptyControllers(results []controller, own quorum.PeerState) (listed []quorum.Member, waitsFor string) {
	for i, address := range o.Config.BootstrapControllers() {
		c := results[i]
		isOwnListener := func(l config.Listener) bool { return l.Host == address.Host && l.Port == address.Port }
		switch {
		case c.err != nil && slices.ContainsFunc(o.Config.AdvertisedControllerListeners(), isOwnListener):
			c.PeerState = own // a single node need not be able to connect to itself
		case c.err != nil:
			return nil, fmt.Sprintf("the controller at %s is not responding, and the first start of a cluster requires all of those in "+
				"controller.quorum.bootstrap.servers. If that is this node, advertise the address for its controller listener", c.address)
		case c.BootstrapServers == "" || len(c.Members) != 1:
			return nil, fmt.Sprintf("the controller at %s is not waiting to form a new quorum, and knows no leader. Start the other voters, "+
				"or mount this node's disk", c.address)
		case c.BootstrapServers != own.BootstrapServers:
			return nil, fmt.Sprintf("controller.quorum.bootstrap.servers lists %s on this node but %s on controller %d; it must be the same "+
				"on all controllers", own.BootstrapServers, c.BootstrapServers, c.NodeID)
		case c.ClusterID != own.ClusterID:
			return nil, fmt.Sprintf("controller %d has the cluster ID %s. Start all controllers with empty directories and the same "+
				"CLUSTER_ID", c.NodeID, c.ClusterID)
		case c.RestorePlan != own.RestorePlan:
			return nil, o.describeOtherPlan(c)
		}

		member := c.Members[0]
		member.Endpoints = []quorum.Endpoint{{Name: o.Config.ControllerListenerNames()[0], Host: address.Host, Port: uint16(address.Port)}}
		// One controller may be listed under several addresses.
		switch same := slices.IndexFunc(listed, func(m quorum.Member) bool { return m.NodeID == member.NodeID }); {
		case same < 0:
			listed = append(listed, member)
		case listed[same].DirectoryID != member.DirectoryID:
			return nil, fmt.Sprintf("two controllers have node.id=%d; give each its own, and empty directories", member.NodeID)
		}
	}

	slices.SortFunc(listed, func(a, b quorum.Member) int { return cmp.Compare(a.NodeID, b.NodeID) })
	return listed, ""
}
