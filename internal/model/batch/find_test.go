package batch

import (
	"runtime"
	"testing"
)

func TestFindRecordDoesNotKeepTheRecords(t *testing.T) {
	o := NoProducer()
	o.BaseOffset = 100
	builder := NewBuilder(o)
	for i := range int64(32) {
		builder.Append(1000+i, nil, make([]byte, 1<<20))
	}
	plain := builder.Build(nil)
	for _, codec := range []Codec{None, Gzip, Snappy, LZ4, Zstd} {
		b := packed(codec, plain, appendCompressed(nil, plain[HeaderSize:], codec, DefaultLevel))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		offset, timestamp, found := FindRecord(b, func(_, timestamp int64) bool { return timestamp > 1030 })
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; !found || offset != 131 || timestamp != 1031 || allocated > 24<<20 {
			t.Errorf("%v: found %v at offset %d and time %d, with %d bytes", codec, found, offset, timestamp, allocated)
		}
	}
}

// FuzzFindRecord verifies that FindRecord sees every record that a Reader does.
func FuzzFindRecord(f *testing.F) {
	builder := NewBuilder(NoProducer())
	builder.Append(1000, []byte("key"), []byte("value"))
	builder.Append(999, nil, nil)
	plain := builder.Build(nil)
	compressed := packed(Gzip, plain, appendCompressed(nil, plain[HeaderSize:], Gzip, DefaultLevel))
	f.Add(plain)
	f.Add(compressed)
	f.Fuzz(func(t *testing.T, b []byte) {
		FindRecord(b, func(_, _ int64) bool { return false })
		r, err := NewReader(b, 1<<20)
		for err == nil && r.Next() {
			want := r.Record()
			_, timestamp, found := FindRecord(b, func(offset, _ int64) bool { return offset == want.Offset })
			if !found || timestamp != want.Timestamp {
				t.Fatalf("offset %d: found %v at time %d, want %d", want.Offset, found, timestamp, want.Timestamp)
			}
		}
	})
}
