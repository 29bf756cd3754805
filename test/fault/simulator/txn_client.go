package simulator

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/test/framework/history"
)

// txnClient runs transactions sequentially. Each writes records to one or two partitions, sometimes commits an offset,
// and then commits or aborts. Each transactional ID has two clients, which fence each other.
type txnClient struct {
	client
	c        *clients
	id       string // transactional ID
	instance int    // index among the clients with this ID
	adds     bool   // uses the new protocol (KIP-890, part 2)

	producer txn.Producer
	begun    bool // the producer ID has been initialized
	sequence map[int32]int32
	conn     uint64 // connection number; changes after each lost response
	idle     bool   // waiting for the next transaction

	at    int // index of the open transaction in the history
	steps []func()
	until time.Duration // deadline for retries
}

// txnTimeout is the producers' transaction timeout. txnRetryTimeout is how long a client keeps retrying.
const (
	txnTimeout      = 3 * time.Second
	txnRetryTimeout = 4 * time.Second
)

func (c *clients) addTxnClients(id string, adds bool) {
	for instance := range 2 {
		t := &txnClient{client: c.client(), c: c, id: id, instance: instance, adds: adds, idle: true, producer: txn.Producer{ID: -1, Epoch: -1}}
		c.txnClients = append(c.txnClients, t)
		// The second client only takes over from time to time.
		t.refresh(t.waitForNext)
	}
}

// waitForNext waits until the next transaction.
func (t *txnClient) waitForNext() {
	t.idle = true
	if t.w.stopped {
		return
	}
	d := t.pause(5*time.Millisecond, 100*time.Millisecond)
	if t.instance > 0 {
		d = t.pause(200*time.Millisecond, 4*time.Second)
		t.begun = false
	}
	t.w.after(d, nil, "transaction", t.start)
}

func (t *txnClient) start() {
	if t.w.stopped {
		t.idle = true
		return
	}
	t.idle, t.until = false, t.w.now()+txnRetryTimeout
	if t.begun {
		t.begin()
		return
	}
	t.init()
}

// request sends a request to the node that the client believes to be the coordinator, which
// handles it in a coroutine.
func (t *txnClient) request(what string, handle func(p *process) any, done func(response any)) {
	to := t.anyNode()
	if topic := t.image.TopicByName(metadata.TransactionTopic); topic != nil {
		if leader := topic.Partition(shard.PartitionOf(t.id, transactionPartitions)).Leader; leader > 0 && t.rng.IntN(20) > 0 {
			to = leader
		}
	}
	t.w.request(t.client.id, nil, to, what, groupWait, func(p *process, reply func(any)) {
		p.call(func() {
			response := handle(p)
			p.wakeFetches()
			reply(response)
		})
		p.wakeFetches()
	}, func(response any, _ error) {
		if response == nil {
			t.c.nextConn++
			t.conn = t.c.nextConn
		}
		done(response)
	})
}

// txnResponse is a coordinator's response.
type txnResponse struct {
	producer txn.Producer
	code     wire.ErrorCode
}

func (t *txnClient) retry(fn func()) {
	t.refresh(func() { t.w.after(t.pause(5*time.Millisecond, 80*time.Millisecond), nil, "retry", fn) })
}

// init initializes the producer for the transactional ID.
func (t *txnClient) init() {
	t.c.nextConn++
	t.conn = t.c.nextConn
	invoked := t.w.now()
	t.request("init", func(p *process) any {
		got, code := p.txns.InitProducerID(t.conn, t.id, int32(txnTimeout.Milliseconds()), txn.Producer{ID: -1, Epoch: -1})
		return txnResponse{got, code}
	}, func(response any) {
		a, ok := response.(txnResponse)
		switch {
		case ok && a.code == wire.None:
			t.producer, t.begun, t.sequence = a.producer, true, map[int32]int32{}
			t.w.note("%s/%d is producer %d/%d", t.id, t.instance, a.producer.ID, a.producer.Epoch)
			t.w.seen.h.Takeovers = append(t.w.seen.h.Takeovers, history.Takeover{ID: t.id, Instance: t.instance, Invoked: invoked, Ended: t.w.now()})
			t.begin()
		case t.w.now() > t.until:
			t.waitForNext()
		default:
			t.retry(t.init)
		}
	})
}

// begin plans a transaction and runs its first step.
func (t *txnClient) begin() {
	t.at = len(t.w.seen.h.Txns)
	t.c.nextTxn++
	one := history.Txn{ID: t.id, Instance: t.instance, Number: t.c.nextTxn, Begun: t.w.now()}
	t.w.seen.h.Txns = append(t.w.seen.h.Txns, one)
	t.until = t.w.now() + txnRetryTimeout
	t.steps = nil
	first := int32(t.rng.IntN(2))
	parts := []int32{first}
	if t.rng.IntN(3) > 0 {
		parts = append(parts, 1-first)
	}
	for _, number := range parts {
		for range 1 + t.rng.IntN(2) {
			t.steps = append(t.steps, func() { t.produce(number) })
		}
	}
	if t.rng.IntN(2) == 0 {
		t.steps = append(t.steps, t.commitOffset)
	}
	commit := t.rng.IntN(5) > 0
	if t.rng.IntN(25) == 0 {
		t.steps = append(t.steps, t.abandon)
	}
	t.steps = append(t.steps, func() { t.end(commit) })
	t.next()
}

