package txn

import (
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// minVerifyBackoff is the initial backoff while a coordinator is still ending the previous transaction. It doubles up
// to VerifierOptions.Pause.
const minVerifyBackoff = time.Millisecond

// Verifier checks with the transaction coordinators that a producer's batch belongs to an open transaction, on behalf
// of the partitions that this broker leads (KIP-890). Without this check, a late batch could create a hanging
// transaction.
type Verifier struct {
	opts   VerifierOptions
	outbox *outbox[*verification]
}

// VerifierOptions configures a Verifier.
type VerifierOptions struct {
	Runtime *shard.Runtime // nil means goroutines and the system clock
	// Image returns the latest metadata image.
	Image  func() *metadata.Image
	Sender Sender
	// Pause is the maximum backoff between attempts (add.partitions.to.txn.retry.backoff.ms). After GiveUpAfter, the
	// retriable error is returned to the client (add.partitions.to.txn.retry.backoff.max.ms).
	Pause, GiveUpAfter time.Duration
}

// verification is an Addition that is queued for, or in flight to, its coordinator.
type verification struct {
	Addition
	result chan []wire.ErrorCode // receives nil if the outcome is unknown
}

// NewVerifier returns a Verifier.
func NewVerifier(o VerifierOptions) *Verifier {
	if o.Runtime == nil {
		o.Runtime = shard.NewRuntime(nil)
	}
	v := &Verifier{opts: o}
	v.outbox = newOutbox(o.Runtime, v.send)
	return v
}

// Close waits for all verifications in progress to complete. Close the Sender first.
func (v *Verifier) Close() { v.outbox.close() }

// Verify adds the partitions to the transaction or, with VerifyOnly, verifies that they belong to it. It blocks and
// returns a code for each partition. All errors are retriable, except those indicating that the producer has no such
// transaction.
func (v *Verifier) Verify(add Addition) []wire.ErrorCode {
	rt := v.opts.Runtime
	backoff := sched.Backoff{Min: minVerifyBackoff, Max: v.opts.Pause}
	begun := rt.MonotonicMs()
	for {
		codes := v.verifyOnce(add)
		stillEnding := slices.Contains(codes, wire.ConcurrentTransactions)
		if !stillEnding || rt.MonotonicMs()-begun >= v.opts.GiveUpAfter.Milliseconds() {
			return codes
		}
		rt.SleepUnless(nil, backoff.Next())
	}
}

// verifyOnce makes one attempt. If the coordinator is unknown or does not respond, all partitions get COORDINATOR_NOT_AVAILABLE.
func (v *Verifier) verifyOnce(add Addition) []wire.ErrorCode {
	item := &verification{Addition: add, result: make(chan []wire.ErrorCode, 1)}
	to, known := v.coordinatorOf(add.TransactionalID)
	if known && v.outbox.add(to, item) {
		sched.Await(v.opts.Runtime.Scheduler, item.result)
		if codes := <-item.result; codes != nil {
			return codes
		}
	}

	codes := make([]wire.ErrorCode, len(add.Partitions))
	for i := range codes {
		codes[i] = wire.CoordinatorNotAvailable
	}
	return codes
}

// coordinatorOf returns the route to the coordinator of a transactional ID. Each partition of
// __transaction_state has its own lane, because a response waits for the partition's commits.
func (v *Verifier) coordinatorOf(id string) (to route, known bool) {
	t := v.opts.Image().TopicByName(Topic)
	if t == nil {
		return route{}, false
	}
	number := shard.PartitionOf(id, int32(t.PartitionCount()))
	leader := t.Partition(number).Leader
	return route{leader, number}, leader != noLeader
}

// send sends all queued verifications to one coordinator.
func (v *Verifier) send(to route, pending []*verification) {
	req := &wire.AddPartitionsToTxnRequest{
		Transactions: make([]wire.AddPartitionsToTxnRequestAddPartitionsToTxnTransaction, len(pending)),
	}
	for i, item := range pending {
		out := &req.Transactions[i]
		out.TransactionalId, out.ProducerId, out.ProducerEpoch = item.TransactionalID, item.Producer.ID, item.Producer.Epoch
		out.VerifyOnly = item.VerifyOnly
		for _, t := range byTopic(item.Partitions) {
			out.Topics = append(out.Topics, wire.AddPartitionsToTxnRequestAddPartitionsToTxnTopic{Name: t.name, Partitions: t.numbers})
		}
	}

	resp, err := v.opts.Sender.AddPartitionsToTxn(to.broker, req)
	for i, item := range pending {
		if err != nil || resp.ErrorCode != wire.None || i >= len(resp.ResultsByTransaction) {
			item.result <- nil
			continue
		}

		codes := make([]wire.ErrorCode, len(item.Partitions))
		for k, p := range item.Partitions {
			codes[k] = addedCode(&resp.ResultsByTransaction[i], p)
		}
		item.result <- codes
	}
}

// addedCode returns the result for a partition, or COORDINATOR_NOT_AVAILABLE if the response omits it.
func addedCode(result *wire.AddPartitionsToTxnResponseAddPartitionsToTxnResult, p commitlog.TopicPartition) wire.ErrorCode {
	for i := range result.TopicResults {
		if t := &result.TopicResults[i]; t.Name == p.Topic {
			for _, r := range t.ResultsByPartition {
				if r.PartitionIndex == p.Partition {
					return r.PartitionErrorCode
				}
			}
		}
	}
	return wire.CoordinatorNotAvailable
}
