package commitlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// batchBytes is the size of each batch that filled appends.
const batchBytes = 271

// filled creates a log with ten batches of three records, about four batches per segment, and does not close it
// cleanly.
func filled(t testing.TB) *testEnv {
	w := newTestEnv(t)
	w.cfg.SegmentBytes, w.cfg.IndexIntervalBytes = 1150, 200
	l := w.open(recoveryPoint(0))
	for i := range 10 {
		w.append(l, int32(i/4), records(3, 60, w.nowMs+int64(i)))
	}
	if n, size := len(l.segmentList()), len(records(3, 60, 0)); n != 3 || size != batchBytes {
		t.Fatalf("%d segments, batches of %d bytes", n, size)
	}
	l.Close(false)
	return w
}

func logFileName(base int64) string { return offsetName(base, logSuffix) }

// bases returns the base offsets of the segment files.
func (w *testEnv) bases() []int64 {
	entries, err := w.mem.ReadDir(testDir)
	if err != nil {
		w.t.Fatal(err)
	}
	var out []int64
	for _, e := range entries {
		if off, suffix, ok := parseOffsetName(e.Name()); ok && suffix == logSuffix {
			out = append(out, off)
		}
	}
	return out
}

// TestTornWrite verifies that recovery truncates the log at the first invalid batch above the recovery point.
func TestTornWrite(t *testing.T) {
	for name, c := range map[string]struct {
		damage func(b []byte) []byte
		end    int64
		torn   bool
	}{
		"nothing":                   {func(b []byte) []byte { return b }, 30, false},
		"truncated within a header": {func(b []byte) []byte { return b[:len(b)-batchBytes+20] }, 27, true},
		"truncated within records":  {func(b []byte) []byte { return b[:len(b)-1] }, 27, true},
		"zeros":                     {func(b []byte) []byte { return append(b, make([]byte, 5000)...) }, 30, false},
		"garbage":                   {func(b []byte) []byte { return append(b, bytes.Repeat([]byte{0xa5}, 300)...) }, 30, false},
		"a flipped bit":             {func(b []byte) []byte { b[len(b)-5] ^= 4; return b }, 27, false},
		"an older epoch": {func(b []byte) []byte {
			old := records(1, 1, 0)
			batch.SetBaseOffset(old, 30)
			batch.SetLeaderEpoch(old, 1)
			return append(b, old...)
		}, 30, false},
		"an older offset": {func(b []byte) []byte {
			old := records(1, 1, 0)
			batch.SetBaseOffset(old, 12)
			batch.SetLeaderEpoch(old, 9)
			return append(b, old...)
		}, 30, false},
		"everything": {func(b []byte) []byte { return nil }, 24, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := filled(t)
			bases := w.bases()
			last := logFileName(bases[len(bases)-1])
			damaged := c.damage(w.get(last))
			w.put(last, damaged)
			l := w.open(recoveryPoint(0))
			if l.EndOffset() != c.end {
				t.Fatalf("end %d, want %d (%+v)", l.EndOffset(), c.end, l.Recovered())
			}
			if r := l.Recovered(); (r.TruncatedBytes > 0) != (int64(len(damaged)) > l.segmentList()[len(l.segmentList())-1].size.Load()) ||
				r.Torn != c.torn {
				t.Errorf("%+v", r)
			}
			w.append(l, 5, records(2, 5, w.nowMs))
			w.checked(l)
		})
	}
}

