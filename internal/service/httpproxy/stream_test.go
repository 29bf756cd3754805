package httpproxy_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/service/httpproxy"
)

func sorted(values string) string { return strings.Join(slices.Sorted(strings.FieldsSeq(values)), " ") }

func TestStreamResumesAfterEveryEventAtAnotherProxy(t *testing.T) {
	f := start(t, embedded.WithTopic("three", 3))
	proxies := []*fixture{f, f.another(httpproxy.Timing{}, nil)}
	f.write("three", 0, "a", "b", "c")
	f.write("three", 2, "d", "e")
	id, got := "", ""
	for i := range 7 {
		if i == 5 {
			must(f.admin.UpdatePartitions(t.Context(), 4, "three"))
			f.write("three", 3, "f")
			f.write("three", 1, "g")
		}
		s := proxies[i%2].stream("/topics/three/records", "Last-Event-ID: "+id)
		got += s.nextValues(1) + " "
		id = s.lastID
		s.body.Close()
	}
	equal(t, sorted(got), "a b c d e f g")
	equal(t, f.values("three", "last-event-id="+id), "")
}

func TestStreamFromTheEndMissesNothingWhileItIsDisconnected(t *testing.T) {
	f := start(t)
	f.write("t", 0, "old")
	const path = "/topics/t/records?offset=latest"
	s := f.stream(path)
	s.frame()
	s.body.Close()
	equal(t, f.stream(path, "Accept: text/event-stream").next().name, "start")
	f.write("t", 0, "missed")
	s = f.stream(path, "Last-Event-ID: "+s.lastID)
	equal(t, s.nextValues(1), "missed")
	must(f.admin.UpdatePartitions(t.Context(), 2, "t"))
	f.write("t", 1, "added")
	equal(t, s.nextValues(1), "added")
}

func TestANewRecordWakesAStream(t *testing.T) {
	f := start(t).another(httpproxy.Timing{Check: time.Hour}, nil)
	s := f.stream("/topics/t/records")
	for _, value := range []string{"a", "b"} {
		f.write("t", 0, value)
		equal(t, s.nextValues(1), value)
	}
}

func TestStreamParameters(t *testing.T) {
	f := start(t, embedded.WithTopic("two", 2))
	for i, value := range []string{`{"n":1}`, `{"n":2}`, "Text", "\x00\x00\x00\x07"} {
		r := &kgo.Record{Topic: "two", Value: []byte(value), Timestamp: time.UnixMilli(int64(1000 + i))}
		must(0, f.client.ProduceSync(t.Context(), r).FirstErr())
	}
	f.write("two", 1, "other")
	for query, want := range map[string]string{
		"partition=1": "other", "partition=0&offset=2": "Text 7", "offset=-1": "7 other", "offset=latest": "", "since=1003": "7 other",
		"since=2200-01-01T00:00:00Z": "", "search=tEXT": "Text", "filter=" + url.QueryEscape("value.n > 1"): `{"n":2}`,
		"filter=offset>0&filter=offset<2": `{"n":2}`, "partition=0&offset=3&raw": "AAAABw==",
		"partition=0&offset=3&value-deserializer=hex": "00 00 00 07",
	} {
		if got := f.values("two", query); got != want {
			t.Errorf("%s: got %s, want %s", query, got, want)
		}
	}
	for query, code := range map[string]int{
		"partition=2": 40402, "partition=a": 400, "offset=9": 400, "offset=x": 400, "since=x": 400, "since=1&offset=1": 400, "filter=(": 400,
		"value-deserializer=xml": 400, "raw&key-deserializer=int": 400, "isolation=x": 400, "filtre=x": 400, "last-event-id=AQID": 400,
	} {
		f.expect(code, "GET /topics/two/records?"+query, "", asEvents)
	}
	f.expect(40401, "GET /topics/none/records", "", asEvents)
	contains(t, f.expect(200, "GET /topics/two/records?follow=false", "").text, "event: end\n")
}

