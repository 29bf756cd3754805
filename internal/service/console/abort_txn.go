package console

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// abortTransaction aborts an open transaction through its coordinator. A hanging transaction, which no coordinator
// tracks, is aborted by writing the markers directly.
func (c *call) abortTransaction(in view.AbortTransaction) (view.AbortedTransaction, error) {
	cluster := c.cluster
	producer, err := c.producerID()
	if err != nil {
		return view.AbortedTransaction{}, err
	}

	// A real abort waits briefly for a new snapshot, and uses the old one if none arrives. The epoch and the start time then show whether
	// the open transaction is still the one that the user saw.
	if !c.DryRun {
		cluster.AwaitRefresh(c, cluster.Transactions)
	}
	snapshot, err := c.latestTransactions(cluster)
	if err != nil {
		return view.AbortedTransaction{}, err
	}

	txn := snapshot.Get(producer)
	if txn == nil || txn.Epoch != in.Epoch {
		return view.AbortedTransaction{}, transactionEnded()
	}
	if !txn.Hanging() && in.Began != nil && int64(*in.Began) != txn.Began {
		return view.AbortedTransaction{}, transactionEnded() // the producer has begun another one in the same epoch
	}

	var done view.AbortedTransaction
	if txn.Hanging() {
		done, err = c.abortHanging(cluster, txn)
	} else {
		done, err = c.abortAtCoordinator(cluster, txn)
	}
	done.DryRun = c.DryRun
	if err != nil || c.DryRun || done.Blocked != "" {
		return done, err
	}

	c.LogChange(history.Event{Sentence: done.Message})
	cluster.AwaitRefresh(c, cluster.Transactions)
	return done, nil
}

func transactionEnded() error {
	return &failure.Error{Status: 409, Code: kerr.InvalidTxnState.Message, Message: "The transaction has already ended.",
		Hint: "If the producer has started a new transaction, it is listed on this page."}
}

// transactionName returns a noun phrase that identifies a transaction in user-facing text.
func transactionName(s *sampler.Transaction) string {
	if s.ID == "" {
		return fmt.Sprintf("the transaction of producer %d", s.Producer)
	}
	return fmt.Sprintf("transaction %s of producer %d", wording.Clip(s.ID, 200), s.Producer)
}

// abortAtCoordinator sends InitProducerId for the transactional ID, as a new producer would. The coordinator then
// aborts the open transaction and fences the old producer.
func (c *call) abortAtCoordinator(cluster *cluster, txn *sampler.Transaction) (view.AbortedTransaction, error) {
	done := view.AbortedTransaction{Done: jsontype.Done{
		Command: cluster.ToolCommand("kafka-transactions", "forceTerminateTransaction", "--transactionalId", txn.ID).String(),
		Message: fmt.Sprintf("%s will be aborted in %s.", capitalize(transactionName(txn)), wording.Count(len(txn.Partitions), "partition")),
	}}
	if txn.State != sampler.Ongoing {
		done.Blocked = cluster.explainPendingCompletion(txn)
		return done, nil
	}
	if c.DryRun {
		return done, nil
	}

	done.Message = fmt.Sprintf("%s was aborted and the producer was fenced.", capitalize(transactionName(txn)))
	ended, err := cluster.fence(c, txn)
	if !ended {
		done.Warnings = append(done.Warnings, "Some abort markers have not been written yet. read_committed consumers will resume once "+
			"every partition has its marker.")
	}
	return done, err
}

// explainPendingCompletion explains why a transaction is still open although its outcome is decided.
func (k *cluster) explainPendingCompletion(txn *sampler.Transaction) string {
	outcome := map[string]string{sampler.PrepareCommit: "committed", sampler.PrepareAbort: "aborted"}[txn.State]
	text := fmt.Sprintf("The transaction is already being %s (%s). It completes once a marker has been written to every "+
		"partition.", outcome, txn.State)

	meta := k.Meta.Newest.Load()
	for _, p := range txn.Partitions {
		if t := meta.Topics[p.Topic]; t != nil && int(p.Partition) < len(t.Partitions) && t.Partitions[p.Partition].Leader < 0 {
			return text + fmt.Sprintf(" Partition %s-%d has no leader. Start the brokers that host its replicas.", p.Topic, p.Partition)
		}
	}
	return text
}

// fence sends InitProducerId with the producer ID and epoch of txn, so that the coordinator rejects it if the producer has a
// newer epoch. Without an error, ended is false if the abort has started but awaitEnd has not seen it complete.
func (k *cluster) fence(ctx context.Context, txn *sampler.Transaction) (ended bool, err error) {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = &txn.ID, txn.TimeoutMs
	req.ProducerID, req.ProducerEpoch = txn.Producer, int16(txn.Epoch)

	resp, err := k.Client.Request(ctx, req)
	if err != nil {
		return false, err
	}

	err = kerr.ErrorForCode(resp.(*kmsg.InitProducerIDResponse).ErrorCode)
	switch {
	case errors.Is(err, kerr.ConcurrentTransactions):
		return k.awaitEnd(ctx, txn), nil
	case errors.Is(err, kerr.ProducerFenced), errors.Is(err, kerr.InvalidProducerEpoch), errors.Is(err, kerr.InvalidProducerIDMapping):
		return false, transactionEnded()
	}
	return err == nil, err
}

