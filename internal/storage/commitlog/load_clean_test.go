package commitlog

import (
	"bytes"
	"errors"
	"testing"
)

// TestFilesChangedAfterCleanShutdown modifies files after a clean shutdown. Invalid data above the recovery point must be
// truncated. Missing or corrupt data below it must cause an error and be salvageable.
func TestFilesChangedAfterCleanShutdown(t *testing.T) {
	const end = 30
	for name, c := range map[string]struct {
		damage  func(b []byte) []byte
		cut     int64 // number of bytes
		salvage int64 // log end offset after salvaging, or 0 if the log is intact
	}{
		"nothing":                     {func(b []byte) []byte { return b }, 0, 0},
		"garbage":                     {func(b []byte) []byte { return append(b, bytes.Repeat([]byte{0xa5}, 300)...) }, 300, 0},
		"zeros":                       {func(b []byte) []byte { return append(b, make([]byte, 4096)...) }, 4096, 0},
		"half a header":               {func(b []byte) []byte { return append(b, b[:20]...) }, 20, 0},
		"last batch repeated":         {func(b []byte) []byte { return append(b, b[len(b)-batchBytes:]...) }, batchBytes, 0},
		"truncated within records":    {func(b []byte) []byte { return b[:len(b)-1] }, 0, 27},
		"truncated at batch boundary": {func(b []byte) []byte { return b[:len(b)-batchBytes] }, 0, 27},
		"a flipped bit":               {func(b []byte) []byte { b[len(b)-5] ^= 4; return b }, 0, 27},
		"a flipped length":            {func(b []byte) []byte { b[len(b)-batchBytes+10] ^= 4; return b }, 0, 27},
		"emptied":                     {func([]byte) []byte { return nil }, 0, 24},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t)
			w.cfg.SegmentBytes, w.cfg.IndexIntervalBytes = 1150, 200
			l := w.open(recoveryPoint(0))
			for range end / 3 {
				w.append(l, 1, records(3, 60, w.nowMs))
			}
			if err := l.Close(true); err != nil {
				t.Fatal(err)
			}
			bases := w.bases()
			last := logFileName(bases[len(bases)-1])
			w.put(last, c.damage(w.get(last)))

			l = w.open(cleanAt(end))
			err := l.Load()
			if c.salvage == 0 {
				if err != nil {
					t.Fatalf("load: %v", err)
				}
				if l.EndOffset() != end {
					t.Fatalf("end offset is %v, want %v", l.EndOffset(), end)
				}
				if got := l.Recovered().TruncatedBytes; got != c.cut {
					t.Fatalf("got %d truncated bytes, want %d", got, c.cut)
				}
			} else {
				if !errors.Is(err, ErrCorrupt) {
					t.Fatalf("loaded up to %d, %v", l.EndOffset(), err)
				}
				l = w.open(recoveryPoint(end), func(o *Options) { o.Salvage = true })
				if l.EndOffset() != c.salvage {
					t.Fatalf("salvaged up to %d, want %d", l.EndOffset(), c.salvage)
				}
			}
			w.append(l, 2, records(2, 5, w.nowMs))
			w.checked(l)
		})
	}
}

// TestCleanShutdownWithoutRecoveryPoint verifies that the log end offset is derived from the batches if there is no
// checkpoint.
func TestCleanShutdownWithoutRecoveryPoint(t *testing.T) {
	w := filled(t)
	if l := w.open(cleanAt(Unknown)); l.EndOffset() != 30 {
		t.Errorf("log end offset is %d", l.EndOffset())
	}
}
