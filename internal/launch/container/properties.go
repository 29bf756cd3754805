package container

import (
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/model/config"
)

const (
	dataDir          = "/var/lib/kafka/data"
	consoleListen    = "http://0.0.0.0:8080"
	controllers      = "CONTROLLER"
	zooKeeperClients = "CLIENTS"
)

// nodeContext holds the inputs to the properties that do not come from the environment.
type nodeContext struct {
	hostname     string
	dataDir      string // data directory of a broker
	zooKeeperDir string // data directory of a ZooKeeperReplacement
	storedID     int    // node.id in the formatted data directory, 0 if there is none
	formatted    bool   // a data directory is formatted
}

// properties returns the properties for a container's server.
func properties(env Environ, kind Kind, node nodeContext) (map[string]string, error) {
	if kind == ZooKeeperReplacement {
		return zooKeeperProperties(env, node)
	}

	props := propertiesOf(env)
	put := func(key, value string) { // sets the key unless the environment already does
		if props[key] == "" {
			props[key] = value
		}
	}

	if props["listeners"] == "" && props["advertised.listeners"] != "" {
		props["listeners"] = listenersOf(props["advertised.listeners"])
	}
	if props["log.dirs"] == "" && props["log.dir"] == "" {
		props["log.dirs"] = node.dataDir
	}

	delete(props, "zookeeper.connect")
	switch kind {
	case ZooKeeperBroker:
		if err := zooKeeperBrokerProperties(env, props, node); err != nil {
			return nil, err
		}
	case Single:
		if node.formatted && props["broker.id"] == "" { // the default differs between images
			put("node.id", strconv.Itoa(node.storedID))
		}
		singleProperties(props)
	}

	if kind == KRaft && !isBroker(env) {
		put("console.listener", "none")
	}
	if !slices.ContainsFunc(config.SplitList(props["listeners"]), isRemote) { // the console must not expose a broker that is private
		put("console.listener", "http://127.0.0.1:8080")
	}
	put("console.listener", consoleListen)
	put("metrics.listener", config.AutoMetricsListener)
	if props["tables.url"] != "" {
		put("tables.listener", "http://0.0.0.0:8181")
	}

	ui, _ := env.kafkaUI() // checkServices reports the error
	if ui.Audits() && ui.NamesClusters() && props["console.listener"] != "none" {
		put("audit.log.file", "/dev/stdout")
	}
	return props, nil
}

// isRemote reports whether other hosts can connect to a listener.
func isRemote(listener string) bool {
	_, address, _ := strings.Cut(listener, "://")
	host, _, _ := net.SplitHostPort(address)
	return host != "localhost" && !net.ParseIP(host).IsLoopback()
}

// internalReplicas are the replication settings of Kafka's internal topics, which must be 1 on a single node.
var internalReplicas = []string{
	"offsets.topic.replication.factor", "transaction.state.log.replication.factor", "transaction.state.log.min.isr",
	"share.coordinator.state.topic.replication.factor", "share.coordinator.state.topic.min.isr",
}

// singleProperties adds the properties of a single-node cluster.
func singleProperties(props map[string]string) {
	if props["listeners"] == "" {
		props["listeners"] = "PLAINTEXT://0.0.0.0:9092"
		props["advertised.listeners"] = "PLAINTEXT://localhost:9092"
	}
	props["process.roles"] = "broker,controller"
	if props["node.id"] == "" && props["broker.id"] == "" {
		props["node.id"] = "1"
	}
	for _, key := range internalReplicas {
		if props[key] == "" {
			props[key] = "1"
		}
	}
}

// zooKeeperBrokerProperties adds the properties of a broker whose controllers replace ZooKeeper.
func zooKeeperBrokerProperties(env Environ, props map[string]string, node nodeContext) error {
	addresses, err := ensembleAddresses(env[zooKeeperConnect])
	if err != nil {
		return err
	}

	props["process.roles"] = "broker"
	delete(props, "controller.quorum.voters") // Kafka ignores it in ZooKeeper mode
	// Kafka ignores these too, and a broker must not trust its session for longer than the controller does.
	delete(props, "broker.session.timeout.ms")
	delete(props, "broker.heartbeat.interval.ms")
	props[config.ReplacesZooKeeperKey] = "true"
	props["controller.quorum.bootstrap.servers"] = strings.Join(addresses, ",")
	props["controller.listener.names"] = controllers

	if props["listener.security.protocol.map"] == "" { // Kafka's default
		props["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL"
	}
	props["listener.security.protocol.map"] += "," + controllers + ":PLAINTEXT"

	if props["broker.id"] == "-1" {
		delete(props, "broker.id")
	}
	if props["node.id"] == "" && props["broker.id"] == "" {
		const first = 1001 // the first broker ID that Kafka generates in ZooKeeper mode
		// A formatted directory keeps an ID that was generated for it.
		props["node.id"] = strconv.Itoa(max(node.storedID, first))
	}
	return nil
}

// zooKeeperProperties returns the properties of a dedicated controller.
func zooKeeperProperties(env Environ, node nodeContext) (map[string]string, error) {
	self, members, err := ensembleMembers(env, node.hostname)
	if err != nil {
		return nil, err
	}

	port, err := strconv.ParseUint(env["ZOOKEEPER_CLIENT_PORT"], 10, 16)
	if err != nil || port == 0 || int(port) == self.port {
		return nil, fmt.Errorf("Invalid port in ZOOKEEPER_CLIENT_PORT: %s; it must be from 1 to 65535 and differ from the peer "+
			"port", env["ZOOKEEPER_CLIENT_PORT"])
	}

	props := map[string]string{
		"process.roles":                  "controller",
		config.ReplacesZooKeeperKey:      "true",
		"node.id":                        strconv.Itoa(zooKeeperIDBase + self.id),
		"controller.quorum.voters":       voters(members),
		"controller.listener.names":      controllers + "," + zooKeeperClients,
		"listeners":                      fmt.Sprintf("%s://0.0.0.0:%d,%s://0.0.0.0:%d", controllers, self.port, zooKeeperClients, port),
		"listener.security.protocol.map": controllers + ":PLAINTEXT," + zooKeeperClients + ":PLAINTEXT",
		"log.dirs":                       node.zooKeeperDir,
		"console.listener":               "none",
		"metrics.listener":               config.AutoMetricsListener,
	}

	for _, own := range []string{"metrics.listener", "log.format"} {
		if v := propertiesOf(env)[own]; v != "" {
			props[own] = v
		}
	}
	return props, nil
}

// listenersOf derives the listeners from the advertised listeners, using the same names and ports on all interfaces.
func listenersOf(advertised string) string {
	all := strings.Split(advertised, ",")
	for i, l := range all {
		name, address, ok := strings.Cut(strings.TrimSpace(l), "://")
		if _, port, err := net.SplitHostPort(address); ok && err == nil {
			all[i] = name + "://0.0.0.0:" + port
		}
	}
	return strings.Join(all, ",")
}

// WriteProperties writes p in .properties format, escaped so that the server reads back the same values.
func WriteProperties(w io.Writer, p map[string]string) error {
	escape := strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\r", `\r`, "\t", `\t`, "\f", `\f`)
	for _, key := range slices.Sorted(maps.Keys(p)) {
		value := escape.Replace(p[key])
		if strings.HasPrefix(value, " ") {
			value = `\` + value
		}
		if _, err := fmt.Fprintf(w, "%s=%s\n", key, value); err != nil {
			return err
		}
	}
	return nil
}
