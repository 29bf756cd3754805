package share

import (
	"fmt"
	"maps"
	"reflect"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/shard/shardtest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// coordinatorEnv is a coordinator that leads the only partition of __share_group_state.
type coordinatorEnv struct {
	*Coordinator
	t     *testing.T
	log   *shardtest.Log
	epoch int32
	gone  wire.UUID // a topic that is not in the metadata
}

func newCoordinatorEnv(t *testing.T, updatesPerSnapshot int) *coordinatorEnv {
	w := &coordinatorEnv{t: t, log: shardtest.NewLog(), gone: wire.UUID{9}}
	rt := shard.NewRuntime(nil)
	w.Coordinator = New(Options{
		Runtime: rt, Config: Config{UpdatesPerSnapshot: updatesPerSnapshot, WriteTimeoutMs: 5_000, SnapshotAfterMs: 300_000,
			PruneIntervalMs: 300_000}, Partitions: func() int32 { return 1 },
		Exists: func(topic wire.UUID, _ int32) bool { return topic != w.gone },
	})
	t.Cleanup(func() {
		w.Close()
		rt.Close()
	})
	w.elect()
	return w
}

// elect makes the coordinator load the log again.
func (w *coordinatorEnv) elect() {
	w.epoch++
	w.log.Elect(w.epoch)
	w.Elected(0, w.epoch, w.log)
	for w.one(w.summary(wire.UUID{1})).code == wire.CoordinatorLoadInProgress {
		runtime.Gosched()
	}
}

// Snapshot returns the state, for shardtest to compare with the log.
func (m *machine) Snapshot() any {
	all := map[stateKey]string{}
	for k, s := range m.states {
		all[k] = fmt.Sprintf("%+v", *s)
	}
	return maps.Clone(all)
}

func (w *coordinatorEnv) checkReplay() {
	w.t.Helper()
	p := w.partitions.All()[0]
	shardtest.CheckReplay(w.t, p.Shard, w.log, p.Machine, newMachine(0, &w.opts))
}

func (w *coordinatorEnv) one(items []item) item {
	w.t.Helper()
	if len(items) != 1 {
		w.t.Fatalf("%d results, want 1", len(items))
	}
	return items[0]
}

func (w *coordinatorEnv) initialize(topic wire.UUID, stateEpoch int32, start int64) item {
	w.t.Helper()
	return w.one(initializedItems(w.Initialize(initializeRequest("g", []item{{topic: topic, stateEpoch: stateEpoch, start: start}}))))
}

func (w *coordinatorEnv) read(topic wire.UUID, leaderEpoch int32) item {
	w.t.Helper()
	return w.one(foundItems(w.Read(readRequest("g", []item{{topic: topic, leaderEpoch: leaderEpoch}}))))
}

func (w *coordinatorEnv) write(it item) wire.ErrorCode {
	w.t.Helper()
	return w.one(writtenItems(w.Write(writeRequest("g", []item{it})))).code
}

func (w *coordinatorEnv) summary(topic wire.UUID) []item {
	return summarizedItems(w.ReadSummary(summaryRequest("g", []item{{topic: topic}})))
}

func TestStateOfSharePartition(t *testing.T) {
	w, topic := newCoordinatorEnv(t, 2), wire.UUID{1}
	expect := func(what string, got, want wire.ErrorCode) {
		t.Helper()
		if got != want {
			t.Fatalf("%s: %v, want %v", what, got, want)
		}
	}
	summary := w.one(w.summary(topic))
	expect("the summary before the beginning", summary.code, wire.None)
	if summary.start != noOffset {
		t.Fatalf("before the beginning, the start offset is %d, want %d", summary.start, noOffset)
	}
	if summary.complete != unknownCount {
		t.Fatalf("before the beginning, %d records are complete, want %d", summary.complete, unknownCount)
	}
	expect("a read before the beginning", w.read(topic, 0).code, wire.InvalidRequest)
	expect("a write before the beginning", w.write(item{topic: topic}), wire.InvalidRequest)
	expect("an unknown topic", w.initialize(w.gone, 1, 0).code, wire.UnknownTopicOrPartition)
	expect("the beginning", w.initialize(topic, 3, noOffset).code, wire.None)
	initial := w.read(topic, 5)
	expect("the leader's first read", initial.code, wire.None)
	if initial.start != noOffset {
		t.Fatalf("the leader reads the start offset %d, want %d", initial.start, noOffset)
	}
	if initial.stateEpoch != 3 {
		t.Fatalf("the leader reads the state epoch %d, want 3", initial.stateEpoch)
	}
	if len(initial.batches) > 0 {
		t.Fatalf("the leader reads the batches %v, want none", initial.batches)
	}
	expect("a read by an earlier leader", w.read(topic, 4).code, wire.FencedLeaderEpoch)
	expect("a write by an earlier leader", w.write(item{topic: topic, stateEpoch: 3, leaderEpoch: 4}), wire.FencedLeaderEpoch)
	expect("a write for an earlier state", w.write(item{topic: topic, stateEpoch: 2, leaderEpoch: 5}), wire.FencedStateEpoch)

	// Write enough updates to trigger a snapshot.
	for i := range int64(7) {
		r := stateBatch{100 + 10*i, 104 + 10*i, 2, 1}
		expect("a write",
			w.write(item{topic: topic, stateEpoch: 3, leaderEpoch: 5, start: 100, complete: 5 * int32(i+1), batches: stateBatches{r}}),
			wire.None)
	}
	expect("a later start", w.write(item{topic: topic, stateEpoch: 3, leaderEpoch: 5, start: 142, complete: 13}), wire.None)
	expect("repeated initialization", w.initialize(topic, 3, noOffset).code, wire.None)
	want := stateBatches{{142, 144, 2, 1}, {150, 154, 2, 1}, {160, 164, 2, 1}}
	for range 2 {
		if r := w.read(topic, 5); r.start != 142 || fmt.Sprint(r.batches) != fmt.Sprint(want) {
			t.Fatalf("the leader reads %+v, want %v", r, want)
		}
		s := w.one(w.summary(topic))
		if s.start != 142 {
			t.Fatalf("the summary starts at %d, want 142", s.start)
		}
		if s.complete != 13 {
			t.Fatalf("the summary has %d complete records, want 13", s.complete)
		}
		if s.leaderEpoch != 5 {
			t.Fatalf("the summary has the leader epoch %d, want 5", s.leaderEpoch)
		}
		w.checkReplay()
		w.elect()
	}

	expect("a new beginning", w.initialize(topic, 4, 7).code, wire.None)
	expect("an old beginning", w.initialize(topic, 3, 7).code, wire.FencedStateEpoch)
	expect("a read by an earlier leader after it", w.read(topic, 4).code, wire.FencedLeaderEpoch)
	if r := w.read(topic, 5); r.start != 7 || len(r.batches) > 0 {
		t.Fatalf("after a new beginning the leader reads %+v", r)
	}
	expect("the end", w.one(deletedItems(w.Delete(deleteRequest("g", []item{{topic: topic}})))).code, wire.None)
	expect("repeated deletion", w.one(deletedItems(w.Delete(deleteRequest("g", []item{{topic: topic}})))).code, wire.None)
	expect("a read after the end", w.read(topic, 5).code, wire.InvalidRequest)
	w.checkReplay()
	if n := len(w.partitions.All()[0].Machine.states); n != 0 {
		t.Errorf("%d states are left", n)
	}
}

// A recreated group must not receive a leader's late writes for the deleted group.
func TestReinitializedStateFencesOldWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, topic := newCoordinatorEnv(t, 3), wire.UUID{1}
		expect := func(what string, got, want wire.ErrorCode) {
			t.Helper()
			if got != want {
				t.Fatalf("%s: %v, want %v", what, got, want)
			}
		}
		expect("the beginning", w.initialize(topic, 3, 0).code, wire.None)
		expect("the end", w.one(deletedItems(w.Delete(deleteRequest("g", []item{{topic: topic}})))).code, wire.None)
		for range 2 {
			expect("the same epoch", w.initialize(topic, 3, 0).code, wire.FencedStateEpoch)
			if s := w.one(w.summary(topic)); s.stateEpoch != 3 || s.start != noOffset {
				t.Fatalf("the summary is %+v", s)
			}
			w.elect()
		}
		expect("a later epoch", w.initialize(topic, 4, 0).code, wire.None)
		for _, epoch := range []int32{3, 5} {
			expect("a write of another time", w.write(item{topic: topic, stateEpoch: epoch, start: 7}), wire.FencedStateEpoch)
		}
		if r := w.read(topic, 0); r.start != 0 {
			t.Errorf("the state is %+v", r)
		}

		expect("the end", w.one(deletedItems(w.Delete(deleteRequest("g", []item{{topic: topic}})))).code, wire.None)
		for range 3 {
			time.Sleep(5 * time.Minute)
			synctest.Wait()
		}
		if m := w.partitions.All()[0].Machine; len(m.deleted) != 0 {
			t.Errorf("%d deleted states were never dropped", len(m.deleted))
		}
	})
}