// TestTornMiddle verifies that recovery also removes all segments after an incomplete one.
func TestTornMiddle(t *testing.T) {
	for name, damage := range map[string]func(b []byte) []byte{
		"truncated at a batch boundary": func(b []byte) []byte { return b[:len(b)-batchBytes] },
		"truncated within a batch":      func(b []byte) []byte { return b[:len(b)-100] },
		"flipped":                       func(b []byte) []byte { b[len(b)-batchBytes+70] ^= 1; return b },
	} {
		t.Run(name, func(t *testing.T) {
			w := filled(t)
			bases := w.bases()
			w.put(logFileName(bases[1]), damage(w.get(logFileName(bases[1]))))
			l := w.open(recoveryPoint(bases[0]))
			if want := bases[2] - 3; l.EndOffset() != want {
				t.Fatalf("end %d, want %d", l.EndOffset(), want)
			}
			if got := w.bases(); len(got) != 2 {
				t.Errorf("segments %v", got)
			}
			w.checked(l)
		})
	}
}

// TestCorruption verifies that damage below the recovery point causes an error with its position, and that the log can
// be salvaged.
func TestCorruption(t *testing.T) {
	w := filled(t)
	bases := w.bases()
	last := logFileName(bases[2])
	whole := w.get(last)
	for name, damaged := range map[string][]byte{
		"cut":     whole[:len(whole)-10],
		"gone":    {},
		"garbage": append(bytes.Clone(whole[:len(whole)-batchBytes]), bytes.Repeat([]byte{7}, batchBytes)...),
	} {
		w := filled(t)
		w.put(last, damaged)
		_, err := w.tryOpen(recoveryPoint(30))
		var ce *CorruptError
		if !errors.As(err, &ce) {
			t.Fatalf("%s: got %v, want a CorruptError", name, err)
		}
		if !errors.Is(err, ErrCorrupt) {
			t.Fatalf("%s: got %v, want ErrCorrupt", name, err)
		}
		if got := filepath.Base(ce.File); got != last {
			t.Fatalf("%s: the corrupt file is %v, want %v", name, got, last)
		}
		l := w.open(recoveryPoint(30), func(o *Options) { o.Salvage = true })
		r := l.Recovered()
		if l.EndOffset() >= 30 {
			t.Errorf("%s: end offset is %d, want less than 30", name, l.EndOffset())
		}
		if r.LostFrom != l.EndOffset() || r.LostTo != 30 {
			t.Errorf("%s: lost [%d, %d), want [%d, 30)", name, r.LostFrom, r.LostTo, l.EndOffset())
		}
		w.append(l, 9, records(1, 1, w.nowMs))
		w.checked(l)
	}
	if err := w.mem.Remove(filepath.Join(testDir, logFileName(bases[2]))); err != nil {
		t.Fatal(err)
	}
	if _, err := w.tryOpen(recoveryPoint(30)); !errors.Is(err, ErrCorrupt) {
		t.Errorf("missing segment: %v", err)
	}
	empty := newTestEnv(t)
	if _, err := empty.tryOpen(recoveryPoint(5)); !errors.Is(err, ErrCorrupt) {
		t.Errorf("missing log: %v", err)
	}
	l := empty.open(recoveryPoint(5), func(o *Options) { o.Salvage = true })
	if l.StartOffset() != 0 || l.Recovered().LostTo != 5 {
		t.Errorf("the log starts at %d after %+v", l.StartOffset(), l.Recovered())
	}
}

// TestGapWithoutRecoveryPoint verifies that nothing is deleted if there is a gap but no checkpoint, because the gap
// may be corruption.
func TestGapWithoutRecoveryPoint(t *testing.T) {
	w := filled(t)
	bases := w.bases()
	if err := w.mem.Remove(filepath.Join(testDir, logFileName(bases[1]))); err != nil {
		t.Fatal(err)
	}
	if _, err := w.tryOpen(); !errors.Is(err, ErrCorrupt) {
		t.Fatal(err)
	}
	if got := w.bases(); len(got) != 2 {
		t.Errorf("segments %v", got)
	}
	l := w.open(recoveryPoint(0))
	if l.EndOffset() != bases[1] {
		t.Errorf("end %d", l.EndOffset())
	}
}

