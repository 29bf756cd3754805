package shard

import "errors"

// Errors that a decision can fail with. All except ErrUnknownOutcome guarantee that none of the decision's records will
// ever become visible.
var (
	// ErrNotLeader means that this node does not lead the shard's log.
	ErrNotLeader = errors.New("not the leader of this shard")
	// ErrStaleEpoch means that the log has a newer leader epoch.
	ErrStaleEpoch = errors.New("stale leader epoch")
	// ErrLoading means that the shard is still replaying its log.
	ErrLoading = errors.New("the shard is loading")
	// ErrStorage means that the log has failed and accepts no more records.
	ErrStorage = errors.New("log storage failure")
	// ErrOverloaded means that there are too many uncommitted records.
	ErrOverloaded = errors.New("too many uncommitted records")
	// ErrTooLarge means that the records of one decision do not fit into a batch.
	ErrTooLarge = errors.New("the records are too large for one batch")
	// ErrProducerFenced means that a newer producer has written to the log.
	ErrProducerFenced = errors.New("fenced by a newer producer epoch")
	// ErrCoordinatorFenced means that a newer transaction coordinator has written a marker.
	ErrCoordinatorFenced = errors.New("fenced by a newer transaction coordinator")
	// ErrRepeatedMarker means that the log already contains the marker.
	ErrRepeatedMarker = errors.New("the transaction marker was already written")
	// ErrUnknownOutcome means that the records were appended, but leadership was lost before they were known to be
	// committed. They may or may not survive.
	ErrUnknownOutcome = errors.New("outcome unknown: leadership was lost before the commit")
	// ErrLoadFailed means that the log could not be read or replayed.
	ErrLoadFailed = errors.New("failed to load the shard")
	// ErrClosed means that the shard was closed.
	ErrClosed = errors.New("the shard is closed")
)

// MaxBatchBytes is the maximum total size of one decision's records in a coordinator's log. It exceeds
// max.message.bytes because changes to a large group must be written atomically.
const MaxBatchBytes = 16 << 20

// Record is one record of a shard's log. Coordinators use key and value, where a nil value is
// a tombstone; in the metadata log the key is nil.
type Record struct {
	Key, Value []byte
	// Txn is set for records that belong to a producer's transaction. It must be the same for all records of one
	// Append.
	Txn Txn
}

// Txn describes a record's transaction, or the marker that ends one. A marker has neither key
// nor value.
type Txn struct {
	Kind          TxnKind
	Bumped        bool // for a marker: its epoch is higher than that of the transaction's records (KIP-890)
	ProducerEpoch int16
	// CoordinatorEpoch is the epoch of the transaction coordinator that sent the marker.
	CoordinatorEpoch int32
	ProducerID       int64
}

// TxnKind is the role of a record in a transaction.
type TxnKind int8

// The transactional kinds of a record.
const (
	NotTransactional TxnKind = iota
	InTransaction
	Commits
	Aborts
)

// Ends reports whether the record is a marker.
func (t *Txn) Ends() bool { return t.Kind == Commits || t.Kind == Aborts }

// Log is a shard's underlying log: either the quorum's metadata log or a partition of an internal topic.
type Log interface {
	// Append appends the records as one atomic batch if epoch is still the leader epoch, and returns the exclusive end
	// offset. On error (ErrNotLeader, ErrStaleEpoch, ErrStorage, ErrOverloaded or ErrTooLarge), nothing was appended.
	// The log may retain the slices.
	Append(epoch int32, recs []Record) (endOffset int64, err error)

	// Committed returns the exclusive committed offset as known to the leader of epoch. The value stops advancing when
	// that leadership ends, so it never covers an offset that another leader may have overwritten.
	Committed(epoch int32) int64

	// OnCommit registers fn, which the log calls without holding a lock after Committed has advanced. fn must be cheap
	// and must not block. It may be called from within Append.
	OnCommit(fn func())

	// Read calls fn for each record from offset from (or the log start offset, if later) to the end of the log, and
	// returns the log end offset. A log with a snapshot delivers the snapshot's records first, all with the offset of
	// the last record that it covers. Control records and aborted transactions are omitted. The slices are only valid
	// during the call. An error from fn stops the read and is returned.
	Read(from int64, fn func(offset int64, r Record) error) (next int64, err error)
}

// Confirmer is implemented by a log, such as the quorum, whose leader can be replaced without noticing immediately.
// With such a log, reads wait until leadership has been confirmed after their decision.
type Confirmer interface {
	// Confirm calls done once, with nil if this node was still the leader of epoch at some point after the call began,
	// and with ErrNotLeader otherwise. It never blocks and may call done before it returns.
	Confirm(epoch int32, done func(err error))
}

// Leaseholder is implemented by a Confirmer, such as a partition, whose leader usually needs no confirmation because it has a session
// with the controller.
type Leaseholder interface {
	// HoldsLease reports whether this leader may assume that no other has committed a record by now.
	HoldsLease() bool
	// Confirmable is false if the broker is fenced, or if a confirmation is unlikely to succeed. Requests are then rejected.
	Confirmable() bool
}

// Preparer is implemented by a log whose records may not all be available when its replica is elected. The shard stays in the
// loading state until they are.
type Preparer interface {
	// Prepared reports whether Read would return the whole log. If not, it calls retry once that is the case, unless the
	// leadership ends first. retry does not block.
	Prepared(retry func()) bool
}

// PrefixDeleter is implemented by a log that supports deleting a prefix.
type PrefixDeleter interface {
	// DeleteBefore deletes the records before offset, all of which must be committed. They may reappear after a crash.
	DeleteBefore(epoch int32, offset int64) error
}
