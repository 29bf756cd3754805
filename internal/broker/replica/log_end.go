package replica

import "github.com/brolga-io/brolga/internal/model/wire"

// LogEnd returns the leader epoch of the last record in the local replica (-1 if it is unknown) and its log end
// offset (-1 if there is no usable log).
func (s *Set) LogEnd(topicID wire.UUID, number int32) (lastEpoch int32, end int64) {
	var p *Partition
	if t := s.TopicByID(topicID); t != nil {
		p = t.Partition(number)
	}
	if p == nil || p.log == nil || p.log.Load() != nil {
		return -1, unknownOffset
	}
	return p.log.LastEpoch(), p.log.EndOffset()
}
