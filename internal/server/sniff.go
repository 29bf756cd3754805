package server

import (
	"bytes"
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
	opening := c.in.buf.b[c.in.at:c.in.have]
	name := sniff(opening)
	if name == "" {
		return fmt.Errorf("%w: %d", err, int32(opening[0])<<24|int32(opening[1])<<16|int32(opening[2])<<8|int32(opening[3]))
	}
	return wrongProtocolError{name: name}
}

// wrongProtocolError means that the peer uses another protocol.
type wrongProtocolError struct {
	name string
}

func (e wrongProtocolError) Error() string {
	return fmt.Sprintf("received %s on a plaintext Kafka listener", e.name)
}
