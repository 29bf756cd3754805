package clientsecurity

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
)

// Java's clients have no keys for a certificate and a key in separate files, so these are librdkafka's. See ReadCertificate.
const (
	CertificateKey = "ssl.certificate.location"
	PrivateKeyKey  = "ssl.key.location"
)

// javaNames maps librdkafka's keys to those of Java's clients.
var javaNames = map[string]string{
	"metadata.broker.list": "bootstrap.servers",
	"sasl.mechanisms":      "sasl.mechanism",
	"ssl.ca.location":      "ssl.truststore.location",
	"ssl.ca.pem":           "ssl.truststore.certificates",
	"ssl.certificate.pem":  "ssl.keystore.certificate.chain",
	"ssl.key.pem":          "ssl.keystore.key",
}

// overriddenBy maps librdkafka's keys for credentials and certificates, as a regular expression, to Java's keys for the same thing.
var overriddenBy = map[string]string{
	`^sasl\.(username|password)$`:        "sasl.jaas.config",
	`^ssl\.ca\.(location|pem)$`:          "ssl.truststore.location, ssl.truststore.certificates",
	`^ssl\.certificate\.(location|pem)$`: "ssl.keystore.location, ssl.keystore.certificate.chain",
	`^ssl\.key\.(location|pem)$`:         "ssl.keystore.location, ssl.keystore.key",
}

// These regular expressions, and those of essentials, apply to a property as two lines: its key, and its value.
const (
	// keyStart precedes the first alternative of an essential. It is the prefix that a framework may add, such as spring.kafka.
	keyStart = `^\W*(.*(kafka|producer|consumer|admin|client|connect_|properties)(.*[._-])?)?`
	// harmless matches the registry's settings, standard keys that resemble essentials, quantities, and protections that are off.
	harmless = `^.*(schema.?registry|listeners\.https|inter\.broker\.protocol)|^(basic|bearer)\.auth\.|^rest\.port\n|` +
		`^(ssl\.(key|trust)manager|sasl\.(kerberos|oauthbearer)|broker\.(address|version))\.|^(client|group)\.id\n|` +
		`(ms|millis|seconds|bytes|size|memory|records|messages|retries)\n\d+$|^(ssl|tls|sasl|sec).*\n(none)?$|\n(false|plaintext)$`
)

// essentials pairs the properties that seem to name the address or a protection with the keys and flags that set it.
//
// All lines of a shell script have the key export, so that only the last one is seen. A line that is just host:port has the port as its
// value. An empty address is usually a template's variable that was not set.
var essentials = []struct{ pattern, setBy string }{
	{
		`(server|hosts?|ur[il]|addr(ess)?|endpoints?|export)\W*\n|^.*(boo?t?s?t?rap|broker|servers|zookeeper)|^-|[\w\]]:\d+\b|\n\d{4,5}$`,
		"bootstrap.servers, --bootstrap-server, --profile",
	},
	{
		`(.*security.?protocol|se\w*.?pro[tc]\w*|(use.?)?(ssl|tls)(.?enabled?)?|export)\W*\n`,
		"security.protocol, --tls, --tls-ca, --tls-cert",
	},
	{`((sasl.?)?jaas.*|sasl.?mech[a-z]*|(sasl.*)?(user(name)?|password))\W*\n`, "sasl.jaas.config, --sasl-user"},
	{`(ssl|tls).?(trust|ca)`, "ssl.truststore.location, ssl.truststore.certificates, --tls-ca"},
	{`(ssl|tls).?(key|cert)`, "ssl.keystore.location, ssl.keystore.key, ssl.key.location, --tls-cert"},
}

