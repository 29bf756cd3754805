package auth

import (
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"strings"
)

// plainUserPrefix is the prefix of PlainLoginModule's options that define users.
const plainUserPrefix = "user_"

// PlainUsers maps the users of a listener's PLAIN mechanism to password hashes. Comparing
// hashes takes the same time for all passwords.
type PlainUsers map[string][sha256.Size]byte

// PlainUsersOf returns the users defined by the options user_NAME="password".
func PlainUsersOf(entry JAAS) PlainUsers {
	users := PlainUsers{}
	for key, password := range entry.Options {
		if name, ok := strings.CutPrefix(key, plainUserPrefix); ok {
			users[name] = sha256.Sum256([]byte(password))
		}
	}
	return users
}

// Check validates a client's message (RFC 4616) and returns the user. The error is meant for
// the client and does not reveal which users exist.
func (u PlainUsers) Check(token []byte) (string, error) {
	parts := strings.Split(string(token), "\x00")
	if len(parts) != 3 {
		return "", loginError(fmt.Sprintf("Invalid SASL/PLAIN response: expected 3 tokens, got %d", len(parts)))
	}
	authzID, name, password := parts[0], parts[1], parts[2]
	switch {
	case name == "":
		return "", loginError("Authentication failed: username not specified")
	case password == "":
		return "", loginError("Authentication failed: password not specified")
	}

	// An unknown user's password is hashed and compared too, so that the time does not reveal which users exist.
	want, known := u[name]
	got := sha256.Sum256([]byte(password))
	if match := subtle.ConstantTimeCompare(got[:], want[:]) == 1; !match || !known {
		return "", loginError("Authentication failed: Invalid username or password")
	}

	if authzID != "" && authzID != name {
		return "", loginError("Authentication failed: Client requested an authorization id that is different from username")
	}
	return name, nil
}

// LoginError is an authentication failure. Its text is sent to the client.
type LoginError struct {
	text string
	// Reason is the underlying cause, for the log only. It may be nil.
	Reason error
	// Response, if not nil, is sent first; the error is then the response to the client's next
	// message.
	Response []byte
}

// Error implements error.
func (e *LoginError) Error() string { return e.text }

func loginError(text string) error { return &LoginError{text: text} }
