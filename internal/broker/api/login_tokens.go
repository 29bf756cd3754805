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
func (s *Logins) identify(conn *server.Conn, state *login, user string) (principal auth.Principal, untilMs int64, err error) {
	if !state.exchange.UsesDelegationToken() {
		return auth.Principal{Type: auth.UserType, Name: user, Groups: state.exchange.Groups()}, state.exchange.UntilMs(), nil
	}

	// The token may have been revoked since the exchange began.
	token := s.validToken(user, conn.NowMs())
	if token == nil {
		return principal, 0, auth.InvalidCredentials(state.mechanism)
	}
	if principal, err = auth.ParsePrincipal(token.Owner); err != nil || auth.IsGroupOrRole(token.Owner) {
		return principal, 0, errors.New("the delegation token has an invalid owner")
	}
	if mayEscapeGroupDeny(s.Image(), principal, token.Requester) {
		return principal, 0, errOwnerGroupsUnknown
	}

	principal.Token = true
	return principal, min(token.ExpiryTimeMs, token.MaxTimeMs), nil
}
