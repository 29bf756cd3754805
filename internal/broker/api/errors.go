package api

import (
	"errors"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// errorCode maps a component's error to the error code for clients. Components return a wire.ErrorCode or one of their
// sentinel errors. Any other error is a disk or peer failure, which the component has logged or will encounter again;
// it maps to the retriable KAFKA_STORAGE_ERROR.
func errorCode(err error) wire.ErrorCode {
	if err == nil {
		return wire.None
	}

	var code wire.ErrorCode
	if errors.As(err, &code) {
		return code
	}
	var rejected *batch.Error
	if errors.As(err, &rejected) {
		return batchErrorCode(rejected.Kind)
	}
	for _, e := range logErrors {
		if errors.Is(err, e.err) {
			return e.code
		}
	}
	return wire.KafkaStorageError
}

// logErrors maps the errors of a partition's log to error codes.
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
	{replica.ErrUnverifiedTxn, wire.NotEnoughReplicas},       // the transaction ended or the leader changed in the meantime
	{replica.ErrTooManyTransactions, wire.NotEnoughReplicas}, // retriable once other transactions end
	{replica.ErrTooManyProducers, wire.PolicyViolation},      // not retriable: producer IDs take a day to expire
	{replica.ErrStorage, wire.KafkaStorageError},
	{replica.ErrLogCorrupt, wire.CorruptMessage},
	{replica.ErrClosed, wire.NotLeaderOrFollower}, // the log is being deleted, or the broker is shutting down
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

// errorText formats another node's error for the log.
func errorText(code wire.ErrorCode, message *string) string {
	if message != nil {
		return *message
	}
	return code.Error()
}

// controllerError returns the code and message for an error that fails a whole request to the controller.
func controllerError(err error) (wire.ErrorCode, *string) {
	code := wire.NotController
	var known wire.ErrorCode
	if errors.As(err, &known) {
		code = known
	}
	return code, new(err.Error())
}
