package console

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestPagingBackReachesTheFirstPage(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 4)
	w.fill("t", 4, 157, strconv.Itoa)
	for _, position := range []string{"newest", "oldest"} {
		query := "topics/t/messages?limit=20&position=" + position
		last := get[view.MessagePage](w, "GET", query, nil)
		pages := []view.MessagePage{last}
		for last.Next != "" {
			last = get[view.MessagePage](w, "GET", query+"&cursor="+last.Next, nil)
			pages = append(pages, last)
		}
		if len(pages) != 8 || len(last.Messages) != 17 {
			t.Fatalf("%s: got %d pages, the last with %d records", position, len(pages), len(last.Messages))
		}
		for i := len(pages) - 2; i >= 0; i-- {
			last = get[view.MessagePage](w, "GET", query+"&cursor="+last.Previous, nil)
			if fmt.Sprint(last.Messages) != fmt.Sprint(pages[i].Messages) {
				t.Fatalf("%s: paging back to page %d returned different records", position, i)
			}
		}
		if last.Previous != "" {
			t.Error("the first page has a previous cursor")
		}
	}
}

func TestMessageQueryParameters(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 2)
	w.fill("t", 2, 40, strconv.Itoa)
	for query, want := range map[string]string{
		"position=offset&offset=19&partitions=1":                    "39",
		"position=time&timestamp=1700000010000&until=1700000011000": "10",
		"q=key-3&filter=offset==15":                                 "31",
	} {
		if got := get[view.MessagePage](w, "GET", "topics/t/messages?"+query, nil).Messages; len(got) != 1 || got[0].Value.Data != want {
			t.Errorf("%s: got %+v, want only %s", query, got, want)
		}
	}
	for _, query := range []string{"position=nowhere", "partitions=x", "limit=x", "offset=1.5&position=offset"} {
		w.rejected("GET", "topics/t/messages?"+query, nil, 400, "INVALID_REQUEST")
	}
	w.rejected("GET", "topics/nothing/messages", nil, 404, "UNKNOWN_TOPIC_OR_PARTITION")
}

func TestScanRoute(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	w.fill("t", 1, 5, strconv.Itoa)
	q := records.MessageQuery{Filter: "value >= 1", Limit: 2}
	for _, want := range []struct{ values, stopped string }{{"43", "limit"}, {"21", ""}} {
		_, text := w.send("POST", "topics/t/messages/scan", q)
		events := readLines[view.ScanEvent](t, text)
		values := ""
		for _, e := range events {
			if e.Message != nil {
				values += e.Message.Value.Data
			}
		}
		end := events[len(events)-1].End
		if values != want.values {
			t.Fatalf("got the values %q, want %q: %s", values, want.values, text)
		}
		if end == nil {
			t.Fatalf("the last event is not the end: %s", text)
		}
		if end.Progress.Matched != 2 {
			t.Fatalf("got %d matches, want 2: %s", end.Progress.Matched, text)
		}
		if end.Progress.Stopped != want.stopped {
			t.Fatalf("the reason to stop is %q, want %q: %s", end.Progress.Stopped, want.stopped, text)
		}
		q.Cursor = end.Next
	}
	if q.Cursor != "" {
		t.Error("a complete scan has a cursor")
	}
}

func TestSingleMessageRoutes(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	big := strings.Repeat("é", 700_000)
	get[records.Produced](w, "POST", "topics/t/messages", view.Produce{Messages: []view.NewMessage{{Value: &big}}, Compression: "zstd"})
	full := get[records.Message](w, "GET", "topics/t/messages/0/0?maxBytes=8000000", nil)
	if full.Value.Data != big {
		t.Errorf("the full value (%d bytes) differs from the written one (%d bytes)", len(full.Value.Data), len(big))
	}
	if full.Value.Truncated {
		t.Error("the full value is marked as truncated")
	}
	if full.Compression != "zstd" {
		t.Errorf("compression is %q, want zstd", full.Compression)
	}
	_, h, text := w.raw("GET", "/api/v1/clusters/fake/topics/t/messages/0/0/value", "")
	if text != big {
		t.Errorf("the download (%d bytes) differs from the written value (%d bytes)", len(text), len(big))
	}
	if got, want := h.Get("Content-Type"), "application/octet-stream"; got != want {
		t.Errorf("Content-Type is %q, want %q", got, want)
	}
	if got := h.Get("Content-Disposition"); !strings.HasPrefix(got, "attachment") {
		t.Errorf("Content-Disposition is %q, want an attachment", got)
	}
	w.rejected("GET", "topics/t/messages/0/1", nil, 404, "NOT_FOUND")
	w.rejected("GET", "topics/t/messages/0/0/header-0", nil, 404, "NOT_FOUND")
}

