package commitlog

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"testing"
)

// TestVerifyFindsEveryFlippedBit verifies that Verify detects every flipped bit in the flushed part of a log, whether
// or not the CRC covers it. The exception is an increased leader epoch in the last epoch, which no later batch
// contradicts.
func TestVerifyFindsEveryFlippedBit(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for the race tier")
	}
	w := filled(t)
	l := w.open(recoveryPoint(30))
	read := 0
	if err := l.Verify(func(n int) bool { read += n; return true }); err != nil || read != 10*batchBytes {
		t.Fatalf("intact log: %v after %d bytes", err, read)
	}
	l.Close(true)
	name := logFileName(w.bases()[1])
	good := w.get(name)
	missed := 0
	for at := range good {
		for bit := range 8 {
			b := bytes.Clone(good)
			b[at] ^= 1 << bit
			w.put(name, b)
			l, err := w.tryOpen(recoveryPoint(30))
			if err == nil {
				err = l.Verify(func(int) bool { return true })
				l.Close(false)
			}
			inEpoch := at%batchBytes >= 12 && at%batchBytes < 16
			if err == nil && inEpoch {
				missed++
			} else if !errors.Is(err, ErrCorrupt) {
				t.Fatalf("bit %d of byte %d: %v", bit, at, err)
			}
		}
	}
	if batches := len(good) / batchBytes; missed > batches*32 {
		t.Errorf("%d flipped bits of leader epochs in %d batches were missed", missed, batches)
	}
}

// TestVerifyOfALogInUse verifies that concurrent appends, truncations and deletions are not reported as corruption.
func TestVerifyOfALogInUse(t *testing.T) {
	w := filled(t)
	l := w.open(recoveryPoint(30))
	step := 0
	err := l.Verify(func(int) bool {
		switch step++; step {
		case 1:
			w.append(l, 5, records(3, 60, w.nowMs))
			if _, _, err := l.TruncateForLeader(5, 25); err != nil {
				t.Fatal(err)
			}
		case 2:
			if err := l.AdvanceStartOffset(24); err != nil {
				t.Fatal(err)
			}
		}
		return true
	})
	if err != nil || step < 2 {
		t.Errorf("%v after %d steps", err, step)
	}
	l.Close(false)
	if err := l.Verify(func(int) bool { return true }); err != nil {
		t.Errorf("a closed log: %v", err)
	}
	l = w.open(recoveryPoint(24))
	if err := l.Verify(func(int) bool { return false }); err != nil {
		t.Errorf("canceled immediately: %v", err)
	}
}

func TestCopyVerifiedAcrossChunks(t *testing.T) {
	w := newTestEnv(t)
	l := w.open()
	cfg := *l.Config()
	cfg.SegmentBytes = 1 << 30
	l.SetConfig(&cfg)
	starts := []int{0}
	for i, size := range []int{100, copyChunkBytes, 2 * copyChunkBytes, copyChunkBytes / 2, 100} {
		b := records(1, size, w.nowMs)
		w.append(l, 1, b)
		starts = append(starts, starts[i]+len(b))
	}
	good := w.get(logFileName(0))
	// The positions are those of the base offset, the length and the content. The intact log comes last.
	for _, c := range []struct{ batch, position int }{{0, 70}, {1, 70}, {2, copyChunkBytes}, {3, 7}, {3, 9}, {4, 10}, {4, 70}, {5, 0}} {
		w.put(logFileName(0), good)
		s, err := l.Read(0, 1<<30, l.EndOffset(), true)
		w.must(err)
		if c.batch < 5 {
			f, err := w.mem.Open(l.path(0, logSuffix), os.O_RDWR, 0)
			w.must(err)
			at := starts[c.batch] + c.position
			_, err = f.WriteAt([]byte{good[at] ^ 1}, int64(at))
			w.must(errors.Join(err, f.Close()))
		}
		dst, reported := make([]byte, s.Len()), 0
		err = l.CopyVerified(&s, dst, func(n int) (bool, error) {
			if reported = n; !slices.Contains(starts[:c.batch+1], n) || !bytes.Equal(dst[:n], good[:n]) {
				t.Errorf("%+v: %d bytes were reported as intact", c, n)
			}
			return true, nil
		})
		s.Release()
		if c.batch < 5 && !errors.Is(err, ErrCorrupt) {
			t.Errorf("%+v: got %v after %d bytes, want ErrCorrupt", c, err, reported)
		}
		if c.batch == 5 {
			if err != nil {
				t.Errorf("%+v: got %v after %d bytes, want no error", c, err, reported)
			} else if reported != len(good) {
				t.Errorf("%+v: got %d intact bytes, want %d", c, reported, len(good))
			}
		}
	}
}

// A short file must not take the directory offline, because the other logs in it are intact.
func TestCopyVerifiedReportsShortFileAsCorrupt(t *testing.T) {
	w := newTestEnv(t)
	l := w.open()
	w.append(l, 1, records(1, 100, w.nowMs))
	s, err := l.Read(0, 1<<30, l.EndOffset(), true)
	w.must(err)
	defer s.Release()
	f, err := w.mem.Open(l.path(0, logSuffix), os.O_RDWR, 0)
	w.must(err)
	w.must(errors.Join(f.Truncate(int64(s.Len()-1)), f.Close()))
	err = l.CopyVerified(&s, make([]byte, s.Len()), func(int) (bool, error) { return true, nil })
	if !errors.Is(err, ErrCorrupt) || errors.Is(err, ErrStorage) {
		t.Errorf("got %v, want ErrCorrupt", err)
	}
}
