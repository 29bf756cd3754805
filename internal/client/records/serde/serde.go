package serde

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"runtime"
	"strconv"
	"unicode/utf8"
)

// Deserializer converts serialized data to text.
type Deserializer interface {
	// Deserialize returns an error if data is not in the deserializer's format or exceeds a limit. It
	// must not modify data, but the result may refer to it.
	Deserialize(data []byte) (Value, error)
}

// Value is the result of deserialization.
type Value struct {
	// Format is the name of the deserializer that produced Text. It is never Auto.
	Format string
	// Text is the decoded data. It is the input itself if Format is String.
	Text []byte
}

// Names of the built-in deserializers. Numbers are big-endian, as written by Kafka's serializers.
const (
	Auto        = "auto"
	String      = "string"
	Short       = "short"
	Int         = "int"
	Long        = "long"
	Float       = "float"
	Double      = "double"
	UUID        = "uuid"
	MessagePack = "msgpack"
	CBOR        = "cbor"
	Hex         = "hex"
)

// Schema is the name of the deserializer that uses a schema registry. Package codec implements it.
const Schema = "schema"

// Names returns the names that Lookup accepts.
func Names() []string {
	return []string{Auto, String, Short, Int, Long, Float, Double, UUID, MessagePack, CBOR, Hex}
}

// Lookup returns the deserializer with the given name. The empty name selects Auto.
func Lookup(name string) (Deserializer, bool) {
	if name == "" || name == Auto {
		return Detector{}, true
	}
	_, ok := converters[name]
	return builtin(name), ok
}

var converters = map[string]func([]byte) ([]byte, error){
	String: decodeString, UUID: decodeUUID, MessagePack: decodeMessagePack, CBOR: decodeCBOR, Hex: decodeHex,
	Short: fixed(2, func(b []byte) []byte { return strconv.AppendInt(nil, int64(int16(binary.BigEndian.Uint16(b))), 10) }),
	Int:   fixed(4, func(b []byte) []byte { return strconv.AppendInt(nil, int64(int32(binary.BigEndian.Uint32(b))), 10) }),
	Long:  fixed(8, func(b []byte) []byte { return strconv.AppendInt(nil, int64(binary.BigEndian.Uint64(b)), 10) }),
	Float: fixed(4, func(b []byte) []byte {
		return appendFloat(nil, float64(math.Float32frombits(binary.BigEndian.Uint32(b))), 32)
	}),
	Double: fixed(8, func(b []byte) []byte { return appendFloat(nil, math.Float64frombits(binary.BigEndian.Uint64(b)), 64) }),
}

// Limits of all built-in deserializers except String, which does not copy its input.
const (
	// MaxInputBytes is the maximum size of the serialized data.
	MaxInputBytes = 2 << 20
	// MaxOutputBytes is the maximum size of the decoded text.
	MaxOutputBytes = 8 << 20
	// MaxDepth is the maximum nesting depth of arrays, maps and tags.
	MaxDepth = 64
)

var (
	errTooLarge = errors.New("data is too large to decode")
	errTooDeep  = fmt.Errorf("nesting exceeds %d levels", MaxDepth)
	errTrailing = errors.New("unexpected data after the value")
	errNotUTF8  = errors.New("invalid UTF-8")
)

// largeInput is the size above which a conversion needs one of largeSlots instead of smallSlots. They bound the memory of concurrent
// conversions. Small ones need a bound too, because a schema can turn a few bytes into megabytes.
const largeInput = 16 << 10

var smallSlots, largeSlots = make(chan struct{}, max(runtime.GOMAXPROCS(0), 2)), make(chan struct{}, 2)

// builtin is a deserializer in converters.
type builtin string

// Deserialize implements Deserializer.
func (name builtin) Deserialize(data []byte) (Value, error) {
	var text []byte
	var err error
	if name == String {
		text, err = decodeString(data)
	} else {
		text, err = Convert(data, converters[string(name)])
	}
	if err != nil {
		return Value{}, err
	}
	return Value{Format: string(name), Text: text}, nil
}

// Convert calls convert within MaxInputBytes, MaxOutputBytes and the limit on concurrent conversions. The result
// is nil if there is an error.
func Convert(data []byte, convert func([]byte) ([]byte, error)) ([]byte, error) {
	slots := smallSlots
	if len(data) > MaxInputBytes {
		return nil, errTooLarge
	} else if len(data) > largeInput {
		slots = largeSlots
	}

	slots <- struct{}{}
	defer func() { <-slots }()

	switch out, err := convert(data); {
	case err != nil:
		return nil, err
	case len(out) > MaxOutputBytes:
		return nil, errTooLarge
	default:
		return out, nil
	}
}

func decodeString(data []byte) ([]byte, error) {
	if !utf8.Valid(data) {
		return nil, errNotUTF8
	}
	return data, nil
}

// fixed returns a converter for data of exactly size bytes.
func fixed(size int, format func([]byte) []byte) func([]byte) ([]byte, error) {
	return func(data []byte) ([]byte, error) {
		if len(data) != size {
			return nil, fmt.Errorf("expected %d bytes, got %d", size, len(data))
		}
		return format(data), nil
	}
}

// decodeUUID accepts 16 bytes, or the 36 characters that Kafka's UUIDSerializer writes.
func decodeUUID(b []byte) ([]byte, error) {
	switch {
	case len(b) == 16:
		return fmt.Appendf(nil, "%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:]), nil
	case len(b) == 36 && b[8] == '-' && b[13] == '-' && b[18] == '-' && b[23] == '-' && IsText(b):
		return b, nil
	}
	return nil, fmt.Errorf("expected 16 bytes or a UUID string, got %d bytes", len(b))
}

func decodeHex(data []byte) ([]byte, error) {
	text := make([]byte, 0, 3*len(data))
	for i := range data {
		if i > 0 {
			text = append(text, ' ')
		}
		text = hex.AppendEncode(text, data[i:i+1])
	}
	return text, nil
}

// appendFloat uses an exponent only for very large and very small numbers, like JavaScript.
func appendFloat(out []byte, f float64, bits int) []byte {
	if abs := math.Abs(f); abs != 0 && (abs < 1e-6 || abs >= 1e21) {
		return strconv.AppendFloat(out, f, 'e', -1, bits)
	}
	return strconv.AppendFloat(out, f, 'f', -1, bits)
}
