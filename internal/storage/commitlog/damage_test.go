package commitlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"math"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
)

const (
	damageRounds = 12
	damageEnd    = damageRounds * 7
	damageEpoch  = damageRounds / 4
)

// damageLog returns a flushed log with several segments and leader epochs, and with transactions that span segments.
func damageLog(t *testing.T) (*testEnv, *Log) {
	w := newTestEnv(t)
	w.cfg.SegmentBytes, w.cfg.IndexIntervalBytes = 1000, 100
	l := w.open()
	for round := range int32(damageRounds) {
		w.nowMs += 10
		epoch := round / 4
		w.append(l, epoch, transactionalBatch(round, w.nowMs))
		w.append(l, epoch, produced(1, 0, 3*round, 3, w.nowMs))
		w.append(l, epoch, records(2, 30, w.nowMs))
		_, err := l.Append(epoch, batch.BuildMarker(9, 0, batch.EndTxnMarker{Commit: round%2 == 0}, w.nowMs), AppendCheck{Origin: Coordinator})
		w.must(err)
	}
	w.must(l.Flush())
	return w, l
}

func transactionalBatch(sequence int32, timestampMs int64) []byte {
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence = 9, 0, sequence
	o.Transactional = true
	b := batch.NewBuilder(o)
	b.Append(timestampMs, []byte("k"), []byte("in a transaction"))
	return b.Build(nil)
}

// committedView returns the data batches that a read_committed consumer accepts from offset on, until the first error.
func committedView(l *Log, offset int64) (view []string, err error) {
	for offset < l.EndOffset() {
		s, aborted, err := l.ReadCommitted(offset, 400, l.EndOffset(), true)
		if err != nil || s.Len() == 0 {
			return view, err
		}
		b, err := s.Bytes()
		offset = s.NextOffset
		s.Release()
		if err != nil {
			return view, err
		}
		_ = batch.ForEach(b, func(h batch.Header, raw []byte) error {
			if !h.IsControl() && h.Count > 0 && !slices.ContainsFunc(aborted, func(t AbortedTxn) bool {
				return t.ProducerID == h.ProducerID && t.FirstOffset <= h.BaseOffset && h.BaseOffset < t.LastOffset
			}) {
				view = append(view, string(raw))
			}
			return nil
		})
	}
	return view, nil
}

func (w *testEnv) contents() map[string][]byte {
	entries, err := w.mem.ReadDir(testDir)
	w.must(err)
	files := map[string][]byte{}
	for _, e := range entries {
		files[e.Name()], err = vfs.ReadFile(w.mem, filepath.Join(testDir, e.Name()), 1<<20)
		w.must(err)
	}
	return files
}

// faultsOf returns damaged versions of a file. nil stands for its deletion.
func faultsOf(name string, files map[string][]byte) map[string][]byte {
	b := files[name]
	faults := map[string][]byte{"deleted": nil, "empty": {}, "half": b[:len(b)/2], "zeros": make([]byte, len(b))}
	flip := func(at int, mask byte) {
		flipped := bytes.Clone(b)
		flipped[at] ^= mask
		faults[fmt.Sprintf("flip %d at %d", mask, at)] = flipped
	}
	for other := range files {
		if other != name && filepath.Ext(other) == filepath.Ext(name) {
			faults["replaced by "+other] = files[other]
		}
	}
	switch filepath.Ext(name) {
	case logSuffix:
		at := 0
		_ = batch.ForEach(b, func(_ batch.Header, raw []byte) error {
			faults[fmt.Sprint("cut at ", at)] = b[:at]
			flip(at+7, 1) // base offset
			flip(at+7, 64)
			flip(at+10, 4)  // length
			flip(at+15, 64) // leader epoch
			at += len(raw)
			flip(at-3, 1)
			return nil
		})
	case "":
		faults["stale"] = encodeEpochs([]epochEntry{{0, 0}})
		for at := range b {
			flip(at, 1)
			flip(at, 4)
		}
	default:
		for at := 1; at < min(len(b), 34); at += 2 {
			flip(at, 2)
		}
	}
	return faults
}

