package container

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/config"
)

// unappliedRule covers settings of the Kafka and ZooKeeper images that a node cannot apply.
type unappliedRule struct {
	kinds  []Kind
	refuse bool // the setting is a protection, so a warning is not enough
	reason string
	// names are variables, system properties or keys of zoo.cfg, in any spelling. They match if they are switched on or, with a
	// leading "!", off.
	names []string
}

const (
	useKRaft    = "Use KRaft controllers instead, as in deploy/authorizer.yml in brolga's repository"
	standInOpen = "the controller that replaces ZooKeeper has neither authentication nor TLS"
	scriptsText = "the container does not run or render such files, which may configure security. Set KAFKA_ variables instead, and " +
		"create topics, users and ACLs with BROLGA_APPLY"
)

var (
	kafkaNodes = []Kind{ZooKeeperBroker, KRaft, Single}
	allNodes   = append(kafkaNodes, ZooKeeperReplacement)
)

// unappliedRules is documented in docs/reference/containers.md. The server itself checks Kafka's security keys.
var unappliedRules = []unappliedRule{
	{[]Kind{ZooKeeperReplacement}, true, standInOpen + ", and listens on all interfaces. " + useKRaft, []string{
		"ZOO_ENABLE_AUTH", "ZOO_ENABLE_QUORUM_AUTH", "ZOO_TLS_CLIENT_ENABLE", "ZOO_TLS_QUORUM_ENABLE", "!ALLOW_ANONYMOUS_LOGIN",
		"zookeeper.requireClientAuthScheme", "requireClientAuthScheme", "zookeeper.sessionRequireClientSASLAuth",
		"zookeeper.enforce.auth.enabled", "zookeeper.secureClientPort", "zookeeper.sslQuorum", "zookeeper.clientPortAddress",
		"zookeeper.quorum.auth.serverRequireSasl", "zookeeper.quorum.auth.learnerRequireSasl", "quorum.auth.serverRequireSasl",
	}},
	// With only these, ZooKeeper also accepts anonymous clients.
	{[]Kind{ZooKeeperReplacement}, false, standInOpen, []string{
		"java.security.auth.login.config", "zookeeper.authProvider.1", "zookeeper.authProvider.sasl", "zookeeper.authProvider.x509",
		"!zookeeper.allowSaslFailedClients", "zookeeper.client.portUnification", "zookeeper.quorum.auth.enableSasl", "ZOO_SERVER_USERS",
	}},
	{[]Kind{ZooKeeperBroker}, true, standInOpen + ". " + useKRaft, []string{
		"KAFKA_ZOOKEEPER_PROTOCOL", "KAFKA_ZOOKEEPER_SET_ACL", "KAFKA_ZOOKEEPER_SSL_CLIENT_ENABLE", "zookeeper.client.secure",
		"KAFKA_PASSWORD_ENCODER_SECRET",
	}},
	{[]Kind{ZooKeeperBroker}, false, "it does not reach the controller that replaces ZooKeeper", []string{
		"KAFKA_DELEGATION_TOKEN_SECRET_KEY", "KAFKA_DELEGATION_TOKEN_MASTER_KEY", "KAFKA_CONTROL_PLANE_LISTENER_NAME",
		"KAFKA_LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS", "KAFKA_UNCLEAN_LEADER_ELECTION_INTERVAL_MS", "KAFKA_BROKER_SESSION_TIMEOUT_MS",
		"KAFKA_BROKER_HEARTBEAT_INTERVAL_MS", "KAFKA_CONTROLLER_QUOTA_WINDOW_NUM", "KAFKA_CONTROLLER_QUOTA_WINDOW_SIZE_SECONDS",
		"KAFKA_BALANCER_AUTO_ENABLE", "KAFKA_BALANCER_DEAD_BROKER_TIMEOUT_MS", "KAFKA_BALANCER_THROTTLE_BYTES_PER_SECOND",
	}},
	{kafkaNodes, true, scriptsText, []string{"CUSTOM_INIT_SCRIPT"}},
	{kafkaNodes, true, "mount the files in " + bitnamiConfig + " instead", []string{bitnamiConfigVariable}},
	{kafkaNodes, true, "brolga does not use Java's TLS, and checks no revocation lists. Restrict TLS with the ssl.* keys", []string{
		"KAFKA_ENABLE_FIPS", "com.sun.net.ssl.checkRevocation", "java.security.properties", "jdk.tls.server.protocols",
		"jdk.tls.server.cipherSuites",
	}},
	{kafkaNodes, true, "set KAFKA_DEFAULT_REPLICATION_FACTOR and KAFKA_BROKER_RACK instead", []string{
		"KAFKA_CONFLUENT_LOG_PLACEMENT_CONSTRAINTS",
	}},
	{allNodes, false, "brolga uses ssl.truststore.location and SSL_CERT_FILE instead", []string{"javax.net.ssl.trustStore"}},
	{allNodes, false, "brolga opens no JMX port", []string{
		"com.sun.management.jmxremote.authenticate", "com.sun.management.jmxremote.ssl", "JMXAUTH", "JMXSSL",
	}},
}

