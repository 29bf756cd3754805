package commitlog

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// The history of the tests in this file has 20 records in segments of four. Producer 7 writes only offset 0. Producer 9
// writes only offset 1, in a transaction that the marker at offset 17 aborts.
const historyEnd = 20

var (
	historyEpochs = []EpochEntry{{1, 0}, {2, 6}, {3, 14}}
	historyAbort  = []AbortedTxn{{ProducerID: 9, FirstOffset: 1, LastOffset: 17, LastStableOffset: 18}}
)

// writeHistory appends the history from the end of l up to offset to.
func (w *testEnv) writeHistory(l *Log, to int64) *Log {
	w.t.Helper()
	for offset := l.EndOffset(); offset < to; offset++ {
		if offset%4 == 0 {
			w.must(l.Roll())
		}
		b, epoch := records(1, 10, w.nowMs), int32(0)
		switch offset {
		case 0:
			b = produced(7, 0, 0, 1, w.nowMs)
		case 1:
			b = txnBatch(9, 0, 0, 1, true)
		case 17:
			b = batch.BuildMarker(9, 0, batch.EndTxnMarker{CoordinatorEpoch: 1}, w.nowMs)
		}
		for _, e := range historyEpochs {
			if e.StartOffset <= offset {
				epoch = e.Epoch
			}
		}
		_, err := l.Append(epoch, b, AppendCheck{Origin: Coordinator})
		w.must(err)
	}
	return l
}

func historyState(t testing.TB, offset int64) RemoteState {
	w := newTestEnv(t)
	l := w.writeHistory(w.open(), offset)
	return RemoteState{Offset: offset, Epochs: historyEpochs, Producers: l.producers.encode()}
}

func (w *testEnv) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// evicted returns a log with the whole history, of which the offsets below 12 are remote.
func (w *testEnv) evicted() *Log {
	w.t.Helper()
	l := w.writeHistory(w.open(), historyEnd)
	w.must(l.AttachRemote(0, 14))
	_, err := l.Evict(historyEnd)
	w.must(err)
	return l
}

// withDisk returns an environment with the given disk.
func (w *testEnv) withDisk(mem *vfstest.Mem) *testEnv {
	other := *w
	other.mem, other.env = mem, &Env{VerifyFiles: true, FS: mem, Now: w.env.Now, FDs: NewFDCache(16)}
	return &other
}

func (w *testEnv) removeFiles(suffixes ...string) {
	w.t.Helper()
	for _, name := range w.filesWith(suffixes...) {
		w.must(w.mem.Remove(testDir + "/" + name))
	}
}

func (w *testEnv) filesWith(suffixes ...string) (names []string) {
	entries, err := w.mem.ReadDir(testDir)
	w.must(err)
	for _, e := range entries {
		if slices.ContainsFunc(suffixes, func(s string) bool { return strings.HasSuffix(e.Name(), s) }) {
			names = append(names, e.Name())
		}
	}
	return names
}

func wantOffsets(t testing.TB, what string, l *Log, start, localStart, end int64) {
	t.Helper()
	if got, want := [3]int64{l.StartOffset(), l.LocalStartOffset(), l.EndOffset()}, [3]int64{start, localStart, end}; got != want {
		t.Fatalf("%s: start, local start and end offsets are %v, want %v", what, got, want)
	}
}

// wantHistory completes the history in l, and checks everything that was derived from its first records.
func (w *testEnv) wantHistory(what string, l *Log) {
	w.t.Helper()
	if l.StartOffset() != 0 || l.NeedsRemoteState() {
		w.t.Fatalf("%s: the log starts at %d, needs remote state: %v", what, l.StartOffset(), l.NeedsRemoteState())
	}
	w.writeHistory(l, historyEnd)
	if got := epochsOf(w.t, l); !slices.Equal(got, historyEpochs) {
		w.t.Fatalf("%s: epochs are %v", what, got)
	}
	if got, err := l.AbortedAfter(16, 2); err != nil || !slices.Equal(got, historyAbort) {
		w.t.Fatalf("%s: aborted transactions are %v, %v", what, got, err)
	}
	if info, err := l.Append(3, produced(7, 0, 0, 1, w.nowMs), AppendCheck{}); err != nil || !info.Duplicate {
		w.t.Fatalf("%s: a retry of the first batch returned %+v, %v", what, info, err)
	}
	if err := l.Check(); err != nil {
		w.t.Fatalf("%s: %v", what, err)
	}
}

