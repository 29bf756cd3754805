package batch

import (
	"bytes"
	"hash/maphash"
)

// recordHeaderBytes is the size of a RecordHeader. An encoded header may have as few as two bytes.
const recordHeaderBytes = 40

// CopyRecords calls visit for the records of the stored batch b in the offsets [first, last], until it returns false. It streams the
// batch, with the limits of ScanKeys, and does not check the CRC.
//
// visit may keep the record, which takes about size bytes and has no Timestamp. If a record would take over OrdinaryOutput bytes more than
// b itself, tooLarge is set, size is 0 and the record has only its Offset.
func CopyRecords(header *Header, b []byte, ordinary bool, first, last int64, visit func(r Record, size int, tooLarge bool) bool) error {
	maxBytes := len(b) + OrdinaryOutput
	return scanKeys(header, b, ordinary, maphash.MakeSeed(), maxBytes, func(found KeyedRecord) bool {
		if found.Offset < first || found.Offset > last {
			return found.Offset < first
		}

		var summary RecordSummary
		if body, _, buffered := cutRecord(found.Raw); buffered && summary.decode(body) {
			headers, _ := varint(summary.headers, 0)
			if size := len(body) + int(headers)*recordHeaderBytes; size <= maxBytes {
				record, _ := decodeRecord(bytes.Clone(body), make([]RecordHeader, 0, headers))
				record.Offset, record.Timestamp = found.Offset, 0
				return visit(record, size, false)
			}
		}
		return visit(Record{Offset: found.Offset}, 0, true)
	})
}
