package console

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// TestTailsInAStream verifies that tails share a stream with subscriptions and that a burst after a pause is delivered
// in full.
func TestTailsInAStream(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 3)
	next := openEvents[view.StreamEvent](w, "/api/v1/stream")
	id := next().Hello.ID
	steer := func(in view.Subscribe) { get[view.Subscribed](w, "POST", "/api/v1/stream/"+id, in) }
	steer(view.Subscribe{Add: []view.Subscription{{Name: "list", Kind: view.SubTopics, Cluster: "fake"}}, Follow: []view.Follow{
		{Name: "a", Cluster: "fake", Topic: "t"}, {Name: "b", Cluster: "fake", Topic: "t", Query: view.TailQuery{Search: "7"}},
		{Name: "none", Cluster: "fake", Topic: "none"}}})
	hello, shown := map[string]string{}, map[string]int{}
	var last view.TailStatus
	listed, rejected := false, false
	read := func() {
		e := next()
		listed = listed || e.Snapshot != nil
		if e.Tail == nil {
			return
		}
		shown[e.Tail.Sub] += len(e.Tail.Event.Messages)
		if h := e.Tail.Event.Hello; h != nil {
			hello[e.Tail.Sub] = h.ID
		}
		if p := e.Tail.Event.Error; p != nil && e.Tail.Sub == "none" {
			rejected = true
		}
		if s := e.Tail.Event.Status; s != nil && e.Tail.Sub == "a" {
			last = *s
		}
	}
	for !listed || !rejected || len(hello) < 2 {
		read()
	}
	const burst = 3000
	w.fill("t", 3, burst, func(i int) string { return fmt.Sprint(i % 10) })
	for shown["a"] < burst || shown["b"] < burst/10 || last.Sent < burst {
		read()
		if last.Dropped > 0 {
			t.Fatalf("status %+v", last)
		}
	}
	get[jsontype.Done](w, "POST", "/api/v1/tails/"+hello["a"], view.TailControl{Paused: true})
	for !last.Paused {
		read()
	}
	steer(view.Subscribe{Remove: []string{"a", "b"}})
	waittest.Until(t, "the tails end", func() bool {
		w.s.streams.mu.Lock()
		defer w.s.streams.mu.Unlock()
		return len(w.s.streams.byID) == 1
	})
	w.rejected("POST", "/api/v1/stream/"+id, view.Subscribe{Follow: []view.Follow{{}}}, 400, "INVALID_REQUEST")
}

// TestTailAfterPermissionIsRevoked verifies that a user who loses READ on the topic gets one error and that the tail backs off
// between retries.
func TestTailAfterPermissionIsRevoked(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	next := openEvents[view.TailEvent](w, "/api/v1/clusters/fake/topics/t/messages/tail")
	for next().Status == nil {
	}
	var requests atomic.Int64
	w.fake.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		w.fake.KeepControl()
		requests.Add(1)
		resp := r.ResponseKind().(*kmsg.FetchResponse)
		for _, topic := range r.(*kmsg.FetchRequest).Topics {
			part := kmsg.NewFetchResponseTopicPartition()
			part.ErrorCode = kerr.TopicAuthorizationFailed.Code
			resp.Topics = append(resp.Topics, kmsg.FetchResponseTopic{
				Topic: topic.Topic, TopicID: topic.TopicID, Partitions: []kmsg.FetchResponseTopicPartition{part},
			})
		}
		return resp, nil, true
	})
	notices := 0
	for seconds := 0; notices == 0 || seconds < 3; {
		e := next()
		if e.Error != nil {
			notices++
		}
		if e.Status != nil && notices > 0 {
			seconds++
		}
	}
	if n := requests.Load(); notices != 1 || n > 20 {
		t.Errorf("reported %d times, with %d requests to the broker", notices, n)
	}
}

func TestTailLimiter(t *testing.T) {
	at := time.UnixMilli(0)
	a := newTailLimiter(100, func() time.Time { return at })
	if n := a.Available(); n != 1000 {
		t.Errorf("at first %d", n)
	}
	a.Take(1000)
	at = at.Add(pushEvery)
	if n := a.Available(); n != 25 {
		t.Errorf("after a push %d", n)
	}
	at = at.Add(time.Hour)
	if n := a.Available(); n != 1000 {
		t.Errorf("after one hour: got %d", n)
	}
	a.Take(0)
	at = time.UnixMilli(0)
	if n := a.Available(); n != 1000 {
		t.Errorf("after the clock moved backward: got %d", n)
	}
}

// TestLook verifies that a client that polls instead of using a shared stream gets the same data.
func TestLook(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	got := get[view.Looks](w, "POST", "/api/v1/look", view.Look{At: []view.Subscription{
		{Name: "x", Kind: view.SubTopics, Cluster: "fake"}, {Name: "y", Kind: view.SubTopic, Cluster: "fake", Topic: "none"}}})
	if len(got.Events) != 2 {
		t.Fatalf("got the events %+v, want 2", got.Events)
	}
	if got.Events[0].Snapshot == nil {
		t.Errorf("the first event is %+v, want a snapshot", got.Events[0])
	} else if got.Events[0].Snapshot.Sub != "x" {
		t.Errorf("the snapshot's subscription is %q, want x", got.Events[0].Snapshot.Sub)
	}
	if got.Events[1].Error == nil {
		t.Errorf("the event for a missing topic is %+v, want an error", got.Events[1])
	}
	w.rejected("POST", "/api/v1/look", view.Look{At: make([]view.Subscription, maxSubs+1)}, 400, "INVALID_REQUEST")
}