// TestNoFileFaultGivesAWrongResult damages each file of a log. Derived files must be rebuilt. Damage to a segment must be
// reported before a wrong record is returned, and accepting the loss must remove only the records that the plan names.
func TestNoFileFaultGivesAWrongResult(t *testing.T) {
	origin, l := damageLog(t)
	want, err := committedView(l, 0)
	origin.must(err)
	epochs := epochsOf(t, l)
	for _, clean := range []bool{false, true} {
		if clean {
			origin.must(l.Close(true))
		}
		files := origin.contents()
		for _, name := range slices.Sorted(maps.Keys(files)) {
			for fault, content := range faultsOf(name, files) {
				w := newTestEnv(t)
				w.cfg = origin.cfg
				for other, b := range files {
					if other != name {
						w.put(other, b)
					} else if content != nil {
						w.put(name, content)
					}
				}
				if err := checkFault(w, name, clean, want, epochs); err != nil {
					t.Errorf("%s %s (clean: %v): %v", name, fault, clean, err)
				}
			}
		}
	}
}

func checkFault(w *testEnv, name string, clean bool, want []string, epochs []EpochEntry) error {
	var got []string
	l, err := w.tryOpen(func(o *Options) { o.CleanShutdown, o.RecoveryPoint = clean, damageEnd })
	if err == nil {
		_, _, err = l.BeginFollowing(damageEpoch)
	}
	if err == nil {
		got, err = committedView(l, l.StartOffset())
	}
	switch {
	case len(got) > len(want) || !slices.Equal(got, want[:len(got)]) || (err == nil && len(got) < len(want)):
		return fmt.Errorf("read %d of %d batches, or wrong ones, with the error %w", len(got), len(want), err)
	case strings.HasSuffix(name, logSuffix) && errors.Is(err, ErrCorrupt):
		return checkAcceptedLoss(w, want)
	case err != nil || l.Corrupt():
		return errors.Join(err, l.Corruption())
	}
	if _, end := l.EndOffsetForEpoch(0); end != epochs[1].StartOffset || !slices.Equal(epochsOf(w.t, l), epochs) {
		return fmt.Errorf("epoch 0 ends at %d in %v", end, epochsOf(w.t, l))
	}
	for offset := int64(damageEnd - 1); offset >= 0; offset-- {
		s, err := l.Read(offset, 1, damageEnd, true)
		if err != nil || s.FirstOffset > offset || s.NextOffset <= offset {
			return fmt.Errorf("a read at %d starts at %d: %w", offset, s.FirstOffset, err)
		}
		s.Release()
	}
	if info, err := l.Append(damageEpoch, produced(1, 0, 3*(damageRounds-1), 3, w.nowMs), AppendCheck{}); !info.Duplicate {
		return fmt.Errorf("a retry was not recognized: %w", err)
	}
	return nil
}

func checkAcceptedLoss(w *testEnv, want []string) error {
	plan, err := PlanLoss(testDir, Options{Env: w.env, RecoveryPoint: damageEnd})
	if err != nil {
		return err
	}
	if len(plan.Lost) != 1 || plan.End != damageEnd || plan.Lost[0].To-plan.Lost[0].From > 20 {
		return fmt.Errorf("the plan loses %v and ends at %d", plan.Lost, plan.End)
	}
	w.must(plan.Apply())
	want = slices.DeleteFunc(slices.Clone(want), func(raw string) bool {
		h, _ := batch.ParseHeader([]byte(raw))
		return (plan.Lost[0].From <= h.BaseOffset && h.BaseOffset < plan.Lost[0].To) ||
			slices.ContainsFunc(plan.Aborted, func(t AbortedTxn) bool { return t.FirstOffset == h.BaseOffset })
	})
	l, err := w.withDisk(w.mem.CrashClone(vfstest.CrashOptions{})).tryOpen(recoveryPoint(damageEnd))
	if err != nil {
		return err
	}
	if got, err := committedView(l, 0); err != nil || !slices.Equal(got, want) || l.Corrupt() || l.EndOffset() != damageEnd {
		return fmt.Errorf("read %d of %d batches after giving up %v: %w", len(got), len(want), plan.Lost, err)
	}
	if again, err := PlanLoss(testDir, Options{Env: w.env, RecoveryPoint: damageEnd}); err != nil || !again.Empty() {
		return fmt.Errorf("the second plan is %+v: %w", again, err)
	}
	return nil
}

