package commitlog

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// historyPrefix returns the offsets [base, end) of the history, whose batches are all.
func historyPrefix(t testing.TB, all []byte, base, end int64) *Prefix {
	p := &Prefix{Base: base, End: end, Batches: [][]byte{all}, Aborted: historyAbort}
	if base > 0 {
		p.Producers = historyState(t, base).Producers
	}
	return p
}

// restoredHistory returns an empty log at the end of the history, and the history's batches.
func (w *testEnv) restoredHistory() (*Log, []byte) {
	source := newTestEnv(w.t)
	all := readAll(w.t, source.writeHistory(source.open(), historyEnd), 0, 1<<20)
	l := w.open(recoveryPoint(0))
	w.must(l.RestoreIfEmpty(3, 0, historyState(w.t, historyEnd)))
	return l, all
}

func TestPowerLossDuringPrepend(t *testing.T) {
	w := newTestEnv(t)
	l, all := w.restoredHistory()
	w.must(l.SyncAll())
	prefixes := []*Prefix{historyPrefix(t, all, 15, 20), historyPrefix(t, all, 5, 15), historyPrefix(t, all, 0, 5)}
	durable := int64(historyEnd)
	download := func(w *testEnv, l *Log, done func(int64)) {
		for _, p := range prefixes {
			if p.End == l.LocalStartOffset() {
				w.must(l.Prepend(p))
				done(p.Base)
			}
		}
	}
	check := func(what string, w *testEnv, l *Log) {
		if first := l.LocalStartOffset(); first > durable || l.NeedsRemoteState() {
			t.Fatalf("%s: the log starts at %d after a download to %d; needs remote state: %v", what, first, durable, l.NeedsRemoteState())
		}
		download(w, l, func(int64) {})
		w.must(l.DetachRemote())
		wantOffsets(t, what, l, 0, 0, historyEnd)
		if !bytes.Equal(readAll(t, l, 0, 1<<20), all) || len(w.filesWith(cleanedSuffix)) > 0 {
			t.Fatalf("%s: the batches differ, or these files remain: %v", what, w.filesWith(cleanedSuffix))
		}
		if found, ok, err := l.OffsetForTime(0); err != nil || !ok {
			t.Fatalf("%s: lookup by time: found %v, error %v; want a record", what, ok, err)
		} else if found.Offset != 0 {
			t.Fatalf("%s: the offset found by time is %v, want 0", what, found.Offset)
		}
		w.wantHistory(what, l)
	}
	w.atEveryCrash(l, func() { download(w, l, func(base int64) { durable = base }) }, check)
	check("downloaded", w, l)
}

func TestPrependKeepsRecoveryFromTruncatingAtGaps(t *testing.T) {
	const far = 3 * math.MaxInt32
	for name, c := range map[string]struct {
		offsets []int64
		end     int64
	}{
		"a gap at the end":             {[]int64{0, 1}, 10},
		"no batches":                   {nil, 10},
		"more offsets than an index":   {[]int64{0, 1, math.MaxInt32 + 5, far - 1}, far},
		"long gaps at either end":      {[]int64{2 * math.MaxInt32}, 2 * far},
		"a batch beyond the local log": {[]int64{0, 9, 10}, 10},
	} {
		w := newTestEnv(t)
		l := w.open(recoveryPoint(0))
		w.must(l.RestoreIfEmpty(1, 0, RemoteState{Offset: c.end, Epochs: []EpochEntry{{1, 0}}}))
		w.append(l, 2, records(1, 10, w.nowMs))
		p := &Prefix{End: c.end}
		for _, offset := range c.offsets {
			b := records(1, 10, w.nowMs)
			batch.SetBaseOffset(b, offset)
			batch.SetLeaderEpoch(b, 1)
			p.Batches = append(p.Batches, b)
		}
		w.must(l.Prepend(p))
		w.must(l.SyncAll())

		// The checkpoint of the recovery point is written later, so recovery verifies all segments.
		l = w.withDisk(w.mem.CrashClone(crashNothingKept)).open(recoveryPoint(0))
		wantOffsets(t, name, l, 0, 0, c.end+1)
		var got []int64
		w.must(batch.ForEach(readAll(t, l, 0, 1<<20), func(h batch.Header, _ []byte) error {
			if h.Count > 0 {
				got = append(got, h.BaseOffset)
			}
			return nil
		}))
		if want := slices.Compact(append(c.offsets, c.end)); !slices.Equal(got, want) {
			t.Errorf("%s: the log has records at %v, want %v", name, got, want)
		}
		w.must(l.Check())
	}
}

func TestPrependStartsAtTheBatchWithTheLogStartOffset(t *testing.T) {
	source := newTestEnv(t)
	src := source.open()
	for range 3 {
		source.append(src, 1, records(3, 10, source.nowMs))
	}
	w := newTestEnv(t)
	l := w.open(recoveryPoint(0))
	w.must(l.RestoreIfEmpty(1, 4, RemoteState{Offset: 9, Epochs: []EpochEntry{{1, 0}}}))
	w.must(l.Prepend(&Prefix{Base: 4, End: 9, Batches: [][]byte{readAll(t, src, 0, 1<<20)}}))
	wantOffsets(t, "downloaded", l, 4, 4, 9)
	if !bytes.Equal(readAll(t, l, 4, 1<<20), readAll(t, src, 4, 1<<20)) {
		t.Error("the batches differ")
	}
}

func TestPrependRejects(t *testing.T) {
	w := newTestEnv(t)
	l, all := w.restoredHistory()
	expect := func(what string, p *Prefix, want error) {
		t.Helper()
		if err := l.Prepend(p); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", what, err, want)
		}
		if l.Size() > 0 {
			t.Errorf("%s: the log has %d bytes, want none", what, l.Size())
		}
		if err := l.Err(); err != nil {
			t.Errorf("%s: the log failed: %v", what, err)
		}
	}
	expect("a gap before the local log", historyPrefix(t, all, 5, 15), ErrSegmentsChanged)
	expect("repeated batches", &Prefix{End: historyEnd, Batches: [][]byte{all, all}}, ErrRemoteState)
	expect("a partial batch", &Prefix{End: historyEnd, Batches: [][]byte{all[:len(all)-1]}}, ErrRemoteState)
	expect("a malformed snapshot", &Prefix{Base: 5, End: historyEnd, Batches: [][]byte{all}, Producers: []byte("x")}, ErrRemoteState)
	w.must(l.DetachRemote())
	expect("no remote log", historyPrefix(t, all, 0, historyEnd), ErrSegmentsChanged)
}

func TestRestoreIfEmptyKeepsRecords(t *testing.T) {
	w := newTestEnv(t)
	l := w.writeHistory(w.open(), 3)
	w.must(l.RestoreIfEmpty(3, 0, historyState(t, 10)))
	wantOffsets(t, "with records", l, 0, 0, 3)
}

func TestSkipToRemoteKeepsRecordsThatAreNotRemote(t *testing.T) {
	w := newTestEnv(t)
	l := w.writeHistory(w.open(), 10)
	for _, remoteEnd := range []int64{3, 10} {
		if skipped, err := l.SkipToRemote(3, 0, historyState(t, remoteEnd)); skipped || err != nil {
			t.Errorf("remote end %d: skipped %v, %v", remoteEnd, skipped, err)
		}
		wantOffsets(t, "not behind", l, 0, 0, 10)
	}
}
