//go:build integration

package console

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestFields tests forms in New York's time zone. The topic "hours" has two partitions with one record for each hour of a day.
func TestFields(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Apache Kafka has no wait limits, roles or deletion protection")
	}
	t.Parallel()
	w := newWorld(t, withAuthorizer, "super.users=User:ANONYMOUS", "console.allow.anonymous=true")
	harness.CreateTopic(t, w.broker.Address, "hours", 2)
	harness.CreateTopic(t, w.broker.Address, "notes", 1)

	day := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -2)
	var records []*kgo.Record
	for i := range 48 {
		records = append(records, &kgo.Record{Topic: "hours", Partition: int32(i % 2), Timestamp: day.Add(time.Duration(i/2) * time.Hour)})
	}
	client := harness.NewFranz(t, w.broker.Address, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err := client.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}

	runBrowser(t, "fields.test.mjs", w.env("DAY="+day.Format(time.DateOnly))...)
}
