package sampler

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
)

// Transactions is an immutable snapshot of the open transactions.
type Transactions struct {
	At            time.Time
	Open          []*Transaction                       // sorted by producer ID
	stableOffsets map[clusterinfo.TopicPartition]int64 // last stable offsets of partitions with open transactions
	hangingSince  map[HangingTransaction]time.Time     // when each was first seen
	Missing       error                                // set if some coordinators did not respond
	TooOld        bool                                 // the brokers do not support ListTransactions
}

// Transaction describes a producer's current or last transaction.
type Transaction struct {
	ID, State   string
	Coordinator int32 // -1 if unknown
	Producer    int64
	Epoch       int32 // -1 if unknown
	TimeoutMs   int32
	Began       int64 // Unix time in milliseconds, or -1 if unknown
	Partitions  []TransactionPartition
	MayBeHidden bool // no coordinator lists it, either because it is hanging or because ACLs hide its ID
}

// TransactionPartition is a partition that is part of a transaction.
type TransactionPartition struct {
	clusterinfo.TopicPartition
	From    int64               // offset of the transaction's first record, or -1 if unknown
	Hanging *HangingTransaction // nil if the coordinator is tracking it
	Last    int64               // timestamp of the last record, if hanging
}

// HangingTransaction is a transaction that is open in a partition but unknown to every coordinator (KIP-664).
type HangingTransaction struct {
	clusterinfo.TopicPartition
	Producer         int64
	Epoch            int32
	From             int64
	CoordinatorEpoch int32
}

// hangingAfter is how long a transaction must be unknown before it is reported as hanging. The delay allows for a
// leader change in __transaction_state.
const hangingAfter = 5 * time.Second

// The states of an open transaction, as Kafka names them.
const (
	Ongoing       = "Ongoing"
	PrepareCommit = "PrepareCommit"
	PrepareAbort  = "PrepareAbort"
)

// fetchTransactions finds the open transactions, both those known to a coordinator and those that hold back a
// partition's last stable offset.
func (s *Sampler) fetchTransactions(ctx context.Context, prev *Transactions) (*Transactions, error) {
	next := &Transactions{At: s.Now(), hangingSince: map[HangingTransaction]time.Time{}}
	// Query the coordinators first, so that a transaction that ends between the requests is not mistaken for a hanging
	// one.
	known, err := s.listTransactions(ctx, nil, Ongoing, PrepareCommit, PrepareAbort)
	switch {
	case err != nil && failure.Unsupported(err):
		next.TooOld = true
	case err != nil && len(known) == 0:
		return nil, err
	default:
		next.Missing = err
		s.DescribeTransactions(ctx, known)
	}

	ends := s.Ends.Fresh(ctx, s.Now, LiveAge)
	if ends == nil {
		return nil, errors.Join(s.Ends.Problem(), context.DeadlineExceeded)
	}
	next.stableOffsets = s.findStableOffsets(ctx, ends)
	if !next.TooOld {
		next.combine(known, prev, s.findOpenProducers(ctx, next.stableOffsets), s.coordinatorsOnline())
		s.findHangingIDs(ctx, next)
	}

	slices.SortFunc(next.Open, func(a, b *Transaction) int { return cmp.Compare(a.Producer, b.Producer) })
	return next, nil
}

// coordinatorsOnline reports whether every partition of __transaction_state has a leader. If not, the list of
// transactions is incomplete.
func (s *Sampler) coordinatorsOnline() bool {
	m := s.Meta.Newest.Load()
	if m == nil {
		return false
	}
	t := m.Topics["__transaction_state"]
	return t == nil || t.Offline == 0
}

// listTransactions lists the transactional IDs of all coordinators, optionally filtered by producer ID and state. If
// some coordinators fail, it returns the partial results along with an error.
func (s *Sampler) listTransactions(ctx context.Context, producers []int64, states ...string) ([]*Transaction, error) {
	req := kmsg.NewPtrListTransactionsRequest()
	req.StateFilters, req.ProducerIDFilters = states, producers

	var found []*Transaction
	var failed error
	for _, shard := range s.Client.RequestSharded(ctx, req) {
		err := shard.Err
		if err == nil {
			err = kerr.ErrorForCode(shard.Resp.(*kmsg.ListTransactionsResponse).ErrorCode)
		}
		if err != nil {
			failed = err
			continue
		}
		for _, listed := range shard.Resp.(*kmsg.ListTransactionsResponse).TransactionStates {
			found = append(found, &Transaction{ID: listed.TransactionalID, State: listed.TransactionState, Coordinator: shard.Meta.NodeID,
				Producer: listed.ProducerID, Epoch: -1, Began: -1})
		}
	}
	return found, failed
}

