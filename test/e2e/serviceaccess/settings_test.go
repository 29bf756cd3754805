package serviceaccess

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/service/console/sso/ssotest"
)

// The settings in this file are the parts from which the tables are made. site.expand replaces the placeholders in braces.

const (
	authorizer  = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
	superUser   = "super.users=User:admin"
	commonName  = "ssl.principal.mapping.rules=RULE:^.*CN=([a-z]+).*$/$1/"
	plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule required"
)

// Settings of brokers and of the services' own listeners.
var (
	plainUsers = fmt.Sprintf(`%s username="admin" password=%[2]q user_admin=%[2]q user_alice=%[2]q user_bob=%[2]q user_service=%[2]q;`,
		plainModule, password)
	sasl = []string{
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256", "sasl.mechanism.inter.broker.protocol=PLAIN",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config=" + plainUsers, "listener.name.sasl_ssl.plain.sasl.jaas.config=" + plainUsers,
	}

	trustStore      = []string{"ssl.truststore.type=PEM", "ssl.truststore.location={dir}/ca.pem"}
	mutualTLS       = with(keyStore("admin"), "ssl.client.auth=required", commonName)
	webCertificates = with(keyStore("service"), commonName)

	signOnKeys = []string{
		"console.oidc.issuer.url={openid}", "console.oidc.ca.file={openid ca}",
		"console.oidc.client.id=" + ssotest.ClientID, "console.oidc.client.secret=" + ssotest.ClientSecret,
	}
	signOnFlags = []string{
		"--oidc-issuer={openid}", "--oidc-ca-file={openid ca}",
		"--oidc-client-id=" + ssotest.ClientID, "BROLGA_OIDC_CLIENT_SECRET=" + ssotest.ClientSecret,
	}

	envProvider = []string{"config.providers=env", "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider"}
)

// Settings of Kafka clients without credentials.
var (
	saslClient    = []string{"security.protocol=SASL_PLAINTEXT"}
	tlsClient     = with(trustStore, "security.protocol=SSL")
	saslTLSClient = with(trustStore, "security.protocol=SASL_SSL")
)

// clientFiles are the files in {dir} for --command-config.
var clientFiles = map[string][]string{
	"sasl.properties":              saslClient,
	"tls.properties":               tlsClient,
	"sasl-tls.properties":          saslTLSClient,
	"admin.properties":             login("admin"),
	"alice.properties":             login("alice"),
	"service.properties":           login("service"),
	"alice-certificate.properties": certificate("alice"),
	"provider.properties":          with(envProvider, "security.protocol=${env:PROTOCOL}"),
}

func with(settings []string, more ...string) []string { return slices.Concat(settings, more) }

// each gives several services the same settings.
func each(names string, settings ...string) services {
	all := services{}
	for name := range strings.FieldsSeq(names) {
		all[name] = settings
	}
	return all
}

// keyStore returns the settings of a server or client that has a user's certificate, and trusts the others.
func keyStore(user string) []string {
	return with(trustStore, "ssl.keystore.type=PEM", "ssl.keystore.location={dir}/"+user+".pem")
}

// tokens returns the settings of a broker that accepts an issuer's tokens as well as passwords.
func tokens(issuer, keysURL string) []string {
	return with(sasl, "sasl.enabled.mechanisms=PLAIN,OAUTHBEARER", "sasl.oauthbearer.expected.audience=kafka",
		"sasl.oauthbearer.expected.issuer="+issuer, "sasl.oauthbearer.jwks.endpoint.url="+keysURL)
}

// login returns the settings of a Kafka client that has a user's password.
func login(user string) []string {
	return with(saslClient, "sasl.mechanism=PLAIN", fmt.Sprintf("sasl.jaas.config=%s username=%q password=%q;", plainModule, user, password))
}

// certificate returns the settings of a Kafka client that has a user's certificate.
func certificate(user string) []string { return with(keyStore(user), "security.protocol=SSL") }

// prefixed returns a client's settings with a prefix, followed by more.
func prefixed(prefix string, client []string, more ...string) (settings []string) {
	for _, setting := range client {
		settings = append(settings, prefix+setting)
	}
	return append(settings, more...)
}

// registryVariables returns the variables of Confluent's image for a registry with a client's settings, followed by more.
func registryVariables(client []string, more ...string) []string {
	variables := []string{"SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS={bootstrap}", "SCHEMA_REGISTRY_LISTENERS={listener}"}
	for _, setting := range client {
		key, value, _ := strings.Cut(setting, "=")
		variables = append(variables, "SCHEMA_REGISTRY_KAFKASTORE_"+strings.ToUpper(strings.ReplaceAll(key, ".", "_"))+"="+value)
	}
	return append(variables, more...)
}
