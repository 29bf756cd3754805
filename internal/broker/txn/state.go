package txn

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// status is the state of a transactional ID. The values match Kafka's TransactionState.
type status int8

const (
	empty          status = 0
	ongoing        status = 1
	prepareCommit  status = 2
	prepareAbort   status = 3
	completeCommit status = 4
	completeAbort  status = 5
)

var statusNames = [...]string{"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort"}

func (s status) String() string { return statusNames[s] }

// isPreparing reports whether the transaction's markers have yet to be written.
func (s status) isPreparing() bool { return s == prepareCommit || s == prepareAbort }

// commits reports whether the last transaction was committed, or is being committed.
func (s status) commits() bool { return s == prepareCommit || s == completeCommit }

const (
	noProducerID    int64 = -1
	noProducerEpoch int16 = -1
	// maxProducerEpoch is the highest epoch that is given to a producer. The next value is reserved for fencing, after which
	// the producer gets a new ID.
	maxProducerEpoch int16 = 32766
)

// noStartMs is the start time if there has been no transaction since the producer was initialized.
const noStartMs = -1

// Producer is a producer ID and epoch. Together they identify the current owner of a transactional ID.
type Producer struct {
	ID    int64
	Epoch int16
}

var noProducer = Producer{noProducerID, noProducerEpoch}

func comparePartitions(a, b commitlog.TopicPartition) int {
	if c := strings.Compare(a.Topic, b.Topic); c != 0 {
		return c
	}
	return int(a.Partition) - int(b.Partition)
}

// transaction is the replicated state of a transactional ID. It is immutable: a decision
// creates a new one, which the replay of its record stores.
type transaction struct {
	producer Producer
	// previousID is the previous producer ID, and nextID is the one that takes over when the transaction completes.
	// Each is noProducerID if unset.
	previousID, nextID int64
	timeoutMs          int32
	status             status
	// bumped is set if the last epoch bump did not fence the producer, which may therefore still have the previous epoch. Either it
	// ended a transaction, whose markers carry the bumped epoch (KIP-890), or the producer asked for it (KIP-360).
	bumped bool
	// partitions are sorted, and empty unless a transaction is open or ending.
	partitions []commitlog.TopicPartition
	startMs    int64 // start of the current or last transaction, or noStartMs
	updatedMs  int64
}

// current returns the producer that owns the transactional ID. If the epoch is exhausted, this is already the next
// producer ID while the markers are being written.
func (tx *transaction) current() Producer {
	if tx.status.isPreparing() && tx.nextID != noProducerID {
		return Producer{tx.nextID, 0}
	}
	return tx.producer
}

// isPreviousEpoch reports whether p was the current producer before the last epoch bump.
func (tx *transaction) isPreviousEpoch(p Producer) bool {
	switch {
	case !tx.bumped:
		return false
	case tx.status.isPreparing() || tx.producer.Epoch > 0:
		return p.ID == tx.producer.ID && p.Epoch == tx.producer.Epoch-1
	}

	// An epoch of 0 means that the bump has replaced an exhausted producer ID.
	return p.ID == tx.previousID && p.Epoch >= maxProducerEpoch
}

// has reports whether the partition belongs to the transaction.
func (tx *transaction) has(p commitlog.TopicPartition) bool {
	_, found := slices.BinarySearchFunc(tx.partitions, p, comparePartitions)
	return found
}

// logValueVersion is the value version that Kafka 4.4 writes.
const logValueVersion = 1

// record returns the stored form of the transaction, in Kafka's format (TransactionLogValue).
func (tx *transaction) record(id string) shard.Record { return tx.recordIn(id, logValueVersion) }

// store appends the transaction's record in a version that Kafka can read at the cluster's metadata.version. The exception is
// the end of a transaction that has bumped the epoch, because version 0 cannot store that.
func (m *machine) store(op *shard.Operation, id string, tx *transaction) {
	endBumped := tx.bumped && tx.status != empty
	if !endBumped && !metadata.FlexibleCoordinatorRecords(m.opts.Image().Feature(metadata.MetadataVersion)) {
		op.Append(tx.recordIn(id, 0))
		return
	}
	op.Append(tx.record(id))
}

