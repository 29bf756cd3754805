package container

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/config"
)

// unappliedRule covers settings of other images that a container cannot apply.
type unappliedRule struct {
	applies bool // to this container
	action  ruleAction
	reason  string
	// names are regular expressions for variables, system properties, keys of zoo.cfg or paths, in which case, dots and underscores are
	// ignored. They match a setting that is switched on or, with a leading "!", off.
	names []string
}

// ruleAction is what a container does about a setting that it cannot apply.
type ruleAction int

const (
	reject ruleAction = iota // the setting is a protection, so a warning is not enough
	warn
)

const (
	useKRaft          = "Use KRaft controllers instead, as in deploy/authorizer.yml in brolga's repository"
	replacementIsOpen = "the controller that replaces ZooKeeper has neither authentication nor TLS"
	scriptsText       = "the container does not run or render such files, which may configure security. Set KAFKA_ variables instead, and " +
		"create topics, users and ACLs with BROLGA_APPLY"
)

// nodeRules returns the rules for a node, which docs/reference/image-variables.md lists. The server itself checks Kafka's security keys.
func nodeRules(kind Kind) []unappliedRule {
	replacement := kind == ZooKeeperReplacement
	return []unappliedRule{
		{replacement, reject, replacementIsOpen + ", and listens on all interfaces. " + useKRaft, []string{
			"ZOO_ENABLE_AUTH", "ZOO_ENABLE_QUORUM_AUTH", "ZOO_TLS_CLIENT_ENABLE", "ZOO_TLS_QUORUM_ENABLE", "!ALLOW_ANONYMOUS_LOGIN",
			"(zookeeper.)?requireClientAuthScheme", "zookeeper.sessionRequireClientSASLAuth",
			"zookeeper.enforce.auth.enabled", "zookeeper.secureClientPort", "zookeeper.sslQuorum", "zookeeper.clientPortAddress",
			"(zookeeper.)?quorum.auth.(server|learner)RequireSasl",
		}},
		// With only these, ZooKeeper also accepts anonymous clients.
		{replacement, warn, replacementIsOpen, []string{
			"java.security.auth.login.config", `zookeeper.authProvider.\w+`,
			"!zookeeper.allowSaslFailedClients", "zookeeper.client.portUnification", "zookeeper.quorum.auth.enableSasl", "ZOO_SERVER_USERS",
		}},
		{kind == ZooKeeperBroker, reject, replacementIsOpen + ". " + useKRaft, []string{
			"KAFKA_ZOOKEEPER_PROTOCOL", "KAFKA_ZOOKEEPER_SET_ACL", "KAFKA_ZOOKEEPER_SSL_CLIENT_ENABLE", "zookeeper.client.secure",
			"KAFKA_PASSWORD_ENCODER_SECRET",
		}},
		{kind == ZooKeeperBroker, warn, "it does not reach the controller that replaces ZooKeeper", []string{
			"KAFKA_DELEGATION_TOKEN_SECRET_KEY", "KAFKA_DELEGATION_TOKEN_MASTER_KEY", "KAFKA_CONTROL_PLANE_LISTENER_NAME",
			"KAFKA_LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS", "KAFKA_UNCLEAN_LEADER_ELECTION_INTERVAL_MS", "KAFKA_BROKER_SESSION_TIMEOUT_MS",
			"KAFKA_BROKER_HEARTBEAT_INTERVAL_MS", `KAFKA_CONTROLLER_QUOTA_\w+`, `KAFKA_BALANCER_\w+`,
		}},
		{!replacement, warn, "this container opens no ZooKeeper port", []string{`ZOO_\w*ENABLE(_AUTH)?`}},
		{!replacement, warn, "its port is not opened", []string{`KAFKA_(CONFLUENT_(METADATA|HTTP)_SERVER|KAFKA_REST)_\w+`}},
		{!replacement, reject, "check its spelling", []string{`KAFKA_CONSOLE_(USER_FILE|USERS|AUTH\w*|OIDC_ISSUER)`}},
		{!replacement, reject, scriptsText, []string{"CUSTOM_INIT_SCRIPT", "/docker-entrypoint[^=]+", "[^=]+/kafka.properties.template"}},
		{!replacement, reject, "mount the files in " + bitnamiConfig + " instead", []string{bitnamiConfigVariable}},
		{!replacement, reject, "brolga does not use Java's TLS, and checks no revocation lists. Restrict TLS with the ssl.* keys", []string{
			"KAFKA_ENABLE_FIPS", "com.sun.net.ssl.checkRevocation", "java.security.properties", "jdk.tls.server.protocols",
			"jdk.tls.server.cipherSuites",
		}},
		{!replacement, reject, "set KAFKA_DEFAULT_REPLICATION_FACTOR and KAFKA_BROKER_RACK instead", []string{
			"KAFKA_CONFLUENT_LOG_PLACEMENT_CONSTRAINTS",
		}},
		{true, warn, "brolga uses ssl.truststore.location and SSL_CERT_FILE instead", []string{"javax.net.ssl.trustStore"}},
		{true, warn, "brolga opens no JMX port", []string{
			"com.sun.management.jmxremote.authenticate", "com.sun.management.jmxremote.ssl", "JMXAUTH", "JMXSSL",
		}},
	}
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
	scriptFiles = []string{"/docker-entrypoint-initdb.d/*.sh", "/etc/confluent/docker/*.properties.template"}
)

