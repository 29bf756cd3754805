package wire

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
)

// readTags decodes tagged fields in which tag 1 is a compact string.
func readTags(b []byte) (tags []uint32, text string, r *Reader) {
	r = NewReader(b)
	for t := r.tags(); t.next(r); {
		tags = append(tags, t.tag)
		if t.tag == 1 {
			text = r.CompactString()
		} else {
			t.skip(r)
		}
	}
	return tags, text, r
}

func TestTags(t *testing.T) {
	tags, text, r := readTags([]byte{3, 0, 2, 9, 9, 1, 3, 3, 'h', 'i', 0x80, 0x01, 0, 'e', 'n', 'd'})
	if err := r.Err(); err != nil {
		t.Fatal(err)
	}
	if want := []uint32{0, 1, 128}; !slices.Equal(tags, want) {
		t.Errorf("got tags %d, want %d", tags, want)
	}
	if text != "hi" {
		t.Errorf("tag 1 is %q, want hi", text)
	}
	if rest := string(r.Rest()); rest != "end" {
		t.Errorf("%q follows the tags, want end", rest)
	}
}

// TestBadTags verifies that invalid tagged fields are rejected.
func TestBadTags(t *testing.T) {
	for name, b := range map[string][]byte{
		"count 2^28-1":                  {0xff, 0xff, 0xff, 0x7f, 0, 0},
		"count 2^32-1":                  {0xff, 0xff, 0xff, 0xff, 0x0f, 0},
		"count exceeds remaining bytes": {3, 0, 0, 1, 0, 2},
		"count above MaxTaggedFields":   append(AppendUVarint(nil, MaxTaggedFields+1), make([]byte, 4*MaxTaggedFields)...),
		"duplicate":                     {2, 5, 0, 5, 0},
		"descending":                    {2, 5, 0, 4, 0},
		"size exceeds remaining bytes":  {1, 5, 3, 0, 0},
		"size of 2^32-1":                {1, 5, 0xff, 0xff, 0xff, 0xff, 0x0f},
		"known field longer than size":  {1, 1, 1, 3, 'h', 'i'},
		"known field shorter than size": {1, 1, 4, 3, 'h', 'i', 0},
		"string extends past its field": {1, 1, 2, 3, 'h', 'i', 'x', 'x'},
		"truncated section":             {2, 5, 1, 0, 6},
		"nothing":                       {},
	} {
		if _, _, r := readTags(b); !errors.Is(r.Err(), ErrMalformed) || r.Remaining() != 0 {
			t.Errorf("%s: %v, %d left", name, r.Err(), r.Remaining())
		}
	}
}

func TestSkipTags(t *testing.T) {
	r := NewReader([]byte{1, 5, 2, 9, 9, 7})
	r.skipTags()
	if r.Err() != nil || r.Int8() != 7 {
		t.Errorf("%v", r.Err())
	}
}

// TestLongTaggedField covers fields longer than 127 bytes, whose size needs more than the reserved byte.
func TestLongTaggedField(t *testing.T) {
	for _, n := range []int{0, 126, 127, 128, 16383, 16384, 30000} {
		long := strings.Repeat("x", n)
		dst, field := beginTag([]byte("prefix\x01"), 1)
		dst = endTag(AppendCompactString(dst, long), field)
		dst = append(dst, "end"...)
		if !bytes.HasPrefix(dst, []byte("prefix\x01")) {
			t.Fatalf("%d: prefix became % x", n, dst[:7])
		}
		_, text, r := readTags(dst[6:])
		if err := r.Err(); err != nil {
			t.Errorf("%d: %v", n, err)
		} else if text != long {
			t.Errorf("%d: got another text of %d bytes, want the %d that were written", n, len(text), len(long))
		} else if rest := string(r.Rest()); rest != "end" {
			t.Errorf("%d: %.20q follows the tags, want end", n, rest)
		}
	}
}
