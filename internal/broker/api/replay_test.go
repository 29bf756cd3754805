package api

import (
	"bytes"
	"io"
	"net"
	"sync"
	"time"
)

// replayConn sends the same requests to the server repeatedly and discards the responses.
type replayConn struct {
	net.Conn
	in      []byte
	request int // size of one request
	left    int // remaining requests
	once    sync.Once
	done    chan struct{} // closed when all requests were processed or the server closed the connection
}

func (c *replayConn) Read(p []byte) (int, error) {
	if c.left <= 0 {
		return 0, io.EOF
	}
	n := min(len(c.in)/c.request, len(p)/c.request, c.left)
	c.left -= n
	return copy(p, c.in[:n*c.request]), nil
}

func (c *replayConn) Write(p []byte) (int, error)     { return len(p), nil }
func (c *replayConn) Close() error                    { c.once.Do(func() { close(c.done) }); return nil }
func (c *replayConn) RemoteAddr() net.Addr            { return &net.UnixAddr{} }
func (c *replayConn) SetDeadline(time.Time) error     { return nil }
func (c *replayConn) SetReadDeadline(time.Time) error { return nil }

// replay lets the broker process a request n times, delivering perRead requests per read.
func (b *dataBroker) replay(request []byte, n, perRead int) {
	c := &replayConn{in: bytes.Repeat(request, perRead), request: len(request), left: n, done: make(chan struct{})}
	b.serveConn(c)
	<-c.done
}