// TestCompactionGapsAreNotCorruption verifies that gaps left by compaction are not treated as corruption.
func TestCompactionGapsAreNotCorruption(t *testing.T) {
	w := newTestEnv(t)
	build := func(base int64, offsets ...int64) []byte {
		o := batch.NoProducer()
		o.BaseOffset, o.LeaderEpoch = base, 0
		b := batch.NewBuilder(o)
		for _, off := range offsets {
			b.AppendAt(off, w.nowMs, []byte("k"), nil)
		}
		return b.Build(nil)
	}
	w.put(logFileName(0), append(build(0, 1, 4), build(10, 10)...))
	w.put(logFileName(50), build(60, 61))
	for _, point := range []int64{Unknown, 0, 11, 30, 50, 62} {
		l := w.open(recoveryPoint(point))
		if l.EndOffset() != 62 || l.StartOffset() != 0 {
			t.Fatalf("recovery point %d: log is [%d, %d)", point, l.StartOffset(), l.EndOffset())
		}
		s, err := l.Read(20, 1000, 62, true)
		if err != nil {
			t.Errorf("recovery point %d: read in the gap: %v", point, err)
		} else if s.FirstOffset != 60 || s.NextOffset != 62 {
			t.Errorf("recovery point %d: a read in the gap returned [%d, %d), want [60, 62)", point, s.FirstOffset, s.NextOffset)
		}
		s.Release()
	}
}

// TestReplicatedGapsSurviveKill verifies that recovery accepts the gaps that a follower replicated from a compacted
// leader into its active segment, even though cleanup.policy is not known during recovery.
func TestReplicatedGapsSurviveKill(t *testing.T) {
	w := newTestEnv(t)
	l := w.open(recoveryPoint(0))
	for _, base := range []int64{3, 25, 60, 78} {
		o := batch.NoProducer()
		o.BaseOffset, o.LeaderEpoch = base, 0
		b := batch.NewBuilder(o)
		b.AppendAt(base, w.nowMs, []byte("k"), []byte("v"))
		if _, err := l.AppendAsFollower(b.Build(nil)); err != nil {
			t.Fatal(err)
		}
	}
	want := readAll(t, l, 3, 1<<20)
	if err := l.Close(false); err != nil {
		t.Fatal(err)
	}
	l = w.open(recoveryPoint(0))
	if got := readAll(t, l, 3, 1<<20); l.EndOffset() != 79 || !bytes.Equal(got, want) {
		t.Errorf("log end offset is %d, %+v", l.EndOffset(), l.Recovered())
	}
}

// TestRecoveryIsBounded verifies that recovery does not read the data below the recovery point.
func TestRecoveryIsBounded(t *testing.T) {
	w := filled(t)
	l := w.open(recoveryPoint(27))
	if r := l.Recovered(); r.ScannedBytes != batchBytes || l.EndOffset() != 30 {
		t.Errorf("%+v", r)
	}
	if l.RecoveryPoint() != 27 {
		t.Error("scanning must not advance the recovery point")
	}
	w.checked(l)
}

// TestLegacyFormatsAreNotTruncated verifies that data in old message formats is rejected rather than deleted.
func TestLegacyFormatsAreNotTruncated(t *testing.T) {
	w := newTestEnv(t)
	msg := make([]byte, 12, 40)
	body := append([]byte{1, 0}, make([]byte, 8)...) // magic 1, attributes, timestamp
	body = binary.BigEndian.AppendUint32(body, 0xffffffff)
	body = binary.BigEndian.AppendUint32(body, 40)
	body = append(body, make([]byte, 40)...)
	binary.BigEndian.PutUint32(msg[8:], uint32(4+len(body)))
	msg = binary.BigEndian.AppendUint32(msg, crc32.ChecksumIEEE(body))
	w.put(logFileName(0), append(msg, body...))
	if _, err := w.tryOpen(recoveryPoint(0)); !errors.Is(err, ErrCorrupt) {
		t.Fatal(err)
	}
	if len(w.get(logFileName(0))) != len(msg)+len(body) {
		t.Error("the file was changed")
	}
}

