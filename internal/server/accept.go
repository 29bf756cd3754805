package server

import (
	"errors"
	"net"
	"time"
)

// Pauses before accepting again when the process has run out of descriptors or memory. They
// grow up to the maximum.
const (
	minAcceptPause = 5 * time.Millisecond
	maxAcceptPause = time.Second
)

// runAccept accepts connections of a listener until it is closed.
func (s *Server) runAccept(name string, l net.Listener, security *Security) {
	defer s.loops.Done()
	pause := minAcceptPause
	own := s.newCreationLimiter()
	for s.waitForRoom(name) {
		nc, err := l.Accept()
		if err == nil {
			pause = minAcceptPause
			s.start(nc, name, security)
			if !s.waitForRate(name, own) {
				return
			}
			continue
		}
		if errors.Is(err, net.ErrClosed) || s.stopped() {
			return
		}
		s.log.Warn("Accepting a connection failed", "listener", name, "err", err, "pause", pause)
		if !s.sleep(pause) {
			return
		}
		pause = min(2*pause, maxAcceptPause)
	}
}

// start admits a connection and runs it, or closes it.
func (s *Server) start(nc net.Conn, listener string, security *Security) {
	if tcp, ok := nc.(*net.TCPConn); ok && (s.cfg.SendBufferBytes > 0 || s.cfg.ReceiveBufferBytes > 0) {
		s.tune(tcp)
	}
	c := newConn(s, nc, listener, security)
	if reason := s.admit(c); reason != "" {
		s.cfg.Metrics.ConnectionsRefused.Inc()
		s.log.Info("Refused a connection", "listener", listener, "from", c.ip, "reason", reason)
		if err := nc.Close(); err != nil {
			s.log.Debug("Closing a refused connection failed", "remote", c.remote, "err", err)
		}
		return
	}
	s.cfg.Metrics.ConnectionsAccepted.Inc()
	s.handler.Connected(c)
	if c.secured != nil {
		go c.runSecured()
		return
	}
	go c.runRequests()
}

// tune sets the sizes of the socket's buffers. After an error the system's defaults apply, which
// only costs speed. TCP_NODELAY is on already, because package net sets it, and keep-alive is the
// listener's.
func (s *Server) tune(tcp *net.TCPConn) {
	var err error
	if n := s.cfg.SendBufferBytes; n > 0 {
		err = errors.Join(err, tcp.SetWriteBuffer(n))
	}
	if n := s.cfg.ReceiveBufferBytes; n > 0 {
		err = errors.Join(err, tcp.SetReadBuffer(n))
	}
	if err != nil {
		s.log.Debug("Setting socket options failed", "remote", tcp.RemoteAddr(), "err", err)
	}
}

func (s *Server) stopped() bool {
	select {
	case <-s.stopping:
		return true
	default:
		return false
	}
}

// sleep pauses, and returns false if the server stops in the meantime.
func (s *Server) sleep(d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-s.stopping:
		return false
	}
}