func (w *testEnv) deleteSegment(base int64) {
	for name := range w.contents() {
		if offset, _, ok := parseOffsetName(name); ok && offset == base {
			w.must(w.mem.Remove(filepath.Join(testDir, name)))
		}
	}
}

// TestHoleIsNeverSkipped verifies that a log with a missing segment accepts writes and serves the rest, but does not compact or
// forget the hole until the file is restored or its offsets are deleted.
func TestHoleIsNeverSkipped(t *testing.T) {
	for _, when := range []string{"stopped", "running", "without a manifest"} {
		for _, remedy := range []string{"restore", "delete records", "retention"} {
			t.Run(when+"/"+remedy, func(t *testing.T) {
				w, l := damageLog(t)
				bases, files := w.bases(), w.contents()
				w.deleteSegment(bases[1])
				if when == "without a manifest" {
					w.must(w.mem.Remove(filepath.Join(testDir, manifestName)))
				}
				if when != "running" {
					l = w.open(recoveryPoint(damageEnd))
				}
				for range 2 {
					_, err := NewCompactor(CompactorOptions{MapBytes: 1 << 16, MapLoad: 0.9}).Compact(l, CleanableRange{To: bases[1]}, w.nowMs)
					if _, readErr := l.Read(bases[1], 1, damageEnd, true); !errors.Is(err, ErrCorrupt) || !errors.Is(readErr, ErrCorrupt) {
						t.Fatalf("compaction returned %v, and a read %v", err, readErr)
					}
					if before, err := committedView(l, 0); len(before) == 0 || !errors.Is(err, ErrCorrupt) {
						t.Errorf("%d batches before the hole: %v", len(before), err)
					}
					w.append(l, damageEpoch, records(1, 600, w.nowMs))
					_, err = committedView(l, bases[2])
					end := l.EndOffset()
					w.must(errors.Join(err, l.Close(true)))
					l = w.open(cleanAt(end))
					w.must(l.Load())
				}
				switch remedy {
				case "restore":
					w.put(logFileName(bases[1]), files[logFileName(bases[1])])
				case "delete records":
					w.must(errors.Join(l.AdvanceStartOffset(bases[2]), l.Flush()))
				case "retention":
					_, err := l.EnforceRetention(math.MaxInt64/2, bases[2])
					w.must(err)
				}
				l = w.open(recoveryPoint(l.EndOffset()))
				if _, err := committedView(l, l.StartOffset()); err != nil || l.Corrupt() {
					t.Error(err, l.Corruption())
				}
			})
		}
	}
}

func TestMissingSegmentsNeverRaiseTheStartOffset(t *testing.T) {
	for _, salvage := range []bool{false, true} {
		w, _ := damageLog(t)
		bases := w.bases()
		w.deleteSegment(bases[0])
		w.deleteSegment(bases[1])
		l := w.open(recoveryPoint(damageEnd), func(o *Options) { o.Salvage = salvage })
		_, to := l.MissingPrefix()
		if l.StartOffset() != 0 {
			t.Errorf("salvage %v: start offset is %d, want 0", salvage, l.StartOffset())
		}
		if salvage && l.EndOffset() != 0 {
			t.Errorf("with salvage: end offset is %d, want 0", l.EndOffset())
		}
		if !salvage && to != bases[2] {
			t.Errorf("without salvage: the missing prefix ends at %d, want %d", to, bases[2])
		}
	}
}

func TestAdoptedLogIsAcceptedAsItIs(t *testing.T) {
	w, _ := damageLog(t)
	bases := w.bases()
	w.deleteSegment(bases[0]) // by Kafka's retention
	w.deleteSegment(bases[2]) // by Kafka's cleaner
	for _, adopt := range []bool{true, false} {
		l := w.open(recoveryPoint(damageEnd), func(o *Options) { o.Adopt = adopt })
		if l.Corrupt() || l.StartOffset() != bases[1] {
			t.Errorf("the log starts at %d: %v", l.StartOffset(), l.Corruption())
		}
	}
}

