package console

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// TestPagingReturnsEveryRecordOnce verifies that paging in either direction returns every record once, in timestamp order,
// and that paging back reaches the first page.
func TestPagingReturnsEveryRecordOnce(t *testing.T) {
	w := newTestEnv(t)
	const partitions, n = 4, 157
	w.topic("t", partitions)
	w.fill("t", partitions, n, func(i int) string { return strconv.Itoa(i) })
	for _, position := range []string{"newest", "oldest"} {
		var seen []int
		var pages []view.MessagePage
		query := "topics/t/messages?limit=20&position=" + position
		path := query
		for {
			page := get[view.MessagePage](w, "GET", path, nil)
			pages = append(pages, page)
			for _, m := range page.Messages {
				i, err := strconv.Atoi(m.Value.Data)
				if err != nil {
					t.Fatal(err)
				}
				seen = append(seen, i)
			}
			if page.Next == "" {
				break
			}
			path = query + "&cursor=" + page.Next
		}
		if len(seen) != n {
			t.Fatalf("%s: %d messages", position, len(seen))
		}
		for i, got := range seen {
			want := i
			if position == "newest" {
				want = n - 1 - i
			}
			if got != want {
				t.Fatalf("%s: message %d is %d", position, i, got)
			}
		}
		last := pages[len(pages)-1]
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

func TestPositions(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 2)
	w.fill("t", 2, 40, strconv.Itoa)
	first := func(query string) string {
		page := get[view.MessagePage](w, "GET", "topics/t/messages?"+query, nil)
		if len(page.Messages) == 0 {
			return "nothing"
		}
		return page.Messages[0].Value.Data
	}
	for query, want := range map[string]string{
		"":                                                         "39",
		"position=oldest":                                          "0",
		"position=newest":                                          "39",
		"position=offset&offset=5":                                 "10",
		"position=offset&offset=5&partitions=1":                    "11",
		"position=offset&offset=1000":                              "nothing",
		"position=time&timestamp=1700000010000":                    "10",
		"position=time&timestamp=1700000010001":                    "11",
		"position=time&timestamp=1800000000000":                    "nothing",
		"position=newest&partitions=0":                             "38",
		"position=newest&until=1700000010000":                      "9",
		"position=oldest&filter=" + url.QueryEscape(`value >= 33`): "33",
		"position=oldest&q=" + url.QueryEscape(`KEY-3`):            "3",
		"position=oldest&q=key-3&filter=" + url.QueryEscape(`offset > 10 && partition == 1`): "31",
	} {
		if got := first(query); got != want {
			t.Errorf("%s begins with %s, not %s", query, got, want)
		}
	}
	page := get[view.MessagePage](w, "GET", "topics/t/messages?position=oldest&until=1700000003000&limit=100", nil)
	if len(page.Messages) != 3 {
		t.Errorf("got %d records before the third second", len(page.Messages))
	}
	for _, query := range []string{
		"position=offset", "position=time", "position=nowhere", "partitions=7", "partitions=x", "cursor=abc", "cursor=e30",
		"limit=x", "offset=1.5&position=offset", "filter=key",
	} {
		w.rejected("GET", "topics/t/messages?"+query, nil, 400, "INVALID_REQUEST")
	}
	w.rejected("GET", "topics/nothing/messages", nil, 404, "UNKNOWN_TOPIC_OR_PARTITION")
}

func TestScanReportsProgress(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 3)
	w.fill("t", 3, 600, func(i int) string { return fmt.Sprintf(`{"n":%d,"id":%d}`, i, 9007199254740993+int64(i)) })
	_, text := w.send("POST", "topics/t/messages/scan", records.MessageQuery{
		Position: records.PositionOldest, Filter: "value.n >= 590 && value.id != 9007199254741592",
	})
	events := readLines[view.ScanEvent](t, text)
	found := 0
	for _, e := range events {
		if e.Message != nil {
			found++
			if !strings.Contains(e.Message.Value.Data, "90071992547415") {
				t.Errorf("precision was lost: %s", e.Message.Value.Data)
			}
		}
	}
	end := events[len(events)-1].End
	if found != 9 || end == nil || !end.Progress.Complete || end.Progress.Scanned != 600 || end.Progress.Matched != 9 || end.Next != "" {
		t.Fatalf("%d found, end %+v", found, end)
	}
	_, text = w.send("POST", "topics/t/messages/scan", records.MessageQuery{Limit: 5})
	events = readLines[view.ScanEvent](t, text)
	end = events[len(events)-1].End
	if len(events) < 6 || end.Next == "" || end.Progress.Stopped != "limit" {
		t.Errorf("a limited scan: %+v", end)
	}
	_, text = w.send("POST", "topics/t/messages/scan", records.MessageQuery{Limit: 5, Cursor: end.Next})
	if next := readLines[view.ScanEvent](t, text); next[len(next)-2].Message.Timestamp >= events[len(events)-2].Message.Timestamp {
		t.Error("the scan cursor does not resume the scan")
	}
}

