package container

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
)

// bitnamiCerts are the directories in which Bitnami's image looks for key stores.
var bitnamiCerts = []string{"/opt/bitnami/kafka/config/certs", bitnamiConfig + "/certs"}

// The variables whose values Bitnami's images read from the file in <variable>_FILE.
var (
	bitnamiKafkaFiles = []string{
		"KAFKA_CLIENT_USERS", "KAFKA_CLIENT_PASSWORDS", "KAFKA_INTER_BROKER_USER", "KAFKA_INTER_BROKER_PASSWORD", "KAFKA_CONTROLLER_USER",
		"KAFKA_CONTROLLER_PASSWORD", "KAFKA_CERTIFICATE_PASSWORD", "KAFKA_TLS_TRUSTSTORE_FILE", "KAFKA_TLS_TYPE", "KAFKA_TLS_CLIENT_AUTH",
		"KAFKA_OPTS", "JAVA_TOOL_OPTIONS", "KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID", "KAFKA_ZOOKEEPER_PROTOCOL", bitnamiConfigVariable,
		// These have lost the prefix KAFKA_CFG_.
		"KAFKA_SASL_ENABLED_MECHANISMS", "KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS", "KAFKA_LISTENERS", "KAFKA_ADVERTISED_LISTENERS",
		"KAFKA_ZOOKEEPER_CONNECT", "KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL",
	}
	bitnamiZooKeeperFiles = []string{
		"ALLOW_ANONYMOUS_LOGIN", "ZOO_ENABLE_AUTH", "ZOO_ENABLE_QUORUM_AUTH", "ZOO_TLS_CLIENT_ENABLE", "ZOO_TLS_QUORUM_ENABLE", "JVMFLAGS",
	}
)

// readVariableFiles replaces the values of the variables with the contents of their files. Unlike in Bitnami's images, a file that
// cannot be read is an error.
func (t *translation) readVariableFiles(variables []string) error {
	for _, variable := range variables {
		name := variable + "_FILE"
		if !t.env.has(name) {
			continue
		}

		text, err := textfile.Read(t.env[name])
		if err != nil {
			return fmt.Errorf("Failed to read %s: %w", t.nameOf(name), err)
		}

		t.env[name] = strings.Trim(string(text), "\r\n")
		delete(t.env, variable)
		t.rename(name, variable)
	}
	return nil
}

// bitnamiSecurity adds the properties for the variables with which Bitnami's image configures TLS and SASL, such as
// KAFKA_CERTIFICATE_PASSWORD and KAFKA_CLIENT_USERS. It returns the SCRAM credentials to store.
func bitnamiSecurity(env Environ, props map[string]string, read func(path string) ([]byte, error)) ([]scramUser, error) {
	security := &bitnami{env: env, props: props, read: read}
	var usesTLS, usesSASL bool
	for _, l := range protocolsOf(props) {
		usesTLS = usesTLS || strings.HasSuffix(l.protocol, "SSL")
		usesSASL = usesSASL || strings.HasPrefix(l.protocol, "SASL_")
		clientAuth := "listener.name." + l.name + ".ssl.client.auth"
		security.setDefault(clientAuth, env["KAFKA_TLS_"+strings.ToUpper(l.name)+"_CLIENT_AUTH"])
		if strings.EqualFold(l.name, security.interBroker()) {
			security.setDefault(clientAuth, env["KAFKA_TLS_INTER_BROKER_AUTH"])
		}
	}

	if !usesTLS && !usesSASL && switchedOff(env["ALLOW_PLAINTEXT_LISTENER"]) {
		return nil, errors.New("ALLOW_PLAINTEXT_LISTENER is off, but no listener uses TLS or SASL. Secure a listener, or set it to yes")
	}

	if usesTLS {
		if err := security.addStores(); err != nil {
			return nil, err
		}
	}

	if !usesSASL {
		return nil, nil
	}
	return security.addLogins()
}

// bitnami derives a node's security properties from the variables of Bitnami's image.
type bitnami struct {
	env   Environ
	props map[string]string // changed in place
	read  func(path string) ([]byte, error)
}

// setDefault sets a property unless it already has a value.
func (b *bitnami) setDefault(key, value string) {
	if b.props[key] == "" && value != "" {
		b.props[key] = value
	}
}

// bitnamiStoreFiles lists the files of each type of store, and the keys for their paths (JKS) or contents (PEM).
var bitnamiStoreFiles = []struct{ kind, name, store, key string }{
	{"JKS", "kafka.keystore.jks", "ssl.keystore", "location"},
	{"JKS", "kafka.truststore.jks", "ssl.truststore", "location"},
	{"PEM", "kafka.keystore.key", "ssl.keystore", "key"},
	{"PEM", "kafka.keystore.pem", "ssl.keystore", "certificate.chain"},
	{"PEM", "kafka.truststore.pem", "ssl.truststore", "certificates"},
}

