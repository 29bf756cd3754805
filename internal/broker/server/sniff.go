package server

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

// otherProtocols lists the first bytes of protocols that are often sent to a Kafka port by mistake. Read as a frame
// length, each exceeds the default limit.
var otherProtocols = []struct {
	opening string
	name    string
}{
	{"GET ", "HTTP"},
	{"POST", "HTTP"},
	{"PUT ", "HTTP"},
	{"HEAD", "HTTP"},
	{"OPTI", "HTTP"},
	{"CONN", "HTTP"},
	{"PRI ", "HTTP/2"},
	{"\x16\x03", "TLS"},
}

// sniff returns the name of the protocol that begins with b, or "".
func sniff(b []byte) string {
	for _, p := range otherProtocols {
		if bytes.HasPrefix(b, []byte(p.opening)) {
			return p.name
		}
	}
	return ""
}

// describeBadFrame returns the error for an invalid frame length.
func (s *Server) describeBadFrame(c *Conn, err error) error {
	opening := c.in.buf.b[c.in.start:c.in.end]
	if name := sniff(opening); name != "" {
		return wrongProtocolError{name: name}
	}

	size := int(int32(binary.BigEndian.Uint32(opening)))
	switch {
	case size <= c.in.maxBytes: // too short, or negative
		return fmt.Errorf("%w: %d", err, size)
	case c.in.maxBytes < s.cfg.MaxRequestBytes: // the client has not authenticated yet
		return LimitError{Limit: "sasl.server.max.receive.size", Max: c.in.maxBytes}
	}
	return LimitError{Limit: "socket.request.max.bytes", Max: c.in.maxBytes}
}

// LimitError closes a connection whose request may be valid, but is too large. The log then names the limit.
type LimitError struct {
	// Limit is the name of a setting or, if there is none, says what is counted.
	Limit string
	Max   int
}

// Error implements error.
func (e LimitError) Error() string {
	return fmt.Sprintf("the request exceeds the limit of %d (%s)", e.Max, e.Limit)
}

// wrongProtocolError means that the peer uses another protocol.
type wrongProtocolError struct {
	name string
}

func (e wrongProtocolError) Error() string {
	return fmt.Sprintf("received %s on a plaintext Kafka listener", e.name)
}

// ErrUnexpectedTLS means that a client began a TLS handshake on a listener without TLS.
var ErrUnexpectedTLS error = wrongProtocolError{name: "TLS"}
