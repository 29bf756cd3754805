package deadletter

import (
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestOrigin(t *testing.T) {
	header := func(pairs ...string) (h []kgo.RecordHeader) {
		for i := 0; i < len(pairs); i += 2 {
			h = append(h, kgo.RecordHeader{Key: pairs[i], Value: []byte(pairs[i+1])})
		}
		return h
	}
	for by, headers := range map[string][]kgo.RecordHeader{
		"connect": header("trace", "t", "__connect.errors.topic", "orders", "__connect.errors.partition", "3", "__connect.errors.offset", "42",
			"__connect.errors.connector.name", "sink", "__connect.errors.exception.class.name", "E", "__connect.errors.exception.message", "no"),
		"spring": header("kafka_dlt-exception-fqcn", "E", "trace", "t", "kafka_dlt-original-topic", "orders",
			"kafka_dlt-original-partition", "\x00\x00\x00\x03",
			"kafka_dlt-original-offset", "\x00\x00\x00\x00\x00\x00\x00\x2a", "kafka_dlt-original-consumer-group", "sink",
			"kafka_dlt-exception-message", "no", "retry_topic-attempts", "\x00\x00\x00\x04"),
		"share": header("__dlq.errors.topic", "orders", "__dlq.errors.partition", "3", "__dlq.errors.offset", "42", "__dlq.errors.group", "sink",
			"__dlq.errors.delivery.count", "5", "__dlq.errors.message", "no", "trace", "t"),
		"streams": header("__streams.errors.exception", "E", "__streams.errors.message", "no", "__streams.errors.topic", "orders",
			"__streams.errors.partition", "3", "__streams.errors.offset", "42", "trace", "t"),
	} {
		o := Of(headers)
		if o == nil {
			t.Fatalf("%s: the headers have no origin", by)
		}
		want := Origin{By: by, Topic: "orders", Partition: 3, Offset: 42, Reader: "sink", Error: "E", Message: "no"}
		switch by {
		case "share":
			want.Error = ""
		case "streams":
			want.Reader = ""
		}
		if diff := cmp.Diff(want, *o, cmpopts.IgnoreFields(Origin{}, "Trace", "Attempts")); diff != "" {
			t.Errorf("%s: origin (-want +got):\n%s", by, diff)
		}
		if kept := Without(headers); len(kept) != 1 || kept[0].Key != "trace" {
			t.Errorf("%s keeps %v", by, kept)
		}
	}
	// A record can fail again while another framework processes its dead letter topic.
	for _, older := range []string{"__connect.errors.topic", "kafka_dlt-original-topic", "__streams.errors.topic"} {
		headers := header(older, "first", "__dlq.errors.topic", "second")
		if o := Of(headers); o.Topic != "second" {
			t.Errorf("after %s: got topic %q, want second", older, o.Topic)
		}
		if kept := Without(headers); len(kept) != 1 || kept[0].Key != older {
			t.Errorf("after %s: kept %v, want only that header", older, kept)
		}
		if o := Of(header("__dlq.errors.topic", "first", older, "second")); o.Topic != "second" {
			t.Errorf("before %s: %+v", older, o)
		}
	}
	if o := Of(header("topic", "orders")); o != nil {
		t.Errorf("regular record: got %+v", o)
	}
}

func TestOffsetsAreASet(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		o, want := &Offsets{}, map[int64]bool{}
		for range random.IntN(60) {
			at := random.Int64N(80)
			o.AddRange(at, at+1)
			want[at] = true
		}
		text, whole := o.Metadata()
		back := ParseOffsets(o.Next, text)
		for at := range int64(82) {
			if o.Has(at) != want[at] || back.Has(at) != want[at] {
				t.Fatalf("%d: %v, read back %v, not %v (%d %q)", at, o.Has(at), back.Has(at), want[at], o.Next, text)
			}
		}
		if !whole || o.Count(0) != int64(len(want)) {
			t.Fatalf("%d offsets, not %d", o.Count(0), len(want))
		}
	}
}

func TestTooManyOffsetsForTheMetadata(t *testing.T) {
	o := &Offsets{}
	for i := range int64(10_000) {
		o.AddRange(2*i+1, 2*i+2)
	}
	text, whole := o.Metadata()
	if whole || len(text) > MaxMetadata {
		t.Fatalf("%d bytes, whole %v", len(text), whole)
	}
	back := ParseOffsets(o.Next, text)
	for offset, want := range map[int64]bool{1: true, 2: false, 19_999: false} {
		if got := back.Has(offset); got != want {
			t.Errorf("after truncation, Has(%d) = %t, want %t", offset, got, want)
		}
	}
	for _, foreign := range []string{"", "x", "sent back: !", "sent back: 1+", "sent back: -5", "sent back: zzzzzzzzzzzz zzzzzzzzzzzz"} {
		ParseOffsets(7, foreign)
	}
}
