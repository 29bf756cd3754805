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
func (k *Sampler) fetchTransactions(ctx context.Context, prev *Transactions) (*Transactions, error) {
	t := &Transactions{At: k.Now(), hangingSince: map[HangingTransaction]time.Time{}}
	// Query the coordinators first, so that a transaction that ends between the requests is not mistaken for a hanging
	// one.
	known, err := k.listTransactions(ctx, nil, Ongoing, PrepareCommit, PrepareAbort)
	switch {
	case err != nil && failure.Unsupported(err):
		t.TooOld = true
	case err != nil && len(known) == 0:
		return nil, err
	default:
		t.Missing = err
		k.DescribeTransactions(ctx, known)
	}

	e := k.Ends.Fresh(ctx, k.Now, LiveAge)
	if e == nil {
		return nil, errors.Join(k.Ends.Problem(), context.DeadlineExceeded)
	}
	t.stableOffsets = k.findStableOffsets(ctx, e)
	if !t.TooOld {
		t.combine(known, prev, k.findOpenProducers(ctx, t.stableOffsets), k.coordinatorsOnline())
		k.findHangingIDs(ctx, t)
	}

	slices.SortFunc(t.Open, func(a, b *Transaction) int { return cmp.Compare(a.Producer, b.Producer) })
	return t, nil
}

// coordinatorsOnline reports whether every partition of __transaction_state has a leader. If not, the list of
// transactions is incomplete.
func (k *Sampler) coordinatorsOnline() bool {
	m := k.Meta.Newest.Load()
	if m == nil {
		return false
	}
	t := m.Topics["__transaction_state"]
	return t == nil || t.Offline == 0
}

// listTransactions lists the transactional IDs of all coordinators, optionally filtered by producer ID and state. If
// some coordinators fail, it returns the partial results along with an error.
func (k *Sampler) listTransactions(ctx context.Context, producers []int64, states ...string) ([]*Transaction, error) {
	req := kmsg.NewPtrListTransactionsRequest()
	req.StateFilters, req.ProducerIDFilters = states, producers

	var found []*Transaction
	var failed error
	for _, shard := range k.Client.RequestSharded(ctx, req) {
		err := shard.Err
		if err == nil {
			err = kerr.ErrorForCode(shard.Resp.(*kmsg.ListTransactionsResponse).ErrorCode)
		}
		if err != nil {
			failed = err
			continue
		}
		for _, s := range shard.Resp.(*kmsg.ListTransactionsResponse).TransactionStates {
			found = append(found, &Transaction{ID: s.TransactionalID, State: s.TransactionState, Coordinator: shard.Meta.NodeID,
				Producer: s.ProducerID, Epoch: -1, Began: -1})
		}
	}
	return found, failed
}

// maxDescribed is the maximum number of transactional IDs or partitions in one request.
const maxDescribed = 1000

// DescribeTransactions fills in the details of the given transactions. Those that have expired or moved to another
// coordinator are left unchanged.
func (k *Sampler) DescribeTransactions(ctx context.Context, all []*Transaction) {
	byBroker := map[int32][]*Transaction{}
	for _, s := range all {
		byBroker[s.Coordinator] = append(byBroker[s.Coordinator], s)
	}

	var pending sync.WaitGroup
	for broker, list := range byBroker {
		pending.Go(func() {
			for part := range slices.Chunk(list, maxDescribed) {
				k.describeAtBroker(ctx, broker, part)
			}
		})
	}
	pending.Wait()
}

func (k *Sampler) describeAtBroker(ctx context.Context, broker int32, list []*Transaction) {
	req := kmsg.NewPtrDescribeTransactionsRequest()
	byID := make(map[string]*Transaction, len(list))
	for _, s := range list {
		req.TransactionalIDs = append(req.TransactionalIDs, s.ID)
		byID[s.ID] = s
	}

	resp, err := k.Client.Broker(int(broker)).RetriableRequest(ctx, req)
	if err != nil {
		return
	}

	for _, d := range resp.(*kmsg.DescribeTransactionsResponse).TransactionStates {
		s := byID[d.TransactionalID]
		if s == nil || d.ErrorCode != 0 {
			continue
		}

		s.State = d.State
		s.Producer = d.ProducerID
		s.Epoch = int32(d.ProducerEpoch)
		s.TimeoutMs = d.TimeoutMillis
		s.Began = d.StartTimestamp

		for _, t := range d.Topics {
			for _, p := range t.Partitions {
				s.Partitions = append(s.Partitions, TransactionPartition{TopicPartition: clusterinfo.TopicPartition{Topic: t.Topic, Partition: p},
					From: -1})
			}
		}
		slices.SortFunc(s.Partitions, func(a, b TransactionPartition) int {
			return clusterinfo.ComparePartitions(a.TopicPartition, b.TopicPartition)
		})
	}
}

