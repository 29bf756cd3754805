package assignment

import (
	"errors"
	"log/slog"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// strays handles the logs of partitions that were reassigned or deleted while the broker was down. It is a metadata
// publisher step that runs once, before the replicas apply the first image. That image contains this process's
// registration, so it is newer than any metadata that an earlier process saw.
type strays struct {
	log       *slog.Logger
	dirs      *logdir.Dirs
	broker    int32
	recovered func() bool
	done      bool
	unknown   []commitlog.TopicPartition // the logs to mark as stray
	moved     []logdir.Deletion          // the logs to delete
}

// NewStrays returns a handler for the logs in dirs whose partitions are no longer assigned to the broker. recovered
// reports whether the quorum has ever undergone disaster recovery. If so, its metadata may be missing a reassignment,
// and no log is deleted.
func NewStrays(log *slog.Logger, dirs *logdir.Dirs, broker int32, recovered func() bool) *strays {
	return &strays{log: log, dirs: dirs, broker: broker, recovered: recovered}
}

// Step marks or deletes the stray logs when it is first called, and does nothing afterwards.
func (s *strays) Step(image *metadata.Image, _ *metadata.Delta) {
	if s.done {
		return
	}
	s.done = true

	for _, tp := range s.dirs.All() {
		s.handleStray(image, tp)
	}
	s.logByTopic()

	if err := s.dirs.MarkStray(s.unknown...); err != nil && !errors.Is(err, logdir.ErrOffline) {
		s.log.Error("Failed to mark logs as stray", "err", err)
	}
	if err := s.dirs.DeleteAll(s.moved); err != nil && !errors.Is(err, logdir.ErrOffline) {
		s.log.Error("Failed to delete the logs of reassigned partitions", "err", err)
	}
	s.unknown, s.moved = nil, nil
}

// logByTopic logs one message for each topic with logs to mark as stray or to delete.
func (s *strays) logByTopic() {
	unknown, moved := map[string]int{}, map[string]int{}
	for _, tp := range s.unknown {
		unknown[tp.Topic]++
	}
	for _, x := range s.moved {
		moved[x.Topic]++
	}

	for _, topic := range slices.Sorted(maps.Keys(unknown)) {
		s.log.Warn("Marking logs as stray: the metadata does not assign their partitions to this broker", "topic", topic,
			"partitions", unknown[topic])
	}
	for _, topic := range slices.Sorted(maps.Keys(moved)) {
		s.log.Info("Deleting the logs of partitions that were reassigned to other brokers", "topic", topic, "partitions", moved[topic])
	}
}

// handleStray selects a log for deletion if the committed metadata assigns its partition, with the same topic ID, to other
// brokers, unless the quorum has undergone disaster recovery. If the partition is unknown, the log is only renamed, as in Kafka
// (LogManager.isStrayKraftReplica), because its absence from the metadata proves nothing.
func (s *strays) handleStray(image *metadata.Image, tp commitlog.TopicPartition) {
	if info, _ := s.dirs.Describe(tp); errors.Is(info.Err, logdir.ErrDuplicate) {
		s.handleDuplicate(image, tp)
		return
	}

	id, err := s.dirs.TopicID(tp)
	if err != nil {
		if !errors.Is(err, logdir.ErrOffline) {
			s.log.Warn("Failed to read the topic ID of a log", "topic", tp.Topic, "partition", tp.Partition, "err", err)
		}
		return
	}

	// A damaged topic ID counts as a missing one. The topic is then found by name, which is never enough to delete the log.
	topic := image.TopicByID(wire.UUID(id))
	if named := image.TopicByName(tp.Topic); topic == nil && named != nil && logdir.IsDamagedID(id, logdir.UUID(named.ID)) {
		id = logdir.UUID{}
	}
	if id == (logdir.UUID{}) {
		topic = image.TopicByName(tp.Topic) // Create verifies that the log belongs to this topic
	}

	known := topic != nil && topic.Name == tp.Topic && tp.Partition < int32(topic.PartitionCount())
	if known && s.isAssigned(topic, tp.Partition) {
		return
	}
	if known && id != (logdir.UUID{}) && !s.recovered() {
		s.moved = append(s.moved, logdir.Deletion{TopicPartition: tp, TopicID: id})
	} else {
		s.unknown = append(s.unknown, tp)
	}
}

// handleDuplicate handles a partition that exists in two directories. If it is assigned to this broker, its replica
// resolves the conflict. Otherwise both copies are marked as stray.
func (s *strays) handleDuplicate(image *metadata.Image, tp commitlog.TopicPartition) {
	if t := image.TopicByName(tp.Topic); t != nil && s.isAssigned(t, tp.Partition) {
		return
	}
	if err := s.dirs.MarkStray(tp); err != nil {
		s.log.Error("Failed to remove stray log", "topic", tp.Topic, "partition", tp.Partition, "err", err)
	}
}

// isAssigned reports whether this broker has a replica of a partition.
func (s *strays) isAssigned(t *metadata.Topic, index int32) bool {
	return index < int32(t.PartitionCount()) && slices.Contains(t.Partition(index).Replicas, s.broker)
}
