//go:build integration

package compat

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestAdminClients verifies that the admin clients of all languages get the same results for the same operations.
func TestAdminClients(t *testing.T) {
	harness.NotInProfile(t, "it expects one broker")
	t.Parallel()
	b := harness.Start(t)
	for _, c := range harness.Sample(harness.Java(), harness.OldJava(), harness.Librdkafka(), harness.KafkaJS()) {
		t.Run(c.Name(), func(t *testing.T) {
			given, fresh, group := "given-"+c.Name(), "fresh-"+c.Name(), "readers-"+c.Name()
			harness.CreateTopic(t, b.Address, given, 1)
			harness.Send(t, harness.Franz{}, b.Address, harness.To(given), harness.Lines(strings.Split("abcdefghij", "")...))
			harness.Franz{}.Consume(t, b.Address, group, []string{given}, 10)
			var plain kadm.Offsets // franz-go's own commits have metadata
			plain.AddOffset(given, 0, 10, -1)
			if err := harness.Admin(t, b.Address).CommitAllOffsets(t.Context(), group, plain); err != nil {
				t.Fatal(err)
			}
			metadata, unknown := "", "UNKNOWN_TOPIC_OR_PARTITION"
			switch c.Name() {
			case "java", "java-3.1":
				metadata = "moved" // kafkajs sends no metadata, and librdkafka's binding reads past its end
			case "librdkafka":
				unknown = "UNKNOWN_TOPIC_OR_PART" // librdkafka's name for the error
			}
			want := []string{
				"cluster\t1\t1",
				"create\tok",
				"create\tTOPIC_ALREADY_EXISTS",
				"config\t12345678\tfalse",
				"alter\tok",
				"config\t7654321\tfalse",
				"grow\tok",
				"grow\tINVALID_PARTITIONS",
				"listed\ttrue",
				"group\ttrue\tEmpty",
				"offsets\t{" + given + "-0=10}",
				"reset\tok",
				"offsets\t{" + given + "-0=4" + metadata + "}",
				"records\t3",
				"delete group\tok",
				"delete group\tGROUP_ID_NOT_FOUND",
				"delete\tok",
				"delete\t" + unknown,
			}
			got := harness.AdminLines(t, c, b.Address, given, fresh, group)
			for i := range min(len(got), len(want)) {
				if got[i] != want[i] {
					t.Errorf("line %d: %q, want %q", i, got[i], want[i])
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("%d lines, want %d", len(got), len(want))
			}
		})
	}
}
