package replica

import (
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Errors caused by the state of a partition or by an invalid request, as Kafka error codes.
const (
	// ErrUnknownPartition indicates that the topic or partition does not exist in the metadata.
	ErrUnknownPartition = wire.UnknownTopicOrPartition
	// ErrUnknownTopicID indicates that the topic ID does not exist in the metadata.
	ErrUnknownTopicID = wire.UnknownTopicId
	// ErrNotLeader indicates that this broker is not the leader of the partition.
	ErrNotLeader = wire.NotLeaderOrFollower
	// ErrFencedEpoch indicates that the client's leader epoch is older than this broker's.
	ErrFencedEpoch = wire.FencedLeaderEpoch
	// ErrUnknownEpoch indicates that the client's leader epoch is newer than this broker's.
	ErrUnknownEpoch = wire.UnknownLeaderEpoch
	// ErrOffsetNotAvailable indicates that a new leader's high watermark has not yet reached the start of its epoch, so
	// it may be stale (KIP-207).
	ErrOffsetNotAvailable = wire.OffsetNotAvailable
	// ErrNotEnoughReplicas indicates that the ISR is smaller than min.insync.replicas. Nothing was appended.
	ErrNotEnoughReplicas = wire.NotEnoughReplicas
	// ErrNotEnoughReplicasAfterAppend indicates that the records were appended, but the ISR is smaller than
	// min.insync.replicas.
	ErrNotEnoughReplicasAfterAppend = wire.NotEnoughReplicasAfterAppend
	// ErrCorrupt indicates that the log is corrupt and no intact replica can take over.
	ErrCorrupt = wire.CorruptMessage
	// ErrCompactedOnly indicates that the topic's cleanup policy does not allow deleting records by offset.
	ErrCompactedOnly = wire.PolicyViolation
	// ErrDeletionProtected indicates that the topic has deletion.protection.enable=true.
	ErrDeletionProtected = wire.PolicyViolation
)

// Errors re-exported from commitlog, so that callers need not import it.
var (
	ErrOffsetOutOfRange     = commitlog.ErrOffsetOutOfRange
	ErrStaleEpoch           = commitlog.ErrStaleEpoch
	ErrMessageTooLarge      = commitlog.ErrMessageTooLarge
	ErrRecordListTooLarge   = commitlog.ErrRecordListTooLarge
	ErrInvalidProducerEpoch = commitlog.ErrInvalidProducerEpoch
	ErrOutOfOrderSequence   = commitlog.ErrOutOfOrderSequence
	ErrInvalidTxnState      = commitlog.ErrInvalidTxnState
	ErrCoordinatorFenced    = commitlog.ErrCoordinatorFenced
	ErrUnverifiedTxn        = commitlog.ErrUnverifiedTxn
	ErrTooManyTransactions  = commitlog.ErrTooManyTransactions
	ErrTooManyProducers     = commitlog.ErrTooManyProducers
	ErrStorage              = commitlog.ErrStorage
	ErrLogCorrupt           = commitlog.ErrCorrupt
	ErrClosed               = commitlog.ErrClosed
)
