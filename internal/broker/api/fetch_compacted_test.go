package api

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// compacted creates a topic with a batch for each character of layout: r has a record, e is empty and c is an empty control batch. The
// topic is not compacted any more.
func (b *dataBroker) compacted(topic, layout string, configs ...string) {
	b.topic(topic, 1, configs...)
	var log []byte
	for i, kind := range layout {
		raw := records(fmt.Sprint(i))
		if kind == 'c' {
			raw = batch.BuildMarker(7, 0, batch.EndTxnMarker{}, recordMs)
		}
		batch.SetBaseOffset(raw, int64(i))
		if kind != 'r' {
			h, _ := batch.ParseHeader(raw)
			raw = batch.AppendEmpty(nil, h)
		}
		log = append(log, raw...)
	}
	p := b.partition(topic, 0)
	if _, err := p.Log().AppendAsFollower(log); err != nil {
		b.t.Fatal(err)
	}
	if err := p.Commit(); err != nil {
		b.t.Fatal(err)
	}
}

// layoutOf describes fetched batches like the argument of compacted, and returns the offset after them.
func layoutOf(t *testing.T, b []byte) (layout string, next int64) {
	t.Helper()
	err := batch.ForEach(b, func(h batch.Header, _ []byte) error {
		layout += string("er"[h.Count])
		next = h.NextOffset()
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return layout, next
}

func TestConsumersGetNoAdjacentEmptyBatches(t *testing.T) {
	long := strings.Repeat("e", 1500)
	for _, layout := range []string{"reer", "eer", "ree", "e", "cc", "rerecrccerr", "reeeeeeeeereeeeeeee", "r" + long + "r" + long} {
		for _, segmentBytes := range []string{"200", "1000000"} {
			if len(layout) > 100 && segmentBytes == "200" {
				continue
			}
			synctest.Test(t, func(t *testing.T) {
				b := newDataBroker(t)
				b.compacted("t", layout, "internal.segment.bytes", segmentBytes)
				for _, maxBytes := range []int32{1, 150, 1 << 20} {
					for _, isolation := range []int8{readUncommitted, readCommitted} {
						b.client().readCompacted(t, layout, maxBytes, isolation)
					}
				}
			})
		}
	}
}

// readCompacted checks that a consumer gets every record and reaches the end, and that only its last response may lack records.
func (c *client) readCompacted(t *testing.T, layout string, maxBytes int32, isolation int8) {
	var want, got []string
	for i, kind := range layout {
		if kind == 'r' {
			want = append(want, fmt.Sprint(i))
		}
	}
	for offset, end := int64(0), int64(len(layout)); offset < end; {
		req := fetchFrom("t", 0, offset)
		req.MaxBytes, req.IsolationLevel = maxBytes, isolation
		fetched := c.fetchOne(12, req).Records
		batches, next := layoutOf(t, fetched)
		what := fmt.Sprintf("%.20s: a fetch of %d bytes at %d returns %.20q", layout, maxBytes, offset, batches)
		switch {
		case next <= offset:
			t.Fatalf("%s and ends at %d, want progress", what, next)
		case strings.Contains(batches, "ee"):
			t.Fatalf("%s, want no two empty batches in a row", what)
		case batches == "e" && next < end:
			t.Fatalf("%s and ends at %d, want records unless it reaches %d", what, next, end)
		case len(batches) > 1 && len(fetched) > int(maxBytes):
			t.Fatalf("%s in %d bytes, but only a single batch may exceed the limit", what, len(fetched))
		}
		got, offset = append(got, values(t, fetched, offset)...), next
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%.20s: fetches of %d bytes return %v, want %v", layout, maxBytes, got, want)
	}
}

func TestEmptyBatchesDoNotShortenAResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.compacted("t", "eereereeeree")
		if got, next := layoutOf(t, b.client().fetchOne(12, fetchFrom("t", 0, 0)).Records); got != "rrre" || next != 12 {
			t.Errorf("got %q up to %d", got, next)
		}
	})
}

// kafka-go, which uses version 10 without a session, goes back to offset 1 if a response has only an empty batch.
func TestKafkaGoWaitsBeforeEmptyBatchesAtTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.compacted("t", "rrree")
		c := b.client()
		want := func(req *wire.FetchRequest, want string) {
			t.Helper()
			d := c.fetchOne(10, req)
			if got, _ := layoutOf(t, d.Records); got != want || d.ErrorCode != wire.None {
				t.Errorf("got %q and %s, want %q", got, d.ErrorCode.Name(), want)
			}
		}
		kafkaGo, java := fetchFrom("t", 0, 3), fetchFrom("t", 0, 3)
		kafkaGo.MaxWaitMs, java.SessionEpoch = 500, 0
		want(kafkaGo, "")
		want(java, "e")
		c.produce(9, produceTo("t", 0, 1, records("next")))
		want(kafkaGo, "r")
	})
}

// A mirror checks that the first batch of an open transaction still exists, even if compaction has emptied it.
func TestMirrorsGetAllEmptyBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.compacted("t", "eereer")
		req := fetchFrom("t", 0, 0)
		req.IncludeEmptyBatches = true
		if got, _ := layoutOf(t, b.client().fetchOne(12, req).Records); got != "eereer" {
			t.Errorf("got %q", got)
		}
	})
}
