package container

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/config"
)

// bitnamiCerts are the directories in which Bitnami's image looks for key stores.
var bitnamiCerts = []string{"/opt/bitnami/kafka/config/certs", "/bitnami/kafka/config/certs"}

// bitnamiSecurity adds the properties for the variables with which Bitnami's image configures TLS and SASL, such as
// KAFKA_CERTIFICATE_PASSWORD and KAFKA_CLIENT_USERS. It returns the initial SCRAM users of a new cluster, as arguments
// of --add-scram.
func bitnamiSecurity(e Environ, p map[string]string, read func(path string) ([]byte, error)) ([]string, error) {
	b := &bitnami{e, p, read}
	var secured, logins bool
	for _, l := range protocolsOf(p) {
		secured = secured || strings.HasSuffix(l.protocol, "SSL")
		logins = logins || strings.HasPrefix(l.protocol, "SASL_")
		if v := e["KAFKA_TLS_"+strings.ToUpper(l.name)+"_CLIENT_AUTH"]; v != "" {
			b.put("listener.name."+l.name+".ssl.client.auth", v)
		}
	}
	if secured {
		if err := b.stores(); err != nil {
			return nil, err
		}
	}
	if !logins {
		return nil, nil
	}
	return b.logins()
}

type bitnami struct {
	env   Environ
	props map[string]string
	read  func(path string) ([]byte, error)
}

// put sets a property unless it already has a value.
func (b *bitnami) put(key, value string) {
	if b.props[key] == "" && value != "" {
		b.props[key] = value
	}
}

// stores finds the key store and the trust store.
func (b *bitnami) stores() error {
	b.put("ssl.client.auth", b.env.or("KAFKA_TLS_CLIENT_AUTH", "required"))
	for _, key := range []string{"ssl.keystore.location", "ssl.keystore.key"} {
		if b.props[key] != "" {
			return nil
		}
	}
	kind := b.env.or("KAFKA_TLS_TYPE", "JKS")
	b.put("ssl.keystore.type", kind)
	b.put("ssl.truststore.type", kind)
	password := b.env["KAFKA_CERTIFICATE_PASSWORD"]
	b.put("ssl.key.password", password)
	if kind != "PEM" {
		keys, _, err := b.find("kafka.keystore.jks")
		if err != nil {
			return err
		}
		trust, _, err := b.find("kafka.truststore.jks")
		if err != nil {
			return err
		}
		b.put("ssl.keystore.location", keys)
		b.put("ssl.truststore.location", trust)
		b.put("ssl.keystore.password", password)
		b.put("ssl.truststore.password", password)
		return nil
	}
	for name, key := range map[string]string{
		"kafka.keystore.key": "ssl.keystore.key", "kafka.keystore.pem": "ssl.keystore.certificate.chain",
		"kafka.truststore.pem": "ssl.truststore.certificates",
	} {
		_, text, err := b.find(name)
		if err != nil {
			return err
		}
		b.put(key, string(text))
	}
	return nil
}

// find returns the path and the content of a store.
func (b *bitnami) find(name string) (string, []byte, error) {
	var places []string
	if other := b.env["KAFKA_TLS_TRUSTSTORE_FILE"]; other != "" && strings.HasPrefix(name, "kafka.truststore.") {
		places = append(places, other)
	}
	for _, dir := range bitnamiCerts {
		places = append(places, filepath.Join(dir, name))
	}
	var last error
	for _, path := range places {
		text, err := b.read(path)
		if err == nil {
			return path, text, nil
		}
		last = err
	}
	return "", nil, fmt.Errorf("A listener uses TLS, but %s was not found; mount it in %s "+
		"(%w)", name, strings.Join(bitnamiCerts, " or "), last)
}

// bitnamiMechanisms are enabled by default.
var bitnamiMechanisms = []string{auth.Plain, auth.ScramSHA256, auth.ScramSHA512}

// bitnamiUser is a SASL user and its password.
type bitnamiUser struct{ name, password string }

