package group

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func (w *testEnv) expectStarts(want string) {
	w.t.Helper()
	if got := w.shares.starts("g"); got != want {
		w.t.Errorf("the start offsets are %q, want %q", got, want)
	}
}

// createAwaited creates the topic "new", whose ID is 3.
func (w *testEnv) createAwaited() {
	w.topics.put("new", 3, 2)
	w.c.topicsChanged(w.topics.Version(), []string{"new"})
	w.advance(0)
}

func TestAwaitedTopicStartsAtItsBeginning(t *testing.T) {
	t.Parallel()
	for name, create := range map[string]func(*testEnv){
		"at once": (*testEnv).createAwaited,
		"without a coordinator": func(w *testEnv) {
			w.resign()
			w.topics.put("new", 3, 2)
			w.elect()
		},
		"after a failure and a restart": func(w *testEnv) {
			w.shares.fail(wire.CoordinatorNotAvailable)
			w.createAwaited()
			w.restart()
			w.shares.fail(wire.None)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withEnv(t, nil, func(w *testEnv) {
				a := w.newShareMember("g", "a", "new")
				w.shareHeartbeat(time.Second, a)
				create(w)
				w.shareHeartbeat(20*time.Second, a)
				w.expectShares("new:0,1", a)
				w.expectStarts("3:0@0 3:1@0")
				w.checkReplay()
			})
		})
	}
}

func TestOffsetResetAppliesToSomeAwaitedTopics(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(*testEnv){
		"own setting": func(w *testEnv) {
			settings := w.opts.ShareGroup("g")
			settings.SetsOffsetReset = true
			w.opts.ShareGroup = func(string) ConsumerGroupConfig { return settings }
			w.restart()
		},
		"restored": func(w *testEnv) { w.topics.suspended.Store("new", true) },
		"mirrored": func(w *testEnv) {
			w.topics.mirrors.Store("new", fakeMirror{topic: metadata.MirrorTopic{State: metadata.Mirroring}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			withEnv(t, nil, func(w *testEnv) {
				prepare(w)
				a := w.newShareMember("g", "a", "new")
				w.shareHeartbeat(time.Second, a)
				w.createAwaited()
				w.shareHeartbeat(10*time.Second, a)
				w.expectStarts("3:0@-1 3:1@-1")
			})
		})
	}
}

func TestExistingTopicIsNotMistakenForAnAwaitedOne(t *testing.T) {
	t.Parallel()
	t.Run("another initialization is pending", func(t *testing.T) {
		withEnv(t, nil, func(w *testEnv) {
			w.topics.put("v", 3, 1)
			w.topics.put("w", 4, 1)
			a, b := w.newShareMember("g", "a", "v"), w.newShareMember("g", "b", "w")
			w.shares.fail(wire.CoordinatorNotAvailable)
			a.heartbeat()
			b.heartbeat()
			w.shares.fail(wire.None)
			w.shareHeartbeat(20*time.Second, a, b)
			w.expectStarts("3:0@-1 4:0@-1")
		})
	})
	t.Run("its offsets are being deleted", func(t *testing.T) {
		withEnv(t, nil, func(w *testEnv) {
			w.alterShare("g", "t", 1, 7)
			w.shares.fail(wire.CoordinatorNotAvailable)
			w.deleteShareOffsets("g", "t")
			a := w.newShareMember("g", "a", "t")
			a.heartbeat()
			w.shares.fail(wire.None)
			w.shareHeartbeat(20*time.Second, a)
			w.expectStarts("1:0@-1 1:1@-1 1:2@-1 1:3@-1")
		})
	})
}

// A leader would count the offsets between the two as dropped.
func TestShareGroupStartsNoEarlierThanTheLog(t *testing.T) {
	t.Parallel()
	deleted := func(o *Options) {
		o.ListOffsets = func(q *wire.ListOffsetsRequest) *wire.ListOffsetsResponse { return listLogEnds(q, 40, 100) }
	}
	withEnv(t, deleted, func(w *testEnv) {
		w.alterShare("g", "t", 0, 7)
		w.alterShare("g", "t", 1, 50)
		w.shareHeartbeat(time.Second, w.newShareMember("g", "a", "t")) // the other partitions count as added ones
		w.expectStarts("1:0@40 1:1@50 1:2@40 1:3@40")
	})
}
