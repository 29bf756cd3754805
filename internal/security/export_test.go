package security

import (
	"net"
	"time"
)

// LogIn exposes logIn to the tests in package security_test.
func (s *Listeners) LogIn(listener string, nc net.Conn) (time.Duration, error) {
	return s.logIn(listener, nc)
}
