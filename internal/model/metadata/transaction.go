package metadata

import (
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// bootstrapPrefix, followed by the cluster ID, is the name of the bootstrap transaction. None of Kafka's records has a
// field for the cluster ID, and every log dump tool shows the transaction name.
const bootstrapPrefix = "Bootstrap records of cluster "

// transaction holds the records of an open metadata transaction (KIP-868), which become visible atomically. It is
// immutable.
type transaction struct {
	name string
	last *bufferedRecord
}

// bufferedRecord is an encoded record of a transaction. Successive images share the records that they have in common.
type bufferedRecord struct {
	stored   []byte
	previous *bufferedRecord
}

// records returns the encoded records in order.
func (t *transaction) records() (all [][]byte) {
	for r := t.last; r != nil; r = r.previous {
		all = append(all, r.stored)
	}
	slices.Reverse(all)
	return all
}

// InTransaction reports whether the log ends in an open transaction, whose records the image does not show yet.
func (i *Image) InTransaction() bool { return i.transaction != nil }

// BootstrapName returns the name of a cluster's bootstrap transaction.
func BootstrapName(clusterID string) string { return bootstrapPrefix + clusterID }

func (e *Editor) beginTransaction(r *wire.BeginTransactionRecord) {
	t := &transaction{}
	if r.Name != nil {
		t.name = *r.Name
	}
	e.next.transaction = t
}

// applyInTransaction buffers the record until the transaction ends.
func (e *Editor) applyInTransaction(record wire.Record) error {
	open := e.next.transaction
	switch record.(type) {
	case *wire.BeginTransactionRecord:
		return fmt.Errorf("%w: transaction %q has not ended", ErrMismatch, open.name)
	case *wire.AbortTransactionRecord:
		e.next.transaction = nil
		return nil
	case *wire.EndTransactionRecord:
		e.next.transaction = nil
		return e.applyTransaction(open)
	}

	// The record is kept in encoded form, because the caller may reuse it.
	_, version := record.RecordVersions()
	stored := wire.AppendMetadataRecord(nil, record, version)
	e.next.transaction = &transaction{name: open.name, last: &bufferedRecord{stored, open.last}}
	return nil
}

// applyTransaction applies the buffered records of a transaction that has ended.
func (e *Editor) applyTransaction(t *transaction) error {
	for _, stored := range t.records() {
		r, _, err := wire.DecodeMetadataRecord(stored)
		if err != nil {
			return fmt.Errorf("%w: in transaction %q: %v", ErrMismatch, t.name, err)
		}
		if err := e.apply(r); err != nil {
			return err
		}
	}
	return nil
}
