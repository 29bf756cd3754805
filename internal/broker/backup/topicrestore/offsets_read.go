package topicrestore

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// maxOffsetBytes limits the memory for the committed offsets of a topic, which allows for about a million.
	maxOffsetBytes = 192 << 20
	// offsetOverhead is the memory of an offset without its group ID and metadata.
	offsetOverhead = 160
)

var errTooManyOffsets = errors.New("the topic has too many committed offsets")

// groupOffsets are the committed offsets of one group, sorted by partition.
type groupOffsets struct {
	group      string
	share      bool // they are the start offsets of a share group
	partitions []wire.OffsetCommitRequestPartition
}

type offsetKey struct {
	group     string
	partition int32
}

// offsetValue is an offset and the position of its record in the offsets topic.
type offsetValue struct {
	position    int64
	offset      int64
	leaderEpoch int32
	metadata    string
}

// offsetSet holds offsets and accounts for their size.
type offsetSet struct {
	values map[offsetKey]offsetValue
	bytes  *int // shared by the sets of a replay
}

func (s offsetSet) remove(key offsetKey) {
	if old, ok := s.values[key]; ok {
		*s.bytes -= offsetOverhead + len(key.group) + len(old.metadata)
		delete(s.values, key)
	}
}

func (s offsetSet) put(key offsetKey, v offsetValue) {
	s.remove(key)
	*s.bytes += offsetOverhead + len(key.group) + len(v.metadata)
	s.values[key] = v
}

// offsetTxn identifies a transaction in one partition of the offsets topic.
type offsetTxn struct {
	partition  int32
	producerID int64
}

// pendingOffsets are the offsets of an open transaction.
type pendingOffsets struct {
	offsetSet
	epoch int16
}

// offsetReplay derives the committed offsets of one topic from the offsets topic, by the rules of the group coordinator: offsets
// in a transaction take effect when it commits, and of two records for a partition, the later one wins.
type offsetReplay struct {
	topic     *metadata.Topic
	committed offsetSet
	pending   map[offsetTxn]*pendingOffsets
	limit     int // of the bytes in all sets
}

func newOffsetReplay(topic *metadata.Topic, limit int) *offsetReplay {
	return &offsetReplay{
		topic:     topic,
		committed: offsetSet{values: map[offsetKey]offsetValue{}, bytes: new(int)},
		pending:   map[offsetTxn]*pendingOffsets{},
		limit:     limit,
	}
}

// apply applies the next batch of a partition of the offsets topic.
func (r *offsetReplay) apply(partition int32, header *batch.Header, raw []byte) error {
	txn := offsetTxn{partition, header.ProducerID}
	if header.IsControl() {
		marker, _, ok, err := batch.ParseMarker(raw)
		if ok {
			r.end(txn, marker.Commit)
		}
		return err
	}

	return eachRecord(raw, func(position int64, rawKey, rawValue []byte) error {
		key, value, ok, err := r.decode(rawKey, rawValue)
		switch {
		case !ok:
			return err
		case value == nil:
			r.dropPending(key, position)
			r.committed.remove(key)
		case header.IsTransactional():
			if r.pending[txn] == nil {
				r.pending[txn] = &pendingOffsets{
					offsetSet: offsetSet{values: map[offsetKey]offsetValue{}, bytes: r.committed.bytes},
					epoch:     header.ProducerEpoch,
				}
			}
			r.pending[txn].put(key, offsetValue{position, value.Offset, value.LeaderEpoch, value.Metadata})
		default:
			r.commit(key, offsetValue{position, value.Offset, value.LeaderEpoch, value.Metadata})
		}

		if *r.committed.bytes > r.limit {
			return errTooManyOffsets
		}
		return nil
	})
}