func TestBigMessages(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	big := strings.Repeat("é", 700_000)
	get[records.Produced](w, "POST", "topics/t/messages", view.Produce{Messages: []view.NewMessage{{Value: &big}}, Compression: "zstd"})
	listed := get[view.MessagePage](w, "GET", "topics/t/messages", nil).Messages[0]
	if v := listed.Value; !v.Truncated || v.Size != len(big) || len(v.Data) > records.PreviewBytes || strings.Trim(v.Data, "é") != "" {
		t.Errorf("listed: %d of %d bytes", len(v.Data), v.Size)
	}
	if listed.Compression != "zstd" {
		t.Errorf("compression %s", listed.Compression)
	}
	full := get[records.Message](w, "GET", "topics/t/messages/0/0?maxBytes=8000000", nil)
	if full.Value.Data != big || full.Value.Truncated {
		t.Errorf("the full record has %d bytes", len(full.Value.Data))
	}
	_, h, text := w.raw("GET", "/api/v1/clusters/fake/topics/t/messages/0/0/value", "")
	if text != big || h.Get("Content-Type") != "application/octet-stream" || !strings.HasPrefix(h.Get("Content-Disposition"), "attachment") {
		t.Errorf("downloaded %d bytes as %s", len(text), h.Get("Content-Type"))
	}
	w.rejected("GET", "topics/t/messages/0/1", nil, 404, "NOT_FOUND")
	w.rejected("GET", "topics/t/messages/9/0", nil, 404, "NOT_FOUND")
	w.rejected("GET", "topics/t/messages/0/0/header-0", nil, 404, "NOT_FOUND")
}

func TestExport(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 2)
	w.fill("t", 2, 10, func(i int) string { return fmt.Sprintf(`{"id":%d}`, 9007199254740993+int64(i)) })
	raw := "AP8="
	get[records.Produced](w, "POST", "topics/t/messages", view.Produce{
		Messages: []view.NewMessage{{Key: &raw, Value: &raw, Encoding: records.EncodingBase64}},
	})
	_, _, text := w.raw("GET", "/api/v1/clusters/fake/topics/t/messages/export?position=oldest", "")
	rows := readLines[records.ExportedRecord](t, text)
	if len(rows) != 11 || *rows[3].Value != `{"id":9007199254740996}` || rows[10].Encoding != records.EncodingBase64 ||
		*rows[10].Value != raw {
		t.Fatalf("exported %+v", rows)
	}
	_, _, text = w.raw("GET", "/api/v1/clusters/fake/topics/t/messages/export?position=oldest&format=csv&limit=2", "")
	if got := strings.Count(text, "\n"); got != 3 || !strings.Contains(text, `2023-11-14T22:13:20.000Z,key-0,"{""id"":9007199254740993}"`) {
		t.Errorf("CSV: %s", text)
	}
}

