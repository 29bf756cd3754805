package node

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/directories"
	"github.com/brolga-io/brolga/internal/quorum"
)

// Restarts reports whether a node that has failed with this error should be closed and started
// again in the same process.
func Restarts(err error) bool {
	return errors.Is(err, ErrRestart) || errors.Is(err, quorum.ErrDiverged)
}

// logDamaged handles damage that the disk has done to a log's synced data. If other brokers
// have the partition, the node restarts without the damaged log. The restart is needed because
// only a broker that registers again, and does not claim to have every record, is removed from
// the in-sync sets before it copies the partition. It waits until no partition depends on this
// broker alone.
func (n *Node) logDamaged(tp commitlog.TopicPartition, err error) (handled bool) {
	if !directories.OthersHave(n.publisher.Image(), n.cfg.NodeID(), tp) {
		n.log.Error("A log is damaged, and no other broker is in sync that it could be copied from", "topic", tp.Topic,
			"partition", tp.Partition, "err", err)
		return false
	}
	n.log.Error("A log is damaged: it is set aside and copied anew", "topic", tp.Topic, "partition", tp.Partition, "err", err)
	n.metrics.Replica.SalvagedLogs.Inc()
	if err := n.dirs.MarkIncomplete(); err != nil {
		return true // the whole directory has failed
	}
	if err := n.dirs.SetAside(tp); err != nil {
		n.log.Error("A damaged log stays where it is", "topic", tp.Topic, "partition", tp.Partition, "err", err)
		return true
	}
	n.fail(fmt.Errorf("%w without the damaged log of %v", ErrRestart, tp))
	return true
}
