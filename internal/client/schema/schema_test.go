package schema_test

import (
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/brolga-io/brolga/internal/client/schema"
)

func parse(t testing.TB, typ schema.Type, text string, dependencies ...schema.Dependency) *schema.Schema {
	t.Helper()
	s, err := schema.Parse(schema.Source{Type: typ, Text: text, Dependencies: dependencies})
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return s
}

func encode(t testing.TB, s *schema.Schema, json string, message ...int) []byte {
	t.Helper()
	payload, err := s.Encode([]byte(json), message)
	if err != nil {
		t.Fatalf("failed to encode %s: %v", json, err)
	}
	return payload
}

// wantError checks that err contains want, or that there is no error if want is empty.
func wantError(t testing.TB, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
		t.Errorf("got the error %v, want %q", err, want)
	}
}

func wantText(t testing.TB, what, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("%s is\n%s\nwant\n%s", what, got, want)
	}
}

// wantDecoded checks both notations of a payload, and that Encode turns each back into it.
func wantDecoded(t testing.TB, s *schema.Schema, payload []byte, tagged, plain string) {
	t.Helper()
	got, err := s.Decode(payload, nil)
	wantError(t, err, "")
	wantText(t, "Decode", string(got), tagged)
	got, err = s.DecodePlain(payload, nil)
	wantError(t, err, "")
	wantText(t, "DecodePlain", string(got), plain)
	wantText(t, "Encode of Decode", string(encode(t, s, tagged)), string(payload))
	wantText(t, "Encode of DecodePlain", string(encode(t, s, plain)), string(payload))
}

// evolution is a change of schema with the error types of the backward check, separated by spaces.
type evolution struct{ name, old, new, want string }

func checkEvolutions(t *testing.T, typ schema.Type, wrap func(string) string, evolutions []evolution) {
	errorType := regexp.MustCompile(`^\{errorType:["'](\w+)["'], description:`)
	for _, e := range evolutions {
		t.Run(e.name, func(t *testing.T) {
			reasons := schema.Incompatibilities(parse(t, typ, wrap(e.new)), parse(t, typ, wrap(e.old)))
			var kinds []string
			for _, reason := range reasons {
				if strings.Contains(reason, "%!") {
					t.Errorf("malformed reason %s", reason)
				}
				kinds = append(kinds, errorType.FindStringSubmatch(reason)[1])
			}
			if got := strings.Join(kinds, " "); got != e.want {
				t.Errorf("got %q, want %q", reasons, e.want)
			}
		})
	}
}

func TestDifferentTypesAreIncompatible(t *testing.T) {
	avro, json := parse(t, "", `"string"`), parse(t, schema.JSON, `{}`)
	wantText(t, "the default type", string(avro.Type()), "AVRO")
	wantText(t, "the reason", strings.Join(schema.Incompatibilities(json, avro), "|"), "Incompatible because of different schema type")
	wantError(t, json.CanRead(avro, []byte{0}, nil), "the record is in Avro format, not JSON")
	_, err := schema.Parse(schema.Source{Type: "XML", Text: "<a/>"})
	wantError(t, err, "use AVRO, PROTOBUF or JSON")
}

func TestSchemasAreSafeForConcurrentUse(t *testing.T) {
	var group sync.WaitGroup
	for typ, text := range map[schema.Type]string{schema.Avro: avroOrder, schema.Protobuf: protoOrder, schema.JSON: jsonOrder} {
		s := parse(t, typ, text)
		for range 4 {
			group.Go(func() {
				for range 20 {
					payload, err := s.Encode(s.Example(nil), nil)
					wantError(t, err, "")
					_, err = s.DecodePlain(payload, nil)
					wantError(t, err, "")
					wantError(t, s.CanRead(s, payload, nil), "")
					_ = s.Normalized() + s.Serialized()
				}
			})
		}
	}
	group.Wait()
}