// recordIn returns the transaction's record with the given value version.
func (tx *transaction) recordIn(id string, version int16) shard.Record {
	value := wire.TransactionLogValue{
		ProducerId: tx.producer.ID, ProducerEpoch: tx.producer.Epoch, PreviousProducerId: tx.previousID, NextProducerId: tx.nextID,
		NextProducerEpoch: noProducerEpoch, TransactionTimeoutMs: tx.timeoutMs, TransactionStatus: int8(tx.status),
		TransactionLastUpdateTimestampMs: tx.updatedMs, TransactionStartTimestampMs: tx.startMs,
	}
	if tx.bumped {
		value.ClientTransactionVersion = 2 // KIP-890
	}
	if tx.status != empty || tx.bumped { // see fromLog
		value.TransactionPartitions = []wire.TransactionLogValuePartitionsSchema{}
	}

	// The partitions are sorted, so those of a topic are adjacent.
	for _, p := range tx.partitions {
		last := len(value.TransactionPartitions) - 1
		if last < 0 || value.TransactionPartitions[last].Topic != p.Topic {
			value.TransactionPartitions = append(value.TransactionPartitions, wire.TransactionLogValuePartitionsSchema{Topic: p.Topic})
			last++
		}
		t := &value.TransactionPartitions[last]
		t.PartitionIds = append(t.PartitionIds, p.Partition)
	}

	return shard.Record{
		Key:   wire.AppendCoordinatorKey(nil, &wire.TransactionLogKey{TransactionalId: id}),
		Value: wire.AppendCoordinatorValue(nil, &value, version),
	}
}

func tombstone(id string) shard.Record {
	return shard.Record{Key: wire.AppendCoordinatorKey(nil, &wire.TransactionLogKey{TransactionalId: id})}
}

// errBadRecord is returned for a record that does not match its type's format.
var errBadRecord = errors.New("malformed record")

// readRecord decodes a record. tx is nil for a tombstone, and id is empty for an unknown record type.
func readRecord(record shard.Record) (id string, tx *transaction, err error) {
	key, err := wire.DecodeTransactionRecordKey(record.Key)
	if errors.Is(err, wire.ErrUnknownRecordType) {
		return "", nil, nil
	}
	if err != nil {
		return "", nil, fmt.Errorf("%w: key: %w", errBadRecord, err)
	}

	id = key.(*wire.TransactionLogKey).TransactionalId
	if record.Value == nil {
		return id, nil, nil
	}

	decoded, _, err := wire.DecodeTransactionRecordValue(key.RecordType(), record.Value)
	if err != nil {
		return "", nil, fmt.Errorf("%w: transactional ID %q: %w", errBadRecord, id, err)
	}
	tx, err = fromLog(decoded.(*wire.TransactionLogValue))
	if err != nil {
		return "", nil, fmt.Errorf("transactional ID %q: %w", id, err)
	}
	return id, tx, nil
}

// fromLog converts a stored value, which brolga or Kafka may have written.
func fromLog(value *wire.TransactionLogValue) (*transaction, error) {
	if value.TransactionStatus < 0 || int(value.TransactionStatus) >= len(statusNames) {
		return nil, fmt.Errorf("%w: unknown transaction state %d", errBadRecord, value.TransactionStatus)
	}
	tx := &transaction{
		producer: Producer{value.ProducerId, value.ProducerEpoch}, previousID: value.PreviousProducerId, nextID: value.NextProducerId,
		timeoutMs: value.TransactionTimeoutMs, status: status(value.TransactionStatus),
		startMs: value.TransactionStartTimestampMs, updatedMs: value.TransactionLastUpdateTimestampMs,
	}

	// Kafka also stores the version in an open transaction, whose producer has evidently learned its epoch.
	// It even keeps it in the Empty state of a new producer, which has fenced the previous one. That record has null partitions,
	// unlike the one that brolga writes when a producer bumps its own epoch.
	tx.bumped = value.ClientTransactionVersion >= 2 && tx.status != ongoing && value.TransactionPartitions != nil

	for _, t := range value.TransactionPartitions {
		for _, number := range t.PartitionIds {
			tx.partitions = append(tx.partitions, commitlog.TopicPartition{Topic: t.Topic, Partition: number})
		}
	}
	slices.SortFunc(tx.partitions, comparePartitions)
	tx.partitions = slices.Compact(tx.partitions)
	return tx, nil
}
