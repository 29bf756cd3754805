package wire

import "slices"

// beginTag appends a field's tag and reserves one byte for its size. It also returns the start position of the field.
func beginTag(dst []byte, tag uint32) ([]byte, int) {
	dst = AppendUVarint(dst, tag)
	dst = append(dst, 0)
	return dst, len(dst)
}

// endTag fills in the size of the field that begins at start. Only one byte was reserved, so a field of 128 bytes or
// more, which is rare, must be moved.
func endTag(dst []byte, start int) []byte {
	size := len(dst) - start
	if size < 0x80 {
		dst[start-1] = byte(size)
		return dst
	}

	var buf [5]byte
	prefix := AppendUVarint(buf[:0], uint32(size))
	dst[start-1] = prefix[0]
	return slices.Insert(dst, start, prefix[1:]...)
}
