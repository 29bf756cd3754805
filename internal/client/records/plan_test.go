package records_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
)

// TestPagingReturnsEveryRecordOnce verifies that paging in either direction returns every record once, in timestamp order.
func TestPagingReturnsEveryRecordOnce(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	const partitions, n = 4, 157
	f.topic("t", partitions)
	f.fill("t", partitions, n, strconv.Itoa)
	for _, position := range []records.Position{records.PositionNewest, records.PositionOldest} {
		var seen []int
		q := records.MessageQuery{Position: position, Limit: 20}
		for {
			page := f.scan("t", q)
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
			q.Cursor = page.Next
		}
		if len(seen) != n {
			t.Fatalf("%s: %d messages", position, len(seen))
		}
		for i, got := range seen {
			want := i
			if position == records.PositionNewest {
				want = n - 1 - i
			}
			if got != want {
				t.Fatalf("%s: message %d is %d", position, i, got)
			}
		}
	}
}

func TestPositions(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("t", 2)
	f.fill("t", 2, 40, strconv.Itoa)
	for _, c := range []struct {
		query records.MessageQuery
		first string
	}{
		{records.MessageQuery{}, "39"},
		{records.MessageQuery{Position: records.PositionOldest}, "0"},
		{records.MessageQuery{Position: records.PositionNewest}, "39"},
		{records.MessageQuery{Position: records.PositionOffset, Offset: number(5)}, "10"},
		{records.MessageQuery{Position: records.PositionOffset, Offset: number(5), Partitions: []int32{1}}, "11"},
		{records.MessageQuery{Position: records.PositionOffset, Offset: number(1000)}, "nothing"},
		{records.MessageQuery{Position: records.PositionTime, Timestamp: number(1_700_000_010_000)}, "10"},
		{records.MessageQuery{Position: records.PositionTime, Timestamp: number(1_700_000_010_001)}, "11"},
		{records.MessageQuery{Position: records.PositionTime, Timestamp: number(1_800_000_000_000)}, "nothing"},
		{records.MessageQuery{Position: records.PositionNewest, Partitions: []int32{0}}, "38"},
		{records.MessageQuery{Position: records.PositionNewest, Until: number(1_700_000_010_000)}, "9"},
		{records.MessageQuery{Position: records.PositionOldest, Filter: "value >= 33"}, "33"},
		{records.MessageQuery{Position: records.PositionOldest, Search: "KEY-3"}, "3"},
		{records.MessageQuery{Position: records.PositionOldest, Search: "key-3", Filter: "offset > 10 && partition == 1"}, "31"},
	} {
		got := "nothing"
		if page := f.scan("t", c.query); len(page.Messages) > 0 {
			got = page.Messages[0].Value.Data
		}
		if got != c.first {
			t.Errorf("%+v begins with %s, not %s", c.query, got, c.first)
		}
	}
	page := f.scan("t", records.MessageQuery{Position: records.PositionOldest, Until: number(1_700_000_003_000)})
	if len(page.Messages) != 3 {
		t.Errorf("got %d records before the third second", len(page.Messages))
	}
	for _, q := range []records.MessageQuery{
		{Position: records.PositionOffset}, {Position: records.PositionTime}, {Partitions: []int32{7}}, {Cursor: "abc"}, {Cursor: "e30"},
		{Filter: "key"},
	} {
		f.rejected(errorOf(f.Plan(t.Context(), "t", q)), 400, "INVALID_REQUEST")
	}
	f.rejected(errorOf(f.Plan(t.Context(), "nothing", records.MessageQuery{})), 404, "UNKNOWN_TOPIC_OR_PARTITION")
}

func TestScanReportsProgress(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("t", 3)
	f.fill("t", 3, 600, func(i int) string { return fmt.Sprintf(`{"n":%d,"id":%d}`, i, 9007199254740993+int64(i)) })
	all := f.scan("t", records.MessageQuery{Position: records.PositionOldest, Filter: "value.n >= 590 && value.id != 9007199254741592"})
	for _, m := range all.Messages {
		if !strings.Contains(m.Value.Data, "90071992547415") {
			t.Errorf("precision was lost: %s", m.Value.Data)
		}
	}
	if len(all.Messages) != 9 {
		t.Fatalf("got %d records, want 9", len(all.Messages))
	}
	if !all.Progress.Complete {
		t.Fatalf("the scan is not complete: %+v", all.Progress)
	}
	if all.Progress.Scanned != 600 {
		t.Fatalf("scanned %d records, want 600", all.Progress.Scanned)
	}
	if all.Progress.Matched != 9 {
		t.Fatalf("matched %d records, want 9", all.Progress.Matched)
	}
	if all.Next != "" {
		t.Fatalf("a complete scan has the cursor %q, want none", all.Next)
	}
	first := f.scan("t", records.MessageQuery{Limit: 5})
	if len(first.Messages) != 5 {
		t.Fatalf("a limited scan: got %d records, want 5", len(first.Messages))
	}
	if first.Next == "" {
		t.Fatal("a limited scan has no cursor")
	}
	if got := first.Progress.Stopped; got != "limit" {
		t.Fatalf("a limited scan was stopped by %q, want limit", got)
	}
	if next := f.scan("t", records.MessageQuery{Limit: 5, Cursor: first.Next}); next.Messages[0].Timestamp >= first.Messages[4].Timestamp {
		t.Error("the scan cursor does not resume the scan")
	}
}

