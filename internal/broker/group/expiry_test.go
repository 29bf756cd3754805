package group

import (
	"fmt"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// oneHour sets the offset retention to one hour, with a check every minute.
func oneHour(o *Options) {
	o.Config.OffsetsRetentionMs = time.Hour.Milliseconds()
	o.Config.OffsetsRetentionCheckIntervalMs = time.Minute.Milliseconds()
}

func TestSimpleOffsetsExpireOneByOne(t *testing.T) {
	withEnv(t, oneHour, func(w *testEnv) {
		w.commit("g", "t", 0, 1).code()
		w.advance(30 * time.Minute)
		w.commit("g", "t", 1, 2).code()
		w.advance(31 * time.Minute)
		if got := w.offsetsOf("g"); got != "t-1=2 " {
			t.Fatalf("offsets %s after an hour", got)
		}
		w.advance(30 * time.Minute)
		if got := w.offsetsOf("g"); got != "" {
			t.Fatalf("offsets %s after two", got)
		}
		if got := w.listed(nil, nil); len(got) != 0 {
			t.Fatalf("the group still exists: %v", got)
		}
		if got := w.counts.ExpiredOffsets.Value(); got != 2 {
			t.Errorf("counted %d", got)
		}
	})
}

func TestProgressOfRedrivesDoesNotExpire(t *testing.T) {
	withEnv(t, oneHour, func(w *testEnv) {
		w.commit("sent-back.t", "t", 0, 1).code()
		w.commit("sent-back.t", "u", 0, 2).code()
		w.advance(2 * time.Hour)
		if got := w.offsetsOf("sent-back.t"); got != "t-0=1 " {
			t.Fatalf("offsets %s after twice the retention", got)
		}
	})
}

// For a group with members, the retention starts when the last member has left.
func TestOffsetsExpireAfterGroupBecomesEmpty(t *testing.T) {
	withEnv(t, oneHour, func(w *testEnv) {
		c := w.stableGroup("g", 1)[0]
		c.commit("t", 0, 1)
		for range 600 {
			w.advance(9 * time.Second)
			c.heartbeat()
		}
		wantCode(t, "leave", c.leave(), wire.None)
		w.advance(59 * time.Minute)
		w.restart()
		w.advance(0)
		if got := w.offsetsOf("g"); got != "t-0=1 " {
			t.Fatalf("offsets %s before the retention has elapsed", got)
		}
		w.advance(2 * time.Minute)
		if got := w.offsetsOf("g"); got != "" {
			t.Fatalf("offsets %s after the retention has elapsed", got)
		}
		if got := w.state("g"); got != "Dead" {
			t.Fatalf("state %s", got)
		}
	})
}

// An active consumer group keeps the offsets of topics that it subscribes to, but no others.
func TestOffsetsOfUnsubscribedTopicsExpire(t *testing.T) {
	withEnv(t, oneHour, func(w *testEnv) {
		c := w.stableGroup("g", 1)[0]
		c.commit("t", 0, 1)
		c.commit("u", 0, 2)
		for range 420 {
			w.advance(9 * time.Second)
			wantCode(t, "heartbeat", c.heartbeat(), wire.None)
		}
		if got := w.offsetsOf("g"); got != "t-0=1 " {
			t.Fatalf("offsets %s", got)
		}
	})
}

// Offsets of an active non-consumer group never expire, because the broker cannot determine its subscriptions.
func TestOffsetsOfActiveConnectGroupDoNotExpire(t *testing.T) {
	withEnv(t, oneHour, func(w *testEnv) {
		c := w.newClient("g", "c")
		c.kind = "connect"
		w.runUntilIdle(c)
		c.commit("t", 0, 1)
		for range 420 {
			w.advance(9 * time.Second)
			c.heartbeat()
		}
		if got := w.offsetsOf("g"); got != "t-0=1 " {
			t.Fatalf("offsets %s", got)
		}
	})
}

// OffsetCommit versions 2 to 4 can set a retention time for each commit.
func TestClientSpecifiedRetention(t *testing.T) {
	withEnv(t, oneHour, func(w *testEnv) {
		for i, retentionMs := range []int64{60_000, 3 * 3_600_000, 1<<63 - 1} {
			req := commitOf("g", "t", int32(i), 1)
			req.RetentionTimeMs = retentionMs
			wantCode(t, "commit", w.commitRequest(4, req).code(), wire.None)
		}
		for _, step := range []struct {
			after time.Duration
			want  string
		}{{2 * time.Minute, "t-1=1 t-2=1 "}, {2 * time.Hour, "t-1=1 t-2=1 "}, {time.Hour, "t-2=1 "}} {
			w.advance(step.after)
			if got := w.offsetsOf("g"); got != step.want {
				t.Errorf("offsets %s after another %s, want %s", got, step.after, step.want)
			}
		}
	})
}

// With many groups, expiration runs in several steps with small batches.
func TestExpiryOfManyGroups(t *testing.T) {
	withEnv(t, func(o *Options) { oneHour(o); o.MaxMessageBytes = func() int { return 10_000 } }, func(w *testEnv) {
		const groups = 2_500
		for i := range groups {
			w.c.OffsetCommit(9, commitOf(fmt.Sprint("g", i), "t", 0, 1))
		}
		before := len(w.log.Batches())
		w.advance(62 * time.Minute)
		if got := w.listed(nil, nil); len(got) != 0 {
			t.Fatalf("%d groups are left", len(got))
		}
		batches := w.log.Batches()[before:]
		if len(batches) < 10 {
			t.Errorf("%d batches", len(batches))
		}
		for _, batch := range batches {
			size := batchOverheadBytes
			for _, r := range batch {
				size += recordBytes(r)
			}
			if size > 10_000 {
				t.Errorf("a batch of %d bytes", size)
			}
		}
		if len(w.machine().state.groups) != 0 {
			t.Error("groups are left in memory")
		}
	})
}

func TestFailedExpiryIsRetried(t *testing.T) {
	withEnv(t, oneHour, func(w *testEnv) {
		w.commit("g", "t", 0, 1).code()
		w.log.FailAppends(shard.ErrStorage)
		w.advance(70 * time.Minute)
		w.log.FailAppends(nil)
		if got := w.offsetsOf("g"); got != "t-0=1 " {
			t.Fatalf("offsets %s", got)
		}
		w.advance(2 * time.Minute)
		if got := w.offsetsOf("g"); got != "" {
			t.Fatalf("offsets %s", got)
		}
	})
}

// A group with a pending member does not expire, because that member is about to join.
func TestGroupWithAPendingMemberIsNotExpired(t *testing.T) {
	withEnv(t, func(o *Options) { oneHour(o); o.Config.OffsetsRetentionCheckIntervalMs = 1000 }, func(w *testEnv) {
		w.commit("g", "t", 0, 1).code()
		w.advance(time.Hour - 5*time.Second)
		c := w.newClient("g", "c")
		c.memberID = c.join().result().MemberId
		w.advance(8 * time.Second)
		c.applyJoinResponse(c.join().result())
	})
}
