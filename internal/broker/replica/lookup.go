package replica

import (
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// TopicByName returns a topic with partitions on this broker, or nil. It does not copy the
// name.
func (s *Set) TopicByName(name []byte) *Topic {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.byName[string(name)]
}

// TopicByID returns a topic with partitions on this broker, or nil.
func (s *Set) TopicByID(id wire.UUID) *Topic {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.byID[id]
}

// Find returns this broker's replica of a partition. It returns ErrUnknownPartition if the partition does not exist in
// img, and ErrNotLeader if it has no replica on this broker.
func (s *Set) Find(img *metadata.Image, topic string, number int32) (*Partition, error) {
	s.mu.RLock()
	t := s.byName[topic]
	s.mu.RUnlock()
	if t != nil {
		if p := t.Partition(number); p != nil {
			return p, nil
		}
	}
	return nil, missingPartitionError(img.TopicByName(topic), number)
}

// FindByID is like Find, but takes a topic ID. It returns ErrUnknownTopicID if the ID is unknown.
func (s *Set) FindByID(img *metadata.Image, id wire.UUID, number int32) (*Partition, error) {
	if t := s.TopicByID(id); t != nil {
		if p := t.Partition(number); p != nil {
			return p, nil
		}
	}
	t := img.TopicByID(id)
	if t == nil {
		return nil, ErrUnknownTopicID
	}
	return nil, missingPartitionError(t, number)
}

// partitionOf returns this broker's replica of a partition, or nil.
func (s *Set) partitionOf(tp commitlog.TopicPartition) *Partition {
	if t := s.TopicByName([]byte(tp.Topic)); t != nil {
		return t.Partition(tp.Partition)
	}
	return nil
}

// missingPartitionError returns the error for a partition that is not on this broker.
func missingPartitionError(t *metadata.Topic, number int32) error {
	if t == nil || t.Partition(number) == nil {
		return ErrUnknownPartition
	}
	return ErrNotLeader
}
