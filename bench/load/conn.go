package load

import (
	"bufio"
	"context"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// readyTimeout is the time allowed for a broker to start, and for new partitions to get leaders.
const readyTimeout = 3 * time.Minute

// conn is a connection with buffers for responses.
type conn struct {
	net.Conn
	in       *bufio.Reader
	response []byte
}

func dial(addr string) (*conn, error) {
	c, err := net.Dial("tcp", addr)
	if err != nil {
		return nil, err
	}
	return &conn{Conn: c, in: bufio.NewReaderSize(c, 16<<10)}, nil
}

// dialWithRetry retries until the address accepts connections.
func dialWithRetry(addr string) (c *conn, err error) {
	err = waittest.Poll(context.Background(), readyTimeout, time.Millisecond, func() error {
		c, err = dial(addr)
		return err
	})
	return c, err
}

// call sends a request and reads its response.
func (c *conn) call(request []byte) (cursor, error) {
	if _, err := c.Write(request); err != nil {
		return nil, err
	}
	return c.readResponse()
}

// retry repeats a request until check accepts the response. The pause grows, so that a short wait is timed precisely and a long one
// does not keep the broker from its work.
func (c *conn) retry(request []byte, check func(cursor) error) error {
	for began := time.Now(); ; time.Sleep(time.Since(began) / 100) {
		response, err := c.call(request)
		if err != nil {
			return err
		}
		if err := check(response); err == nil || time.Since(began) > readyTimeout {
			return err
		}
	}
}

// readResponse returns the next response after its correlation ID. The result is valid until the next call.
func (c *conn) readResponse() (cursor, error) {
	const sizeAndID = 8
	header, err := c.in.Peek(sizeAndID)
	if err != nil {
		return nil, err
	}
	size := 4 + int(be.Uint32(header))
	c.response = slices.Grow(c.response[:0], size)[:size]
	_, err = io.ReadFull(c.in, c.response)
	return c.response[sizeAndID:], err
}

// cursor is the unread part of a response. It panics if the response is too short.
type cursor []byte

func (r *cursor) take(n int) []byte {
	b := (*r)[:n]
	r.skip(n)
	return b
}

func (r *cursor) skip(n int)   { *r = (*r)[n:] }
func (r *cursor) int16() int   { return int(int16(be.Uint16(r.take(2)))) }
func (r *cursor) int32() int   { return int(int32(be.Uint32(r.take(4)))) }
func (r *cursor) int64() int64 { return int64(be.Uint64(r.take(8))) }

func (r *cursor) compactLength() int {
	n, size := binary.Uvarint(*r)
	r.skip(size)
	return int(n) - 1
}

func firstError(errs []error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}
