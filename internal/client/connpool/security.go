package connpool

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// The Java client properties that users may set. Certificates must be PEM text rather than file names, so that adding a
// cluster cannot be used to read local files.
const (
	propProtocol   = "security.protocol"
	propMechanism  = "sasl.mechanism"
	propJAAS       = "sasl.jaas.config"
	propTrust      = "ssl.truststore.certificates"
	propCertChain  = "ssl.keystore.certificate.chain"
	propKey        = "ssl.keystore.key"
	propVerifyHost = "ssl.endpoint.identification.algorithm"
)

// operatorProperties can be set only in the console's own configuration.
var operatorProperties = []string{
	"ssl.truststore.location", "ssl.truststore.password", "ssl.truststore.type",
	"ssl.keystore.location", "ssl.keystore.password", "ssl.keystore.type", "ssl.key.password",
	"ssl.protocol", "ssl.enabled.protocols", "ssl.cipher.suites",
}

// SecurityOptions converts Java client properties to client options. secure is nil if TLS is not used. Key store and
// trust store files are accepted only if fromOperator is true.
func SecurityOptions(props map[string]string, fromOperator bool) (opts []kgo.Opt, secure *tls.Config, err error) {
	known := []string{propProtocol, propMechanism, propJAAS, propTrust, propCertChain, propKey, propVerifyHost}
	if fromOperator {
		known = append(known, operatorProperties...)
	}
	for _, name := range slices.Sorted(maps.Keys(props)) {
		if !slices.Contains(known, name) {
			return nil, nil, failure.Invalid("properties."+name, "Unsupported property. The supported properties "+
				"are "+strings.Join(known, ", ")+".")
		}
	}
	protocol := strings.ToUpper(props[propProtocol])
	switch protocol {
	case "", "PLAINTEXT", "SASL_PLAINTEXT":
	case "SSL", "SASL_SSL":
		if secure, err = tlsConfig(props); err != nil {
			return nil, nil, err
		}
	default:
		return nil, nil, failure.Invalid("properties."+propProtocol, "security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL.")
	}
	if strings.HasPrefix(protocol, "SASL_") {
		mechanism, err := saslOption(props)
		if err != nil {
			return nil, nil, err
		}
		opts = append(opts, mechanism)
	}
	return opts, secure, nil
}

// storeConfig returns the TLS settings for properties that name key stores or trust stores.
func storeConfig(props map[string]string) (*tls.Config, error) {
	loaded, err := auth.LoadTLS(func(key string) (string, bool) { v, ok := props[key]; return v, ok }, os.ReadFile)
	if err != nil {
		return nil, err
	}
	config := loaded.Client("")
	config.VerifyConnection = func(state tls.ConnectionState) error { return loaded.Client(state.ServerName).VerifyConnection(state) }
	return config, nil
}

func tlsConfig(props map[string]string) (*tls.Config, error) {
	if slices.ContainsFunc(operatorProperties, func(name string) bool { return props[name] != "" }) {
		return storeConfig(props)
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if pem := props[propTrust]; pem != "" {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM([]byte(pem)) {
			return nil, failure.Invalid("properties."+propTrust, "The value contains no PEM certificate.")
		}
	}
	if chain := props[propCertChain]; chain != "" {
		pair, err := tls.X509KeyPair([]byte(chain), []byte(props[propKey]))
		if err != nil {
			return nil, failure.Invalid("properties."+propCertChain, "Invalid certificate or private key: "+wording.Clip(err.Error(), 200))
		}
		config.Certificates = []tls.Certificate{pair}
	}
	if algorithm, set := props[propVerifyHost]; set && algorithm == "" {
		return storeConfig(props) // verifies the chain, but not the host name
	}
	return config, nil
}

var jaasOption = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(\w+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([^\s;"']+))`)
})

func saslOption(props map[string]string) (kgo.Opt, error) {
	login := map[string]string{}
	for _, m := range jaasOption().FindAllStringSubmatch(props[propJAAS], -1) {
		login[m[1]] = strings.NewReplacer(`\"`, `"`, `\'`, `'`, `\\`, `\`).Replace(m[2] + m[3] + m[4])
	}
	user, password := login["username"], login["password"]
	if user == "" {
		return nil, failure.Invalid("properties."+propJAAS, `The JAAS configuration must contain username="…" and password="…".`)
	}
	switch mechanism := strings.ToUpper(props[propMechanism]); mechanism {
	case "PLAIN":
		return kgo.SASL(plain.Auth{User: user, Pass: password}.AsMechanism()), nil
	case "SCRAM-SHA-256":
		return kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha256Mechanism()), nil
	case "SCRAM-SHA-512":
		return kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha512Mechanism()), nil
	default:
		return nil, failure.Invalid("properties."+propMechanism,
			fmt.Sprintf("Unsupported SASL mechanism %q. Use PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512.", wording.Clip(mechanism, 50)))
	}
}
