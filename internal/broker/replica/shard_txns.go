package replica

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// transactions holds the aborted and open transactions of a log that is being replayed.
type transactions struct {
	aborted []commitlog.AbortedTxn
	open    map[int64]int64 // first offset, keyed by producer ID
}

func transactionsOf(log *commitlog.Log, from, to int64) (*transactions, error) {
	aborted, err := log.AbortedTxns(from, to)
	if err != nil {
		return nil, err
	}
	open, err := log.OpenTransactions()
	return &transactions{aborted: aborted, open: open}, err
}

// of returns the transaction that a batch belongs to. Records of a committed transaction are treated as
// non-transactional: for each key, the record with the higher offset wins regardless of commit order, because that is
// the one that compaction keeps.
func (t *transactions) of(header *batch.Header) (txn shard.Txn, aborted bool) {
	if !header.IsTransactional() {
		return shard.Txn{}, false
	}
	if first, ok := t.open[header.ProducerID]; ok && header.BaseOffset >= first {
		return shard.Txn{Kind: shard.InTransaction, ProducerID: header.ProducerID, ProducerEpoch: header.ProducerEpoch}, false
	}

	for i := range t.aborted {
		a := &t.aborted[i]
		if a.ProducerID == header.ProducerID && a.FirstOffset <= header.BaseOffset && header.BaseOffset < a.LastOffset {
			return shard.Txn{}, true
		}
	}
	return shard.Txn{}, false
}
