package security

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
	"github.com/brolga-io/brolga/internal/model/config"
)

// listenerLogins defines how clients authenticate on a SASL listener, and how this node authenticates to the same
// listener on other nodes.
type listenerLogins struct {
	current   *auth.Logins
	own       *clientsecurity.Login
	nodeUsers []string // the users as which nodes authenticate with a password
	closeKeys func()   // stops the key refresh of current.Tokens
}

const migrationKey = "sasl.node.migration.listeners"

// openLogins loads the SASL settings of the listeners. They come from the static configuration only.
func (s *Listeners) openLogins(names []string) error {
	// The JAAS file is read at most once, and only if a mechanism has no sasl.jaas.config.
	file := sync.OnceValues(func() (*auth.JAASFile, error) { return auth.LoadJAASFile(s.cfg.JavaOptions(), textfile.Read) })
	for _, name := range names {
		if p := s.cfg.ListenerProtocol(name); p != config.SASLPlaintext && p != config.SASLSSL {
			continue
		}

		l := &listenerLogins{closeKeys: func() {}}
		s.logins[name] = l
		if err := s.loadLogins(name, l, file); err != nil {
			return fmt.Errorf("Listener %s: %w", name, err)
		}

		if s.tls[name] == nil && slices.Contains(l.current.Mechanisms, auth.Plain) {
			s.log.Warn("Listener " + name + " accepts unencrypted passwords; use SASL_SSL or a SCRAM mechanism")
		}
	}

	// A listener in migrationKey accepts the nodes' credential even if it is not the inter-broker listener. That should not outlast
	// the migration.
	for _, name := range s.cfg.List(migrationKey) {
		if s.logins[strings.ToUpper(name)] == nil {
			s.log.Warn(migrationKey + " lists " + name + ", which is not a SASL listener of this node")
		} else {
			s.log.Warn("Listener " + name + " accepts the nodes' own credential; remove " + migrationKey + " after the migration")
		}
	}
	return nil
}

// loadLogins loads the SASL settings of a listener.
func (s *Listeners) loadLogins(name string, listener *listenerLogins, jaasFile func() (*auth.JAASFile, error)) error {
	prefix := "listener.name." + strings.ToLower(name) + "."
	enabled := s.cfg.List(s.cfg.ListenerKey(name, "", "sasl.enabled.mechanisms"))

	// Nodes may log in on more listeners than this node connects to, for example during a migration (see nodeMechanism).
	nodeMechanism := s.nodeMechanism(name)
	var ownMechanism string // "" unless this node connects to the listener
	if slices.Contains(s.nodeListeners(), name) {
		ownMechanism = nodeMechanism
	}
	if ownMechanism != "" && !slices.Contains(enabled, ownMechanism) && !s.listens(name) {
		enabled = []string{ownMechanism} // this node connects to the listener on other nodes but does not serve it
	}

	logins := &auth.Logins{
		Mechanisms:      enabled,
		LifeMs:          map[string]int64{},
		NodeCredentials: map[string]map[string]auth.ScramCredential{},
	}
	tokens := s.tokenSettings(name)
	for _, mechanism := range enabled {
		if mechanism == "GSSAPI" {
			return fmt.Errorf("Kerberos (GSSAPI) is not supported: set sasl.enabled.mechanisms to one or more of %s",
				strings.Join(auth.Mechanisms, ", "))
		}
		if !slices.Contains(auth.Mechanisms, mechanism) {
			return fmt.Errorf("the SASL mechanism %s is not supported: set sasl.enabled.mechanisms to one or more of %s",
				mechanism, strings.Join(auth.Mechanisms, ", "))
		}
		logins.LifeMs[mechanism] = s.cfg.Long(s.cfg.ListenerKey(name, mechanism, "connections.max.reauth.ms"))

		key := prefix + strings.ToLower(mechanism) + ".sasl.jaas.config"
		entry, source, err := s.jaasEntry(key, name, mechanism, jaasFile)
		switch {
		case err != nil:
			return err
		case entry.Module == "": // no entry; the checks below report it if one is required
		case mechanism == auth.OAuthBearer:
			tokens.Options = entry.Options
		default:
			if err := addEntry(logins, listener, mechanism, entry, mechanism == ownMechanism, mechanism == nodeMechanism); err != nil {
				return fmt.Errorf("Invalid value for %s: %w", source, err)
			}
		}
	}

	if slices.Contains(enabled, auth.OAuthBearer) {
		if err := s.loadTokens(logins, listener, tokens, s.listens(name), ownMechanism == auth.OAuthBearer); err != nil {
			return err
		}
	}

	switch {
	case slices.Contains(enabled, auth.Plain) && logins.Plain == nil:
		return fmt.Errorf("PLAIN has no users: set %splain.sasl.jaas.config, or specify a JAAS file with a KafkaServer section in KAFKA_OPTS",
			prefix)
	case ownMechanism != "" && listener.own == nil:
		return fmt.Errorf("nodes must authenticate to each other on this listener: set %s%s.sasl.jaas.config with username and password",
			prefix, strings.ToLower(ownMechanism))
	}

	listener.current = logins
	return nil
}

