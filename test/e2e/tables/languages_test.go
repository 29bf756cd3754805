//go:build integration

package tables

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/encoding/protowire"
)

type avro struct{ names int }

func zigzag(n int64) []byte { return binary.AppendVarint(nil, n) }

func avroBytes(b []byte) []byte { return append(zigzag(int64(len(b))), b...) }

func avroBlock(parts [][]byte) []byte {
	if len(parts) == 0 {
		return zigzag(0)
	}
	return slices.Concat(zigzag(int64(len(parts))), slices.Concat(parts...), zigzag(0))
}

func avroInteger(name string, bits int) shape {
	return shape{strconv.Quote(name), func(r random) ([]byte, any) {
		n := r.integer(bits)
		return zigzag(n), integer(n)
	}}
}

func avroString() shape {
	return shape{`"string"`, func(r random) ([]byte, any) {
		s := r.text()
		return avroBytes([]byte(s)), text(s)
	}}
}

func avroDecimal(precision, scale int) shape {
	schema := fmt.Sprintf(`{"type":"bytes","logicalType":"decimal","precision":%d,"scale":%d}`, precision, scale)
	return shape{schema, func(r random) ([]byte, any) {
		b, digits := r.decimal(precision, scale)
		if precision > 38 {
			return avroBytes(b), text(digits)
		}
		return avroBytes(b), scalar("decimal:" + digits)
	}}
}

func nextFloat(r random) ([]byte, any) {
	f := float32(r.float())
	return binary.LittleEndian.AppendUint32(nil, math.Float32bits(f)), float(float64(f))
}

func nextDouble(r random) ([]byte, any) {
	f := r.float()
	return binary.LittleEndian.AppendUint64(nil, math.Float64bits(f)), float(f)
}

func nextBool(r random) ([]byte, any) {
	n := r.IntN(2)
	return []byte{byte(n)}, boolean(n == 1)
}

func (a *avro) named(kind, rest string) string {
	a.names++
	return fmt.Sprintf(`{"type":%q,"name":"T%d",%s}`, kind, a.names, rest)
}

func (a *avro) leaves() []shape {
	return []shape{
		avroInteger("int", 32), avroInteger("long", 64), avroString(), {`"float"`, nextFloat}, {`"double"`, nextDouble}, {`"boolean"`, nextBool},
		avroDecimal(9, 2), avroDecimal(18, 4), avroDecimal(19, 1), avroDecimal(38, 10), avroDecimal(50, 3),
		{a.named("fixed", `"size":3`), func(r random) ([]byte, any) {
			b := r.bytes(3)
			return b, blob(b)
		}},
		{a.named("enum", `"symbols":["S0","S1"]`), func(r random) ([]byte, any) {
			n := r.Int64N(2)
			return zigzag(n), text(fmt.Sprint("S", n))
		}},
		{`{"type":"int","logicalType":"date"}`, func(r random) ([]byte, any) {
			t := r.time().Truncate(24 * time.Hour)
			return zigzag(t.Unix() / 86400), date(t)
		}},
		{`{"type":"long","logicalType":"timestamp-millis"}`, func(r random) ([]byte, any) {
			t := r.time().Truncate(time.Millisecond)
			return zigzag(t.UnixMilli()), instant(t)
		}},
		{`{"type":"long","connect.name":"io.debezium.time.NanoTimestamp"}`, func(r random) ([]byte, any) {
			n := r.integer(64)
			return zigzag(n), localTime(time.Unix(0, n))
		}},
		{`["string","long"]`, func(r random) ([]byte, any) {
			n := r.integer(64)
			return append(zigzag(1), zigzag(n)...), text(fmt.Sprintf(`{"long":%d}`, n))
		}},
	}
}

func (*avro) optional(s shape) shape {
	if s.schema[0] == '[' { // unions cannot be nested
		return s
	}
	return shape{`["null",` + s.schema + `]`, orNull(s, "\x00", "\x02")}
}

func (*avro) list(s shape) shape {
	return shape{`{"type":"array","items":` + s.schema + `}`, func(r random) ([]byte, any) {
		parts, want := nextItems(r, s)
		return avroBlock(parts), want
	}}
}

