package load

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/test/framework/history"
)

// TxnTopic receives only transactional writes. It has TxnPartitions partitions.
const (
	TxnTopic      = "transactions"
	TxnPartitions = 3
)

const (
	txnTimeout = 10 * time.Second
	// maxOpenTxnTime is how long a transaction may remain open after the last fault (invariant I10).
	maxOpenTxnTime = txnTimeout + 10*time.Second
)

// runTransactions runs transactions sequentially. If rival is set, the producer periodically fences another one that
// has the same transactional ID.
func (l *Load) runTransactions(id string, rival bool, opts ...kgo.Opt) {
	opts = append([]kgo.Opt{kgo.TransactionalID(id), kgo.TransactionTimeout(txnTimeout), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(0), kgo.ProduceRequestTimeout(5 * time.Second)}, opts...)
	instance := 0
	if rival {
		instance = 1
	}
	for l.halt.Err() == nil {
		if rival && !pause(l.halt, time.Duration(4+rand.IntN(12))*time.Second) {
			return
		}
		client := l.client(opts...)
		if l.takeOver(client, id, instance) {
			for l.transact(client, id, instance) && !rival && pause(l.halt, tick) {
			}
		}
		client.Close()
	}
}

// takeOver makes the client the current producer for its transactional ID.
func (l *Load) takeOver(client *kgo.Client, id string, instance int) bool {
	ctx, cancel := context.WithTimeout(l.halt, flushTimeout)
	defer cancel()
	invoked := l.now()
	if _, _, err := client.ProducerID(ctx); err != nil {
		pause(l.halt, 200*time.Millisecond)
		return false
	}
	l.H.Record(func(h *history.History) {
		h.Takeovers = append(h.Takeovers, history.Takeover{ID: id, Instance: instance, Invoked: invoked, Ended: l.now()})
	})
	return true
}

// transact writes a transaction. It reports whether the client can still be used.
func (l *Load) transact(client *kgo.Client, id string, instance int) bool {
	one := history.Txn{ID: id, Instance: instance, Number: int(l.names.Add(1)), Begun: l.now()}
	if client.BeginTransaction() != nil {
		return false
	}
	defer func() { l.H.Record(func(h *history.History) { h.Txns = append(h.Txns, one) }) }()
	var records []*kgo.Record
	for i := range 1 + rand.IntN(2*TxnPartitions) {
		value := fmt.Sprintf("%s/%d/%d/%d", id, instance, one.Number, i)
		one.Values = append(one.Values, value)
		records = append(records, &kgo.Record{Topic: TxnTopic, Partition: int32(i % TxnPartitions), Value: []byte(value)})
	}
	ctx, cancel := context.WithTimeout(context.Background(), flushTimeout)
	defer cancel()
	produced := client.ProduceSync(ctx, records...).FirstErr()
	if produced == nil && rand.IntN(5) > 0 {
		one.Asked, one.Commits = l.now(), true
		err := client.EndTransaction(ctx, kgo.TryCommit)
		switch {
		case err == nil:
			one.Ended, one.Outcome = l.now(), history.OK
			return true
		case errors.Is(err, kerr.OperationNotAttempted):
			one.Asked, one.Commits = 0, false // EndTxn was never sent
		}
		return false
	}
	one.Asked = l.now()
	if err := errors.Join(client.AbortBufferedRecords(ctx), client.EndTransaction(ctx, kgo.TryAbort)); err != nil {
		return false
	}
	one.Ended, one.Outcome = l.now(), history.OK
	return produced == nil
}

// startTransactions starts producers with the new and the old protocol, and a read_committed
// consumer.
func (l *Load) startTransactions() {
	for id, opts := range map[string][]kgo.Opt{"new": nil, "old": {kgo.MaxVersions(kversion.V3_8_0())}} {
		l.senders.Go(func() { l.runTransactions(id, false, opts...) })
		l.senders.Go(func() { l.runTransactions(id, true, opts...) })
	}
	l.running.Go(func() {
		client := l.committedReader()
		defer client.Close()
		for l.ctx.Err() == nil {
			l.readCommitted(client.PollFetches(l.ctx), &l.H.PollsCommitted, nil)
		}
	})
}

func (l *Load) committedReader(more ...kgo.Opt) *kgo.Client {
	return l.client(append([]kgo.Opt{kgo.ConsumeTopics(TxnTopic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(500 * time.Millisecond)}, more...)...)
}

func (l *Load) readCommitted(fetches kgo.Fetches, into *[]history.Poll, next map[int32]int64) {
	l.H.Record(func(*history.History) {
		fetches.EachRecord(func(r *kgo.Record) {
			if next != nil {
				next[r.Partition] = r.Offset + 1
			}
			if !r.Attrs.IsControl() {
				*into = append(*into, history.Poll{
					Partition: history.Partition{Topic: TxnTopic, Number: r.Partition}, Consumer: "committed", Offset: r.Offset,
					Value: string(r.Value), At: l.now(),
				})
			}
		})
	})
}

// finishTransactions waits until no transaction is open and reads all committed records.
func (l *Load) finishTransactions(admin *kadm.Client) error {
	begin, ends := time.Now(), map[int32]int64{}
	for open := true; open; {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		all, err := admin.ListEndOffsets(ctx, TxnTopic)
		stable, stableErr := admin.ListCommittedOffsets(ctx, TxnTopic)
		cancel()
		err = errors.Join(err, all.Error(), stableErr, stable.Error())
		open = err != nil
		for p, o := range all[TxnTopic] {
			at, _ := stable.Lookup(TxnTopic, p)
			ends[p], open = o.Offset, open || at.Offset != o.Offset
		}
		if time.Since(begin) > finishTimeout {
			return fmt.Errorf("I10: a transaction is still open %v after its producer stopped: %w",
				time.Since(begin).Round(time.Second), errors.Join(err, fmt.Errorf("last stable offsets %v, end offsets %v",
					stable[TxnTopic], ends)))
		}
		if open {
			time.Sleep(200 * time.Millisecond)
		}
	}
	l.H.Record(func(h *history.History) {
		h.Waits = append(h.Waits, history.Wait{What: "no transaction is open", Took: time.Since(begin), Limit: maxOpenTxnTime, Done: true})
	})
	client := l.committedReader(kgo.KeepControlRecords())
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), finishTimeout)
	defer cancel()
	for next := map[int32]int64{}; !reached(next, ends); {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			return fmt.Errorf("final read_committed read stopped at offsets %v of %v: %w", next, ends, fetches.Err())
		}
		l.readCommitted(fetches, &l.H.FinalCommitted, next)
	}
	return nil
}