// TestAuxiliaryFiles deletes, empties, truncates and corrupts every auxiliary file, alone and
// in pairs, after a kill and after a clean stop (KAFKA-6324, KAFKA-13603, KAFKA-13098). The
// log must be the same as before.
func TestAuxiliaryFiles(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for the race tier")
	}
	ways := map[string]func(w *testEnv, name string){
		"remove": func(w *testEnv, name string) {
			if err := w.mem.Remove(filepath.Join(testDir, name)); err != nil && !errors.Is(err, os.ErrNotExist) {
				t.Fatal(err)
			}
		},
		"empty":   func(w *testEnv, name string) { w.put(name, nil) },
		"cut":     func(w *testEnv, name string) { b := w.get(name); w.put(name, b[:len(b)/2]) },
		"zeros":   func(w *testEnv, name string) { w.put(name, make([]byte, 4096)) },
		"garbage": func(w *testEnv, name string) { w.put(name, bytes.Repeat([]byte("\x00\x00\x00\x07rubbish!"), 30)) },
	}
	for _, clean := range []bool{false, true} {
		var aux []string
		probe, _ := newAuxEnv(t, clean)
		entries, _ := probe.mem.ReadDir(testDir)
		for _, e := range entries {
			if _, suffix, ok := parseOffsetName(e.Name()); (!ok && e.Name() == epochCheckpointName) || (ok && suffix != logSuffix) {
				aux = append(aux, e.Name())
			}
		}
		if len(aux) < 8 {
			t.Fatalf("auxiliary files: %v", aux)
		}
		for way, spoil := range ways {
			for i := range aux {
				for j := i; j < len(aux); j++ {
					if clean && undetectable(way, aux[i], aux[j]) {
						continue
					}
					w, want := newAuxEnv(t, clean)
					spoil(w, aux[i])
					if j > i {
						spoil(w, aux[j])
					}
					w.sameLog(t, fmt.Sprintf("%s %s and %s, clean %v", way, aux[i], aux[j], clean), clean, want)
				}
			}
		}
	}
}

// undetectable reports whether the damage is undetectable after a clean shutdown, because an empty or missing transaction
// index is valid for a segment without aborted transactions.
func undetectable(way string, names ...string) bool {
	for _, name := range names {
		if filepath.Ext(name) == txnSuffix && way != "garbage" && way != "zeros" {
			return true
		}
	}
	return false
}

// logState holds the observable state of a log, which must not depend on auxiliary files.
type logState struct {
	content   []byte
	end       int64
	producers []ProducerState
	aborted   []AbortedTxn
	epochs    []EpochEntry
	byTime    []TimestampedOffset
}

// newAuxEnv creates a log with every type of auxiliary file.
func newAuxEnv(t testing.TB, clean bool) (*testEnv, logState) {
	w := newTestEnv(t)
	w.cfg.SegmentBytes, w.cfg.IndexIntervalBytes = 700, 150
	l := w.open(recoveryPoint(0))
	for i := range 9 {
		w.append(l, int32(i/3), produced(1, 0, int32(2*i), 2, w.nowMs+int64(10*i)))
		o := batch.NoProducer()
		o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = 2, 0, int32(i), true
		b := batch.NewBuilder(o)
		b.Append(w.nowMs+int64(10*i)+5, nil, []byte("tx"))
		w.append(l, int32(i/3), b.Build(nil))
		if i%2 == 1 {
			marker := batch.BuildMarker(2, 0, batch.EndTxnMarker{Commit: i%4 == 1, CoordinatorEpoch: 3}, w.nowMs)
			if _, err := l.Append(int32(i/3), marker, AppendCheck{Origin: Coordinator}); err != nil {
				t.Fatal(err)
			}
		}
	}
	want := w.logState(l)
	if clean {
		if err := l.Close(true); err != nil {
			t.Fatal(err)
		}
		return w, want
	}
	if err := l.Quiesce(); err != nil { // writes the index files
		t.Fatal(err)
	}
	return w, want
}