func TestExportFormats(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 2)
	w.fill("t", 2, 10, func(i int) string { return fmt.Sprintf(`{"id":%d}`, 9007199254740993+int64(i)) })
	_, _, text := w.raw("GET", "/api/v1/clusters/fake/topics/t/messages/export?position=oldest", "")
	rows := readLines[exportedLine](t, text)
	if len(rows) != 10 || *rows[3].Key != "key-3" {
		t.Fatalf("exported %+v", rows)
	}
	_, _, text = w.raw("GET", "/api/v1/clusters/fake/topics/t/messages/export?position=oldest&format=csv&limit=2", "")
	if got := strings.Count(text, "\n"); got != 3 || !strings.Contains(text, `2023-11-14T22:13:20.000Z,key-0,"{""id"":9007199254740993}"`) {
		t.Errorf("CSV: %s", text)
	}
}

func TestPartitionIsExplained(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		key := rapid.SliceOfN(rapid.Byte(), 1, 40).Draw(t, "key")
		n := rapid.IntRange(1, 1000).Draw(t, "partitions")
		want := int(records.PartitionOf(key, n))
		if v := explainPartition(key, int32(n)); int(v.Partition) != want || !strings.HasSuffix(v.Formula, fmt.Sprintf("= %d", want)) {
			t.Fatalf("explained as %+v", v)
		}
	})
}

func TestProduceChecks(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 2)
	text, bad, p9, early := "x", "***", int32(9), jsontype.Int64(-5)
	for want, in := range map[string]view.Produce{
		"messages":             {},
		"copies":               {Messages: []view.NewMessage{{Value: &text}}, Copies: maxProduceMessages + 1},
		"compression":          {Messages: []view.NewMessage{{Value: &text}}, Compression: "rar"},
		"acks":                 {Messages: []view.NewMessage{{Value: &text}}, Acks: "2"},
		"messages.1.value":     {Messages: []view.NewMessage{{Value: &text}, {Value: &bad, Encoding: records.EncodingBase64}}},
		"messages.0.partition": {Messages: []view.NewMessage{{Partition: &p9}}},
		"messages.0.timestamp": {Messages: []view.NewMessage{{Timestamp: &early}}},
	} {
		if p := w.rejected("POST", "topics/t/messages", in, 400, "INVALID_REQUEST"); p.Field != want {
			t.Errorf("field %q, not %q", p.Field, want)
		}
	}
	dry := get[records.Produced](w, "POST", "topics/t/messages?dryRun=true", view.Produce{Messages: []view.NewMessage{{Key: &text}}})
	if !dry.DryRun {
		t.Error("the dry run is not marked as one")
	}
	if dry.Written != 0 {
		t.Errorf("dry run: got %d written records, want 0", dry.Written)
	}
	if want := records.PartitionOf([]byte("x"), 2); dry.Records[0].Partition != want {
		t.Errorf("dry run: partition is %v, want %v", dry.Records[0].Partition, want)
	}
	if !strings.Contains(dry.Command, "brolga produce") {
		t.Errorf("dry run: command is %q, want brolga produce", dry.Command)
	}
	one := int32(1)
	at := jsontype.Int64(1234)
	got := get[records.Produced](w, "POST", "topics/t/messages", view.Produce{
		Acks: "leader", AllowExpired: true,
		Messages: []view.NewMessage{{Partition: &one, Timestamp: &at, Headers: []view.NewHeader{{Name: "a", Value: nil}}}},
	})
	m := get[records.Message](w, "GET", "topics/t/messages/1/"+strconv.FormatInt(int64(got.Records[0].Offset), 10), nil)
	if !m.Key.Null {
		t.Errorf("tombstone: key is %+v, want null", m.Key)
	}
	if !m.Value.Null {
		t.Errorf("tombstone: value is %+v, want null", m.Value)
	}
	if !m.Headers[0].Value.Null {
		t.Errorf("tombstone: header value is %+v, want null", m.Headers[0].Value)
	}
	if m.Timestamp != 1234 {
		t.Errorf("tombstone: timestamp is %v, want 1234", m.Timestamp)
	}
	binary := view.Produce{Messages: []view.NewMessage{{Partition: &one, Value: new("AP8="), Encoding: records.EncodingBase64}}}
	get[records.Produced](w, "POST", "topics/t/messages", binary)
	if _, value := w.send("GET", "topics/t/messages/1/1/value", nil); value != "\x00\xff" {
		t.Errorf("base64 was written as %q", value)
	}
	get[jsontype.Done](w, "POST", "topics", resources.NewTopic{Name: "tiny", Configs: map[string]string{"max.message.bytes": "1"}})
	w.rejected("POST", "topics/tiny/messages", binary, 413, "MESSAGE_TOO_LARGE")
}

