package wire

import (
	"bytes"
	"reflect"
	"testing"
)

// rounds is the number of random messages for each type and version.
const rounds = 15

func TestRoundTripKeepsEveryFieldOfTheVersion(t *testing.T) {
	fill := newFiller(7)
	forEachVersion(t, func(t *testing.T, info messageInfo, version int16) {
		for range rounds {
			m, back := info.new(), info.new()
			fill.fill(reflect.ValueOf(m).Elem())
			body := m.Append(nil, version)
			mustDecode(t, back, body, version)
			if d := difference(m, back, version); d != "" {
				t.Fatalf("version %d: %s", version, d)
			}
			if again := back.Append(nil, version); !bytes.Equal(again, body) {
				t.Fatalf("version %d: % x became % x", version, body, again)
			}
		}
	})
}

// TestDecodeIntoUsedMessage verifies that decoding into a used message leaves no stale values.
func TestDecodeIntoUsedMessage(t *testing.T) {
	fill := newFiller(8)
	forEachVersion(t, func(t *testing.T, info messageInfo, version int16) {
		used := info.new()
		for range rounds {
			fill.fill(reflect.ValueOf(used).Elem())
			m := info.new()
			fill.fill(reflect.ValueOf(m).Elem())
			mustDecode(t, used, m.Append(nil, version), version)
			if d := difference(m, used, version); d != "" {
				t.Fatalf("version %d: %s", version, d)
			}
		}
	})
}

// TestTruncatedBody verifies that a message truncated at any position is rejected.
func TestTruncatedBody(t *testing.T) {
	fill := newFiller(9)
	forEachVersion(t, func(t *testing.T, info messageInfo, version int16) {
		m := info.new()
		fill.fill(reflect.ValueOf(m).Elem())
		body := m.Append(nil, version)
		for n := range min(len(body), 200) {
			r := NewReader(body[:n])
			info.new().Decode(r, version)
			if r.Err() == nil {
				t.Fatalf("version %d: decoding succeeded with only %d of %d bytes", version, n, len(body))
			}
		}
	})
}

// TestAppendKeepsPrefix verifies that Append neither overwrites nor depends on the existing bytes.
func TestAppendKeepsPrefix(t *testing.T) {
	fill := newFiller(10)
	forEachVersion(t, func(t *testing.T, info messageInfo, version int16) {
		m := info.new()
		fill.fill(reflect.ValueOf(m).Elem())
		body := m.Append(nil, version)
		prefixed := m.Append([]byte("prefix"), version)
		if string(prefixed) != "prefix"+string(body) {
			t.Fatalf("version %d: % x appended to a prefix is % x", version, body, prefixed)
		}
	})
}

// TestInvalidVersions verifies that invalid versions do not cause a panic.
func TestInvalidVersions(t *testing.T) {
	fill := newFiller(11)
	for _, info := range allMessages {
		m := info.new()
		fill.fill(reflect.ValueOf(m).Elem())
		body := m.Append(nil, info.high)
		for _, version := range []int16{-32768, -1, info.low - 1, info.high + 1, 32767} {
			info.new().Decode(NewReader(body), version)
			m.Append(nil, version)
		}
	}
}
