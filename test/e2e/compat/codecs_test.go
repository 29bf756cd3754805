//go:build integration

package compat

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestCodecsBetweenClients verifies that every client can produce with every codec and consume the records of all other
// clients.
func TestCodecsBetweenClients(t *testing.T) {
	t.Parallel()
	b := harness.Start(t)
	const perTopic = 20
	want := map[string]int{} // keyed by topic and value
	var topics []string
	for _, writer := range harness.Clients() {
		var targets []harness.Target
		for _, codec := range harness.Codecs() {
			topic := "codec-" + writer.Name() + "-" + codec
			harness.CreateTopic(t, b.Address, topic, 2)
			targets = append(targets, harness.Target{Topic: topic, Codec: codec})
			topics = append(topics, topic)
		}
		var records []harness.Record
		for i := range perTopic {
			text := fmt.Sprintf("%s writes record %d, %s", writer.Name(), i, strings.Repeat("over and over ", 40))
			records = append(records, harness.Text(fmt.Sprint(i), text))
			for _, to := range targets {
				want[to.Topic+" "+text]++
			}
		}
		harness.Send(t, writer, b.Address, targets, records)
	}
	for _, reader := range harness.Clients() {
		t.Run(reader.Name()+" reads", func(t *testing.T) {
			got := map[string]int{}
			for _, r := range reader.Consume(t, b.Address, "", topics, len(topics)*perTopic) {
				got[r.Topic+" "+string(r.Value)]++
			}
			if !maps.Equal(got, want) {
				t.Errorf("%d different records, want %d", len(got), len(want))
			}
		})
	}
	t.Run("kcat reads", func(t *testing.T) {
		for _, topic := range topics {
			r := harness.Kcat(t, "", "-b", b.Address, "-C", "-e", "-q", "-X", "fetch.wait.max.ms=10", "-o", "beginning", "-t", topic, "-f", "%s\\n")
			lines := strings.Split(strings.TrimSuffix(r.Stdout, "\n"), "\n")
			if len(lines) != perTopic || r.Code != 0 {
				t.Errorf("%s: %d lines, code %d: %s", topic, len(lines), r.Code, r.Stderr)
			}
			for _, l := range lines {
				if want[topic+" "+l] != 1 {
					t.Errorf("%s: kcat read %.60q", topic, l)
				}
			}
		}
	})
}

// TestKcatCodecs verifies that franz-go can consume what kcat produces with every codec.
func TestKcatCodecs(t *testing.T) {
	t.Parallel()
	b := harness.Start(t)
	for _, codec := range harness.Codecs() {
		t.Run(codec, func(t *testing.T) {
			topic := "kcat-" + codec
			harness.CreateTopic(t, b.Address, topic, 1)
			var want []string
			for i := range 200 {
				want = append(want, fmt.Sprintf("%d the same words again and again", i))
			}
			r := harness.Kcat(t, strings.Join(want, "\n")+"\n", "-b", b.Address, "-P", "-t", topic, "-z", codec)
			if r.Code != 0 {
				t.Fatalf("kcat: %s", r.Stderr)
			}
			got := harness.Values(harness.Franz{}.Consume(t, b.Address, "", []string{topic}, len(want)))
			if !slices.Equal(got, want) {
				t.Errorf("read %d lines, not those that were written", len(got))
			}
		})
	}
}

// TestGoClientCodecs verifies that the compressed records of Sarama and kafka-go can be read, and found by their time.
func TestGoClientCodecs(t *testing.T) {
	t.Parallel()
	b := harness.Start(t)
	admin := harness.Admin(t, b.Address)
	want := []string{"a", strings.Repeat("b", 1000)}
	for _, client := range []harness.Client{harness.OldSarama(), harness.Sarama(), harness.KafkaGo()} {
		for _, codec := range harness.Codecs() {
			topic := client.Name() + "-" + codec
			harness.CreateTopic(t, b.Address, topic, 1)
			harness.Send(t, client, b.Address, []harness.Target{{Topic: topic, Codec: codec}}, harness.Lines(want...))
			got := harness.Franz{}.Consume(t, b.Address, "", []string{topic}, len(want))
			if !slices.Equal(harness.Values(got), want) {
				t.Fatalf("%s: read %.10q", topic, harness.Values(got))
			}
			offsets, err := admin.ListOffsetsAfterMilli(t.Context(), time.Now().Add(-time.Hour).UnixMilli(), topic)
			switch found, _ := offsets.Lookup(topic, 0); {
			case err != nil:
				t.Errorf("%s: a search for an hour ago failed: %v", topic, err)
			case found.Offset != 0:
				t.Errorf("%s: a search for an hour ago found offset %d, want 0", topic, found.Offset)
			case found.Timestamp != got[0].Timestamp:
				t.Errorf("%s: a search for an hour ago found timestamp %d, want %d", topic, found.Timestamp, got[0].Timestamp)
			}
		}
	}
}
