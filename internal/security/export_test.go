package security

import (
	"net"
	"time"
)

// LogIn exposes logIn to the tests in package security_test.
func (s *Listeners) LogIn(listener string, nc net.Conn) (time.Duration, error) {
	return s.logIn(listener, nc)
}

// TokenSetting returns the value of a key as package oauth gets it for a listener.
func (s *Listeners) TokenSetting(listener, key string) string {
	prefix := "listener.name." + listener + "."
	return s.tokenSettings(prefix, func(key string) string {
		value, _ := s.effective().Lookup(prefix + key)
		return value
	}).Get(key)
}
