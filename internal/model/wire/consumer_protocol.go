package wire

import "fmt"

// The newest known versions of the embedded consumer protocol.
const (
	maxSubscriptionVersion = 3
	maxAssignmentVersion   = 3
)

// DecodeSubscription decodes the metadata of a classic group member: a version followed by a
// ConsumerProtocolSubscription. Like Kafka's clients, it decodes later versions as the newest known one.
func DecodeSubscription(b []byte) (ConsumerProtocolSubscription, error) {
	var s ConsumerProtocolSubscription
	err := decodeEmbedded(b, &s, maxSubscriptionVersion)
	return s, err
}

// AppendSubscription is the inverse of DecodeSubscription.
func AppendSubscription(dst []byte, s *ConsumerProtocolSubscription, version int16) []byte {
	return s.Append(AppendInt16(dst, version), version)
}

// DecodeAssignment decodes the assignment of a consumer in a classic group: a version and a
// ConsumerProtocolAssignment.
func DecodeAssignment(b []byte) (ConsumerProtocolAssignment, error) {
	var a ConsumerProtocolAssignment
	err := decodeEmbedded(b, &a, maxAssignmentVersion)
	return a, err
}

// AppendAssignment is the inverse of DecodeAssignment.
func AppendAssignment(dst []byte, a *ConsumerProtocolAssignment, version int16) []byte {
	return a.Append(AppendInt16(dst, version), version)
}

// decodeEmbedded decodes a version and then m. A version above newest is decoded as newest, and trailing bytes are ignored.
func decodeEmbedded(b []byte, m Message, newest int16) error {
	r := NewReader(b)
	version := r.Int16()
	if version < 0 {
		return fmt.Errorf("%w: invalid consumer protocol version %d", ErrMalformed, version)
	}

	m.Decode(r, min(version, newest))
	return r.err
}