func TestARecordThatIsTooLongToSearchIsNotOmitted(t *testing.T) {
	f := start(t)
	f.write("t", 0, strings.Repeat("x ", 450_000)+"a@b.com", "other")
	const costly = `value matches "[a-z0-9._]{1,64}@[a-z]{1,63}[.]com"`
	for filter, sent := range map[string]bool{costly: true, `value.email == "a" || ` + costly: true, costly + " && partition == 7": false} {
		equal(t, strings.HasSuffix(f.values("t", "filter="+url.QueryEscape(filter)), "a@b.com"), sent)
	}
}

func TestPositionAdvancesPastTransactionsAndUnselectedRecords(t *testing.T) {
	f := start(t)
	producer := f.newClient(kgo.TransactionalID("x"))
	transaction := func(value string, end kgo.TransactionEndTry) {
		must(0, producer.BeginTransaction())
		must(0, producer.ProduceSync(t.Context(), &kgo.Record{Topic: "t", Value: []byte(value)}).FirstErr())
		must(0, producer.EndTransaction(t.Context(), end))
	}
	transaction("aborted", kgo.TryAbort)
	transaction("committed", kgo.TryCommit)
	equal(t, f.stream("/topics/t/records").nextValues(1), "committed")
	equal(t, f.values("t", "isolation=read_uncommitted"), "aborted committed")

	s := f.stream("/topics/t/records?search=wanted")
	for s.frame(); s.lastID != httpproxy.MoveEventID(s.lastID, 4, 0); {
		equal(t, s.frame().name, "")
	}
	f.deleteRecords("t", 4)
	f.write("t", 0, "wanted")
	equal(t, f.values("t", "last-event-id="+s.lastID), "wanted")
}

// expectEnd checks that a stream reports an error, after which an EventSource is told to stop and other clients get an error status.
func (f *fixture) expectEnd(s *events, code int) {
	f.t.Helper()
	e := s.next()
	for e.name == "warning" {
		e = s.next()
	}
	equal(f.t, e.name+" "+e.get("error_code")+" "+e.get("retriable"), fmt.Sprint("error ", code, " false"))
	equal(f.t, s.next().name, "closed")
	f.expect(204, "GET /topics/t/records", "", asEvents, "Last-Event-ID: "+s.lastID)
	f.expect(code, "GET /topics/t/records", "", "Last-Event-ID: "+s.lastID)
}

func TestStreamSaysThatItsPositionIsLost(t *testing.T) {
	f := start(t)
	f.write("t", 0, "a", "b", "c")
	s := f.stream("/topics/t/records")
	s.next()
	id := s.lastID
	resume := func(id string) *events { return f.stream("/topics/t/records", asEvents, "Last-Event-ID: "+id) }
	f.expectEnd(resume(httpproxy.MoveEventID(id, 9, -1)), 41002)
	f.deleteRecords("t", 2)
	f.expectEnd(resume(id), 41001)
	equal(t, s.nextValues(2), "b c")
	must(f.admin.DeleteTopic(t.Context(), "t"))
	f.expectEnd(s, 41003)
	f.createTopic("t", 1)
	f.write("t", 0, "x", "y", "z")
	f.expectEnd(resume(id), 41003)
}

func TestStreamDetectsATruncationThatHasBeenOverwritten(t *testing.T) {
	f := start(t)
	f.write("t", 0, "a")
	must(0, f.cluster.RestartNode(t.Context(), 1))
	f.write("t", 0, "b", "c")
	s := f.stream("/topics/t/records")
	equal(t, s.nextValues(3), "a b c")
	// A reader that had received offset 1 in the first leader epoch has seen a record that is no longer there.
	f.expect(41002, "GET /topics/t/records?follow=false", "", "Last-Event-ID: "+httpproxy.MoveEventID(s.lastID, 2, 0))
	equal(t, f.values("t", "last-event-id="+httpproxy.MoveEventID(s.lastID, 1, 0)), "b c")
}