func (t *txnClient) next() {
	step := t.steps[0]
	t.steps = t.steps[1:]
	step()
}

// abandon leaves the transaction open, like a client that has crashed. Only the transaction timeout ends it.
func (t *txnClient) abandon() { t.broken() }

// broken abandons the transaction. Unless a commit was already requested, its records must never become visible.
func (t *txnClient) broken() {
	t.begun = false
	t.w.note("%s/%d abandons transaction %d", t.id, t.instance, t.w.seen.h.Txns[t.at].Number)
	t.waitForNext()
}

// add adds the partition to the transaction, which older clients do explicitly.
func (t *txnClient) add(number int32, then func()) {
	if t.adds {
		then()
		return
	}
	producer, conn := t.producer, t.conn
	t.request("add", func(p *process) any {
		return txnResponse{
			code: p.txns.AddPartitions(conn, txn.Addition{
				TransactionalID: t.id, Producer: producer, Partitions: []commitlog.TopicPartition{{Topic: steadyTopic, Partition: number}},
			}),
		}
	}, func(response any) {
		a, ok := response.(txnResponse)
		switch {
		case ok && a.code == wire.None:
			then()
		case t.w.now() > t.until || (ok && !a.code.Retriable()):
			t.broken()
		default:
			t.retry(func() { t.add(number, then) })
		}
	})
}

// produce sends a batch until it is acknowledged.
func (t *txnClient) produce(number int32) {
	topic, mp := t.partition(steadyTopic, number)
	if mp == nil {
		t.retry(func() { t.produce(number) })
		return
	}
	t.add(number, func() {
		o := batch.NoProducer()
		o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = t.producer.ID, t.producer.Epoch, t.sequence[number], true
		builder := batch.NewBuilder(o)
		value := fmt.Sprintf("x%d", t.c.nextValue)
		t.c.nextValue++
		builder.Append(time.Now().UnixMilli(), t.w.orderKey(value), []byte(value))
		t.sequence[number]++
		h := &t.w.seen.h
		h.Produces = append(h.Produces, history.Produce{Partition: t.w.seen.at(steadyTopic, topic.ID, number),
			Producer: fmt.Sprintf("%s %s %d/%d", history.Idempotent, t.id, t.producer.ID, t.producer.Epoch), Value: value, Invoked: t.w.now()})
		h.Txns[t.at].Values = append(h.Txns[t.at].Values, value)
		t.send(&produceRequest{topic: topic.ID, number: number, batch: builder.Build(nil), all: true, waitMs: produceWait.Milliseconds(),
			transactional: t.id, adds: t.adds}, len(h.Produces)-1)
	})
}

func (t *txnClient) send(req *produceRequest, place int) {
	to := t.anyNode()
	if _, mp := t.partition(steadyTopic, req.number); mp != nil && mp.Leader > 0 {
		to = mp.Leader
	}
	t.w.request(t.client.id, nil, to, "produce", produceWait+300*time.Millisecond, func(p *process, reply func(any)) {
		p.serveTransactional(req, reply)
	},
		func(response any, _ error) {
			got, ok := response.(produced)
			switch {
			case ok && got.code == wire.None:
				r := &t.w.seen.h.Produces[place]
				r.Ended, r.Outcome, r.Offset = t.w.now(), history.OK, got.offset
				t.next()
			case t.w.now() > t.until || (ok && !got.code.Retriable()):
				t.broken()
			default:
				t.retry(func() { t.send(req, place) })
			}
		})
}

// groupOf returns the group for which a transactional ID commits offsets.
func groupOf(id string) string { return "group of " + id }

// commitOffset adds an offset to the transaction. Its value is the transaction's number.
func (t *txnClient) commitOffset() {
	one := &t.w.seen.h.Txns[t.at]
	one.Offset = true
	req := &wire.TxnOffsetCommitRequest{TransactionalId: t.id, GroupId: groupOf(t.id), ProducerId: t.producer.ID,
		ProducerEpoch: t.producer.Epoch, GenerationIdOrMemberEpoch: -1,
		Topics: []wire.TxnOffsetCommitRequestTopic{{Name: steadyTopic, Partitions: []wire.TxnOffsetCommitRequestPartition{
			{CommittedOffset: int64(one.Number), CommittedLeaderEpoch: -1}}}}}
	t.sendOffset(req)
}

