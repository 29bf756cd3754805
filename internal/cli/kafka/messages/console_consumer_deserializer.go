package messages

import (
	"encoding/binary"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// deserializer converts bytes to the text that Java prints for the result of a built-in deserializer.
type deserializer func([]byte) (string, error)

// findDeserializer returns the deserializer for a class name. It returns nil, which means that bytes are printed
// unchanged, if class is empty or is not built in. The latter case also logs an error.
func findDeserializer(env *process.Env, class string) deserializer {
	if class == "" {
		return nil
	}

	name, builtIn := strings.CutPrefix(class, "org.apache.kafka.common.serialization.")
	if d, ok := deserializers()[name]; ok && builtIn {
		return d
	}

	env.LogException("ERROR", "Unable to instantiate a deserializer from "+class, "org.apache.kafka.tools.consumer.DefaultMessageFormatter",
		&java.Exception{Class: "java.lang.ClassNotFoundException", Text: class})
	return nil
}

func deserializers() map[string]deserializer {
	return map[string]deserializer{
		"StringDeserializer":    func(b []byte) (string, error) { return strings.ToValidUTF8(string(b), "\uFFFD"), nil },
		"ByteArrayDeserializer": func(b []byte) (string, error) { return string(b), nil },
		"ByteBufferDeserializer": func(b []byte) (string, error) {
			return fmt.Sprintf("java.nio.HeapByteBuffer[pos=0 lim=%d cap=%d]", len(b), len(b)), nil
		},
		"BytesDeserializer": func(b []byte) (string, error) { return java.EscapedBytes(b), nil },
		"ShortDeserializer": fixedSize("ShortDeserializer", 2, func(b []byte) string {
			return strconv.Itoa(int(int16(binary.BigEndian.Uint16(b))))
		}),
		"IntegerDeserializer": fixedSize("IntegerDeserializer", 4, func(b []byte) string {
			return strconv.Itoa(int(int32(binary.BigEndian.Uint32(b))))
		}),
		"LongDeserializer": fixedSize("LongDeserializer", 8, func(b []byte) string {
			return strconv.FormatInt(int64(binary.BigEndian.Uint64(b)), 10)
		}),
		// The messages of Kafka's FloatDeserializer and DoubleDeserializer do not name the class either.
		"FloatDeserializer": fixedSize("Deserializer", 4, func(b []byte) string {
			return java.Double(float64(math.Float32frombits(binary.BigEndian.Uint32(b))), 32)
		}),
		"DoubleDeserializer": fixedSize("Deserializer", 8, func(b []byte) string {
			return java.Double(math.Float64frombits(binary.BigEndian.Uint64(b)), 64)
		}),
		"BooleanDeserializer": booleanText,
		"UUIDDeserializer":    uuidText,
		"VoidDeserializer": func([]byte) (string, error) {
			return "", java.IllegalArgument("Data should be null for a VoidDeserializer.")
		},
	}
}

func serializationError(text string) error {
	return &java.Exception{Class: java.ErrorsPackage + "SerializationException", Text: text}
}

// fixedSize returns a deserializer for values of exactly size bytes. name is the class that its error message names.
func fixedSize(name string, size int, text func([]byte) string) deserializer {
	return func(b []byte) (string, error) {
		if len(b) != size {
			return "", serializationError(fmt.Sprintf("Size of data received by %s is not %d", name, size))
		}
		return text(b), nil
	}
}

func booleanText(b []byte) (string, error) {
	switch {
	case len(b) != 1:
		return "", serializationError("Size of data received by BooleanDeserializer is not 1")
	case b[0] == 0:
		return "false", nil
	case b[0] == 1:
		return "true", nil
	}
	return "", serializationError(fmt.Sprintf("Unexpected byte received by BooleanDeserializer: %d", int8(b[0])))
}

var uuidPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[0-9a-fA-F]{1,8}-[0-9a-fA-F]{1,4}-[0-9a-fA-F]{1,4}-[0-9a-fA-F]{1,4}-[0-9a-fA-F]{1,12}$`)
})

// uuidText parses a UUID and pads its groups with zeros, like java.util.UUID.
func uuidText(b []byte) (string, error) {
	if !uuidPattern().Match(b) {
		return "", serializationError("Error parsing data into UUID")
	}

	groups := strings.Split(strings.ToLower(string(b)), "-")
	for i, width := range []int{8, 4, 4, 4, 12} {
		groups[i] = strings.Repeat("0", width-len(groups[i])) + groups[i]
	}
	return strings.Join(groups, "-"), nil
}
