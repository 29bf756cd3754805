//go:build integration

package compat

import (
	"fmt"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestExactlyOnce has every client copy a topic in transactions, some of which are aborted, and verifies that every
// client reads each copy exactly once. librdkafka, kafkajs and sarama use the old transaction protocol; the others use
// that of KIP-890.
func TestExactlyOnce(t *testing.T) {
	t.Parallel()
	b := harness.Start(t)
	harness.CreateTopic(t, b.Address, "orders", 2)
	var records []harness.Record
	var want []string
	for i := range 20 {
		value := fmt.Sprint("order ", i)
		records = append(records, harness.Record{Partition: int32(i % 2), Timestamp: -1, Value: []byte(value)})
		want = append(want, value)
	}
	slices.Sort(want)
	harness.Send(t, harness.Franz{}, b.Address, harness.To("orders"), records)
	for _, c := range append(harness.Clients(), harness.Sarama()) {
		t.Run(c.Name(), func(t *testing.T) {
			copied := "copied-by-" + c.Name()
			harness.CreateTopic(t, b.Address, copied, 2)
			c.Transform(t, b.Address, harness.Transformation{
				Count: len(records), Group: "copier-" + c.Name(), From: "orders", To: copied, TransactionalID: c.Name(),
			})
			for _, reader := range harness.Sample(harness.Java(), harness.Librdkafka(), harness.OldJava()) {
				got := harness.Values(reader.Consume(t, b.Address, "", []string{copied}, len(records), "isolation.level=read_committed"))
				if slices.Sort(got); !slices.Equal(got, want) {
					t.Errorf("%s reads %v", reader.Name(), got)
				}
			}
			offsets, err := harness.Admin(t, b.Address).FetchOffsets(t.Context(), "copier-"+c.Name())
			if err != nil {
				t.Fatal(err)
			}
			for partition := range int32(2) {
				if o, ok := offsets.Lookup("orders", partition); !ok || o.At != int64(len(records)/2) {
					t.Errorf("partition %d: the group is at %d", partition, o.At)
				}
			}
		})
	}
}
