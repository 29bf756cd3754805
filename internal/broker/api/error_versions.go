package api

import "github.com/brolga-io/brolga/internal/model/wire"

// errorDowngrade replaces an error code in the versions of an API that predate the code, because clients treat
// unexpected codes as fatal.
type errorDowngrade struct {
	code     wire.ErrorCode
	since    int16 // the first version that defines code
	fallback wire.ErrorCode
}

// noVersion is the value of since for a code that no version of the API defines.
const noVersion = 1<<15 - 1

// errorDowngrades are the downgrades of one API. Handlers return the code of the newest version,
// and every response passes through forVersion.
type errorDowngrades []errorDowngrade

// forVersion returns the code to send in a response of that version.
func (d errorDowngrades) forVersion(version int16, code wire.ErrorCode) wire.ErrorCode {
	if code == wire.None {
		return code
	}
	for _, rule := range d {
		if rule.code == code && version < rule.since {
			code = rule.fallback // a later rule may replace it again
		}
	}
	return code
}

// downgradesOf returns the downgrades of an API. The versions are those of Kafka's message definitions, and the
// fallbacks those of KafkaApis, ReplicaManager and OffsetMetadataManager.
//
// As in Kafka, INVALID_RECORD, UNSUPPORTED_COMPRESSION_TYPE and GROUP_MAX_SIZE_REACHED are sent to all versions: they
// are non-retriable, which is also how clients treat an unknown code.
func downgradesOf(key int16) errorDowngrades {
	switch key {
	case wire.APIKeyProduce:
		return errorDowngrades{
			{wire.KafkaStorageError, 4, wire.NotLeaderOrFollower},
			{wire.TransactionAbortable, 11, wire.InvalidTxnState},
			{wire.ConcurrentTransactions, 12, wire.NotEnoughReplicas},
			{wire.UnknownTopicId, 13, wire.UnknownTopicOrPartition},
			{wire.ProducerFenced, noVersion, wire.InvalidProducerEpoch},
		}
	case wire.APIKeyFetch:
		return errorDowngrades{
			{wire.KafkaStorageError, 6, wire.NotLeaderOrFollower},
			{wire.FencedLeaderEpoch, 9, wire.NotLeaderOrFollower},
			{wire.UnknownLeaderEpoch, 9, wire.NotLeaderOrFollower},
			{wire.UnknownTopicId, 13, wire.UnknownTopicOrPartition},
			{wire.InconsistentTopicId, 13, wire.UnknownTopicOrPartition},
			{wire.OffsetMovedToTieredStorage, 14, wire.OffsetOutOfRange},
		}
	case wire.APIKeyListOffsets:
		return errorDowngrades{
			{wire.KafkaStorageError, 3, wire.NotLeaderOrFollower},
			{wire.FencedLeaderEpoch, 4, wire.NotLeaderOrFollower},
			{wire.UnknownLeaderEpoch, 4, wire.NotLeaderOrFollower},
			{wire.OffsetNotAvailable, 5, wire.LeaderNotAvailable},
		}
	case wire.APIKeyMetadata:
		return errorDowngrades{{wire.ListenerNotFound, 6, wire.LeaderNotAvailable}, {wire.UnknownTopicId, 10, wire.UnknownTopicOrPartition}}
	case wire.APIKeyDeleteRecords:
		return errorDowngrades{{wire.KafkaStorageError, 1, wire.NotLeaderOrFollower}}
	case wire.APIKeyOffsetCommit:
		return errorDowngrades{
			{wire.FencedInstanceId, 7, wire.UnknownMemberId},
			{wire.GroupIdNotFound, 9, wire.IllegalGeneration},
			{wire.StaleMemberEpoch, 9, wire.IllegalGeneration},
			{wire.UnknownTopicId, 10, wire.UnknownTopicOrPartition},
		}
	case wire.APIKeyOffsetFetch:
		return errorDowngrades{
			{wire.UnstableOffsetCommit, 7, wire.CoordinatorLoadInProgress},
			{wire.StaleMemberEpoch, 9, wire.CoordinatorLoadInProgress},
			{wire.UnknownMemberId, 9, wire.CoordinatorLoadInProgress},
			{wire.UnknownTopicId, 10, wire.UnknownTopicOrPartition},
		}
	case wire.APIKeyJoinGroup:
		return errorDowngrades{{wire.MemberIdRequired, 4, wire.UnknownMemberId}, {wire.FencedInstanceId, 5, wire.UnknownMemberId}}
	case wire.APIKeyHeartbeat, wire.APIKeyLeaveGroup, wire.APIKeySyncGroup:
		return errorDowngrades{{wire.FencedInstanceId, 3, wire.UnknownMemberId}}
	case wire.APIKeyDescribeGroups:
		return errorDowngrades{{wire.GroupIdNotFound, 6, wire.None}} // older versions report the state "Dead" instead
	case wire.APIKeyDeleteGroups:
		return errorDowngrades{{wire.GroupDeletionFailed, 3, wire.UnknownServerError}}
	case wire.APIKeyConsumerGroupHeartbeat:
		return errorDowngrades{{wire.InvalidRegularExpression, 1, wire.InvalidRequest}}
	case wire.APIKeyCreateTopics:
		return errorDowngrades{{wire.ThrottlingQuotaExceeded, 6, wire.RequestTimedOut}}
	case wire.APIKeyCreatePartitions:
		return errorDowngrades{{wire.ThrottlingQuotaExceeded, 3, wire.RequestTimedOut}}
	case wire.APIKeyDeleteTopics:
		return errorDowngrades{
			{wire.TopicDeletionDisabled, 3, wire.InvalidRequest},
			{wire.ThrottlingQuotaExceeded, 5, wire.RequestTimedOut},
			{wire.UnknownTopicId, 6, wire.UnknownTopicOrPartition},
		}
	case wire.APIKeyDescribeCluster:
		return errorDowngrades{{wire.MismatchedEndpointType, 1, wire.InvalidRequest}, {wire.UnsupportedEndpointType, 1, wire.InvalidRequest}}
	case wire.APIKeyInitProducerId:
		return errorDowngrades{{wire.ProducerFenced, 4, wire.InvalidProducerEpoch}, {wire.TransactionAbortable, 5, wire.InvalidTxnState}}
	case wire.APIKeyAddPartitionsToTxn:
		return errorDowngrades{{wire.ProducerFenced, 2, wire.InvalidProducerEpoch}, {wire.TransactionAbortable, 5, wire.InvalidTxnState}}
	case wire.APIKeyAddOffsetsToTxn, wire.APIKeyEndTxn:
		return errorDowngrades{{wire.ProducerFenced, 2, wire.InvalidProducerEpoch}, {wire.TransactionAbortable, 4, wire.InvalidTxnState}}
	case wire.APIKeyTxnOffsetCommit:
		return errorDowngrades{
			{wire.FencedInstanceId, 3, wire.InvalidProducerEpoch},
			{wire.TransactionAbortable, 4, wire.InvalidTxnState},
			{wire.ConcurrentTransactions, 5, wire.CoordinatorLoadInProgress},
			{wire.CoordinatorLoadInProgress, 2, wire.CoordinatorNotAvailable}, // KAFKA-7296
			{wire.GroupIdNotFound, 6, wire.IllegalGeneration},
			{wire.StaleMemberEpoch, 6, wire.IllegalGeneration},
			{wire.UnknownTopicId, 6, wire.UnknownTopicOrPartition},
			{wire.ProducerFenced, noVersion, wire.InvalidProducerEpoch},
		}
	}
	return nil
}
