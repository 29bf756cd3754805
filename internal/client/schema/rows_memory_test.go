//go:build !race

package schema_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsonrows"
)

// memoryCase is a generated record.
type memoryCase struct {
	name    string
	decoder *column.Decoder
	payload []byte
}

// generatedValues is about the number of values in a generated record.
const generatedValues = 2000

// repeatJSON returns n copies of a text with commas between them, in which # is the number of the copy.
func repeatJSON(text string, n int) string {
	copies := make([]string, n)
	for i := range copies {
		copies[i] = strings.ReplaceAll(text, "#", fmt.Sprint(i+1))
	}
	return strings.Join(copies, ",")
}

// generateJSON returns an array of arrays or objects, each of which has a value width times.
func generateJSON(container, value string, width int) string {
	item := "[" + repeatJSON(value, width) + "]"
	if container != "array" {
		item = "{" + repeatJSON(`"f#":`+value, width) + "}"
	}
	return "[" + repeatJSON(item, generatedValues/width) + "]"
}

func rowDecoder(t *testing.T, s *schema.Schema) *column.Decoder {
	decoder, err := s.Rows(nil)
	wantError(t, err, "")
	return decoder
}

func jsonMemoryCases(t *testing.T, container string, width int) (all []memoryCase) {
	items := map[string]string{
		"array":  `{"type":"array","items":{"type":"string"}}`,
		"map":    `{"type":"map","keys":{"type":"string"},"values":{"type":"string"}}`,
		"struct": `{"type":"struct","fields":[{"field":"other","type":"string"}]}`,
	}
	envelope, err := jsonrows.Connect([]byte(`{"type":"array","items":` + items[container] + `}`))
	wantError(t, err, "")
	items["map"] = `{"type":"object","additionalProperties":{"type":"string"}}`
	items["struct"] = "{}"
	registered := rowDecoder(t, parse(t, schema.JSON, `{"type":"array","items":`+items[container]+`}`))

	long := `"\n` + strings.Repeat("x", 300) + `"`
	for _, value := range []string{"null", "{}", `"a"`, `"\n"`, `"\ud83d"`, "10000000000000000000000e999", long} {
		payload := []byte(generateJSON(container, value, width))
		all = append(all, memoryCase{"Connect " + value, envelope, payload}, memoryCase{"JSON Schema " + value, registered, payload})
	}
	return all
}

func avroMemoryCases(t *testing.T, container string, width int) (all []memoryCase) {
	for typ, value := range map[string]string{
		`"null"`: "null", `"long"`: "1", `"string"`: `"text"`, `["int","string"]`: `{"string":"\u0001\u0001\u0001"}`,
	} {
		item := map[string]string{
			"array":  `{"type":"array","items":` + typ + `}`,
			"map":    `{"type":"map","values":` + typ + `}`,
			"struct": `{"type":"record","name":"Item","fields":[` + repeatJSON(`{"name":"f#","type":`+typ+`}`, width) + `]}`,
		}[container]
		list := `{"type":"array","items":` + item + `}`
		s := parse(t, schema.Avro, list)
		payload := encode(t, s, generateJSON(container, value, width))
		asText := rowDecoder(t, parse(t, schema.Avro, `[`+list+`,"int"]`))
		all = append(all, memoryCase{"Avro " + typ, rowDecoder(t, s), payload},
			memoryCase{"Avro as JSON " + typ, asText, append(binary.AppendVarint(nil, 0), payload...)})
	}
	return all
}

func protobufMemoryCases(t *testing.T, container string, width int) (all []memoryCase) {
	for typ, value := range map[string]string{"int64": "1", "string": `"text"`, "Leaf": `{"n":1}`, "Tree": `{"trees":[{"trees":[{}]}]}`} {
		fields, item := "repeated "+typ+" f = 1;", `{"f":[`+repeatJSON(value, width)+`]}`
		switch members := "{" + repeatJSON(`"f#":`+value, width) + "}"; container {
		case "map":
			fields, item = "map<string, "+typ+"> f = 1;", `{"f":`+members+`}`
		case "struct":
			fields, item = strings.ReplaceAll(repeatJSON(typ+" f# = #;", width), ",", " "), members
		}
		s := parse(t, schema.Protobuf, `syntax = "proto3"; message M { repeated Item items = 1; } message Item { `+fields+` }
			message Leaf { int32 n = 1; } message Tree { repeated Tree trees = 1; }`)
		payload := encode(t, s, `{"items":[`+repeatJSON(item, generatedValues/width)+`]}`)
		all = append(all, memoryCase{"Protobuf " + typ, rowDecoder(t, s), payload})
	}
	return all
}

// allocatedBy returns the bytes that a function allocates. It takes the lesser of two calls, because the first fills pools.
func allocatedBy(f func()) int64 {
	least := int64(math.MaxInt64)
	for range 2 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		f()
		runtime.ReadMemStats(&after)
		least = min(least, int64(after.TotalAlloc-before.TotalAlloc))
	}
	return least
}

// The allocated bytes include garbage, such as the earlier arrays of a growing slice. They may be twice the reserved ones, because the
// table writer lets a decoder reserve half of the garbage collector's target.
func TestDecodersReserveWhatTheyAllocate(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // each measurement stops all threads, which is slow on a busy machine
	for _, container := range []string{"array", "map", "struct"} {
		for _, width := range []int{1, 17, 500} {
			cases := slices.Concat(
				jsonMemoryCases(t, container, width), avroMemoryCases(t, container, width), protobufMemoryCases(t, container, width))
			for _, c := range cases {
				c.decoder.MaxMemory = math.MaxInt64
				allocated := allocatedBy(func() {
					_, err := c.decoder.Decode(c.payload)
					wantError(t, err, "")
				})

				c.decoder.MaxMemory = allocated / 2
				if _, err := c.decoder.Decode(c.payload); !errors.Is(err, column.ErrMemory) {
					t.Errorf("%.40s in each %s of %d: less than half of %d bytes were reserved", c.name, container, width, allocated)
				}
			}
		}
	}
}

// Debezium writes a database's JSON column as one string.
func TestPunctuationInAStringReservesNoValues(t *testing.T) {
	decoder, err := jsonrows.Connect([]byte(`{"type":"string"}`))
	wantError(t, err, "")
	payload := fmt.Appendf(nil, "%q", generateJSON("map", "1", 3))

	decoder.MaxMemory = 5 * int64(len(payload))
	_, err = decoder.Decode(payload)
	wantError(t, err, "")
}

// JSON without a schema reserves nothing, so its memory must follow from the size of the record, which the table writer limits.
func TestInferenceAllocatesInProportionToTheRecord(t *testing.T) {
	for _, container := range []string{"array", "map"} {
		for _, value := range []string{"0", "{}", `"\n"`, `"\ud83d"`, "1e999"} {
			record := []byte(`{"nested":` + generateJSON(container, value, 17) + `,"text":"` + strings.Repeat(`\n`, generatedValues) + `"}`)
			allocated := allocatedBy(func() {
				object, err := jsonrows.Scan(record)
				wantError(t, err, "")
				jsonrows.NewInference(nil, 2).Row(object)
			})
			if allocated > 2*int64(len(record)) {
				t.Errorf("%s in each %s: allocated %d bytes for %d", value, container, allocated, len(record))
			}
		}
	}
}
