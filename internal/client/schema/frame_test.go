package schema

import (
	"bytes"
	"slices"
	"testing"
)

func TestWireFormat(t *testing.T) {
	guid := ID{GUID: [16]byte{0xab, 15: 1}}
	for _, c := range []struct {
		name    string
		t       Type
		id      ID
		message []int
		want    string
	}{
		{"Avro", Avro, ID{Number: 258}, nil, "\x00\x00\x00\x01\x02"},
		{"first message", Protobuf, ID{Number: 1}, []int{0}, "\x00\x00\x00\x00\x01\x00"},
		{"nested message", Protobuf, ID{Number: 1}, []int{1, 0}, "\x00\x00\x00\x00\x01\x04\x02\x00"},
		{"GUID", JSON, guid, nil, "\x01" + string(guid.GUID[:])},
	} {
		prefix := c.t.AppendID(nil, c.id, c.message)
		if string(prefix) != c.want {
			t.Errorf("%s: AppendID = %q, want %q", c.name, prefix, c.want)
		}
		// The payload starts like a prefix, which must be ignored if there is a header.
		payload := []byte("\x00\x00\x00\x00\x09\x00data")
		for _, in := range [][2][]byte{{slices.Concat(prefix, payload), nil}, {payload, prefix}} {
			id, _, ok := Unframe(in[0], in[1])
			if !ok || id != c.id {
				t.Errorf("%s: Unframe(%q) = %v, %t, want %v, true", c.name, in, id, ok, c.id)
			}
			message, got, err := c.t.Payload(in[0], in[1])
			if err != nil {
				t.Errorf("%s: Payload(%q): %v", c.name, in, err)
			}
			if !slices.Equal(message, c.message) {
				t.Errorf("%s: %q has message index %v, want %v", c.name, in, message, c.message)
			}
			if !bytes.Equal(got, payload) {
				t.Errorf("%s: %q has payload %q, want %q", c.name, in, got, payload)
			}
		}
	}
	if got, want := guid.String(), "ab000000-0000-0000-0000-000000000001"; got != want {
		t.Errorf("String() = %s, want %s", got, want)
	}
}

func FuzzWireFormat(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x00\x01\x04\x02\x00data"))
	f.Add([]byte("\x00\x00\x00\x00\x01\xfe\xff\xff\xff\x0f"))
	f.Fuzz(func(t *testing.T, data []byte) {
		id, _, ok := Unframe(data, nil)
		message, payload, err := Protobuf.Payload(data, nil)
		if err != nil {
			return
		}
		if !ok {
			t.Fatalf("Unframe rejects %q, which Payload accepts", data)
		}
		again, _, err := Protobuf.Payload(payload, Protobuf.AppendID(nil, id, message))
		if err != nil {
			t.Fatalf("decoding message index %v: %v", message, err)
		}
		if !slices.Equal(again, message) {
			t.Errorf("message index %v came back as %v", message, again)
		}
	})
}