func TestOffsetsOfAnEarlierTopicAreRefused(t *testing.T) {
	w := newTestEnv(t)
	w.topic("a", 1)
	w.fill("a", 1, 3, strconv.Itoa)

	current := get[struct{ ID string }](w, "GET", "topics/a", nil).ID
	for _, test := range []struct {
		id   string
		want int
	}{{"AAAAAAAAAAAAAAAAAAAAAg", 400}, {current, 200}} {
		if status, text := w.send("POST", "topics/a/messages/resend", view.Resend{
			Messages: []records.RecordRef{{Offset: 1}}, TopicID: test.id,
		}); status != test.want {
			t.Errorf("resending with ID %s: got %d %s, want %d", test.id, status, text, test.want)
		}
		if status, text := w.send("POST", "topics/a/delete-records", map[string]any{"all": true, "topicId": test.id}); status != test.want {
			t.Errorf("deleting with ID %s: got %d %s, want %d", test.id, status, text, test.want)
		}
	}
}

func TestResendAndCopy(t *testing.T) {
	w := newTestEnv(t)
	w.topic("a", 3)
	w.topic("b", 3)
	w.fill("a", 3, 60, strconv.Itoa)
	sent := get[records.Produced](w, "POST", "topics/a/messages/resend", view.Resend{
		Messages: []records.RecordRef{{Partition: 1, Offset: 3}}, Topic: "b",
	})
	if sent.Written != 1 || sent.Records[0].Partition != records.PartitionOf([]byte("key-3"), 3) {
		t.Errorf("sent %+v", sent)
	}
	in := view.CopyRange{To: "b", KeepTimestamp: true, AllowExpired: true, AddOriginHeads: true}
	in.Position, in.Filter = records.PositionOldest, "value >= 50"
	_, text := w.send("POST", "topics/a/messages/copy", in)
	events := readLines[view.CopyEvent](t, text)
	if end := events[len(events)-1].End; end == nil || end.Written != 10 {
		t.Fatalf("copied %s", text)
	}
	page := get[view.MessagePage](w, "GET",
		"topics/b/messages?position=oldest&filter="+url.QueryEscape(`headers["brolga-origin-topic"] == "a"`), nil)
	if len(page.Messages) != 10 {
		t.Errorf("got %d records in topic b, want 10", len(page.Messages))
	} else if page.Messages[0].Timestamp != 1_700_000_050_000 {
		t.Errorf("the first copy's timestamp is %v, want 1700000050000", page.Messages[0].Timestamp)
	} else if page.Messages[0].Value.Data != "50" {
		t.Errorf("the first copy's value is %q, want 50", page.Messages[0].Value.Data)
	}
	in.To = "a"
	if status, text := w.send("POST", "topics/a/messages/copy", in); status != 400 {
		t.Errorf("a topic was copied to itself: %s", text)
	}
}

