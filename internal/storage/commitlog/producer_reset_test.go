package commitlog

import (
	"errors"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// replicateReset appends a ResetMarker in the only way that it can enter a local log.
func (w *testEnv) replicateReset(l *Log) {
	w.t.Helper()
	b := ResetMarker(w.nowMs)
	batch.SetBaseOffset(b, l.EndOffset())
	batch.SetLeaderEpoch(b, 0)
	if _, err := l.AppendAsFollower(b); err != nil {
		w.t.Fatal(err)
	}
}

// replicaOf returns a new log that has replicated l.
func replicaOf(t *testing.T, l *Log) *Log {
	follower := newTestEnv(t).open()
	if _, err := follower.AppendAsFollower(readAll(t, l, 0, 1<<20)); err != nil {
		t.Fatal(err)
	}
	return follower
}

func TestResetMarkerForgetsProducers(t *testing.T) {
	restart := func(w *testEnv, l *Log) *Log {
		if err := l.Close(true); err != nil {
			t.Fatal(err)
		}
		return w.open(cleanAt(l.EndOffset()))
	}
	for name, rebuild := range map[string]func(w *testEnv, l *Log) *Log{
		"live":     func(_ *testEnv, l *Log) *Log { return l },
		"snapshot": restart,
		"snapshot in the next segment": func(w *testEnv, l *Log) *Log {
			w.roll(l)
			return restart(w, l)
		},
		"replay": func(w *testEnv, l *Log) *Log {
			if err := l.Close(false); err != nil {
				t.Fatal(err)
			}
			entries, _ := w.mem.ReadDir(testDir)
			for _, e := range entries {
				if strings.HasSuffix(e.Name(), snapshotSuffix) {
					w.mem.Remove(testDir + "/" + e.Name())
				}
			}
			return w.open()
		},
		"new follower": func(_ *testEnv, l *Log) *Log { return replicaOf(t, l) },
		"new follower after compaction": func(w *testEnv, l *Log) *Log {
			for range 3 {
				w.append(l, 0, keyed(w.nowMs, put("filler", "v")))
				w.roll(l)
				w.compact(l, 0)
				w.nowMs += 2 * w.cfg.DeleteRetentionMs
			}
			return replicaOf(t, l)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newCompactEnv(t)
			w.cfg.SegmentBytes = 1 << 20
			l := w.open()
			from := func(id int64, epoch int16, seq int32, key string) []byte {
				o := batch.NoProducer()
				o.ProducerID, o.ProducerEpoch, o.BaseSequence = id, epoch, seq
				return batchOf(o, w.nowMs, put(key, "v"))
			}
			for seq, key := range []string{"a", "b", "c", "d"} {
				w.append(l, 0, from(7, 0, int32(seq), key))
			}
			w.append(l, 0, from(8, 5, 0, "e"))
			w.append(l, 0, from(9, 0, 0, "f"))
			w.replicateReset(l)
			w.append(l, 0, from(7, 0, 0, "g"))
			l = rebuild(w, l)

			// A batch that is out of order triggers the search for the producer's earlier batches.
			if info, err := l.Append(0, from(7, 0, 3, "h"), AppendCheck{}); !errors.Is(err, ErrOutOfOrderSequence) {
				t.Errorf("a gap in the new sequence: %+v, %v", info, err)
			}
			for what, b := range map[string][]byte{
				"a reused sequence": from(7, 0, 1, "i"), "a lower epoch": from(8, 0, 0, "j"), "a later sequence": from(9, 0, 50, "k"),
			} {
				if info, err := l.Append(0, b, AppendCheck{}); err != nil || info.Duplicate {
					t.Errorf("%s: %+v, %v", what, info, err)
				}
			}
		})
	}
}

func TestResetMarkerKeepsOpenTransactions(t *testing.T) {
	w := newTestEnv(t)
	l := w.open()
	w.append(l, 0, txnBatch(7, 0, 0, 1, true))
	w.replicateReset(l)
	producers, err := l.ActiveProducers()
	w.must(err)
	if len(producers) != 1 || producers[0].TxnStartOffset != 0 {
		t.Errorf("got the producers %+v, want one with a transaction from offset 0", producers)
	}
}

func TestResetMarkerCannotBeForged(t *testing.T) {
	w := newTestEnv(t)
	l := w.open()
	if _, err := l.Append(0, ResetMarker(w.nowMs), AppendCheck{Origin: Coordinator}); !errors.Is(err, ErrInvalidProducerEpoch) {
		t.Errorf("a marker from WriteTxnMarkers: %v", err)
	}
	if _, err := l.Append(0, produced(ResetProducerID, 0, 0, 1, w.nowMs), AppendCheck{}); !errors.Is(err, ErrInvalidProducerEpoch) {
		t.Errorf("records with the reserved ID: %v", err)
	}
}