func (*avro) mapOf(s shape) shape {
	return shape{`{"type":"map","values":` + s.schema + `}`, func(r random) ([]byte, any) {
		parts, want := nextEntries(r, s, func(key string, value []byte) []byte { return append(avroBytes([]byte(key)), value...) })
		return avroBlock(parts), want
	}}
}

func (a *avro) record(fields ...field) shape {
	var declared []string
	for _, f := range fields {
		declared = append(declared, fmt.Sprintf(`{"name":%q,"type":%s}`, f.name, f.schema))
	}
	return shape{a.named("record", `"fields":[`+strings.Join(declared, ",")+`]`), func(r random) ([]byte, any) {
		parts, want := nextFields(r, fields)
		return slices.Concat(parts...), want
	}}
}

func (*avro) document(root shape) sr.Schema { return sr.Schema{Type: sr.TypeAvro, Schema: root.schema} }

// protobuf encodes every value as field 1, until a record gives it its number.
type protobuf struct{ messages []string }

func varint(n uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), n)
}

func delimited(parts ...[]byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), slices.Concat(parts...))
}

func renumber(number int, fields []byte) (out []byte) {
	for len(fields) > 0 {
		_, typ, size := protowire.ConsumeField(fields)
		out = append(protowire.AppendTag(out, protowire.Number(number), typ), fields[1:size]...)
		fields = fields[size:]
	}
	return out
}

func (*protobuf) leaves() []shape {
	tagged := func(name string, typ protowire.Type, next func(random) ([]byte, any)) shape {
		return shape{name, func(r random) ([]byte, any) {
			b, v := next(r)
			return append(protowire.AppendTag(nil, 1, typ), b...), v
		}}
	}
	number := func(name string, bits int, convert func(int64) ([]byte, any)) shape {
		return shape{name, func(r random) ([]byte, any) { return convert(r.integer(bits)) }}
	}
	return []shape{
		tagged("float", protowire.Fixed32Type, nextFloat), tagged("double", protowire.Fixed64Type, nextDouble),
		tagged("bool", protowire.VarintType, nextBool), tagged("sint64", protowire.VarintType, avroInteger("long", 64).next),
		number("int32", 32, func(n int64) ([]byte, any) { return varint(uint64(n)), integer(n) }),
		number("uint32", 32, func(n int64) ([]byte, any) { return varint(uint64(uint32(n))), integer(int64(uint32(n))) }),
		number("uint64", 64, func(n int64) ([]byte, any) { return varint(uint64(n)), scalar(fmt.Sprint("decimal:", uint64(n))) }),
		number("E", 8, func(n int64) ([]byte, any) { return varint(uint64(n & 3)), text([]string{"S0", "S1", "2", "3"}[n&3]) }),
		number("google.protobuf.Int64Value", 64, func(n int64) ([]byte, any) { return delimited(varint(uint64(n))), integer(n) }),
		{"string", func(r random) ([]byte, any) {
			s := r.text()
			return delimited([]byte(s)), text(s)
		}},
		{"bytes", func(r random) ([]byte, any) {
			b := r.bytes(r.IntN(5))
			return delimited(b), blob(b)
		}},
		{"google.protobuf.Timestamp", func(r random) ([]byte, any) {
			t := r.time()
			return delimited(varint(uint64(t.Unix())), renumber(2, varint(uint64(t.Nanosecond())))), instant(t)
		}},
	}
}

// singular wraps a type that has a label or is a map, because those cannot be nested.
func (p *protobuf) singular(s shape) shape {
	if strings.Contains(s.schema, " ") {
		return p.record(field{"wrapped", "wrapped", s})
	}
	return s
}

func (p *protobuf) optional(s shape) shape {
	s = p.singular(s)
	return shape{"optional " + s.schema, orNull(s, "", "")}
}

func (p *protobuf) list(s shape) shape {
	s = p.singular(s)
	return shape{"repeated " + s.schema, func(r random) ([]byte, any) {
		parts, want := nextItems(r, s)
		return slices.Concat(parts...), want
	}}
}

