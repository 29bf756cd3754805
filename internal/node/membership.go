package node

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/bootstrap"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/quorum"
)

// ErrRestart ends a node that has to start again with another role in the quorum, or without
// its copy of the metadata log.
var ErrRestart = errors.New("the node starts again")

// openMetadata opens the source of committed metadata: this node's part in the quorum if it
// has one, else a copy that it fetches.
func (n *Node) openMetadata() error {
	switch {
	case !n.isController():
		return n.openObserver()
	case n.cfg.Alone():
		return n.openController(0, nil)
	case len(n.cfg.Voters()) > 0:
		return n.openController(quorum.InitialRaftID(n.cfg.NodeID()), bootstrap.ConfiguredVoters(n.cfg))
	}
	// The remains of a log whose deletion was interrupted must not determine voters.
	if err := quorum.FinishDiscard(n.o.FS, n.metadata.LogPath()); err != nil {
		return err
	}
	voters, err := bootstrap.FormattedVoters(n.o.FS, n.metadata.Path)
	if err != nil {
		return err
	}
	for _, v := range voters {
		if v.NodeID == n.cfg.NodeID() && v.DirectoryID == n.metadata.ID {
			return n.openController(v.RaftID, voters)
		}
	}
	return n.openJoined()
}

func isMember(all []quorum.Member, raftID uint64) bool {
	return slices.ContainsFunc(all, func(m quorum.Member) bool { return m.RaftID == raftID })
}

// leaveQuorum is called with every image on a controller of a dynamic quorum. When the
// controller was removed, it restarts as an observer. Its log is deleted, but its votes are
// kept, because it may be added again.
func (n *Node) leaveQuorum(*metadata.Image) {
	if !isMember(n.quorum.Members(), n.quorum.RaftID()) {
		n.leave()
	}
}

// leave is called when this controller knows that it was removed.
func (n *Node) leave() {
	if n.removed.Swap(true) {
		return
	}
	n.log.Info("The quorum has removed this controller")
	n.fail(fmt.Errorf("%w as an observer of the quorum", ErrRestart))
}

// discardIfRemoved deletes the closed log of a controller that was removed.
func (n *Node) discardIfRemoved() error {
	if !n.removed.Load() {
		return nil
	}
	return n.quorum.Discard()
}

// openJoined opens the quorum for a controller that is not an initial voter. It observes until
// it becomes a member (KIP-853).
func (n *Node) openJoined() error {
	if err := n.openObserver(); err != nil {
		return err
	}
	me := quorum.JoinedRaftID(n.metadata.ID)
	known := n.metadataLog.Members()
	if !n.metadataLog.MemberSince(n.metadataLog.HighWatermark()) {
		n.log.Info("This controller is not in the quorum: it observes until it is added (kafka-metadata-quorum add-controller)",
			"directoryId", n.metadata.ID.String())
		return nil
	}
	if err := n.metadataLog.Close(); err != nil {
		return err
	}
	n.source, n.metadataLog = nil, nil
	return n.openController(me, known)
}

// joinQuorum is called with every image on an observing controller. When it has become a
// member, it restarts as one. It starts from a snapshot of the image, which tells it the
// members at that point. The log may be ahead of the image, and the image older than the
// membership.
func (n *Node) joinQuorum(image *metadata.Image) {
	if !n.metadataLog.MemberSince(image.EndOffset()) || n.joined.Swap(true) {
		return
	}
	if err := n.snapshots.writeNow(image); err != nil {
		n.fail(err)
		return
	}
	n.log.Info("The quorum has taken this controller in", "directoryId", n.metadata.ID.String())
	n.fail(fmt.Errorf("%w as a member of the quorum", ErrRestart))
}

// quorumFailed logs what an operator can do after this node's part in the quorum has ended.
func (n *Node) quorumFailed(err error) {
	switch {
	case errors.Is(err, quorum.ErrRejoinNeeded):
		err = fmt.Errorf("%w: %w", ErrRestart, err)
	case errors.Is(err, quorum.ErrHistoriesDiverged):
		err = fmt.Errorf("This node and the other controllers of controller.quorum.voters have changed the metadata of cluster %s "+
			"without each other, and what is only here would be lost if it joined them: "+
			"to keep what the others have, start this node with empty directories (log.dirs %s); "+
			"to keep what this node has, stop the others and start this one first, then them with empty directories (%w)",
			n.clusterID, strings.Join(n.cfg.LogDirs(), ","), err)
	}
	n.fail(err)
}
