package txn

import (
	"time"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// firstVerifyPause is the pause before asking a coordinator again that is still ending the
// previous transaction. It doubles up to VerifierOptions.Pause.
const firstVerifyPause = time.Millisecond

// Verifier asks transaction coordinators whether a producer's batch belongs to an open
// transaction, for the partitions that this broker leads (KIP-890). Otherwise a late batch
// could begin a transaction that nobody ends.
type Verifier struct {
	o      VerifierOptions
	asking *outbox[*verification]
}

// VerifierOptions configures a Verifier.
type VerifierOptions struct {
	Runtime *shard.Runtime // nil: goroutines and the real clock
	// Image returns the newest metadata image.
	Image  func() *metadata.Image
	Sender Sender
	// Pause is the longest pause between two attempts (add.partitions.to.txn.retry.backoff.ms).
	// After Patience the client is told to retry (add.partitions.to.txn.retry.backoff.max.ms).
	Pause, GiveUpAfter time.Duration
}

// verification is an Addition on its way to its coordinator.
type verification struct {
	Addition
	answer chan []wire.ErrorCode // nil: unknown
}

// NewVerifier returns a Verifier.
func NewVerifier(o VerifierOptions) *Verifier {
	if o.Runtime == nil {
		o.Runtime = shard.NewRuntime(nil)
	}
	v := &Verifier{o: o}
	v.asking = newOutbox(o.Runtime, v.send)
	return v
}

// Close answers everything in progress and returns when everything has stopped. Close the
// Sender first.
func (v *Verifier) Close() { v.asking.close() }

// Ask adds the partitions to the transaction or, with VerifyOnly, asks whether they belong to
// it. It blocks and returns a code for each partition. All codes are retriable, except those
// that say that the producer has no such transaction.
func (v *Verifier) Ask(add Addition) []wire.ErrorCode {
	rt, pause := v.o.Runtime, firstVerifyPause
	for begun := rt.MonotonicMs(); ; pause = min(2*pause, v.o.Pause) {
		codes := v.ask(add)
		again := false
		for _, code := range codes {
			again = again || code == wire.ConcurrentTransactions
		}
		if !again || rt.MonotonicMs()-begun >= v.o.GiveUpAfter.Milliseconds() {
			return codes
		}
		rt.Sleep(pause)
	}
}

func (v *Verifier) ask(add Addition) []wire.ErrorCode {
	q := &verification{Addition: add, answer: make(chan []wire.ErrorCode, 1)}
	to, known := v.coordinatorOf(add.TransactionalID)
	if known && v.asking.add(to, q) {
		shard.Await(v.o.Runtime, q.answer)
		if codes := <-q.answer; codes != nil {
			return codes
		}
	}
	codes := make([]wire.ErrorCode, len(add.Partitions))
	for i := range codes {
		codes[i] = wire.CoordinatorNotAvailable
	}
	return codes
}

// coordinatorOf returns the route to the coordinator of a transactional id. Each partition of
// __transaction_state has its own lane, because a response waits for the partition's commits.
func (v *Verifier) coordinatorOf(id string) (to route, known bool) {
	t := v.o.Image().TopicByName(Topic)
	if t == nil {
		return route{}, false
	}
	number := shard.PartitionOf(id, int32(t.PartitionCount()))
	leader := t.Partition(number).Leader
	return route{leader, number}, leader != noLeader
}

// send sends all queued questions to one coordinator.
func (v *Verifier) send(to route, questions []*verification) {
	req := &wire.AddPartitionsToTxnRequest{
		Transactions: make([]wire.AddPartitionsToTxnRequestAddPartitionsToTxnTransaction, len(questions)),
	}
	for i, q := range questions {
		out := &req.Transactions[i]
		out.TransactionalId, out.ProducerId, out.ProducerEpoch = q.TransactionalID, q.Producer.ID, q.Producer.Epoch
		out.VerifyOnly = q.VerifyOnly
		for _, t := range byTopic(q.Partitions) {
			out.Topics = append(out.Topics, wire.AddPartitionsToTxnRequestAddPartitionsToTxnTopic{Name: t.name, Partitions: t.numbers})
		}
	}
	resp, err := v.o.Sender.AddPartitionsToTxn(to.broker, req)
	for i, q := range questions {
		if err != nil || resp.ErrorCode != wire.None || i >= len(resp.ResultsByTransaction) {
			q.answer <- nil
			continue
		}
		codes := make([]wire.ErrorCode, len(q.Partitions))
		for k, p := range q.Partitions {
			codes[k] = addedCode(&resp.ResultsByTransaction[i], p)
		}
		q.answer <- codes
	}
}

func addedCode(result *wire.AddPartitionsToTxnResponseAddPartitionsToTxnResult, p Partition) wire.ErrorCode {
	for i := range result.TopicResults {
		if t := &result.TopicResults[i]; t.Name == p.Topic {
			for _, r := range t.ResultsByPartition {
				if r.PartitionIndex == p.Number {
					return r.PartitionErrorCode
				}
			}
		}
	}
	return wire.CoordinatorNotAvailable
}
