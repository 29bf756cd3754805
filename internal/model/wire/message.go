package wire

// Message is the body of a request, response or record.
//
// Decode and Append take the message version, which must be valid for the API (see LookupAPI) or record (see
// RecordVersions). An invalid version produces undefined results, but never a panic.
type Message interface {
	// SetDefaults sets every field to its default. Slices become empty and keep their capacity, so
	// that a message can be reused.
	SetDefaults()
	// Decode calls SetDefaults and decodes the body. Check r.Err() for errors. []byte fields alias
	// the input of r. Bytes after the body are not read.
	Decode(r *Reader, version int16)
	// Append appends the body to dst, omitting fields that the version does not have. A nil value that is not nullable
	// in the version is written as empty, and strings are truncated to MaxStringLength bytes.
	Append(dst []byte, version int16) []byte
}

// Request is the body of a request.
type Request interface {
	Message
	// APIKey returns the key of the request's API.
	APIKey() int16
}

// Record is a message in the metadata log or in a coordinator's topic. Its type is unique only
// within that log.
type Record interface {
	Message
	// RecordType returns the type ID that precedes the stored record.
	RecordType() int16
	// RecordVersions returns the lowest and the highest version of the record.
	RecordVersions() (lowest, highest int16)
	// AppendJSON appends the record as Kafka's tools print it: all fields of the version, but
	// tagged ones only if they differ from their default.
	AppendJSON(dst []byte, version int16) []byte
}
