package batch

import (
	"bytes"
	"fmt"
	"reflect"
	"runtime"
	"runtime/debug"
	"testing"
)

func headerOf(t testing.TB, b []byte) *Header {
	t.Helper()
	h, err := ParseHeader(b)
	if err != nil {
		t.Fatal(err)
	}
	return &h
}

// numbered returns an uncompressed batch whose record at offset n has the timestamp 1000+n.
func numbered(count int64, valueBytes int) []byte {
	builder, value := NewBuilder(NoProducer()), make([]byte, valueBytes)
	for i := range count {
		builder.Append(1000+i, []byte("key"), value)
	}
	return builder.Build(nil)
}

func wantFound(t *testing.T, b []byte, from, timestamp, want int64) {
	t.Helper()
	offset, _, found := FindRecord(headerOf(t, b), b, from, func(ts int64) bool { return ts >= timestamp })
	if !found {
		offset = -1
	}
	if offset != want {
		t.Errorf("time %d from offset %d: got offset %d, want %d", timestamp, from, offset, want)
	}
}

func rewriteAll(t *testing.T, b []byte) ([]byte, error) {
	h := headerOf(t, b)
	return Rewrite(nil, h, b, *h, func(int) bool { return true })
}

func TestStoredBatchBeyondTheCapIsStreamed(t *testing.T) {
	plain := numbered(70, 1<<20)
	for _, codec := range []Codec{Gzip, LZ4, Zstd} {
		t.Run(codec.String(), func(t *testing.T) {
			b := packed(codec, plain, appendCompressed(nil, plain[HeaderSize:], codec, 1))
			wantKind(t, "from a producer", b, lenient, TooLarge)
			wantFound(t, b, 0, 1068, 68)

			before := allocated()
			rewritten, err := rewriteAll(t, b)
			if err != nil {
				t.Fatal(err)
			}
			if used := allocated() - before; used > 48<<20 {
				t.Errorf("rewriting 70 MiB allocated %d bytes", used)
			}
			wantFound(t, rewritten, 0, 1069, 69)
		})
	}
}

func TestStoredBatchMayHavePadding(t *testing.T) {
	plain := numbered(5, 10)
	for _, padding := range []int{1, 8, 100} {
		t.Run(fmt.Sprint(padding), func(t *testing.T) {
			b := packed(Gzip, plain, append(appendCompressed(nil, plain[HeaderSize:], Gzip, DefaultLevel), make([]byte, padding)...))
			wantKind(t, "from a producer", b, lenient, InvalidRecord)
			wantFound(t, b, 0, 1003, 3)
			if _, err := rewriteAll(t, b); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestUnreadableBatchIsNeverSkipped(t *testing.T) {
	plain, large, largeRecords := numbered(5, 10), numbered(5, 14<<20), numbered(1, 66<<20)
	stream := appendCompressed(nil, plain[HeaderSize:], Gzip, DefaultLevel)
	unreadable := map[string][]byte{
		"truncated":    packed(Gzip, plain, stream[:12]),
		"not gzip":     packed(Gzip, plain, bytes.Repeat([]byte("x"), 20)),
		"bad record":   packed(None, plain, bytes.Repeat([]byte{1}, 50)),
		"large window": packed(Zstd, large, javaZstd(27, large[HeaderSize:])),
	}
	// With its padding, this batch is within OutputCap.
	largeRecord := packed(Gzip, largeRecords, append(appendCompressed(nil, largeRecords[HeaderSize:], Gzip, 1), make([]byte, 1<<20)...))

	defer debug.SetMemoryLimit(debug.SetMemoryLimit(1 << 30))
	for _, b := range [][]byte{unreadable["large window"], largeRecord} {
		if _, err := rewriteAll(t, b); err != nil {
			t.Errorf("with enough memory: %v", err)
		}
	}

	debug.SetMemoryLimit(256 << 20)
	if _, err := rewriteAll(t, largeRecord); err == nil {
		t.Error("a record beyond the budget was buffered")
	}
	for name, b := range unreadable {
		t.Run(name, func(t *testing.T) {
			wantFound(t, b, 0, 1004, 0)
			wantFound(t, b, 2, 1004, 2)
			wantFound(t, b, 0, 1005, -1)
			if _, err := rewriteAll(t, b); err == nil {
				t.Error("the batch was rewritten")
			}
		})
	}
}

// FuzzRewrite verifies that Rewrite changes none of the records that it keeps.
func FuzzRewrite(f *testing.F) {
	for _, codec := range allCodecs {
		f.Add(sample(codec, 500, 200), int64(1<<40))
		f.Add(sample(codec, 3, 70_000), int64(0))
	}
	read := func(b []byte) (records []Record, err error) {
		r, err := NewReader(b, 8<<20)
		if err != nil {
			return nil, err
		}
		for r.Next() {
			records = append(records, r.Record())
		}
		return records, r.Err()
	}

	f.Fuzz(func(t *testing.T, b []byte, horizon int64) {
		h, b, _, err := Next(b)
		if err != nil {
			return
		}
		records, err := read(b)
		if err != nil || len(records) < 2 {
			return
		}

		to := h
		to.Count--
		to.SetDeleteHorizon(horizon)
		rewritten, err := Rewrite(nil, &h, b, to, func(index int) bool { return index > 0 })
		if err != nil {
			t.Fatal(err)
		}
		if got, err := read(rewritten); !reflect.DeepEqual(got, records[1:]) {
			t.Errorf("the records have changed: got %d of %d, error %v", len(got), len(records)-1, err)
		}
	})
}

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
		offset, timestamp, found := FindRecord(headerOf(t, b), b, 0, func(timestamp int64) bool { return timestamp > 1030 })
		runtime.ReadMemStats(&after)
		if !found {
			t.Errorf("%v: found no record", codec)
		} else if offset != 131 {
			t.Errorf("%v: got offset %d, want 131", codec, offset)
		} else if timestamp != 1031 {
			t.Errorf("%v: got timestamp %d, want 1031", codec, timestamp)
		}
		if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 24<<20 {
			t.Errorf("%v: allocated %d bytes, want at most 24 MiB", codec, allocated)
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
		h, b, _, err := Next(b)
		if err != nil {
			return
		}
		FindRecord(&h, b, 0, func(int64) bool { return false })
		r, err := NewReader(b, 1<<20)
		for err == nil && r.Next() {
			want := r.Record()
			_, timestamp, found := FindRecord(&h, b, want.Offset, func(int64) bool { return true })
			if !found || timestamp != want.Timestamp {
				t.Fatalf("offset %d: found %v at time %d, want %d", want.Offset, found, timestamp, want.Timestamp)
			}
		}
	})
}