// addStores finds the key store and the trust store, unless properties name them.
func (b *bitnami) addStores() error {
	b.setDefault("ssl.client.auth", b.env.or("KAFKA_TLS_CLIENT_AUTH", "required"))
	password := b.env["KAFKA_CERTIFICATE_PASSWORD"]
	b.setDefault("ssl.key.password", password)

	hasKeyStore := b.props["ssl.keystore.location"] != "" || b.props["ssl.keystore.key"] != ""
	hasTrustStore := b.props["ssl.truststore.location"] != "" || b.props["ssl.truststore.certificates"] != ""
	configured := map[string]bool{"ssl.keystore": hasKeyStore, "ssl.truststore": hasTrustStore}
	trustStoreOptional := hasKeyStore && !b.env.has("KAFKA_TLS_TRUSTSTORE_FILE")
	usesPEM := strings.EqualFold(b.env["KAFKA_TLS_TYPE"], "PEM")

	for _, file := range bitnamiStoreFiles {
		if (file.kind == "PEM") != usesPEM {
			continue
		}

		// The error is checked below, because a store may be optional.
		path, value, err := b.readStore(file.name)
		if file.kind == "JKS" {
			b.setDefault(file.store+".password", password)
			value = []byte(path) // a JKS store is configured by its path, and a PEM store by its content
		}

		switch {
		case configured[file.store]: // the properties take precedence
		case err != nil && trustStoreOptional: // this is the trust store, because the key store is configured
		case err != nil:
			return err
		default:
			b.setDefault(file.store+".type", file.kind)
			b.setDefault(file.store+"."+file.key, string(value))
		}
	}
	return nil
}

// readStore returns the path and the content of a store.
func (b *bitnami) readStore(name string) (string, []byte, error) {
	if other := b.env["KAFKA_TLS_TRUSTSTORE_FILE"]; other != "" && strings.HasPrefix(name, "kafka.truststore.") {
		text, err := b.read(other)
		if err != nil {
			err = fmt.Errorf("Failed to read KAFKA_TLS_TRUSTSTORE_FILE: %w", err)
		}
		return other, text, err
	}

	var lastErr error
	for _, dir := range bitnamiCerts {
		path := filepath.Join(dir, name)
		text, err := b.read(path)
		if err == nil {
			return path, text, nil
		}
		lastErr = err
	}

	return "", nil, fmt.Errorf("A listener uses TLS, but %s was not found; mount it in %s (%w)",
		name, strings.Join(bitnamiCerts, " or "), lastErr)
}

// bitnamiMechanisms are enabled by default.
var bitnamiMechanisms = []string{auth.Plain, auth.ScramSHA256, auth.ScramSHA512}

// bitnamiUser is a SASL user and its password.
type bitnamiUser struct{ name, password string }

// scramUser is a user with a credential for one SCRAM mechanism.
type scramUser struct {
	bitnamiUser
	mechanism string
}

// addLogins adds the JAAS entries of the SASL listeners, and returns the SCRAM credentials to store. It returns an error where Bitnami's
// image would use its default password.
func (b *bitnami) addLogins() ([]scramUser, error) {
	b.setDefault("sasl.enabled.mechanisms", strings.Join(bitnamiMechanisms, ","))
	clients, err := b.clients()
	if err != nil {
		return nil, err
	}

	interBroker := bitnamiUser{b.env.or("KAFKA_INTER_BROKER_USER", "user"), b.env["KAFKA_INTER_BROKER_PASSWORD"]}
	controller := bitnamiUser{b.env.or("KAFKA_CONTROLLER_USER", "controller_user"), b.env["KAFKA_CONTROLLER_PASSWORD"]}
	interBrokerMechanism := b.props["sasl.mechanism.inter.broker.protocol"]
	controllerMechanism := b.props["sasl.mechanism.controller.protocol"]

	// The kind of a listener determines which password it needs and which users it accepts.
	for _, listener := range saslListeners(b.props) {
		prefix := "listener.name." + listener + "."
		enabled := config.SplitList(cmp.Or(b.props[prefix+"sasl.enabled.mechanisms"], b.props["sasl.enabled.mechanisms"]))
		switch {
		case isOneOf(listener, b.props["controller.listener.names"]):
			b.setDefault(prefix+"sasl.enabled.mechanisms", controllerMechanism)
			err = b.requirePassword(listener, "KAFKA_CONTROLLER_PASSWORD", controller.password != "", controllerMechanism)
			b.addJAASEntries(prefix, []string{controllerMechanism}, controller, nil)
		case strings.EqualFold(listener, b.interBroker()):
			err = b.requirePassword(listener, "KAFKA_INTER_BROKER_PASSWORD", interBroker.password != "", interBrokerMechanism)
			b.addJAASEntries(prefix, enabled, interBroker, clients)
		default:
			err = b.requirePassword(listener, "KAFKA_CLIENT_PASSWORDS", len(clients) > 0, enabled...)
			b.addJAASEntries(prefix, enabled, bitnamiUser{}, clients)
		}
		if err != nil {
			return nil, err
		}
	}

	var users []scramUser
	for _, mechanism := range config.SplitList(b.props["sasl.enabled.mechanisms"]) {
		for _, u := range clients {
			users = append(users, scramUser{u, mechanism})
		}
	}
	users = append(users, scramUser{interBroker, interBrokerMechanism}, scramUser{controller, controllerMechanism})
	needsNoCredential := func(u scramUser) bool { return u.password == "" || !strings.HasPrefix(u.mechanism, "SCRAM-") }
	return slices.DeleteFunc(users, needsNoCredential), nil
}