func TestEvictStopsAtTheRemoteEnd(t *testing.T) {
	w := newTestEnv(t)
	l := w.writeHistory(w.open(), historyEnd)
	if n, err := l.Evict(historyEnd); n != 0 || err != nil {
		t.Fatalf("evicted %d bytes of a log without a remote log: %v", n, err)
	}
	w.must(l.AttachRemote(0, 14))
	before := l.Size()
	for _, c := range [][2]int64{{3, 0}, {7, 4}, {historyEnd, 12}} {
		_, err := l.Evict(c[0])
		w.must(err)
		wantOffsets(t, fmt.Sprint("below ", c[0]), l, 0, c[1], historyEnd)
	}
	segments, err := l.Segments()
	w.must(err)
	if len(segments) != 2 {
		t.Fatalf("got the segments %+v, want 2", segments)
	}
	if segments[0].Base != 12 || segments[0].End != 16 {
		t.Fatalf("the first segment is [%d, %d), want [12, 16)", segments[0].Base, segments[0].End)
	}
	if segments[1].End != historyEnd {
		t.Fatalf("the second segment's end is %v, want %v", segments[1].End, historyEnd)
	}
	if got := segments[0].Bytes + segments[1].Bytes; got != l.Size() {
		t.Fatalf("got %d bytes in the segments, want %d", got, l.Size())
	}
	if l.Size() >= before {
		t.Fatalf("the log has %d bytes after the eviction, want less than %d", l.Size(), before)
	}
	w.must(l.AdvanceStartOffset(2))
	for offset, want := range map[int64]error{1: ErrOffsetOutOfRange, 2: ErrNotLocal, 11: ErrNotLocal, 12: nil} {
		s, err := l.Read(offset, 1000, historyEnd, true)
		if s.Release(); !errors.Is(err, want) {
			t.Errorf("read at %d: %v, want %v", offset, err, want)
		}
	}
	if _, err := l.AbortedAfter(8, 4); !errors.Is(err, ErrNotLocal) {
		t.Errorf("aborted transactions of evicted segments: %v", err)
	}
}

// KAFKA-15351, KAFKA-16146, KAFKA-16890.
func TestTieredStartOffsetSurvivesRestarts(t *testing.T) {
	w := newTestEnv(t)
	l := w.evicted()
	w.withDisk(w.mem.CrashClone(crashNothingKept)).wantHistory("power failure", w.withDisk(w.mem.CrashClone(crashNothingKept)).open())

	w.must(l.AdvanceStartOffset(5))
	w.must(l.Close(true))
	_, start := l.Checkpoints()
	if start != 5 {
		t.Fatalf("the checkpoint has start offset %d", start)
	}
	l = w.open(cleanAt(historyEnd), func(o *Options) { o.LogStartOffset = start })
	if o := l.Overview(); o.Start != 5 || l.Loaded() {
		t.Errorf("the unloaded log starts at %d", o.Start)
	}
	wantOffsets(t, "clean restart", l, 5, 12, historyEnd)
}

func TestRetentionDoesNotLookLikeLostState(t *testing.T) {
	w := newTestEnv(t)
	l := w.evicted()
	w.must(l.AdvanceStartOffset(16))
	_, err := l.EnforceRetention(w.nowMs, historyEnd)
	w.must(errors.Join(err, l.Sync()))
	if _, start := l.Checkpoints(); start != 16 {
		t.Errorf("the checkpoint has start offset %d", start)
	}
	l = w.withDisk(w.mem.CrashClone(crashNothingKept)).open() // before the checkpoint is written
	if w.must(l.AttachRemote(16, 18)); l.NeedsRemoteState() {
		t.Error("the log depends on the store, although it has all records")
	}
}

func TestAppendsContinueDuringEviction(t *testing.T) {
	w := newTestEnv(t)
	l := w.writeHistory(w.open(), historyEnd)
	w.must(errors.Join(l.AttachRemote(0, 16), l.Sync()))
	syncs := 0
	w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if op != vfstest.OpSync && op != vfstest.OpSyncDir {
			return nil
		}
		if syncs++; !l.mu.TryLock() {
			t.Errorf("appends are blocked while %s is synced", name)
			return nil
		}
		l.mu.Unlock()
		return nil
	})
	if _, err := l.Evict(16); err != nil {
		t.Fatalf("evict: %v", err)
	}
	if syncs == 0 {
		t.Error("the eviction synced nothing")
	}
	if l.LocalStartOffset() != 16 {
		t.Errorf("local start offset is %v, want 16", l.LocalStartOffset())
	}
}

