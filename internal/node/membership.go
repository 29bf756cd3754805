package node

import (
	"errors"
	"fmt"
	"slices"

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
	case !n.plan.Observer:
		return n.openController(n.plan)
	case n.isController():
		return n.openJoined()
	}
	return n.openObserver()
}

func isMember(all []quorum.Member, raftID uint64) bool {
	return slices.ContainsFunc(all, func(m quorum.Member) bool { return m.RaftID == raftID })
}

// leaveQuorum is called with every image on a member of the quorum. When the
// controller was removed, it restarts as an observer. Its log is deleted, but its votes are
// kept, because it may be added again.
func (n *Node) leaveQuorum(*metadata.Image) {
	if !isMember(n.quorum.Members(), n.quorum.RaftID()) && !n.quorum.Rejoining() {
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
	return n.openController(bootstrap.Plan{RaftID: me, Voters: known})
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

// quorumFailed ends the node after its part in the quorum has ended, with advice for the operator.
func (n *Node) quorumFailed(err error) {
	if errors.Is(err, quorum.ErrNotMember) {
		n.leave()
	}
	n.fail(bootstrap.Explain(n.bootstrapOptions(), err))
}