// AdoptFile replaces librdkafka's names in the properties of a client file by Java's, which take precedence if the file has both.
//
// It fails if an unknown key seems to name the address or a protection that is set neither by a known key nor by one of flags, such as
// "--tls". Ignoring that key could select another cluster, or send a password unencrypted. It also fails on two different addresses.
func AdoptFile(props map[string]string, flags ...string) error {
	// kcat would use whichever comes last, and Java only its own.
	given := properties(props)
	servers, brokers := given.get("bootstrap.servers"), given.get("metadata.broker.list")
	differ := servers != "" && brokers != "" && servers != brokers
	if differ && !slices.Contains(flags, "--bootstrap-server") {
		return errors.New("bootstrap.servers and metadata.broker.list differ; remove one")
	}

	// To librdkafka, these mean the operating system's certificate authorities, which are the default.
	if matches(`^(probe|/etc/ssl/certs/?)\s*$`, props["ssl.ca.location"]) {
		delete(props, "ssl.ca.location")
	}
	if props["ssl.endpoint.identification.algorithm"] == "none" { // librdkafka's value for Java's empty one
		props["ssl.endpoint.identification.algorithm"] = ""
	}

	dropOverridden(props)
	for name, javaName := range javaNames {
		if value, set := props[name]; set {
			props[javaName] = cmp.Or(props[javaName], value)
			delete(props, name)
		}
	}

	if user := given.get("sasl.username"); user != "" {
		password := strings.TrimRight(props["sasl.password"], " \t") // as kcat reads it
		props["sasl.jaas.config"] = PasswordJAAS(given.get("sasl.mechanism"), user, password)
		dropOverridden(props) // the user and the password
	}

	for _, key := range slices.Sorted(maps.Keys(props)) {
		property := key + "\n" + given.get(key)
		// A Connect worker repeats its keys with prefixes such as "producer.".
		_, unprefixed, _ := strings.Cut(key, ".")
		isRepeated := slices.Contains(config.ClientSecurityKeys, unprefixed) && given.get(unprefixed) != ""
		if isRepeated || matches(harmless, property) || slices.Contains(config.ClientSecurityKeys, key) {
			continue
		}

		for _, essential := range essentials {
			if !given.setsAny(essential.setBy, flags...) && matches(keyStart+essential.pattern, property) {
				return fmt.Errorf("%s is empty or unknown, and cannot be ignored; rename it, or set one of %s", key, essential.setBy)
			}
		}
	}
	return nil
}

// setsAny reports whether one of the comma-separated names is a key with a value, or is among flags. A flag in the file sets nothing.
func (p properties) setsAny(names string, flags ...string) bool {
	return slices.ContainsFunc(config.SplitList(names), func(name string) bool {
		return slices.Contains(flags, name) || (name[0] != '-' && p.get(name) != "")
	})
}

// dropOverridden removes librdkafka's credentials and certificates where Java's keys set the same thing, in whichever form.
func dropOverridden(props properties) {
	for pattern, javaKeys := range overriddenBy {
		for key := range props {
			if props.setsAny(javaKeys) && matches(pattern, key) {
				delete(props, key)
			}
		}
	}
}

func matches(pattern, text string) bool {
	return regexp.MustCompile("(?i)" + pattern).MatchString(text)
}

// PasswordJAAS returns the value of sasl.jaas.config for PLAIN or SCRAM.
func PasswordJAAS(mechanism, user, password string) string {
	login := auth.JAAS{Module: auth.ScramModule, Options: map[string]string{"username": user, "password": password}}
	if strings.EqualFold(mechanism, auth.Plain) {
		login.Module = auth.PlainModule
	}
	return login.String()
}

// ReadCertificate replaces CertificateKey and PrivateKeyKey by Java's keys for the text of those files.
func ReadCertificate(props map[string]string) error {
	for from, to := range map[string]string{CertificateKey: "ssl.keystore.certificate.chain", PrivateKeyKey: "ssl.keystore.key"} {
		if path := properties(props).get(from); path != "" {
			text, err := textfile.Read(path)
			if err != nil {
				return fmt.Errorf("failed to read the client certificate: %w", err)
			}
			props[to] = string(text)
			delete(props, from)
		}
	}
	return nil
}