func TestAWideStreamMustSelectPartitions(t *testing.T) {
	f := start(t)
	must(f.admin.UpdatePartitions(t.Context(), 257, "t"))
	f.await("GET /topics/t/partitions/256", 200)
	contains(t, f.expect(42220, "GET /topics/t/records", "").text, "partition=")
	f.write("t", 256, "last")
	equal(t, f.values("t", "partition=0,256"), "last")
}

func TestStreamSurvivesAnOutage(t *testing.T) {
	f := start(t)
	f.write("t", 0, "a")
	s := f.stream("/topics/t/records")
	equal(t, s.nextValues(1), "a")
	fault := f.inject(embedded.Fault{API: "Fetch", Topic: "t", Error: "NOT_LEADER_OR_FOLLOWER", Count: embedded.Unlimited})
	equal(t, s.next().name, "warning")
	fault.Remove()
	must(0, f.cluster.RestartNode(t.Context(), 1))
	f.write("t", 0, "b")
	equal(t, s.nextValues(1), "b")

	f.proxy.Close()
	e := s.next()
	equal(t, e.name+" "+e.get("retriable"), "error true")
	equal(t, strings.HasSuffix(s.lastID, ".end"), false)
}

// flakyTransport fails while down is set.
type flakyTransport struct{ down *atomic.Bool }

func (f flakyTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if f.down.Load() {
		return nil, errors.New("down")
	}
	return http.DefaultTransport.RoundTrip(r)
}

func TestAFilterSkipsNothingThatItCannotDecode(t *testing.T) {
	f := start(t)
	f.expect(200, "POST /topics/t", `{"value_schema":`+strconv.Quote(avroSchema)+`,"records":[{"value":{"n":1}},{"value":{"n":2}}]}`, v2Avro)
	f.write("t", 0, "\x00\x00\x00\x00\x63unknown")
	var down atomic.Bool
	down.Store(true)
	flaky := f.withCaller(func(c *httpproxy.Caller) error {
		c.Registry.Transport = flakyTransport{&down}
		return nil
	})
	s := flaky.stream("/topics/t/records?filter=value.n==2")
	equal(t, s.next().get("error_code"), "40801")
	flaky.expect(40801, "POST /topics/t/records", `{"n":3}`)
	down.Store(false)
	equal(t, s.nextValues(1), `{"n":2,"note":null}`)
	contains(t, s.next().get("valueError"), "Schema 99")
}

func TestASlowReaderIsDisconnectedAndLosesNothing(t *testing.T) {
	f := start(t)
	const count = 200
	values := make([]string, count)
	for i := range values {
		values[i] = strings.Repeat("x", 100_000)
	}
	f.write("t", 0, values...)
	hasty := f.another(httpproxy.Timing{Write: 100 * time.Millisecond}, nil)
	s := hasty.stream("/topics/t/records")
	waittest.Until(t, "the stream has ended", func() bool { return hasty.proxy.Counts().Streams == 0 })
	resumed := false
	for offset := 0; offset < count; {
		if e := s.frame(); e.name == "closed" {
			s, resumed = f.stream("/topics/t/records", "Last-Event-ID: "+s.lastID), true
		} else if e.data != "" {
			equal(t, e.get("offset"), fmt.Sprint(offset))
			offset++
		}
	}
	equal(t, resumed, true)
}

func TestIdleStreamsAndSessionsExpire(t *testing.T) {
	f := start(t).another(httpproxy.Timing{IdleStream: 100 * time.Millisecond, IdleSession: 100 * time.Millisecond}, nil)
	f.expect(200, "POST /topics/t/records", "a")
	s := f.stream("/topics/t/records?offset=latest")
	equal(t, s.next().get("error_code"), "408")
	waittest.Until(t, "nothing is left", func() bool { return f.proxy.Reserved() == 0 })
}
