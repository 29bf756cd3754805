package commitlog

import (
	"errors"
	"fmt"
)

// States of the log and mistakes of the caller. None of them changes the log.
var (
	// ErrOffsetOutOfRange: the offset is below the start or above the end.
	ErrOffsetOutOfRange = errors.New("offset out of range")
	// ErrStaleEpoch: the leader epoch of an append is older than one the log
	// has seen.
	ErrStaleEpoch = errors.New("stale leader epoch")
	// ErrMessageTooLarge: a batch is larger than max.message.bytes.
	ErrMessageTooLarge = errors.New("batch larger than max.message.bytes")
	// ErrRecordListTooLarge: a batch is larger than segment.bytes.
	ErrRecordListTooLarge = errors.New("batch larger than segment.bytes")
	// ErrInvalidProducerEpoch: a newer producer with the same id has appended.
	ErrInvalidProducerEpoch = errors.New("producer epoch is older than the last seen")
	// ErrOutOfOrderSequence: the sequence number does not follow the last one.
	ErrOutOfOrderSequence = errors.New("out of order sequence number")
	// ErrInvalidTxnState: a batch without the transactional flag inside the
	// producer's open transaction.
	ErrInvalidTxnState = errors.New("expected a transactional batch")
	// ErrCoordinatorFenced: a marker of a transaction coordinator that a
	// newer one replaced.
	ErrCoordinatorFenced = errors.New("transaction coordinator epoch is older than the last seen")
	// ErrRepeatedMarker: the producer's last entry in the log is this marker, and no transaction
	// is open.
	ErrRepeatedMarker = errors.New("the transaction marker was appended before")
	// ErrUnguarded: the batch would begin a transaction that the coordinator does not know yet;
	// see Guard.
	ErrUnguarded = errors.New("the producer's transaction is not verified")
	// ErrTooManyTransactions: half of the producers that the log may remember have an open
	// transaction.
	ErrTooManyTransactions = errors.New("too many open transactions")
	// ErrUnexpectedOffset: the batches of a follower do not continue its log.
	ErrUnexpectedOffset = errors.New("append offset below the log end")
	// ErrInvalidBatch: a fetched or staged batch is malformed or fails its CRC. The cause is a
	// *batch.Error.
	ErrInvalidBatch = errors.New("invalid batch")
	// ErrTruncated: the log was truncated after a Slice was returned, and no longer has its batches.
	ErrTruncated = errors.New("the log was truncated during the read")
	// ErrClosed: the log was closed or deleted.
	ErrClosed = errors.New("log is closed")
)

// ErrStorage marks failures of the disk. After such a failure the log returns it for every
// further change.
var ErrStorage = errors.New("storage error")

// ErrCorrupt marks data that was flushed and is damaged now. The error is a *CorruptError.
var ErrCorrupt = errors.New("log is corrupt")

// ErrNoSegments is the ErrCorrupt of a log that has lost all its segments: salvaging it removes nothing.
var ErrNoSegments = errors.New("all segments below the recovery point are missing")

// CorruptError is the position of the damage.
type CorruptError struct {
	File     string
	Position int64 // first unreadable byte in File
	Offset   int64 // first lost offset
	Reason   string

	seg *segment // nil unless the bytes of a segment are corrupt
}

func (e *CorruptError) Error() string {
	return fmt.Sprintf("log is corrupt: %s at position %d (offset %d): %s", e.File, e.Position, e.Offset, e.Reason)
}

// Is makes errors.Is(err, ErrCorrupt) true.
func (e *CorruptError) Is(target error) bool { return target == ErrCorrupt }

// storageError is a failed file operation of a log.
type storageError struct {
	dir string
	op  string
	err error
}

func (e *storageError) Error() string {
	return fmt.Sprintf("storage error: %s %s: %v", e.op, e.dir, e.err)
}
func (e *storageError) Unwrap() error        { return e.err }
func (e *storageError) Is(target error) bool { return target == ErrStorage }

// storage wraps the error of a file operation.
func (l *Log) storage(op string, err error) error {
	if err == nil || errors.Is(err, ErrStorage) || errors.Is(err, ErrCorrupt) {
		return err
	}
	return &storageError{dir: l.Dir(), op: op, err: err}
}
