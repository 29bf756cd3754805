package schema_test

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/schema"
)

func TestQuotedDecimalIsNotTakenForBytes(t *testing.T) {
	const decimal = `{"type":"bytes","logicalType":"decimal","precision":10,"scale":2}`
	s := parse(t, schema.Avro, `{"type":"record","name":"R","fields":[{"name":"d","type":`+decimal+`,"default":"1"}]}`)
	for _, text := range []string{`"12.50"`, `"5"`, `"-1,5"`, `"$12.50"`, `"NaN"`, `""`} {
		json := []byte(`{"d":` + text + `}`)
		if _, err := s.EncodePlain(json, nil); err == nil || !strings.Contains(err.Error(), "without quotes") {
			t.Errorf("%s: got %v, want advice to remove the quotes", text, err)
		}
		if _, err := s.Encode(json, nil); err != nil {
			t.Errorf("%s in Avro's JSON encoding: %v", text, err)
		}
	}
	for json, want := range map[string]string{`{"d":12.50}`: `{"d":12.50}`, `{}`: `{"d":0.49}`, `{"d":123.45}`: `{"d":123.45}`} {
		payload, err := s.EncodePlain([]byte(json), nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, decode := range []func([]byte, []int) ([]byte, error){s.DecodePlain, s.DecodeEditable} {
			if got, err := decode(payload, nil); string(got) != want {
				t.Errorf("%s: got %s, %v, want %s", json, got, err, want)
			}
		}
	}
}
