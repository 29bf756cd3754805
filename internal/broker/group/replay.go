package group

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Record types of __consumer_offsets. Consumer groups use firstConsumerType to lastConsumerType and consumerRegexType,
// share groups use firstShareType to lastShareType, and streams groups firstStreamsType to lastStreamsType.
const (
	legacyOffsetCommitType = 0
	offsetCommitType       = 1
	groupMetadataType      = 2
	firstConsumerType      = 3
	lastConsumerType       = 8
	consumerRegexType      = 16
	firstShareType         = 10
	lastShareType          = 15
	firstStreamsType       = 17
	lastStreamsType        = 23
	// obsoleteStreamsType held partition metadata in pre-releases of Kafka 4.1.
	obsoleteStreamsType = 18
)

// errBadRecord is returned for a record that does not match its type's format.
var errBadRecord = errors.New("malformed record")

// apply applies one record to the state without retaining its slices. If the record deletes a classic group, it returns
// the group's ID.
func (s *state) apply(offset int64, record shard.Record) (deleted string, err error) {
	key, value := record.Key, record.Value
	r := wire.NewReader(key)
	recordType := r.Int16()
	if r.Err() != nil {
		return "", fmt.Errorf("%w: key is only %d bytes long", errBadRecord, len(key))
	}

	switch recordType {
	case legacyOffsetCommitType, offsetCommitType:
		return "", s.applyOffsetCommit(offset, r, value, &record.Txn)
	case groupMetadataType:
		return s.applyGroupMetadata(r, value)
	case consumerRegexType:
		return "", s.applyConsumerGroup(key, value)
	}

	switch {
	case firstConsumerType <= recordType && recordType <= lastConsumerType:
		return "", s.applyConsumerGroup(key, value)
	case firstShareType <= recordType && recordType <= lastShareType:
		return "", s.applyShareGroup(key, value)
	case firstStreamsType <= recordType && recordType <= lastStreamsType && recordType != obsoleteStreamsType:
		return "", s.applyStreamsGroup(key, value)
	}

	// Obsolete records and those of a newer Kafka are ignored.
	return "", nil
}

// applyOffsetCommit applies an OffsetCommit record or its tombstone. The reader is positioned after the key's record type.
func (s *state) applyOffsetCommit(offset int64, r *wire.Reader, value []byte, txn *shard.Txn) error {
	var key wire.OffsetCommitKey
	key.Decode(r, 0)
	if r.Err() != nil {
		return fmt.Errorf("%w: key of an offset commit: %w", errBadRecord, r.Err())
	}
	if value == nil {
		s.removeOffset(offset, &key)
		return nil
	}

	var v wire.OffsetCommitValue
	if err := decodeValue(&v, value); err != nil {
		return fmt.Errorf("offset commit of group %q for %s-%d: %w", key.Group, key.Topic, key.Partition, err)
	}
	committed := committedOffset{
		offset:      v.Offset,
		leaderEpoch: v.LeaderEpoch,
		metadata:    v.Metadata,
		commitMs:    v.CommitTimestamp,
		expireMs:    v.ExpireTimestamp,
		topicID:     v.TopicId,
		stamp:       wire.MirrorStampOf(value),
	}

	if txn.Kind == shard.InTransaction {
		s.addPending(&key, pendingOffset{producerID: txn.ProducerID, recordOffset: offset, committedOffset: committed})
		return nil
	}
	s.setOffset(s.ensure(key.Group), key.Topic, key.Partition, offset, committed)
	return nil
}

// setOffset stores a committed offset. recordOffset is the position of its record in the log.
func (s *state) setOffset(stored *groupState, topic string, partition int32, recordOffset int64, committed committedOffset) {
	stored.exists = true
	stored.dropOlderPending(topic, partition, recordOffset)

	if stored.offsets == nil {
		stored.offsets = offsets{}
	}
	partitions := stored.offsets[topic]
	if partitions == nil {
		partitions = map[int32]*committedOffset{}
		stored.offsets[topic] = partitions
	}

	if _, known := partitions[partition]; !known {
		s.offsets++
	}
	partitions[partition] = &committed
}

// removeOffset applies an offset's tombstone, which also drops the partition's earlier pending offsets.
func (s *state) removeOffset(recordOffset int64, key *wire.OffsetCommitKey) {
	stored := s.groups[key.Group]
	if stored == nil {
		return
	}

	stored.dropOlderPending(key.Topic, key.Partition, recordOffset)
	partitions := stored.offsets[key.Topic]
	if _, known := partitions[key.Partition]; known {
		s.offsets--
		delete(partitions, key.Partition)
	}
	if len(partitions) == 0 {
		delete(stored.offsets, key.Topic)
	}

	s.forgetIfEmpty(key.Group, stored)
}

// applyGroupMetadata applies a classic group's record. For a tombstone, it returns the group's ID.
func (s *state) applyGroupMetadata(r *wire.Reader, value []byte) (deleted string, err error) {
	var key wire.GroupMetadataKey
	key.Decode(r, 0)
	if r.Err() != nil {
		return "", fmt.Errorf("%w: key of group metadata: %w", errBadRecord, r.Err())
	}

	if value == nil {
		if stored := s.groups[key.Group]; stored != nil {
			// The group lives on if it has become another type. Its offsets have their own tombstones.
			stored.exists, stored.meta = stored.consumer != nil, nil
			s.forgetIfEmpty(key.Group, stored)
		}
		return key.Group, nil
	}

	// The decoded members point into the value, which is only valid during the call.
	meta := new(wire.GroupMetadataValue)
	if err := decodeValue(meta, bytes.Clone(value)); err != nil {
		return "", fmt.Errorf("metadata of group %q: %w", key.Group, err)
	}

	stored := s.ensure(key.Group)
	stored.dropStreams()
	stored.exists, stored.meta = true, meta
	return "", nil
}

// ensure returns the entry of a group and creates it if needed.
func (s *state) ensure(id string) *groupState {
	stored := s.groups[id]
	if stored == nil {
		stored = &groupState{}
		s.groups[id] = stored
	}
	return stored
}

// forgetIfEmpty drops the entry of a deleted group that has no offsets left.
func (s *state) forgetIfEmpty(id string, stored *groupState) {
	if !stored.exists && len(stored.offsets) == 0 && len(stored.pending) == 0 {
		delete(s.groups, id)
	}
}

// decodeValue decodes a record's value, which starts with its version.
func decodeValue(record wire.Record, value []byte) error {
	r := wire.NewReader(value)
	version := r.Int16()
	lowest, highest := record.RecordVersions()
	if r.Err() == nil && (version < lowest || version > highest) {
		return fmt.Errorf("%w: unsupported version %d (supported: %d to %d)", errBadRecord, version, lowest, highest)
	}

	record.Decode(r, version)
	if r.Err() != nil {
		return fmt.Errorf("%w: %w", errBadRecord, r.Err())
	}
	return nil
}
