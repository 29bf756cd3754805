package container

import (
	"strings"

	"github.com/brolga-io/brolga/internal/config"
)

// Kind is the kind of a container.
type Kind string

// Container kinds, in the order in which they are checked.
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
	clustersPrefix   = "KAFKA_CLUSTERS_"
	zooKeeperConnect = "KAFKA_ZOOKEEPER_CONNECT"
)

// KindOf returns the kind of a container with this environment.
func KindOf(e Environ) Kind {
	switch {
	case e.has("ZOOKEEPER_CLIENT_PORT"):
		return ZooKeeperReplacement
	case e.has("KAFKA_PROCESS_ROLES"):
		return KRaft
	case e.has(zooKeeperConnect):
		return ZooKeeperBroker
	case namesClusters(e) && !configuresBroker(e):
		return ConsoleOnly
	case configuresProxy(e) && !configuresBroker(e):
		return ProxyOnly
	case configuresRegistry(e) && !configuresBroker(e):
		return RegistryOnly
	}
	return Single
}

func namesClusters(e Environ) bool {
	for name := range e {
		if strings.HasPrefix(name, clustersPrefix) {
			return true
		}
	}
	return false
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