// javaVariables hold options of the JVM in one image or another.
var javaVariables = []string{
	"KAFKA_OPTS", "EXTRA_ARGS", "KAFKA_JMX_OPTS", "KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "JAVA_TOOL_OPTIONS", "_JAVA_OPTIONS",
	"JDK_JAVA_OPTIONS", "JVMFLAGS", "SERVER_JVMFLAGS",
}

// Patterns of the files that the original images read if they exist.
var (
	zooKeeperFiles = []string{
		"/conf/*.cfg", "/conf/*.env", "/zookeeper/conf/*.cfg", "/opt/zookeeper*/conf/*.cfg", "/opt/zookeeper*/conf/*.env",
		"/opt/bitnami/zookeeper/conf/*.cfg", "/opt/bitnami/zookeeper/conf/*.env", "/etc/kafka/zookeeper.properties",
		"/etc/confluent/docker/zookeeper.properties.template",
	}
	scriptFiles = []string{"/docker-entrypoint-initdb.d/*.sh", "/etc/confluent/docker/kafka.properties.template"}
)

// nodeSetting is a variable, a system property or a key of a file. label tells the user where it is.
type nodeSetting struct{ name, value, label string }

// checkProtections returns an error that names a protection which a node with these properties would lack. It logs a warning for
// each harmless setting that is not applied.
func (c *container) checkProtections(cfg *config.Static) error {
	if _, everyone, on := cfg.Authorizer(); on && c.kind == ZooKeeperBroker {
		name := c.translation.nameOf("KAFKA_AUTHORIZER_CLASS_NAME")
		const reason = "the controller that replaces ZooKeeper has no authorizer"
		if !everyone {
			return fmt.Errorf("%s is not supported with ZooKeeper: %s, so any user could administer the cluster. %s", name, reason, useKRaft)
		}
		c.log("WARN", "Despite "+name+", every user has all permissions and ACLs cannot be added, because "+reason+". "+useKRaft)
	}
	if found := existing(scriptFiles); found != nil && c.kind != ZooKeeperReplacement {
		return fmt.Errorf("%s is not supported: %s", found[0], scriptsText)
	}
	settings, err := c.nodeSettings()
	if err != nil {
		return err
	}
	for _, rule := range unappliedRules {
		for _, s := range settings {
			switch {
			case !slices.Contains(rule.kinds, c.kind) || !slices.ContainsFunc(rule.names, s.matches):
			case rule.refuse:
				return fmt.Errorf("%s is not supported: %s", s.label, rule.reason)
			default:
				c.log("WARN", "Ignoring "+s.label+" because "+rule.reason)
			}
		}
	}
	return nil
}

func (c *container) nodeSettings() ([]nodeSetting, error) {
	var all []nodeSetting
	for _, name := range c.env.names() {
		all = append(all, nodeSetting{name, c.env[name], c.translation.nameOf(name)})
		if slices.Contains(javaVariables, name) || name == "ZOO_CFG_EXTRA" {
			all = append(all, settingsIn(c.env[name], name)...)
		}
	}
	if c.kind != ZooKeeperReplacement {
		return all, nil
	}
	for _, path := range append(existing(zooKeeperFiles), c.arguments...) {
		p, err := parseFile(path)
		if err != nil {
			return nil, err
		}
		for key, value := range p {
			all = append(all, settingsIn(key+"="+value, path)...)
		}
	}
	return all, nil
}

// settingsIn returns the -Dname=value options and ZooKeeper's key=value pairs in a text.
func settingsIn(text, source string) []nodeSetting {
	var all []nodeSetting
	for word := range strings.FieldsSeq(strings.NewReplacer(`="-`, " -", "='-", " -", "=-D", " -D", `"`, "", "'", "").Replace(text)) {
		key, value, _ := strings.Cut(word, "=")
		name, isOption := strings.CutPrefix(key, "-D")
		if !isOption {
			name = "zookeeper." + strings.TrimPrefix(key, "zookeeper.")
		}
		all = append(all, nodeSetting{name, value, key + " in " + source})
	}
	return all
}

// spellings removes the differences between the lower-case names that the images have for one setting.
var spellings = strings.NewReplacer("zoo_cfg_", "zookeeper", "zoo_", "zookeeper", "_", "", ".", "")

func (s nodeSetting) matches(name string) bool {
	name, whenOff := strings.CutPrefix(name, "!")
	sameName := spellings.Replace(strings.ToLower(name)) == spellings.Replace(strings.ToLower(s.name))
	return sameName && strings.TrimSpace(s.value) != "" && switchedOff(s.value) == whenOff
}

func switchedOff(value string) bool {
	return slices.Contains([]string{"false", "no", "0", "none", "plaintext", "0.0.0.0"}, strings.ToLower(strings.Trim(value, ` "'`)))
}

// existing returns the paths that match the patterns.
func existing(patterns []string) []string {
	var paths []string
	for _, pattern := range patterns {
		found, _ := filepath.Glob(pattern) // the patterns are valid
		paths = append(paths, found...)
	}
	return paths
}

func parseFile(path string) (config.Properties, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	p, err := config.Parse(f)
	if err != nil {
		return nil, fmt.Errorf("Failed to read %s: %w", path, err)
	}
	return p, nil
}