// setting is a variable, a system property or a key of a file. label tells the user where it is.
type setting struct{ name, value, label string }

// checkProtections returns an error that names a protection which this node would lack. It logs a warning for
// each harmless setting that is not applied.
func (c *container) checkProtections() error {
	if strings.TrimSpace(c.env["KAFKA_AUTHORIZER_CLASS_NAME"]) != "" && c.kind == ZooKeeperBroker {
		name := c.translation.nameOf("KAFKA_AUTHORIZER_CLASS_NAME")
		const reason = "the controller that replaces ZooKeeper has no authorizer"
		if !strings.EqualFold(strings.TrimSpace(c.env["KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND"]), "true") {
			return fmt.Errorf("%s is not supported with ZooKeeper: %s, so any user could administer the cluster. %s", name, reason, useKRaft)
		}
		c.log("WARN", "Despite "+name+", every user has all permissions and ACLs cannot be added, because "+reason+". "+useKRaft)
	}
	return c.enforce(nodeRules(c.kind))
}

// enforce applies the rules in order. It logs the settings that they warn about, and stops with an error at the first one they reject.
func (c *container) enforce(rules []unappliedRule) error {
	settings, err := c.settings()
	for _, rule := range rules {
		for _, s := range rule.find(settings) {
			if rule.action == reject {
				return fmt.Errorf("%s is not supported: %s", s.label, rule.reason)
			}
			c.log("WARN", "Ignoring "+s.label+" because "+rule.reason)
		}
	}
	return err
}

// settings returns what the rules are matched against: the variables, the JVM options in them, the paths of scripts and templates, and for
// a ZooKeeperReplacement the keys of ZooKeeper's files.
func (c *container) settings() ([]setting, error) {
	var all []setting
	for _, name := range c.env.names() {
		all = append(all, setting{name, c.env[name], c.translation.nameOf(name)})
		if slices.Contains(javaVariables, name) || name == "ZOO_CFG_EXTRA" {
			all = append(all, settingsIn(c.env[name], name)...)
		}
	}

	for _, path := range existing(scriptFiles) {
		all = append(all, setting{path, "true", path})
	}

	if c.kind != ZooKeeperReplacement {
		return all, nil
	}
	for _, path := range append(existing(zooKeeperFiles), c.arguments...) {
		props, err := config.ParseFile(path)
		if err != nil {
			return nil, err
		}
		for key, value := range props {
			all = append(all, settingsIn(key+"="+value, path)...)
		}
	}
	return all, nil
}

// settingsIn returns the -Dname=value options and ZooKeeper's key=value pairs in a text.
func settingsIn(text, source string) []setting {
	var all []setting
	// The replacer separates options from the name of a variable that they are assigned to, as in FLAGS="-Da=b", and drops quotes.
	words := strings.NewReplacer(`="-`, " -", "='-", " -", "=-D", " -D", `"`, "", "'", "").Replace(text)
	for word := range strings.FieldsSeq(words) {
		key, value, _ := strings.Cut(word, "=")
		name, isOption := strings.CutPrefix(key, "-D")
		if !isOption {
			name = "zookeeper." + strings.TrimPrefix(key, "zookeeper.")
		}
		all = append(all, setting{name, value, key + " in " + source})
	}
	return all
}

// spellings removes the differences between the lower-case names that the images have for one setting.
var spellings = strings.NewReplacer("zoo_cfg_", "zookeeper", "zoo_", "zookeeper", "_", "", ".", "")

// find returns the settings that the rule covers.
func (r unappliedRule) find(settings []setting) []setting {
	names := regexp.MustCompile("^(" + spellings.Replace(strings.ToLower(strings.Join(r.names, "|"))) + ")$")
	return slices.DeleteFunc(slices.Clone(settings), func(s setting) bool {
		if switchedOff(s.value) {
			s.name = "!" + s.name
		}
		return !r.applies || strings.TrimSpace(s.value) == "" || !names.MatchString(spellings.Replace(strings.ToLower(s.name)))
	})
}

// switchedOff reports whether a value disables a protection. That includes the protocol PLAINTEXT and the wildcard address.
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
