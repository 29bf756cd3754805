package replica

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// numbered returns a batch of an idempotent producer.
func numbered(id int64, epoch int16, sequence int32, values ...string) []byte {
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence = id, epoch, sequence
	b := batch.NewBuilder(o)
	for _, v := range values {
		b.Append(testNowMs, nil, []byte(v))
	}
	return b.Build(nil)
}

func stageAll(p *Partition, b []byte) error {
	return p.Stage(b, StageOptions{NowMs: testNowMs, AllAcks: true}, &Staged{})
}

// TestKAFKA14359RejectedBatchIsNotOvertaken rejects a new producer's first batch with a retriable error. Its second
// batch must also be rejected, or the first could never be written.
func TestKAFKA14359RejectedBatchIsNotOvertaken(t *testing.T) {
	for name, hinder := range map[string]struct {
		begin, end func(w *testEnv)
		want       error
	}{
		"not enough in-sync replicas": {
			func(w *testEnv) { w.config("t", "min.insync.replicas", "2"); w.change("t", keepLeader, 1) },
			func(w *testEnv) { w.change("t", keepLeader, 1, 2) }, ErrNotEnoughReplicas},
		"not the leader yet": {
			func(w *testEnv) { w.change("t", 2, 1, 2) },
			func(w *testEnv) { w.change("t", 1, 1, 2) }, ErrNotLeader},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t)
			p := w.topic("t", 1, 2)
			w.append(p, "record from another producer")
			hinder.begin(w)
			if err := stageAll(p, numbered(7, 0, 0, "a", "b")); !errors.Is(err, hinder.want) {
				t.Fatalf("the first batch: %v", err)
			}
			hinder.end(w)
			if err := stageAll(p, numbered(7, 0, 2, "c")); !errors.Is(err, ErrOutOfOrderSequence) {
				t.Errorf("the second batch: %v", err)
			}
			if err := stageAll(p, numbered(8, 0, 5, "another producer, whose state expired")); err != nil {
				t.Error(err)
			}
			for i, b := range [][]byte{numbered(7, 0, 0, "a", "b"), numbered(7, 0, 2, "c"), numbered(7, 0, 3, "d")} {
				if err := stageAll(p, b); err != nil {
					t.Errorf("batch %d in order: %v", i, err)
				}
			}
			if p.rejected.notEmpty.Load() {
				t.Error("rejected batch is still tracked")
			}
		})
	}
}

// TestRejectedBatchExpires verifies that a rejected batch does not affect a producer that already has state in the log,
// has started a new epoch, or retries much later.
func TestRejectedBatchExpires(t *testing.T) {
	header := func(b []byte) *batch.Header {
		h, err := batch.ParseHeader(b)
		if err != nil {
			t.Fatal(err)
		}
		return &h
	}
	second := header(numbered(7, 0, 2, "c"))
	for name, c := range map[string]struct {
		then func(r *rejectedBatches)
		h    *batch.Header
		atMs int64
		want bool
	}{
		"immediately":      {nil, second, testNowMs, true},
		"later rejection":  {func(r *rejectedBatches) { r.record(numbered(7, 0, 2, "c"), testNowMs, ErrNotLeader) }, second, testNowMs, true},
		"same batch":       {nil, header(numbered(7, 0, 0, "a")), testNowMs, false},
		"a new epoch":      {nil, header(numbered(7, 1, 2, "c")), testNowMs, false},
		"another producer": {nil, header(numbered(8, 0, 2, "c")), testNowMs, false},
		"no producer":      {nil, header(someBatch("c")), testNowMs, false},
		"much later":       {nil, second, testNowMs + rejectedTTLMs, false},
		"clock rewound":    {nil, second, testNowMs - 1, false},
		"appended":         {func(r *rejectedBatches) { r.forget(second) }, second, testNowMs, false},
	} {
		r := &rejectedBatches{}
		r.record(numbered(7, 0, 0, "a", "b"), testNowMs, ErrNotEnoughReplicas)
		if c.then != nil {
			c.then(r)
		}
		if got := r.blocks(c.h, c.atMs); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
	r := &rejectedBatches{}
	for _, b := range [][]byte{numbered(7, 0, 0, "a"), someBatch("a"), nil, make([]byte, 10)} {
		r.record(b, testNowMs, ErrStorage)
	}
	r.record(someBatch("a"), testNowMs, ErrNotLeader)
	r.record(nil, testNowMs, ErrNotLeader)
	if r.notEmpty.Load() {
		t.Error("tracked a batch that is invalid or will not be retried")
	}
	for id := range int64(3 * maxRejected) {
		r.record(numbered(id, 0, 0, "a"), testNowMs, ErrNotLeader)
	}
	if len(r.byProducer) != maxRejected {
		t.Errorf("%d are remembered", len(r.byProducer))
	}
	r.record(numbered(999, 0, 0, "a"), testNowMs+rejectedTTLMs, ErrNotLeader)
	if len(r.byProducer) != 1 {
		t.Errorf("%d entries remain after the others expired", len(r.byProducer))
	}
}
