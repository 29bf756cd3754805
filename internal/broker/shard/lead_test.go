package shard_test

import (
	"errors"
	"sync/atomic"
	"testing"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/shard/shardtest"
)

// filled returns a log with n committed records for the key "a".
func filled(t *testing.T, n int) *shardtest.Log {
	log := shardtest.NewLog()
	log.Elect(1)
	for range n {
		if _, err := log.Append(1, add("a", 1)); err != nil {
			t.Fatal(err)
		}
	}
	return log
}

func TestLoadReplaysTheLog(t *testing.T) {
	f := newFollower(t, filled(t, 100), nil)
	responded(t, f.write("a", 1), shard.ErrNotLeader)
	f.lead(2)
	if value, result := f.submitRead("a"); <-result != nil || *value != 100 {
		t.Fatalf("loaded %d, want 100", *value)
	}
	if f.machine.loads != 1 {
		t.Fatalf("Loaded was called %d times", f.machine.loads)
	}
}

// A read must also wait for records that were replayed during the load to be committed.
func TestReadAfterLoadWaitsForTheOldTail(t *testing.T) {
	log := filled(t, 3)
	log.Hold()
	if _, err := log.Append(1, add("a", 1)); err != nil {
		t.Fatal(err)
	}
	f := newFollower(t, log, nil)
	f.lead(2)
	value, result := f.submitRead("a")
	f.flush()
	if *value != 4 {
		t.Fatalf("loaded %d, want 4", *value)
	}
	pending(t, result)
	log.CommitTo(4)
	responded(t, result, nil)
}

func TestSecondLeadDuringLoadRestartsIt(t *testing.T) {
	log := filled(t, 10)
	f := newFollower(t, log, nil)
	reached, goOn := make(chan struct{}), make(chan struct{})
	first := true
	log.HookReads(func(offset int64) error {
		if first && offset == 5 {
			first = false
			close(reached)
			<-goOn
		}
		return nil
	})
	log.Elect(2)
	f.shard.Lead(2)
	<-reached
	responded(t, f.write("a", 1), shard.ErrLoading)
	log.Elect(3)
	f.shard.Lead(3)
	f.shard.Lead(2) // outdated; must be ignored
	close(goOn)
	f.checkIdle()
	responded(t, f.write("a", 1), nil)
	if value, result := f.submitRead("a"); <-result != nil || *value != 11 {
		t.Fatalf("sum %d, want 11: the partial first load must be discarded", *value)
	}
	if f.machine.loads != 1 || len(f.machine.unloads) != 1 {
		t.Fatalf("%d loads and %d unloads, want 1 and 1", f.machine.loads, len(f.machine.unloads))
	}
}

func TestResignDuringLoad(t *testing.T) {
	log := filled(t, 10)
	f := newFollower(t, log, nil)
	reached, goOn := make(chan struct{}), make(chan struct{})
	log.HookReads(func(offset int64) error {
		if offset == 5 {
			close(reached)
			<-goOn
		}
		return nil
	})
	f.shard.Lead(2)
	<-reached
	f.shard.Resign()
	close(goOn)
	responded(t, f.write("a", 1), shard.ErrNotLeader)
	f.shard.Close()
	if f.machine.loads != 0 || len(f.machine.sums) != 0 {
		t.Fatalf("loads %d, sums %v: an aborted load must leave no state", f.machine.loads, f.machine.sums)
	}
}

func TestFailedLoadRejectsUntilNextLead(t *testing.T) {
	log := filled(t, 10)
	broken := errors.New("unreadable")
	var reported error
	rt := shard.NewRuntime(nil)
	f := &fixture{t: t, rt: rt, log: log, machine: newTally()}
	f.shard = shard.New(rt, shard.Options{Log: log, Machine: f.machine,
		LoadFailed: func(_ int32, err error) { reported = err }})
	defer func() { f.shard.Close(); rt.Close() }()
	f.machine.onReplay = func(offset int64) error {
		if offset == 7 {
			return broken
		}
		return nil
	}
	f.lead(2)
	responded(t, f.write("a", 1), shard.ErrLoadFailed)
	responded(t, f.write("a", 1), broken)
	if !errors.Is(reported, broken) || len(f.machine.sums) != 0 {
		t.Fatalf("reported %v, state %v", reported, f.machine.sums)
	}
	f.machine.onReplay = nil
	f.lead(3)
	responded(t, f.write("a", 1), nil)
}

func TestLoadedMaySubmit(t *testing.T) {
	log := filled(t, 2)
	f := newFollower(t, log, nil)
	result := make(chan error, 1)
	f.machine.onLoaded = func() {
		f.shard.Submit(func(int64) shard.Result {
			return shard.Result{Records: add("a", 5), Done: func(err error) { result <- err }}
		}, func(err error) { result <- err })
	}
	f.lead(2)
	responded(t, result, nil)
	shardtest.CheckReplay(t, f.shard, log, f.machine, newTally())
}

// unpreparedLog is a shard.Preparer that passes each retry function to the test.
type unpreparedLog struct {
	shard.Log
	prepared atomic.Bool
	retries  chan func()
}

func (l *unpreparedLog) Prepared(retry func()) bool {
	if l.prepared.Load() {
		return true
	}
	l.retries <- retry
	return false
}

func TestLoadWaitsUntilTheLogIsPrepared(t *testing.T) {
	log := filled(t, 3)
	unprepared := &unpreparedLog{Log: log, retries: make(chan func(), 1)}
	f := newFollower(t, log, unprepared)
	log.Elect(2)
	f.shard.Lead(2)
	retry := <-unprepared.retries
	if err := <-f.write("a", 1); !errors.Is(err, shard.ErrLoading) {
		t.Fatalf("a write before the load returned %v", err)
	}
	unprepared.prepared.Store(true)
	retry()
	f.checkIdle()
	retry()
	value, result := f.submitRead("a")
	if err := <-result; err != nil {
		t.Fatal(err)
	}
	if *value != 3 {
		t.Fatalf("loaded %d, want 3", *value)
	}
	if f.machine.loads != 1 {
		t.Fatalf("got %d loads, want 1", f.machine.loads)
	}
}
