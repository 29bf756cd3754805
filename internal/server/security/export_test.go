package security

import (
	"net"
	"time"
)

// LogIn exposes authenticateSASL to the tests in package security_test.
func (s *Listeners) LogIn(listener string, nc net.Conn) (time.Duration, error) {
	return s.authenticateSASL(listener, nc)
}

// TokenSetting returns the value of a key as package oauth gets it for a listener.
func (s *Listeners) TokenSetting(listener, key string) string {
	return s.tokenSettings(listener).Get(key)
}
