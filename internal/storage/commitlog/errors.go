package commitlog

import (
	"errors"
	"fmt"
)

// Errors caused by the state of the log or by invalid input. None of them modifies the log.
var (
	// ErrOffsetOutOfRange indicates an offset below the log start offset or above the log end offset.
	ErrOffsetOutOfRange = errors.New("offset out of range")
	// ErrStaleEpoch indicates an append with an older leader epoch than the latest one the log has seen.
	ErrStaleEpoch = errors.New("stale leader epoch")
	// ErrMessageTooLarge indicates a batch larger than max.message.bytes.
	ErrMessageTooLarge = errors.New("batch larger than max.message.bytes")
	// ErrRecordListTooLarge indicates a batch larger than segment.bytes.
	ErrRecordListTooLarge = errors.New("batch larger than segment.bytes")
	// ErrInvalidProducerEpoch indicates that the producer was fenced by a newer epoch of the same producer ID.
	ErrInvalidProducerEpoch = errors.New("stale producer epoch")
	// ErrOutOfOrderSequence indicates a sequence number that does not follow the producer's last one.
	ErrOutOfOrderSequence = errors.New("out of order sequence number")
	// ErrInvalidTxnState indicates a non-transactional batch from a producer with an open transaction.
	ErrInvalidTxnState = errors.New("expected a transactional batch")
	// ErrCoordinatorFenced indicates a marker from a transaction coordinator that has been replaced.
	ErrCoordinatorFenced = errors.New("stale transaction coordinator epoch")
	// ErrRepeatedMarker indicates a duplicate marker: the producer's last entry is the same marker, and no transaction
	// is open.
	ErrRepeatedMarker = errors.New("duplicate transaction marker")
	// ErrUnverifiedTxn indicates a batch that would start a transaction that has not been verified with the coordinator.
	// See BeginVerification.
	ErrUnverifiedTxn = errors.New("transaction has not been verified with the coordinator")
	// ErrTooManyTransactions indicates that the number of open transactions has reached half of Env.MaxProducerIDs.
	ErrTooManyTransactions = errors.New("too many open transactions")
	// ErrTooManyProducers indicates a new producer ID for which Env.Stored has no room.
	ErrTooManyProducers = errors.New("too many producer IDs")
	// ErrUnexpectedOffset indicates that fetched batches start below the follower's log end offset.
	ErrUnexpectedOffset = errors.New("append offset is below the log end offset")
	// ErrInvalidBatch indicates a fetched or staged batch that is malformed or fails its CRC check. The cause is a
	// *batch.Error.
	ErrInvalidBatch = errors.New("invalid batch")
	// ErrTruncated indicates that the batches of a Slice were truncated after the Slice was returned.
	ErrTruncated = errors.New("the log was truncated during the read")
	// ErrSegmentRemoved indicates that the segment of a Slice was removed after Park had closed its file.
	ErrSegmentRemoved = errors.New("the segment was removed during the read")
	// ErrClosed indicates that the log was closed or deleted.
	ErrClosed = errors.New("log is closed")
)

// ErrStorage indicates a disk failure. After a failed write, the log returns it for every further change.
var ErrStorage = errors.New("storage error")

// ErrCorrupt indicates that flushed data is damaged. The concrete error is a *CorruptError.
var ErrCorrupt = errors.New("log is corrupt")

// ErrNoSegments accompanies ErrCorrupt if the log has lost all its segments. Salvaging such a log removes nothing.
var ErrNoSegments = errors.New("all segments below the recovery point are missing")

// CorruptError describes the location and cause of corruption.
type CorruptError struct {
	File     string
	Position int64 // first unreadable byte in File
	Offset   int64 // first lost offset
	End      int64 // if the whole file is damaged, the offset at which it should end; otherwise 0
	Reason   string

	seg *segment // nil unless the bytes of a segment are corrupt
}

func (e *CorruptError) Error() string {
	if e.End > 0 {
		return fmt.Sprintf("log is corrupt: %s (offsets %d to %d): %s", e.File, e.Offset, e.End-1, e.Reason)
	}
	return fmt.Sprintf("log is corrupt: %s at position %d (offset %d): %s", e.File, e.Position, e.Offset, e.Reason)
}

// Is reports whether target is ErrCorrupt.
func (e *CorruptError) Is(target error) bool { return target == ErrCorrupt }

// storageError describes a failed file operation on a log.
type storageError struct {
	dir string
	op  string
	err error
}

func (e *storageError) Error() string {
	return fmt.Sprintf("storage error: failed to %s %s: %v", e.op, e.dir, e.err)
}
func (e *storageError) Unwrap() error        { return e.err }
func (e *storageError) Is(target error) bool { return target == ErrStorage }
