package serde

import (
	"encoding/binary"
	"errors"
	"unicode/utf8"

	"github.com/tinylib/msgp/msgp"
)

// Detector is the Auto deserializer. It selects a format for each input separately.
type Detector struct{}

var errUnknownFormat = errors.New("unknown binary format")

// Deserialize tries, in this order: text, a MessagePack or CBOR map or array that spans the whole
// input, and by size an int, a long or a UUID. Floating-point numbers cannot be distinguished from
// integers and are never detected.
func (Detector) Deserialize(data []byte) (Value, error) {
	if IsText(data) {
		return Value{Format: String, Text: data}, nil
	}
	for _, name := range candidates(data) {
		if v, err := name.Deserialize(data); err == nil {
			return v, nil
		}
	}
	return Value{}, errUnknownFormat
}

// candidates returns the possible formats of non-empty binary data, most likely first.
func candidates(data []byte) []builtin {
	var names []builtin
	_, entries, err := msgp.ReadMapHeaderBytes(data)
	isMap := err == nil
	stringKeys := isMap && msgp.NextType(entries) == msgp.StrType
	if stringKeys {
		names = append(names, MessagePack)
	}

	major := data[0] >> 5 // the major type of CBOR
	if major == cborMap || (len(data) > 3 && string(data[:3]) == cborMagic) {
		names = append(names, CBOR)
	}

	if len(data) == 16 && data[8]>>6 == 0b10 { // the variant of RFC 9562
		return append(names, UUID)
	}

	if msgp.NextType(data) == msgp.ArrayType {
		names = append(names, MessagePack)
	}
	if major == cborArray {
		names = append(names, CBOR)
	}
	if isMap && !stringKeys { // a CBOR array of short strings also looks like this
		names = append(names, MessagePack)
	}

	switch len(data) {
	case 4:
		names = append(names, Int)
	case 8:
		names = append(names, Long)
	case 16:
		names = append(names, UUID)
	}
	return names
}

// IsText reports whether data is UTF-8 without control characters other than whitespace and escape.
func IsText(data []byte) bool {
	for rest := data; len(rest) > 0; rest = rest[1:] {
		for len(rest) > 8 && !hasControl(binary.LittleEndian.Uint64(rest)) {
			rest = rest[8:]
		}
		if c := rest[0]; c < 0x20 && c != '\n' && c != '\r' && c != '\t' && c != 0x1b {
			return false
		}
	}
	return utf8.Valid(data)
}

// hasControl reports whether any of eight bytes is below 0x20. Only such a byte starts a borrow, which sets its high bit.
func hasControl(word uint64) bool { return (word-0x2020202020202020)&^word&0x8080808080808080 != 0 }
