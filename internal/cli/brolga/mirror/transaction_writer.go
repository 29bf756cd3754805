package mirror

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
)

// transactionWriter writes transactions to the source that each consist of records for one partition and an offset commit.
type transactionWriter struct {
	*cluster
	name string // its transactional ID, and the group of its offsets
	// maxBytes is the size at which a transaction should end. It follows the throughput, which a quota may limit.
	maxBytes int
}

// The limits of one transaction.
const (
	transactionRecords  = 20_000
	minTransactionBytes = 256 << 10
	maxTransactionBytes = 8 << 20
)

// newTransactionWriter fences any earlier writer with the same name, and waits for its transaction to end.
func newTransactionWriter(source *cluster, name string, maxBatchBytes int64) (*transactionWriter, error) {
	// The library commits offsets only for its own consumers, so this type sends those requests. The versions before KIP-890 work
	// with every source.
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(kmsg.EndTxn.Int16(), 3)
	versions.SetMaxKeyVersion(kmsg.TxnOffsetCommit.Int16(), 3)
	conn, err := adminclient.New(source.conn.Env, source.props, source.props["bootstrap.servers"],
		kgo.MaxVersions(versions),
		kgo.TransactionalID(name),
		kgo.TransactionTimeout(time.Minute),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchMaxBytes(int32(min(max(maxBatchBytes, 512), 96<<20))),
		kgo.MaxBufferedRecords(transactionRecords))
	if err != nil {
		return nil, err
	}

	connected, err := newCluster(source.role, conn, source.props)
	if err != nil {
		return nil, err
	}
	if connected.id != source.id {
		conn.Close()
		return nil, fmt.Errorf("The source's bootstrap.servers lead to two clusters, %s and %s. Check bootstrap.servers.",
			source.id, connected.id)
	}

	// Obtaining the producer ID is what fences the earlier writer.
	err = connected.do("use the transactional ID "+name, func(ctx context.Context) error {
		_, _, err := conn.ProducerID(ctx)
		return err
	})
	if err != nil {
		conn.Close()
		return nil, err
	}

	return &transactionWriter{cluster: connected, name: name, maxBytes: minTransactionBytes}, nil
}

// begin starts a transaction with copies of records, and returns their offsets.
func (w *transactionWriter) begin(to partitionLog, records []*kgo.Record) ([]int64, error) {
	if err := w.conn.BeginTransaction(); err != nil {
		return nil, fmt.Errorf("Failed to begin a transaction in the source: %w", err)
	}

	copies := make([]*kgo.Record, len(records))
	for i, r := range records {
		copies[i] = &kgo.Record{
			Topic: to.topic.Topic, Partition: to.partition, Key: r.Key, Value: r.Value, Headers: r.Headers, Timestamp: r.Timestamp,
		}
	}

	// A context does not end the retries of a batch whose outcome is unknown, but closing the client does.
	deadline := time.AfterFunc(w.conn.Timeout, w.conn.Close)
	began := time.Now()
	err := w.conn.ProduceSync(context.Background(), copies...).FirstErr()

	// Transactions grow while the source is fast, and return to the minimum size after a slow one.
	w.maxBytes = min(w.maxBytes+minTransactionBytes, maxTransactionBytes)
	if time.Since(began) > 2*time.Second {
		w.maxBytes = minTransactionBytes
	}

	switch {
	case !deadline.Stop():
		return nil, fmt.Errorf("The source did not acknowledge the records for %s within %s. Run the command again.", to, w.conn.Timeout)
	case errors.Is(err, kerr.MessageTooLarge):
		return nil, fmt.Errorf("A record of %s is too large before compression. Raise the topic's max.message.bytes in the source: %w", to, err)
	case errors.Is(err, kerr.InvalidTimestamp):
		return nil, fmt.Errorf("The source rejects a timestamp in %s. Raise the topic's message.timestamp.*.max.ms there: %w", to, err)
	case err != nil:
		return nil, fmt.Errorf("Failed to write to %s in the source: %w", to, err)
	}

	offsets := make([]int64, len(copies))
	for i, r := range copies {
		offsets[i] = r.Offset
	}
	return offsets, nil
}

// commit adds an offset with its metadata to the transaction, and commits that.
func (w *transactionWriter) commit(to partitionLog, offset int64, text string) error {
	err := w.do("store the progress in group "+w.name, func(ctx context.Context) error {
		id, epoch, err := w.conn.ProducerID(ctx)
		if err != nil {
			return err
		}

		add := kmsg.AddOffsetsToTxnRequest{TransactionalID: w.name, Group: w.name, ProducerID: id, ProducerEpoch: epoch}
		added, err := add.RequestWith(ctx, w.conn)
		if err != nil {
			return err
		}
		if err := kerr.ErrorForCode(added.ErrorCode); err != nil {
			return err
		}

		req := kmsg.NewPtrTxnOffsetCommitRequest()
		req.TransactionalID, req.Group = w.name, w.name
		req.ProducerID, req.ProducerEpoch = id, epoch
		req.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: to.topic.Topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{
			{Partition: to.partition, Offset: offset, LeaderEpoch: -1, Metadata: &text},
		}}}
		resp, err := req.RequestWith(ctx, w.conn)
		if err != nil {
			return err
		}
		if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
			return errors.New("the response has no result for the partition")
		}
		return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
	})
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(context.Background(), w.conn.Timeout)
	defer cancel()
	if err := w.conn.EndTransaction(ctx, kgo.TryCommit); err != nil {
		return fmt.Errorf("Failed to commit a transaction in the source: %w", err)
	}
	return nil
}

// close aborts the open transaction, if there is one.
func (w *transactionWriter) close() {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	_ = w.conn.EndTransaction(ctx, kgo.TryAbort) // otherwise its timeout or the next writer aborts it
	w.conn.Close()
}
