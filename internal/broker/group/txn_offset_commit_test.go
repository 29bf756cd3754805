package group

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func allowed(int32) wire.ErrorCode { return wire.None }

// txnCommit commits an offset in a transaction.
func (w *testEnv) txnCommit(
	group string, producer int64, epoch int16, partition int32, offset int64, verify func(int32) wire.ErrorCode,
) wire.ErrorCode {
	req := &wire.TxnOffsetCommitRequest{GroupId: group, ProducerId: producer, ProducerEpoch: epoch, GenerationIdOrMemberEpoch: -1}
	req.Topics = []wire.TxnOffsetCommitRequestTopic{{Name: "t", Partitions: []wire.TxnOffsetCommitRequestPartition{
		{PartitionIndex: partition, CommittedOffset: offset, CommittedLeaderEpoch: -1},
	}}}
	return w.c.TxnOffsetCommit(5, req, verify).Topics[0].Partitions[0].ErrorCode
}

func (w *testEnv) endTxn(producer int64, epoch int16, commit bool) wire.ErrorCode {
	marker := Marker{ProducerID: producer, ProducerEpoch: epoch, Commit: commit, CoordinatorEpoch: 1, Bumped: true}
	done := make(chan wire.ErrorCode, 1)
	w.c.EndTransaction(0, marker, func(code wire.ErrorCode) { done <- code })
	return <-done
}

// stable returns the offset for a consumer that requires stable offsets.
func (w *testEnv) stable(group string, partition int32) (int64, wire.ErrorCode) {
	resp := w.c.OffsetFetch(9, &wire.OffsetFetchRequest{RequireStable: true, Groups: []wire.OffsetFetchRequestGroup{
		{GroupId: group, Topics: []wire.OffsetFetchRequestTopics{{Name: "t", PartitionIndexes: []int32{partition}}}},
	}})
	p := resp.Groups[0].Topics[0].Partitions[0]
	return p.CommittedOffset, p.ErrorCode
}

func TestOffsetsOfTransactions(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		w.commit("g", "t", 0, 1).code()
		wantCode(t, "commit", w.txnCommit("g", 7, 0, 0, 5, allowed), wire.None)
		if _, code := w.stable("g", 0); code != wire.UnstableOffsetCommit {
			t.Errorf("stable: %s", code.Name())
		}
		unstable := w.c.OffsetFetch(9, &wire.OffsetFetchRequest{Groups: []wire.OffsetFetchRequestGroup{{GroupId: "g"}}})
		if p := unstable.Groups[0].Topics[0].Partitions[0]; p.CommittedOffset != 1 {
			t.Errorf("offset %d of an open transaction", p.CommittedOffset)
		}
		w.restart() // pending offsets survive a coordinator restart
		if _, code := w.stable("g", 0); code != wire.UnstableOffsetCommit {
			t.Errorf("stable after a restart: %s", code.Name())
		}
		wantCode(t, "abort", w.endTxn(7, 1, false), wire.None)
		if got, code := w.stable("g", 0); got != 1 || code != wire.None {
			t.Errorf("after the abort: %d, %s", got, code.Name())
		}
		wantCode(t, "commit", w.txnCommit("g", 7, 1, 0, 9, allowed), wire.None)
		wantCode(t, "end", w.endTxn(7, 2, true), wire.None)
		if got, code := w.stable("g", 0); got != 9 || code != wire.None {
			t.Errorf("after the commit: %d, %s", got, code.Name())
		}
	})
}

// The record with the higher offset in the log wins, not the transaction that ends later,
// because compaction keeps that record.
func TestLaterRecordWins(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		w.txnCommit("g", 1, 0, 0, 10, allowed)
		w.txnCommit("g", 2, 0, 0, 20, allowed)
		w.endTxn(2, 1, true)
		w.endTxn(1, 1, true)
		if got := w.committed("g", "t", 0); got != 20 {
			t.Errorf("offset %d, want 20", got)
		}
		w.txnCommit("g", 1, 1, 0, 30, allowed)
		w.commit("g", "t", 0, 40).code()
		w.endTxn(1, 2, true)
		if got := w.committed("g", "t", 0); got != 40 {
			t.Errorf("offset %d, want 40", got)
		}
	})
}

// An offset that arrives after the end of its transaction must not start a new one.
func TestLateOffsetOfATransaction(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		late := func(int32) wire.ErrorCode {
			wantCode(t, "end", w.endTxn(7, 1, false), wire.None) // during verification with the transaction coordinator
			return wire.None
		}
		wantCode(t, "commit", w.txnCommit("g", 7, 0, 0, 5, late), wire.ConcurrentTransactions)
		rejected := func(int32) wire.ErrorCode { return wire.TransactionAbortable }
		wantCode(t, "refused", w.txnCommit("g", 7, 1, 0, 5, rejected), wire.TransactionAbortable)
		if _, code := w.stable("g", 0); code != wire.None {
			t.Errorf("something is open: %s", code.Name())
		}
	})
}

// An expired offset is kept while a transaction may replace it, because its tombstone would
// delete the new one.
func TestPendingOffsetsDoNotExpire(t *testing.T) {
	withEnv(t, oneHour, func(w *testEnv) {
		w.commit("g", "t", 0, 3).code()
		w.txnCommit("g", 7, 0, 0, 5, allowed)
		w.advance(3 * time.Hour)
		w.endTxn(7, 1, true)
		if got := w.committed("g", "t", 0); got != 5 {
			t.Errorf("offset %d", got)
		}
	})
}

func TestTransactionalCommitRejectsStaleMembers(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		c := w.stableGroup("g", 1)[0]
		commit := func(member string, generation int32) wire.ErrorCode {
			req := &wire.TxnOffsetCommitRequest{GroupId: "g", ProducerId: 7, GenerationIdOrMemberEpoch: generation, MemberId: member}
			req.Topics = []wire.TxnOffsetCommitRequestTopic{{Name: "t", Partitions: []wire.TxnOffsetCommitRequestPartition{{CommittedOffset: 1}}}}
			return w.c.TxnOffsetCommit(5, req, allowed).Topics[0].Partitions[0].ErrorCode
		}
		wantCode(t, "member", commit(c.memberID, c.generation), wire.None)
		wantCode(t, "old generation", commit(c.memberID, c.generation-1), wire.IllegalGeneration)
		wantCode(t, "stranger", commit("stranger", c.generation), wire.UnknownMemberId)
		wantCode(t, "client of old", commit("", -1), wire.None)
	})
}