func TestTail(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 2)
	w.fill("t", 2, 10, strconv.Itoa)
	next := openEvents[view.TailEvent](w, "/api/v1/clusters/fake/topics/t/messages/tail?back=3&perSecond=40")
	id := next().Hello.ID
	var seen []string
	var status view.TailStatus
	read := func() {
		e := next()
		for _, m := range e.Messages {
			seen = append(seen, m.Value.Data)
		}
		if e.Status != nil {
			status = *e.Status
		}
	}
	for len(seen) < 3 {
		read()
	}
	if fmt.Sprint(seen) != "[7 8 9]" {
		t.Errorf("got past records %v", seen)
	}
	live := "live"
	get[records.Produced](w, "POST", "topics/t/messages", view.Produce{Messages: []view.NewMessage{{Value: &live}}})
	for len(seen) < 4 {
		read()
	}
	// Records over the rate limit are dropped and counted.
	get[records.Produced](w, "POST", "topics/t/messages", view.Produce{Messages: []view.NewMessage{{Value: &live}}, Copies: 500})
	for status.Seen < 501 {
		read()
	}
	read()
	if int(status.Dropped)+int(status.Sent) != 501+3 {
		t.Errorf("%d records were dropped and %d sent, want %d in all", status.Dropped, status.Sent, 501+3)
	}
	if status.Dropped == 0 {
		t.Error("no record over the rate limit was dropped")
	}
	if status.Sent > 3+501 {
		t.Errorf("%d records were sent, want at most %d", status.Sent, 3+501)
	}
	get[jsontype.Done](w, "POST", "/api/v1/tails/"+id, view.TailControl{Paused: true})
	get[records.Produced](w, "POST", "topics/t/messages", view.Produce{Messages: []view.NewMessage{{Value: &live}}})
	for !status.Paused {
		read()
	}
	if status.Seen != 501 {
		t.Errorf("the paused tail saw %d records", status.Seen)
	}
	get[jsontype.Done](w, "POST", "/api/v1/tails/"+id, view.TailControl{})
	for status.Seen < 502 {
		read()
	}
	w.rejected("POST", "/api/v1/tails/nothing", view.TailControl{}, 404, "NOT_FOUND")
}

func TestTransactionOutcomes(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	c := w.client(kgo.TransactionalID("tx"), kgo.DefaultProduceTopic("t"))
	for i, commit := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
		if err := c.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		if err := c.ProduceSync(t.Context(), kgo.StringRecord(strconv.Itoa(i))).FirstErr(); err != nil {
			t.Fatal(err)
		}
		if err := c.EndTransaction(t.Context(), commit); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := c.ProduceSync(t.Context(), kgo.StringRecord("2")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	want := []records.Outcome{records.OutcomeCommitted, records.OutcomeAborted, records.OutcomeOpen}
	for _, order := range []string{"oldest", "newest"} {
		for _, m := range get[view.MessagePage](w, "GET", "topics/t/messages?position="+order, nil).Messages {
			if i, _ := strconv.Atoi(m.Value.Data); m.Outcome != want[i] {
				t.Errorf("%s: record %d is %q, not %s", order, i, m.Outcome, want[i])
			}
		}
	}
	if page := get[view.MessagePage](w, "GET", "topics/t/messages?isolation=read_committed&control=true", nil); len(page.Messages) != 3 {
		t.Errorf("got %+v, want the committed record and two markers", page.Messages)
	}
	if m := get[records.Message](w, "GET", "topics/t/messages/0/2", nil); m.Outcome != records.OutcomeAborted {
		t.Errorf("single cluster: got %q", m.Outcome)
	}
	if p := w.rejected("POST", "topics/t/messages/resend", view.Resend{Messages: []records.RecordRef{{Offset: 1}}}, 400,
		"INVALID_REQUEST"); !strings.Contains(p.Message, "marker") {
		t.Errorf("problem %+v", p)
	}
}

func TestOnlyACopyThatAPipeCanMakeHasACommand(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 2)
	w.topic("to", 1)
	oldest := records.MessageQuery{Position: records.PositionOldest, Search: "a"}
	for i, q := range []view.CopyRange{{MessageQuery: oldest}, {}, {MessageQuery: oldest, PerSecond: 1},
		{MessageQuery: oldest, AddOriginHeads: true}, {MessageQuery: records.MessageQuery{Position: records.PositionOldest, Limit: 1}}} {
		q.To = "to"
		_, text := w.send("POST", "topics/t/messages/copy?dryRun=true", q)
		if command := readLines[view.CopyEvent](t, text)[0].End.Command; (command != "") != (i == 0) {
			t.Errorf("%+v: got command %q", q, command)
		}
	}
}
