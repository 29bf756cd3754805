//go:build !linux

package server

// sendfile is implemented only on Linux. It returns false, so that the caller copies the data.
func (c *Conn) sendfile(head []byte, slice FileSlice, fd uintptr, pos int64) (done bool, err error) {
	return false, nil
}
