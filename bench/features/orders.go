package features

import (
	"fmt"
	"math/rand/v2"
	"os"
)

// orderMark occurs once in each order, in every format that the rows print. Base64 cannot contain it.
const orderMark = "ord_"

// order returns a line of JSON of about 250 bytes, plus padding. Every hundredth order is refunded.
func order(r *rand.Rand, id, padding int) []byte {
	pick := func(words ...string) string { return words[r.IntN(len(words))] }
	status := pick("created", "paid", "shipped")
	if id%100 == 0 {
		status = "refunded"
	}

	line := fmt.Appendf(nil, `{"id":%d,"ref":"%s%x","customer":%d,"status":%q,"total":%.2f,"address":{"city":%q,"zip":%d},"items":[`,
		id, orderMark, r.Uint64(), r.IntN(1000), status, 500*r.Float64(), pick("Oslo", "Köln", "São Paulo", "東京"), r.IntN(100_000))
	for range 1 + r.IntN(3) {
		line = fmt.Appendf(line, `{"sku":"%08x","quantity":%d},`, r.Uint32(), 1+r.IntN(9))
	}
	line = fmt.Appendf(line[:len(line)-1], `],"note":"%s`, pick("", "Ring twice", `Leave it at the \"back\" door`, `Fragile\nThis way up`))
	for range padding / 16 {
		line = fmt.Appendf(line, "%016x", r.Uint64())
	}
	return append(line, `"}`...)
}

// writeOrders creates a file of $N orders.
func writeOrders(name string, padding int) step {
	return func(t *trial) error {
		var text []byte
		for id := range t.size {
			text = append(append(text, order(t.random, id, padding)...), '\n')
		}
		return os.WriteFile(t.path(name), text, 0o600)
	}
}

// fill creates a topic with the orders of a file. Their keys are the customers.
func fill(topic, file string) step {
	return all(sh("brolga topic create "+topic), sh("brolga produce "+topic+" --key-field customer < "+file))
}

// writeOrderSchemas creates order.avro, order.protobuf and order.json.
func writeOrderSchemas() step {
	return all(write("order.avro", avroOrder), write("order.protobuf", protobufOrder), write("order.json", jsonOrder))
}

const avroOrder = `{"type": "record", "name": "Order", "fields": [
  {"name": "id", "type": "long"}, {"name": "ref", "type": "string"}, {"name": "customer", "type": "int"},
  {"name": "status", "type": "string"}, {"name": "total", "type": "double"},
  {"name": "address", "type": {"type": "record", "name": "Address", "fields": [
    {"name": "city", "type": "string"}, {"name": "zip", "type": "int"}]}},
  {"name": "items", "type": {"type": "array", "items": {"type": "record", "name": "Item", "fields": [
    {"name": "sku", "type": "string"}, {"name": "quantity", "type": "int"}]}}},
  {"name": "note", "type": "string"}]}`

const protobufOrder = `syntax = "proto3";
message Order {
  message Address { string city = 1; int32 zip = 2; }
  message Item { string sku = 1; int32 quantity = 2; }
  int64 id = 1; string ref = 2; int32 customer = 3; string status = 4; double total = 5;
  Address address = 6; repeated Item items = 7; string note = 8;
}`

const jsonOrder = `{"title": "Order", "type": "object", "required": ["id", "ref"], "properties": {
  "id": {"type": "integer"}, "ref": {"type": "string"}, "customer": {"type": "integer"},
  "status": {"type": "string"}, "total": {"type": "number"},
  "address": {"type": "object", "properties": {"city": {"type": "string"}, "zip": {"type": "integer"}}},
  "items": {"type": "array", "items": {"type": "object", "properties": {"sku": {"type": "string"}, "quantity": {"type": "integer"}}}},
  "note": {"type": "string"}}}`
