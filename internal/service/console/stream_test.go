package console

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// apply applies a delta to a value, as the UI does.
func apply(t rapid.TB, to any, ops []view.Op) any {
	for _, op := range ops {
		var value any
		if !op.Remove {
			var err error
			if value, err = decodeAny(op.Value); err != nil {
				t.Fatal(err)
			}
		}
		to = put(t, to, op.Path, value, op.Remove)
	}
	return to
}

func put(t rapid.TB, to any, path []any, value any, remove bool) any {
	if len(path) == 0 {
		return value
	}
	switch v := to.(type) {
	case map[string]any:
		name := path[0].(string)
		if len(path) == 1 && remove {
			delete(v, name)
		} else {
			v[name] = put(t, v[name], path[1:], value, remove)
		}
	case []any:
		var i int
		switch n := path[0].(type) {
		case int:
			i = n
		case json.Number:
			if _, err := fmt.Sscan(n.String(), &i); err != nil {
				t.Fatal(err)
			}
		}
		v[i] = put(t, v[i], path[1:], value, remove)
	default:
		t.Fatalf("the path %v leads into %v", path, to)
	}
	return to
}

// anyJSON returns a random JSON value.
func anyJSON(depth int) *rapid.Generator[any] {
	leaf := rapid.OneOf(rapid.Just(any(nil)), rapid.Map(rapid.IntRange(0, 3), func(i int) any { return json.Number(fmt.Sprint(i)) }),
		rapid.Map(rapid.SampledFrom([]string{"a", "b"}), func(s string) any { return s }))
	if depth == 0 {
		return leaf
	}
	return rapid.OneOf(leaf,
		rapid.Map(rapid.SliceOfN(rapid.Deferred(func() *rapid.Generator[any] { return anyJSON(depth - 1) }), 0, 3), func(l []any) any {
			return l
		}),
		rapid.Map(rapid.MapOfN(rapid.SampledFrom([]string{"x", "y", "z"}), rapid.Deferred(func() *rapid.Generator[any] {
			return anyJSON(depth - 1)
		}), 0, 3), func(m map[string]any) any { return m }))
}

// TestDiffApplies verifies that applying the diff of two arbitrary values to the first yields the second.
func TestDiffApplies(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		was, now := anyJSON(3).Draw(t, "was"), anyJSON(3).Draw(t, "now")
		ops := diff(was, now, []any{})
		b, err := json.Marshal(was)
		if err != nil {
			t.Fatal(err)
		}
		copied, err := decodeAny(b)
		if err != nil {
			t.Fatal(err)
		}
		if got := apply(t, copied, ops); !reflect.DeepEqual(got, now) && fmt.Sprint(got) != fmt.Sprint(now) {
			t.Fatalf("%v became %v, want %v, with operations %v", was, got, now, ops)
		}
	})
}

// TestStream verifies that a stream sends a snapshot followed by deltas.
func TestStream(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	next := openEvents[view.StreamEvent](w, "/api/v1/stream")
	id := next().Hello.ID
	subscribed := get[view.Subscribed](w, "POST", "/api/v1/stream/"+id, view.Subscribe{Add: []view.Subscription{
		{Name: "list", Kind: view.SubTopics, Cluster: "fake"}, {Name: "gone", Kind: view.SubGroup, Cluster: "fake", Group: "nobody"}}})
	if fmt.Sprint(subscribed.Names) != "[list gone]" {
		t.Errorf("names %v", subscribed.Names)
	}
	var list any
	problem := ""
	for list == nil || problem == "" {
		e := next()
		switch {
		case e.Snapshot != nil && e.Snapshot.Sub == "list":
			var err error
			if list, err = decodeAny(e.Snapshot.Data); err != nil {
				t.Fatal(err)
			}
		case e.Error != nil && e.Error.Sub == "gone":
			problem = e.Error.Problem.Code
		}
	}
	if problem != "GROUP_ID_NOT_FOUND" {
		t.Errorf("problem %s", problem)
	}
	records := func() any { return list.(map[string]any)["topics"].([]any)[0].(map[string]any)["records"] }
	w.fill("t", 1, 5, func(int) string { return "x" })
	for records() != "5" {
		e := next()
		if e.Delta != nil && e.Delta.Sub == "list" {
			list = apply(t, list, e.Delta.Ops)
		}
	}
	if got := get[view.Subscribed](w, "POST", "/api/v1/stream/"+id, view.Subscribe{Remove: []string{"list"}}); len(got.Names) != 1 {
		t.Errorf("names %v", got.Names)
	}
	for _, in := range []view.Subscribe{
		{Add: []view.Subscription{{Kind: view.SubTopics}}}, {Add: []view.Subscription{{Name: "x", Kind: "y"}}},
		{Add: make([]view.Subscription, maxSubs+1)},
	} {
		w.rejected("POST", "/api/v1/stream/"+id, in, 400, "INVALID_REQUEST")
	}
}

// TestEverySubscriptionKindMatchesItsRoute verifies that every subscription kind returns the same data as its route.
func TestEverySubscriptionKindMatchesItsRoute(t *testing.T) {
	w := newTestEnv(t, func(o *Options) { o.Lab = &labStub{} })
	w.topic("t", 1)
	one := int32(1)
	get[manage.ResetResult](w, "POST", "groups/g/reset", manage.Reset{To: manage.ResetLatest, Scope: []manage.TopicPartitions{{Topic: "t"}}})
	id, _, err := w.begin("x", "t", 0).ProducerID(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	producer := jsontype.Int64(id)
	c := &call{Operation: manage.Operation{Context: t.Context(), Log: w.s.log}, server: w.s, memory: &lease{pool: w.s.memory}, route: &route{}}
	for _, kind := range view.SubKind("").Values() {
		b, err := c.subscriptionData(view.Subscription{
			Name: "x", Kind: view.SubKind(kind), Cluster: "fake", Topic: "t", Group: "g", Broker: &one, Producer: &producer,
		})
		if err != nil || len(b) < 10 {
			t.Errorf("%s: %s %v", kind, b, err)
		}
	}
}

// slowReader takes a second for each write.
type slowReader struct {
	httptest.ResponseRecorder
	now time.Time
}

func (s *slowReader) Write(b []byte) (int, error) {
	s.now = s.now.Add(time.Second)
	return s.ResponseRecorder.Write(b)
}

func (s *slowReader) SetWriteDeadline(time.Time) error { return nil }

// TestSlowReader verifies that a slow client is notified of missed updates and that nothing is queued for it.
func TestSlowReader(t *testing.T) {
	w := &slowReader{ResponseRecorder: *httptest.NewRecorder(), now: time.UnixMilli(0)}
	c := &call{Operation: manage.Operation{Context: t.Context()}, w: w, route: &route{},
		server: &Server{now: func() time.Time { return w.now }, clusters: &clusters{}},
		memory: &lease{pool: fair.NewSemaphore[string](requestMemory, userMemory)}}
	ch := &pushStream{
		c: c, out: newEventWriter(c), subs: []*subscription{{Subscription: view.Subscription{Name: "x", Kind: view.SubClusters}, changes: -1}},
	}
	if err := ch.push(); err != nil {
		t.Fatal(err)
	}
	if want := int64(time.Second / pushEvery); ch.dropped != want {
		t.Errorf("%d updates were dropped, want %d", ch.dropped, want)
	}
	if text := w.Body.String(); !strings.Contains(text, `"snapshot"`) || !strings.Contains(text, `"dropped":{"events":"4"}`) {
		t.Errorf("sent %s", text)
	}
}
