package auth

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
)

// TokenCheck validates an OAUTHBEARER access token. It returns the token's user, with its groups, and its expiration time in Unix
// milliseconds. The error is for the log and must not be sent to the client.
type TokenCheck func(token string) (user Principal, untilMs int64, err error)

// ReservedNameError is the user name of a valid token that is rejected because of that name.
type ReservedNameError string

// Error implements error.
func (e ReservedNameError) Error() string {
	return fmt.Sprintf("the token's user name %q is reserved", string(e))
}

// bearerServer is the server side of an OAUTHBEARER exchange (RFC 7628).
type bearerServer struct {
	check   TokenCheck
	claimed string // see Exchange.ClaimedUser
	untilMs int64
	groups  Groups
}

// rejectedToken is the response to every rejected token.
const rejectedToken = `{"status":"invalid_token"}`

// step processes the client's first message. A client whose token is rejected may send one more message before
// authentication fails (RFC 7628, section 3.2.3).
func (s *bearerServer) step(message []byte) (response []byte, user string, err error) {
	authzID, token, err := parseBearer(string(message))
	if err != nil {
		return nil, "", &LoginError{text: invalidCredentials(OAuthBearer), Reason: err}
	}

	principal, untilMs, err := s.check(token)
	// The claimed user is recorded before the error check, so that the log can name it for a rejected token too.
	s.claimed = cmp.Or(principal.Name, authzID)
	if reserved, ok := errors.AsType[ReservedNameError](err); ok {
		s.claimed = string(reserved)
	}
	if err != nil {
		return nil, "", &LoginError{text: rejectedToken, Reason: err, Response: []byte(rejectedToken)}
	}

	if authzID != "" && authzID != principal.Name {
		return nil, "",
			loginError("Authentication failed: Client requested an authorization id that is different from the token's principal name")
	}

	s.untilMs, s.groups = untilMs, principal.Groups
	return []byte{}, principal.Name, nil
}

var errBearer = errors.New("Invalid OAUTHBEARER client first message")

// parseBearer splits a message such as n,a=user,^Aauth=Bearer TOKEN^Ahost=x^A^A, where ^A is a byte of value 1. Keys
// other than auth are extensions (KIP-342), which are validated and ignored.
func parseBearer(message string) (authzID, token string, err error) {
	header, pairs, ok := strings.Cut(message, "\x01")
	authzID, headerClosed := strings.CutSuffix(strings.TrimPrefix(header, "n,"), ",")
	pairs, pairsClosed := strings.CutSuffix(pairs, "\x01")
	if !ok || !headerClosed || !pairsClosed || !strings.HasPrefix(header, "n,") {
		return "", "", errBearer
	}

	if authzID != "" {
		if authzID, ok = strings.CutPrefix(authzID, "a="); !ok || authzID == "" || strings.ContainsAny(authzID, ",\x00") {
			return "", "", errBearer
		}
		authzID = strings.NewReplacer("=2C", ",", "=3D", "=").Replace(authzID) // RFC 5801 escapes these two characters
	}

	for pairs != "" {
		var pair string
		if pair, pairs, ok = strings.Cut(pairs, "\x01"); !ok {
			return "", "", errBearer
		}
		key, value, ok := strings.Cut(pair, "=")
		switch {
		case !ok || value == "" || !isLetters(key):
			return "", "", errBearer
		case key != "auth":
			continue
		case token != "": // a second auth key
			return "", "", errBearer
		}

		scheme, rest, _ := strings.Cut(value, " ")
		token = strings.TrimLeft(rest, " ")
		if !strings.EqualFold(scheme, "bearer") || !isTokenText(token) {
			return "", "", errBearer
		}
	}

	if token == "" {
		return "", "", errBearer
	}
	return authzID, token, nil
}

func isLetters(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') })
}

// isTokenText reports whether s consists of the characters of a JWT.
func isTokenText(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && r != '-' && r != '_' && r != '.'
	})
}
