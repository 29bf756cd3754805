package console

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records"
)

func TestRecordsFullOfEscapesAreExportedOneAtATime(t *testing.T) {
	t.Parallel()
	got := exportMemory(records.RawRecord(&kgo.Record{Value: make([]byte, 8<<20)}))
	if got > userMemory || 2*got <= requestMemory {
		t.Errorf("got %d MiB, which does not admit exactly one export", got>>20)
	}
}