// awaitEnd waits up to five seconds for all markers of a completing transaction to be written, and reports whether they
// were.
func (k *cluster) awaitEnd(ctx context.Context, txn *sampler.Transaction) bool {
	const timeout, pause = 5 * time.Second, 100 * time.Millisecond
	waitCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	// An ongoing transaction with another epoch is a new one, so the old one has ended.
	for sched.Sleep(waitCtx, pause) == nil {
		current := sampler.Transaction{ID: txn.ID, Coordinator: txn.Coordinator, State: txn.State, Epoch: txn.Epoch}
		k.DescribeTransactions(waitCtx, []*sampler.Transaction{&current})
		if !current.Open() || (current.State == sampler.Ongoing && current.Epoch != txn.Epoch) {
			return true
		}
	}
	return false
}

// abortHanging writes abort markers for a transaction that no coordinator tracks.
func (c *call) abortHanging(cluster *cluster, txn *sampler.Transaction) (view.AbortedTransaction, error) {
	var done view.AbortedTransaction
	req := kmsg.NewPtrWriteTxnMarkersRequest()
	var commands []string
	lastWrite := int64(0) // the time of the latest write to a hanging partition, in Unix milliseconds
	for _, partition := range txn.Partitions {
		if partition.Hanging == nil {
			continue
		}
		lastWrite = max(lastWrite, partition.Last)
		commands = append(commands, cluster.ToolCommand("kafka-transactions", "abort", "--topic", partition.Topic,
			"--partition", text(partition.Partition),
			"--start-offset", strconv.FormatInt(partition.From, 10)).String())
		// The marker is an abort marker, because Committed is left false.
		marker := kmsg.NewWriteTxnMarkersRequestMarker()
		marker.ProducerID, marker.ProducerEpoch = partition.Hanging.Producer, int16(partition.Hanging.Epoch)
		marker.CoordinatorEpoch = max(0, partition.Hanging.CoordinatorEpoch) // unknown before the producer's first marker
		topic := kmsg.NewWriteTxnMarkersRequestMarkerTopic()
		topic.Topic, topic.Partitions = partition.Topic, []int32{partition.Partition}
		marker.Topics = append(marker.Topics, topic)
		req.Markers = append(req.Markers, marker)
	}

	done.Command = strings.Join(commands, " && ")
	done.Message = fmt.Sprintf("%s will be aborted in %s.", capitalize(transactionName(txn)), wording.Count(len(req.Markers), "partition"))

	maxMs := cluster.MaxTransactionMs.Load()
	if cluster.Now().UnixMilli()-lastWrite <= maxMs {
		done.Blocked = fmt.Sprintf(
			"The transaction was last written to less than %s ago. No coordinator lists it, but the console may lack permission to describe "+
				"every transaction, and aborting part of an active transaction would break its atomicity. Try again after "+
				"transaction.max.timeout.ms has elapsed.",
			wording.FormatDuration(time.Duration(maxMs)*time.Millisecond))
		return done, nil
	}
	if c.DryRun {
		return done, nil
	}

	aborted := 0
	for _, result := range cluster.writeMarkers(c, req) {
		if result.OK {
			aborted++
		}
		done.Partitions = append(done.Partitions, result)
	}
	if aborted == 0 && len(done.Partitions) > 0 {
		return done, &failure.Error{Status: 502, Code: failure.CodeNotAvailable,
			Message: "Failed to abort the transaction: " + done.Partitions[0].Problem}
	}

	done.Message = fmt.Sprintf("%s was aborted in %s.", capitalize(transactionName(txn)), wording.Count(aborted, "partition"))
	if failed := len(done.Partitions) - aborted; failed > 0 {
		done.Warnings = append(done.Warnings, fmt.Sprintf("The transaction is still open in %s.", wording.Count(failed, "partition")))
	}
	return done, nil
}

// writeMarkers sends a WriteTxnMarkers request and returns the result for each partition.
func (k *cluster) writeMarkers(ctx context.Context, req *kmsg.WriteTxnMarkersRequest) []manage.PartitionResult {
	var results []manage.PartitionResult
	add := func(topic string, partition int32, err error) {
		r := manage.PartitionResult{Topic: topic, Partition: partition, OK: err == nil}
		if err != nil {
			f, _ := failure.Explain(err)
			r.Problem = f.Message
		}
		results = append(results, r)
	}

	for _, shard := range k.Client.RequestSharded(ctx, req) {
		if shard.Err != nil {
			for _, m := range shard.Req.(*kmsg.WriteTxnMarkersRequest).Markers {
				for _, t := range m.Topics {
					for _, p := range t.Partitions {
						add(t.Topic, p, shard.Err)
					}
				}
			}
			continue
		}
		for _, m := range shard.Resp.(*kmsg.WriteTxnMarkersResponse).Markers {
			for _, t := range m.Topics {
				for _, p := range t.Partitions {
					add(t.Topic, p.Partition, kerr.ErrorForCode(p.ErrorCode))
				}
			}
		}
	}
	return results
}

// capitalize capitalizes the first letter of s, which must not be empty.
func capitalize(s string) string { return strings.ToUpper(s[:1]) + s[1:] }
