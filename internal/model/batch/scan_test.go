package batch

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"
)

// plainRecord encodes a record.
func plainRecord(offsetDelta int64, key, value []byte, headers ...[]byte) []byte {
	lengthAnd := func(b, field []byte) []byte {
		if field == nil {
			return appendVarint(b, -1)
		}
		return append(appendVarint(b, int64(len(field))), field...)
	}
	body := appendVarint(appendVarint([]byte{0}, 5), offsetDelta)
	body = lengthAnd(lengthAnd(body, key), value)
	body = appendVarint(body, int64(len(headers)/2))
	for _, h := range headers {
		body = lengthAnd(body, h)
	}
	return append(appendVarint(nil, int64(len(body))), body...)
}

// TestScanAgreesWithWalkRecord verifies that scan and walkRecord agree on valid, truncated, extended and modified records.
func TestScanAgreesWithWalkRecord(t *testing.T) {
	big := func(n int) []byte { return bytes.Repeat([]byte("x"), n) }
	seeds := [][]byte{
		plainRecord(0, []byte("k"), big(windowSize)),
		plainRecord(0, big(2*windowSize), nil),
		plainRecord(0, nil, big(3*windowSize), []byte("h"), big(windowSize), []byte{}, nil),
		plainRecord(0, big(windowSize-10), big(windowSize+10), big(windowSize), []byte("v")),
		plainRecord(0, nil, []byte("small"), []byte("h"), nil),
	}
	rapid.Check(t, func(t *rapid.T) {
		b := bytes.Clone(rapid.SampledFrom(seeds).Draw(t, "record"))
		for range rapid.IntRange(0, 2).Draw(t, "changes") {
			// Length fields are at the front, between the fields and near the end.
			at := rapid.SampledFrom([]int{rapid.IntRange(0, 12).Draw(t, "front"), len(b) - 1 - rapid.IntRange(0, 12).Draw(t, "end"),
				rapid.IntRange(0, len(b)-1).Draw(t, "anywhere")}).Draw(t, "at")
			b[at] ^= byte(rapid.IntRange(1, 255).Draw(t, "bits"))
		}
		b = b[:len(b)-rapid.SampledFrom([]int{0, 0, 0, 1, 7, windowSize}).Draw(t, "cut")%len(b)]
		var want, got recordInfo
		body, _, whole := cutRecord(b)
		wantOK := whole && walkRecord(body, &want)
		w, err := openWindow(Gzip, appendCompressed(nil, b, Gzip, DefaultLevel), 1<<30)
		if err != nil {
			t.Fatal(err)
		}
		defer w.close()
		gotOK, err := w.scan(&got, 0)
		if gotOK && err != nil {
			t.Fatalf("records were read successfully, but with error: %v", err)
		}
		if gotOK != wantOK {
			t.Fatalf("scan accepts the record: %t (%v), walk: %t", gotOK, err, wantOK)
		}
		if wantOK && got != want {
			t.Fatalf("scan returned %+v, walk returned %+v", got, want)
		}
		if cap(w.buf) > 16*windowSize {
			t.Fatalf("the window grew to %d", cap(w.buf))
		}
	})
}

// TestScanTakesNoMemory verifies that a 60 MB record is validated with a small buffer.
func TestScanTakesNoMemory(t *testing.T) {
	b := packed(Gzip, sample(None, 1, 1), appendCompressed(nil, plainRecord(0, []byte("k"), make([]byte, 60<<20)), Gzip, DefaultLevel))
	if _, err := Validate(b, lenient); err != nil { // fills the pools
		t.Fatal(err)
	}
	before := allocated()
	if _, err := Validate(b, lenient); err != nil {
		t.Fatal(err)
	}
	if used := allocated() - before; used > 1<<20 {
		t.Errorf("%d bytes were allocated", used)
	}
}

// The length of a null field is negative, and must not be taken for that of a record.
func TestWindowMayEndAtAnyFieldOfALargeRecord(t *testing.T) {
	for _, codec := range allCodecs[1:] {
		for size := windowSize - 40; size < windowSize; size++ {
			o := NoProducer()
			o.Codec = codec
			b := NewBuilder(o)
			b.Append(testNow, make([]byte, size), nil, RecordHeader{Key: "h"})
			b.Append(testNow-1, nil, make([]byte, windowSize))
			if _, err := Validate(b.Build(nil), lenient); err != nil {
				t.Errorf("%s, a key of %d bytes: %v", codec, size, err)
			}
		}
	}
}

func TestInvalidRecordSizeDoesNotGrowTheWindow(t *testing.T) {
	for _, filler := range []byte{1, 0xff} {
		b := packed(LZ4, sample(None, 1, 1), appendCompressed(nil, bytes.Repeat([]byte{filler}, 4<<20), LZ4, DefaultLevel))
		before := allocated()
		wantKind(t, "size", b, lenient, InvalidRecord)
		if used := allocated() - before; used > 1<<20 {
			t.Errorf("bytes of %#x: allocated %d", filler, used)
		}
	}
}
