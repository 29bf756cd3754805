package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Value versions that Kafka 4.4 writes (GroupCoordinatorRecordHelpers).
const (
	// offsetCommitVersion is flexible and carries the topic ID.
	offsetCommitVersion = 4
	// offsetCommitRigidVersion is the latest version that Kafka 3.3 and 3.4 can read.
	offsetCommitRigidVersion = 3
	// offsetCommitExpiryVersion is the only version with an expire timestamp.
	offsetCommitExpiryVersion = 1
	groupMetadataVersion      = 3
)

const (
	// batchOverheadBytes is the size of a record batch without records.
	batchOverheadBytes = 61
	// recordOverheadBytes is an upper bound on the size of a record, excluding its key and value: the length,
	// attributes, both deltas, the key and value lengths, and the header count.
	recordOverheadBytes = 5 + 1 + 10 + 5 + 5 + 5 + 1
)

// recordBytes returns an upper bound for the record's size in a batch.
func recordBytes(r shard.Record) int {
	return recordOverheadBytes + len(r.Key) + len(r.Value)
}

func offsetCommitKey(groupID, topic string, partition int32) []byte {
	key := wire.OffsetCommitKey{Group: groupID, Topic: topic, Partition: partition}
	b := make([]byte, 0, 2+2+len(groupID)+2+len(topic)+4)
	return key.Append(wire.AppendInt16(b, offsetCommitType), 0)
}

// offsetCommitVersion returns the latest version that Kafka can read at the cluster's metadata.version.
func (m *machine) offsetCommitVersion() int16 {
	if m.metadataVersion != nil && !metadata.FlexibleCoordinatorRecords(m.metadataVersion()) {
		return offsetCommitRigidVersion
	}
	return offsetCommitVersion
}

// offsetCommitRecord encodes an offset in the given version, unless it has an expiry time, which only version 1 can store.
func offsetCommitRecord(version int16, groupID, topic string, partition int32, c *committedOffset) shard.Record {
	if c.expireMs != noExpiry {
		version = offsetCommitExpiryVersion
	}

	value := wire.OffsetCommitValue{
		Offset: c.offset, LeaderEpoch: c.leaderEpoch, Metadata: c.metadata,
		CommitTimestamp: c.commitMs, ExpireTimestamp: c.expireMs, TopicId: c.topicID,
	}
	b := make([]byte, 0, 2+8+4+3+len(c.metadata)+8+8+19) // the capacity for the fields of any version
	return shard.Record{
		Key:   offsetCommitKey(groupID, topic, partition),
		Value: value.Append(wire.AppendInt16(b, version), version),
	}
}

func offsetTombstone(groupID, topic string, partition int32) shard.Record {
	return shard.Record{Key: offsetCommitKey(groupID, topic, partition)}
}

func groupMetadataKey(groupID string) []byte {
	key := wire.GroupMetadataKey{Group: groupID}
	b := make([]byte, 0, 2+2+len(groupID))
	return key.Append(wire.AppendInt16(b, groupMetadataType), 0)
}

func groupMetadataRecord(groupID string, v *wire.GroupMetadataValue) shard.Record {
	b := make([]byte, 0, groupMetadataBytes(v))
	return shard.Record{
		Key:   groupMetadataKey(groupID),
		Value: v.Append(wire.AppendInt16(b, groupMetadataVersion), groupMetadataVersion),
	}
}

// groupMetadataBytes returns an upper bound for the size of the value.
func groupMetadataBytes(v *wire.GroupMetadataValue) int {
	n := 2 + 2 + len(v.ProtocolType) + 4 + 2 + lengthOf(v.Protocol) + 2 + lengthOf(v.Leader) + 8 + 4
	for i := range v.Members {
		m := &v.Members[i]
		n += memberOverheadBytes + len(m.MemberId) + lengthOf(m.GroupInstanceId) + len(m.ClientId) +
			len(m.ClientHost) + len(m.Subscription) + len(m.Assignment)
	}
	return n
}

// memberOverheadBytes is the fixed size of a member in a group record: four string lengths, two timeouts, and the
// lengths of the subscription and the assignment.
const memberOverheadBytes = 4*2 + 2*4 + 2*4

func lengthOf(s *string) int {
	if s == nil {
		return 0
	}
	return len(*s)
}

func groupTombstone(groupID string) shard.Record {
	return shard.Record{Key: groupMetadataKey(groupID)}
}
