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

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// Conn is a client connection. The handler may call its exported methods while it processes one of the connection's
// requests. Complete may be called from any goroutine at any time.
type Conn struct {
	// State is reserved for the handler, and Login for its authentication state.
	State, Login any
	// Credential is set by the handler if the client has logged in with something that can be revoked. Any goroutine may read it.
	Credential atomic.Pointer[Credential]

	srv        *Server
	socket     net.Conn        // the accepted connection, underneath any TLS
	nc         net.Conn        // used for I/O: socket, or a TLS connection on top of it
	secured    *tls.Conn       // nc if the connection uses TLS, otherwise nil
	raw        syscall.RawConn // nil if nc has no descriptor
	listener   string
	reserved   bool // admitted beyond Config.MaxOpen; only another node may keep it
	security   *Security
	session    session
	remote     netip.AddrPort
	ip         netip.Addr        // address used for per-IP limits
	firstBytes [lengthBytes]byte // first bytes of a request, read before a buffer is allocated

	// The TLS handshake; owned by the connection's goroutine.
	handshaking        bool
	handshakeResponded bool          // the server has sent its first message
	handshakeSlot      chan struct{} // the slots of which the connection holds one, or nil
	handshakeBytes     int           // bytes charged for the handshake
	awaitingSlot       atomic.Bool   // the handshake is waiting for a slot
	slotWaitMs         atomic.Int64  // total time of its earlier waits

	meter          atomic.Pointer[memory.Meter] // see account.go
	authenticating bool                         // the meter belongs to Server.loginMemory
	identified     bool                         // identify has seen a request
	unadmitted     atomic.Bool                  // the connection exceeds its user's memory; only another node may keep it

	in         frameBuffer
	readErr    error                 // result of the last readReady, for fill
	onRead     func(fd uintptr) bool // c.readReady, bound once
	nowMs      int64                 // when the current bytes were read
	acceptedMs int64

	established bool // a request other than ApiVersions has arrived

	queue atomic.Pointer[responseQueue] // created for the first delayed response and kept afterwards

	phase            atomic.Int64 // current phase and its start time; see sweep.go
	writingSince     atomic.Int64 // time of the last write progress in ms, or 0 if not writing
	partialSince     atomic.Int64 // when the request that is being awaited last made progress, in ms, or 0
	closing          atomic.Bool  // abort or end has been called
	discarding       atomic.Bool  // see DiscardResponses
	handshakeStarted atomic.Bool  // TLS handshake bytes have been received
	used             atomic.Bool  // a request has arrived since the sweep last found the connection idle

	muted  *mute                         // set by Mute; owned by the connection's goroutine
	paused atomic.Pointer[chan struct{}] // set during a pause; abort closes it

	unauthElem *list.Element // entry in the list of unauthenticated connections; guarded by Server.mu
	peerClosed bool          // set before Disconnected
	cause      error         // set before Disconnected
}

// Listener returns the name of the connection's listener.
func (c *Conn) Listener() string { return c.listener }

// RemoteAddr returns the peer's address, or the zero AddrPort for connections other than TCP.
func (c *Conn) RemoteAddr() netip.AddrPort { return c.remote }

// PeerClosed reports whether the peer closed or reset the connection, which includes its process dying. It is false if
// the server closed the connection, and is valid only in Handler.Disconnected.
func (c *Conn) PeerClosed() bool { return c.peerClosed }

// Cause returns why the connection ended. It is valid only in Handler.Disconnected.
func (c *Conn) Cause() error { return c.cause }

// NowMs returns the Unix time in milliseconds at which the current request was read. All requests from one read share
// it.
func (c *Conn) NowMs() int64 { return c.nowMs }

// Stopping returns a channel that is closed when the server shuts down. A handler that is blocked in Serve must then
// respond with the data it has.
func (c *Conn) Stopping() <-chan struct{} { return c.srv.stopping }

// Complete sets the pending error code identified by ticket (from StagedResponses.AddPendingCode); 0 means success. Tickets of
// responses that were already sent, timed out or dropped are ignored. Complete never blocks on the socket.
func (c *Conn) Complete(ticket uint64, code int16) {
	if q := c.queue.Load(); q != nil {
		q.complete(ticket, code)
	}
}

// DiscardResponses waits until the earlier responses have been sent, and discards the staged ones from then on. The handler
// calls it from Prepare and then returns ErrClose from Stage, which closes the connection when the response would have been sent.
func (c *Conn) DiscardResponses() {
	if q := c.queue.Load(); q != nil {
		q.waitBelow(1)
	}
	c.discarding.Store(true)
}

