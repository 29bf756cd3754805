//go:build !linux

package server

// sendfile returns false: the caller has to copy, because only Linux's call is supported.
func (c *Conn) sendfile(head []byte, s FileSlice, fd uintptr, pos int64) (done bool, err error) {
	return false, nil
}
