package dumplog

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// textDecoder converts a key or a value to text.
type textDecoder func([]byte) (string, error)

// decoderOf returns one of Kafka's built-in decoders by class name. The class names of older versions are also
// accepted.
func decoderOf(class string) (textDecoder, error) {
	name := class[strings.LastIndexByte(class, '.')+1:]
	if pkg := strings.TrimSuffix(class, name); pkg != "org.apache.kafka.tools.api." && pkg != "kafka.serializer." {
		name = "" // not a built-in class
	}

	switch name {
	case "StringDecoder":
		return func(b []byte) (string, error) { return java.Text(b), nil }, nil
	case "IntegerDecoder":
		return numberDecoder(4, func(b []byte) int64 { return int64(int32(binary.BigEndian.Uint32(b))) }), nil
	case "LongDecoder":
		return numberDecoder(8, func(b []byte) int64 { return int64(binary.BigEndian.Uint64(b)) }), nil
	case "DefaultDecoder":
		// Java prints the array's identity hash here, which is not useful.
		return func(b []byte) (string, error) { return java.EscapedBytes(b), nil }, nil
	}
	return nil, &java.Exception{Class: "java.lang.RuntimeException", Text: "Failed to load decoder class"}
}

// numberDecoder returns a decoder that reads a number from the first size bytes.
func numberDecoder(size int, number func([]byte) int64) textDecoder {
	return func(b []byte) (string, error) {
		if len(b) < size {
			return "", java.BareException("java.nio.BufferUnderflowException",
				fmt.Sprintf("Cannot decode a value of %d bytes as a %d-byte number", len(b), size))
		}
		return strconv.FormatInt(number(b), 10), nil
	}
}

// plainRecord decodes keys and values independently of each other.
func plainRecord(key, value textDecoder) recordParser {
	return func(r *batch.Record) (recordText, error) {
		var text recordText
		var err error
		if r.Key != nil {
			if text.key, err = decodeText(key, r.Key); err != nil {
				return text, err
			}
		}
		if r.Value != nil {
			text.value, err = decodeText(value, r.Value)
		}
		return text, err
	}
}

func decodeText(decode textDecoder, b []byte) (*string, error) {
	s, err := decode(b)
	return &s, err
}