// maxDescribed is the maximum number of transactional IDs or partitions in one request.
const maxDescribed = 1000

// DescribeTransactions fills in the details of the given transactions. Those that have expired or moved to another
// coordinator are left unchanged.
func (s *Sampler) DescribeTransactions(ctx context.Context, all []*Transaction) {
	byBroker := map[int32][]*Transaction{}
	for _, txn := range all {
		byBroker[txn.Coordinator] = append(byBroker[txn.Coordinator], txn)
	}

	var pending sync.WaitGroup
	for broker, list := range byBroker {
		pending.Go(func() {
			for part := range slices.Chunk(list, maxDescribed) {
				s.describeAtBroker(ctx, broker, part)
			}
		})
	}
	pending.Wait()
}

func (s *Sampler) describeAtBroker(ctx context.Context, broker int32, list []*Transaction) {
	req := kmsg.NewPtrDescribeTransactionsRequest()
	byID := make(map[string]*Transaction, len(list))
	for _, txn := range list {
		req.TransactionalIDs = append(req.TransactionalIDs, txn.ID)
		byID[txn.ID] = txn
	}

	resp, err := s.Client.Broker(int(broker)).RetriableRequest(ctx, req)
	if err != nil {
		return
	}

	for _, described := range resp.(*kmsg.DescribeTransactionsResponse).TransactionStates {
		txn := byID[described.TransactionalID]
		if txn == nil || described.ErrorCode != 0 {
			continue
		}

		txn.State = described.State
		txn.Producer = described.ProducerID
		txn.Epoch = int32(described.ProducerEpoch)
		txn.TimeoutMs = described.TimeoutMillis
		txn.Began = described.StartTimestamp

		for _, t := range described.Topics {
			for _, p := range t.Partitions {
				txn.Partitions = append(txn.Partitions, TransactionPartition{TopicPartition: clusterinfo.TopicPartition{Topic: t.Topic, Partition: p},
					From: -1})
			}
		}
		slices.SortFunc(txn.Partitions, func(a, b TransactionPartition) int {
			return clusterinfo.ComparePartitions(a.TopicPartition, b.TopicPartition)
		})
	}
}

// findStableOffsets returns the last stable offsets of partitions with open transactions.
func (s *Sampler) findStableOffsets(ctx context.Context, e *Ends) map[clusterinfo.TopicPartition]int64 {
	query := map[clusterinfo.TopicPartition]int64{}
	for topic, list := range e.Topics {
		for p, ends := range list {
			if ends.Err == nil && ends.End > max(0, ends.Start) {
				query[clusterinfo.TopicPartition{Topic: topic, Partition: int32(p)}] = clusterinfo.AtEnd
			}
		}
	}

	stableOffsets := map[clusterinfo.TopicPartition]int64{}
	for p, l := range s.ListOffsets(ctx, readCommitted, query) {
		if l.Err == nil && l.Offset < e.Get(p.Topic, p.Partition).End {
			stableOffsets[p] = l.Offset
		}
	}
	return stableOffsets
}

// openProducer is a producer with an open transaction in a partition.
type openProducer struct {
	HangingTransaction
	last int64 // timestamp of its last record
}

// findOpenProducers returns the producers that have an open transaction in any of the given partitions.
func (s *Sampler) findOpenProducers(ctx context.Context, stableOffsets map[clusterinfo.TopicPartition]int64) []openProducer {
	partitions := make([]clusterinfo.TopicPartition, 0, len(stableOffsets))
	for p := range stableOffsets {
		if s.Denials.Recent(failure.DenialKey{Request: "DescribeProducers", Resource: p.Topic}, s.Now()) == nil {
			partitions = append(partitions, p)
		}
	}
	slices.SortFunc(partitions, clusterinfo.ComparePartitions)

	var open []openProducer
	for part := range slices.Chunk(partitions, maxDescribed) {
		req := kmsg.NewPtrDescribeProducersRequest()
		for _, p := range part {
			if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.Topic {
				t := kmsg.NewDescribeProducersRequestTopic()
				t.Topic = p.Topic
				req.Topics = append(req.Topics, t)
			}
			last := &req.Topics[len(req.Topics)-1]
			last.Partitions = append(last.Partitions, p.Partition)
		}

		for _, shard := range s.Client.RequestSharded(ctx, req) {
			if shard.Err == nil {
				open = s.appendOpen(open, shard.Resp.(*kmsg.DescribeProducersResponse))
			}
		}
	}
	return open
}

