package batch

import (
	"bytes"
	"testing"
)

// FuzzWalker verifies that Walker and Reader return the same records.
func FuzzWalker(f *testing.F) {
	addSeeds(f)
	f.Fuzz(func(t *testing.T, b []byte) {
		h, raw, _, err := Next(b)
		if err != nil {
			return
		}
		var w Walker
		defer w.Close()
		var briefs []RecordSummary
		err = w.Open(&h, raw)
		for r := (RecordSummary{}); err == nil && w.Next(&r); {
			r.Key, r.Raw = bytes.Clone(r.Key), bytes.Clone(r.Raw)
			briefs = append(briefs, r)
		}
		if err == nil {
			err = w.Err()
		}
		r, readErr := NewReader(raw, OutputCap(len(raw)))
		i := 0
		for readErr == nil && r.Next() {
			rec := r.Record()
			if i >= len(briefs) {
				t.Fatalf("the walker has %d records", i)
			}
			got := briefs[i]
			if offset := h.BaseOffset + int64(got.OffsetDelta); offset != rec.Offset {
				t.Fatalf("record %d: the walker has offset %d, the reader %d", i, offset, rec.Offset)
			}
			if !bytes.Equal(got.Key, rec.Key) {
				t.Fatalf("record %d: the walker has key %q, the reader %q", i, got.Key, rec.Key)
			}
			if want := rec.Value != nil; got.HasValue != want {
				t.Fatalf("record %d: the walker finds a value: %t, the reader: %t", i, got.HasValue, want)
			}
			i++
		}
		if readErr == nil {
			readErr = r.Err()
		}
		if (err == nil) != (readErr == nil) {
			t.Fatalf("walker returned %v, reader returned %v", err, readErr)
		}
	})
}

// FuzzControl parses arbitrary bytes as a control record key and as a marker batch.
func FuzzControl(f *testing.F) {
	f.Add(AppendControlKey(nil, ControlCommit), []byte{0, 0, 0, 0, 0, 7})
	f.Add([]byte{}, []byte{})
	f.Fuzz(func(t *testing.T, key, value []byte) {
		kind, err := ParseControlKey(key)
		o := NoProducer()
		o.Control = true
		b := NewBuilder(o)
		b.Append(1, key, value)
		m, _, ok, markerErr := ParseMarker(b.Build(nil))
		if err != nil && markerErr == nil {
			t.Fatalf("key was rejected (%v) but marker was accepted: %+v", err, m)
		}
		if ok && m.Commit != (kind == ControlCommit) {
			t.Fatalf("%v became %+v", kind, m)
		}
	})
}
