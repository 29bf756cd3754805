package group

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// If a topic is deleted and recreated while the coordinator is down, the new topic must not inherit the offsets,
// because its consumers would skip records. Clients before version 10 fetch offsets by topic name.
func TestTopicRecreatedWhileCoordinatorIsDown(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		w.commit("g", "t", 0, 8).code()
		w.commit("g", "u", 0, 3).code()
		w.resign()
		w.topics.put("t", 77, 4)
		w.elect()
		if got := w.committed("g", "t", 0); got != -1 {
			t.Errorf("the new topic starts at %d", got)
		}
		if got := w.offsetsOf("g"); got != "u-0=3 " {
			t.Errorf("all offsets: %s", got)
		}
		if c, left := w.machine().state.groups["g"].offsets.find("t", 0); left {
			t.Errorf("%+v is still stored", c)
		}
		w.commit("g", "t", 0, 5).code()
		w.restart()
		if got := w.committed("g", "t", 0); got != 5 {
			t.Errorf("offset %d of the new topic, want 5", got)
		}
	})
}

// An offset without a topic ID is kept.
func TestOffsetWithoutTopicIDOutlivesAReplacedTopic(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		w.commit("g", "t", 0, 8).code()
		w.topics.put("t", 77, 4)
		req := commitOf("g", "t", 1, 4)
		req.RetentionTimeMs = 1e9 // stored in a version without topic IDs
		wantCode(t, "commit", w.commitRequest(4, req).result().Topics[0].Partitions[0].ErrorCode, wire.None)
		w.restart()
		if got := w.offsetsOf("g"); got != "t-1=4 " {
			t.Errorf("offsets %s", got)
		}
	})
}

// Offsets do not expire when the wall clock jumps ahead.
func TestOffsetsSurviveClockJump(t *testing.T) {
	clock := &jumpingClock{}
	withEnv(t, func(o *Options) {
		oneHour(o)
		o.Runtime = clock.runtime()
	}, func(w *testEnv) {
		c := w.stableGroup("g", 1)[0]
		c.commit("t", 0, 1)
		wantCode(t, "leave", c.leave(), wire.None)
		w.commit("simple", "t", 0, 7).code()
		clock.ahead.Store(int64(365 * 24 * time.Hour))
		w.advance(30 * time.Minute)
		w.restart() // also after a reload in the same process
		w.advance(20 * time.Minute)
		if got := w.offsetsOf("g") + w.offsetsOf("simple"); got != "t-0=1 t-0=7 " {
			t.Fatalf("offsets %s after a jump", got)
		}
		w.advance(time.Hour)
		if got := w.offsetsOf("g") + w.offsetsOf("simple"); got != "" {
			t.Fatalf("offsets %s after their time", got)
		}
	})
}
