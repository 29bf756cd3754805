package commitlog

import (
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

func purgedTo(w *testEnv, l *Log) int64 {
	w.t.Helper()
	s, purges, err := l.ReadForReplica(l.StartOffset(), 1, l.EndOffset(), true)
	w.must(err)
	s.Release()
	return purges.End
}

// TestPurgesSurviveAPowerFailure replicates offsets 0, 2 and 3 from a leader with the given PurgeState.End.
func TestPurgesSurviveAPowerFailure(t *testing.T) {
	for name, c := range map[string]struct{ leaders, want int64 }{
		"nothing was purged":       {0, 0},
		"the gap is above a purge": {1, 0},
		"the gap may be a purge":   {2, 2},
	} {
		t.Run(name, func(t *testing.T) {
			source := newTestEnv(t)
			leader := source.open()
			for range 4 {
				source.append(leader, 3, records(1, 10, 0))
			}
			all := readAll(t, leader, 0, 1<<20)
			size := len(all) / 4
			w := newTestEnv(t)
			w.cfg.Compact = true
			l := w.open()
			_, _, err := l.Replicate(3, all[:size], 0)
			w.must(err)
			w.must(l.Flush())
			_, _, err = l.ReplicatePurgedTo(3, all[2*size:], 0, c.leaders)
			w.must(err)
			w.must(l.Sync()) // does not write the manifest
			w.mem = w.mem.CrashClone(vfstest.CrashOptions{})
			w.env.FS = w.mem
			if got := purgedTo(w, w.open(recoveryPoint(4))); got != c.want {
				t.Errorf("purged up to offset %d, want %d", got, c.want)
			}
		})
	}
}

func TestLogWithoutAHistoryMayHavePurgedAnything(t *testing.T) {
	for name, c := range map[string]struct {
		manifest *manifest
		flushed  int64
		want     int64
	}{
		"manifest of version 1":           {manifest: &manifest{}, flushed: 3, want: 3},
		"no manifest":                     {flushed: 3, want: 3},
		"never flushed, and without gaps": {flushed: 0, want: 0},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t)
			l := w.open()
			w.append(l, 1, records(3, 10, 0))
			w.must(l.Sync())
			if c.manifest != nil {
				w.put(manifestName, c.manifest.encode())
			}
			if got := purgedTo(w, w.open(recoveryPoint(c.flushed))); got != c.want {
				t.Errorf("purged up to offset %d, want %d", got, c.want)
			}
		})
	}
}

func TestEmptyLogKeepsItsLastEpoch(t *testing.T) {
	w := newTestEnv(t)
	l := w.open()
	w.append(l, 2, records(2, 10, 0))
	w.append(l, 4, records(2, 10, 0))
	w.must(l.AdvanceStartOffset(2))
	var got []int32
	follow := func(l *Log) {
		_, epoch, err := l.BeginFollowing(5)
		w.must(err)
		got = append(got, epoch)
	}
	follow(l)
	w.must(l.TruncateTo(2))
	follow(l)
	w.must(l.Close(true))
	l = w.open(cleanAt(2))
	follow(l)
	w.must(l.TruncateFullyAndStartAt(2)) // the log now belongs to another history
	follow(l)
	if want := []int32{4, 2, 2, -1}; !slices.Equal(got, want) {
		t.Errorf("the last epochs are %v, want %v", got, want)
	}
}
