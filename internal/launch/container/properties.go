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
	metricsListen    = "http://0.0.0.0:9404"
	privateMetrics   = "http://127.0.0.1:9404"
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
func properties(e Environ, kind Kind, at nodeContext) (map[string]string, error) {
	if kind == ZooKeeperReplacement {
		return zooKeeperProperties(e, at)
	}

	p := propertiesOf(e)
	put := func(key, value string) { // sets the key unless the environment already does
		if p[key] == "" {
			p[key] = value
		}
	}

	if p["listeners"] == "" && p["advertised.listeners"] != "" {
		p["listeners"] = listenersOf(p["advertised.listeners"])
	}
	if p["log.dirs"] == "" && p["log.dir"] == "" {
		p["log.dirs"] = at.dataDir
	}

	delete(p, "zookeeper.connect")
	switch kind {
	case ZooKeeperBroker:
		if err := zooKeeperBrokerProperties(e, p, at); err != nil {
			return nil, err
		}
	case Single:
		if at.formatted && p["broker.id"] == "" { // the default differs between images
			put("node.id", strconv.Itoa(at.storedID))
		}
		singleProperties(p)
	}

	if kind == KRaft && !isBroker(e) {
		put("console.listener", "none")
	}
	if !slices.ContainsFunc(config.SplitList(p["listeners"]), isRemote) { // the console must not expose a broker that is private
		put("console.listener", "http://127.0.0.1:8080")
	}
	put("console.listener", consoleListen)
	put("metrics.listener", metricsListen)
	if p["tables.url"] != "" {
		put("tables.listener", "http://0.0.0.0:8181")
	}

	ui, _ := e.kafkaUI() // checkServices reports the error
	if ui.Audits() && ui.NamesClusters() && p["console.listener"] != "none" {
		put("audit.log.file", "/dev/stdout")
	}
	return p, nil
}

// isSecured reports whether a node has an authorizer, or a listener that authenticates.
func isSecured(cfg *config.Static) bool {
	names := slices.Clone(cfg.ControllerListenerNames())
	for _, l := range cfg.Listeners() {
		names = append(names, l.Name)
	}

	return cfg.String("authorizer.class.name") != "" || slices.ContainsFunc(names, func(name string) bool {
		protocol := cfg.ListenerProtocol(name)
		if protocol == config.SSL {
			return !switchedOff(cfg.String(cfg.ListenerKey(name, "", "ssl.client.auth")))
		}
		return protocol != config.Plaintext
	})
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
func singleProperties(p map[string]string) {
	if p["listeners"] == "" {
		p["listeners"] = "PLAINTEXT://0.0.0.0:9092"
		p["advertised.listeners"] = "PLAINTEXT://localhost:9092"
	}
	p["process.roles"] = "broker,controller"
	if p["node.id"] == "" && p["broker.id"] == "" {
		p["node.id"] = "1"
	}
	for _, key := range internalReplicas {
		if p[key] == "" {
			p[key] = "1"
		}
	}
}

// zooKeeperBrokerProperties adds the properties of a broker whose controllers replace ZooKeeper.
func zooKeeperBrokerProperties(e Environ, p map[string]string, at nodeContext) error {
	addresses, err := ensembleAddresses(e[zooKeeperConnect])
	if err != nil {
		return err
	}

	p["process.roles"] = "broker"
	delete(p, "controller.quorum.voters") // Kafka ignores it in ZooKeeper mode
	// Kafka ignores these too, and a broker must not trust its session for longer than the controller does.
	delete(p, "broker.session.timeout.ms")
	delete(p, "broker.heartbeat.interval.ms")
	p[config.ReplacesZooKeeperKey] = "true"
	p["controller.quorum.bootstrap.servers"] = strings.Join(addresses, ",")
	p["controller.listener.names"] = controllers

	if p["listener.security.protocol.map"] == "" { // Kafka's default
		p["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL"
	}
	p["listener.security.protocol.map"] += "," + controllers + ":PLAINTEXT"

	if p["broker.id"] == "-1" {
		delete(p, "broker.id")
	}
	if p["node.id"] == "" && p["broker.id"] == "" {
		const first = 1001 // the first broker ID that Kafka generates in ZooKeeper mode
		// A formatted directory keeps an ID that was generated for it.
		p["node.id"] = strconv.Itoa(max(at.storedID, first))
	}
	return nil
}

// zooKeeperProperties returns the properties of a dedicated controller.
func zooKeeperProperties(e Environ, at nodeContext) (map[string]string, error) {
	self, all, err := ensembleMembers(e, at.hostname)
	if err != nil {
		return nil, err
	}

	client, err := strconv.ParseUint(e["ZOOKEEPER_CLIENT_PORT"], 10, 16)
	if err != nil || client == 0 || int(client) == self.port {
		return nil, fmt.Errorf("Invalid port in ZOOKEEPER_CLIENT_PORT: %s; it must be from 1 to 65535 and differ from the peer "+
			"port", e["ZOOKEEPER_CLIENT_PORT"])
	}

	p := map[string]string{
		"process.roles":                  "controller",
		config.ReplacesZooKeeperKey:      "true",
		"node.id":                        strconv.Itoa(zooKeeperIDBase + self.id),
		"controller.quorum.voters":       voters(all),
		"controller.listener.names":      controllers + "," + zooKeeperClients,
		"listeners":                      fmt.Sprintf("%s://0.0.0.0:%d,%s://0.0.0.0:%d", controllers, self.port, zooKeeperClients, client),
		"listener.security.protocol.map": controllers + ":PLAINTEXT," + zooKeeperClients + ":PLAINTEXT",
		"log.dirs":                       at.zooKeeperDir,
		"console.listener":               "none",
		"metrics.listener":               metricsListen,
	}

	for _, own := range []string{"metrics.listener", "log.format"} {
		if v := propertiesOf(e)[own]; v != "" {
			p[own] = v
		}
	}
	return p, nil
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
