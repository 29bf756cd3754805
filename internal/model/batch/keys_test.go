package batch

import (
	"bytes"
	"hash/maphash"
	"runtime"
	"testing"
)

func batchOfKeys(codec Codec, keys ...[]byte) (Header, []byte) {
	o := NoProducer()
	o.Codec, o.Level, o.BaseOffset = codec, DefaultLevel, 10
	builder := NewBuilder(o)
	for _, key := range keys {
		builder.Append(1, key, []byte("value"))
	}
	b := builder.Build(nil)
	header, _ := ParseHeader(b)
	return header, b
}

func TestScanKeysHashesKeysOfAnySize(t *testing.T) {
	t.Parallel()
	seed := maphash.MakeSeed()
	keys := [][]byte{nil, {}, []byte("a"), bytes.Repeat([]byte("large"), 400_000), []byte("b")}
	for codec := range Zstd + 1 {
		header, b := batchOfKeys(codec, keys...)
		i := 0
		err := ScanKeys(&header, b, true, seed, func(got KeyedRecord) bool {
			if got.Offset != int64(10+i) {
				t.Errorf("%v: record %d has the offset %d", codec, i, got.Offset)
			}
			if got.HasKey != (keys[i] != nil) {
				t.Errorf("%v: HasKey of record %d is %t", codec, i, got.HasKey)
			}
			if got.KeyHash != maphash.Bytes(seed, keys[i]) {
				t.Errorf("%v: record %d has the wrong hash", codec, i)
			}
			i++
			return true
		})
		if err != nil || i != len(keys) {
			t.Errorf("%v: scanned %d records: %v", codec, i, err)
		}
	}
}

func TestScanKeysStreamsAHugeKey(t *testing.T) {
	header, b := batchOfKeys(LZ4, make([]byte, 32<<20))
	visit := func(KeyedRecord) bool { return true }
	if err := ScanKeys(&header, b, true, maphash.MakeSeed(), visit); err == nil {
		t.Error("the batch passed as an ordinary one")
	}

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	if err := ScanKeys(&header, b, false, maphash.MakeSeed(), visit); err != nil {
		t.Fatal(err)
	}
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 8<<20 {
		t.Errorf("allocated %d bytes", allocated)
	}
}

// FuzzScanKeys compares ScanKeys with Reader.
func FuzzScanKeys(f *testing.F) {
	for codec := range Zstd + 1 {
		_, b := batchOfKeys(codec, nil, []byte{}, []byte("a"))
		f.Add(b)
	}
	seed := maphash.MakeSeed()
	f.Fuzz(func(t *testing.T, b []byte) {
		header, raw, _, err := Next(b)
		if err != nil {
			return
		}

		reader, err := NewReader(raw, OrdinaryOutput)
		_ = ScanKeys(&header, raw, true, seed, func(got KeyedRecord) bool {
			if err != nil || !reader.Next() {
				return true // the reader fails if any part of the stream is invalid
			}
			want := reader.Record()
			if got.Offset != want.Offset || got.HasKey != (want.Key != nil) || got.KeyHash != maphash.Bytes(seed, want.Key) {
				t.Errorf("got %+v, want %+v", got, want)
			}
			return true
		})
	})
}
