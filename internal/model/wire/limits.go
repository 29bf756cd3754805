package wire

// Decoder limits for all messages. They match those of Kafka 4.4.
const (
	// MaxArrayLength is the maximum number of elements in an array.
	MaxArrayLength = 1_000_000
	// MaxTaggedFields is the maximum number of tagged fields in a struct.
	MaxTaggedFields = 10_000
	// MaxStringLength is the maximum length of a string in bytes.
	MaxStringLength = 1<<15 - 1
)

// firstArrayBytes limits the initial allocation for an array of structs or strings. The slice grows as elements are
// decoded.
const firstArrayBytes = 4096
