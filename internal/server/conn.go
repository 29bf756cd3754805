package server

import (
	"cmp"
	"container/list"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/auth"
)

// Conn is a client connection. The handler may call its exported methods while it processes a
// request of this connection; Complete may be called by anyone at any time.
type Conn struct {
	// State belongs to the handler, Login to what it lets clients in with.
	State, Login any

	srv      *Server
	socket   net.Conn
	nc       net.Conn        // what is read and written: socket, or TLS on it
	secured  *tls.Conn       // nc if it is TLS
	raw      syscall.RawConn // nil if nc has no descriptor
	listener string
	security *Security
	session  session
	remote   netip.AddrPort
	ip       netip.Addr        // the address that counts for the limits
	opening  [lengthBytes]byte // of a request, read while there is no buffer

	handshaking    bool // with TLS; used by the goroutine only
	handshakeBytes int  // counted in loginMemory

	in         inbox
	readErr    error
	onRead     func(fd uintptr) bool // c.readReady, bound once
	nowMs      int64                 // when the current bytes were read
	acceptedMs int64

	queue atomic.Pointer[responseQueue] // created at the first hole, then kept

	phase           atomic.Int64 // what the goroutine does and since when, see sweep.go
	writingSince    atomic.Int64 // milliseconds, 0 if nothing is being written
	sending         atomic.Bool  // a response with counted memory is being written
	memoryWaitSince atomic.Int64 // milliseconds, since when its request has waited for memory, else 0
	partSince       atomic.Int64 // milliseconds, since when it has waited for the rest of a request, else 0
	closing         atomic.Bool
	spoken          atomic.Bool // with TLS: something has arrived
	renewing        atomic.Bool // the goroutine is about to be replaced, see renew.go
	used            atomic.Bool // the goroutine has run a handler

	place      *list.Element // before the login, see entering.go; guarded by Server.mu
	peerClosed bool          // set before Disconnected
}

// Listener returns the name of the connection's listener.
func (c *Conn) Listener() string { return c.listener }

// RemoteAddr returns the peer's address, or the zero AddrPort for connections other than TCP.
func (c *Conn) RemoteAddr() netip.AddrPort { return c.remote }

// PeerClosed reports, in Disconnected, whether the other end closed or reset the connection,
// which also happens when its process dies. It is false if this end closed the connection.
func (c *Conn) PeerClosed() bool { return c.peerClosed }

// NowMs returns the wall clock, in milliseconds, at which the current bytes were read. All
// requests of one read share it.
func (c *Conn) NowMs() int64 { return c.nowMs }

// Stopping is closed when the server shuts down: a handler that waits in Serve
// must then answer with what it has.
func (c *Conn) Stopping() <-chan struct{} { return c.srv.stopping }

// Complete fills the hole with the given ticket (from Answers.Hole) with an error code, 0 for
// none. Tickets of responses that were sent, timed out or dropped are ignored. It never blocks
// on the socket.
func (c *Conn) Complete(ticket uint64, code int16) {
	if q := c.queue.Load(); q != nil {
		q.complete(ticket, code)
	}
}

func newConn(s *Server, nc net.Conn, listener string, security *Security) *Conn {
	c := &Conn{srv: s, socket: nc, nc: nc, listener: listener, security: security}
	c.session = session{principal: auth.Anonymous, openUntilMs: forever}
	if security.preset != nil {
		c.session.principal = *security.preset
	}
	if security.TLS != nil {
		c.secured = tls.Server(handshakeConn{nc, c}, security.TLS())
		c.handshaking = true
		c.nc = c.secured
	} else if sc, ok := nc.(syscall.Conn); ok {
		if raw, err := sc.SyscallConn(); err == nil {
			c.raw = raw
		}
	}
	if tcp, ok := nc.RemoteAddr().(*net.TCPAddr); ok {
		c.remote = tcp.AddrPort()
		c.ip = c.remote.Addr().Unmap()
	}
	c.in = inbox{pool: &s.buffers, mem: &s.memory, leastBytes: minFrameBytes, maxBytes: s.cfg.MaxRequestBytes}
	if security.Login {
		c.session.openUntilMs = 0
		c.in.mem = &s.loginMemory
		c.in.maxBytes = min(c.in.maxBytes, cmp.Or(security.MaxLoginBytes, defaultLoginBytes))
	}
	c.onRead = c.readReady
	c.nowMs = s.now().UnixMilli()
	c.acceptedMs = c.nowMs
	c.enterPhase(phaseFirst)
	return c
}

// runRequests is the connection's goroutine. It reads requests and passes them to the handler,
// and returns when the connection ends or another goroutine has replaced it.
func (c *Conn) runRequests() {
	for c.serveNext() {
		if c.used.Load() {
			c.serveOn()
			return
		}
	}
}

// serveNext waits for bytes and processes the requests that are complete then. It returns false if
// the goroutine has to return.
func (c *Conn) serveNext() bool {
	if err := c.fill(); err != nil {
		if !c.renewed(err) {
			c.end(err)
		}
		return false
	}
	if err := c.dispatch(); err != nil {
		c.end(err)
		return false
	}
	size, frame := c.in.makeRoom()
	if size > 0 && !c.grow(size, frame) {
		c.end(errBroken)
		return false
	}
	return true
}

