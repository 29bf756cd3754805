package wire

import (
	"encoding/base64"
	"fmt"
)

// UUID identifies a topic, a log directory or a process. Its text form is
// Kafka's: 22 characters of base64url without padding.
type UUID [16]byte

// ZeroUUID represents the absence of an ID.
var ZeroUUID = UUID{}

// String returns the 22-character form.
func (u UUID) String() string {
	return base64.RawURLEncoding.EncodeToString(u[:])
}

// IsZero reports whether u is ZeroUUID.
func (u UUID) IsZero() bool {
	return u == UUID{}
}

// ParseUUID parses the 22-character form. Like Kafka, it ignores the last four bits, which do not fit in 16 bytes and
// are often set in handwritten cluster IDs.
func ParseUUID(s string) (UUID, error) {
	var u UUID
	if len(s) != base64.RawURLEncoding.EncodedLen(len(u)) {
		return UUID{}, fmt.Errorf("invalid UUID %q: expected 22 characters", s)
	}

	n, err := base64.RawURLEncoding.Decode(u[:], []byte(s))
	if err != nil {
		return UUID{}, fmt.Errorf("invalid UUID %q: %w", s, err)
	}
	if n != len(u) { // the decoder skips line breaks
		return UUID{}, fmt.Errorf("invalid UUID %q: expected 22 base64url characters", s)
	}
	return u, nil
}
