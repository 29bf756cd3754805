package auth

import (
	"errors"
	"strings"
	"testing"
)

// TestBearerMessages verifies the parsing of valid and invalid RFC 7628 first messages, with and without the optional
// parts.
func TestBearerMessages(t *testing.T) {
	for message, want := range map[string]string{
		"n,,\x01auth=Bearer a.b-_C9\x01\x01":                       "/a.b-_C9",
		"n,a=x=2Cy=3D,\x01auth=bearer  t\x01\x01":                  "x,y=/t",
		"n,,\x01host=h\x01auth=Bearer t\x01trace=a b=c\x01\x01":    "/t",
		"n,,\x01auth=Bearer t\x01\x01":                             "/t",
		"":                                                         "",
		"\x01":                                                     "",
		"n,,\x01auth=Bearer t\x01":                                 "",
		"n,,\x01auth=Basic t\x01\x01":                              "",
		"n,,\x01auth=Bearer \x01\x01":                              "",
		"n,,\x01auth=Bearer t t\x01\x01":                           "",
		"n,,\x01auth=Bearer t\x01auth=Bearer u\x01\x01":            "",
		"n,,\x01auth=Bearer t\x01a1=x\x01\x01":                     "",
		"n,,\x01host=h\x01\x01":                                    "",
		"n,a=,\x01auth=Bearer t\x01\x01":                           "",
		"n,x=y,\x01auth=Bearer t\x01\x01":                          "",
		"y,,\x01auth=Bearer t\x01\x01":                             "",
		"p=tls-unique,,\x01auth=Bearer t\x01\x01":                  "",
		"n,,auth=Bearer t\x01\x01":                                 "",
		"n,,\x01auth=Bearer ../../etc/passwd\x01\x01":              "",
		"n,,\x01auth=Bearer t\x01\x01n,,\x01auth=Bearer u\x01\x01": "",
	} {
		user, token, err := parseBearer(message)
		if got := user + "/" + token; (err == nil) != (want != "") {
			t.Errorf("%q: got %q and error %v, want %q", message, got, err, want)
		} else if err == nil && got != want {
			t.Errorf("%q: got user and token %q, want %q", message, got, want)
		}
	}
}

// TestBearerExchange verifies that a rejected token first gets an error response and that authentication fails on the next
// message. A client cannot act as another user.
func TestBearerExchange(t *testing.T) {
	logins := &Logins{Tokens: func(token string) (Principal, int64, error) {
		if token != "right" {
			return Principal{}, 0, errors.New("wrong")
		}
		return User("alice"), 1234, nil
	}}
	for message, want := range map[string]struct{ user, response, err string }{
		"n,,\x01auth=Bearer right\x01\x01":        {"alice", "", ""},
		"n,a=alice,\x01auth=Bearer right\x01\x01": {"alice", "", ""},
		"n,a=admin,\x01auth=Bearer right\x01\x01": {"", "", "Authentication failed: Client requested an authorization id"},
		"n,,\x01auth=Bearer x\x01\x01":            {"", rejectedToken, rejectedToken},
		"x": {"", "",
			"Authentication failed during authentication due to invalid credentials with SASL mechanism OAUTHBEARER"},
	} {
		x := logins.Begin(OAuthBearer, nil, UnknownUsers{})
		response, user, err := x.Step([]byte(message))
		if e := (*LoginError)(nil); errors.As(err, &e) {
			response = append(response, e.Response...)
		}
		if user != want.user {
			t.Errorf("%q: got user %q, want %q", message, user, want.user)
		}
		if string(response) != want.response {
			t.Errorf("%q: got response %q, want %q", message, response, want.response)
		}
		if (err == nil) != (want.err == "") || (err != nil && !strings.HasPrefix(err.Error(), want.err)) {
			t.Errorf("%q: got error %v, want %q", message, err, want.err)
		}
		if err == nil && x.UntilMs() != 1234 {
			t.Errorf("the login ends at %d", x.UntilMs())
		}
	}
}

func FuzzBearer(f *testing.F) {
	f.Add("n,a=x=2Cy=3D,\x01auth=bearer  t\x01host=h\x01\x01")
	f.Add("n,,\x01auth=Bearer \x01\x01")
	f.Fuzz(func(t *testing.T, message string) {
		user, token, err := parseBearer(message)
		if err == nil && (!isTokenText(token) || strings.Contains(user, "\x01") || !strings.Contains(message, token)) {
			t.Errorf("%q: %q, %q", message, user, token)
		}
	})
}