// findStableOffsets returns the last stable offsets of partitions with open transactions.
func (k *Sampler) findStableOffsets(ctx context.Context, e *Ends) map[clusterinfo.TopicPartition]int64 {
	query := map[clusterinfo.TopicPartition]int64{}
	for topic, list := range e.Topics {
		for p, ends := range list {
			if ends.Err == nil && ends.End > max(0, ends.Start) {
				query[clusterinfo.TopicPartition{Topic: topic, Partition: int32(p)}] = clusterinfo.AtEnd
			}
		}
	}

	const readCommitted = 1
	stableOffsets := map[clusterinfo.TopicPartition]int64{}
	for p, l := range k.ListOffsets(ctx, readCommitted, query) {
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
func (k *Sampler) findOpenProducers(ctx context.Context, stableOffsets map[clusterinfo.TopicPartition]int64) []openProducer {
	partitions := make([]clusterinfo.TopicPartition, 0, len(stableOffsets))
	for p := range stableOffsets {
		if k.Denials.Recent(DenialKey{"DescribeProducers", p.Topic}, k.Now()) == nil {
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

		for _, shard := range k.Client.RequestSharded(ctx, req) {
			if shard.Err == nil {
				open = k.appendOpen(open, shard.Resp.(*kmsg.DescribeProducersResponse))
			}
		}
	}
	return open
}

// appendOpen appends the producers in a response that have an open transaction. It also records the topics that were denied.
func (k *Sampler) appendOpen(open []openProducer, resp *kmsg.DescribeProducersResponse) []openProducer {
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			k.Denials.Record(DenialKey{"DescribeProducers", t.Topic}, k.Now(), kerr.ErrorForCode(p.ErrorCode))
			for _, a := range p.ActiveProducers {
				if a.CurrentTxnStartOffset >= 0 {
					open = append(open, openProducer{
						HangingTransaction{clusterinfo.TopicPartition{Topic: t.Topic, Partition: p.Partition}, a.ProducerID, a.ProducerEpoch,
							a.CurrentTxnStartOffset, a.CoordinatorEpoch},
						a.LastTimestamp,
					})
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
	for _, s := range known {
		// A previous coordinator may also have listed it.
		if was := byProducer[s.Producer]; s.Open() && (was == nil || was.Epoch < 0) {
			byProducer[s.Producer] = s
		}
	}

	var unknown []openProducer
	for _, o := range open {
		s := byProducer[o.Producer]
		if s == nil || !s.setStart(o) {
			unknown = append(unknown, o)
		}
	}
	if !allKnown || t.Missing != nil {
		unknown = nil
	}

	// The time at which each was first seen is carried from poll to poll. It is listed once it has been unknown for hangingAfter.
	for _, o := range unknown {
		since := t.At
		if prev != nil {
			if was, ok := prev.hangingSince[o.HangingTransaction]; ok {
				since = was
			}
		}
		t.hangingSince[o.HangingTransaction] = since
		if t.At.Sub(since) < hangingAfter {
			continue
		}

		s := byProducer[o.Producer]
		if s == nil {
			s = &Transaction{Coordinator: -1, Producer: o.Producer, Epoch: o.Epoch, Began: o.last}
			byProducer[o.Producer] = s
		}
		s.Partitions = append(s.Partitions, TransactionPartition{
			TopicPartition: o.TopicPartition, From: o.From, Hanging: &o.HangingTransaction, Last: o.last,
		})
	}

	for _, s := range byProducer {
		slices.SortFunc(s.Partitions, func(a, b TransactionPartition) int {
			return clusterinfo.ComparePartitions(a.TopicPartition, b.TopicPartition)
		})
		t.Open = append(t.Open, s)
	}
}

// Open reports whether the transaction has not completed yet.
func (s *Transaction) Open() bool {
	return s.State == Ongoing || s.State == PrepareCommit || s.State == PrepareAbort
}

// setStart records where a transaction starts in a partition. It returns false if the
// transaction does not include the partition.
func (s *Transaction) setStart(o openProducer) bool {
	at, ok := slices.BinarySearchFunc(s.Partitions, o.TopicPartition, func(p TransactionPartition, at clusterinfo.TopicPartition) int {
		return clusterinfo.ComparePartitions(p.TopicPartition, at)
	})
	if ok {
		s.Partitions[at].From = o.From
	}
	return ok
}

// findHangingIDs looks up the transactional IDs of producers with hanging transactions.
func (k *Sampler) findHangingIDs(ctx context.Context, t *Transactions) {
	withoutID := map[int64]*Transaction{}
	for _, s := range t.Open {
		if s.Coordinator < 0 {
			withoutID[s.Producer] = s
		}
	}
	if len(withoutID) == 0 {
		return
	}

	found, _ := k.listTransactions(ctx, slices.Sorted(maps.Keys(withoutID))) // on error, the page shows only the producer ID
	for _, f := range found {
		if s := withoutID[f.Producer]; s != nil {
			s.ID, s.State, s.Coordinator = f.ID, f.State, f.Coordinator
		}
	}

	hidden := k.mayHideIDs(ctx)
	for _, s := range withoutID {
		if hidden && s.ID == "" {
			s.State, s.MayBeHidden = Ongoing, true
		}
	}
}

// mayHideIDs is false only if the cluster is known to have no authorizer.
func (k *Sampler) mayHideIDs(ctx context.Context) bool {
	err := k.unlessDenied(DenialKey{Request: "DescribeAcls"}, func() error {
		secured, err := connpool.HasAuthorizer(ctx, connpool.Optional(k.RequestAny))
		if secured {
			return kerr.ClusterAuthorizationFailed // pauses the requests, which the broker may log as denied
		}
		return err
	})
	return err != nil
}

// Hanging reports whether the transaction is open in a partition but not listed by its coordinator. See also MayBeHidden.
func (s *Transaction) Hanging() bool {
	return slices.ContainsFunc(s.Partitions, func(p TransactionPartition) bool { return p.Hanging != nil })
}

// Get returns the open transaction of a producer, or nil.
func (t *Transactions) Get(producer int64) *Transaction {
	at, ok := slices.BinarySearchFunc(t.Open, producer, func(s *Transaction, p int64) int { return cmp.Compare(s.Producer, p) })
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

func (k *Sampler) fetchTransactionalIDs(ctx context.Context, _ *TransactionalIDs) (*TransactionalIDs, error) {
	found, err := k.listTransactions(ctx, nil)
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
func (k *Sampler) LatestTransactions(ctx context.Context) *Transactions {
	if t := k.Transactions.Newest.Load(); t != nil && k.Now().Sub(t.At) > maxTransactionsAge && k.Transactions.Problem() == nil {
		k.AwaitRefresh(ctx, k.Transactions)
	}
	if t := k.Transactions.Fresh(ctx, k.Now, k.Transactions.Interval()); t != nil && k.Now().Sub(t.At) <= maxTransactionsAge {
		return t
	}
	return nil
}

// WithIdle returns the open transactions, followed by the transactional IDs that have none.
func (t *Transactions) WithIdle(ids *TransactionalIDs) []*Transaction {
	open := make(map[string]bool, len(t.Open))
	for _, s := range t.Open {
		open[s.ID] = true
	}

	all := slices.Clone(t.Open)
	for _, s := range ids.all {
		if !open[s.ID] {
			all = append(all, s)
		}
	}
	return all
}

// WithDetails returns a copy of rows in which the transactional IDs without an open transaction are described.
func (k *Sampler) WithDetails(ctx context.Context, rows []*Transaction) []*Transaction {
	full := slices.Clone(rows)
	var query []*Transaction
	for i, s := range rows {
		if s.Epoch < 0 && s.Coordinator >= 0 { // listed by a coordinator, but not described
			own := *s
			full[i] = &own
			query = append(query, &own)
		}
	}

	const timeout = 2 * time.Second
	pending, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	k.DescribeTransactions(pending, query)
	return full
}

// LastTransaction returns the most recent transaction of a producer that has no open transaction.
func (k *Sampler) LastTransaction(ctx context.Context, producer int64) (*Transaction, error) {
	found, err := k.listTransactions(ctx, []int64{producer})
	if len(found) == 0 {
		if err != nil {
			return nil, err
		}
		return nil, &failure.Error{
			Status: 404, Code: kerr.TransactionalIDNotFound.Message,
			Message: "Producer ID " + strconv.FormatInt(producer, 10) + " has no open transaction and is unknown to " +
				"the transaction coordinators.",
		}
	}

	k.DescribeTransactions(ctx, found)
	slices.SortFunc(found, func(a, b *Transaction) int { return cmp.Compare(b.Epoch, a.Epoch) })
	return found[0], nil
}
