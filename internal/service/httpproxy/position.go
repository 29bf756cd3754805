package httpproxy

import (
	"encoding/base64"
	"encoding/binary"
	"math"
	"net/http"
	"strings"
)

const (
	// maxEventID limits an event ID, which clients send back in a header.
	maxEventID = 4 << 10
	// maxStreamPartitions is how many partitions fit in an event ID while offsets are below 2^49 and leader epochs below 2^21.
	maxStreamPartitions = 256
	// endedSuffix is appended to the ID of a stream's last event if an EventSource must not connect again.
	endedSuffix     = ".end"
	positionVersion = 1
)

// position is where a stream continues. As an event ID, it is the base64 form of a version, the topic ID, the number of partitions, and
// for each the gap to the previous partition, the offset and the epoch plus one, as unsigned varints.
type position struct {
	topicID [16]byte
	cursors []cursor // in the order of their partitions
}

// String returns the event ID.
func (p position) String() string {
	b := append(make([]byte, 0, 20+12*len(p.cursors)), positionVersion)
	b = append(b, p.topicID[:]...)
	b = binary.AppendUvarint(b, uint64(len(p.cursors)))

	next := int32(0)
	for _, at := range p.cursors {
		b = binary.AppendUvarint(b, uint64(at.partition-next))
		b = binary.AppendUvarint(b, uint64(at.offset))
		b = binary.AppendUvarint(b, uint64(max(at.epoch, noEpoch))+1)
		next = at.partition + 1
	}
	return base64.RawURLEncoding.EncodeToString(b)
}

var errEventID = fail(http.StatusBadRequest, "Invalid event ID: send the ID of an event of this proxy unchanged.")

// parsePosition parses an event ID, with or without endedSuffix.
func parsePosition(id string) (pos position, _ error) {
	b, err := base64.RawURLEncoding.DecodeString(strings.TrimSuffix(id, endedSuffix))
	if err != nil || len(id) > maxEventID {
		return pos, errEventID
	}

	headerSize := 1 + len(pos.topicID)
	if len(b) < headerSize || b[0] != positionVersion {
		return pos, errEventID
	}
	copy(pos.topicID[:], b[1:])
	b = b[headerSize:]

	valid := true
	// number consumes a varint. If that is malformed or exceeds limit, it returns 0, and the ID is rejected below.
	number := func(limit uint64) int64 {
		v, n := binary.Uvarint(b)
		if n <= 0 || v > limit {
			valid = false
			return 0
		}
		b = b[n:]
		return int64(v)
	}

	next := int32(0)
	for range number(maxStreamPartitions) {
		// The limit on each gap keeps their sum from overflowing.
		at := cursor{partition: next + int32(number(math.MaxInt32/maxStreamPartitions-1))}
		at.offset = number(math.MaxInt64)
		at.epoch = int32(number(math.MaxInt32) - 1)
		pos.cursors = append(pos.cursors, at)
		next = at.partition + 1
	}

	if !valid || len(b) > 0 || len(pos.cursors) == 0 {
		return pos, errEventID
	}
	return pos, nil
}