func (t *txnClient) sendOffset(req *wire.TxnOffsetCommitRequest) {
	offsetAdmin := shard.PartitionOf(req.GroupId, 2)
	at := commitlog.TopicPartition{Topic: metadata.OffsetsTopic, Partition: offsetAdmin}
	if !t.adds {
		producer, conn := t.producer, t.conn
		t.request("add offsets", func(p *process) any {
			return txnResponse{
				code: p.txns.AddPartitions(conn, txn.Addition{TransactionalID: t.id, Producer: producer, Partitions: []commitlog.TopicPartition{at}}),
			}
		}, func(response any) {
			if a, ok := response.(txnResponse); !ok || a.code != wire.None {
				t.retryOffset(req, ok && !a.code.Retriable())
				return
			}
			t.putOffset(req, at)
		})
		return
	}
	t.putOffset(req, at)
}

func (t *txnClient) retryOffset(req *wire.TxnOffsetCommitRequest, fatal bool) {
	if fatal || t.w.now() > t.until {
		t.broken()
		return
	}
	t.retry(func() { t.sendOffset(req) })
}

func (t *txnClient) putOffset(req *wire.TxnOffsetCommitRequest, at commitlog.TopicPartition) {
	to, version := t.anyNode(), int16(3)
	if t.adds {
		version = 5
	}
	if _, mp := t.partition(metadata.OffsetsTopic, at.Partition); mp != nil && mp.Leader > 0 {
		to = mp.Leader
	}
	t.w.request(t.client.id, nil, to, "offset", groupWait, func(p *process, reply func(any)) {
		p.call(func() {
			resp := p.groups.TxnOffsetCommit(version, req, func(int32) wire.ErrorCode {
				return p.verifier.Verify(txn.Addition{TransactionalID: req.TransactionalId,
					Producer:   txn.Producer{ID: req.ProducerId, Epoch: req.ProducerEpoch},
					Partitions: []commitlog.TopicPartition{at}, VerifyOnly: version < 5})[0]
			})
			p.wakeFetches()
			reply(resp.Topics[0].Partitions[0].ErrorCode)
		})
		p.wakeFetches()
	}, func(response any, _ error) {
		code, ok := response.(wire.ErrorCode)
		if ok && code == wire.None {
			t.next()
			return
		}
		t.retryOffset(req, ok && !code.Retriable())
	})
}

// end commits or aborts the transaction, and retries until the outcome is known.
func (t *txnClient) end(commit bool) {
	one := &t.w.seen.h.Txns[t.at]
	if one.Asked == 0 {
		one.Asked, one.Commits = t.w.now(), commit
	}
	producer, conn := t.producer, t.conn
	t.request("end", func(p *process) any {
		got, code := p.txns.End(conn, t.id, producer, commit, t.adds)
		return txnResponse{got, code}
	}, func(response any) {
		a, ok := response.(txnResponse)
		one := &t.w.seen.h.Txns[t.at]
		switch {
		case ok && a.code == wire.None:
			one.Ended, one.Outcome = t.w.now(), history.OK
			if t.adds {
				t.producer, t.sequence = a.producer, map[int32]int32{}
			}
			t.w.note("%s/%d: transaction %d completed, committed=%v", t.id, t.instance, one.Number, commit)
			t.waitForNext()
		case t.w.now() > t.until || (ok && !a.code.Retriable()):
			t.broken() // the outcome is unknown
		default:
			t.retry(func() { t.end(commit) })
		}
	})
}

// unfinishedTransactions describes the transactions that still block read_committed consumers, or returns "" if there
// are none.
func (w *simulation) unfinishedTransactions() string {
	for _, t := range w.clients.txnClients {
		if !t.idle {
			return fmt.Sprintf("%s/%d is in a transaction", t.id, t.instance)
		}
	}
	image := w.newestImage()
	for t := range image.Topics() {
		if strings.HasPrefix(t.Name, "__") {
			continue
		}
		for number, mp := range t.Partitions() {
			part, err := w.node(mp.Leader).proc.replicas.FindByID(image, t.ID, number)
			if err != nil {
				return err.Error()
			}
			if stable, err := part.Log().LastStableOffset(part.HighWatermark()); err != nil || stable != part.HighWatermark() {
				return fmt.Sprintf("I10: a transaction is still open in %s-%d (last stable offset %d, high watermark %d, producers %v): %v",
					t.Name, number, stable, part.HighWatermark(), openProducers(part), err)
			}
		}
	}
	return ""
}

// openProducers returns the producers with an open transaction in a partition, as
// "id/epoch@offset".
func openProducers(part *replica.Partition) []string {
	all, _ := part.Log().ActiveProducers()
	var open []string
	for _, p := range all {
		if p.TxnStartOffset != commitlog.Unknown {
			open = append(open, fmt.Sprintf("%d/%d@%d", p.ProducerID, p.ProducerEpoch, p.TxnStartOffset))
		}
	}
	slices.Sort(open)
	return open
}