// decode decodes a record. ok is false unless it concerns an offset of the topic. value is nil if the record deletes the offset.
func (r *offsetReplay) decode(rawKey, rawValue []byte) (key offsetKey, value *wire.OffsetCommitValue, ok bool, _ error) {
	const legacyOffsetCommit, offsetCommit = 0, 1 // the record types, which have the same formats
	in := wire.NewReader(rawKey)
	if recordType := in.Int16(); recordType != legacyOffsetCommit && recordType != offsetCommit {
		return key, nil, false, nil
	}

	var decoded wire.OffsetCommitKey
	decoded.Decode(in, 0)
	if in.Err() != nil || decoded.Topic != r.topic.Name || r.topic.Partition(decoded.Partition) == nil {
		return key, nil, false, in.Err()
	}

	key = offsetKey{decoded.Group, decoded.Partition}
	if rawValue == nil {
		return key, nil, true, nil
	}

	record, _, err := wire.DecodeGroupRecordValue(offsetCommit, rawValue)
	if err != nil {
		return key, nil, false, err
	}
	if value = record.(*wire.OffsetCommitValue); !value.TopicId.IsZero() && value.TopicId != r.topic.ID {
		value = nil // the offset belongs to another topic of the same name
	}
	return key, value, true, nil
}

// commit makes v the committed offset. A pending offset that precedes it can no longer take effect.
func (r *offsetReplay) commit(key offsetKey, v offsetValue) {
	r.dropPending(key, v.position)
	r.committed.put(key, v)
}

// dropPending drops the pending offsets for key that precede a position.
func (r *offsetReplay) dropPending(key offsetKey, position int64) {
	for _, p := range r.pending {
		if v, ok := p.values[key]; ok && v.position < position {
			p.remove(key)
		}
	}
}

// end commits or aborts the pending offsets of a transaction, if it has any.
func (r *offsetReplay) end(txn offsetTxn, commit bool) {
	pending := r.pending[txn]
	delete(r.pending, txn)
	if pending == nil {
		return
	}
	for key, v := range pending.values {
		pending.remove(key)
		if commit {
			r.commit(key, v)
		}
	}
}

// finish ends the open transactions and returns the offsets, sorted by group. The order in which transactions end does not
// affect the result.
func (r *offsetReplay) finish(prepared preparedCommits) []groupOffsets {
	for txn, p := range r.pending {
		r.end(txn, prepared.commits(txn.producerID, p.epoch, metadata.OffsetsTopic, txn.partition))
	}
	return r.committed.byGroup(false)
}

// byGroup returns the offsets, sorted by group. share marks them as the start offsets of share groups.
func (s offsetSet) byGroup(share bool) (groups []groupOffsets) {
	keys := slices.SortedFunc(maps.Keys(s.values), func(a, b offsetKey) int {
		return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.partition, b.partition))
	})
	for _, key := range keys {
		v := s.values[key]
		if v.offset < 0 {
			continue // some clients commit -1 to reset a group, and a share partition has it until its first fetch
		}

		if len(groups) == 0 || groups[len(groups)-1].group != key.group {
			groups = append(groups, groupOffsets{group: key.group, share: share})
		}
		g := &groups[len(groups)-1]
		g.partitions = append(g.partitions, wire.OffsetCommitRequestPartition{
			PartitionIndex:       key.partition,
			CommittedOffset:      v.offset,
			CommittedLeaderEpoch: v.leaderEpoch,
			CommittedMetadata:    new(v.metadata),
		})
	}
	return groups
}

// readOffsets returns the offsets that groups had committed for the original topic at the checkpoint, and the start offsets of its share
// groups.
func (j *job) readOffsets() ([]groupOffsets, error) {
	replay := newOffsetReplay(j.original, maxOffsetBytes)
	err := j.scanInternal(metadata.OffsetsTopic, replay.apply)
	if err == nil && len(replay.pending) > 0 {
		err = j.loadPrepared()
	}
	if err != nil {
		return nil, err
	}

	j.shares = newShareReplay(j.original.ID, replay.committed.bytes, maxShareRanges)
	err = j.scanInternal(metadata.ShareStateTopic, func(_ int32, _ *batch.Header, raw []byte) error {
		return eachRecord(raw, j.shares.apply)
	})
	return append(replay.finish(j.prepared), j.shares.byGroup(true)...), err
}
