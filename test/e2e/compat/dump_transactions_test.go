//go:build integration

package compat

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestKafkaDumpsOurTransactions verifies that Kafka's kafka-dump-log can decode the records that the transaction
// coordinator writes: each state of a transactional ID, with the partitions of an open transaction.
func TestKafkaDumpsOurTransactions(t *testing.T) {
	harness.NotInProfile(t, "it reads local segments, which the profile evicts")
	harness.FullOnly(t)
	t.Parallel()
	b := harness.Start(t, diskOverrides...)
	harness.CreateTopic(t, b.Address, "orders", 1)
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Address), kgo.TransactionalID("till"))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for _, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
		if err := client.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("x")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		if err := client.EndTransaction(t.Context(), end); err != nil {
			t.Fatal(err)
		}
	}

	// As in Kafka, EndTxn responds once the decision is stored. The markers and the last state are written afterwards.
	admin := harness.Admin(t, b.Address)
	waittest.Until(t, "the abort is complete", func() bool {
		described, err := admin.DescribeTransactions(t.Context(), "till")
		return err == nil && described["till"].State == "CompleteAbort"
	})
	b.Stop(t)

	text := dumpLog(t, partitionFiles(t, b, "__transaction_state-*", ".log"), "--transaction-log-decoder")
	var states []string
	for _, m := range regexp.MustCompile(`(?m)^\| offset: .* key: (\{.*\}) payload: (\{.*\})$`).FindAllStringSubmatch(text, -1) {
		var key struct {
			Data struct{ TransactionalID string }
		}
		var value struct {
			Version string
			Data    struct {
				TransactionStatus     string
				TransactionTimeoutMs  int
				TransactionPartitions []struct {
					Topic        string
					PartitionIds []int32
				}
			}
		}
		if err := json.Unmarshal([]byte(m[1]), &key); err != nil || key.Data.TransactionalID != "till" {
			t.Fatalf("key %s: %v", m[1], err)
		}
		if err := json.Unmarshal([]byte(m[2]), &value); err != nil {
			t.Fatalf("value %s: %v", m[2], err)
		}
		v := value.Data
		if open := v.TransactionStatus == "Ongoing" || strings.HasPrefix(v.TransactionStatus,
			"Prepare"); open != (len(v.TransactionPartitions) == 1 && v.TransactionPartitions[0].Topic == "orders") {
			t.Errorf("status %s has the partitions %v", v.TransactionStatus, v.TransactionPartitions)
		}
		states = append(states, v.TransactionStatus)
	}
	if want := strings.Fields("Empty Ongoing PrepareCommit CompleteCommit Ongoing PrepareAbort CompleteAbort"); !slices.Equal(states, want) {
		t.Errorf("the states are %v, want %v in\n%s", states, want, text)
	}
}
