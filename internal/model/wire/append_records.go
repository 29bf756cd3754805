package wire

// appendRecords appends the records of a response. If they are not in memory but have a size, it appends only their length, and
// returns the position at which the sender has to insert them. Otherwise, that position is 0.
func appendRecords(dst, records []byte, size int32, flexible, nullable bool) ([]byte, int) {
	if records != nil || size == 0 {
		return appendBytes(dst, records, flexible, nullable), 0
	}
	dst = appendLength(dst, int(size), false, flexible)
	return dst, len(dst)
}
