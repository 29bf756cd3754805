package simulator

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// buildTransactions creates the transaction coordinator, like package node.
func (p *process) buildTransactions() {
	image := func() *metadata.Image { return p.feed.image }
	ids := txn.NewProducerIDs(func() (txn.Block, error) {
		p.w.producerIDs += 1 << 20
		return txn.Block{First: p.w.producerIDs, Count: 1 << 20}, nil
	})
	_, err := ids.Next() // prefetch a block, so that no request is needed later
	must(err)
	p.txns = txn.New(txn.Options{
		Runtime: p.runtime, Image: image, IDs: ids, Sender: txnSender{p},
		Partitions: func() int32 { return transactionPartitions },
		Config:     txn.Config{MaxTimeoutMs: 60_000, ExpirationMs: 7 * 24 * 3_600_000, ExpirationCheckMs: 3_600_000, CommitTimeoutMs: 2_000},
	})
	p.verifier = txn.NewVerifier(txn.VerifierOptions{
		Runtime: p.runtime, Image: image, Sender: txnSender{p}, Pause: 20 * time.Millisecond, GiveUpAfter: 100 * time.Millisecond,
	})
}

// txnIDs returns the transactional IDs of a run. Those with an even index use the new protocol.
func (w *simulation) txnIDs() []string {
	ids := []string{"new", "old"}
	for i := range w.run.MoreTxns {
		ids = append(ids, fmt.Sprintf("%s %d", ids[i%2], i))
	}
	return ids
}

// transactionPartitions is the number of partitions of __transaction_state.
const transactionPartitions = 2

// txnSender implements txn.Sender. As in a node, its calls block.
type txnSender struct{ p *process }

// WriteTxnMarkers implements txn.Sender.
func (s txnSender) WriteTxnMarkers(broker, _ int32, req *wire.WriteTxnMarkersRequest) (*wire.WriteTxnMarkersResponse, error) {
	if b := s.p.w.backups; b != nil {
		_ = s.p.sleep(context.Background(), time.Duration(b.rng.Int64N(int64(b.params.markerDelay))))
	}
	return roundTrip[*wire.WriteTxnMarkersResponse](s.p, broker, "markers", func(to *process, reply func(any)) { to.serveMarkers(req, reply) })
}

// AddPartitionsToTxn implements txn.Sender.
func (s txnSender) AddPartitionsToTxn(broker int32, req *wire.AddPartitionsToTxnRequest) (*wire.AddPartitionsToTxnResponse, error) {
	return roundTrip[*wire.AddPartitionsToTxnResponse](s.p, broker, "verify", func(to *process, reply func(any)) {
		to.call(func() { reply(to.addForLeaders(req)) })
	})
}

// roundTrip sends a request from a coroutine and waits for the response.
func roundTrip[R any](p *process, broker int32, what string, handle func(to *process, reply func(any))) (R, error) {
	type outcome struct {
		response any
		err      error
	}
	var got *outcome
	p.w.request(p.node.id, p, broker, what, requestLimit, handle, func(response any, err error) { got = &outcome{response, err} })
	stepper{p}.Park(func() bool { return got != nil })
	resp, ok := got.response.(R)
	if !ok && got.err == nil {
		got.err = errLost
	}
	return resp, got.err
}

// markersWait is how long a broker waits for the replication of markers, as in package api.
const markersWait = 500 * time.Millisecond

// serveMarkers handles WriteTxnMarkers like package api.
func (p *process) serveMarkers(req *wire.WriteTxnMarkersRequest, reply func(any)) {
	if !p.feed.published {
		return
	}
	resp := &wire.WriteTxnMarkersResponse{Markers: make([]wire.WriteTxnMarkersResponseWritableTxnMarkerResult, len(req.Markers))}
	left, late := 1, (*event)(nil)
	done := func() {
		if left--; left == 0 {
			p.w.cancel(late)
			reply(resp)
		}
	}
	for i := range req.Markers {
		m, out := &req.Markers[i], &resp.Markers[i]
		out.ProducerId = m.ProducerId
		for _, t := range m.Topics {
			row := wire.WriteTxnMarkersResponseWritableTxnMarkerTopicResult{Name: t.Name,
				Partitions: make([]wire.WriteTxnMarkersResponseWritableTxnMarkerPartitionResult, len(t.PartitionIndexes))}
			for k, number := range t.PartitionIndexes {
				part := &row.Partitions[k]
				part.PartitionIndex, part.ErrorCode = number, wire.RequestTimedOut
				left++
				p.writeMarker(m, t.Name, number, func(code wire.ErrorCode) {
					part.ErrorCode = code
					done()
				})
			}
			out.Topics = append(out.Topics, row)
		}
	}
	if left > 1 {
		late = p.w.after(markersWait, p, "marker timeout", func() {
			if left > 0 {
				left = -1
				reply(resp)
			}
		})
	}
	done()
}

