package shard

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/fair"
)

type statelessMachine struct{}

func (statelessMachine) Replay(int64, Record) error { return nil }
func (statelessMachine) Loaded(int64)               {}
func (statelessMachine) Unloaded(error)             {}

func TestLedgerDividesMemoryAndReleasesIt(t *testing.T) {
	const recordBytes = 240
	budget := fair.NewStateBudget(5*recordBytes + 100)
	l := NewLedger(LedgerOptions{Budget: budget})
	m := newMetered(statelessMachine{}, l)
	value, open := []byte("v"), Txn{Kind: InTransaction, ProducerID: 7}
	for i, step := range []struct {
		user, id string
		record   Record
		refused  bool
		records  int64 // that are counted afterwards
	}{
		{"mallory", "a", Record{Value: value}, false, 1},
		{"mallory", "b", Record{Value: value, Txn: open}, false, 2},
		{"mallory", "b", Record{Txn: Txn{Kind: Aborts, ProducerID: 7}}, false, 1},
		{"mallory", "b", Record{Value: value, Txn: open}, false, 2},
		{"mallory", "b", Record{Txn: Txn{Kind: Commits, ProducerID: 7}}, false, 2},
		{"mallory", "c", Record{Value: value}, false, 3},
		{"mallory", "d", Record{Value: value}, false, 4},
		{"mallory", "e", Record{Value: value}, true, 4},
		{"mallory", "a", Record{Value: make([]byte, 300)}, true, 4},
		{"alice", "e", Record{Value: value}, false, 5},
		{"mallory", "a", Record{Value: []byte("replaced")}, false, 5},
		{"mallory", "b", Record{}, false, 4},
	} {
		done := l.Use(step.id, fair.ByUser(step.user))
		step.record.Key = []byte("\x00\x01\x00\x01" + step.id)
		admitted := m.admits([]Record{step.record})
		if admitted {
			m.Replay(0, step.record)
		}
		done()
		want := step.records * recordBytes
		if step.record.Txn == open {
			want += pendingBytes
		}
		if admitted == step.refused || budget.Used() != want {
			t.Fatalf("step %d: admitted is %t, and %d bytes are used", i, admitted, budget.Used())
		}
	}
	m.Unloaded(ErrNotLeader)
	if budget.Used() != 0 || len(l.accounts) != 0 {
		t.Errorf("%d bytes and %d accounts remain", budget.Used(), len(l.accounts))
	}
}

func TestUserAtItsShareCanUpdateItsState(t *testing.T) {
	l := NewLedger(LedgerOptions{Budget: fair.NewStateBudget(64_000)})
	m := newMetered(statelessMachine{}, l)
	defer l.Use("g", fair.ByUser("alice"))()
	record := func(key byte, size int, txn Txn) []Record {
		return []Record{{Key: []byte{0, 1, 0, 1, 'g', key}, Value: make([]byte, size), Txn: txn}}
	}
	for key := byte(0); m.admits(record(key, 1, Txn{})); key++ {
		m.Replay(0, record(key, 1, Txn{})[0])
	}
	if !m.admits(record(0, 300, Txn{})) || !m.admits(record(0, 1, Txn{Kind: InTransaction, ProducerID: 7})) {
		t.Error("an update was refused")
	}
	if m.admits(record(0, 3000, Txn{})) {
		t.Error("an update exceeded the margin")
	}
}

func TestLoadedIDBelongsToItsFirstUser(t *testing.T) {
	budget := fair.NewStateBudget(1 << 20)
	l := NewLedger(LedgerOptions{Budget: budget, IDs: "groups", IDBytes: 1000})
	m := newMetered(statelessMachine{}, l)
	m.Replay(0, Record{Key: []byte{0, 1, 0, 1, 'g'}, Value: []byte("v")})
	loaded := budget.Usage()
	l.Use("g", fair.ByUser("alice"))()
	l.Use("g", fair.ByUser("bob"))()
	used := budget.Usage()
	if !strings.HasPrefix(loaded.Largest, "groups that") {
		t.Errorf(`after the load, the largest account is %q, want "groups that..."`, loaded.Largest)
	}
	if used.Largest != "User:alice" {
		t.Errorf("after the use, the largest account is %q, want User:alice", used.Largest)
	}
	if used.LargestUsed != 1240 {
		t.Errorf("the largest account uses %d bytes, want 1240", used.LargestUsed)
	}
	if used.Used != 1240 {
		t.Errorf("%d bytes are used in total, want 1240", used.Used)
	}
	m.Unloaded(ErrNotLeader)
	if budget.Used() != 0 {
		t.Errorf("%d bytes remain", budget.Used())
	}
}

// The warning about a failover adds Charged to the budget's usage, so both must count the same bytes.
func TestChargedEqualsTheUsageOfTheBudget(t *testing.T) {
	budget := fair.NewStateBudget(1 << 20)
	l := NewLedger(LedgerOptions{Budget: budget, IDs: "groups", IDBytes: 1000})
	m := newMetered(statelessMachine{}, l)
	check := func(after string, want int64) {
		t.Helper()
		if l.Charged() != want || budget.Used() != want {
			t.Errorf("after %s, Charged is %d and the budget has %d bytes, want %d", after, l.Charged(), budget.Used(), want)
		}
	}

	m.Replay(0, Record{Key: []byte{0, 1, 0, 1, 'g', 0}, Value: []byte("v")})
	check("the first record of an ID", 1240)
	m.Replay(1, Record{Key: []byte{0, 1, 0, 1, 'g', 1}, Value: []byte("v")})
	check("its second record", 1480)
	m.Replay(2, Record{Key: []byte{0, 1, 0, 1, 'h', 0}, Value: []byte("v")})
	check("another ID", 2720)
	m.Unloaded(ErrNotLeader)
	check("unloading", 0)
}
