//go:build integration

package compat

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// earlier returns a past timestamp that is recent enough to be unaffected by retention.
func earlier() int64 { return time.Now().Add(-time.Hour).UnixMilli() }

// edgeCaseRecords returns edge-case records that a client or broker might mishandle. All are for partition 0 and have
// explicit timestamps, so that they can be compared exactly.
func edgeCaseRecords() []harness.Record {
	records := []harness.Record{
		{Key: nil, Value: []byte("no key")},
		{Key: []byte{}, Value: []byte("empty key")},
		{Key: []byte("no value"), Value: nil},
		{Key: []byte("empty value"), Value: []byte{}},
		{Key: nil, Value: nil},
		{Key: []byte("мой ключ"), Value: []byte("鶴は千年 🦩")},
		{Key: []byte{0, 1, 255}, Value: []byte{0, 10, 13, 9, 128, 255}},
		{Key: []byte("long"), Value: bytes.Repeat([]byte("0123456789"), 5000)},
		{Key: []byte("header"), Value: []byte("x"), Headers: []harness.Header{
			{Key: "trace", Value: []byte("abc")}, {Key: "empty", Value: []byte{}},
		}},
		{Key: []byte("same name"), Value: []byte("x"), Headers: []harness.Header{
			{Key: "h", Value: []byte("1")}, {Key: "h", Value: []byte{2, 0}},
		}},
	}
	for i := range records {
		records[i].Timestamp = earlier() + int64(i)
	}
	return records
}

// TestRecordsRoundTrip verifies that null and empty values, arbitrary bytes, headers and timestamps round-trip between
// all combinations of clients.
func TestRecordsRoundTrip(t *testing.T) {
	t.Parallel()
	b := harness.Start(t)
	want := edgeCaseRecords()
	var topics []string
	for _, writer := range harness.Clients() {
		topic := "odd-" + writer.Name()
		harness.CreateTopic(t, b.Address, topic, 1)
		harness.Send(t, writer, b.Address, harness.To(topic), want)
		topics = append(topics, topic)
	}
	for _, reader := range harness.Clients() {
		t.Run(reader.Name(), func(t *testing.T) {
			next := map[string]int{} // by topic
			for _, r := range reader.Consume(t, b.Address, "", topics, len(topics)*len(want)) {
				i := next[r.Topic]
				next[r.Topic]++
				if i == len(want) {
					t.Fatalf("%s: more records than were sent", r.Topic)
				}
				if r.String() != want[i].String() {
					t.Errorf("%s: record %d is %.200s, want %.200s", r.Topic, i, r, want[i])
				}
				if r.Offset != int64(i) {
					t.Errorf("%s: record %d has offset %d", r.Topic, i, r.Offset)
				}
			}
		})
	}
}

// TestNullHeader verifies that a header without a value is returned as null, not empty.
func TestNullHeader(t *testing.T) {
	t.Parallel()
	b := harness.Start(t)
	for _, writer := range harness.Sample(harness.Franz{}, harness.Java(), harness.Librdkafka(), harness.OldJava()) {
		topic := "null-header-" + writer.Name()
		harness.CreateTopic(t, b.Address, topic, 1)
		sent := harness.Record{
			Timestamp: earlier(), Value: []byte("x"), Headers: []harness.Header{{Key: "null", Value: nil}, {Key: "empty", Value: []byte{}}},
		}
		harness.Send(t, writer, b.Address, harness.To(topic), []harness.Record{sent})
		for _, reader := range []harness.Client{harness.Franz{}, harness.Java(), harness.Librdkafka()} {
			got := reader.Consume(t, b.Address, "", []string{topic}, 1)
			if got[0].String() != sent.String() {
				t.Errorf("%s to %s: got %s, want %s", writer.Name(), reader.Name(), got[0], sent)
			}
		}
	}
}

// TestLogAppendTime verifies that with LogAppendTime, the broker's timestamp replaces the producer's.
func TestLogAppendTime(t *testing.T) {
	t.Parallel()
	b := harness.Start(t)
	for _, c := range harness.Clients() {
		topic := "append-time-" + c.Name()
		harness.CreateTopic(t, b.Address, topic, 1, "message.timestamp.type=LogAppendTime")
		sent := harness.Record{Timestamp: earlier(), Value: []byte("x")}
		harness.Send(t, c, b.Address, harness.To(topic), []harness.Record{sent, sent})
		for _, r := range c.Consume(t, b.Address, "", []string{topic}, 2) {
			if r.Timestamp < sent.Timestamp+1_000_000 {
				t.Errorf("%s read timestamp %d", c.Name(), r.Timestamp)
			}
		}
	}
}

// bigProps allow each client to send and receive large records.
var bigProps = map[string][2][]string{
	"java":       {{"max.request.size=8388608"}, {"max.partition.fetch.bytes=1048576"}},
	"java-3.1":   {{"max.request.size=8388608"}, {"max.partition.fetch.bytes=1048576"}},
	"librdkafka": {{"message.max.bytes=8388608"}, {"fetch.message.max.bytes=1048576", "receive.message.max.bytes=100000000"}},
}

// TestBigRecords verifies that a record may be larger than a consumer's fetch size (KIP-74).
func TestBigRecords(t *testing.T) {
	t.Parallel()
	b := harness.Start(t)
	value := []byte(strings.Repeat("All mimsy were the borogoves. ", 100_000)) // 3 MB
	for _, c := range harness.Clients() {
		t.Run(c.Name(), func(t *testing.T) {
			topic := "big-" + c.Name()
			harness.CreateTopic(t, b.Address, topic, 1, "max.message.bytes=5000000")
			props := bigProps[c.Name()]
			records := []harness.Record{harness.Text("small", "x"), harness.Text("big", string(value)), harness.Text("small", "y")}
			for i := range records {
				harness.Send(t, c, b.Address, harness.To(topic), records[i:i+1], props[0]...)
			}
			got := c.Consume(t, b.Address, "", []string{topic}, 3, props[1]...)
			if !slices.Equal(harness.Values(got), []string{"x", string(value), "y"}) {
				t.Errorf("got sizes %d %d %d", len(got[0].Value), len(got[1].Value), len(got[2].Value))
			}
		})
	}
}

// TestOversizedRecordsAreRejected verifies that a batch larger than max.message.bytes is rejected and that the client reports the
// reason.
func TestOversizedRecordsAreRejected(t *testing.T) {
	t.Parallel()
	b := harness.Start(t)
	names := map[string]string{
		"franz-go":   "MESSAGE_TOO_LARGE",
		"java":       "RecordTooLargeException",
		"java-3.1":   "RecordTooLargeException",
		"librdkafka": "MSG_SIZE_TOO_LARGE",
		"kafkajs":    "MESSAGE_TOO_LARGE",
	}
	for _, c := range harness.Clients() {
		topic := "too-big-" + c.Name()
		harness.CreateTopic(t, b.Address, topic, 1, "max.message.bytes=10000")
		acks := c.Produce(t, b.Address, harness.To(topic), []harness.Record{harness.Text("k", strings.Repeat("x", 20_000))})
		if len(acks) != 1 || !strings.Contains(acks[0].Err, names[c.Name()]) {
			t.Errorf("%s: answered %s, want %s", c.Name(), fmt.Sprint(acks), names[c.Name()])
		}
		harness.Send(t, c, b.Address, harness.To(topic), harness.Lines("small"))
	}
}