// newConn sets up the state and the memory account of an accepted connection. The server has yet to admit it.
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
		// If this fails, c.raw stays nil and all I/O goes through c.nc.
		if raw, err := sc.SyscallConn(); err == nil {
			c.raw = raw
		}
	}

	if tcp, ok := nc.RemoteAddr().(*net.TCPAddr); ok {
		c.remote = tcp.AddrPort()
		c.ip = c.remote.Addr().Unmap()
	}

	c.in = frameBuffer{pool: &s.buffers, minBytes: minFrameBytes, maxBytes: s.cfg.MaxRequestBytes}
	if security.RequiresSASL {
		c.session.openUntilMs = 0
		c.in.maxBytes = min(c.in.maxBytes, cmp.Or(security.MaxLoginBytes, defaultLoginBytes))
	}

	// With SASL or TLS, the user to charge is not known until the login or the handshake has completed.
	if security.RequiresSASL || c.secured != nil {
		c.authenticating = true
		c.setMeter(s.loginMemory.Open(memory.Owner{}, nil))
	} else {
		c.openAccount()
	}

	c.onRead = c.readReady
	c.nowMs = s.now().UnixMilli()
	c.acceptedMs = c.nowMs
	c.enterPhase(phaseFirst)
	return c
}

// runRequests is the connection's goroutine. It reads requests and passes them to the handler until the connection ends.
func (c *Conn) runRequests() {
	for {
		if err := c.serveNext(); err != nil {
			c.end(err)
			return
		}
	}
}

// serveNext waits for data and processes all complete requests.
func (c *Conn) serveNext() error {
	if err := c.fill(); err != nil {
		return err
	}
	framesBefore := c.in.frames
	if err := c.dispatch(); err != nil {
		return err
	}

	size := c.in.prepareRead()
	// An overdraft lets one request exceed the memory limits, so it ends once a request has been processed.
	if c.in.frames != framesBefore {
		c.Memory().EndOverdraft()
	}

	if size > 0 {
		return c.grow(size)
	}
	return nil
}

// grow enlarges the read buffer for a large request, waiting for memory if necessary.
func (c *Conn) grow(size int) error {
	// Another node must not wait for memory, so the connection is identified before its request is complete.
	if err := c.identify(c.in.buf.b[c.in.start+lengthBytes : c.in.end]); err != nil {
		return err
	}

	// Unauthenticated connections do not wait for memory. A large request that would exceed their common limit closes this
	// connection, and also the oldest one that is waiting for the rest of a request.
	more := int64(size - c.in.held)
	if c.authenticating && size > readBufBytes && c.srv.loginMemory.Used()+more > loginMemoryBytes {
		c.srv.closeOldestPartialRequest()
		return errBroken
	}

	if err := c.in.mem.Acquire(more); err != nil {
		return err
	}

	c.in.held = size
	c.in.stalledSince = 0 // the wait was not the client's fault
	c.in.move(size)
	return nil
}

// fill reads at least one byte.
func (c *Conn) fill() error {
	if c.closing.Load() || c.srv.draining.Load() {
		return net.ErrClosed
	}

	pendingBefore := c.in.pending()
	var err error
	if c.raw != nil {
		err = c.raw.Read(c.onRead)
		if err == nil {
			err, c.readErr = c.readErr, nil
		}
	} else {
		if c.authenticating {
			c.in.park() // the read below blocks with its buffer, which counts against loginMemoryBytes
		}
		c.notePartialRequest()

		var n int
		if c.secured != nil {
			n, err = c.readSecured()
		} else {
			n, err = c.nc.Read(c.in.free())
		}
		c.partialSince.Store(0)
		c.in.received(n)
	}

	// Bytes that have reached the buffer are processed even if the read also returned an error.
	if c.in.pending() > pendingBefore {
		return nil
	}
	if err == nil {
		err = io.ErrUnexpectedEOF
	}
	return err
}

// readReady is the RawConn.Read callback, called once immediately and then whenever the socket becomes readable.
// Returning false parks the goroutine in the network poller, so the read buffer is released first.
func (c *Conn) readReady(fd uintptr) bool {
	for {
		n, err := syscall.Read(int(fd), c.in.free())
		switch {
		case err == syscall.EINTR:
			continue
		case err == syscall.EAGAIN:
			c.in.park()
			c.notePartialRequest()
			return false
		case err != nil:
			c.readErr = os.NewSyscallError("read", err)
		case n == 0:
			c.readErr = io.EOF
		default:
			c.in.received(n)
		}
		if c.partialSince.Load() != 0 {
			c.partialSince.Store(0)
		}
		return true
	}
}

