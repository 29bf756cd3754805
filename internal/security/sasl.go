package security

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/oauth"
	"github.com/brolga-io/brolga/internal/peer"
)

// listenerLogins defines how clients log in on a SASL listener, and how this node logs in on
// the same listener of others.
type listenerLogins struct {
	current        atomic.Pointer[auth.Logins]
	own            atomic.Pointer[peer.Login]
	loadedSettings string // the settings that were loaded last
	closeKeys      func() // ends the background work of current.Tokens
}

// openLogins loads the SASL settings of the listeners.
func (s *Listeners) openLogins(names []string) error {
	for _, name := range names {
		if p := s.cfg.ListenerProtocol(name); p != config.SASLPlaintext && p != config.SASLSSL {
			continue
		}
		l := &listenerLogins{closeKeys: func() {}}
		s.logins[name] = l
		if err := s.loadLogins(name, l); err != nil {
			return fmt.Errorf("Listener %s: %w", name, err)
		}
		if s.tls[name] == nil && slices.Contains(l.current.Load().Mechanisms, auth.Plain) {
			s.log.Warn("Listener " + name + " takes passwords in the clear: use SASL_SSL, or a SCRAM mechanism")
		}
	}
	return nil
}

// loadLogins loads the SASL settings of a listener if they have changed.
func (s *Listeners) loadLogins(name string, l *listenerLogins) error {
	effective := s.effective()
	prefix := "listener.name." + strings.ToLower(name) + "."
	var seen strings.Builder
	get := func(key string) string {
		value, _ := effective.Lookup(prefix + key)
		fmt.Fprintf(&seen, "%s\x00%s\x00", key, value)
		return value
	}
	enabled := config.SplitList(get("sasl.enabled.mechanisms"))
	own := s.ownMechanism(name, get)
	if own != "" && !slices.Contains(enabled, own) && !s.listens(name) {
		enabled = []string{own} // we only connect to this listener on other nodes
	}
	entries, lives := map[string]string{}, map[string]int64{}
	for _, m := range enabled {
		if m == "GSSAPI" {
			return fmt.Errorf("Kerberos (GSSAPI) is not available: set sasl.enabled.mechanisms to some of %s", strings.Join(auth.Mechanisms, ", "))
		}
		if !slices.Contains(auth.Mechanisms, m) {
			return fmt.Errorf("the SASL mechanism %s is not available: set sasl.enabled.mechanisms to some of %s",
				m, strings.Join(auth.Mechanisms, ", "))
		}
		at := strings.ToLower(m) + "."
		if effective.IsSet(prefix + at + "sasl.jaas.config") {
			entries[m] = get(at + "sasl.jaas.config")
		}
		lives[m] = s.cfg.Long(prefix + at + "connections.max.reauth.ms")
	}
	var tokens oauth.Settings
	if slices.Contains(enabled, auth.OAuthBearer) {
		tokens = s.tokenSettings(prefix, get)
	}
	if seen.String() == l.loadedSettings {
		return nil
	}
	l.loadedSettings = seen.String()
	next := &auth.Logins{Mechanisms: enabled, LifeMs: lives, Own: map[string]auth.ScramCredential{}}
	for m, text := range entries {
		entry, err := auth.ParseJAAS(text)
		if err == nil {
			err = entry.Check(m)
		}
		if err == nil && m == auth.OAuthBearer {
			tokens.Options = entry.Options
		} else if err == nil {
			err = addEntry(next, l, m, entry, m == own)
		}
		if err != nil {
			return fmt.Errorf("Invalid value for configuration %s%s.sasl.jaas.config: %w", prefix, strings.ToLower(m), err)
		}
	}
	if slices.Contains(enabled, auth.OAuthBearer) {
		if err := s.loadTokens(next, l, tokens, s.listens(name), own == auth.OAuthBearer); err != nil {
			return err
		}
	}
	switch {
	case slices.Contains(enabled, auth.Plain) && next.Plain == nil:
		return fmt.Errorf("PLAIN needs its users: set %splain.sasl.jaas.config", prefix)
	case own != "" && l.own.Load() == nil:
		return fmt.Errorf("nodes reach each other by it and have to log in: set %s%s.sasl.jaas.config with username and password",
			prefix, strings.ToLower(own))
	}
	l.current.Store(next)
	return nil
}

// ownMechanism returns the mechanism with which this node logs in on other nodes, or "" if it
// does not connect to this listener.
func (s *Listeners) ownMechanism(name string, get func(string) string) string {
	if c := s.cfg.ControllerListenerNames(); len(c) > 0 && c[0] == name {
		return get("sasl.mechanism.controller.protocol")
	}
	if s.cfg.HasRole(config.RoleBroker) && name == s.cfg.InterBrokerListener() {
		return get("sasl.mechanism.inter.broker.protocol")
	}
	return ""
}

// addEntry adds the users and this node's own credentials from a JAAS entry.
func addEntry(next *auth.Logins, l *listenerLogins, mechanism string, entry auth.JAAS, own bool) error {
	if mechanism == auth.Plain {
		next.Plain = auth.PlainUsersOf(entry)
	}
	user, password := entry.Options["username"], entry.Options["password"]
	switch {
	case user != "" && password != "":
	case own:
		return errors.New("nodes log in with it: username and password are needed")
	default:
		return nil
	}
	if own {
		l.own.Store(&peer.Login{Mechanism: mechanism, User: user, Password: password})
	}
	if mechanism == auth.Plain {
		return nil
	}
	// The controllers of a new quorum must be able to connect before the metadata has any users.
	// When a cluster moves to another listener, some nodes use it before this one does.
	credential, err := auth.NewScramCredential(mechanism, password)
	next.OwnUser, next.Own[mechanism] = user, credential
	return err
}

// Logins returns the current SASL mechanisms and credentials of a listener, or nil if it has no SASL.
func (s *Listeners) Logins(listener string) *auth.Logins {
	if l := s.logins[listener]; l != nil {
		return l.current.Load()
	}
	return nil
}

// logIn authenticates this node on a new connection.
func (s *Listeners) logIn(listener string, nc net.Conn) (life time.Duration, err error) {
	l := s.logins[listener]
	if l == nil {
		return 0, nil
	}
	return l.own.Load().Do(nc, fmt.Sprintf("node-%d", s.cfg.NodeID()))
}
