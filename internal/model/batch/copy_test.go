package batch

import (
	"bytes"
	"reflect"
	"testing"
)

func TestCopyRecordsKeepsWantedRecordsOfLimitedSize(t *testing.T) {
	t.Parallel()
	records := []Record{
		{Value: []byte("before the range")},
		{Key: []byte{}, Value: []byte("small"), Headers: []RecordHeader{{Key: "h", Value: []byte("v")}}},
		{Value: bytes.Repeat([]byte("large"), 100_000), Headers: []RecordHeader{}},
		{Value: make([]byte, 5<<20)},
		{Headers: make([]RecordHeader, 300_000)},
		{Value: []byte("after the range")},
	}
	for _, codec := range []Codec{None, Zstd} {
		o := NoProducer()
		o.Codec, o.Level = codec, DefaultLevel
		builder := NewBuilder(o)
		for _, r := range records {
			builder.Append(1, r.Key, r.Value, r.Headers...)
		}
		b := builder.Build(nil)
		header, _ := ParseHeader(b)

		var got []Record
		var omitted []int64
		err := CopyRecords(&header, b, false, 1, 4, func(r Record, _ int, tooLarge bool) bool {
			got = append(got, r)
			if tooLarge {
				omitted = append(omitted, r.Offset)
			}
			return true
		})
		if err != nil || len(got) != 4 {
			t.Fatalf("%v: copied %d records: %v", codec, len(got), err)
		}

		for i, want := range records[1:3] {
			want.Offset = int64(i + 1)
			if !reflect.DeepEqual(got[i], want) {
				t.Errorf("%v: record %d differs", codec, want.Offset)
			}
		}
		if want := map[Codec][]int64{None: {4}, Zstd: {3, 4}}[codec]; !reflect.DeepEqual(omitted, want) {
			t.Errorf("%v: records %v were too large, want %v", codec, omitted, want)
		}
	}
}

// FuzzCopyRecords compares CopyRecords with Reader.
func FuzzCopyRecords(f *testing.F) {
	for codec := range Zstd + 1 {
		_, b := batchOfKeys(codec, nil, []byte{}, []byte("a"))
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		header, raw, _, err := Next(b)
		if err != nil {
			return
		}

		reader, err := NewReader(raw, OrdinaryOutput)
		_ = CopyRecords(&header, raw, true, header.BaseOffset, header.LastOffset(), func(got Record, _ int, tooLarge bool) bool {
			if err != nil || !reader.Next() || tooLarge {
				return true // the reader fails if any part of the stream is invalid
			}
			want := reader.Record()
			if got.Offset != want.Offset || !bytes.Equal(got.Key, want.Key) || !bytes.Equal(got.Value, want.Value) {
				t.Errorf("got %+v, want %+v", got, want)
			}
			return true
		})
	})
}
