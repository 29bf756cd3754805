package shard_test

import (
	"testing"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/shard/shardtest"
)

// newConfirmed returns a shard with a log that has to confirm its leadership.
func newConfirmed(t *testing.T) (*fixture, *shardtest.ConfirmLog) {
	log := shardtest.NewConfirmLog()
	f := newFollower(t, log.Log, log)
	f.lead(1)
	return f, log
}

func TestReadsWaitForAConfirmation(t *testing.T) {
	f, log := newConfirmed(t)
	responded(t, f.write("a", 1), nil)
	log.HoldConfirms()
	_, first := f.submitRead("a")
	f.flush()
	_, second := f.submitRead("a")
	_, third := f.submitRead("a")
	f.flush()
	pending(t, first)
	if log.Confirms() != 1 {
		t.Fatalf("%d confirmations, want 1", log.Confirms())
	}
	log.EndConfirms(nil)
	responded(t, first, nil)
	f.flush()
	// A confirmation round that started before a read does not cover that read. The next round covers all reads that
	// arrived in the meantime.
	pending(t, second)
	if log.Confirms() != 2 {
		t.Fatalf("%d confirmations, want 2", log.Confirms())
	}
	log.EndConfirms(nil)
	responded(t, second, nil)
	responded(t, third, nil)
}

func TestFailedConfirmationFailsRead(t *testing.T) {
	f, log := newConfirmed(t)
	log.HoldConfirms()
	_, stale := f.submitRead("a")
	f.flush()
	log.EndConfirms(shard.ErrNotLeader)
	responded(t, stale, shard.ErrNotLeader)
}

func TestLaterCommitConfirmsARead(t *testing.T) {
	f, log := newConfirmed(t)
	log.HoldConfirms()
	_, seen := f.submitRead("a")
	responded(t, f.write("a", 1), nil)
	responded(t, seen, nil)
}

// A confirmation from an earlier epoch must not complete a read in a later one.
func TestConfirmationOfAnEarlierEpoch(t *testing.T) {
	f, log := newConfirmed(t)
	log.HoldConfirms()
	_, old := f.submitRead("a")
	f.flush()
	f.shard.Resign()
	responded(t, old, shard.ErrNotLeader)
	f.lead(2)
	_, seen := f.submitRead("a")
	f.flush()
	log.EndConfirms(nil) // completes both the old and the new confirmation
	responded(t, seen, nil)

	_, seen = f.submitRead("a")
	f.flush()
	f.shard.Resign()
	responded(t, seen, shard.ErrNotLeader)
	stale := log // its confirmation is still in progress
	f.lead(3)
	stale.EndConfirms(nil)
	_, seen = f.submitRead("a")
	f.flush()
	pending(t, seen)
	log.EndConfirms(nil)
	responded(t, seen, nil)
}
