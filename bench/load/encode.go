package load

import (
	"encoding/binary"
	"hash/crc32"
	"math/rand/v2"
	"time"
)

var (
	be         = binary.BigEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// Topic is the name of the topic of the functions that take none.
const Topic = "bench"

// Values of acks.
const (
	Leader int16 = 1
	All    int16 = -1
)

// Positions in a record batch.
const (
	lengthAt          = 8
	checksumAt        = 17
	attributesAt      = 21
	lastOffsetDeltaAt = 23
	producerIDAt      = 43
	producerEpochAt   = 51
	sequenceAt        = 53
	batchHeader       = 61
)

// newBatch encodes a batch without a producer ID, of keyless records with incompressible values of size bytes.
func newBatch(records, size int) []byte {
	now := uint64(time.Now().UnixMilli())
	b := append(appendInts(nil, 0, 0, 0, -1), 2)      // offset, length, leader epoch, format
	b = appendInts(append(b, 0, 0), 0, records-1)     // checksum and attributes, last offset delta
	b = be.AppendUint64(be.AppendUint64(b, now), now) // timestamps
	b = appendInts(append(b, 0xff, 0xff), -1, -1, -1) // producer ID, epoch and sequence
	b = appendInts(b, records)

	value := make([]byte, size)
	for i := range records {
		for at := range value {
			value[at] = byte(rand.Uint32())
		}
		record := binary.AppendVarint([]byte{0, 0}, int64(i)) // attributes, timestamp, offset
		record = binary.AppendVarint(binary.AppendVarint(record, -1), int64(size))
		record = append(append(record, value...), 0) // no headers
		b = append(binary.AppendVarint(b, int64(len(record))), record...)
	}
	return sealBatch(b)
}

// sealBatch sets the length and the checksum of a batch.
func sealBatch(b []byte) []byte {
	be.PutUint32(b[lengthAt:], uint32(len(b)-lengthAt-4))
	be.PutUint32(b[checksumAt:], crc32.Checksum(b[attributesAt:], castagnoli))
	return b
}

func batchSize(b []byte) int { return lengthAt + 4 + int(be.Uint32(b[lengthAt:])) }

// headSize is the size of head's result.
const headSize = 18

// head encodes a request header: size, API key, version, correlation ID and client ID.
func head(key, version int16) []byte {
	b := be.AppendUint16(make([]byte, 4), uint16(key))
	b = be.AppendUint16(b, uint16(version))
	return appendString(appendInts(b, 0), "load")
}

// seal sets the size of a request.
func seal(b []byte) []byte {
	be.PutUint32(b, uint32(len(b)-4))
	return b
}

// appendInts appends integers of 32 bits.
func appendInts(b []byte, values ...int) []byte {
	for _, v := range values {
		b = be.AppendUint32(b, uint32(v))
	}
	return b
}

func appendString(b []byte, s string) []byte { return append(be.AppendUint16(b, uint16(len(s))), s...) }

// oneRecord encodes a Produce request with one record for partition 0 of Topic.
func oneRecord(acks int16, size int) []byte {
	return sealProduce(appendPartition(producePrefix(Topic, acks, 1), 0, newBatch(1, size)))
}