// jaasEntry returns the value of key or, if that is not set, the entry in the JAAS file. Its Module is "" if neither exists.
// source names its origin for errors.
func (s *Listeners) jaasEntry(
	key, listener, mechanism string, file func() (*auth.JAASFile, error),
) (entry auth.JAAS, source string, err error) {
	if !s.cfg.IsSet(key) {
		f, err := file()
		if err != nil {
			return entry, "", err
		}
		entry, err = f.Server(listener, mechanism)
		return entry, "the entry for " + mechanism + " in " + f.Path, err
	}

	if entry, err = auth.ParseJAAS(s.cfg.String(key)); err == nil {
		err = entry.Check(mechanism)
	}
	if err != nil {
		return entry, "", fmt.Errorf("Invalid value for configuration %s: %w", key, err)
	}
	return entry, "configuration " + key, nil
}

// nodeMechanism returns the mechanism with which nodes authenticate on a listener, or "" if it is for clients only.
func (s *Listeners) nodeMechanism(name string) string {
	switch {
	case slices.Contains(s.cfg.ControllerListenerNames(), name):
		return s.cfg.String(s.cfg.ListenerKey(name, "", "sasl.mechanism.controller.protocol"))
	case s.cfg.HasRole(config.RoleBroker) && name == s.cfg.InterBrokerListener(),
		slices.ContainsFunc(s.cfg.List(migrationKey), func(other string) bool { return strings.EqualFold(other, name) }):
		return s.cfg.String(s.cfg.ListenerKey(name, "", "sasl.mechanism.inter.broker.protocol"))
	}
	return ""
}

// addEntry adds the users and the node's credential from a JAAS entry. own is true if this node authenticates with the
// entry, and forNodes if other nodes do. Otherwise, as in Kafka, its username and password are not an account.
func addEntry(logins *auth.Logins, listener *listenerLogins, mechanism string, entry auth.JAAS, own, forNodes bool) error {
	// Only the passwords that this listener would accept are checked.
	for option, value := range entry.Options {
		isPlainUser := mechanism == auth.Plain && strings.HasPrefix(option, "user_")
		isNodePassword := mechanism != auth.Plain && forNodes && (option == "password" || option == "secondPassword")
		if (isPlainUser || isNodePassword) && config.HasPlaceholder(value) {
			return fmt.Errorf("the option %s contains an unresolved placeholder, which would become the password: set config.providers, or "+
				"specify the password directly", option)
		}
	}

	if mechanism == auth.Plain {
		logins.Plain = auth.PlainUsersOf(entry)
	}

	user, password := entry.Options["username"], entry.Options["password"]
	if user == "" || password == "" {
		if own {
			return errors.New("username and password are required, because nodes authenticate with this entry")
		}
		return nil
	}

	if own {
		listener.own = &clientsecurity.Login{Mechanism: mechanism, User: user, Password: password}
	}
	if forNodes {
		listener.nodeUsers = append(listener.nodeUsers, user)
	}

	// The entry becomes an account only with SCRAM, and only where nodes log in. PLAIN accepts just the users in its user_ options.
	if mechanism == auth.Plain || !forNodes {
		return nil
	}

	// The controllers of a new quorum must be able to connect before the metadata has any users.
	credential, err := auth.NewScramCredential(mechanism, password)
	if err != nil {
		return err
	}
	logins.NodeCredentials[mechanism] = map[string]auth.ScramCredential{user: credential}

	// A second user lets the nodes change to a new password one at a time. It cannot be in the metadata, because a controller
	// that restarts reads no metadata until the leader has logged in to it.
	second, secondPassword := entry.Options["secondUsername"], entry.Options["secondPassword"]
	if second == "" && secondPassword == "" {
		return nil
	}
	if second == "" || second == user || secondPassword == "" {
		return errors.New("secondUsername and secondPassword must be set together, and secondUsername must differ from username")
	}
	listener.nodeUsers = append(listener.nodeUsers, second)
	logins.NodeCredentials[mechanism][second], err = auth.NewScramCredential(mechanism, secondPassword)
	return err
}

// ConfiguredUsers returns the names that have a password in the configuration: those as which nodes authenticate, and the
// users of PLAIN. A name may be repeated.
func (s *Listeners) ConfiguredUsers() (nodes, plain []string) {
	for _, l := range s.logins {
		nodes = append(nodes, l.nodeUsers...)
		plain = slices.AppendSeq(plain, maps.Keys(l.current.Plain))
	}
	return nodes, plain
}

// Logins returns the current SASL mechanisms and credentials of a listener, or nil if it has no SASL.
func (s *Listeners) Logins(listener string) *auth.Logins {
	if l := s.logins[listener]; l != nil {
		return l.current
	}
	return nil
}
