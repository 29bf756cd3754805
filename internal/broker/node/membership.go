package node

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// ErrRestart stops a node that must restart with a different role in the quorum, or without its copy of the metadata
// log.
var ErrRestart = errors.New("the node is restarting")

// openMetadata opens the source of committed metadata: this node's quorum replica if it is a member, and otherwise an
// observer's copy.
func (n *Node) openMetadata() error {
	switch {
	case !n.plan.Observer:
		return n.openController(n.plan)
	case n.isController():
		return n.openJoined()
	}
	return n.openObserver()
}

// closeMetadata closes whatever openMetadata has opened, and then the endpoint.
func (n *Node) closeMetadata() (err error) {
	if n.controller != nil {
		return n.controller.close()
	}
	if n.metadataLog != nil {
		err = n.metadataLog.Close()
	}
	n.endpoint.close()
	return err
}

// restartAsObserver restarts this controller after it was removed from the quorum.
func (n *Node) restartAsObserver() {
	if n.removed.Swap(true) {
		return
	}
	n.log.Info("Controller removed from the quorum")
	n.fail(fmt.Errorf("%w as an observer of the quorum", ErrRestart))
}

// openJoined opens the quorum for a controller that is not an initial voter. The controller runs as an observer until
// it becomes a member (KIP-853).
func (n *Node) openJoined() error {
	if err := n.openObserver(); err != nil {
		return err
	}

	raftID := quorum.JoinedRaftID(n.metadata.ID)
	members := n.metadataLog.Members()
	if !n.metadataLog.MemberSince(n.metadataLog.HighWatermark()) {
		n.log.Info("This controller is not a member of the quorum; it runs as an observer until it is added with "+
			"kafka-metadata-quorum add-controller", "directoryId", n.metadata.ID.String())
		return nil
	}

	// The observer was needed only to read the membership. The same log is now opened as a member's.
	if err := n.metadataLog.Close(); err != nil {
		return err
	}
	n.source, n.metadataLog = nil, nil
	return n.openController(bootstrap.Plan{RaftID: raftID, Voters: members})
}

// restartIfAdded is called with every image on an observing controller. Once the controller has been added to the quorum,
// it writes a snapshot of the image and restarts it as a member; the snapshot provides the membership at that
// offset. Membership is checked at the image's offset, because the log may be ahead of the image.
func (n *Node) restartIfAdded(image *metadata.Image) {
	if !n.metadataLog.MemberSince(image.EndOffset()) || n.joined.Swap(true) {
		return
	}

	if err := n.snapshots.writeNow(image); err != nil {
		n.fail(err)
		return
	}
	n.log.Info("Controller added to the quorum", "directoryId", n.metadata.ID.String())
	n.fail(fmt.Errorf("%w as a member of the quorum", ErrRestart))
}

// quorumFailed stops the node after a fatal quorum error, and adds advice for the operator.
func (n *Node) quorumFailed(err error) {
	if errors.Is(err, quorum.ErrNotMember) {
		n.restartAsObserver() // its ErrRestart reaches Failed before the error below
	}
	n.fail(bootstrap.Explain(n.bootstrapOptions(), err))
}
