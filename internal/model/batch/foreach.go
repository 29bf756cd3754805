package batch

// Next splits the first batch from b, which contains consecutive whole batches. An incomplete
// last batch is a Corrupt error.
func Next(b []byte) (h Header, raw, rest []byte, err error) {
	if h, err = ParseHeader(b); err != nil {
		return h, nil, nil, err
	}
	if h.Size() > len(b) {
		return h, nil, nil, errorf(Corrupt, "Record batch is corrupt (its size %d is larger than the %d bytes left)", h.Size(), len(b))
	}
	return h, b[:h.Size():h.Size()], b[h.Size():], nil
}

// ForEach calls f for each batch in b. It stops at the first malformed batch or error from f, and does not check CRCs.
func ForEach(b []byte, f func(h Header, raw []byte) error) error {
	for len(b) > 0 {
		h, raw, rest, err := Next(b)
		if err != nil {
			return err
		}
		if err := f(h, raw); err != nil {
			return err
		}
		b = rest
	}
	return nil
}