func TestLostFilesDoNotRaiseTheTieredStartOffset(t *testing.T) {
	salvage := func(o *Options) { o.RecoveryPoint, o.Salvage = historyEnd, true }
	t.Run("segments", func(t *testing.T) {
		w := newTestEnv(t)
		w.must(w.evicted().Close(true))
		w.removeFiles(logSuffix)
		l := w.open(salvage)
		wantOffsets(t, "salvaged", l, 0, historyEnd, historyEnd)
		w.must(l.TruncateFullyAndStartAt(12))
		wantOffsets(t, "emptied", l, 0, 0, 0)
	})
	t.Run("marker", func(t *testing.T) {
		w := newTestEnv(t)
		w.must(w.evicted().Close(true))
		w.removeFiles(tieredMarkerSuffix)
		l := w.open()
		w.must(l.AttachRemote(0, 14))
		wantOffsets(t, "attached", l, 0, 12, historyEnd)
	})
}

func TestAttachKeepsAnExplicitStartOffset(t *testing.T) {
	w := newTestEnv(t)
	l := w.writeHistory(w.open(), historyEnd)
	w.must(l.AdvanceStartOffset(5))
	w.must(l.AttachRemote(0, 14))
	w.must(l.Sync())
	wantOffsets(t, "restarted", w.withDisk(w.mem.CrashClone(crashNothingKept)).open(), 5, 5, historyEnd)

	// A leader with an older start offset makes the follower start again.
	_, _, err := l.RestartForLeader(3, LogStart{2, -1})
	w.must(err)
	wantOffsets(t, "truncated", w.withDisk(w.mem.CrashClone(crashNothingKept)).open(recoveryPoint(0)), 2, 2, 2)
}

func TestTieredLogsSkipRetentionAndCompaction(t *testing.T) {
	for _, how := range []string{"config", "marker"} {
		w := newTestEnv(t)
		w.cfg.RetentionBytes, w.cfg.Compact, w.cfg.Remote = 0, true, how == "config"
		l := w.writeHistory(w.open(), historyEnd)
		if how == "marker" {
			w.must(l.AttachRemote(0, 0))
			w.must(l.Close(true))
			l = w.open(cleanAt(historyEnd))
		}
		w.must(l.Sync())
		if d, err := l.CleanableRange(Unknown, historyEnd, w.nowMs); err != nil || d.DirtyBytes > 0 {
			t.Errorf("%s: cleanable range %+v, %v", how, d, err)
		}
		w.must(l.AdvanceStartOffset(5))
		if done, err := l.EnforceRetention(w.nowMs, historyEnd); err != nil || len(done.Deleted) != 1 {
			t.Errorf("%s: retention deleted %+v, want only the segment below the start offset: %v", how, done.Deleted, err)
		}
	}
}

func TestDetachRemote(t *testing.T) {
	for _, loaded := range []bool{true, false} {
		w := newTestEnv(t)
		l := w.evicted()
		if !loaded {
			w.must(l.Close(true))
			l = w.open(cleanAt(historyEnd))
		}
		w.must(l.DetachRemote())
		if l.Loaded() != loaded {
			t.Error("DetachRemote loaded the log")
		}
		wantOffsets(t, "detached", l, 12, 12, historyEnd)
		if got := epochsOf(t, l); l.Tiered() || got[0] != (EpochEntry{2, 12}) {
			t.Errorf("tiered: %v, epochs: %v", l.Tiered(), got)
		}
		wantOffsets(t, "restarted", w.withDisk(w.mem.CrashClone(crashNothingKept)).open(), 12, 12, historyEnd)
	}
}

func TestAttachLeavesAnUnusedLogUnloaded(t *testing.T) {
	w := newTestEnv(t)
	l := w.open(cleanAt(0))
	w.must(l.AttachRemote(0, 0))
	if l.Loaded() || !l.Tiered() {
		t.Fatalf("loaded: %v, tiered: %v", l.Loaded(), l.Tiered())
	}
	w.must(w.writeHistory(l, 2).Sync())
	if l = w.withDisk(w.mem.CrashClone(crashNothingKept)).open(); !l.Tiered() {
		t.Error("the first records were synced without the marker")
	}
}

func TestTruncationBelowTheLocalStart(t *testing.T) {
	w := newTestEnv(t)
	l := w.evicted()
	w.must(l.TruncateTo(12))
	wantOffsets(t, "to the local start", l, 0, 12, 12)
	w.wantHistory("to the local start", l)
	w.must(l.TruncateTo(9))
	wantOffsets(t, "below it", l, 0, 0, 0)
}