// notePartialRequest is called before a read that may block. If part of a request has arrived, it publishes when that request last
// made progress, for the sweep. On an unauthenticated connection it then enforces loginMemoryBytes, which may abort this connection or
// another.
func (c *Conn) notePartialRequest() {
	if c.in.pending() == 0 {
		return
	}

	if c.in.stalledSince == 0 {
		c.in.stalledSince = c.srv.now().UnixMilli()
	}
	c.partialSince.Store(c.in.stalledSince)
	if c.authenticating {
		c.srv.limitLoginMemory()
	}
}

// abort makes all current and future operations on the socket fail. The connection's goroutine then closes it; closing
// it here could block on that goroutine.
func (c *Conn) abort() {
	if c.closing.Swap(true) {
		return
	}

	// A deadline in the past interrupts blocked I/O. The goroutine may also be waiting for memory, a pause or the response queue.
	_ = c.nc.SetDeadline(time.Unix(1, 0)) // fails only if the socket is already closed
	c.Memory().Cancel()

	if paused := c.paused.Load(); paused != nil {
		close(*paused)
	}
	if q := c.queue.Load(); q != nil {
		q.fail()
	}
}

// end tears down the connection when its goroutine exits. err is the cause.
func (c *Conn) end(err error) {
	defer c.srv.conns.Done()

	// A connection that was never admitted counts as rejected for lack of memory, whatever has ended it.
	if c.unadmitted.Load() {
		c.Memory().Account().CountRejection()
		err = memory.ErrExhausted
	}
	c.srv.logClose(c, err)
	c.in.release()

	// Queued responses are dropped, although their requests have been committed. Only a shutdown waits for them to be sent. After
	// DiscardResponses, the close waits for them too, but write discards them.
	if q := c.queue.Load(); q != nil {
		if c.srv.stopped() || c.discarding.Load() {
			q.waitBelow(1) // Shutdown unblocks this by aborting the connection
		}
		q.fail()
	}

	aborted := c.closing.Swap(true)
	peerGone := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
	c.peerClosed = !aborted && !c.srv.stopped() && peerGone
	c.cause = err
	c.srv.handler.Disconnected(c)

	c.Memory().Close()
	if err := c.closeSocket(aborted); err != nil && !errors.Is(err, net.ErrClosed) {
		c.srv.log.Debug("Failed to close connection", "remote", c.remote, "err", err)
	}
	c.srv.forget(c)
}

// write sends b, unless DiscardResponses has been called. It must not be called concurrently. The write timeout restarts as the data
// is sent, so it limits the time without progress.
func (c *Conn) write(b []byte) error {
	if c.discarding.Load() {
		return nil
	}
	defer c.writingSince.Store(0)

	// The raw socket shows the progress of a large write after each system call. Without it, progress is visible only between steps.
	if len(b) > readBufBytes && c.raw != nil {
		return c.writeRaw(b)
	}

	for len(b) > writeStepBytes {
		c.markWriteStart()
		if _, err := c.nc.Write(b[:writeStepBytes]); err != nil {
			return err
		}
		b = b[writeStepBytes:]
	}
	c.markWriteStart()
	_, err := c.nc.Write(b)
	return err
}

// writeStepBytes is the most that one Write sends, and so the least that a TLS client must read within the write timeout.
const writeStepBytes = copyMaxBytes

// writeRaw sends b on the raw socket, restarting the write timeout whenever it makes progress.
func (c *Conn) writeRaw(b []byte) error {
	var writeErr error
	c.markWriteStart()
	err := c.raw.Write(func(fd uintptr) bool {
		for len(b) > 0 {
			n, err := syscall.Write(int(fd), b)
			switch {
			case err == syscall.EINTR:
				continue
			case err == syscall.EAGAIN:
				return false
			case err != nil:
				writeErr = os.NewSyscallError("write", err)
				return true
			}
			b = b[n:]
			c.markWriteStart()
		}
		return true
	})

	if writeErr == nil {
		writeErr = err
	}
	return writeErr
}

// markWriteStart starts or restarts the write timeout, which the sweep enforces.
func (c *Conn) markWriteStart() {
	c.writingSince.Store(c.srv.now().UnixMilli())
}

// stopReading interrupts a blocked read. Requests in progress still complete and get their responses.
func (c *Conn) stopReading() {
	_ = c.nc.SetReadDeadline(time.Unix(1, 0)) // fails only if the socket is already closed
	if c.srv.draining.Load() {
		c.Memory().Cancel()
	}
}