func (w *testEnv) logState(l *Log) logState {
	w.t.Helper()
	var f logState
	var err error
	f.end = l.EndOffset()
	f.content = readAll(w.t, l, 0, 1000)
	if f.producers, err = l.ActiveProducers(); err != nil {
		w.t.Fatal(err)
	}
	if f.aborted, err = l.AbortedTxns(0, l.EndOffset()); err != nil {
		w.t.Fatal(err)
	}
	f.epochs = epochsOf(w.t, l)
	for ts := w.nowMs; ts < w.nowMs+90; ts += 7 {
		at, _, err := l.OffsetForTime(ts)
		if err != nil {
			w.t.Fatal(err)
		}
		f.byTime = append(f.byTime, at)
	}
	return f
}

func (w *testEnv) sameLog(t *testing.T, what string, clean bool, want logState) {
	t.Helper()
	options := recoveryPoint(0)
	if clean {
		options = cleanAt(want.end)
	}
	l, err := w.tryOpen(options)
	if err == nil {
		err = l.Load()
	}
	if err != nil {
		t.Fatalf("%s: %v", what, err)
	}
	got := w.logState(l)
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Fatalf("%s:\ngot  %v\nwant %v", what, got, want)
	}
	if err := l.Check(); err != nil {
		t.Fatalf("%s: %v", what, err)
	}
}

// TestFlippedLengthBelowTheRecoveryPoint corrupts the length of the last flushed batch. No later batch reveals the
// error, so the rest of the file looks like a torn write.
func TestFlippedLengthBelowTheRecoveryPoint(t *testing.T) {
	for bit := range 8 {
		w := filled(t)
		last := logFileName(w.bases()[2])
		b := w.get(last)
		b[len(b)-2*batchBytes+11] ^= 1 << bit
		w.put(last, b)
		if l, err := w.tryOpen(recoveryPoint(27)); !errors.Is(err, ErrCorrupt) {
			t.Errorf("bit %d: opened up to %d, %v", bit, l.EndOffset(), err)
		}
	}
}

// TestCorruptOffsetOrEpoch corrupts the offset and leader epoch of a batch, which the CRC does not cover. If two batches
// conflict, recovery must remove the one that is inconsistent with the earlier batches. Otherwise the replica would
// keep a gap that its leader cannot fill.
func TestCorruptOffsetOrEpoch(t *testing.T) {
	const offsetAt, epochAt = 7, 15 // positions of the low-order byte of each field
	for name, c := range map[string]struct {
		batch, at int // batch is an index into the first segment's four batches
		bit       byte
	}{
		"offset":                         {1, offsetAt, 1 << 4},
		"epoch":                          {1, epochAt, 1 << 2},
		"offset at the end of a segment": {3, offsetAt, 1 << 6},
		"epoch at the end of a segment":  {3, epochAt, 1 << 2},
		"unknown epoch":                  {1, epochAt - 3, 1 << 7},
		"offset far beyond the others":   {2, offsetAt - 2, 1 << 7},
	} {
		for _, salvage := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " salvaged ", salvage), func(t *testing.T) {
				w := filled(t)
				first := logFileName(0)
				b := w.get(first)
				b[c.batch*batchBytes+c.at] ^= c.bit
				w.put(first, b)
				point := int64(0)
				if salvage {
					point = 30
				}
				l := w.open(recoveryPoint(point), func(o *Options) { o.Salvage = salvage })
				if want := int64(c.batch * 3); l.EndOffset() != want {
					t.Fatalf("end %d, want %d (%+v)", l.EndOffset(), want, l.Recovered())
				}
				w.append(l, 5, records(2, 5, w.nowMs))
				w.checked(l)
			})
		}
	}
}