func TestMovedLogStaysTiered(t *testing.T) {
	w := newTestEnv(t)
	w.must(w.takeOver(w.future(w.evicted())))
	l, err := Open(movedDir, w.options())
	w.must(err)
	w.wantHistory("moved", l)
}

// atEveryCrash runs change and calls check with the log that a power failure leaves at each of its file operations.
func (w *testEnv) atEveryCrash(l *Log, change func(), check func(what string, w *testEnv, l *Log)) {
	point := l.RecoveryPoint()
	w.env.LowerRecoveryPoint = func(_ string, offset int64) error { point = min(point, offset); return nil }
	k := crashChecker{onCrashPoint: func(op int) {
		for what, disk := range disksAfter(op, 6) {
			after := w.withDisk(w.mem.CrashClone(disk))
			l, err := after.tryOpen(recoveryPoint(point))
			if err != nil {
				w.t.Fatalf("%s: %v", what, err)
			}
			check(what, after, l)
		}
	}}
	w.env.FS = k.on(w.mem)
	change()
	k.point()
	k.onCrashPoint = func(int) {}
}

func TestPowerLossDuringEviction(t *testing.T) {
	for _, lost := range []string{"nothing", snapshotSuffix} {
		w := newTestEnv(t)
		l := w.writeHistory(w.open(), historyEnd)
		w.must(l.Sync())
		w.removeFiles(lost)
		w.atEveryCrash(l, func() {
			w.must(l.AttachRemote(0, 16))
			_, err := l.Evict(historyEnd)
			w.must(err)
			wantOffsets(t, "evicted", l, 0, 16, historyEnd)
		}, func(what string, w *testEnv, l *Log) { w.wantHistory(what, l) })
	}
}

func TestEvictionSavesRebuiltEpochs(t *testing.T) {
	w := newTestEnv(t)
	w.must(w.writeHistory(w.open(), historyEnd).Close(true))
	w.removeFiles(epochCheckpointName)
	w.must(w.mem.SyncDir(testDir))
	l := w.open(cleanAt(historyEnd))
	w.must(l.AttachRemote(0, 16))
	_, err := l.Evict(16)
	w.must(err)
	after := w.withDisk(w.mem.CrashClone(crashNothingKept))
	after.wantHistory("restarted", after.open(recoveryPoint(historyEnd)))
}

func TestPowerLossDuringRestore(t *testing.T) {
	state := historyState(t, 10)
	for _, have := range []int64{0, 3, 7} {
		w := newTestEnv(t)
		l := w.writeHistory(w.open(recoveryPoint(0)), have)
		w.must(l.Sync())
		restored := false
		w.atEveryCrash(l, func() {
			if kept, err := l.Restore(1, 0, state, true); kept != 0 || err != nil {
				t.Fatalf("kept %d segments of a log that has not diverged: %v", kept, err)
			}
			restored = true
		}, func(what string, w *testEnv, l *Log) {
			if end := l.EndOffset(); end != 10 && (end > have || restored) {
				t.Fatalf("%s: the log ends at %d", what, end)
			}
			w.wantHistory(what, l)
		})
		if stable, err := l.LastStableOffset(10); stable != 1 || err != nil {
			t.Errorf("the last stable offset is %d, %v; the open transaction starts at 1", stable, err)
		}
		w.wantHistory("restored", l)
	}
}

func TestRestorePreservesDivergedRecords(t *testing.T) {
	w := newTestEnv(t)
	l := w.writeHistory(w.open(recoveryPoint(0)), 6)
	for range 2 {
		w.append(l, 1, records(4, 10, w.nowMs))
		w.must(l.Roll())
	}
	w.must(l.Sync())
	diverged := readAll(t, l, 4, 1000)
	w.atEveryCrash(l, func() {
		if kept, err := l.Restore(2, 0, historyState(t, 12), true); kept != 2 || err != nil {
			t.Fatalf("kept %d segments: %v", kept, err)
		}
	}, func(what string, w *testEnv, l *Log) {
		var kept []byte
		names := w.filesWith(lostSuffix, logSuffix)
		for _, name := range names {
			b, err := vfs.ReadFile(w.mem, testDir+"/"+name, 1<<20)
			w.must(err)
			kept = append(kept, b...)
		}
		if !bytes.Contains(kept, diverged) {
			t.Fatalf("%s: the diverged records are missing from %v", what, names)
		}
		if l.EndOffset() == 12 || l.EndOffset() <= 6 {
			w.wantHistory(what, l)
		}
	})
}