func (p *process) writeMarker(m *wire.WriteTxnMarkersRequestWritableTxnMarker, topic string, number int32, done func(wire.ErrorCode)) {
	bumped := m.TransactionVersion >= 2
	if topic == metadata.OffsetsTopic {
		p.groups.EndTransaction(number, group.Marker{ProducerID: m.ProducerId, ProducerEpoch: m.ProducerEpoch, Commit: m.TransactionResult,
			CoordinatorEpoch: m.CoordinatorEpoch, Bumped: bumped}, done)
		p.wakeFetches()
		return
	}
	part, err := p.replicas.Find(p.feed.image, topic, number)
	if err != nil {
		done(codeOf(err))
		return
	}
	required, epoch, err := part.AppendMarker(replica.Marker{ProducerID: m.ProducerId, ProducerEpoch: m.ProducerEpoch,
		Commit:           m.TransactionResult,
		CoordinatorEpoch: m.CoordinatorEpoch, Bumped: bumped}, p.wallMs())
	if err != nil {
		done(codeOf(err))
		return
	}
	p.wakeFetches()
	p.lastTicket++
	p.tickets[p.lastTicket] = func(code int16) { done(wire.ErrorCode(code)) }
	part.Await(required, epoch, p, p.lastTicket, p.wallMs(), p.wallMs()+markersWait.Milliseconds())
}

// addForLeaders handles the batched form of AddPartitionsToTxn like package api.
func (p *process) addForLeaders(req *wire.AddPartitionsToTxnRequest) *wire.AddPartitionsToTxnResponse {
	adds := make([]txn.Addition, len(req.Transactions))
	for i := range req.Transactions {
		q := &req.Transactions[i]
		adds[i] = txn.Addition{
			TransactionalID: q.TransactionalId, Producer: txn.Producer{ID: q.ProducerId, Epoch: q.ProducerEpoch}, VerifyOnly: q.VerifyOnly,
		}
		for _, t := range q.Topics {
			for _, number := range t.Partitions {
				adds[i].Partitions = append(adds[i].Partitions, commitlog.TopicPartition{Topic: t.Name, Partition: number})
			}
		}
	}
	resp := &wire.AddPartitionsToTxnResponse{}
	codes := p.txns.AddForLeaders(adds)
	p.wakeFetches()
	for i, add := range adds {
		result := wire.AddPartitionsToTxnResponseAddPartitionsToTxnResult{TransactionalId: add.TransactionalID}
		for k, at := range add.Partitions {
			one := wire.AddPartitionsToTxnResponseAddPartitionsToTxnPartitionResult{PartitionIndex: at.Partition, PartitionErrorCode: codes[i][k]}
			place := slices.IndexFunc(result.TopicResults, func(t wire.AddPartitionsToTxnResponseAddPartitionsToTxnTopicResult) bool {
				return t.Name == at.Topic
			})
			if place < 0 {
				place = len(result.TopicResults)
				result.TopicResults = append(result.TopicResults, wire.AddPartitionsToTxnResponseAddPartitionsToTxnTopicResult{Name: at.Topic})
			}
			result.TopicResults[place].ResultsByPartition = append(result.TopicResults[place].ResultsByPartition, one)
		}
		resp.ResultsByTransaction = append(resp.ResultsByTransaction, result)
	}
	return resp
}

// serveTransactional verifies a batch that would start a transaction on this partition, and
// then handles it like any other.
func (p *process) serveTransactional(req *produceRequest, reply func(any)) {
	part, err := p.replicas.FindByID(p.feed.image, req.topic, req.number)
	if err != nil {
		reply(produced{code: codeOf(err), offset: -1})
		return
	}
	id, epoch, needed := part.BeginVerification(req.batch)
	if !needed {
		p.serveProduce(req, reply)
		return
	}
	p.call(func() {
		code := p.verifier.Verify(txn.Addition{TransactionalID: req.transactional, Producer: txn.Producer{ID: id, Epoch: epoch},
			Partitions: []commitlog.TopicPartition{{Topic: part.Topic(), Partition: part.Number()}}, VerifyOnly: !req.adds})[0]
		if code != wire.None {
			reply(produced{code: code, offset: -1})
			return
		}
		part.MarkVerified(id, epoch)
		p.maybePreempt("verified", func() { p.serveProduce(req, reply) })
	})
}

// committedRecords calls fn for the records in a response that a read_committed consumer sees.
func committedRecords(d *wire.FetchResponsePartitionData, from int64, fn func(batch.Header, batch.Record), next *int64) error {
	aborted := slices.Clone(d.AbortedTransactions)
	skipped := map[int64]bool{}
	return batch.ForEach(d.Records, func(h batch.Header, raw []byte) error {
		aborted = slices.DeleteFunc(aborted, func(t wire.FetchResponseAbortedTransaction) bool {
			begun := t.FirstOffset <= h.LastOffset()
			skipped[t.ProducerId] = skipped[t.ProducerId] || begun
			return begun
		})
		if h.IsControl() {
			if m, _, ok, err := batch.ParseMarker(raw); err == nil && ok && !m.Commit {
				delete(skipped, h.ProducerID)
			}
		}
		if h.IsControl() || (h.IsTransactional() && skipped[h.ProducerID]) {
			*next = max(*next, h.LastOffset()+1)
			return nil
		}
		return eachRecordOf(raw, from, fn, next)
	})
}
