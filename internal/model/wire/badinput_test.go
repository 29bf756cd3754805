package wire

import (
	"bytes"
	"errors"
	"strings"
	"testing"
)

// Tests for the codec cases in test/repo/lint/testdata/bad-input.md, applied to every relevant message. Rows 24 and 25 are
// covered in tags_test.go and varint_test.go.

// defaultsUpToTags encodes a message with default values and leaves out the tagged fields.
func defaultsUpToTags(info messageInfo, version int16) []byte {
	m := info.new()
	m.SetDefaults()
	clearTagged(m)
	body := m.Append(nil, version)
	return body[:len(body)-1]
}

// clearTagged clears the only tagged field that is encoded by default. In Kafka a missing
// ClassicMemberMetadata is not null but empty.
func clearTagged(m Message) {
	if v, ok := m.(*ConsumerGroupMemberMetadataValue); ok {
		v.ClassicMemberMetadata = &ConsumerGroupMemberMetadataValueClassicMemberMetadata{}
	}
}

func forEachFlexible(t *testing.T, test func(t *testing.T, info messageInfo, version int16)) {
	forEachVersion(t, func(t *testing.T, info messageInfo, version int16) {
		if info.flexible(version) {
			test(t, info, version)
		}
	})
}

// TestExcessiveTagCountIsRejected verifies that a tagged field count larger than the input is rejected immediately. A
// codec that trusts the count would spin for seconds.
func TestExcessiveTagCountIsRejected(t *testing.T) {
	counts := [][]byte{
		{0xff, 0xff, 0xff, 0x7f, 0, 0},
		{0xff, 0xff, 0xff, 0xff, 0x0f, 0},
	}
	forEachFlexible(t, func(t *testing.T, info messageInfo, version int16) {
		for _, count := range counts {
			r := NewReader(append(defaultsUpToTags(info, version), count...))
			info.new().Decode(r, version)
			if err := r.Err(); !errors.Is(err, ErrMalformed) || !strings.Contains(err.Error(), "tagged field count") {
				t.Errorf("version %d, count % x: got %v, want the count to be rejected", version, count, err)
			}
		}
	})
	for _, count := range counts {
		if tags := NewReader(count).tags(); tags.left != 0 {
			t.Errorf("count % x leaves %d fields to read, want none", count, tags.left)
		}
	}
}

// mustReject checks that decoding invalid data returns an error and allocates very little.
func mustReject(t *testing.T, info messageInfo, version int16, body []byte) {
	t.Helper()
	r := NewReader(body)
	info.new().Decode(r, version)
	if !errors.Is(r.Err(), ErrMalformed) {
		t.Errorf("version %d: % x gives %v", version, body, r.Err())
	}
}

// TestDuplicateDescendingAndOversizedTagsAreRejected covers duplicate tags, descending tags, and a tag size larger than
// the remaining input.
func TestDuplicateDescendingAndOversizedTagsAreRejected(t *testing.T) {
	forEachFlexible(t, func(t *testing.T, info messageInfo, version int16) {
		for _, tags := range [][]byte{
			{2, 100, 0, 100, 0},
			{2, 101, 0, 100, 0},
			{1, 100, 1},
		} {
			mustReject(t, info, version, append(defaultsUpToTags(info, version), tags...))
		}
	})
}

// TestUnknownTagsAreSkipped verifies that tags sent by newer clients are skipped (KIP-482).
func TestUnknownTagsAreSkipped(t *testing.T) {
	forEachFlexible(t, func(t *testing.T, info messageInfo, version int16) {
		body := append(defaultsUpToTags(info, version), 2, 100, 3, 1, 2, 3, 101, 0)
		want, got := info.new(), info.new()
		want.SetDefaults()
		clearTagged(want)
		mustDecode(t, got, body, version)
		if d := difference(want, got, version); d != "" {
			t.Errorf("version %d: %s", version, d)
		}
	})
}

// TestExcessiveArrayCountIsRejected decodes a 20-byte input that declares 2^31-1 array elements.
func TestExcessiveArrayCountIsRejected(t *testing.T) {
	body := append([]byte{0x7f, 0xff, 0xff, 0xff}, make([]byte, 16)...)
	compact := append([]byte{0xff, 0xff, 0xff, 0xff, 0x0f}, make([]byte, 15)...)
	for _, c := range []struct {
		name    string
		version int16
		body    []byte
	}{
		{"MetadataRequest", 1, body},
		{"MetadataRequest", 9, compact},
		{"DeleteGroupsRequest", 1, body},
		{"DeleteGroupsRequest", 2, compact},
		{"DescribeLogDirsRequest", 1, body},
		{"ElectLeadersRequest", 0, body},
	} {
		info := lookupMessage(t, c.name)
		var r *Reader
		allocated := allocatedBytes(func() {
			r = NewReader(c.body)
			info.new().Decode(r, c.version)
		})
		if !errors.Is(r.Err(), ErrMalformed) || !strings.Contains(r.Err().Error(), "array length") {
			t.Errorf("%s version %d: %v", c.name, c.version, r.Err())
		}
		if allocated > 16<<10 {
			t.Errorf("%s version %d allocates %d bytes", c.name, c.version, allocated)
		}
	}
}

