package topicrestore

import (
	"errors"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// prepareCommit is the status of a transaction that is committed but may lack markers.
const prepareCommit = 2

// preparedCommit is a transaction in the PrepareCommit state.
type preparedCommit struct {
	producerID int64
	// epoch is that of the transaction's records.
	epoch      int16
	partitions []wire.TransactionLogValuePartitionsSchema
}

// preparedCommits holds the transactions that are in the PrepareCommit state at a backup's checkpoint, by producer ID. Every
// other transaction that is open there has not been committed.
type preparedCommits map[int64]preparedCommit

// commits reports whether the producer's open transaction in a partition is committed.
func (p preparedCommits) commits(producerID int64, epoch int16, topic string, partition int32) bool {
	t, ok := p[producerID]
	return ok && t.epoch == epoch && slices.ContainsFunc(t.partitions, func(in wire.TransactionLogValuePartitionsSchema) bool {
		return in.Topic == topic && slices.Contains(in.PartitionIds, partition)
	})
}

// loadPrepared sets j.prepared from the backup's transaction log. Only transactions that are being committed use memory.
func (j *job) loadPrepared() error {
	if j.prepared != nil {
		return nil
	}

	byID := map[string]preparedCommit{}
	err := j.scanInternal(metadata.TransactionTopic, func(_ int32, h *batch.Header, raw []byte) error {
		if h.IsControl() {
			return nil
		}
		return eachRecord(raw, func(_ int64, key, value []byte) error { return applyTransaction(byID, key, value) })
	})
	if err != nil {
		return err
	}

	j.prepared = preparedCommits{}
	for _, t := range byID {
		j.prepared[t.producerID] = t
	}
	return nil
}

// applyTransaction applies a record of the transaction log to the prepared commits, which are keyed by transactional ID.
func applyTransaction(byID map[string]preparedCommit, key, value []byte) error {
	decoded, err := wire.DecodeTransactionRecordKey(key)
	logKey, ok := decoded.(*wire.TransactionLogKey)
	if err != nil || !ok {
		return ignoreUnknownType(err)
	}

	// The latest record of a transactional ID replaces the earlier ones, whatever its state.
	delete(byID, logKey.TransactionalId)
	if value == nil {
		return nil
	}

	if decoded, _, err = wire.DecodeTransactionRecordValue(logKey.RecordType(), value); err != nil {
		return err
	}
	if state := decoded.(*wire.TransactionLogValue); state.TransactionStatus == prepareCommit {
		prepared := preparedCommit{producerID: state.ProducerId, epoch: state.ProducerEpoch, partitions: state.TransactionPartitions}
		if state.ClientTransactionVersion >= 2 {
			prepared.epoch-- // ending the transaction has bumped the epoch (KIP-890)
		}
		byID[logKey.TransactionalId] = prepared
	}
	return nil
}

// ignoreUnknownType drops the error for a record of a newer Kafka, which the coordinators also skip.
func ignoreUnknownType(err error) error {
	if errors.Is(err, wire.ErrUnknownRecordType) {
		return nil
	}
	return err
}

// scanInternal calls fn for every batch of an internal topic in the backup, one partition after another.
func (j *job) scanInternal(name string, fn func(partition int32, h *batch.Header, raw []byte) error) error {
	topic := j.backup.Image.TopicByName(name)
	if topic == nil {
		return nil
	}

	logs, err := j.logsOf(topic)
	if err != nil {
		return err
	}
	for i, l := range logs {
		if err := j.log(topic, i, l).Scan(j.ctx, func(h batch.Header, raw []byte) error { return fn(int32(i), &h, raw) }); err != nil {
			return j.storeError(topic, i, err)
		}
	}
	return nil
}

// eachRecord calls fn for the records of a batch. fn must not retain key or value.
func eachRecord(raw []byte, fn func(offset int64, key, value []byte) error) error {
	r, err := batch.NewReader(raw, batch.OutputCap(len(raw)))
	if err != nil {
		return err
	}
	for r.Next() {
		record := r.Record()
		if err := fn(record.Offset, record.Key, record.Value); err != nil {
			return fmt.Errorf("offset %d: %w", record.Offset, err)
		}
	}
	return r.Err()
}

// hasSourceProducers reports whether a partition was backed up as a mirror's copy. Its producer IDs are then those of another cluster,
// and may collide with the ones in the transaction log.
func (j *job) hasSourceProducers(partition int) bool {
	m, mirrored := j.backup.Image.MirrorPartition(j.original.ID, int32(partition))
	return mirrored && (!m.Writable || j.logs[partition].EndOffset <= m.ResetOffset)
}