func TestRestoreRejects(t *testing.T) {
	w := newTestEnv(t)
	l := w.writeHistory(w.open(), 3)
	state := historyState(t, 10)
	l.FenceEpoch(2)
	if _, err := l.Restore(1, 0, state, false); !errors.Is(err, ErrStaleEpoch) {
		t.Errorf("stale epoch: %v", err)
	}
	state.Producers[len(state.Producers)-1] ^= 1
	if _, err := l.Restore(2, 0, state, false); !errors.Is(err, ErrRemoteState) || errors.Is(err, ErrStorage) {
		t.Errorf("corrupt snapshot: %v", err)
	}
	wantOffsets(t, "rejected", l, 0, 0, 3)
}

func TestRepairState(t *testing.T) {
	for _, lost := range [][]string{{snapshotSuffix, txnSuffix}, {epochCheckpointName}} {
		for _, boundary := range []int64{12, 14} {
			w := newTestEnv(t)
			w.must(w.evicted().Close(true))
			w.removeFiles(lost...)
			l := w.open()
			w.must(l.AttachRemote(0, 16))
			if n, err := l.Evict(16); err != nil {
				t.Fatalf("without %v: evict: %v", lost, err)
			} else if n > 0 {
				t.Fatalf("without %v: evicted %d bytes, want none", lost, n)
			}
			if !l.NeedsRemoteState() {
				t.Fatalf("without %v: the log does not ask for the remote state", lost)
			}
			other := historyState(t, boundary+1)
			other.Epochs = []EpochEntry{{5, 0}}
			for _, wrong := range []RemoteState{historyState(t, 8), {Offset: 24}, other} {
				if err := l.RepairState(wrong); !errors.Is(err, ErrRemoteState) {
					t.Fatalf("state at offset %d: %v", wrong.Offset, err)
				}
			}
			w.must(l.RepairState(historyState(t, boundary)))
			_, err := l.Evict(16)
			w.must(err)
			wantOffsets(t, "repaired", l, 0, 16, historyEnd)
			after := w.withDisk(w.mem.CrashClone(crashNothingKept))
			after.wantHistory(fmt.Sprint("restarted without ", lost), after.open())
			w.wantHistory(fmt.Sprint("without ", lost), l)
		}
	}
}

// KAFKA-16073: a read that loses the race with an eviction is neither empty nor out of range.
func TestReadRacesWithEviction(t *testing.T) {
	w := newTestEnv(t)
	l := w.writeHistory(w.open(), historyEnd)
	w.must(l.AttachRemote(0, 16))
	held, err := l.Read(4, 1000, historyEnd, true)
	w.must(err)
	want, _ := held.Bytes()
	w.must(l.Quiesce())
	w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if name == l.path(0, logSuffix) {
			w.env.FS = w.mem
			_, err := l.Evict(8)
			return errors.Join(err, l.RemoveDeleted(1<<62))
		}
		return nil
	})
	if _, err := l.Read(0, 1000, historyEnd, true); !errors.Is(err, ErrNotLocal) {
		t.Errorf("read during the eviction: %v", err)
	}
	if got, err := held.Bytes(); err != nil || !bytes.Equal(got, want) {
		t.Errorf("a slice of an evicted segment changed: %v", err)
	}
	held.Release()
}

func TestMemorySlice(t *testing.T) {
	first, second := records(1, 10, 1), records(2, 10, 1)
	released := 0
	s := MemorySlice(slices.Concat(first, second), 0, 3, func() { released++ })
	batches := s.Batches()
	_, end, err := batches.Next()
	batches.Close()
	if f, _, _ := s.File(); f != nil {
		t.Fatal("a slice in memory has a file")
	}
	if err != nil {
		t.Fatalf("the first batch: %v", err)
	}
	if end != len(first) {
		t.Fatalf("the first batch's end is %v, want %v", end, len(first))
	}
	s.Cut(end, s.Len())
	if got, err := io.ReadAll(io.NewSectionReader(&s, 0, 1<<20)); err != nil || !bytes.Equal(got, second) {
		t.Errorf("read %d bytes, %v", len(got), err)
	}
	duplicate := s
	s.Release()
	s.Release()
	if duplicate.Release(); released != 1 {
		t.Errorf("released %d times", released)
	}
}
