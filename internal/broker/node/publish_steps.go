package node

import (
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/logdir/assignment"
)

// connectPublisher defines the steps that apply each metadata image, in the order in which they run.
func (n *Node) connectPublisher() {
	p, b := n.publisher, n.broker
	add := func(steps ...func(*metadata.Image, *metadata.Delta)) { p.steps = append(p.steps, steps...) }

	add(n.reconfigure, n.disconnectDeletedUsers)
	if b != nil {
		p.ready = b.registrar.Registered
		strays := assignment.NewStrays(n.log, n.dirs, n.cfg.NodeID(), func() bool { return n.metadataLog.Mode().Recoveries > 0 })
		add(
			strays.Step,
			b.replicas.Apply,
			b.notifyCoordinators, // needs the replicas' new roles
			n.countElections,
			n.logReplicaChanges,
			n.snapshots.step,
			n.confirmShutdowns,
			b.assigner.Step,
			b.logEnds.Step, // needs logs that no longer change
			n.logIneffectiveConfigs,
			b.diskUsage.Step,
			b.orphans.Apply,
			b.discardProducerIDs,
			b.reconfigureShares,
			b.indexTables,
		)
	} else {
		// A node that is only a controller also publishes the batches that it replays, whose elections would raise their alert again.
		startedMs := time.Now().UnixMilli()
		countNewElections := func(image *metadata.Image, d *metadata.Delta) {
			if p.appendedSince(startedMs) {
				n.countElections(image, d)
			}
		}
		add(countNewElections, n.logReplicaChanges, n.snapshots.step)
	}

	add(n.quotas.Apply, bootstrap.RestoreStep(n.bootstrapOptions(), n.identity, n.fail))
	if n.stored != nil {
		add(n.chargeMetadata)
	}
	if b != nil {
		add(b.remote.Apply, b.mirrors.Apply)
		if b.backups != nil {
			add(b.backups.Apply)
		}
	}
	if n.controller != nil {
		add(n.controller.balancer.Step)
	}

	switch {
	case !n.isController() || n.cfg.IsStandalone(): // its role in the quorum cannot change
	case n.controller == nil: // an observer
		p.seen = n.restartIfAdded
	default:
		p.seen = n.controller.restartIfRemoved
	}
}

// logReplicaChanges is a publisher step; see replica.LogChanges.
func (n *Node) logReplicaChanges(image *metadata.Image, d *metadata.Delta) {
	if len(d.ChangedTopics) > 0 {
		replica.LogChanges(n.logger(logging.Replica), image, d, n.cfg.NodeID(), n.ActiveController() == n.cfg.NodeID())
	}
}

// confirmShutdowns is a publisher step. A broker may shut down once all others have confirmed that they know the new
// leaders. This step sends the confirmation immediately instead of with the next regular heartbeat.
func (n *Node) confirmShutdowns(image *metadata.Image, _ *metadata.Delta) {
	if membership.OthersShuttingDown(image, n.cfg.NodeID()) {
		n.heartbeatNow()
	}
}
