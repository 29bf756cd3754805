package server

import (
	"errors"
	"net"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// Bounds of the exponential backoff after Accept fails, typically because the process is out of file descriptors or
// memory.
const (
	minAcceptPause = 5 * time.Millisecond
	maxAcceptPause = time.Second
)

// runAccept accepts connections on a listener until it is closed.
func (s *Server) runAccept(listener string, ln net.Listener, security *Security) {
	defer s.loops.Done()

	backoff := sched.Backoff{Min: minAcceptPause, Max: maxAcceptPause}
	limiter := s.newCreationLimiter()
	for s.waitForSlot(listener) {
		nc, err := ln.Accept()
		if err != nil {
			if errors.Is(err, net.ErrClosed) || s.stopped() {
				return
			}
			pause := backoff.Next()
			s.log.Warn("Failed to accept connection", "listener", listener, "err", err, "pause", pause)
			if !sched.SleepUnless(s.stopping, pause) {
				return
			}
			continue
		}
		backoff.Reset()

		if s.rejectOverQuota(nc, listener) {
			continue // it does not count against the other clients' creation rate
		}
		s.start(nc, listener, security)
		if !s.waitForRate(listener, limiter) {
			return
		}
	}
}

// start serves a new connection, or closes it if it is not admitted.
func (s *Server) start(nc net.Conn, listener string, security *Security) {
	if tcp, ok := nc.(*net.TCPConn); ok && (s.cfg.SendBufferBytes > 0 || s.cfg.ReceiveBufferBytes > 0) {
		s.setSocketBuffers(tcp)
	}

	c := newConn(s, nc, listener, security)
	if reason := s.admit(c); reason != "" {
		s.logRejected(listener, c.ip, reason)
		c.Memory().Close()
		if err := nc.Close(); err != nil {
			s.log.Debug("Failed to close rejected connection", "remote", c.remote, "err", err)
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

// setSocketBuffers sets the socket buffer sizes. On error the system defaults apply, which affects only performance.
// Package net already sets TCP_NODELAY, and keep-alive is inherited from the listener.
func (s *Server) setSocketBuffers(tcp *net.TCPConn) {
	var err error
	if n := s.cfg.SendBufferBytes; n > 0 {
		err = errors.Join(err, tcp.SetWriteBuffer(n))
	}
	if n := s.cfg.ReceiveBufferBytes; n > 0 {
		err = errors.Join(err, tcp.SetReadBuffer(n))
	}
	if err != nil {
		s.log.Debug("Failed to set socket options", "remote", tcp.RemoteAddr(), "err", err)
	}
}

func (s *Server) stopped() bool {
	return sched.Closed(s.stopping)
}
