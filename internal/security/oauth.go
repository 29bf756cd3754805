package security

import (
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/oauth"
	"github.com/brolga-io/brolga/internal/peer"
)

// tokenSettings returns the configuration of OAUTHBEARER on a listener. Its keys may have the
// prefix of the listener, or of listener and mechanism. All are read at once, so that get sees a
// change of any.
func (s *Listeners) tokenSettings(prefix string, get func(string) string) oauth.Settings {
	const mechanism = "oauthbearer."
	effective := s.effective()
	values := map[string]string{}
	for _, d := range config.BrokerDefs() {
		if !slices.ContainsFunc([]string{"sasl.oauthbearer.", "sasl.login.", "sasl.server.callback."}, func(p string) bool {
			return strings.HasPrefix(d.Name, p)
		}) {
			continue
		}
		if effective.IsSet(prefix + mechanism + d.Name) {
			values[d.Name] = get(mechanism + d.Name)
		} else {
			values[d.Name] = get(d.Name)
		}
	}
	return oauth.Settings{Get: func(key string) string { return values[key] }, Now: time.Now}
}

// loadTokens applies the settings of OAUTHBEARER: how clients' tokens are checked if this node has
// the listener, and where its own come from if it connects to others with them.
func (s *Listeners) loadTokens(next *auth.Logins, l *listenerLogins, settings oauth.Settings, listens, own bool) error {
	if own {
		token, err := settings.Token()
		if err != nil {
			return err
		}
		l.own.Store(&peer.Login{Mechanism: auth.OAuthBearer, Token: token})
	}
	if !listens {
		return nil
	}
	check, closeKeys, err := settings.Check(s.log)
	if err != nil {
		return err
	}
	l.closeKeys()
	next.Tokens, l.closeKeys = check, closeKeys
	return nil
}
