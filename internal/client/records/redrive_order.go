package records

import (
	"cmp"
	"hash/crc32"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records/deadletter"
)

// letterPosition is what a redrive keeps of a dead letter between selecting and sending it.
type letterPosition struct {
	partition int32
	bytes     int32 // an estimate of the record's memory
	offset    int64
	// from is where the offsets begin that count as redriven together with this one. Those before offset have no letter.
	from           int64
	originalOffset int64 // 0 if unknown
}

// compare orders positions as in the dead-letter topic.
func (p letterPosition) compare(o letterPosition) int {
	return cmp.Or(cmp.Compare(p.partition, o.partition), cmp.Compare(p.offset, o.offset))
}

// letterOrder sorts dead letters by their original offsets within each original partition. The partitions take the same turns as in the
// dead-letter topic, because straying from its order leaves gaps in the RedriveLog.
//
// An original partition is known only by a hash, because its name comes from a header of any size. Partitions with the same hash are sorted
// together, which keeps each in order.
type letterOrder struct {
	byOrigin map[uint64][]letterPosition // the key 0 has the letters without an original offset
	turns    []uint64                    // the key of each letter, in the order in which they were added
}

// add adds a letter. from is explained in letterPosition.
func (o *letterOrder) add(record *kgo.Record, from int64) {
	at := letterPosition{
		partition: record.Partition, bytes: int32(RecordBytes(record) + cachedRecordOverhead), offset: record.Offset, from: from,
	}
	var key uint64
	if origin := deadletter.Of(record.Headers); origin != nil && origin.Offset >= 0 {
		at.originalOffset = origin.Offset
		key = uint64(crc32.ChecksumIEEE([]byte(origin.Topic)))<<32 | uint64(uint32(origin.Partition))
	}

	if o.byOrigin == nil {
		o.byOrigin = map[uint64][]letterPosition{}
	}
	o.byOrigin[key] = append(o.byOrigin[key], at)
	o.turns = append(o.turns, key)
}

// sort must be called between add and take.
func (o *letterOrder) sort() {
	for _, letters := range o.byOrigin {
		slices.SortStableFunc(letters, func(a, b letterPosition) int { return cmp.Compare(a.originalOffset, b.originalOffset) })
	}
}

// take removes and returns the next letters, as many as can be held in memory at once.
func (o *letterOrder) take() (next []letterPosition) {
	const maxBytes = 16 << 20
	for size := 0; len(o.turns) > 0 && size < maxBytes; o.turns = o.turns[1:] {
		letters := o.byOrigin[o.turns[0]]
		o.byOrigin[o.turns[0]] = letters[1:]
		next = append(next, letters[0])
		size += int(letters[0].bytes)
	}
	return next
}