// requirePassword returns an error if a variable is not set and the listener has no other source of credentials for the mechanisms.
func (b *bitnami) requirePassword(listener, variable string, set bool, mechanisms ...string) error {
	hasOtherSource := func(mechanism string) bool {
		jaasKey := "listener.name." + listener + "." + strings.ToLower(mechanism) + ".sasl.jaas.config"
		return !slices.Contains(bitnamiMechanisms, mechanism) || b.props[jaasKey] != ""
	}
	if set || slices.ContainsFunc(mechanisms, hasOtherSource) {
		return nil
	}
	return fmt.Errorf("Listener %s uses SASL, and this image has no default passwords. Set %s or %[2]s_FILE, or mount %s/kafka_jaas.conf",
		strings.ToUpper(listener), variable, bitnamiConfig)
}

// storeUsers stores the SCRAM credentials of a broker whose controller replaces ZooKeeper. KRaft controllers do that when they are
// formatted.
func (c *container) storeUsers() error {
	if c.kind != ZooKeeperBroker {
		return nil
	}
	for _, u := range c.scramUsers {
		code := c.Tool(io.Discard, c.Stderr, "kafka-configs", "--bootstrap-controller", c.properties["controller.quorum.bootstrap.servers"],
			"--alter", "--user", u.name, "--add-config", u.mechanism+"=[password="+u.password+"]")
		if code != 0 {
			return fmt.Errorf("Failed to store the %s credential of user %s", u.mechanism, u.name)
		}
	}
	return nil
}

// interBroker returns the name of the inter-broker listener. As in Kafka, it defaults to the name of the inter-broker
// protocol.
func (b *bitnami) interBroker() string {
	return cmp.Or(b.props["inter.broker.listener.name"], b.props["security.inter.broker.protocol"])
}

// isOneOf reports whether a comma-separated list contains name, ignoring case.
func isOneOf(name, list string) bool {
	return slices.ContainsFunc(config.SplitList(list), func(n string) bool { return strings.EqualFold(n, name) })
}

// clients returns the users of KAFKA_CLIENT_USERS.
func (b *bitnami) clients() ([]bitnamiUser, error) {
	split := func(list string) []string {
		return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ';' || r == ' ' })
	}
	names := split(cmp.Or(b.env["KAFKA_CLIENT_USERS"], b.env["KAFKA_CLIENT_USER"], b.env["KAFKA_BROKER_USER"]))
	passwords := split(cmp.Or(b.env["KAFKA_CLIENT_PASSWORDS"], b.env["KAFKA_CLIENT_PASSWORD"], b.env["KAFKA_BROKER_PASSWORD"]))

	if len(names) == 0 && len(passwords) > 0 {
		names = []string{"user"}
	}
	if len(names) != len(passwords) {
		return nil, fmt.Errorf("KAFKA_CLIENT_USERS lists %d users, but KAFKA_CLIENT_PASSWORDS has %d passwords", len(names), len(passwords))
	}

	users := make([]bitnamiUser, len(names))
	for i := range names {
		users[i] = bitnamiUser{names[i], passwords[i]}
	}
	return users, nil
}

// addJAASEntries adds a JAAS entry for each PLAIN or SCRAM mechanism that has none. It holds this node's own credentials if it has any
// and, for PLAIN, the accepted users.
func (b *bitnami) addJAASEntries(prefix string, mechanisms []string, own bitnamiUser, users []bitnamiUser) {
	if own.password != "" {
		users = append(slices.Clone(users), own)
	}

	for _, mechanism := range mechanisms {
		if !slices.Contains(bitnamiMechanisms, mechanism) {
			continue // other mechanisms need an explicit JAAS entry
		}

		entry := auth.JAAS{Module: auth.ScramModule, Options: map[string]string{}}
		if own.password != "" {
			entry.Options["username"], entry.Options["password"] = own.name, own.password
		}
		if mechanism == auth.Plain {
			entry.Module = auth.PlainModule
			for _, u := range users {
				entry.Options["user_"+u.name] = u.password
			}
		}
		b.setDefault(prefix+strings.ToLower(mechanism)+".sasl.jaas.config", entry.String())
	}
}
