package node

import (
	"errors"
	"time"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// moveLimits returns the number of concurrent moves between data directories (0 means one per directory) and the quota
// window of their throttle.
func moveLimits(cfg *config.Static) (threads int, window time.Duration) {
	if key := "num.replica.alter.log.dirs.threads"; cfg.IsSet(key) {
		threads = max(cfg.Int(key), 1)
	}
	return threads, quotaWindow(cfg, "alter.log.dirs.replication.quota.window")
}

// moveReplica starts moving a replica to another data directory. It returns AlterReplicaLogDirs error codes.
func (b *brokerPart) moveReplica(topic string, partition int32, dir string) error {
	tp := commitlog.TopicPartition{Topic: topic, Partition: partition}
	err := b.dirs.MoveTo(tp, dir)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, logdir.ErrUnknownPartition):
		return wire.ReplicaNotAvailable
	case errors.Is(err, logdir.ErrUnknownDirectory):
		return wire.LogDirNotFound
	case errors.Is(err, logdir.ErrCordoned):
		return wire.InvalidReplicaAssignment
	case errors.Is(err, logdir.ErrNameTooLong):
		return wire.InvalidTopicException
	}

	b.log.Warn("Failed to move a replica to another data directory", "topic", topic, "partition", partition, "dir", dir, "err", err)
	return wire.KafkaStorageError
}

// replicaMoved reports a replica's new directory to the controller (KIP-858). The first image checks all assignments.
func (b *brokerPart) replicaMoved(tp commitlog.TopicPartition) {
	if t := b.Image().TopicByName(tp.Topic); t != nil {
		b.assigner.Check(t, tp.Partition)
	}
}
