// Package clientsecurity translates the security properties of Kafka's Java clients into TLS and SASL settings. The commands, the
// services and mirrors all use it, so they accept the same files and report the same errors. docs/use/cli-connect.md
// describes the properties, and config.ClientSecurityKeys lists them.
//
// Translate makes no request and resolves no ${…} reference. It uses files, environment variables and cloud credentials only through
// the Host that its caller supplies. Its errors quote no secrets.
package clientsecurity

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/awscreds"
	"github.com/brolga-io/brolga/internal/model/auth/oauth"
)

// Host is what the properties may use of this machine and its identity. The zero value allows nothing, which leaves PLAIN, SCRAM and
// certificates in PEM text.
type Host struct {
	// ReadFile reads key stores, trust stores and the JAAS file.
	ReadFile func(path string) ([]byte, error)
	// JavaOptions is the value of KAFKA_OPTS. The JAAS file that it names applies if sasl.jaas.config is not set.
	JavaOptions string
	// OAuth returns a source of tokens. Its settings can name any local file and any URL.
	OAuth func(oauth.Settings) (func(context.Context) (string, error), error)
	// AWS returns the credentials of a profile, or the default ones for "". region is the default for STS.
	AWS func(profile, region string) *awscreds.Cache
}

// OperatorHost returns the Host for properties that the operator of this process has written. It has no JavaOptions.
func OperatorHost() Host {
	return Host{ReadFile: textfile.Read, OAuth: oauth.Settings.Token, AWS: awscreds.New}
}

func (h Host) readFile(path string) ([]byte, error) {
	if h.ReadFile == nil {
		return nil, errors.New("files cannot be read in this context")
	}
	return h.ReadFile(path)
}

// mechanisms returns the SASL mechanisms that the Host allows.
func (h Host) mechanisms() []string {
	names := []string{auth.Plain, auth.ScramSHA256, auth.ScramSHA512}
	if h.OAuth != nil {
		names = append(names, auth.OAuthBearer)
	}
	if h.AWS != nil {
		names = append(names, auth.MSKIAM)
	}
	return names
}

// Settings secure the connections to a cluster.
type Settings struct {
	TLS   *auth.TLS // nil without TLS
	Login *Login    // nil without SASL
}

// properties trims values, as Kafka's ConfigDef does.
type properties map[string]string

func (p properties) get(key string) string { return strings.TrimSpace(p[key]) }

func (p properties) lookup(key string) (string, bool) {
	_, set := p[key]
	return p.get(key), set
}

// Translate returns the settings of client properties. Like Java's clients, it ignores unknown keys, and those that security.protocol
// does not use.
func Translate(props map[string]string, host Host) (settings Settings, err error) {
	given := properties(props).get("security.protocol")
	protocol := strings.ToUpper(given)
	if !slices.Contains([]string{"", "PLAINTEXT", "SASL_PLAINTEXT", "SSL", "SASL_SSL"}, protocol) {
		return settings, fmt.Errorf("Invalid value %.50s for configuration security.protocol: "+
			"String must be one of (case insensitive): PLAINTEXT, SASL_PLAINTEXT, SSL, SASL_SSL", given)
	}

	if strings.HasSuffix(protocol, "SSL") {
		if settings.TLS, err = host.LoadTLS(props); err != nil {
			return settings, err
		}
	}
	if strings.HasPrefix(protocol, "SASL_") {
		settings.Login, err = host.login(props)
	}
	return settings, err
}

// LoadTLS returns the settings of the ssl.* properties, whatever security.protocol is.
func (h Host) LoadTLS(props map[string]string) (*auth.TLS, error) {
	if err := checkClasses(props, "ssl.engine.factory.class"); err != nil {
		return nil, err
	}
	return auth.LoadTLS(properties(props).lookup, h.readFile)
}

const (
	loginHandlerKey  = "sasl.login.callback.handler.class"
	clientHandlerKey = "sasl.client.callback.handler.class"
	iamHandler       = "software.amazon.msk.auth.iam.IAMClientCallbackHandler"
	iamBearerHandler = "software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler"
)

// checkClasses rejects Java classes without a built-in equivalent, which could select another identity or other certificates.
func checkClasses(p properties, keys ...string) error {
	for _, key := range keys {
		switch class := p.get(key); {
		case class == "", class == iamHandler, class == iamBearerHandler, strings.HasPrefix(class, "org.apache.kafka.common.security."):
		default:
			return fmt.Errorf("%s=%s is not supported, because Java classes cannot be loaded: remove it, and use Kafka's own properties "+
				"(see docs/use/cli-connect.md)", key, class)
		}
	}
	return nil
}

