package directories

import (
	"errors"
	"log/slog"
	"slices"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/logdir"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// strays handles, once, the logs whose partitions changed while no process of this broker ran.
// It is a publisher's step before the replicas see the first image. That image contains this
// process's registration, so it is newer than anything an earlier process knew.
type strays struct {
	log       *slog.Logger
	dirs      *logdir.Dirs
	broker    int32
	recovered func() bool
	done      bool
}

// NewStrays returns the handler for logs in dirs whose partitions are no longer assigned to the broker. recovered
// reports whether the quorum has ever been recovered: its metadata may then lack a reassignment, so no log is deleted.
func NewStrays(log *slog.Logger, dirs *logdir.Dirs, broker int32, recovered func() bool) *strays {
	return &strays{log: log, dirs: dirs, broker: broker, recovered: recovered}
}

func (s *strays) Step(image *metadata.Image, _ *metadata.Delta) {
	if s.done {
		return
	}
	s.done = true
	for _, tp := range s.dirs.All() {
		s.handleStray(image, tp)
	}
}

// handleStray deletes a log if a committed record says that its partition, with this topic id, has
// moved to other brokers. If the partition is unknown, the log is only renamed, as in Kafka
// (LogManager.isStrayKraftReplica), because its absence proves nothing.
func (s *strays) handleStray(image *metadata.Image, tp commitlog.TopicPartition) {
	if place, _ := s.dirs.Describe(tp); errors.Is(place.Err, logdir.ErrDuplicate) {
		s.handleDuplicate(image, tp)
		return
	}
	id, err := s.dirs.TopicID(tp)
	if err != nil {
		if !errors.Is(err, logdir.ErrOffline) {
			s.log.Warn("It is not known which topic a log is of", "topic", tp.Topic, "partition", tp.Partition, "err", err)
		}
		return
	}
	t := image.TopicByID(wire.UUID(id))
	if id == (logdir.UUID{}) {
		t = image.TopicByName(tp.Topic) // Create checks whether it belongs to that topic
	}
	known := t != nil && t.Name == tp.Topic && tp.Partition < int32(t.PartitionCount())
	if known && s.isHere(t, tp.Partition) {
		return
	}
	if known && id != (logdir.UUID{}) && !s.recovered() {
		s.log.Info("Removing the log of a partition that has moved to other brokers", "topic", tp.Topic, "partition", tp.Partition)
		err = s.dirs.Delete(tp, id)
	} else {
		s.log.Warn("Setting aside the log of a partition that the metadata does not know", "topic", tp.Topic, "partition", tp.Partition)
		err = s.dirs.SetAside(tp)
	}
	if err != nil && !errors.Is(err, logdir.ErrOffline) {
		s.log.Error("A log that is not this broker's stays where it is", "topic", tp.Topic, "partition", tp.Partition, "err", err)
	}
}

// handleDuplicate leaves a partition that is in two directories to its replica, or renames both
// if this broker has none.
func (s *strays) handleDuplicate(image *metadata.Image, tp commitlog.TopicPartition) {
	if t := image.TopicByName(tp.Topic); t != nil && s.isHere(t, tp.Partition) {
		return
	}
	if err := s.dirs.SetAside(tp); err != nil {
		s.log.Error("A log that is not this broker's stays where it is", "topic", tp.Topic, "partition", tp.Partition, "err", err)
	}
}

// isHere reports whether this broker has a replica of a partition.
func (s *strays) isHere(t *metadata.Topic, number int32) bool {
	return number < int32(t.PartitionCount()) && slices.Contains(t.Partition(number).Replicas, s.broker)
}
