package replica

import (
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// LeaderProducers returns the producers of a partition that this broker leads. It fails while the partition is not ready for
// clients.
func (s *Set) LeaderProducers(img *metadata.Image, topicID wire.UUID, number int32) ([]commitlog.ProducerState, error) {
	p, err := s.FindByID(img, topicID, number)
	if err != nil {
		return nil, err
	}
	if _, _, _, err := p.Readable(true); err != nil {
		return nil, err
	}
	return p.log.ActiveProducers()
}

// RestoredEnd returns the offset at which the records from the backup end in a partition of a restored cluster. It returns 0
// if there are none, and after `brolga restore finish`. The topic must not have been restored on its own.
func (s *Set) RestoredEnd(img *metadata.Image, topic string, number int32) int64 {
	topicMeta, restore := img.TopicByName(topic), img.Restore()
	if topicMeta == nil || restore.BackupID.IsZero() || !img.RetentionSuspended(topicMeta.ID) {
		return 0
	}

	p, err := s.FindByID(img, topicMeta.ID, number)
	if err != nil || p.log == nil {
		return 0
	}

	// The records from the backup are those of the epochs before the restore's.
	_, end := p.log.EndOffsetForEpoch(restore.LeaderEpoch - 1)
	return max(end, 0)
}