// TestTransactions verifies that read_committed hides aborted records and that markers are shown on request.
func TestTransactions(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("t", 1)
	c := f.client(kgo.TransactionalID("tx"), kgo.DefaultProduceTopic("t"))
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
	shown := func(query records.MessageQuery) string {
		query.Position = records.PositionOldest
		var all []string
		for _, m := range f.scan("t", query).Messages {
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
	for want, query := range map[string]records.MessageQuery{
		"0 1": {}, "0": {Isolation: records.ReadCommitted}, "0 commit 1 abort": {Control: true},
	} {
		if got := shown(query); got != want {
			t.Errorf("%+v shows %q, not %q", query, got, want)
		}
	}
}

func TestTimeRangeWithUnorderedTimestamps(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("t", 1)
	client := f.client()
	for _, ms := range []int64{20, 90, 30, 10, 50, 40} {
		if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "t", Timestamp: time.UnixMilli(ms)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		position records.Position
		since    *jsontype.Int64
		want     int
	}{{records.PositionOldest, nil, 4}, {records.PositionNewest, nil, 4}, {records.PositionTime, number(30), 2}} {
		page := f.scan("t", records.MessageQuery{Position: c.position, Timestamp: c.since, Until: number(50)})
		if len(page.Messages) != c.want || page.Progress.Warning != "" {
			t.Errorf("%s: got %d records, want %d: %+v", c.position, len(page.Messages), c.want, page.Progress)
		}
	}
}

func TestTimeRangeNamesUnreadOffsets(t *testing.T) {
	f := newFixture(t)
	f.topic("t", 1)
	f.fill("t", 1, 800, func(int) string { return strings.Repeat("x", 10_000) })
	page := f.scan("t", records.MessageQuery{Position: records.PositionOldest, Until: number(1_700_000_003_000)})
	if len(page.Messages) != 3 {
		t.Errorf("got %d records, want 3", len(page.Messages))
	}
	if page.Next != "" {
		t.Errorf("got cursor %q, want none", page.Next)
	}
	if got := page.Progress.Warning; !strings.Contains(got, "799") {
		t.Errorf("got warning %q, want it to name offset 799", got)
	}
}

// TestLargeBatchIsDecodedIncrementally verifies that a batch larger than the per-partition memory limit is read in several
// fetches, without gaps.
func TestLargeBatchIsDecodedIncrementally(t *testing.T) {
	f := newFixture(t)
	f.topic("bomb", 1)
	c := f.client(kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.ProducerBatchMaxBytes(64<<20), kgo.ManualFlushing())
	produced := kgo.AbortingFirstErrPromise(c)
	value := make([]byte, 200<<10)
	for range 100 {
		c.Produce(t.Context(), &kgo.Record{Topic: "bomb", Value: value}, produced.Promise())
	}
	f.check(c.Flush(t.Context()))
	f.check(produced.Err())
	for position, first := range map[records.Position]int{records.PositionOldest: 0, records.PositionNewest: 99} {
		page := f.scan("bomb", records.MessageQuery{Position: position})
		if len(page.Messages) != 100 {
			t.Fatalf("%s: %d messages", position, len(page.Messages))
		}
		for i, m := range page.Messages {
			if want := max(first-i, i-first); int(m.Offset) != want {
				t.Fatalf("%s: record %d has offset %d, want %d", position, i, m.Offset, want)
			}
			if m.Compression != "zstd" {
				t.Fatalf("%s: record %d has compression %q, want zstd", position, i, m.Compression)
			}
			if m.Value.Size != 200<<10 {
				t.Fatalf("%s: record %d has %d bytes, want 200 KiB", position, i, m.Value.Size)
			}
		}
	}
}
