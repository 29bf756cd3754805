package server

import (
	"container/list"
	"net"
	"time"
)

// Whoever can reach a listener can open connections to it, so before the login (or the end of the
// TLS handshake, on a listener without logins) they get little. Each listener has maxEntering places
// for them. When all are taken, the next client is accepted only after the oldest one that has had
// its time is closed: so thousands of connections that never log in keep nobody out, and clients
// that log in at the same moment by the thousand are served in turn instead of driving each other
// out. What has arrived of their requests may take loginMemoryBytes for all listeners together.
const (
	maxEntering      = 1000
	loginMemoryBytes = 24 << 20

	// enteringMs is how long a client surely has to log in, silentMs if it has sent nothing: the
	// first bytes normally arrive with the connection.
	enteringMs = 2000
	silentMs   = 100

	enteringLogPause = time.Minute
)

// entrance holds the connections of a listener that have not logged in yet, in the order in which
// they came. Guarded by Server.mu.
type entrance struct {
	conns    list.List // of *Conn
	recheck  *time.Timer
	sayAfter time.Time
}

// enterLocked gives a new connection a place if it has to log in or to do a handshake.
func (s *Server) enterLocked(c *Conn) {
	if !c.security.Login && c.secured == nil {
		return
	}
	e := s.entrances[c.listener]
	if e == nil {
		e = &entrance{}
		s.entrances[c.listener] = e
	}
	c.place = e.conns.PushBack(c)
}

// entered frees the place of a connection, which has logged in.
func (s *Server) entered(c *Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leaveLocked(c)
	s.room.Broadcast()
}

func (s *Server) leaveLocked(c *Conn) {
	if c.place != nil {
		s.entrances[c.listener].conns.Remove(c.place)
		c.place = nil
	}
}

// entranceOpenLocked reports whether a listener has a free place. If not, it closes the oldest
// connection that has had its time, or makes sure that room is signalled when there is one.
func (s *Server) entranceOpenLocked(listener string) bool {
	e := s.entrances[listener]
	if e == nil || e.conns.Len() < maxEntering {
		return true
	}
	now := s.now()
	wait := int64(enteringMs)
	for at := e.conns.Front(); at != nil; at = at.Next() {
		c := at.Value.(*Conn)
		if c.closing.Load() {
			return false // its end signals room
		}
		left := c.acceptedMs + enteringMs - now.UnixMilli()
		if !c.heard() {
			left -= enteringMs - silentMs
		}
		if left <= 0 {
			if now.After(e.sayAfter) {
				e.sayAfter = now.Add(enteringLogPause)
				s.log.Warn("Too many clients connect without logging in: the oldest are closed for new ones", "listener", listener,
					"open", e.conns.Len())
			}
			c.abort()
			return false
		}
		wait = min(wait, left)
	}
	if e.recheck == nil {
		e.recheck = time.AfterFunc(time.Hour, s.signalRoom)
	}
	e.recheck.Reset(time.Duration(wait) * time.Millisecond)
	return false
}

func (s *Server) signalRoom() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.room.Broadcast()
}

// heard reports whether anything has arrived from the client.
func (c *Conn) heard() bool {
	return c.used.Load() || c.partSince.Load() != 0 || c.spoken.Load()
}

// handshakeConn is the socket under TLS. During the handshake it counts what arrives, because
// crypto/tls keeps the messages until they are complete.
type handshakeConn struct {
	net.Conn
	c *Conn
}

func (h handshakeConn) Read(b []byte) (int, error) {
	c := h.c
	if !c.handshaking {
		return h.Conn.Read(b)
	}
	if c.handshakeBytes > 0 {
		c.partSince.Store(c.srv.now().UnixMilli())
		c.srv.limitLoginMemory()
	}
	n, err := h.Conn.Read(b)
	if n > 0 {
		c.spoken.Store(true)
		c.handshakeBytes += 2 * n // its buffers grow by doubling
		c.srv.loginMemory.add(2 * n)
	}
	return n, err
}

// handshakeOver releases what the handshake has held.
func (c *Conn) handshakeOver() {
	c.handshaking = false
	c.partSince.Store(0)
	c.srv.loginMemory.release(c.handshakeBytes)
	c.handshakeBytes = 0
}

// limitLoginMemory is called when a client that has not logged in waits for the rest of a message.
// If those parts take too much memory, the oldest of these clients has to go.
func (s *Server) limitLoginMemory() {
	if s.loginMemory.used.Load() > loginMemoryBytes {
		s.closeOldestPart()
	}
}

func (s *Server) closeOldestPart() {
	s.mu.Lock()
	defer s.mu.Unlock()
	var oldest *Conn
	for _, e := range s.entrances {
		for at := e.conns.Front(); at != nil; at = at.Next() {
			if c := at.Value.(*Conn); c.partSince.Load() != 0 && !c.closing.Load() {
				if oldest == nil || c.acceptedMs < oldest.acceptedMs {
					oldest = c
				}
				break
			}
		}
	}
	if oldest != nil {
		oldest.abort()
	}
}