// appendOpen appends the producers in a response that have an open transaction. It also records the topics that were denied.
func (s *Sampler) appendOpen(open []openProducer, resp *kmsg.DescribeProducersResponse) []openProducer {
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			s.Denials.Record(failure.DenialKey{Request: "DescribeProducers", Resource: t.Topic}, s.Now(), kerr.ErrorForCode(p.ErrorCode))
			for _, producer := range p.ActiveProducers {
				if producer.CurrentTxnStartOffset >= 0 {
					txn := HangingTransaction{
						TopicPartition:   clusterinfo.TopicPartition{Topic: t.Topic, Partition: p.Partition},
						Producer:         producer.ProducerID,
						Epoch:            producer.ProducerEpoch,
						From:             producer.CurrentTxnStartOffset,
						CoordinatorEpoch: producer.CoordinatorEpoch,
					}
					open = append(open, openProducer{HangingTransaction: txn, last: producer.LastTimestamp})
				}
			}
		}
	}
	return open
}

// combine merges the coordinators' and the partition leaders' views. A transaction that is open in a partition but
// unknown to the coordinators is hanging, provided that all coordinators responded (allKnown).
func (t *Transactions) combine(known []*Transaction, prev *Transactions, open []openProducer, allKnown bool) {
	byProducer := make(map[int64]*Transaction, len(known))
	for _, txn := range known {
		// A previous coordinator may also have listed it.
		if was := byProducer[txn.Producer]; txn.Open() && (was == nil || was.Epoch < 0) {
			byProducer[txn.Producer] = txn
		}
	}

	var unknown []openProducer
	for _, producer := range open {
		txn := byProducer[producer.Producer]
		if txn == nil || !txn.setStart(producer) {
			unknown = append(unknown, producer)
		}
	}
	if !allKnown || t.Missing != nil {
		unknown = nil
	}

	// The time at which each was first seen is carried from poll to poll. It is listed once it has been unknown for hangingAfter.
	for _, producer := range unknown {
		since := t.At
		if prev != nil {
			if was, ok := prev.hangingSince[producer.HangingTransaction]; ok {
				since = was
			}
		}
		t.hangingSince[producer.HangingTransaction] = since
		if t.At.Sub(since) < hangingAfter {
			continue
		}

		txn := byProducer[producer.Producer]
		if txn == nil {
			txn = &Transaction{Coordinator: -1, Producer: producer.Producer, Epoch: producer.Epoch, Began: producer.last}
			byProducer[producer.Producer] = txn
		}
		txn.Partitions = append(txn.Partitions, TransactionPartition{
			TopicPartition: producer.TopicPartition, From: producer.From, Hanging: &producer.HangingTransaction, Last: producer.last,
		})
	}

	for _, txn := range byProducer {
		slices.SortFunc(txn.Partitions, func(a, b TransactionPartition) int {
			return clusterinfo.ComparePartitions(a.TopicPartition, b.TopicPartition)
		})
		t.Open = append(t.Open, txn)
	}
}

// Open reports whether the transaction has not completed yet.
func (t *Transaction) Open() bool {
	return t.State == Ongoing || t.State == PrepareCommit || t.State == PrepareAbort
}

// setStart records where a transaction starts in a partition. It returns false if the
// transaction does not include the partition.
func (t *Transaction) setStart(producer openProducer) bool {
	at, ok := slices.BinarySearchFunc(t.Partitions, producer.TopicPartition, func(p TransactionPartition, at clusterinfo.TopicPartition) int {
		return clusterinfo.ComparePartitions(p.TopicPartition, at)
	})
	if ok {
		t.Partitions[at].From = producer.From
	}
	return ok
}

// findHangingIDs looks up the transactional IDs of producers with hanging transactions.
func (s *Sampler) findHangingIDs(ctx context.Context, transactions *Transactions) {
	withoutID := map[int64]*Transaction{}
	for _, txn := range transactions.Open {
		if txn.Coordinator < 0 {
			withoutID[txn.Producer] = txn
		}
	}
	if len(withoutID) == 0 {
		return
	}

	found, _ := s.listTransactions(ctx, slices.Sorted(maps.Keys(withoutID))) // on error, the page shows only the producer ID
	for _, listed := range found {
		if txn := withoutID[listed.Producer]; txn != nil {
			txn.ID, txn.State, txn.Coordinator = listed.ID, listed.State, listed.Coordinator
		}
	}

	hidden := s.mayHideIDs(ctx)
	for _, txn := range withoutID {
		if hidden && txn.ID == "" {
			txn.State, txn.MayBeHidden = Ongoing, true
		}
	}
}

