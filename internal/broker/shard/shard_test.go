package shard_test

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/shard/shardtest"
)

func TestResponsesWaitForCommit(t *testing.T) {
	f := newFixture(t)
	f.log.Hold()
	first, second := f.write("a", 1), f.write("a", 2)
	value, seen := f.submitRead("a")
	f.flush()
	if *value != 3 {
		t.Fatalf("the head is at %d, want 3: records are replayed immediately", *value)
	}
	pending(t, first)
	f.log.CommitTo(1)
	responded(t, first, nil)
	f.flush()
	pending(t, second)
	pending(t, seen)
	f.log.CommitTo(2)
	responded(t, second, nil)
	responded(t, seen, nil)
}

func TestOneDecisionIsOneBatch(t *testing.T) {
	f := newFixture(t)
	_, err := shard.Call(f.shard, func(int64) ([]shard.Record, int, error) {
		return append(add("a", 1), add("b", 2)...), 0, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	responded(t, f.write("a", 3), nil)
	got := f.log.Batches()
	if len(got) != 2 || len(got[0]) != 2 || len(got[1]) != 1 {
		t.Fatalf("batches %v, want one of two records and one of one", got)
	}
	shardtest.CheckReplay(t, f.shard, f.log, f.machine, newTally())
}

func TestRejectedAppendChangesNothing(t *testing.T) {
	for _, failure := range []error{shard.ErrNotLeader, shard.ErrStaleEpoch, shard.ErrStorage} {
		f := newFixture(t)
		responded(t, f.write("a", 1), nil)
		f.log.FailAppends(failure)
		responded(t, f.write("a", 10), failure)
		f.log.FailAppends(nil)
		if value, result := f.submitRead("a"); <-result != nil || *value != 1 {
			t.Fatalf("%v: the head is at %d, want 1", failure, *value)
		}
		shardtest.CheckReplay(t, f.shard, f.log, f.machine, newTally())
	}
}

func TestCallReturnsTheDecisionsErrorAtCommit(t *testing.T) {
	f := newFixture(t)
	f.log.Hold()
	f.write("a", 1)
	wantErr := errors.New("no")
	back := make(chan error, 1)
	go func() {
		_, err := shard.Call(f.shard, func(int64) ([]shard.Record, int, error) {
			return add("a", 99), 7, wantErr
		})
		back <- err
	}()
	f.flush()
	pending(t, back)
	f.log.Release()
	responded(t, back, wantErr)
	if value, result := f.submitRead("a"); <-result != nil || *value != 1 {
		t.Fatalf("a rejected decision appended its records: sum %d, want 1", *value)
	}
}

func TestLostLeadership(t *testing.T) {
	f := newFixture(t)
	f.log.Hold()
	committed, appended := f.write("a", 1), f.write("a", 2)
	_, seen := f.submitRead("a")
	f.flush()
	f.log.CommitTo(1)
	f.log.Depose()
	f.shard.Resign()
	responded(t, committed, nil)
	responded(t, appended, shard.ErrUnknownOutcome)
	responded(t, seen, shard.ErrNotLeader)
	responded(t, f.write("a", 3), shard.ErrNotLeader)
	f.log.TruncateTo(1)
	f.log.Release()
	f.lead(2)
	if value, result := f.submitRead("a"); <-result != nil || *value != 1 {
		t.Fatalf("the head is at %d after reload, want 1", *value)
	}
	shardtest.CheckReplay(t, f.shard, f.log, f.machine, newTally())
}

// Another leader's record that is committed at the same offset must not complete the decision whose record it
// overwrote.
func TestOverwrittenRecordIsNotAcknowledged(t *testing.T) {
	f := newFixture(t)
	f.log.Hold()
	lost := f.write("a", 1)
	f.flush()
	f.log.Elect(2)
	f.log.TruncateTo(0)
	if _, err := f.log.Append(2, add("b", 5)); err != nil {
		t.Fatal(err)
	}
	f.log.Release()
	f.flush()
	pending(t, lost)
	f.shard.Resign()
	responded(t, lost, shard.ErrUnknownOutcome)
}

func TestCloseFailsPendingAndNewDecisions(t *testing.T) {
	f := newFixture(t)
	f.log.Hold()
	waiting := f.write("a", 1)
	f.flush()
	f.shard.Close()
	responded(t, waiting, shard.ErrUnknownOutcome)
	responded(t, f.write("a", 1), shard.ErrClosed)
	f.shard.Lead(9)
	responded(t, f.write("a", 1), shard.ErrClosed)
	f.shard.Close()
	if len(f.machine.unloads) != 1 {
		t.Fatalf("unloaded %d times, want once", len(f.machine.unloads))
	}
}

// A caller runs the loop if it is idle, but must not be kept running other callers' decisions indefinitely.
func TestInlineLoopIsBounded(t *testing.T) {
	f := newFixture(t)
	gate := make(chan struct{})
	var fates []chan error
	f.shard.Submit(func(int64) shard.Result {
		for range 500 {
			fates = append(fates, f.write("a", 1))
		}
		// This decision would block the test if the loop were still running on the submitting goroutine.
		f.shard.Submit(func(int64) shard.Result { <-gate; return shard.Result{} }, nil)
		return shard.Result{}
	}, nil)
	close(gate)
	for _, result := range fates {
		responded(t, result, nil)
	}
	shardtest.CheckReplay(t, f.shard, f.log, f.machine, newTally())
}

// If a caller recovers from a panic in a decision, other callers must not block forever.
func TestPanicOnTheLoopClosesTheShard(t *testing.T) {
	f := newFixture(t)
	f.log.Hold()
	waiting := f.write("a", 1)
	f.flush()
	func() {
		defer func() {
			if recover() == nil {
				t.Error("the panic was swallowed")
			}
		}()
		f.shard.Submit(func(int64) shard.Result { panic("BUG: of a test") }, nil)
	}()
	responded(t, waiting, shard.ErrUnknownOutcome)
	responded(t, f.write("a", 1), shard.ErrClosed)
}
