package security

import (
	"net"
	"time"

	"github.com/brolga-io/brolga/internal/broker/peer"
)

// LogIn exposes the node's SASL authentication to the tests in package security_test.
func (s *Listeners) LogIn(listener string, nc net.Conn) (time.Duration, error) {
	security := s.outgoing(listener)
	return peer.LogIn(nc, "", security.ClientID, security.Login)
}

// TokenSetting returns the value of a key as package oauth gets it for a listener.
func (s *Listeners) TokenSetting(listener, key string) string {
	return s.tokenSettings(listener).Get(key)
}
