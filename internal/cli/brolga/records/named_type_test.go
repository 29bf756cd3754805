package records

import (
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"
)

func TestNamedTypeRoundTrips(t *testing.T) {
	t.Parallel()
	const dir = "../../../client/records/codec/testdata/proto"
	const files, subject = " --value-message shop.Order --proto " + dir, " --value-message shop.Order --proto-subject orders-value"
	c := start(t, "orders", "copy")
	client, err := sr.NewClient(sr.URLs(c.registry))
	if err != nil {
		t.Fatal(err)
	}
	register := func(subject, file string, references ...sr.SchemaReference) {
		text, err := os.ReadFile(dir + file)
		if err == nil {
			_, err = client.CreateSchema(t.Context(), subject, sr.Schema{Type: sr.TypeProtobuf, Schema: string(text), References: references})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	register("price", "/common/price.proto")
	register("orders-value", "/shop/order.proto", sr.SchemaReference{Name: "common/price.proto", Subject: "price", Version: 1})
	expect := func(line, want string) {
		t.Helper()
		if got := c.run(line, "", 0, "^$"); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
	const order, stored = `{"id":7,"price":{"cents":5}}` + "\n", "\x08\x07\x12\x02\x08\x05\n\x08\x01\x48\x01\n"
	c.run("produce orders"+subject, order, 0, "")
	c.run("produce orders --raw", "\x08\x01\x48\x01\n", 0, "")
	expect("consume orders --filter value.id==7"+files, order)
	expect("consume orders --filter value.id==7"+subject, order)

	whole := c.run("consume orders --json"+files, "", 0, "")
	c.run("produce copy", whole, 0, "")
	c.run("produce copy"+files, whole, 0, "")
	edited := strings.Replace(whole, `id\":7`, `id\":8`, 1)
	c.run("produce copy", edited, 1, "was edited")
	c.run("produce copy"+files, edited, 0, "")
	expect("consume copy --raw", stored+stored+strings.Replace(stored, "\x07", "\x08", 1))

	c.run("produce orders", whole, 1, "has no schema ID")
	c.run("produce orders"+files, c.run("consume orders -o 1"+files, "", 0, ""), 1, "@unknownFields")
	c.run("produce orders --value text"+files, "", 1, "must be JSON for the message shop.Order")
	c.run("produce orders --value-schema latest"+files, "", 2, "--value-schema")
	c.run("consume orders --value-message shop.Order", "", 2, "--proto")
	c.run("consume orders --value-message shop.Order.Line --proto "+dir, "", 1, "failed to decode 2 records")
	expect("consume orders --raw", stored)
}
