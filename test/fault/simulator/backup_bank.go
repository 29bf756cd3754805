package simulator

import (
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// The bank is an exactly-once application in the style of Kafka Streams. Each partition of the orders topic has a teller, which
// turns every order into a debit and a credit in two other topics, keeps the balances in a compacted changelog, commits its
// position in the same transaction, and purges the orders that it has processed.
const (
	tellers   = 2
	accounts  = 4  // per teller
	maxOrders = 40 // per transaction, so that a batch of postings fits into the smallest segment
	bankGroup = "bank"
	// auditorGroup consumes the credits and commits its offsets without transactions.
	auditorGroup = "auditor"
)

// bank holds what the tellers have sent. It survives a restore, but the tellers do not use it.
type bank struct {
	postings map[string]posting // by record value
	txns     []*bankTxn
}

// posting is a debit or a credit.
type posting struct {
	txn    int
	teller int32
	order  int64 // offset
	amount int
}

type bankTxn struct {
	postings  int
	requested bool // the teller has requested the commit
}

// transferOf derives a transfer from the value of an order. The amounts are small, so that balances often return to zero, which
// is written as a tombstone.
func transferOf(order []byte) (from, to, amount int) {
	n := int(crc32.ChecksumIEEE(order) >> 8)
	return n % accounts, n / accounts % accounts, 1 + n/accounts/accounts%2
}

func accountKey(teller int32, account int) string { return fmt.Sprintf("%d/%d", teller, account) }

// check checks B5 and B6 on the bank's topics.
func (b *bank) check(c *cut) {
	perTxn, sum := map[int]int{}, 0
	var perOrder [tellers]map[int64][2]int // number of debits and credits
	for i := range perOrder {
		perOrder[i] = map[int64][2]int{}
	}
	for _, p := range c.parts {
		side := slices.Index([]string{steadyTopic, creditsTopic}, p.topic)
		if side < 0 {
			continue
		}
		c.visible(p, func(r batch.Record) {
			one := b.postings[string(r.Value)]
			count := perOrder[one.teller][one.order]
			count[side]++
			perOrder[one.teller][one.order] = count
			perTxn[one.txn]++
			sum += one.amount
		})
	}
	for _, number := range slices.Sorted(maps.Keys(perTxn)) {
		if t := b.txns[number]; !t.requested {
			c.fail("B5 transactions", "transaction %d is committed although it never requested that", number)
		} else if perTxn[number] != t.postings {
			c.fail("B5 transactions", "%d of the %d postings of transaction %d are committed", perTxn[number], t.postings, number)
		}
	}
	if sum != 0 {
		c.fail("B5 transactions", "the debits and credits add up to %d", sum)
	}
	for teller := range int32(tellers) {
		b.checkTeller(c, teller, perOrder[teller])
	}
}

// checkTeller checks that the output is exactly the result of the orders below the committed offset.
func (b *bank) checkTeller(c *cut, teller int32, perOrder map[int64][2]int) {
	orders, position := c.part(ordersTopic, teller), c.offset(bankGroup, ordersTopic, teller)
	c.checkOffset(bankGroup, orders, position)
	for order := range position {
		if count := perOrder[order]; count != [2]int{1, 1} {
			c.fail("B6 offsets", "the bank is at %v@%d, but order %d has %d debits and %d credits", orders, position, order, count[0], count[1])
			return
		}
	}
	if int64(len(perOrder)) != position {
		c.fail("B6 offsets", "the bank is at %v@%d, but %d orders have postings", orders, position, len(perOrder))
	}
	var want [accounts]int
	for _, e := range orders.log.entries {
		for _, r := range e.records {
			if from, to, amount := transferOf(r.Value); r.Offset < position {
				want[from] -= amount
				want[to] += amount
			}
		}
	}
	if got := balancesOf(teller, c.latest(balancesTopic)); got != want {
		c.fail("B5 transactions", "the balances after %v@%d are %v instead of %v", orders, position, got, want)
	}
}

func balancesOf(teller int32, changelog map[string][]byte) (balances [accounts]int) {
	for account := range balances {
		balances[account], _ = strconv.Atoi(string(changelog[accountKey(teller, account)])) // no value means 0
	}
	return balances
}

// teller processes one partition of orders. Teller 0 uses the new transaction protocol (KIP-890, part 2), and teller 1 the old.
type teller struct {
	script
	bank   *bank
	number int32
	id     string

	producer  txn.Producer
	conn      uint64
	sequences map[commitlog.TopicPartition]int32
	balances  [accounts]int
	position  int64
	commits   int
	idle      bool // the state is loaded and no transaction is open
}

func (c *clients) addTeller(b *bank, number int32) *teller {
	t := &teller{bank: b, number: number, id: fmt.Sprint("teller ", number)}
	c.perform(&t.script, func() {
		for {
			t.update()
			if t.initialize() && t.load() {
				for t.transact() {
				}
			}
			t.idle = false
			t.sleep(20*time.Millisecond, 100*time.Millisecond)
		}
	})
	return t
}

// retry repeats a request for as long as it returns a retriable error, but at most for txnRetryTimeout.
func (s *script) retry(what string, request func() wire.ErrorCode) bool {
	for until := s.w.now() + txnRetryTimeout; ; {
		code := request()
		if code == wire.None {
			return true
		}
		if !code.Retriable() || s.w.now() > until {
			s.w.note("client %d fails to %s: %v", s.id, what, code)
			return false
		}
		s.retries++
		s.sleep(5*time.Millisecond, 60*time.Millisecond)
		s.update()
	}
}

// leader returns the leader of a partition according to the client's metadata, or else any node.
func (s *script) leader(topic string, number int32) int32 {
	if _, mp := s.partition(topic, number); mp != nil && mp.Leader > 0 {
		return mp.Leader
	}
	return s.anyNode()
}

// call sends a request whose response is only an error code. The caller must not use anything that handle sets unless the
// result is wire.None.
func (s *script) call(to int32, what string, handle func(p *process) wire.ErrorCode) wire.ErrorCode {
	if code, ok := s.request(to, what, groupWait, func(p *process) any { return handle(p) }).(wire.ErrorCode); ok {
		return code
	}
	return wire.RequestTimedOut
}

// callCoordinator sends a request to the transaction coordinator. The producer that it returns replaces the teller's.
func (t *teller) callCoordinator(what string, handle func(c *txn.Coordinator, conn uint64, producer txn.Producer) txnResponse) bool {
	return t.retry(what, func() wire.ErrorCode {
		conn, producer := t.conn, t.producer
		to := t.leader(metadata.TransactionTopic, shard.PartitionOf(t.id, transactionPartitions))
		got, ok := t.request(to, what, groupWait, func(p *process) any { return handle(p.txns, conn, producer) }).(txnResponse)
		if !ok {
			t.reconnect()
			return wire.RequestTimedOut
		}
		if got.code == wire.None && got.producer != t.producer {
			t.producer, t.sequences = got.producer, map[commitlog.TopicPartition]int32{}
		}
		if got.code == wire.ConcurrentTransactions {
			return wire.RequestTimedOut
		}
		return got.code
	})
}

func (t *teller) reconnect() {
	t.w.clients.nextConn++
	t.conn = t.w.clients.nextConn
}

func (t *teller) initialize() bool {
	t.reconnect()
	t.producer = txn.Producer{ID: -1, Epoch: -1}
	return t.callCoordinator("init", func(c *txn.Coordinator, conn uint64, producer txn.Producer) txnResponse {
		got, code := c.InitProducerID(conn, t.id, int32(txnTimeout.Milliseconds()), producer)
		return txnResponse{got, code}
	})
}

// currentLeader returns a partition unless another node has replaced p as its leader. A deposed leader may serve stale state
// for a moment, as in Kafka, which is not what these runs are about.
func (p *process) currentLeader(topic string, number int32) (*replica.Partition, wire.ErrorCode) {
	part, err := p.replicas.Find(p.feed.image, topic, number)
	if err != nil {
		return nil, wire.NotLeaderOrFollower
	}
	t := p.w.seen.latest.TopicByID(part.TopicID())
	if epoch, leads := part.Leads(); !leads || t == nil || t.Partition(number).LeaderEpoch != epoch {
		return nil, wire.NotLeaderOrFollower
	}
	return part, wire.None
}

// fetchOffset returns a group's stable offset, or 0.
func (s *script) fetchOffset(id, topic string, number int32) (offset int64, ok bool) {
	ok = s.retry("fetch an offset", func() wire.ErrorCode {
		at := shard.PartitionOf(id, 2)
		got, ok := s.request(s.leader(metadata.OffsetsTopic, at), "committed", groupWait, func(p *process) any {
			if _, code := p.currentLeader(metadata.OffsetsTopic, at); code != wire.None {
				return nil
			}
			return p.groups.OffsetFetch(7, &wire.OffsetFetchRequest{GroupId: id, RequireStable: true,
				Topics: []wire.OffsetFetchRequestTopic{{Name: topic, PartitionIndexes: []int32{number}}}})
		}).(*wire.OffsetFetchResponse)
		if !ok || got.ErrorCode != wire.None {
			return wire.RequestTimedOut
		}
		offset = max(0, got.Topics[0].Partitions[0].CommittedOffset)
		return got.Topics[0].Partitions[0].ErrorCode
	})
	return offset, ok
}

// load reads the committed position and the changelog.
func (t *teller) load() (ok bool) {
	if t.position, ok = t.fetchOffset(bankGroup, ordersTopic, t.number); !ok {
		return false
	}
	return t.retry("read the changelog", func() wire.ErrorCode {
		changelog, ok := t.request(t.leader(balancesTopic, t.number), "changelog", 10*time.Second, t.serveChangelog).(map[string][]byte)
		if !ok {
			return wire.RequestTimedOut
		}
		t.balances = balancesOf(t.number, changelog)
		return wire.None
	})
}

// serveChangelog returns the latest values in the teller's changelog, or nil. It reads them without pausing if it can, because a
// consumer that takes longer than delete.retention.ms may miss a tombstone.
func (t *teller) serveChangelog(p *process) any {
	part, code := p.currentLeader(balancesTopic, t.number)
	if code != wire.None {
		return nil
	}
	values := map[string][]byte{}
	for next, end := part.Log().StartOffset(), part.Log().EndOffset(); next < end; {
		before, req := next, fetchOf(part.TopicID(), t.number, next)
		req.IsolationLevel = readCommitted
		d := &p.serveConsumer(req).Responses[0].Partitions[0]
		err := committedRecords(d, next, func(_ batch.Header, r batch.Record) { values[string(r.Key)] = slices.Clone(r.Value) }, &next)
		if _, remote := part.Remote(); err != nil || d.ErrorCode != wire.None || (next == before && !remote) {
			return nil
		}
		if next == before {
			_ = p.sleep(context.Background(), 20*time.Millisecond)
		}
	}
	return values
}

// poll returns the records from an offset on, and the offset after them.
func (s *script) poll(topic string, number int32, offset int64) (records []batch.Record, next int64) {
	t, _ := s.partition(topic, number)
	if t == nil {
		s.update()
		return nil, offset
	}
	resp, _ := s.request(s.leader(topic, number), "consume", requestLimit, func(p *process) any {
		return p.serveConsumer(fetchOf(t.ID, number, offset))
	}).(*wire.FetchResponse)
	if resp == nil || len(resp.Responses) == 0 || resp.Responses[0].Partitions[0].ErrorCode != wire.None {
		s.update()
		return nil, offset
	}
	next = offset
	must(eachRecordOf(resp.Responses[0].Partitions[0].Records, offset, func(_ batch.Header, r batch.Record) {
		records = append(records, batch.Record{Offset: r.Offset, Value: slices.Clone(r.Value)})
	}, &next))
	return records, next
}

// transact processes the next orders. It returns false if the teller must start over.
func (t *teller) transact() bool {
	t.idle = true
	t.sleep(time.Millisecond, 80*time.Millisecond)
	orders, next := t.poll(ordersTopic, t.number, t.position)
	if len(orders) == 0 {
		return true
	}
	if len(orders) > maxOrders {
		orders, next = orders[:maxOrders], orders[maxOrders].Offset
	}
	t.idle = false
	b, balances, retries := t.bank, t.balances, t.retries
	one := &bankTxn{postings: 2 * len(orders)}
	b.txns = append(b.txns, one)
	var debits, credits, changes []batch.Record
	for _, order := range orders {
		post := func(amount int) batch.Record {
			value := fmt.Sprint("p", len(b.postings))
			b.postings[value] = posting{len(b.txns) - 1, t.number, order.Offset, amount}
			return batch.Record{Value: []byte(value)}
		}
		from, to, amount := transferOf(order.Value)
		balances[from] -= amount
		balances[to] += amount
		debits, credits = append(debits, post(-amount)), append(credits, post(amount))
	}
	for account, balance := range balances {
		r := batch.Record{Key: []byte(accountKey(t.number, account))}
		if balance != 0 {
			r.Value = []byte(strconv.Itoa(balance))
		}
		if balance != t.balances[account] {
			changes = append(changes, r)
		}
	}
	if !t.produce(steadyTopic, int32(t.rng.IntN(2)), debits) || !t.produce(creditsTopic, int32(t.rng.IntN(2)), credits) ||
		!t.produce(balancesTopic, t.number, changes) || !t.commitOffset(next) || (!t.w.stopped && t.rng.IntN(30) == 0) {
		return false
	}
	t.sleep(0, 40*time.Millisecond)
	commit := t.w.stopped || t.rng.IntN(6) > 0
	one.requested = commit
	if !t.callCoordinator("end", func(c *txn.Coordinator, conn uint64, producer txn.Producer) txnResponse {
		got, code := c.End(conn, t.id, producer, commit, t.number == 0)
		if t.number != 0 {
			got = producer
		}
		return txnResponse{got, code}
	}) {
		return false
	}
	if commit {
		t.balances, t.position = balances, next
		t.commits++
		t.w.note("%s has committed %s-%d@%d", t.id, ordersTopic, t.number, next)
		t.purge()
	}
	// With the old protocol, only a new epoch keeps a delayed request from joining the next transaction.
	return t.number == 0 || t.retries == retries
}

// add adds a partition to the transaction, if the protocol requires it.
func (t *teller) add(at commitlog.TopicPartition) bool {
	return t.number == 0 || t.callCoordinator("add", func(c *txn.Coordinator, conn uint64, producer txn.Producer) txnResponse {
		code := c.AddPartitions(conn, txn.Addition{TransactionalID: t.id, Producer: producer, Partitions: []commitlog.TopicPartition{at}})
		return txnResponse{producer, code}
	})
}

func (t *teller) produce(topic string, number int32, records []batch.Record) bool {
	at := commitlog.TopicPartition{Topic: topic, Partition: number}
	if len(records) == 0 {
		return true
	}
	if !t.add(at) {
		return false
	}
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = t.producer.ID, t.producer.Epoch, t.sequences[at], true
	t.sequences[at] += int32(len(records))
	return t.send(topic, produceRequest{number: number, batch: buildBatch(o, records), transactional: t.id, adds: t.number == 0})
}

func buildBatch(o batch.BuilderOptions, records []batch.Record) []byte {
	builder := batch.NewBuilder(o)
	for _, r := range records {
		builder.Append(time.Now().UnixMilli(), r.Key, r.Value)
	}
	return builder.Build(nil)
}

// send produces a batch with acks=all, and reports whether it was acknowledged.
func (s *script) send(topic string, req produceRequest) bool {
	return s.retry("produce to "+topic, func() wire.ErrorCode {
		t, _ := s.partition(topic, req.number)
		if t == nil {
			return wire.UnknownTopicOrPartition
		}
		q, code := req, wire.RequestTimedOut
		q.topic, q.all, q.waitMs = t.ID, true, produceWait.Milliseconds()
		s.wait(func(done func()) {
			s.w.request(s.id, nil, s.leader(topic, q.number), "produce", produceWait+300*time.Millisecond, func(p *process, reply func(any)) {
				p.serveTransactional(&q, reply)
			}, func(response any, _ error) {
				if got, ok := response.(produced); ok && got.code != wire.ConcurrentTransactions {
					code = got.code
				}
				done()
			})
		})
		return code
	})
}

func (t *teller) commitOffset(offset int64) bool {
	at, version := commitlog.TopicPartition{Topic: metadata.OffsetsTopic, Partition: shard.PartitionOf(bankGroup, 2)}, int16(3)
	if t.number == 0 {
		version = 5
	}
	producer := t.producer
	return t.add(at) && t.retry("commit an offset", func() wire.ErrorCode {
		code := t.call(t.leader(at.Topic, at.Partition), "offset", func(p *process) wire.ErrorCode {
			req := &wire.TxnOffsetCommitRequest{TransactionalId: t.id, GroupId: bankGroup, ProducerId: producer.ID,
				ProducerEpoch: producer.Epoch, GenerationIdOrMemberEpoch: -1, Topics: []wire.TxnOffsetCommitRequestTopic{{Name: ordersTopic,
					Partitions: []wire.TxnOffsetCommitRequestPartition{{PartitionIndex: t.number, CommittedOffset: offset, CommittedLeaderEpoch: -1}}}}}
			return p.groups.TxnOffsetCommit(version, req, func(int32) wire.ErrorCode {
				return p.verifier.Verify(txn.Addition{TransactionalID: t.id, Producer: producer, Partitions: []commitlog.TopicPartition{at},
					VerifyOnly: version < 5})[0]
			}).Topics[0].Partitions[0].ErrorCode
		})
		if code == wire.ConcurrentTransactions {
			return wire.RequestTimedOut
		}
		return code
	})
}

// purge deletes the processed orders without waiting for the result, as Kafka Streams does with a repartition topic.
func (t *teller) purge() {
	before := t.position
	t.w.send(t.script.id, t.leader(ordersTopic, t.number), "purge", func(p *process) {
		if part, err := p.replicas.Find(p.feed.image, ordersTopic, t.number); err == nil {
			p.call(func() {
				if _, err := part.DeleteRecords(before); err == nil && t.w.backups != nil {
					t.w.backups.counts.Purges++
				}
				p.wakeFetches()
			})
		}
	})
}

// audit consumes the first partition of the credits, and commits its position.
func (b *backups) audit(s *script) {
	for ok := false; !ok; s.sleep(10*time.Millisecond, 50*time.Millisecond) {
		s.update()
		b.audited, ok = s.fetchOffset(auditorGroup, creditsTopic, 0)
	}
	if b.restoration != nil {
		if want := b.source.offset(auditorGroup, creditsTopic, 0); b.audited != want {
			b.w.fail("B8 restore: group %q is at offset %d instead of %d", auditorGroup, b.audited, want)
		}
	}
	for {
		s.sleep(20*time.Millisecond, 250*time.Millisecond)
		if _, next := s.poll(creditsTopic, 0, b.audited); next > b.audited {
			req := &wire.OffsetCommitRequest{GroupId: auditorGroup, GenerationIdOrMemberEpoch: -1, RetentionTimeMs: -1,
				Topics: []wire.OffsetCommitRequestTopic{{Name: creditsTopic,
					Partitions: []wire.OffsetCommitRequestPartition{{CommittedOffset: next, CommittedLeaderEpoch: -1}}}}}
			resp, _ := s.callGroup(auditorGroup, "commit", func(g *group.Coordinator) any {
				return g.OffsetCommit(8, req)
			}).(*wire.OffsetCommitResponse)
			if resp != nil && resp.Topics[0].Partitions[0].ErrorCode == wire.None {
				b.audited = next
			} else {
				s.update()
			}
		}
	}
}

// updateKeys writes values and tombstones to the keyed topic. Some keys change all the time and others rarely.
func updateKeys(s *script) {
	for n := 0; !s.w.stopped; s.sleep(5*time.Millisecond, 100*time.Millisecond) {
		var records []batch.Record
		for range 1 + s.rng.IntN(3) {
			n++
			r := batch.Record{Key: fmt.Append(nil, "k", s.rng.IntN(1+s.rng.IntN(40)))}
			if s.rng.IntN(3) > 0 {
				r.Value = fmt.Append(nil, "u", n)
			}
			records = append(records, r)
		}
		s.send(keyedTopic, produceRequest{batch: buildBatch(batch.NoProducer(), records)})
	}
}
