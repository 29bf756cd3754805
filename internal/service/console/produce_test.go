package console

import (
	"bytes"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestRecordsThatFitNoCommandAreNotFormatted(t *testing.T) {
	allocations := func(count int) float64 {
		in := view.Produce{Messages: make([]view.NewMessage, count)}
		batch := slices.Repeat([]*kgo.Record{{Value: bytes.Repeat([]byte("v"), maxCommandText/4)}}, count)
		return testing.AllocsPerRun(10, func() {
			if command := produceCommand(nil, "t", in, batch); command != "" {
				t.Errorf("got a command of %d bytes, want none", len(command))
			}
		})
	}
	if few, many := allocations(10), allocations(1000); many > 2*few {
		t.Errorf("got %.0f allocations for 1,000 records, and %.0f for 10", many, few)
	}
}

// TestReusedRecordPartsAreIdentical verifies that the parts copied from a source record are byte-identical, regardless of content
// and length.
func TestReusedRecordPartsAreIdentical(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	long := bytes.Repeat([]byte{0xff, 0, 'a', 0xc3}, 600_000)
	old := &kgo.Record{Topic: "t", Key: []byte{}, Value: long, Headers: []kgo.RecordHeader{
		{Key: "null"}, {Key: "empty", Value: []byte{}}, {Key: "\xffname", Value: []byte{0xfe, 0}}, {Key: "text", Value: []byte("a\r\nb")}}}
	if err := w.client(kgo.ProducerBatchMaxBytes(8<<20)).ProduceSync(t.Context(), old).FirstErr(); err != nil {
		t.Fatal(err)
	}
	from, edited := &records.RecordRef{Partition: 0, Offset: 0}, "edited"
	var headers []view.NewHeader
	for i := range old.Headers {
		n := int32(i)
		headers = append(headers, view.NewHeader{Keep: &n})
	}
	in := view.Produce{
		Compression: "snappy", Messages: []view.NewMessage{
			{From: from, Keep: []codec.PayloadPart{codec.PartKey, codec.PartValue}, Headers: headers},
		},
	}
	if got := get[records.Produced](w, "POST", "topics/t/messages", in); got.Written != 1 || got.Command != "" {
		t.Errorf("written %+v", got)
	}
	in.Messages[0].Keep, in.Messages[0].Value, in.Messages[0].Headers = []codec.PayloadPart{codec.PartKey}, &edited,
		append(headers[2:3:3], view.NewHeader{Name: "new"})
	get[records.Produced](w, "POST", "topics/t/messages", in)

	reader := w.client(kgo.ConsumeTopics("t"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	var all []*kgo.Record
	for len(all) < 3 {
		fetches := reader.PollFetches(t.Context())
		if err := fetches.Err(); err != nil {
			t.Fatal(err)
		}
		all = append(all, fetches.Records()...)
	}
	same := func(name string, got, want []byte) {
		t.Helper()
		if !bytes.Equal(got, want) || (got == nil) != (want == nil) {
			t.Errorf("%s: %d bytes, null %t; not %d, null %t", name, len(got), got == nil, len(want), want == nil)
		}
	}
	same("key", all[1].Key, old.Key)
	same("value", all[1].Value, old.Value)
	if len(all[1].Headers) != 4 {
		t.Fatalf("headers %v", all[1].Headers)
	}
	for i, h := range all[1].Headers {
		same("header "+h.Key, h.Value, old.Headers[i].Value)
		same("name of header", []byte(h.Key), []byte(old.Headers[i].Key))
	}
	same("the edited value", all[2].Value, []byte(edited))
	same("the kept key", all[2].Key, old.Key)
	if h := all[2].Headers; len(h) != 2 {
		t.Errorf("got the headers %v, want 2", h)
	} else if h[0].Key != "\xffname" {
		t.Errorf("the kept header's name is %q, want %q", h[0].Key, "\xffname")
	} else if h[1].Key != "new" {
		t.Errorf("the new header's name is %q, want new", h[1].Key)
	} else if h[1].Value != nil {
		t.Errorf("the new header's value is %q, want null", h[1].Value)
	}

	five := int32(5)
	for field, m := range map[string]view.NewMessage{
		"messages.0.from":      {Keep: []codec.PayloadPart{codec.PartKey}},
		"messages.0.keep":      {From: from, Keep: []codec.PayloadPart{"offset"}},
		"messages.0.headers.0": {From: from, Headers: []view.NewHeader{{Keep: &five}}},
	} {
		if p := w.rejected("POST", "topics/t/messages", view.Produce{Messages: []view.NewMessage{m}}, 400, "INVALID_REQUEST"); p.Field != field {
			t.Errorf("field %q, not %q", p.Field, field)
		}
	}
	w.rejected("POST", "topics/t/messages", view.Produce{Messages: []view.NewMessage{{From: &records.RecordRef{Offset: 99}}}}, 404,
		"NOT_FOUND")
}

func TestDryRunsDoNotDisturbTheRoundRobin(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	w.topic("t", 2)
	in := view.Produce{Messages: []view.NewMessage{{Value: new("v")}}}

	first := get[records.Produced](w, "POST", "topics/t/messages", in).Records[0].Partition
	get[records.Produced](w, "POST", "topics/t/messages?dryRun=true", in)
	second := get[records.Produced](w, "POST", "topics/t/messages", in).Records[0].Partition
	if first == second {
		t.Errorf("both records are in partition %d", first)
	}
}

func TestFirstSendAfterAnotherClientChangedTheTopic(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	admin := kadm.NewClient(w.client())
	send := func(partitions int) {
		t.Helper()
		got := get[records.Produced](w, "POST", "topics/t/messages", view.Produce{Copies: 6, Messages: []view.NewMessage{{Value: new("v")}}})
		if got.Written != 6 {
			t.Errorf("%d records were written, want 6: %s", got.Written, got.Problem)
		}
		if len(got.Partitions) != partitions {
			t.Errorf("the records went to %d partitions, want %d", len(got.Partitions), partitions)
		}
	}
	w.topic("t", 3)
	send(3)

	if _, err := admin.DeleteTopic(t.Context(), "t"); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.CreateTopic(t.Context(), 1, 3, nil, "t"); err != nil {
		t.Fatal(err)
	}
	send(1)

	if _, err := admin.UpdatePartitions(t.Context(), 2, "t"); err != nil {
		t.Fatal(err)
	}
	send(2)
}