func TestSegmentOfAnotherLogIsDetected(t *testing.T) {
	w, _ := damageLog(t)
	b := w.contents()[logFileName(0)]
	other := transactionalBatch(0, 1)
	batch.SetLeaderEpoch(other, 0)
	copy(b, other)
	w.put(logFileName(0), b)
	if _, err := w.open(recoveryPoint(damageEnd)).Read(1, 1, damageEnd, true); !errors.Is(err, ErrCorrupt) {
		t.Error(err)
	}
}

// TestSyncDoesNotWriteTheManifest verifies that acknowledgements never wait for the manifest, and that a transaction index
// that it does not list yet is recovered anyway.
func TestSyncDoesNotWriteTheManifest(t *testing.T) {
	w := newTestEnv(t)
	l := w.open()
	w.append(l, 0, transactionalBatch(0, w.nowMs))
	_, err := l.Append(0, batch.BuildMarker(9, 0, batch.EndTxnMarker{}, w.nowMs), AppendCheck{Origin: Coordinator})
	w.must(errors.Join(err, l.Sync()))
	crashed := w.withDisk(w.mem.CrashClone(crashNothingKept))
	w.must(crashed.mem.Remove(l.path(0, txnSuffix)))
	point, _ := l.Checkpoints()
	if got, err := committedView(crashed.open(recoveryPoint(point)), 0); len(got) > 0 || err != nil {
		t.Errorf("%d aborted batches are visible: %v", len(got), err)
	}
	w.must(errors.Join(l.Roll(), l.Sync()))
	if w.contents()[manifestName] != nil {
		t.Error("the manifest was written before Flush")
	}
	w.must(l.Flush())
	if point, _ := l.Checkpoints(); point != 2 || w.contents()[manifestName] == nil {
		t.Errorf("after Flush, the recovery point is %d", point)
	}
}

func TestRecoveryKeepsWhatMayHaveBeenCommitted(t *testing.T) {
	size := len(produced(1, 0, 0, 1, 0))
	for name, c := range map[string]struct {
		damage func(b []byte) []byte
		kept   int
	}{
		"torn write":       {func(b []byte) []byte { return b[:len(b)-5] }, 0},
		"unwritten blocks": {func(b []byte) []byte { clear(b[size+30:]); return b }, 0},
		"corrupt length":   {func(b []byte) []byte { b[size+9] ^= 1; return b }, 2 * size},
		"zeroed batch":     {func(b []byte) []byte { clear(b[:size]); return b }, 3 * size},
		"last batch":       {func(b []byte) []byte { b[len(b)-2] ^= 1; return b }, size},
	} {
		w := newTestEnv(t)
		l := w.open()
		for i := range int32(3) {
			w.append(l, 0, produced(1, 0, i, 1, w.nowMs))
		}
		damaged := c.damage(w.contents()[logFileName(0)])
		for range 2 { // the second copy must not replace the first
			w.put(logFileName(0), damaged)
			w.open(recoveryPoint(0))
		}
		kept := 0
		for file, b := range w.contents() {
			if strings.HasSuffix(file, unflushedSuffix) {
				kept += len(b)
			}
		}
		if kept != 2*c.kept {
			t.Errorf("%s: kept %d bytes, want %d", name, kept, 2*c.kept)
		}
	}
}