func (p *protobuf) mapOf(s shape) shape {
	s = p.singular(s)
	return shape{"map<string, " + s.schema + ">", func(r random) ([]byte, any) {
		parts, want := nextEntries(r, s, func(key string, value []byte) []byte { return delimited(delimited([]byte(key)), renumber(2, value)) })
		return slices.Concat(parts...), want
	}}
}

func (p *protobuf) record(fields ...field) shape {
	name := fmt.Sprint("M", len(p.messages))
	message := "message " + name + " {"
	for i, f := range fields {
		message += fmt.Sprintf("%s %s = %d;", f.schema, f.name, i+1)
	}
	p.messages = slices.Insert(p.messages, 0, message+"}") // the root is built last
	return shape{name, func(r random) ([]byte, any) {
		parts, want := nextFields(r, fields)
		for i := range parts {
			parts[i] = renumber(i+1, parts[i])
		}
		return delimited(parts...), want
	}}
}

func (p *protobuf) document(shape) sr.Schema {
	const header = `syntax = "proto3"; import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";`
	return sr.Schema{Type: sr.TypeProtobuf, Schema: header + strings.Join(p.messages, "\n") + "enum E {S0 = 0; S1 = 1;}"}
}

type jsonSchema struct{}

func marshal(v any) []byte {
	b, _ := json.Marshal(v)
	return b
}

func jsonLeaf[T any](schema string, next func(random) T, want func(T) scalar) shape {
	return shape{schema, func(r random) ([]byte, any) {
		v := next(r)
		return marshal(v), want(v)
	}}
}

func jsonInteger() shape {
	return jsonLeaf(`{"type":"integer"}`, func(r random) int64 { return r.integer(64) }, integer)
}

func jsonMember(key string, value []byte) []byte {
	return fmt.Appendf(nil, "%s:%s", marshal(key), value)
}

func jsonObject(members [][]byte) []byte {
	return fmt.Appendf(nil, "{%s}", bytes.Join(members, []byte(",")))
}

func (jsonSchema) leaves() []shape {
	return []shape{
		jsonInteger(), jsonLeaf(`{"type":"number"}`, random.finite, float), jsonLeaf(`{"type":"string"}`, random.text, text),
		jsonLeaf(`{"type":"boolean"}`, func(r random) bool { return pick(r, false, true) }, boolean),
		jsonLeaf(`{"type":"string","format":"date-time"}`, func(r random) time.Time { return r.time().In(time.FixedZone("", -5400)) }, instant),
		{`{"type":"string","format":"date"}`, func(r random) ([]byte, any) {
			t := r.time()
			return marshal(t.Format(time.DateOnly)), date(t)
		}},
	}
}

func (jsonSchema) optional(s shape) shape {
	return shape{`{"oneOf":[{"type":"null"},` + s.schema + `]}`, orNull(s, "null", "")}
}

func (jsonSchema) list(s shape) shape {
	return shape{`{"type":"array","items":` + s.schema + `}`, func(r random) ([]byte, any) {
		parts, want := nextItems(r, s)
		return fmt.Appendf(nil, "[%s]", bytes.Join(parts, []byte(","))), want
	}}
}

func (jsonSchema) mapOf(s shape) shape {
	return shape{`{"type":"object","additionalProperties":` + s.schema + `}`, func(r random) ([]byte, any) {
		parts, want := nextEntries(r, s, jsonMember)
		return jsonObject(parts), want
	}}
}

func (jsonSchema) record(fields ...field) shape {
	var declared [][]byte
	for _, f := range fields {
		declared = append(declared, jsonMember(f.name, []byte(f.schema)))
	}
	return shape{fmt.Sprintf(`{"type":"object","properties":%s}`, jsonObject(declared)), func(r random) ([]byte, any) {
		parts, want := nextFields(r, fields)
		for i, f := range fields {
			parts[i] = jsonMember(f.name, parts[i])
		}
		r.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
		return jsonObject(parts), want
	}}
}

func (jsonSchema) document(root shape) sr.Schema {
	return sr.Schema{Type: sr.TypeJSON, Schema: root.schema}
}