// grow gets a larger read buffer for a large request, as soon as there is memory.
func (c *Conn) grow(size, frame int) bool {
	c.in.hold(len(c.in.buf.b)) // also while it waits
	if c.in.mem == &c.srv.loginMemory {
		if !c.in.mem.tryAcquire(size - c.in.held) {
			c.srv.closeOldestPart()
			return false
		}
	} else if !c.srv.memory.acquire(c, size-c.in.held, frame) {
		return false
	}
	c.in.held = size
	c.in.move(size)
	return true
}

// fill reads at least one byte.
func (c *Conn) fill() error {
	if c.closing.Load() || c.srv.draining.Load() {
		return net.ErrClosed
	}
	before := c.in.pending()
	var err error
	if c.raw != nil {
		err = c.raw.Read(c.onRead)
		if err == nil {
			err, c.readErr = c.readErr, nil
		}
	} else {
		var n int
		if c.in.mem == &c.srv.loginMemory {
			c.in.park()
		}
		c.awaitRest()
		if c.secured != nil {
			n, err = c.readSecured()
		} else {
			n, err = c.nc.Read(c.in.free())
		}
		c.partSince.Store(0)
		c.in.received(n)
	}
	if c.in.pending() > before {
		return nil
	}
	if err == nil {
		err = io.ErrUnexpectedEOF
	}
	return err
}

// readReady is called by RawConn.Read, first at once and then each time the socket becomes
// readable. Returning false parks the goroutine in the network poller; by then it has returned
// its buffer.
func (c *Conn) readReady(fd uintptr) bool {
	for {
		n, err := syscall.Read(int(fd), c.in.free())
		switch {
		case err == syscall.EINTR:
			continue
		case err == syscall.EAGAIN:
			c.in.park()
			c.awaitRest()
			return false
		case err != nil:
			c.readErr = os.NewSyscallError("read", err)
		case n == 0:
			c.readErr = io.EOF
		default:
			c.in.received(n)
		}
		if c.partSince.Load() != 0 {
			c.partSince.Store(0)
		}
		return true
	}
}

// awaitRest records since when the connection waits for the rest of a request.
func (c *Conn) awaitRest() {
	if c.in.pending() > 0 {
		c.partSince.Store(c.srv.now().UnixMilli())
		if c.in.mem == &c.srv.loginMemory {
			c.srv.limitLoginMemory()
		}
	}
}

// abort makes all current and later operations on the socket fail. Then the connection's
// goroutine closes it; closing it here could block on that goroutine.
func (c *Conn) abort() {
	if c.closing.Swap(true) {
		return
	}
	_ = c.nc.SetDeadline(time.Unix(1, 0)) // fails only if the socket is already closed
	c.srv.memory.cancel(c)
	if q := c.queue.Load(); q != nil {
		q.fail()
	}
}

// end is the last step of the connection's goroutine; err is the reason.
func (c *Conn) end(err error) {
	defer c.srv.conns.Done()
	c.srv.logClose(c, err)
	c.in.release()
	c.srv.memory.answered(c)
	if q := c.queue.Load(); q != nil {
		if c.srv.stopped() {
			q.waitBelow(1) // returns at the latest when Shutdown aborts the connection
		}
		q.fail()
	}
	givenUp := c.closing.Swap(true)
	c.peerClosed = !givenUp && !c.srv.stopped() && (errors.Is(err, io.EOF) ||
		errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE))
	c.srv.handler.Disconnected(c)
	if err := c.closeSocket(givenUp); err != nil && !errors.Is(err, net.ErrClosed) {
		c.srv.log.Debug("Closing a connection failed", "remote", c.remote, "err", err)
	}
	c.srv.forget(c)
}

// write sends b. Only one goroutine at a time may call it. The write timeout starts again for
// every writeStepBytes, so it limits the time without progress.
func (c *Conn) write(b []byte) error {
	defer c.writingSince.Store(0)
	if len(b) > readBufBytes && c.raw != nil {
		return c.writeOn(b)
	}
	for len(b) > writeStepBytes {
		c.writeStarts()
		if _, err := c.nc.Write(b[:writeStepBytes]); err != nil {
			return err
		}
		b = b[writeStepBytes:]
	}
	c.writeStarts()
	_, err := c.nc.Write(b)
	return err
}

const writeStepBytes = copyMaxBytes

// writeOn sends b and records the progress.
func (c *Conn) writeOn(b []byte) error {
	var failed error
	c.writeStarts()
	err := c.raw.Write(func(fd uintptr) bool {
		for len(b) > 0 {
			n, err := syscall.Write(int(fd), b)
			switch {
			case err == syscall.EINTR:
				continue
			case err == syscall.EAGAIN:
				return false
			case err != nil:
				failed = os.NewSyscallError("write", err)
				return true
			}
			b = b[n:]
			c.writeStarts()
		}
		return true
	})
	if failed == nil {
		failed = err
	}
	return failed
}

func (c *Conn) writeStarts() {
	c.writingSince.Store(c.srv.now().UnixMilli())
}

// stopReading wakes a parked connection because the server stops. Requests in progress are
// finished and answered.
func (c *Conn) stopReading() {
	_ = c.nc.SetReadDeadline(time.Unix(1, 0)) // fails only if the socket is already closed
	if c.srv.draining.Load() {
		c.srv.memory.cancel(c)
	}
}
