package topicrestore

import (
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// maxShareRanges limits the memory for the stored ranges of a topic's share partitions to about that of its committed offsets.
const maxShareRanges = 6_000_000

// shareReplay derives the state of one topic's share partitions from the share state topic, by the rules of the share coordinator.
type shareReplay struct {
	topicID   wire.UUID
	offsetSet // the start offsets
	// ranges has those of each partition's last snapshot and later updates. It lacks the partitions for which there was no room.
	ranges map[offsetKey][]share.StoredRange
	room   int // for more ranges
}

func newShareReplay(topicID wire.UUID, bytes *int, maxRanges int) *shareReplay {
	return &shareReplay{
		topicID: topicID, offsetSet: offsetSet{values: map[offsetKey]offsetValue{}, bytes: bytes},
		ranges: map[offsetKey][]share.StoredRange{}, room: maxRanges,
	}
}

// apply applies the next record of a partition of the share state topic.
func (r *shareReplay) apply(_ int64, rawKey, rawValue []byte) error {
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
		r.dropRanges(key)
		return nil
	}

	decoded, _, err = wire.DecodeShareRecordValue(decoded.RecordType(), rawValue)
	switch value := decoded.(type) {
	case *wire.ShareSnapshotValue:
		r.put(key, offsetValue{offset: value.StartOffset})
		r.dropRanges(key)
		r.ranges[key] = nil
		for _, b := range value.StateBatches {
			r.addRange(key, share.StoredRange(b))
		}
	case *wire.ShareUpdateValue:
		if old, ok := r.values[key]; ok { // otherwise its snapshot has been pruned, and a newer one follows
			r.put(key, offsetValue{offset: max(old.offset, value.StartOffset)})
		}
		for _, b := range value.StateBatches {
			r.addRange(key, share.StoredRange(b))
		}
	}
	if *r.bytes > maxOffsetBytes {
		return errTooManyOffsets
	}
	return err
}

// addRange adds a range to a partition that has all its earlier ones. Without room, the partition loses them all.
func (r *shareReplay) addRange(key offsetKey, added share.StoredRange) {
	if earlier, kept := r.ranges[key]; kept {
		r.ranges[key] = append(earlier, added)
		r.room--
	}
	if r.room < 0 {
		r.dropRanges(key)
	}
}

func (r *shareReplay) dropRanges(key offsetKey) {
	r.room += len(r.ranges[key])
	delete(r.ranges, key)
}

// storeProgress sets a share group's start offsets, and then marks the jobs that it had finished beyond them. If the group has a position
// in the new topic, the lower one wins, because members that joined too early have started at the end.
func (j *job) storeProgress(coordinator int32, topicID wire.UUID, commit *groupCommit) (err error) {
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
	if commit.skipped, err = j.o.StoreStarts(coordinator, req); err != nil {
		return err
	}

	for _, start := range req.Offsets {
		ranges, kept := j.shares.ranges[offsetKey{commit.group, start.Partition}]
		commit.repeats = commit.repeats || !kept
		if err := j.o.StoreCompleted(share.Progress{
			Group: commit.group, Topic: topicID, Partition: start.Partition, End: start.End, Start: start.Offset, Ranges: ranges,
		}); err != nil {
			return err
		}
	}
	return nil
}