// login returns the credentials that the sasl.* properties describe.
func (h Host) login(props properties) (*Login, error) {
	given := strings.ToUpper(cmp.Or(props.get("sasl.mechanism"), "GSSAPI")) // the default of Java's clients
	mechanism := given
	usesIAMHandler := props.get(loginHandlerKey) == iamBearerHandler || props.get(clientHandlerKey) == iamBearerHandler
	if given == auth.OAuthBearer && usesIAMHandler {
		mechanism = auth.MSKIAM // the same listener accepts both mechanisms, with the same identity
	}

	switch supported := h.mechanisms(); {
	case mechanism == "GSSAPI":
		return nil, errors.New("Kerberos (sasl.mechanism=GSSAPI) is not supported: use " + strings.Join(supported, ", "))
	case !slices.Contains(supported, mechanism):
		return nil, fmt.Errorf("sasl.mechanism=%.50s is not supported: use %s", mechanism, strings.Join(supported, ", "))
	}

	if err := checkClasses(props, loginHandlerKey, clientHandlerKey, "sasl.login.class", "sasl.oauthbearer.jwt.retriever.class"); err != nil {
		return nil, err
	}

	// The JAAS entry is written for the mechanism in the properties, even if another one is used.
	entry, err := h.JAAS(props, given)
	if err != nil {
		return nil, err
	}
	if err := entry.CheckClient(given); err != nil {
		return nil, invalidJAAS("%w", err)
	}

	switch mechanism {
	case auth.OAuthBearer:
		return h.tokenLogin(props, entry.Options)
	case auth.MSKIAM:
		return h.iamLogin(entry.Options)
	}
	return passwordLogin(mechanism, entry.Options)
}

func invalidJAAS(format string, args ...any) error {
	return fmt.Errorf("Invalid value for configuration sasl.jaas.config: "+format, args...)
}

// JAAS returns sasl.jaas.config or, if it is not set, a mechanism's entry in the JAAS file of JavaOptions.
func (h Host) JAAS(props map[string]string, mechanism string) (auth.JAAS, error) {
	text := properties(props).get("sasl.jaas.config")
	if text == "" && h.JavaOptions != "" {
		file, err := auth.LoadJAASFile(h.JavaOptions, h.readFile)
		if err != nil {
			return auth.JAAS{}, err
		}
		switch entry, err := file.Client(mechanism); {
		case err != nil, entry.Module != "":
			return entry, err
		case file.Path != "":
			return entry, fmt.Errorf("%s has no entry for %s in its KafkaClient section: add one, or set sasl.jaas.config", file.Path, mechanism)
		}
	}

	entry, err := auth.ParseJAAS(text)
	if err != nil {
		return entry, invalidJAAS("%w", err)
	}
	return entry, nil
}

// passwordLogin returns the Login for PLAIN or SCRAM, given the options of a JAAS entry.
func passwordLogin(mechanism string, options map[string]string) (*Login, error) {
	l := &Login{Mechanism: mechanism, User: options["username"], Password: options["password"]}
	if l.User == "" || l.Password == "" {
		return nil, invalidJAAS(`%s requires username="…" and password="…"`, mechanism)
	}

	l.DelegationToken = strings.EqualFold(options["tokenauth"], "true")
	return l, nil
}

// tokenLogin returns the Login for OAUTHBEARER, given the options of a JAAS entry.
func (h Host) tokenLogin(props properties, options map[string]string) (_ *Login, err error) {
	// Kafka has one prefix for the extensions of tokens from an endpoint, and another for those of unsecured tokens.
	prefix := "extension_"
	if props.get("sasl.oauthbearer.token.endpoint.url") == "" {
		prefix = "unsecuredLoginExtension_"
	}

	valid := regexp.MustCompile(`^[A-Za-z]+\x00[ -~\t\r\n]+$`) // a name and a value, as in RFC 7628, section 3.1
	login := &Login{Mechanism: auth.OAuthBearer}
	for _, option := range slices.Sorted(maps.Keys(options)) {
		name, isExtension := strings.CutPrefix(option, prefix)
		if !isExtension {
			continue
		}
		if name == "auth" || !valid.MatchString(name+"\x00"+options[option]) {
			return nil, invalidJAAS("%s is not a valid SASL extension: use letters other than auth as its name, and ASCII text as its value", option)
		}
		login.Extensions = append(login.Extensions, name+"="+options[option])
	}

	login.Token, err = h.OAuth(oauth.Settings{Get: props.get, Options: options, Now: time.Now})
	return login, err
}

// iamLogin takes the options of MSKCredentialProvider in AWS's library aws-msk-iam-auth.
func (h Host) iamLogin(options map[string]string) (*Login, error) {
	for _, option := range slices.Sorted(maps.Keys(options)) {
		switch option {
		case "awsProfileName", "awsStsRegion":
		case "awsDebugCreds", "awsMaxRetries", "awsMaxBackOffTimeMs": // they do not select an identity
		default:
			return nil, invalidJAAS("the option %s is not supported. To use another identity, run this process with its IAM role, "+
				"or select a profile with awsProfileName", option)
		}
	}

	return &Login{Mechanism: auth.MSKIAM, AWS: h.AWS(options["awsProfileName"], options["awsStsRegion"])}, nil
}
