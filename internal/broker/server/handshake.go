package server

import (
	"errors"
	"io"
	"net"
	"runtime"
	"syscall"
)

// handshakeSlots limits how many TLS handshakes of a listener compute at the same time. Go shares the processors equally among
// goroutines, so thousands of handshakes would starve heartbeats and replication. Each listener has its own slots, so that nodes with
// a listener of their own do not queue behind clients.
type handshakeSlots struct {
	// A handshake to which the server has responded has its own queue, so that it does not wait behind all the new ones again.
	opening, responded chan struct{}
}

func newHandshakeSlots() *handshakeSlots {
	n := max(1, runtime.GOMAXPROCS(0)/2)
	return &handshakeSlots{opening: make(chan struct{}, n), responded: make(chan struct{}, n)}
}

// These count as Conn.handshakeBytes does, at twice the bytes received. A handshake beyond the usual size queues again for each read, so
// that a client cannot keep its slot by sending more.
const (
	usualHandshakeBytes = 8 << 10
	maxHandshakeBytes   = 256 << 10
)

var errHandshakeSize = errors.New("the handshake exceeds 128 KiB")

// handshakeConn wraps the socket underneath TLS. During the handshake, the connection holds a slot from the end of a read until it writes
// or has to wait for the client. It also charges the received bytes, because crypto/tls buffers messages
// until they are complete.
type handshakeConn struct {
	net.Conn
	c *Conn
}

// Read implements net.Conn. During the handshake, it returns data only once the connection holds a slot.
func (h handshakeConn) Read(b []byte) (int, error) {
	c := h.c
	if !c.handshaking {
		return h.Conn.Read(b)
	}

	// A client must not keep its slot by being slow, or by sending more than usual.
	if c.handshakeSlot != nil && (c.handshakeBytes > usualHandshakeBytes || peek(c.socket) != hasData) {
		c.releaseHandshakeSlot()
	}
	if c.handshakeBytes > maxHandshakeBytes {
		return 0, errHandshakeSize
	}

	// A handshake that has begun holds memory like a partial request, and is subject to the same limit.
	if c.handshakeBytes > 0 {
		c.partialSince.Store(c.srv.now().UnixMilli())
		c.srv.limitLoginMemory()
	}

	n, err := h.Conn.Read(b)
	if n == 0 {
		return 0, err
	}
	c.handshakeStarted.Store(true)
	c.handshakeBytes += 2 * n // crypto/tls doubles its buffers as they grow
	c.Memory().Add(int64(2 * n))

	if c.handshakeSlot == nil && !c.awaitHandshakeSlot() {
		return 0, net.ErrClosed
	}

	// Clients that time out in the queue connect again. Signing for their old connections would keep the queue from ever draining.
	if !c.handshakeResponded && peek(c.socket) == hasEnded {
		return 0, io.EOF
	}
	return n, err
}

// Write implements net.Conn. It gives up the slot, because the write may block until the client reads.
func (h handshakeConn) Write(b []byte) (int, error) {
	if c := h.c; c.handshaking {
		c.releaseHandshakeSlot()
		c.handshakeResponded = true
	}
	return h.Conn.Write(b)
}

// awaitHandshakeSlot waits for the connection's turn. It returns false if the connection must be closed.
func (c *Conn) awaitHandshakeSlot() bool {
	slots := c.security.handshakes.opening
	if c.handshakeResponded {
		slots = c.security.handshakes.responded
	}

	begin := c.srv.now()
	c.awaitingSlot.Store(true)
	defer c.awaitingSlot.Store(false)
	select {
	case slots <- struct{}{}:
	case <-c.srv.stopping:
		return false
	}

	c.handshakeSlot = slots
	c.slotWaitMs.Add(c.srv.now().Sub(begin).Milliseconds())
	return !c.closing.Load()
}

// clientTimeMs returns the part of a connection's age that counts toward its timeouts, which excludes waiting for a slot.
func (c *Conn) clientTimeMs(ageMs int64) int64 {
	if c.awaitingSlot.Load() {
		return 0
	}
	return ageMs - c.slotWaitMs.Load()
}

func (c *Conn) releaseHandshakeSlot() {
	if c.handshakeSlot != nil {
		<-c.handshakeSlot
		c.handshakeSlot = nil
	}
}

// readiness is what a read from a socket would return.
type readiness int

const (
	mayBlock readiness = iota
	hasData
	hasEnded
)

// peek examines a socket without blocking and without consuming its data.
func peek(socket net.Conn) (result readiness) {
	sc, ok := socket.(syscall.Conn)
	if !ok {
		return mayBlock
	}
	raw, err := sc.SyscallConn()
	if err != nil {
		return hasEnded
	}

	_ = raw.Control(func(fd uintptr) { // it fails only for a closed socket, which the next read reports
		n, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK) // Go's sockets do not block
		switch {
		case n > 0:
			result = hasData
		case err == nil || err == syscall.ECONNRESET:
			result = hasEnded
		}
	})
	return result
}

// endHandshake releases the slot and the memory of the handshake.
func (c *Conn) endHandshake() {
	c.handshaking = false
	c.releaseHandshakeSlot()
	c.partialSince.Store(0)
	c.Memory().Release(int64(c.handshakeBytes))
	c.handshakeBytes = 0
}