// TestUnflushedRecordsAreLostOnlyIfCommitted removes offsets 1 and 2 of leader epoch 0, and lets the replica catch up.
func TestUnflushedRecordsAreLostOnlyIfCommitted(t *testing.T) {
	for name, c := range map[string]struct {
		watermark      int64
		fetched        []int32 // leader epochs of the records from offset 1 on
		onlyCopy, lost bool
	}{
		"committed and fetched again": {watermark: 3, fetched: []int32{0, 0}},
		"uncommitted and gone":        {watermark: 1},
		"uncommitted and replaced":    {watermark: 2, fetched: []int32{0, 1}},
		"committed and gone":          {watermark: 3, fetched: []int32{0}, lost: true},
		"committed and replaced":      {watermark: 3, fetched: []int32{1, 1, 1}, lost: true},
		"only copy":                   {watermark: Unknown, onlyCopy: true, lost: true},
	} {
		w := newTestEnv(t)
		l := w.open()
		for range 3 {
			w.append(l, 0, records(1, 10, w.nowMs))
		}
		b := w.contents()[logFileName(0)]
		b[len(b)/2] ^= 1
		w.put(logFileName(0), b)
		w.open(recoveryPoint(0), func(o *Options) { o.HighWatermark = c.watermark })
		l = w.open(recoveryPoint(0)) // the decision survives a restart
		for _, epoch := range c.fetched {
			w.append(l, epoch, records(1, 10, w.nowMs))
		}
		if early := l.LostFiles(); len(early) > 0 {
			t.Errorf("%s: reported %v before the release", name, early)
		}
		lost, err := l.ReleaseSalvaged(c.onlyCopy)
		if err != nil {
			t.Errorf("%s: release: %v", name, err)
		} else if (len(lost) > 0) != c.lost {
			t.Errorf("%s: lost the files %v, want a loss: %v", name, lost, c.lost)
		}
		if got := l.LostFiles(); !slices.Equal(lost, got) {
			t.Errorf("%s: LostFiles is %v, but the release returned %v", name, got, lost)
		}
		if left := w.filesWith(unflushedSuffix); len(left) > 0 {
			t.Errorf("%s: the unflushed files %v remain", name, left)
		}
	}
}

// TestCheckpointCannotUndoALoweredRecoveryPoint covers a checkpoint that is collected just as the owner has persisted the
// lower value.
func TestCheckpointCannotUndoALoweredRecoveryPoint(t *testing.T) {
	w, l := damageLog(t)
	checkpointed := int64(damageEnd)
	w.env.LowerRecoveryPoint = func(string, int64) error {
		checkpointed, _ = l.Checkpoints()
		return nil
	}
	w.must(l.TruncateTo(7))
	if l := w.open(recoveryPoint(checkpointed)); l.EndOffset() != 7 {
		t.Error(l.EndOffset())
	}
}

// TestTruncationBypassesAnInvalidIndex covers a deadlock: rebuilding the index needs the lock that truncation holds.
func TestTruncationBypassesAnInvalidIndex(t *testing.T) {
	w, _ := damageLog(t)
	name := offsetName(0, indexSuffix)
	index := w.contents()[name]
	index[offsetEntrySize-1]++
	w.put(name, index)
	w.must(w.open(recoveryPoint(damageEnd)).TruncateTo(int64(decodeOffsetEntry(index).rel)))
}

func FuzzManifest(f *testing.F) {
	m := manifest{start: 1, sealed: []sealedSegment{{0, 5, 100, 7, 0}}, tail: 5, snapshots: map[int64]uint32{5: 1}}
	seed := m.encode()
	f.Add(seed[:len(seed)-crc32.Size])
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := decodeManifest(binary.BigEndian.AppendUint32(bytes.Clone(b), crc32.Checksum(b, castagnoli)))
		if err != nil {
			return
		}
		if again, err := decodeManifest(m.encode()); err != nil || !reflect.DeepEqual(again, m) {
			t.Errorf("%+v became %+v: %v", m, again, err)
		}
	})
}

func FuzzPlanLoss(f *testing.F) {
	f.Add(slices.Concat(transactionalBatch(0, 1), []byte("garbage"), records(1, 1, 1)))
	f.Fuzz(func(t *testing.T, b []byte) {
		w := newTestEnv(t)
		w.put(logFileName(0), b)
		if plan, err := PlanLoss(testDir, Options{Env: w.env, RecoveryPoint: 5}); err == nil && !plan.Empty() {
			w.must(plan.Apply())
			w.must(w.open(recoveryPoint(5)).Verify(func(int) bool { return true }))
		}
	})
}
