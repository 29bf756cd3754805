package batch

import "fmt"

// Codec is a compression type, identified by its ID in the batch attributes.
type Codec uint8

// The codecs that Kafka supports.
const (
	None Codec = iota
	Gzip
	Snappy
	LZ4
	Zstd
)

var codecNames = [...]string{"none", "gzip", "snappy", "lz4", "zstd"}

// String returns the name as in compression.type.
func (c Codec) String() string {
	if int(c) < len(codecNames) {
		return codecNames[c]
	}
	return fmt.Sprintf("unknown(%d)", uint8(c))
}

// Valid reports whether c is a known codec.
func (c Codec) Valid() bool { return c <= Zstd }

// ParseCodec is the inverse of String. It also accepts "uncompressed" for None.
func ParseCodec(name string) (Codec, bool) {
	if name == "uncompressed" {
		return None, true
	}
	for i, n := range codecNames {
		if n == name {
			return Codec(i), true
		}
	}
	return 0, false
}
