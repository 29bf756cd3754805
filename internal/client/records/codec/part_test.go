package codec

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records/serde"
)

func TestDetectingTextDoesNotAllocate(t *testing.T) {
	decoder := NewDecoder(nil, "orders")
	record := &kgo.Record{Topic: "orders", Value: []byte(`{"id": 1}`)}
	if n := testing.AllocsPerRun(100, func() { decoder.Part(record, false, serde.Auto) }); n > 0 {
		t.Errorf("%v allocations per record", n)
	}
}
