package replica

import (
	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/wire"
)

// States of a partition and mistakes of the client, as their error codes.
const (
	// ErrUnknownPartition: the metadata has no such topic or partition.
	ErrUnknownPartition = wire.UnknownTopicOrPartition
	// ErrUnknownTopicID: the metadata has no topic with this id.
	ErrUnknownTopicID = wire.UnknownTopicId
	// ErrNotLeader: another broker leads the partition, or none.
	ErrNotLeader = wire.NotLeaderOrFollower
	// ErrFencedEpoch: the client's leader epoch is older than this broker's.
	ErrFencedEpoch = wire.FencedLeaderEpoch
	// ErrUnknownEpoch: the client's leader epoch is newer than this broker's.
	ErrUnknownEpoch = wire.UnknownLeaderEpoch
	// ErrOffsetNotAvailable: the high watermark of a new leader has not reached the start of its
	// epoch, so the end of the log is not known yet (KIP-207).
	ErrOffsetNotAvailable = wire.OffsetNotAvailable
	// ErrNotEnoughReplicas: fewer in-sync replicas than min.insync.replicas;
	// nothing was appended.
	ErrNotEnoughReplicas = wire.NotEnoughReplicas
	// ErrNotEnoughReplicasAfterAppend: the same, but noticed after the records were appended.
	ErrNotEnoughReplicasAfterAppend = wire.NotEnoughReplicasAfterAppend
	// ErrCorrupt: the log is corrupt, and no intact replica can take over.
	ErrCorrupt = wire.CorruptMessage
	// ErrCompactedOnly: the topic does not allow deleting records by offset.
	ErrCompactedOnly = wire.PolicyViolation
)

// Errors of the log, so that callers need not import it.
var (
	ErrOffsetOutOfRange     = commitlog.ErrOffsetOutOfRange
	ErrStaleEpoch           = commitlog.ErrStaleEpoch
	ErrMessageTooLarge      = commitlog.ErrMessageTooLarge
	ErrRecordListTooLarge   = commitlog.ErrRecordListTooLarge
	ErrInvalidProducerEpoch = commitlog.ErrInvalidProducerEpoch
	ErrOutOfOrderSequence   = commitlog.ErrOutOfOrderSequence
	ErrInvalidTxnState      = commitlog.ErrInvalidTxnState
	ErrCoordinatorFenced    = commitlog.ErrCoordinatorFenced
	ErrUnguarded            = commitlog.ErrUnguarded
	ErrTooManyTransactions  = commitlog.ErrTooManyTransactions
	ErrStorage              = commitlog.ErrStorage
	ErrLogCorrupt           = commitlog.ErrCorrupt
	ErrClosed               = commitlog.ErrClosed
)
