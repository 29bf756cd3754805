package api

import (
	"errors"

	"github.com/brolga-io/brolga/internal/batch"
	"github.com/brolga-io/brolga/internal/replica"
	"github.com/brolga-io/brolga/internal/wire"
)

// errorCode turns an error of another room into the error code for clients. Rooms return a
// wire.ErrorCode or one of their sentinel errors. Any other error is a failure of a disk or a
// peer, which the room has logged or will see again; the client is told to retry elsewhere.
func errorCode(err error) wire.ErrorCode {
	if err == nil {
		return wire.None
	}
	var code wire.ErrorCode
	if errors.As(err, &code) {
		return code
	}
	var refused *batch.Error
	if errors.As(err, &refused) {
		return batchErrorCode(refused.Kind)
	}
	for _, e := range logErrors {
		if errors.Is(err, e.err) {
			return e.code
		}
	}
	return wire.KafkaStorageError
}

// logErrors are the errors of a partition's log.
var logErrors = []struct {
	err  error
	code wire.ErrorCode
}{
	{replica.ErrOffsetOutOfRange, wire.OffsetOutOfRange},
	{replica.ErrStaleEpoch, wire.NotLeaderOrFollower},
	{replica.ErrMessageTooLarge, wire.MessageTooLarge},
	{replica.ErrRecordListTooLarge, wire.RecordListTooLarge},
	{replica.ErrInvalidProducerEpoch, wire.InvalidProducerEpoch},
	{replica.ErrOutOfOrderSequence, wire.OutOfOrderSequenceNumber},
	{replica.ErrInvalidTxnState, wire.InvalidTxnState},
	{replica.ErrCoordinatorFenced, wire.TransactionCoordinatorFenced},
	{replica.ErrUnguarded, wire.NotEnoughReplicas},           // the transaction has ended in the meantime, or the leader changed
	{replica.ErrTooManyTransactions, wire.NotEnoughReplicas}, // until some have ended
	{replica.ErrStorage, wire.KafkaStorageError},
	{replica.ErrLogCorrupt, wire.CorruptMessage},
	{replica.ErrClosed, wire.NotLeaderOrFollower}, // it is being deleted, or the broker stops
}

func batchErrorCode(kind batch.ErrorKind) wire.ErrorCode {
	switch kind {
	case batch.Corrupt:
		return wire.CorruptMessage
	case batch.InvalidRecord:
		return wire.InvalidRecord
	case batch.InvalidTimestamp:
		return wire.InvalidTimestamp
	case batch.UnsupportedCompression:
		return wire.UnsupportedCompressionType
	case batch.TooLarge:
		return wire.MessageTooLarge
	}
	return wire.InvalidRecord
}

// refusalText formats another node's error for the log.
func refusalText(code wire.ErrorCode, message *string) string {
	if message != nil {
		return *message
	}
	return code.Error()
}
