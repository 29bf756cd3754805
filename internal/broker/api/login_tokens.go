package api

import (
	"errors"

	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// validToken returns the delegation token with an ID, or nil if it does not exist, has expired or tokens are disabled. An
// expired token stays in the metadata until the controller's next check.
func (s *Logins) validToken(id string, nowMs int64) *metadata.DelegationToken {
	if s.TokenSecret == "" {
		return nil
	}
	if t := s.Image().DelegationToken(id); t != nil && !t.Expired(nowMs) {
		return t
	}
	return nil
}

// findToken returns a function that looks up the SCRAM credentials of delegation tokens.
func (s *Logins) findToken(c *server.Conn, mechanism string) auth.ScramLookup {
	return func(id string) (auth.ScramCredential, bool) {
		if s.validToken(id, c.NowMs()) == nil {
			return auth.ScramCredential{}, false
		}
		credential, err := s.tokenCredentials.Get(s.TokenSecret, id, mechanism)
		return credential, err == nil
	}
}

// identify returns the principal of a completed exchange, and the time at which its credential expires or 0.
func (s *Logins) identify(c *server.Conn, l *login, user string) (principal auth.Principal, untilMs int64, err error) {
	if !l.exchange.UsesDelegationToken() {
		return auth.Principal{Type: auth.UserType, Name: user, Groups: l.exchange.Groups()}, l.exchange.UntilMs(), nil
	}

	// The token may have been revoked since the exchange began.
	t := s.validToken(user, c.NowMs())
	if t == nil {
		return principal, 0, auth.InvalidCredentials(l.mechanism)
	}
	if principal, err = auth.ParsePrincipal(t.Owner); err != nil || auth.IsGroupOrRole(t.Owner) {
		return principal, 0, errors.New("the delegation token has an invalid owner")
	}
	if mayEscapeGroupDeny(s.Image(), principal, t.Requester) {
		return principal, 0, errOwnerGroupsUnknown
	}

	principal.Token = true
	return principal, min(t.ExpiryTimeMs, t.MaxTimeMs), nil
}
