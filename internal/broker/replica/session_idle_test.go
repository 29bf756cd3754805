package replica

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// sessionConsumer consumes single-partition topics through a fetch session, with a maximum wait of one hour.
type sessionConsumer struct {
	w         *testEnv
	id, epoch int32
	nowMs     int64
	offsets   map[string]int64
	due       []string // topics to list in the next request
	forget    []string
	checked   []string // topics that the last fetch read
	denied    string
}

// newSessionConsumer opens a session for the topics.
func newSessionConsumer(w *testEnv, topics ...string) *sessionConsumer {
	c := &sessionConsumer{w: w, nowMs: testNowMs, offsets: map[string]int64{}, due: topics}
	c.fetch()
	return c
}

// fetch sends the next request and returns the results by topic.
func (c *sessionConsumer) fetch() map[string]FetchResult {
	req := &wire.FetchRequest{}
	req.SetDefaults()
	req.MinBytes, req.MaxBytes, req.MaxWaitMs, req.SessionId, req.SessionEpoch = 1, 1<<20, 3_600_000, c.id, c.epoch
	if c.epoch == initialSessionEpoch {
		req.MaxWaitMs = 0
	}
	for _, topic := range c.due {
		p := wire.FetchRequestFetchPartition{}
		p.SetDefaults()
		p.FetchOffset, p.PartitionMaxBytes = c.offsets[topic], 1<<20
		req.Topics = append(req.Topics, wire.FetchRequestFetchTopic{Topic: topic, Partitions: []wire.FetchRequestFetchPartition{p}})
	}
	for _, topic := range c.forget {
		req.ForgottenTopicsData = append(req.ForgottenTopicsData, wire.FetchRequestForgottenTopic{Topic: topic, Partitions: []int32{0}})
	}
	c.due, c.forget, c.checked = nil, nil, nil
	f, err := c.w.set.BeginFetch(c.w.image, 12, req, c.nowMs, nil)
	if err != nil {
		c.w.t.Fatal(err)
	}
	defer f.Finish(c.nowMs)
	f.Restrict(func(topic string) bool { c.checked = append(c.checked, topic); return topic != c.denied })
	f.Run(nil)
	c.id, c.epoch = f.SessionID(), c.epoch+1
	results := map[string]FetchResult{}
	for _, r := range f.Results {
		results[r.Part.Name] = r
		if r.Bytes > 0 {
			c.offsets[r.Part.Name], c.due = r.Records.NextOffset, append(c.due, r.Part.Name)
		}
	}
	return results
}

func TestSessionSkipsIdlePartitions(t *testing.T) {
	w := newTestEnv(t)
	busy, quiet := w.topic("busy", 1), w.topic("quiet", 1)
	w.topic("other", 1)
	c := newSessionConsumer(w, "busy", "quiet", "other")
	for range 3 {
		w.append(busy, "x")
		if got := c.fetch(); got["busy"].Bytes == 0 || !slices.Equal(c.checked, []string{"busy"}) {
			t.Fatalf("read %v and returned %d bytes, want only the records of busy", c.checked, got["busy"].Bytes)
		}
	}
	w.append(quiet, "x")
	if got := c.fetch(); got["quiet"].Bytes == 0 {
		t.Error("the records of an idle partition were not returned")
	}
}

// Each change affects an idle partition while another partition keeps the session busy.
func TestChangesOfIdlePartitionsAreReported(t *testing.T) {
	for name, test := range map[string]struct {
		change func(c *sessionConsumer, quiet *Partition)
		want   func(r FetchResult) bool
	}{
		"seek": {
			func(c *sessionConsumer, _ *Partition) { c.offsets["quiet"], c.due = 0, append(c.due, "quiet") },
			func(r FetchResult) bool { return r.Bytes > 0 },
		},
		"topic deleted": {
			func(c *sessionConsumer, _ *Partition) { c.w.apply(&wire.RemoveTopicRecord{TopicId: id("quiet")}) },
			func(r FetchResult) bool { return r.Err != nil },
		},
		"permission revoked by a metadata change": {
			func(c *sessionConsumer, _ *Partition) { c.denied = "quiet"; c.w.topic("unrelated", 1) },
			func(r FetchResult) bool { return r.Err == wire.TopicAuthorizationFailed },
		},
		"log start offset": {
			func(c *sessionConsumer, quiet *Partition) { quiet.DeleteRecords(1); c.nowMs += idleRecheckMs },
			func(r FetchResult) bool { return r.LogStart == 1 },
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t)
			busy, quiet := w.topic("busy", 1), w.topic("quiet", 1)
			w.append(quiet, "x")
			c := newSessionConsumer(w, "busy", "quiet")
			w.append(busy, "x")
			c.fetch()
			if quiet.idleFetches.count != 1 {
				t.Fatal("the partition is not idle")
			}
			test.change(c, quiet)
			w.append(busy, "x")
			if r, ok := c.fetch()["quiet"]; !ok || !test.want(r) {
				t.Errorf("in the response: %t, result %+v", ok, r)
			}
		})
	}
}

func TestRoleChangeOfAnIdlePartitionWakesTheFetch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t)
		w.topic("a", 1)
		c := newSessionConsumer(w, "a")
		begin := time.Now()
		var got map[string]FetchResult
		var fetching sync.WaitGroup
		fetching.Go(func() { got = c.fetch() })
		synctest.Wait()
		w.apply(&wire.RemoveTopicRecord{TopicId: id("a")})
		fetching.Wait()
		if got["a"].Err == nil || time.Since(begin) > 0 {
			t.Errorf("got error %v after %v, want an error at once", got["a"].Err, time.Since(begin))
		}
	})
}

func TestIdlePartitionsLeaveWithTheirSession(t *testing.T) {
	w := newTestEnv(t)
	busy, forgotten, kept := w.topic("busy", 1), w.topic("forgotten", 1), w.topic("kept", 1)
	c := newSessionConsumer(w, "busy", "forgotten", "kept")
	c.forget = []string{"forgotten"}
	w.append(busy, "x")
	c.fetch()
	if n := forgotten.idleFetches.count; n != 0 {
		t.Errorf("the forgotten partition is idle in %d sessions, want none", n)
	}
	if n := kept.idleFetches.count; n != 1 {
		t.Errorf("the kept partition is idle in %d sessions, want 1", n)
	}
	if n := w.set.sessions.byID[c.id].size(); n != 2 {
		t.Errorf("the session has %d partitions, want 2", n)
	}
	w.set.sessions.close(c.id)
	if kept.idleFetches.count != 0 {
		t.Error("a partition still refers to a closed session")
	}
}

// TestNoLostWakeupsInSessions is TestNoLostWakeups for partitions that keep becoming idle.
func TestNoLostWakeupsInSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const records = 200
		w := newTestEnv(t)
		want := map[string]int64{}
		for i := range 8 {
			want[w.topic(fmt.Sprint("t", i), 1).Topic()] = records
		}
		topics := slices.Sorted(maps.Keys(want))
		begin := time.Now()
		var wg sync.WaitGroup
		for range 3 {
			c := newSessionConsumer(w, topics...)
			wg.Go(func() {
				for !maps.Equal(c.offsets, want) && time.Since(begin) < time.Minute {
					c.fetch()
				}
			})
		}
		for i, topic := range topics {
			wg.Go(func() {
				for n := range records {
					time.Sleep(time.Duration((i+n)%3) * time.Millisecond)
					w.append(w.partition(topic), "x")
				}
			})
		}
		wg.Wait()
		if d := time.Since(begin); d > time.Minute {
			t.Errorf("took %v: a fetch waited although data was available", d)
		}
	})
}
