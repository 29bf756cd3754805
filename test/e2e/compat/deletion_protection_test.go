//go:build integration

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestKafkasToolsCannotDeleteAProtectedTopic(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka has no deletion protection")
	}
	t.Parallel()
	b := harness.Start(t)
	run := func(tools harness.Tools, line string, code int, want string) error {
		words := strings.Fields(line)
		r := tools.Run(t, "", words[0], append(words[1:], "--bootstrap-server", b.Address)...)
		t.Logf("%s (%s): exit code %d\n%s%s", line, tools.Name, r.Code, r.Stdout, r.Stderr)
		if r.Code != code || !strings.Contains(r.Stdout+r.Stderr, want) {
			return fmt.Errorf("%s (%s): want exit code %d and %q", line, tools.Name, code, want)
		}
		return nil
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	offsets := filepath.Join(t.TempDir(), "offsets.json")
	check(os.WriteFile(offsets, []byte(`{"version":1,"partitions":[{"topic":"orders","partition":0,"offset":1}]}`), 0o600))
	deleteTopic, deleteRecords := "kafka-topics --delete --topic orders", "kafka-delete-records --offset-json-file "+offsets
	java, own := harness.JavaTools(), harness.BrolgaTools()

	check(run(own, "kafka-topics --create --topic orders --partitions 1 --config deletion.protection.enable=true", 0, "Created"))
	producer, err := kgo.NewClient(kgo.SeedBrokers(b.Address))
	check(err)
	defer producer.Close()
	check(producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())

	check(run(java, deleteTopic, 1, "PolicyViolationException: The topic is protected by deletion.protection.enable=true."))
	check(run(java, deleteRecords, 0, "partition: orders-0\terror: org.apache.kafka.common.errors.PolicyViolationException"))
	check(run(own, deleteTopic, 1, "deletion.protection.enable=true"))
	check(run(own, deleteRecords, 0, "deletion.protection.enable=true"))
	check(run(own, "kafka-get-offsets --topic orders --time earliest", 0, "orders:0:0"))

	check(run(own, "kafka-configs --alter --topic orders --delete-config deletion.protection.enable", 0, "Completed"))
	waittest.Eventually(t, func() error { return run(own, deleteRecords, 0, "low_watermark: 1") }) // the leader's metadata may lag
	check(run(own, deleteTopic, 0, ""))
}
