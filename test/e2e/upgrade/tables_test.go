//go:build integration

package upgrade

import (
	"encoding/binary"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// buildWithoutRenames leaves the first column of a split field its name.
const buildWithoutRenames = "7222cc31e5f246ddf708787b5db26b0c9b76af0d"

func TestSplitColumnsSurviveAnUpgradeAndARollback(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	older := olderBinary(t, buildWithoutRenames)
	n := newArchive(t)
	n.start(older)
	n.expect(true, "Created", "kafka-topics --create --topic orders")
	n.brolga("table create orders")
	n.addOrderWithTypes("integer", "integer")
	n.addOrderWithTypes("number", "integer")
	n.expectQuery("SELECT count(tip), count(tip_double), count(total)", "| 1 | 1 | 2 |\n")
	n.stop()

	// The last selection shows that the field has no other column.
	const afterRename = "SELECT count(tip), count(tip_double), count(total_long), count(total_double), count(COLUMNS('^total'))"
	n.start(harness.Binary(t))
	n.addOrderWithTypes("number", "number")
	n.expectQuery(afterRename, "| 1 | 2 | 2 | 1 | 2 | 1 |\n")
	n.stop()

	n.start(older)
	n.addOrderWithTypes("integer", "integer")
	n.addOrderWithTypes("number", "number")
	n.expectQuery(afterRename, "| 2 | 3 | 3 | 2 | 3 | 2 |\n")
}

// addOrderWithTypes produces an order in the version of its JSON Schema that has these types.
func (n archive) addOrderWithTypes(tip, total string) {
	registry, err := sr.NewClient(sr.URLs(n.registry))
	n.check(err)
	text := fmt.Sprintf(`{"type":"object","properties":{"tip":{"type":%q},"total":{"type":%q}}}`, tip, total)
	var version sr.SubjectSchema
	waittest.Eventually(n.T, func() error {
		version, err = registry.CreateSchema(n.Context(), "orders-value", sr.Schema{Type: sr.TypeJSON, Schema: text})
		return err
	})

	value := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(version.ID)), `{"tip":1,"total":10}`...)
	n.check(n.Client(n.T).ProduceSync(n.Context(), &kgo.Record{Topic: "orders", Value: value}).FirstErr())
}
