package auth

import (
	"errors"
	"strings"
)

// TokenCheck checks an access token of OAUTHBEARER. It returns its user and the wall-clock time,
// in milliseconds, until which it is valid. The error is for the log, not for the client.
type TokenCheck func(token string) (user string, untilMs int64, err error)

// bearerServer is the server's side of an OAUTHBEARER login (RFC 7628).
type bearerServer struct {
	check   TokenCheck
	untilMs int64
}

// refusedToken is what a client is told about every token that is not accepted.
const refusedToken = `{"status":"invalid_token"}`

// step processes the client's first message. A client whose token is refused may send one more
// message before the login fails (RFC 7628, section 3.2.3).
func (s *bearerServer) step(message []byte) (answer []byte, user string, err error) {
	onBehalf, token, err := parseBearer(string(message))
	if err != nil {
		return nil, "", &LoginError{text: invalidCredentials(OAuthBearer), Reason: err}
	}
	user, untilMs, err := s.check(token)
	if err != nil {
		return nil, "", &LoginError{text: refusedToken, Reason: err, Answer: []byte(refusedToken)}
	}
	if onBehalf != "" && onBehalf != user {
		return nil, "",
			loginError("Authentication failed: Client requested an authorization id that is different from the token's principal name")
	}
	s.untilMs = untilMs
	return []byte{}, user, nil
}

var errBearer = errors.New("Invalid OAUTHBEARER client first message")

// parseBearer splits a message such as n,a=user,^Aauth=Bearer TOKEN^Ahost=x^A^A, where ^A is a byte
// of value 1. Other keys than auth are extensions (KIP-342), which are checked and ignored.
func parseBearer(message string) (onBehalf, token string, err error) {
	header, pairs, ok := strings.Cut(message, "\x01")
	onBehalf, ends := strings.CutSuffix(strings.TrimPrefix(header, "n,"), ",")
	pairs, closed := strings.CutSuffix(pairs, "\x01")
	if !ok || !ends || !closed || !strings.HasPrefix(header, "n,") {
		return "", "", errBearer
	}
	if onBehalf != "" {
		if onBehalf, ok = strings.CutPrefix(onBehalf, "a="); !ok || onBehalf == "" || strings.ContainsAny(onBehalf, ",\x00") {
			return "", "", errBearer
		}
		onBehalf = strings.NewReplacer("=2C", ",", "=3D", "=").Replace(onBehalf)
	}
	for pairs != "" {
		var pair string
		if pair, pairs, ok = strings.Cut(pairs, "\x01"); !ok {
			return "", "", errBearer
		}
		key, value, ok := strings.Cut(pair, "=")
		switch {
		case !ok || value == "" || !letters(key):
			return "", "", errBearer
		case key != "auth":
			continue
		case token != "":
			return "", "", errBearer
		}
		scheme, rest, _ := strings.Cut(value, " ")
		token = strings.TrimLeft(rest, " ")
		if !strings.EqualFold(scheme, "bearer") || !tokenText(token) {
			return "", "", errBearer
		}
	}
	if token == "" {
		return "", "", errBearer
	}
	return onBehalf, token, nil
}

func letters(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') })
}

// tokenText reports whether s consists of the characters of a JWT.
func tokenText(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && r != '-' && r != '_' && r != '.'
	})
}

// BearerMessage returns the message with which a client logs in.
func BearerMessage(token string) []byte { return []byte("n,,\x01auth=Bearer " + token + "\x01\x01") }

// BearerRefused is what a client answers when its token was refused, before the login fails.
var BearerRefused = []byte{1}