// mayHideIDs is false only if the cluster is known to have no authorizer.
func (s *Sampler) mayHideIDs(ctx context.Context) bool {
	err := s.Denials.UnlessDenied(failure.DenialKey{Request: "DescribeAcls"}, s.Now, func() error {
		secured, err := connpool.HasAuthorizer(ctx, connpool.Optional(s.RequestAny))
		if secured {
			return kerr.ClusterAuthorizationFailed // pauses the requests, which the broker may log as denied
		}
		return err
	})
	return err != nil
}

// Hanging reports whether the transaction is open in a partition but not listed by its coordinator. See also MayBeHidden.
func (t *Transaction) Hanging() bool {
	return slices.ContainsFunc(t.Partitions, func(p TransactionPartition) bool { return p.Hanging != nil })
}

// Get returns the open transaction of a producer, or nil.
func (t *Transactions) Get(producer int64) *Transaction {
	at, ok := slices.BinarySearchFunc(t.Open, producer, func(txn *Transaction, p int64) int { return cmp.Compare(txn.Producer, p) })
	if !ok {
		return nil
	}
	return t.Open[at]
}

// TransactionalIDs is an immutable snapshot of all transactional IDs.
type TransactionalIDs struct {
	all     []*Transaction // sorted by ID
	Missing error
}

func (s *Sampler) fetchTransactionalIDs(ctx context.Context, _ *TransactionalIDs) (*TransactionalIDs, error) {
	found, err := s.listTransactions(ctx, nil)
	if err != nil && len(found) == 0 {
		return nil, err
	}
	slices.SortStableFunc(found, func(a, b *Transaction) int { return cmp.Compare(a.ID, b.ID) })
	found = slices.CompactFunc(found, func(a, b *Transaction) bool { return a.ID == b.ID })
	return &TransactionalIDs{found, err}, nil
}

// maxTransactionsAge is the age at which a snapshot of transactions expires. Transactions are polled only on demand.
const maxTransactionsAge = 15 * time.Second

// LatestTransactions returns the open transactions, or nil if no recent snapshot is available.
func (s *Sampler) LatestTransactions(ctx context.Context) *Transactions {
	if s.Ends.manual { // nothing polls for a command, which gets the transactions in the topics of its latest LoadEnds
		t, _ := s.fetchTransactions(ctx, nil)
		return t
	}

	if t := s.Transactions.Newest.Load(); t != nil && s.Now().Sub(t.At) > maxTransactionsAge && s.Transactions.Problem() == nil {
		s.AwaitRefresh(ctx, s.Transactions)
	}
	if t := s.Transactions.Fresh(ctx, s.Now, s.Transactions.Interval()); t != nil && s.Now().Sub(t.At) <= maxTransactionsAge {
		return t
	}
	return nil
}

// WithIdle returns the open transactions, followed by the transactional IDs that have none.
func (t *Transactions) WithIdle(ids *TransactionalIDs) []*Transaction {
	open := make(map[string]bool, len(t.Open))
	for _, txn := range t.Open {
		open[txn.ID] = true
	}

	all := slices.Clone(t.Open)
	for _, txn := range ids.all {
		if !open[txn.ID] {
			all = append(all, txn)
		}
	}
	return all
}

// WithDetails returns a copy of rows in which the transactional IDs without an open transaction are described.
func (s *Sampler) WithDetails(ctx context.Context, rows []*Transaction) []*Transaction {
	full := slices.Clone(rows)
	var query []*Transaction
	for i, txn := range rows {
		if txn.Epoch < 0 && txn.Coordinator >= 0 { // listed by a coordinator, but not described
			own := *txn
			full[i] = &own
			query = append(query, &own)
		}
	}

	const timeout = 2 * time.Second
	pending, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	s.DescribeTransactions(pending, query)
	return full
}

// LastTransaction returns the most recent transaction of a producer that has no open transaction.
func (s *Sampler) LastTransaction(ctx context.Context, producer int64) (*Transaction, error) {
	found, err := s.listTransactions(ctx, []int64{producer})
	if len(found) == 0 {
		if err != nil {
			return nil, err
		}
		return nil, &failure.Error{
			Status: 404, Code: kerr.TransactionalIDNotFound.Message,
			Message: "Producer ID " + strconv.FormatInt(producer, 10) +
				" has no open transaction and is unknown to the transaction coordinators.",
		}
	}

	s.DescribeTransactions(ctx, found)
	slices.SortFunc(found, func(a, b *Transaction) int { return cmp.Compare(b.Epoch, a.Epoch) })
	return found[0], nil
}