// TestOldStatesAreDeleted checks that the log retains only the records needed for a load.
func TestOldStatesAreDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, busy, idle, gone := newCoordinatorEnv(t, 3), wire.UUID{1}, wire.UUID{2}, wire.UUID{3}
		for _, topic := range []wire.UUID{idle, busy, gone} {
			if code := w.initialize(topic, 1, 0).code; code != wire.None {
				t.Fatal(code)
			}
		}
		write := func(n int) {
			for i := range int64(n) {
				if code := w.write(item{
					topic: busy, stateEpoch: 1, start: i, batches: stateBatches{{i, i, 2, 1}, {i + 5, i + 5, 4, 1}},
				}); code != wire.None {
					t.Fatal(code)
				}
			}
		}
		write(400)
		w.gone = gone
		want := w.read(busy, 0)
		for range 4 {
			time.Sleep(5 * time.Minute)
			synctest.Wait()
		}
		if kept := w.log.End() - w.log.Start(); kept > 10 {
			t.Errorf("the log keeps %d records for two share partitions", kept)
		}
		w.checkReplay()
		w.elect()
		if got := w.read(busy, 0); !reflect.DeepEqual(got, want) {
			t.Errorf("after a load the state is %+v, want %+v", got, want)
		}
		if got := w.read(idle, 0); got.code != wire.None {
			t.Errorf("the idle share partition: %v", got.code)
		}
		if n := len(w.partitions.All()[0].Machine.states); n != 2 {
			t.Errorf("%d states are left, want 2", n)
		}
	})
}
