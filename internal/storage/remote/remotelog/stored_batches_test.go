package remotelog

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
)

func TestSearchSkipsNoStoredBatch(t *testing.T) {
	for name, c := range map[string]struct {
		edit                   func([]byte) []byte
		wantMiddle, wantLatest int64
	}{
		"padded":     {func(b []byte) []byte { return append(b, 0, 0, 0) }, 1, 2},
		"unreadable": {func(b []byte) []byte { return b[:batch.HeaderSize+12] }, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			o := batch.NoProducer()
			o.Codec = batch.Gzip
			builder := batch.NewBuilder(o)
			for _, timestamp := range []int64{10, 20, 30} {
				builder.Append(timestamp, nil, nil)
			}
			raw := builder.Build(nil)
			h, err := batch.ParseHeader(raw)
			must(t, err)
			edited := c.edit(raw)
			h.BatchLength += int32(len(edited) - len(raw))
			batch.PutHeader(edited, h)

			p := newPartition(t)
			p.append(edited)
			p.produce(0, 1, 25)
			p.upload(p.next)

			found, _, err := p.cold().OffsetForTime(t.Context(), 20)
			must(t, err)
			if found.Offset != c.wantMiddle {
				t.Errorf("time 20 is at offset %d, want %d", found.Offset, c.wantMiddle)
			}
			found, _, err = p.cold().MaxTimestamp(t.Context())
			must(t, err)
			if found.Offset != c.wantLatest {
				t.Errorf("the largest timestamp is at offset %d, want %d", found.Offset, c.wantLatest)
			}
		})
	}
}
