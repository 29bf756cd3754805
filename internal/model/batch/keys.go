package batch

import "hash/maphash"

// KeyedRecord is a record whose key has been hashed.
type KeyedRecord struct {
	Offset  int64
	HasKey  bool // false for a null key, and true for an empty one
	KeyHash uint64
	// Raw is the whole record, with its length. It is valid only during the visit, and may be empty for a compressed record of more
	// than 64 KiB.
	Raw []byte
}

// ScanKeys calls visit for the records of the stored batch b, until it returns false. It streams large records and their keys, so it
// needs no more memory than the decompressor. It does not check the CRC.
//
// If ordinary is set, the records may decompress to at most OrdinaryOutput. Otherwise, the limits are those of Walker.OpenStored.
func ScanKeys(header *Header, b []byte, ordinary bool, seed maphash.Seed, visit func(KeyedRecord) bool) error {
	return scanKeys(header, b, ordinary, seed, windowSize, visit)
}

// scanKeys is ScanKeys, except that Raw is empty only for records of more than maxBuffered bytes.
func scanKeys(header *Header, b []byte, ordinary bool, seed maphash.Seed, maxBuffered int, visit func(KeyedRecord) bool) (err error) {
	var walker Walker
	if ordinary {
		err = walker.open(header, b, OrdinaryOutput)
	} else {
		err = walker.OpenStored(header, b)
	}
	if err != nil {
		return err
	}
	defer walker.Close()
	if walker.window != nil {
		walker.window.maxBuffered = maxBuffered
	}

	var key maphash.Hash
	key.SetSeed(seed)
	for walker.left > 0 {
		key.Reset()
		var info recordInfo
		raw, ok := walker.hashKey(&info, &key)
		if !ok {
			return errorf(InvalidRecord, "Record %d of %d is invalid or too large", header.Count-walker.left, header.Count)
		}
		if !visit(KeyedRecord{header.BaseOffset + int64(info.offsetDelta), info.hasKey, key.Sum64(), raw}) {
			break
		}
	}
	return nil
}

// hashKey is like skip, but writes the record's key to key. It returns the record unless that was streamed.
func (w *Walker) hashKey(info *recordInfo, key *maphash.Hash) (raw []byte, ok bool) {
	if source := w.window; source != nil {
		source.streamedKey = key
		if !w.skip(info) {
			return nil, false
		}
		raw = source.buf[source.start:source.pos]
	} else {
		before := w.rest
		if !w.skip(info) {
			return nil, false
		}
		raw = before[:len(before)-len(w.rest)]
	}

	var record RecordSummary
	if body, _, whole := cutRecord(raw); whole && record.decode(body) {
		key.Write(record.Key)
	}
	return raw, true
}
