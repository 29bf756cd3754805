package commitlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"testing"
)

// TestLastFiveBatchesSurviveRestart verifies that a retry of any of a producer's last five batches is detected after a
// restart, although a snapshot contains only the last one.
func TestLastFiveBatchesSurviveRestart(t *testing.T) {
	for name, reopen := range map[string]func(w *testEnv, l *Log) *Log{
		"clean": func(w *testEnv, l *Log) *Log {
			if err := l.Close(true); err != nil {
				t.Fatal(err)
			}
			return w.open(cleanAt(l.EndOffset()))
		},
		"killed": func(w *testEnv, l *Log) *Log { return w.open() },
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t)
			l := w.open()
			const batches = 8
			for i := range int32(batches) {
				w.append(l, 0, produced(7, 0, i*2, 2, w.nowMs))
				w.append(l, 0, produced(8, 0, i, 1, w.nowMs)) // interleave a batch from another producer
			}
			end := l.EndOffset()
			l = reopen(w, l)
			for _, i := range []int32{3, 5, 4, 7, 6} {
				info, err := l.Append(0, produced(7, 0, i*2, 2, w.nowMs), AppendCheck{})
				if err != nil {
					t.Fatalf("batch %d: retry: %v", i, err)
				}
				if !info.Duplicate {
					t.Fatalf("batch %d: the retry was not recognized as a duplicate", i)
				}
				if want := int64(i) * 3; info.BaseOffset != want {
					t.Fatalf("batch %d: the duplicate's base offset is %v, want %v", i, info.BaseOffset, want)
				}
			}
			if _, err := l.Append(0, produced(7, 0, 2*2, 2, w.nowMs), AppendCheck{}); !errors.Is(err, ErrOutOfOrderSequence) {
				t.Fatalf("the sixth-last batch: %v", err)
			}
			if info := w.append(l, 0, produced(7, 0, batches*2, 1, w.nowMs)); info.BaseOffset != end {
				t.Fatalf("the next batch got offset %d, want %d", info.BaseOffset, end)
			}
			w.checked(l)
		})
	}
}

func TestRetriesAreRecognizedInSmallAndEvictedSegments(t *testing.T) {
	for evicted := range int64(keptBatches + 1) {
		w := newTestEnv(t)
		l := w.open()
		for sequence := range int32(keptBatches) {
			w.append(l, 0, produced(1, 0, sequence, 1, w.nowMs))
			w.must(l.Roll())
		}
		w.must(errors.Join(l.Sync(), l.AttachRemote(0, keptBatches)))
		_, err := l.Evict(evicted)
		w.must(err)
		l = w.open(recoveryPoint(keptBatches))
		for sequence := range int32(keptBatches) {
			info, err := l.Append(0, produced(1, 0, sequence, 1, w.nowMs), AppendCheck{})
			if !info.Duplicate || info.BaseOffset != int64(sequence) {
				t.Errorf("sequence %d with %d evicted batches: %+v, %v", sequence, evicted, info, err)
			}
		}
	}
}

func FuzzEvictedBatches(f *testing.F) {
	f.Add(produced(1, 0, 0, 1, 0))
	f.Fuzz(func(t *testing.T, b []byte) {
		once := decodeEvictedBatches(binary.BigEndian.AppendUint32(bytes.Clone(b), crc32.Checksum(b, castagnoli))).encode()
		if !bytes.Equal(decodeEvictedBatches(once).encode(), once) {
			t.Error("the encoding is not stable")
		}
	})
}
