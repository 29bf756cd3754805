package connection

import (
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	bearer "github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/oauth"
)

// SecurityOptions converts security.protocol, the TLS and SASL settings and the socket buffer
// sizes to client options. wrap, if set, wraps the dialer.
func SecurityOptions(props Props, wrap func(dialFunc) dialFunc) ([]kgo.Opt, error) {
	protocol := strings.ToUpper(props["security.protocol"])
	switch protocol {
	case "", "PLAINTEXT":
		return dialOptions(props, nil, wrap)
	case "SSL", "SASL_SSL", "SASL_PLAINTEXT":
	default:
		return nil, ConfigError("Invalid value " + props["security.protocol"] +
			" for configuration security.protocol: String must be one of (case insensitive): PLAINTEXT, SASL_PLAINTEXT, SSL, SASL_SSL")
	}
	var secure secureHost
	if strings.HasSuffix(protocol, "SSL") {
		found, err := auth.LoadTLS(func(key string) (string, bool) { v, set := props[key]; return v, set }, os.ReadFile)
		if err != nil {
			return nil, ConfigError(err.Error())
		}
		secure = found.Client
	}
	opts, err := dialOptions(props, secure, wrap)
	if err != nil {
		return nil, err
	}
	if strings.HasPrefix(protocol, "SASL_") {
		mechanism, err := saslMechanism(props)
		if err != nil {
			return nil, err
		}
		opts = append(opts, kgo.SASL(mechanism))
	}
	return opts, nil
}

func saslMechanism(props Props) (sasl.Mechanism, error) {
	mechanism := props["sasl.mechanism"]
	if mechanism == "" {
		mechanism = "GSSAPI"
	}
	switch {
	case mechanism == "GSSAPI":
		return nil, ConfigError("Kerberos (sasl.mechanism=GSSAPI) is not supported: use " + strings.Join(auth.Mechanisms, ", "))
	case !slices.Contains(auth.Mechanisms, mechanism):
		return nil, ConfigError("sasl.mechanism=" + mechanism + " is not supported: use " + strings.Join(auth.Mechanisms, ", "))
	}
	entry, err := jaasEntry(props, mechanism)
	if err != nil {
		return nil, err
	}
	if err := entry.Check(mechanism); err != nil {
		return nil, ConfigError("Invalid value for configuration sasl.jaas.config: " + err.Error())
	}
	login := entry.Options
	if mechanism == auth.OAuthBearer {
		return tokenMechanism(props, login)
	}
	if login["username"] == "" {
		return nil, ConfigError("Could not find a user name in sasl.jaas.config for the mechanism " + mechanism)
	}
	switch mechanism {
	case auth.Plain:
		return plain.Auth{User: login["username"], Pass: login["password"]}.AsMechanism(), nil
	case auth.ScramSHA256:
		return scramAuth(login).AsSha256Mechanism(), nil
	}
	return scramAuth(login).AsSha512Mechanism(), nil
}

// jaasEntry returns sasl.jaas.config or, if it is not set, the entry from the JAAS file specified in KAFKA_OPTS.
func jaasEntry(props Props, mechanism string) (auth.JAAS, error) {
	if props["sasl.jaas.config"] == "" {
		file, err := auth.LoadJAASFile(os.Getenv("KAFKA_OPTS"), os.ReadFile)
		if err != nil {
			return auth.JAAS{}, ConfigError(err.Error())
		}
		switch entry, err := file.Client(mechanism); {
		case err != nil:
			return entry, ConfigError(err.Error())
		case entry.Module != "":
			return entry, nil
		case file.Path != "":
			return entry, ConfigError(file.Path + " has no entry for " + mechanism + " in its KafkaClient section: add one, or set " +
				"sasl.jaas.config")
		}
	}
	entry, err := auth.ParseJAAS(props["sasl.jaas.config"])
	if err != nil {
		return entry, ConfigError("Invalid value for configuration sasl.jaas.config: " + err.Error())
	}
	return entry, nil
}

const firstTokenTimeout = 20 * time.Second

// tokenMechanism returns an OAUTHBEARER mechanism that obtains tokens from an identity provider.
func tokenMechanism(props Props, options map[string]string) (sasl.Mechanism, error) {
	settings := oauth.Settings{Get: func(key string) string { return props[key] }, Options: options, Now: time.Now}
	token, err := settings.Token()
	if err == nil {
		// Fetch the first token before connecting, so that a wrong secret is reported immediately.
		ctx, cancel := context.WithTimeout(context.Background(), firstTokenTimeout)
		defer cancel()
		_, err = token(ctx)
	}
	if err != nil {
		return nil, ConfigError(err.Error())
	}
	return bearer.Oauth(func(ctx context.Context) (bearer.Auth, error) {
		text, err := token(ctx)
		return bearer.Auth{Token: text}, err
	}), nil
}

func scramAuth(login map[string]string) scram.Auth {
	return scram.Auth{User: login["username"], Pass: login["password"], IsToken: strings.EqualFold(login["tokenauth"], "true")}
}
