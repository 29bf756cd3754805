package iceberg

import (
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/schema/column"
)

func TestTheLimitsOnSchemas(t *testing.T) {
	header := map[string][]byte{"schema": make([]byte, maxSchemaBytes)}
	data, err := encodeAvro[Entry](manifestSchema(), header, nil)
	if err == nil {
		_, err = decodeAvro[Entry](data)
	}
	if err != nil {
		t.Errorf("the largest schema does not fit a manifest: %v", err)
	}
	s := Schema{Fields: []Field{{Doc: strings.Repeat("x", 1_000_000), Type: Type{Kind: column.Int}}}}
	for earlier, fits := range map[int]bool{7: true, 8: false} {
		m := Metadata{Schemas: slices.Repeat([]Schema{s}, earlier)}
		if err := m.CheckNewSchema(s); (err == nil) != fits {
			t.Errorf("after %d schemas: got %v", earlier, err)
		}
	}
}

func TestArrowsNamesAreReserved(t *testing.T) {
	s, _, err := Schema{}.Union([]column.Field{{Name: "__filename", Type: column.Type{Kind: column.String}}}, 0)
	if err != nil || s.Fields[0].Name != "__filename_string" {
		t.Errorf("got %+v, %v", s, err)
	}
}
