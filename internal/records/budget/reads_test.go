package budget

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/batch"
)

func FuzzDecodeRecords(f *testing.F) {
	b := batch.NewBuilder(batch.NoProducer())
	for range 20 {
		b.Append(1, []byte("key"), nil, batch.RecordHeader{Key: "h"})
	}
	f.Add(b.Build(nil), int64(3))
	reads := NewReads(DefaultReadMemory)
	f.Fuzz(func(t *testing.T, data []byte, from int64) {
		if h, err := batch.ParseHeader(data); err == nil && h.Size() <= len(data) {
			batch.PutHeader(data[:h.Size()], h) // a valid CRC
		}
		const limit = 1000
		p := &kmsg.FetchResponseTopicPartition{RecordBatches: data}
		part, _ := reads.DecodeRecords(kgo.ProcessFetchPartitionOpts{Offset: from}, p, limit)
		if len(part.Records) > limit/recordOverhead+1 && data[16] == batch.Magic {
			t.Errorf("%d records were decoded", len(part.Records))
		}
	})
}
