//go:build !linux

package server

// sendfile is implemented only on Linux. It writes only head, so that the caller copies the slice.
func (c *Conn) sendfile(head []byte, slice FileSlice, fd uintptr, pos int64) (sent int, err error) {
	return 0, c.write(head)
}
