package topicrestore

import (
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// shareReplay derives the start offsets of one topic's share partitions from the share state topic, by the rules of the share
// coordinator. It leaves out what was completed beyond a start offset, so those records are delivered again.
type shareReplay struct {
	topicID wire.UUID
	offsetSet
}

// apply applies the next record of a partition of the share state topic.
func (r shareReplay) apply(_ int64, rawKey, rawValue []byte) error {
	decoded, err := wire.DecodeShareRecordKey(rawKey)
	if err != nil {
		return ignoreUnknownType(err)
	}

	var stored wire.ShareSnapshotKey
	switch k := decoded.(type) {
	case *wire.ShareSnapshotKey:
		stored = *k
	case *wire.ShareUpdateKey:
		stored = wire.ShareSnapshotKey(*k)
	}
	key := offsetKey{stored.GroupId, stored.Partition}
	if stored.TopicId != r.topicID {
		return nil
	}
	if rawValue == nil {
		r.remove(key)
		return nil
	}

	decoded, _, err = wire.DecodeShareRecordValue(decoded.RecordType(), rawValue)
	switch value := decoded.(type) {
	case *wire.ShareSnapshotValue:
		r.put(key, offsetValue{offset: value.StartOffset})
	case *wire.ShareUpdateValue:
		if old, ok := r.values[key]; ok { // otherwise its snapshot has been pruned, and a newer one follows
			r.put(key, offsetValue{offset: max(old.offset, value.StartOffset)})
		}
	}
	if *r.bytes > maxOffsetBytes {
		return errTooManyOffsets
	}
	return err
}

// storeStarts has a share group's coordinator set the start offsets. If the group has a position in the new topic, the lower one wins,
// because members that joined too early have started at the end.
func (j *job) storeStarts(coordinator int32, commit *groupCommit) (err error) {
	req := group.MirroredOffsets{Group: commit.group, Share: true, Rewind: true}
	for _, p := range commit.partitions {
		if int(p.PartitionIndex) < len(j.logs) {
			// In an incomplete backup, the state can be newer than the records.
			end := j.logs[p.PartitionIndex].EndOffset
			req.Offsets = append(req.Offsets, group.MirroredOffset{
				Topic: j.result.Topic, Partition: p.PartitionIndex, Offset: min(p.CommittedOffset, end), End: end,
			})
		}
	}
	commit.skipped, err = j.o.StoreStarts(coordinator, req)
	return err
}
