package group

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// mirror makes the topic "t" a copy in the given state from now on.
func (w *testEnv) mirror(state metadata.MirrorState, def metadata.Mirror) {
	t, _ := w.topics.TopicByName("t")
	nowMs := time.Now().UnixMilli()
	w.topics.mirrors.Store("t", fakeMirror{metadata.MirrorTopic{ID: t.ID, State: state, StartedMs: nowMs, StoppedMs: nowMs}, &def})
}

func (w *testEnv) storeMirrored(group string, version, snapshot, offset int64, final bool) mirroredResult {
	t, _ := w.topics.TopicByName("t")
	return begin(w, "StoreMirrored", func() (r mirroredResult) {
		r.skipped, r.err = w.c.StoreMirrored(MirroredOffsets{
			Group: group, Stamp: wire.MirrorStamp{Version: version, Snapshot: snapshot}, Final: final,
			Offsets: []MirroredOffset{{Topic: "t", TopicID: t.ID, Offset: offset}},
		})
		return r
	}).result()
}

func TestOlderSnapshotsCannotReplaceMirroredOffsets(t *testing.T) {
	withEnv(t, oneHour, func(w *testEnv) {
		w.mirror(metadata.Mirroring, metadata.Mirror{Version: 7})
		for i, step := range []struct {
			version, snapshot, offset, want int64
			final, rejected                 bool
		}{
			{7, 1, 10, 10, false, false},
			{7, 3, 10, 10, true, false},
			{7, 2, 5, 10, false, false},
			{7, 2, 5, 10, true, true},
			{6, 9, 5, 10, false, true},
			{8, 1, 4, 4, false, false}, // the source's offset has been reset
		} {
			r := w.storeMirrored("g", step.version, step.snapshot, step.offset, step.final)
			w.restart()
			if got := w.committed("g", "t", 0); got != step.want {
				t.Fatalf("step %d: got offset %d, want %d", i, got, step.want)
			}
			if r.skipped != "" {
				t.Fatalf("step %d was skipped: %s", i, r.skipped)
			}
			if (r.err != nil) != step.rejected {
				t.Fatalf("step %d: got the error %v, want a rejection: %t", i, r.err, step.rejected)
			}
		}
	})
}

func TestMirroredOffsetsYieldToLocalConsumers(t *testing.T) {
	withEnv(t, oneHour, func(w *testEnv) {
		w.commit("earlier", "t", 0, 1).code()
		w.advance(time.Second)
		w.mirror(metadata.Mirroring, metadata.Mirror{Reverse: true})
		w.storeMirrored("moved", 1, 1, 1, false)
		w.commit("moved", "t", 0, 2).code()
		w.stableGroup("active", 1)
		for group, want := range map[string]int64{"earlier": 9, "moved": 2, "active": -1} {
			r := w.storeMirrored(group, 1, 2, 9, true)
			if got := w.committed(group, "t", 0); got != want || (r.skipped == "") != (want == 9) {
				t.Errorf("%s: got offset %d and %+v", group, got, r)
			}
		}
		w.mirror(metadata.MirrorStopping, metadata.Mirror{})
		if r := w.storeMirrored("late", 1, 3, 9, false); r.skipped == "" || w.committed("late", "t", 0) != -1 {
			t.Errorf("an offset was stored for a stopping topic: %+v", r)
		}
	})
}

func TestRetentionOfMirroredOffsetsStartsAtTheStop(t *testing.T) {
	withEnv(t, oneHour, func(w *testEnv) {
		w.mirror(metadata.Mirroring, metadata.Mirror{})
		w.storeMirrored("g", 1, 1, 5, false)
		w.advance(2 * time.Hour)
		w.mirror(metadata.MirrorStopped, metadata.Mirror{})
		for _, want := range []string{"t-0=5 ", ""} {
			w.advance(50 * time.Minute)
			if got := w.offsetsOf("g"); got != want {
				t.Fatalf("got offsets %q, want %q", got, want)
			}
		}
	})
}