// logins adds the users and this node's own credentials to each SASL listener.
func (b *bitnami) logins() ([]string, error) {
	b.put("sasl.enabled.mechanisms", strings.Join(bitnamiMechanisms, ","))
	clients, err := b.clients()
	if err != nil {
		return nil, err
	}
	interBroker := bitnamiUser{b.env.or("KAFKA_INTER_BROKER_USER", "user"), b.env.or("KAFKA_INTER_BROKER_PASSWORD", "bitnami")}
	control := bitnamiUser{b.env.or("KAFKA_CONTROLLER_USER", "controller_user"), b.env.or("KAFKA_CONTROLLER_PASSWORD", "bitnami")}
	enabled := config.SplitList(b.props["sasl.enabled.mechanisms"])
	for _, listener := range saslListeners(b.props) {
		prefix := "listener.name." + listener + "."
		switch {
		case isOneOf(listener, b.props["controller.listener.names"]):
			mechanism := b.props["sasl.mechanism.controller.protocol"]
			b.put(prefix+"sasl.enabled.mechanisms", mechanism)
			b.entry(prefix, mechanism, &control, []bitnamiUser{control})
		case strings.EqualFold(listener, b.interBroker()):
			for _, m := range enabled {
				b.entry(prefix, m, &interBroker, append(slices.Clone(clients), interBroker))
			}
		default:
			for _, m := range enabled {
				b.entry(prefix, m, nil, clients)
			}
		}
	}
	var users []string
	for _, m := range enabled {
		if m == auth.ScramSHA256 || m == auth.ScramSHA512 {
			for _, u := range append(slices.Clone(clients), interBroker) {
				users = append(users, fmt.Sprintf("%s=[name=%s,password=%s]", m, u.name, u.password))
			}
		}
	}
	slices.Sort(users) // the inter-broker user may also be a client user
	return slices.Compact(users), nil
}

// interBroker returns the name of the inter-broker listener. As in Kafka, it defaults to the name of the inter-broker
// protocol.
func (b *bitnami) interBroker() string {
	if name := b.props["inter.broker.listener.name"]; name != "" {
		return name
	}
	return b.props["security.inter.broker.protocol"]
}

func isOneOf(name, list string) bool {
	return slices.ContainsFunc(config.SplitList(list), func(n string) bool { return strings.EqualFold(n, name) })
}

// clients returns the users of KAFKA_CLIENT_USERS.
func (b *bitnami) clients() ([]bitnamiUser, error) {
	split := func(list string) []string {
		return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ';' || r == ' ' })
	}
	names := split(b.env.or("KAFKA_CLIENT_USERS", b.env.or("KAFKA_CLIENT_USER", "user")))
	passwords := split(b.env.or("KAFKA_CLIENT_PASSWORDS", b.env.or("KAFKA_CLIENT_PASSWORD", "bitnami")))
	if len(names) != len(passwords) {
		return nil, fmt.Errorf("KAFKA_CLIENT_USERS lists %d users, but KAFKA_CLIENT_PASSWORDS has %d passwords", len(names), len(passwords))
	}
	users := make([]bitnamiUser, len(names))
	for i := range names {
		users[i] = bitnamiUser{names[i], passwords[i]}
	}
	return users, nil
}

// entry adds a JAAS entry with this node's own credentials and, for PLAIN, the accepted users.
func (b *bitnami) entry(prefix, mechanism string, own *bitnamiUser, users []bitnamiUser) {
	if !slices.Contains(bitnamiMechanisms, mechanism) {
		return // other mechanisms need an explicit JAAS entry
	}
	entry := auth.JAAS{Module: auth.ScramModule, Options: map[string]string{}}
	if own != nil {
		entry.Options["username"], entry.Options["password"] = own.name, own.password
	}
	if mechanism == auth.Plain {
		entry.Module = auth.PlainModule
		for _, u := range users {
			entry.Options["user_"+u.name] = u.password
		}
	}
	b.put(prefix+strings.ToLower(mechanism)+".sasl.jaas.config", entry.String())
}

// newClusterID returns a random ID that does not start with a dash, which tools would parse as an option.
func newClusterID() string {
	for {
		var id [16]byte
		_, _ = rand.Read(id[:]) // never fails
		if text := base64.RawURLEncoding.EncodeToString(id[:]); text[0] != '-' {
			return text
		}
	}
}
