package server

import (
	"errors"
	"fmt"
)

// copyMaxBytes is the largest response that is copied into one buffer and sent with a single write. On loopback,
// copying is cheaper than sendfile for the reader and no more expensive for the broker. Above this size, a write wakes
// the peer several times anyway, and sendfile saves the copy.
const copyMaxBytes = 1<<20 + 64<<10

// settle replaces the reservation of a request with the memory that its response holds until it has been sent.
func (c *Conn) settle(resp *Response) error {
	var bytes int64
	if len(resp.B) > smallBytes {
		bytes = int64(cap(resp.B))
	}
	if resp.Owner != nil {
		bytes = max(bytes, c.Memory().Reserved()) // the owner keeps the decoded request
	}
	return c.Memory().Settle(bytes)
}

// send writes a whole response.
func (c *Conn) send(resp *Response) error {
	size := resp.Len()
	switch {
	case len(resp.fileParts) == 0:
		return c.write(resp.B)
	case size <= smallBytes: // the connection's own charge covers the copy
		return c.sendCopied(resp)
	case size > copyMaxBytes || !c.Memory().TryOptional(int64(sizeFor(size))):
		return c.sendParts(resp) // send directly from the file
	}
	defer c.Memory().Release(int64(sizeFor(size)))
	return c.sendCopied(resp)
}

// sendCopied builds the response in one pooled buffer.
func (c *Conn) sendCopied(resp *Response) error {
	buf := c.srv.buffers.get(resp.Len())
	defer c.srv.buffers.put(buf)

	n, at := 0, 0 // bytes filled in buf, and bytes taken from resp.B
	for _, part := range resp.fileParts {
		n += copy(buf.b[n:], resp.B[at:part.at])
		at = part.at
		if err := readSlice(part.slice, buf.b[n:n+part.slice.Len()], 0); err != nil {
			return err
		}
		n += part.slice.Len()
	}
	n += copy(buf.b[n:], resp.B[at:])
	return c.write(buf.b[:n])
}

// sendParts writes the response's bytes and file slices in sequence.
func (c *Conn) sendParts(resp *Response) error {
	at := 0
	for _, part := range resp.fileParts {
		if err := c.sendSlice(resp.B[at:part.at], part.slice); err != nil {
			return err
		}
		at = part.at
	}
	if at == len(resp.B) {
		return nil
	}
	return c.write(resp.B[at:])
}

// copyStepBytes is the buffer size for a slice that cannot use sendfile. It is small, because a client that does not read keeps it.
const copyStepBytes = 64 << 10

// sendSlice writes head and then the slice.
func (c *Conn) sendSlice(head []byte, slice FileSlice) (err error) {
	sent := 0
	if fd, pos, ok := slice.Region(); ok && c.raw != nil {
		sent, err = c.sendfile(head, slice, fd, pos)
	} else {
		err = c.write(head)
	}
	if err != nil || sent == slice.Len() {
		return err
	}

	// The slice has no file, the connection has no raw socket (as with TLS), or the platform or file system has no sendfile.
	step := smallBytes
	if c.Memory().TryOptional(copyStepBytes) {
		defer c.Memory().Release(copyStepBytes)
		step = copyStepBytes
	}
	buf := c.srv.buffers.get(min(slice.Len(), step))
	defer c.srv.buffers.put(buf)

	for off := sent; off < slice.Len(); {
		chunk := buf.b[:min(slice.Len()-off, len(buf.b))]
		if err := readSlice(slice, chunk, int64(off)); err != nil {
			return err
		}
		if err := c.write(chunk); err != nil {
			return err
		}
		off += len(chunk)
	}
	return nil
}

var errResponseData = errors.New("failed to read response data")

// readSlice fills p from the file slice. A short read is an error, because the file must contain the whole slice.
func readSlice(s FileSlice, p []byte, off int64) error {
	n, err := s.ReadAt(p, off)
	if n == len(p) {
		return nil
	}
	return fmt.Errorf("%w (got %d of %d bytes): %w", errResponseData, n, len(p), err)
}

// recycle returns a Response to the pool.
func (s *Server) recycle(r *Response) {
	r.release()
	if cap(r.B) > readBufBytes {
		r.B = nil
	}
	s.responses.Put(r)
}
