package peer

import (
	"errors"
	"net"
	"time"
)

// session is a connection with a limited SASL session lifetime, which is replaced before it expires. Re-authenticating,
// as clients do (KIP-368), would have no benefit between nodes.
type session struct {
	net.Conn
	until time.Time
}

// renewFraction is the fraction of the session lifetime after which the connection is replaced. Kafka's clients
// re-authenticate after 85% to 95%.
const renewFraction = 0.9

// Limited wraps nc so that it is replaced before its session lifetime ends. A lifetime of 0 means unlimited.
func Limited(nc net.Conn, lifetime time.Duration) net.Conn {
	if lifetime <= 0 {
		return nc
	}
	return session{nc, time.Now().Add(time.Duration(float64(lifetime) * renewFraction))}
}

// NetConn returns the socket.
func (s session) NetConn() net.Conn { return socketOf(s.Conn) }

var errSessionExpiring = errors.New("the connection's SASL session is about to expire")

// expiring reports whether a connection must be replaced because its session is about to expire.
func expiring(nc net.Conn) bool {
	s, ok := nc.(session)
	return ok && !time.Now().Before(s.until)
}
