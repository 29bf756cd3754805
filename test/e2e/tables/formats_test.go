//go:build integration

package tables

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/client/schema"
)

// saleSchemas returns a schema in each language, and in Kafka Connect's notation, for the values of sale.
func saleSchemas() (registered map[schema.Type]string, connect string) {
	var avro, proto, properties, fields []string
	inJSON := strings.NewReplacer("long", "integer", "double", "number").Replace
	for i, declaration := range strings.Split("id long,at long,quantity long,price double,pizza,customer,email,street,note", ",") {
		name, typ, _ := strings.Cut(declaration, " ")
		typ = cmp.Or(typ, "string")
		sized := strings.Replace(typ, "long", "int64", 1)
		avro = append(avro, fmt.Sprintf(`{"name":%q,"type":%q}`, name, typ))
		proto = append(proto, fmt.Sprintf("%s %s = %d;", sized, name, i+1))
		properties = append(properties, fmt.Sprintf(`%q:{"type":%q}`, name, inJSON(typ)))
		fields = append(fields, fmt.Sprintf(`{"type":%q,"optional":false,"field":%q}`, sized, name))
	}
	return map[schema.Type]string{
		schema.Avro:     `{"type":"record","name":"Sale","fields":[` + strings.Join(avro, ",") + `]}`,
		schema.Protobuf: `syntax = "proto3"; message Sale {` + strings.Join(proto, " ") + `}`,
		schema.JSON:     `{"title":"Sale","type":"object","properties":{` + strings.Join(properties, ",") + `}}`,
	}, `{"type":"struct","fields":[` + strings.Join(fields, ",") + `],"optional":false,"name":"Sale"}`
}

// sale returns about 220 bytes of JSON.
func sale(r random, id int) []byte {
	return fmt.Appendf(nil, `{"id":%d,"at":%d,"quantity":%d,"price":%.2f,"pizza":%q,"customer":"%016x","email":"%08x@example.com",`+
		`"street":"%d Station Road","note":"Please ring twice"}`, id, 17e11+r.Int64N(1e9), r.IntN(9), r.Float64()*30,
		pick(r, "margherita", "marinara", "funghi"), r.Uint64(), r.Uint32(), r.IntN(1000))
}

// BenchmarkFormats measures the rates in the guide. The target for inferred JSON is at most the CPU time of JSON Schema.
func BenchmarkFormats(b *testing.B) {
	schemas, connect := saleSchemas()
	var reference float64
	for _, format := range []schema.Type{schema.JSON, "inferred", "envelope", schema.Avro, schema.Protobuf} {
		b.Run(string(format), func(b *testing.B) {
			c := newCluster(b)
			c.startBroker()
			p := c.createTopic("sales")
			encode := func(value []byte) []byte { return value }
			if text := schemas[format]; text != "" {
				encode = p.encoder(format, text)
			} else if format == "envelope" {
				encode = func(value []byte) []byte { return fmt.Appendf(nil, `{"schema":%s,"payload":%s}`, connect, value) }
			}
			cost := p.copySales(encode)
			reference = cmp.Or(reference, cost)
			b.ReportMetric(1e9/cost, "records/CPU-s")
			b.ReportMetric(cost/reference, "CPU/JSON-Schema")
		})
	}
}

// encoder registers a schema, and returns a function that converts JSON to its records.
func (p *topic) encoder(typ schema.Type, text string) func([]byte) []byte {
	s, err := schema.Parse(schema.Source{Type: typ, Text: text})
	check(p.t, err)
	document := sr.Schema{Schema: text}
	check(p.t, document.Type.UnmarshalText([]byte(typ)))
	prefix := typ.AppendID(nil, schema.ID{Number: int32(p.registerDocument(document))}, nil)
	return func(value []byte) []byte {
		payload, err := s.Encode(value, nil)
		check(p.t, err)
		return slices.Concat(prefix, payload)
	}
}

// copySales returns the CPU time of a standalone writer for each record, in nanoseconds.
func (p *topic) copySales(encode func([]byte) []byte) float64 {
	records := make([]*kgo.Record, 300_000)
	if testing.Short() {
		records = records[:1000]
	}
	for i := range records {
		records[i] = &kgo.Record{Topic: p.name, Partition: int32(i % partitions), Key: fmt.Append(nil, i), Value: encode(sale(p.random, i))}
		p.ends[i%partitions]++
	}
	check(p.t, p.plain.ProduceSync(p.t.Context(), records...).FirstErr())
	writer := p.startWriter(p.name)
	p.await()
	check(p.t, writer.Stop(syscall.SIGTERM, patience))
	_, direct := p.startPython()
	p.expect(direct, "kafka_partition,kafka_offset", "price IS NULL", nil) // rows without columns would be cheaper
	return cpuTime(writer.ExitState()) / float64(len(records))
}
