package shard_test

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/shard/shardtest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// counter is a minimal coordinator with a sum for each key.
type counter struct {
	shard.Operations
	*tally
}

func newCounters(t *testing.T) (*shard.Partitions[*counter], *shardtest.Log) {
	rt := shard.NewRuntime(nil)
	p := shard.NewPartitions(shard.PartitionsOptions[*counter]{
		Runtime: rt, Count: func() int32 { return 1 }, CommitTimeoutMs: time.Hour.Milliseconds(),
		New: func(int32) *counter { return &counter{tally: newTally()} },
	})
	t.Cleanup(func() {
		p.Close()
		rt.Close()
	})
	log := shardtest.NewLog()
	log.Elect(1)
	p.Elected(0, 1, log)
	for {
		if _, code := increase(p); code != wire.CoordinatorLoadInProgress {
			return p, log
		}
	}
}

func increase(p *shard.Partitions[*counter]) (int, wire.ErrorCode) {
	return shard.Execute(p, "any", func(m *counter, t *shard.Operation) int {
		t.Append(add("n", 1)[0])
		return m.sums["n"] + 1
	})
}

func TestResultIsReturnedAfterCommit(t *testing.T) {
	p, _ := newCounters(t)
	if n, code := increase(p); n != 2 || code != wire.None {
		t.Errorf("%d, %s", n, code.Name())
	}
	p.Resigned(0)
	if _, code := increase(p); code != wire.NotCoordinator {
		t.Errorf("after the resignation: %s", code.Name())
	}
}

// The number of waiting turns stays bounded when commits stall and clients keep retrying.
func TestPendingOperationsAreLimited(t *testing.T) {
	p, log := newCounters(t)
	log.Hold()
	var last *shard.Reply[int]
	for range 1<<16 + 1 {
		last = shard.Start(p, "any", func(m *counter, t *shard.Operation, r *shard.Reply[int]) {
			t.Append(add("n", 1)[0])
			t.Respond(r)
		})
	}
	if _, code := last.Wait(); code != wire.CoordinatorNotAvailable {
		t.Errorf("one too many: %s", code.Name())
	}
	log.Release()
	if _, code := increase(p); code != wire.None {
		t.Errorf("after the commit: %s", code.Name())
	}
}

// The order in which coordinators submit work to their partitions is part of a simulated run.
func TestAllIsSorted(t *testing.T) {
	p, _ := newCounters(t)
	for number := int32(20); number > 0; number-- {
		log := shardtest.NewLog()
		log.Elect(1)
		p.Elected(number, 1, log)
	}
	for i, part := range p.All() {
		if part.Number != int32(i) {
			t.Fatalf("partition %d is at index %d", part.Number, i)
		}
	}
}