// TestPartitionerMatchesJava verifies that the console's partitioner agrees with the client library's, which other tests
// compare with the Java client.
func TestPartitionerMatchesJava(t *testing.T) {
	theirs := kgo.StickyKeyPartitioner(nil).ForTopic("t")
	rapid.Check(t, func(t *rapid.T) {
		key := rapid.SliceOfN(rapid.Byte(), 1, 40).Draw(t, "key")
		n := rapid.IntRange(1, 1000).Draw(t, "partitions")
		want := theirs.Partition(&kgo.Record{Key: key}, n)
		if got := records.PartitionOf(key, n); int(got) != want {
			t.Fatalf("key %x of %d: %d, not %d", key, n, got, want)
		}
		if v := explainPartition(key, int32(n)); int(v.Partition) != want || !strings.HasSuffix(v.Formula, fmt.Sprintf("= %d", want)) {
			t.Fatalf("explained as %+v", v)
		}
	})
	// Values from Kafka's own test of murmur2.
	for key, want := range map[string]int32{"21": -973932308, "foobar": -790332482, "a-little-bit-long-string": -985981536, "abc": 479470107} {
		if got := records.Murmur2([]byte(key), nil); got != want {
			t.Errorf("murmur2(%q) is %d, not %d", key, got, want)
		}
	}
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
	if !dry.DryRun || dry.Written != 0 || dry.Records[0].Partition != records.PartitionOf([]byte("x"), 2) ||
		!strings.Contains(dry.Command, "brolga produce") {
		t.Errorf("dry run %+v", dry)
	}
	one := int32(1)
	at := jsontype.Int64(1234)
	got := get[records.Produced](w, "POST", "topics/t/messages", view.Produce{
		Acks: "leader", Messages: []view.NewMessage{{Partition: &one, Timestamp: &at, Headers: []view.NewHeader{{Name: "a", Value: nil}}}},
	})
	m := get[records.Message](w, "GET", "topics/t/messages/1/"+strconv.FormatInt(int64(got.Records[0].Offset), 10), nil)
	if !m.Key.Null || !m.Value.Null || !m.Headers[0].Value.Null || m.Timestamp != 1234 {
		t.Errorf("a tombstone was returned as %+v", m)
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
	in := view.CopyRange{To: "b", KeepTimestamp: true, AddOriginHeads: true}
	in.Position, in.Filter = records.PositionOldest, "value >= 50"
	_, text := w.send("POST", "topics/a/messages/copy", in)
	events := readLines[view.CopyEvent](t, text)
	if end := events[len(events)-1].End; end == nil || end.Written != 10 {
		t.Fatalf("copied %s", text)
	}
	page := get[view.MessagePage](w, "GET",
		"topics/b/messages?position=oldest&filter="+url.QueryEscape(`headers["brolga-origin-topic"] == "a"`), nil)
	if len(page.Messages) != 10 || page.Messages[0].Timestamp != 1_700_000_050_000 || page.Messages[0].Value.Data != "50" {
		t.Errorf("topic b has %d records", len(page.Messages))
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
	if int(status.Dropped)+int(status.Sent) != 501+3 || status.Dropped == 0 || status.Sent > 3+501 {
		t.Errorf("status %+v", status)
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

// TestTransactions verifies that read_committed hides aborted records and that markers are shown on request.
func TestTransactions(t *testing.T) {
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
	shown := func(query string) string {
		var all []string
		for _, m := range get[view.MessagePage](w, "GET", "topics/t/messages?position=oldest&"+query, nil).Messages {
			if m.Control != "" {
				all = append(all, m.Control)
			} else {
				all = append(all, m.Value.Data)
			}
			if !m.Transactional {
				t.Errorf("%+v is not transactional", m)
			}
		}
		return strings.Join(all, " ")
	}
	for query, want := range map[string]string{"": "0 1", "isolation=read_committed": "0", "control=true": "0 commit 1 abort"} {
		if got := shown(query); got != want {
			t.Errorf("%q shows %q, not %q", query, got, want)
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
	if m := get[records.Message](w, "GET", "topics/t/messages/0/2", nil); m.Outcome != records.OutcomeAborted {
		t.Errorf("single cluster: got %q", m.Outcome)
	}
	if p := w.rejected("POST", "topics/t/messages/resend", view.Resend{Messages: []records.RecordRef{{Offset: 1}}}, 400,
		"INVALID_REQUEST"); !strings.Contains(p.Message, "marker") {
		t.Errorf("problem %+v", p)
	}
}

// TestListIncludesFieldsAndSearchMatch verifies that a list includes the requested JSON fields and the search match, wherever it
// occurs in the record.
func TestListIncludesFieldsAndSearchMatch(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	w.fill("t", 1, 2, func(i int) string {
		return fmt.Sprintf(`{"id":%d,"pad":%q,"end":"the Needle is here"}`, i, strings.Repeat("é", 500))
	})
	page := get[view.MessagePage](w, "GET", "topics/t/messages?q=nEEdle&fields=value.id&fields=value.none&position=oldest", nil)
	for i, m := range page.Messages {
		if len(m.Fields) != 2 || *m.Fields[0] != strconv.Itoa(i) || m.Fields[1] != nil {
			t.Errorf("fields %v", m.Fields)
		}
		if !strings.Contains(m.Value.Hit, "the Needle is") || m.Key.Hit != "" {
			t.Errorf("hit %q", m.Value.Hit)
		}
	}
	if len(page.Messages) != 2 {
		t.Errorf("%d messages", len(page.Messages))
	}
	if p := w.rejected("GET", "topics/t/messages?fields=%3D", nil, 400, "INVALID_REQUEST"); p.Field != "fields" {
		t.Errorf("%+v", p)
	}
}

// TestScanSaysWhatItDidNotRead covers records that cannot be decoded, and records that are deleted during the scan.
func TestScanSaysWhatItDidNotRead(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	w.fill("t", 1, 10, func(i int) string { return map[bool]string{true: "not JSON", false: `{"n":1}`}[i == 7] })
	admin := kadm.NewClient(w.client())
	w.fake.ControlKey(kmsg.Fetch.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		w.fake.DropControl()
		w.fake.SleepControl(func() {
			if _, err := admin.DeleteRecords(t.Context(), kadm.Offsets{"t": {0: {Topic: "t", At: 4}}}); err != nil {
				t.Error(err)
			}
		})
		return nil, nil, false
	})
	page := get[view.MessagePage](w, "GET", "/api/v1/clusters/fake/topics/t/messages?position=oldest&filter=value.n==1", nil)
	if len(page.Messages) != 5 || !strings.Contains(page.Progress.Warning, "offsets 0 to 3 of partition 0") ||
		!strings.Contains(page.Progress.Problem, "offset 7 of partition 0") {
		t.Errorf("%d records, %+v", len(page.Messages), page.Progress)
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