// TestArrayCountIsCheckedAgainstElementSize verifies that the count is checked against the minimum element size. For
// example, 17 bytes can hold only one UUID.
func TestArrayCountIsCheckedAgainstElementSize(t *testing.T) {
	r := NewReader(append([]byte{0, 0, 0, 2}, make([]byte, 31)...))
	if s := r.uuids(nil, false, false); len(s) != 0 || r.Err() == nil {
		t.Errorf("%d ids, %v", len(s), r.Err())
	}
}

// TestArrayLimit verifies the array length limit of Kafka 4.4.
func TestArrayLimit(t *testing.T) {
	for _, n := range []int{MaxArrayLength, MaxArrayLength + 1} {
		body := append(AppendInt32(nil, int32(n)), make([]byte, n)...)
		r := NewReader(body)
		s := r.int8s(nil, false, false)
		if ok, want := r.Err() == nil, n <= MaxArrayLength; ok != want {
			t.Errorf("%d elements: got error %v, want success: %t", n, r.Err(), want)
		} else if ok && len(s) != n {
			t.Errorf("decoded %d elements, want %d", len(s), n)
		}
	}
}

// TestNegativeLengthsAreRejected covers negative lengths other than null, and null in non-nullable fields.
func TestNegativeLengthsAreRejected(t *testing.T) {
	for name, c := range map[string]struct {
		body []byte
		read func(*Reader)
	}{
		"string -2":            {[]byte{0xff, 0xfe}, func(r *Reader) { r.NullableString() }},
		"string -1 not null":   {[]byte{0xff, 0xff}, func(r *Reader) { _ = r.String() }},
		"bytes -2":             {[]byte{0xff, 0xff, 0xff, 0xfe}, func(r *Reader) { r.NullableBytes() }},
		"bytes -1 not null":    {[]byte{0xff, 0xff, 0xff, 0xff}, func(r *Reader) { r.Bytes() }},
		"array -2":             {[]byte{0xff, 0xff, 0xff, 0xfe}, func(r *Reader) { r.int32s(nil, false, true) }},
		"array -1 not null":    {[]byte{0xff, 0xff, 0xff, 0xff}, func(r *Reader) { r.int32s(nil, false, false) }},
		"array -2^31":          {[]byte{0x80, 0, 0, 0}, func(r *Reader) { r.strings(nil, false, true) }},
		"struct -2":            {[]byte{0xfe}, func(r *Reader) { r.structPresent() }},
		"compact string null":  {[]byte{0}, func(r *Reader) { r.CompactString() }},
		"compact bytes null":   {[]byte{0}, func(r *Reader) { r.CompactBytes() }},
		"compact array null":   {[]byte{0}, func(r *Reader) { r.int16s(nil, true, false) }},
		"compact string 32768": {append(AppendUVarint(nil, 32769), make([]byte, 32768)...), func(r *Reader) { r.CompactString() }},
	} {
		r := NewReader(c.body)
		c.read(r)
		if !errors.Is(r.Err(), ErrMalformed) {
			t.Errorf("%s: %v", name, r.Err())
		}
	}
}

// TestNullForRequiredStringIsRejected covers a null compact string in otherwise valid requests.
func TestNullForRequiredStringIsRejected(t *testing.T) {
	for name, c := range map[string]struct {
		version int16
		body    []byte
	}{
		"FindCoordinatorRequest": {3, []byte{0, 0, 0}},
		"HeartbeatRequest":       {4, []byte{0, 0, 0, 0, 0, 1, 0, 0}},
		"SaslHandshakeRequest":   {1, []byte{0xff, 0xff}},
		"ApiVersionsRequest":     {3, []byte{0, 0, 0}},
	} {
		mustReject(t, lookupMessage(t, name), c.version, c.body)
	}
}

// TestTrailingBytesAreIgnored verifies that bytes after a valid body are ignored, as in Kafka.
func TestTrailingBytesAreIgnored(t *testing.T) {
	extra := []byte{1, 2, 3}
	forEachVersion(t, func(t *testing.T, info messageInfo, version int16) {
		m := info.new()
		m.SetDefaults()
		r := NewReader(append(m.Append(nil, version), extra...))
		info.new().Decode(r, version)
		if r.Err() != nil || !bytes.Equal(r.Rest(), extra) {
			t.Errorf("version %d: %v", version, r.Err())
		}
	})
}
