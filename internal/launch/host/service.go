package host

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/model/config"
)

// The settings that all services have.
const (
	ServersKey   = "bootstrap.servers"
	ListenersKey = "listeners"
	MetricsKey   = "metrics.listener"
	HostsKey     = "allowed.hosts"
	AuditKey     = "audit.log.file"
	// ClientPrefix starts the security settings for the connections to the brokers.
	ClientPrefix = "client."

	clientAuthKey = "ssl.client.authentication"
)

// Service declares a service.
type Service struct {
	// Name is what messages call the server that listens, such as "schema registry".
	Name string
	// Start starts the service and returns. It registers with Host.Defer what must be stopped, even if it then fails.
	Start func(*Host) error
	// Check, if set, returns the error with which Start would reject a broker's configuration. It runs before the node starts, so the
	// Host has only its settings, its listeners and Broker.Config. It must not change any file.
	Check func(*Host, *security.Listeners) error

	// Defs returns the service's own settings. One that shares a name with a setting of all services takes precedence.
	Defs func() []config.Def
	// Variables, if set, returns the settings that come from the environment. They override the properties file.
	Variables func() config.Properties
	// HasIdentity is false for a service that connects only as its callers. It then has no --profile, and rejects credentials.
	HasIdentity bool
	// ConnectsItself means that the standalone service makes its own clients, so its Host has neither Client nor Transport.
	ConnectsItself bool
	// ClientAlias, if set, is a second prefix for bootstrap.servers and the client.* settings, which takes precedence.
	ClientAlias string
	// Unknown refines the rule for unknown settings.
	Unknown UnknownSettings

	// ListenerKey is the broker's key for the service's address.
	ListenerKey string
	// DefaultListener is the address of the standalone service.
	DefaultListener string
	// HasBasePath allows a path in the address. All URLs of the service then depend on it, so there can be only one listener.
	HasBasePath bool
	// RunsWithoutListener means that the address none does not disable the service.
	RunsWithoutListener bool
	// RequiredKey, if set, is a key without which a broker does not start the service, whatever its listener.
	RequiredKey string
	// RunsOnControllers means that the service also runs in a node that is not a broker.
	RunsOnControllers bool

	// Flags are the service's own flags.
	Flags []Flag
	// NewParser, if set, returns the Parser for one command line.
	NewParser func() Parser
	// ServersVariable sets bootstrap.servers in the container image, if that can run the service.
	ServersVariable string
	// ReadyText precedes the message that the standalone service is available.
	ReadyText string
}

// AllDefs returns the definitions of all settings of the standalone service. A setting can be given under its Name or any of its Synonyms,
// and within one source the first of these that has a value wins. Those of the type config.Unknown come from Family.
func (s *Service) AllDefs() []config.Def {
	defs := append(s.Defs(),
		config.Def{Name: ServersKey, Type: config.List, Synonyms: []string{ClientPrefix + ServersKey},
			Doc: "Brokers of the cluster, as host:port; required, except by the console."},
		config.Def{Name: ClientPrefix + "security.protocol", Type: config.String,
			Doc: "Protocol for the brokers: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. The default is PLAINTEXT."},
		config.Def{Name: ListenersKey, Type: config.List, Default: s.DefaultListener, Synonyms: []string{s.ListenerKey},
			Doc: "Addresses to listen on, as http[s]://host:port."},
		config.Def{Name: clientAuthKey, Type: config.String, Default: "none", Synonyms: []string{"ssl.client.auth"},
			Rule: config.Rule{Kind: config.OneOfFold, Values: []string{"none", "requested", "required", "false", "true"}},
			Doc:  "Whether https listeners ask for a client certificate; false means none, and true means required."},
		config.Def{Name: HostsKey, Type: config.List, Synonyms: []string{"console.allowed.hosts"},
			Doc: "Host names under which the service can be accessed, in addition to localhost, IP addresses and the listener's host."},
		config.Def{Name: MetricsKey, Type: config.String, Default: web.Off,
			Doc: "Address of /metrics and /healthz, which need no login: http[s]://host:port or none. https uses the ssl.* settings."},
		config.Def{Name: AuditKey, Type: config.String, Doc: "File to which the audit log is appended, as JSON lines."},
	)
	defs = append(defs, Family("", "ssl.", "Key store, trust store and protocols for https. Renewed files apply within 10 seconds.")...)
	defs = append(defs, Family(ClientPrefix, "ssl.", "TLS settings for the brokers, as for a Kafka client.")...)
	if s.HasIdentity {
		defs = append(defs, Family(ClientPrefix, "sasl.", "The service's own login to the brokers, as for a Kafka client.")...)
	}

	for i, def := range defs {
		rest, isClient := strings.CutPrefix(def.Name, ClientPrefix)
		if s.ClientAlias != "" && (isClient || rest == ServersKey) {
			defs[i].Name, defs[i].Synonyms = s.ClientAlias+rest, namesOf(def)
		}
	}
	return defs
}

// Family declares those of Kafka's settings that start with family, such as "ssl.", with a prefix. Their type is config.Unknown, because
// their values are passed on as written to the code that loads them. Settings.Prefixed returns them.
func Family(prefix, family, doc string) (defs []config.Def) {
	names := slices.Clone(config.ClientSecurityKeys)
	for _, def := range BrokerDefs(family + "*") {
		names = append(names, def.Name)
	}

	for _, name := range names {
		if strings.HasPrefix(name, family) && prefix+name != rulesKey { // only a service with GateDefs applies the rules
			defs = append(defs, config.Def{Name: prefix + name, Doc: doc})
		}
	}
	return defs
}

// BrokerDefs returns the keys of a broker that a service has too, given as names or as prefixes that end with *.
func BrokerDefs(patterns ...string) (defs []config.Def) {
	for _, def := range allBrokerDefs() {
		if config.MatchesTopic(patterns, def.Name) {
			defs = append(defs, def)
		}
	}
	return defs
}

// allBrokerDefs sorts the keys only once. A node calls BrokerDefs dozens of times as it starts, which would take several milliseconds.
var allBrokerDefs = sync.OnceValue(config.BrokerDefs)

// clientPrefix returns the prefix of the client's security settings that has the highest precedence.
func (s *Service) clientPrefix() string { return cmp.Or(s.ClientAlias, ClientPrefix) }

// namesOf returns the names of a setting, in order of precedence.
func namesOf(def config.Def) []string { return append([]string{def.Name}, def.Synonyms...) }
