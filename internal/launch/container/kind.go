package container

import (
	"regexp"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/model/config"
)

// Kind is the kind of a container.
type Kind string

// Container kinds.
const (
	// ZooKeeperReplacement is a dedicated controller that replaces ZooKeeper in a Compose file.
	ZooKeeperReplacement Kind = "controller replacing ZooKeeper"
	// KRaft is a node whose roles are set by KAFKA_PROCESS_ROLES.
	KRaft Kind = "KRaft node"
	// ZooKeeperBroker is a broker configured for ZooKeeper. It connects to a ZooKeeperReplacement.
	ZooKeeperBroker Kind = "broker"
	// Single is a single node with both roles.
	Single Kind = "single node"
	// ConsoleOnly is the web console for other clusters.
	ConsoleOnly Kind = "console"
	// ProxyOnly is an HTTP proxy for another cluster.
	ProxyOnly Kind = "HTTP proxy"
	// RegistryOnly is a schema registry for another cluster.
	RegistryOnly Kind = "schema registry"
)

// isClient reports whether a container runs no node.
func (k Kind) isClient() bool { return k == ConsoleOnly || k == RegistryOnly || k == ProxyOnly }

const (
	clustersPrefix     = "KAFKA_CLUSTERS_"
	zooKeeperVariables = "ZOO_|ALLOW_ANONYMOUS_LOGIN$|ZOOKEEPER_(SECURE_)?CLIENT_PORT$"
	zooKeeperConnect   = "KAFKA_ZOOKEEPER_CONNECT"
)

// nodeVariables matches the variables that give a node its identity, addresses or data. Other broker properties, such as
// KAFKA_SASL_JAAS_CONFIG and KAFKA_PORT, also appear in the files that a service shares with applications.
const nodeVariables = `(KAFKA_(CFG_|ADVERTISED_|CONTROLLER_(QUORUM|LISTENER)|AUTHORIZER_)|ZOO_(MY_ID|SERVER|ENABLE|TLS))|` +
	`KAFKA_(NODE_ID|BROKER_ID|LISTENERS|LOG_DIRS|CREATE_TOPICS|(SCHEMA_REGISTRY|HTTP_PROXY)_LISTENER)$|` +
	`(ZOOKEEPER_CONNECT|ALLOW_(ANONYMOUS_LOGIN|PLAINTEXT_LISTENER)|ADV(ERTISED)?_HOST(_NAME)?)$|` +
	`(BROKER_ID|NODE_ROLE|HOSTNAME_COMMAND|BROLGA_(TOPICS|APPLY))$`

// KindOf returns the kind of a container with this environment. For the kinds that run no node, the address of a cluster is the
// strongest sign.
func KindOf(env Environ) Kind {
	ui, unreadable := env.kafkaUI()
	noNode := len(env.matching(nodeVariables)) == 0
	consoleAllowed := noNode && env["KAFKA_CONSOLE_LISTENER"] != "none"

	// The first case that matches wins, which is why some kinds appear more than once.
	switch {
	case env.has("KAFKA_PROCESS_ROLES"):
		return KRaft
	case env.has("ZOOKEEPER_CLIENT_PORT"):
		return ZooKeeperReplacement
	case consoleAllowed && ui.NamesClusters():
		return ConsoleOnly
	case noNode && env.has(proxyPrefix+"BOOTSTRAP_SERVERS"):
		return ProxyOnly
	case noNode && len(env.matching(registryPrefix+"KAFKASTORE_")) > 0:
		return RegistryOnly
	case env.has(zooKeeperConnect):
		return ZooKeeperBroker
	case consoleAllowed && ui.On("DYNAMIC_CONFIG_ENABLED"):
		return ConsoleOnly
	case !noNode || configuresBroker(env):
		return Single
	// Applications have SPRING_CONFIG_LOCATION too.
	case consoleAllowed && (ui.Recognized() || (unreadable != nil && !env.has("SPRING_CONFIG_LOCATION"))):
		return ConsoleOnly
	case len(env.matching(proxyPrefix+"(ZOOKEEPER_CONNECT|HOST_NAME|LISTENERS)$")) > 0:
		return ProxyOnly
	case len(env.matching(registryPrefix+"(HOST_NAME|LISTENERS)$")) > 0:
		return RegistryOnly
	}
	return Single
}

// serviceNames lists the usual names of the services of each kind, and their own variables.
var serviceNames = []struct {
	kind            Kind
	name, variables string
}{
	{ZooKeeperReplacement, "zookeeper|zoo|zk", zooKeeperVariables},
	{ConsoleOnly, "(kafka)?ui|kafbat|console|web", clustersPrefix + "|DYNAMIC_CONFIG_|SPRING_CONFIG_|AUTH_TYPE|SERVER_SERVLET_"},
	{RegistryOnly, "schema|(schema)?registry", registryPrefix + "KAFKASTORE_"},
	{ProxyOnly, "rest|http|(rest)?proxy", proxyPrefix + "BOOTSTRAP_"},
	{KRaft, "kafka|broker|controller", "KAFKA_PROCESS_ROLES"},
	{ZooKeeperBroker, "kafka|broker", "(KAFKA_)?ZOOKEEPER_CONNECT$"},
}

// kindByName returns the kind that a container's name selects if a shared env_file gives it the variables of several, or else "".
// The last matching word counts, because the name of a project may precede it.
func kindByName(env Environ, host containerHost) (kind Kind) {
	// The names may take DNS lookups, so they are fetched on first use.
	names := sync.OnceValue(host.names)
	longest := 0
	for _, service := range serviceNames {
		if len(env.matching(service.variables)) == 0 {
			continue
		}

		upToWord := regexp.MustCompile(`^(.*[-_ ])?(` + service.name + `)\d*($|[-_. ])`)
		if n := len(upToWord.FindString(strings.Join(names(), " "))); n > longest {
			kind, longest = service.kind, n
		}
	}
	return kind
}

// configuresBroker reports whether any variable is a broker property. The console's own keys are excluded, because a
// console-only container also sets them.
func configuresBroker(e Environ) bool {
	for name := range propertiesOf(e) {
		_, _, base := config.SplitListenerPrefix(name)
		d, known := config.Broker(base)
		if known && !strings.HasPrefix(d.Name, "console.") && d.Name != "metrics.listener" && d.Name != "log.format" {
			return true
		}
	}
	return false
}
