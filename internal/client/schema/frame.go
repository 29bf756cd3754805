package schema

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
)

// Confluent's wire format identifies the schema of a key or value in one of two places: in a prefix of the data, or in
// a record header. Both have the same layout:
//
//	magic byte 0, 4-byte big-endian ID | magic byte 1, 16-byte GUID
//	Protobuf only: the message index, as zigzag varints with a leading count; a count of 0 means [0]
const (
	magicNumber = 0
	magicGUID   = 1
)

// Names of the record headers that contain a schema ID.
const (
	KeyHeader   = "__key_schema_id"
	ValueHeader = "__value_schema_id"
)

// maxMessageIndex limits the length of a message index, which is the nesting depth of a message declaration.
const maxMessageIndex = 100

var errMessageIndex = errors.New("invalid Protobuf message index")

// ID identifies a registered schema. Exactly one field is set.
type ID struct {
	Number int32
	GUID   [16]byte
}

// IsGUID reports whether the schema is identified by its GUID.
func (id ID) IsGUID() bool { return id.GUID != [16]byte{} }

// String returns the number in decimal, or the GUID in the hyphenated form that the REST API uses.
func (id ID) String() string {
	if g := id.GUID; id.IsGUID() {
		return fmt.Sprintf("%x-%x-%x-%x-%x", g[:4], g[4:6], g[6:8], g[8:10], g[10:])
	}
	return strconv.Itoa(int(id.Number))
}

// Header returns the name of the record header that contains the schema ID of the key or the value.
func Header(key bool) string {
	if key {
		return KeyHeader
	}
	return ValueHeader
}

// Unframe returns the schema ID of a key or value, and the bytes that follow the ID. header is the value of the record's
// last schema ID header, or nil. As in Confluent's deserializers, a header takes precedence over a prefix of data.
func Unframe(data, header []byte) (id ID, rest []byte, ok bool) {
	if header != nil {
		data = header
	}

	switch {
	case len(data) >= 5 && data[0] == magicNumber:
		return ID{Number: int32(binary.BigEndian.Uint32(data[1:]))}, data[5:], true
	case len(data) >= 17 && data[0] == magicGUID:
		id.GUID = [16]byte(data[1:])
		return id, data[17:], id.IsGUID() // an ID cannot represent the zero GUID
	}
	return ID{}, nil, false
}

// MessageIndex decodes the Protobuf message index at the start of b.
func MessageIndex(b []byte) (message []int, rest []byte, err error) {
	count, n := binary.Varint(b)
	if n <= 0 || count < 0 || count > maxMessageIndex {
		return nil, nil, errMessageIndex
	}

	b = b[n:]
	if count == 0 {
		return []int{0}, b, nil
	}

	for range count {
		i, n := binary.Varint(b)
		if n <= 0 || i < 0 || i != int64(int32(i)) {
			return nil, nil, errMessageIndex
		}
		message = append(message, int(i))
		b = b[n:]
	}
	return message, b, nil
}

// Payload returns the message index and the serialized data of a key or value whose schema has type t. See Unframe for
// the other arguments.
func (t Type) Payload(data, header []byte) (message []int, payload []byte, err error) {
	_, payload, ok := Unframe(data, header)
	if !ok {
		return nil, nil, errors.New("the data has no schema ID")
	}

	if t == Protobuf {
		if message, payload, err = MessageIndex(payload); err != nil {
			return nil, nil, err
		}
	}

	// With a header, the data has no prefix: both the ID and the message index have come from the header.
	if header != nil {
		payload = data
	}
	return message, payload, nil
}

// AppendID appends the prefix or the header value that identifies a schema of type t. message is used only by Protobuf.
func (t Type) AppendID(b []byte, id ID, message []int) []byte {
	if id.IsGUID() {
		b = append(append(b, magicGUID), id.GUID[:]...)
	} else {
		b = binary.BigEndian.AppendUint32(append(b, magicNumber), uint32(id.Number))
	}

	switch {
	case t != Protobuf:
		return b
	case len(message) == 0 || (len(message) == 1 && message[0] == 0):
		return append(b, 0)
	}

	b = binary.AppendVarint(b, int64(len(message)))
	for _, i := range message {
		b = binary.AppendVarint(b, int64(i))
	}
	return b
}
