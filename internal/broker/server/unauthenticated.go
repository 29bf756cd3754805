package server

import (
	"container/list"
	"time"
)

// Anyone who can reach a listener can connect to it, so connections get few resources until they have authenticated (or
// completed the TLS handshake, on a listener without SASL). Each listener allows maxUnauthConns unauthenticated
// connections. At that limit, a new client is accepted only after the oldest connection whose grace period has expired
// is closed. Connections that never authenticate therefore cannot lock out other clients, and a burst of legitimate
// clients is served in turn instead of evicting each other. Partial requests on unauthenticated connections are limited
// to loginMemoryBytes across all listeners.
const (
	maxUnauthConns   = 1000
	loginMemoryBytes = 24 << 20

	// authGraceMs is the grace period for authenticating. silentGraceMs applies instead if the client has sent nothing,
	// because the first bytes normally arrive right after connecting.
	authGraceMs   = 2000
	silentGraceMs = 100

	unauthLogInterval = time.Minute
)

// unauthList holds the unauthenticated connections of a listener, oldest first. It is guarded by Server.mu.
type unauthList struct {
	conns    list.List   // elements are *Conn
	recheck  *time.Timer // wakes the accept loop when a grace period ends
	logAfter time.Time
}

// trackUnauthLocked tracks a new connection as unauthenticated if it requires SASL or a TLS handshake.
func (s *Server) trackUnauthLocked(c *Conn) {
	if !c.security.RequiresSASL && c.secured == nil {
		return
	}

	unauth := s.unauth[c.listener]
	if unauth == nil {
		unauth = &unauthList{}
		s.unauth[c.listener] = unauth
	}
	c.unauthElem = unauth.conns.PushBack(c)
}

// markAuthenticated stops tracking a connection as unauthenticated.
func (s *Server) markAuthenticated(c *Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.untrackUnauthLocked(c)
	s.slotFreed.Broadcast()
}

func (s *Server) untrackUnauthLocked(c *Conn) {
	if c.unauthElem != nil {
		s.unauth[c.listener].conns.Remove(c.unauthElem)
		c.unauthElem = nil
	}
}

// hasUnauthSlotLocked reports whether a listener can accept another unauthenticated connection. If not, it closes the
// oldest one whose grace period has expired, or schedules a wakeup for when one will have.
func (s *Server) hasUnauthSlotLocked(listener string) bool {
	unauth := s.unauth[listener]
	if unauth == nil || unauth.conns.Len() < maxUnauthConns {
		return true
	}

	now := s.now()
	waitMs := int64(authGraceMs)
	for elem := unauth.conns.Front(); elem != nil; elem = elem.Next() {
		c := elem.Value.(*Conn)
		if c.closing.Load() {
			return false // s.slotFreed is signaled once that connection has closed
		}

		graceLeftMs := authGraceMs - c.clientTimeMs(now.UnixMilli()-c.acceptedMs)
		if !c.receivedData() {
			graceLeftMs -= authGraceMs - silentGraceMs
		}
		if graceLeftMs <= 0 {
			if now.After(unauth.logAfter) {
				unauth.logAfter = now.Add(unauthLogInterval)
				s.log.Warn("Too many unauthenticated connections; closing the oldest to accept new ones", "listener", listener,
					"open", unauth.conns.Len())
			}
			c.abort()
			return false
		}
		waitMs = min(waitMs, graceLeftMs)
	}

	// Every connection is still within its grace period. A new timer's delay is only a placeholder until the Reset.
	if unauth.recheck == nil {
		unauth.recheck = time.AfterFunc(time.Hour, s.signalSlotFreed)
	}
	unauth.recheck.Reset(time.Duration(waitMs) * time.Millisecond)
	return false
}

func (s *Server) signalSlotFreed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.slotFreed.Broadcast()
}

// receivedData reports whether any data has been received from the client.
func (c *Conn) receivedData() bool {
	return c.used.Load() || c.partialSince.Load() != 0 || c.handshakeStarted.Load()
}

// limitLoginMemory is called when an unauthenticated connection waits for the rest of a message. If partial messages
// exceed loginMemoryBytes, it closes the oldest connection that has one.
func (s *Server) limitLoginMemory() {
	if s.loginMemory.Used() > loginMemoryBytes {
		s.closeOldestPartialRequest()
	}
}

// closeOldestPartialRequest aborts the oldest unauthenticated connection, on any listener, that is waiting for the rest of a message.
func (s *Server) closeOldestPartialRequest() {
	s.mu.Lock()
	defer s.mu.Unlock()

	var oldest *Conn
	for _, unauth := range s.unauth {
		for elem := unauth.conns.Front(); elem != nil; elem = elem.Next() {
			if c := elem.Value.(*Conn); c.partialSince.Load() != 0 && !c.closing.Load() {
				if oldest == nil || c.acceptedMs < oldest.acceptedMs {
					oldest = c
				}
				break // the rest of this listener's connections are newer
			}
		}
	}

	if oldest != nil {
		oldest.abort()
	}
}
