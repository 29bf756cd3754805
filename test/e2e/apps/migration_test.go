//go:build integration

package apps

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestMoveFromKafka verifies that with the properties in docs/use/moving-from-kafka.md, MirrorMaker copies topics and
// committed group offsets from an Apache Kafka cluster.
func TestMoveFromKafka(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(harness.Root(t), "docs", "use", "moving-from-kafka.md"))
	if err != nil {
		t.Fatal(err)
	}
	from, to := harness.StartKafka(t), harness.Start(t)
	properties := strings.ReplaceAll(regexp.MustCompile(`(?m)^    clusters=(?:.*\n    )+.*`).FindString(string(text)), "\n    ", "\n")
	properties = strings.NewReplacer("old:9092", from.Address, "new:9092", to.Address).Replace(strings.TrimSpace(properties))
	// Shorten the sync intervals; the document tells readers to wait a minute instead.
	for _, key := range []string{"sync.group.offsets", "emit.checkpoints", "refresh.topics", "refresh.groups"} {
		properties += fmt.Sprintf("\nkafka->brolga.%s.interval.seconds=1", key)
	}
	file := filepath.Join(t.TempDir(), "mirror.properties")
	if err := os.WriteFile(file, []byte(properties+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	const all = 300
	harness.CreateTopic(t, from.Address, "orders", 1, "cleanup.policy=compact")
	var records []harness.Record
	for i := range all {
		records = append(records, harness.Record{Key: fmt.Append(nil, i), Value: fmt.Append(nil, "order ", i)})
	}
	harness.Franz{}.Produce(t, from.Address, harness.To("orders"), records)
	if err := harness.Admin(t, from.Address).CommitAllOffsets(t.Context(),
		"shop", kadm.OffsetsFromRecords(kgo.Record{Topic: "orders", Offset: all - 1})); err != nil {
		t.Fatal(err)
	}
	logOnFailure(t, harness.MirrorMaker(t, file))
	waittest.Eventually(t, func() error {
		if n := len(harness.AllRecords(t, to.Address, "orders")); n != all {
			return fmt.Errorf("%d records of %d", n, all)
		}
		offsets, err := harness.Admin(t, to.Address).FetchOffsets(t.Context(), "shop")
		if at, ok := offsets.Lookup("orders", 0); err != nil || !ok || at.At != all {
			return fmt.Errorf("the group's offset is %v, %v", offsets, err)
		}
		return nil
	})
}
