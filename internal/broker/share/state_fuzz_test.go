package share

import (
	"bytes"
	"math"
	"reflect"
	"testing"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// FuzzReplay checks that arbitrary records cause no panic, and that the resulting state survives a snapshot round trip.
func FuzzReplay(f *testing.F) {
	k := stateKey{"g", wire.UUID{1}, 2}
	known := partitionState{
		snapshotEpoch: 1, stateEpoch: 2, leaderEpoch: 3, start: 10, complete: 4, batches: stateBatches{{12, 15, 0, 2}, {17, 17, 2, 1}},
		createdMs: 5, writtenMs: 6,
	}
	for _, r := range []shard.Record{known.snapshot(k), known.update(k), tombstone(k)} {
		f.Add(r.Key, r.Value, r.Value == nil)
	}
	far := partitionState{batches: stateBatches{{math.MinInt64, -1, 0, 0}, {0, math.MaxInt64, 4, 1}}}
	for _, r := range []shard.Record{far.snapshot(k), far.update(k)} {
		f.Add(r.Key, r.Value, false)
	}
	f.Fuzz(func(t *testing.T, key, value []byte, deleted bool) {
		if deleted {
			value = nil
		}
		keyBefore, valueBefore := bytes.Clone(key), bytes.Clone(value)
		replay := func(records ...shard.Record) map[stateKey]*partitionState {
			m := &machine{states: map[stateKey]*partitionState{}, deleted: map[stateKey]deletedState{}}
			for _, r := range records {
				_ = m.apply(0, r) // errors are expected for invalid input
			}
			return m.states
		}
		got, again := replay(known.snapshot(k), shard.Record{Key: key, Value: value}),
			replay(known.snapshot(k), shard.Record{Key: key, Value: value})
		if !reflect.DeepEqual(got, again) {
			t.Fatalf("the first replay gave %v, and the second %v", got, again)
		}
		if !bytes.Equal(key, keyBefore) {
			t.Fatalf("the replay changed the key from %x to %x", keyBefore, key)
		}
		if !bytes.Equal(value, valueBefore) {
			t.Fatalf("the replay changed the value from %x to %x", valueBefore, value)
		}
		for k, s := range got {
			s.batches, s.pending = s.merged(), nil
			for i, r := range s.batches {
				if r.first > r.last {
					t.Fatalf("run %d ends before it starts: %v", i, s.batches)
				}
				if i > 0 && r.first <= s.batches[i-1].last {
					t.Fatalf("run %d starts before the previous one ends: %v", i, s.batches)
				}
			}
			written := replay(s.snapshot(k))[k]
			written.updates = s.updates
			if len(s.batches)+len(written.batches) == 0 {
				s.batches, written.batches = nil, nil
			}
			if !reflect.DeepEqual(written, s) {
				t.Fatalf("%+v is read as %+v", s, written)
			}
		}
	})
}
