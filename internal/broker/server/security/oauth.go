package security

import (
	"time"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/oauth"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
)

// tokenSettings returns the configuration of OAUTHBEARER on a listener. Its keys may have the
// prefix of the listener, or of listener and mechanism.
func (s *Listeners) tokenSettings(listener string) oauth.Settings {
	return oauth.Settings{Now: time.Now, Get: func(key string) string {
		value, _, _ := s.cfg.Get(s.cfg.ListenerKey(listener, auth.OAuthBearer, key))
		return value
	}}
}

// loadTokens applies the OAUTHBEARER settings: token validation if this node serves the listener, and token retrieval
// if it authenticates to other nodes with tokens.
func (s *Listeners) loadTokens(logins *auth.Logins, listener *listenerLogins, settings oauth.Settings, listens, logsIn bool) error {
	if logsIn {
		token, err := settings.Token()
		if err != nil {
			return err
		}
		listener.own = &clientsecurity.Login{Mechanism: auth.OAuthBearer, Token: token}
	}

	if !listens {
		return nil
	}
	check, closeKeys, err := settings.Check(s.log)
	if err != nil {
		return err
	}
	logins.Tokens, listener.closeKeys = check, closeKeys
	return nil
}
