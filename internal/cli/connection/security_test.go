package connection

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
)

func TestSecurityConfigErrors(t *testing.T) {
	for _, c := range []struct {
		props Props
		want  string
	}{
		{Props{}, ""},
		{Props{"security.protocol": "plaintext"}, ""},
		{Props{"security.protocol": "SSL"}, ""},
		{Props{"security.protocol": "TLS"}, "Invalid value TLS for configuration security.protocol"},
		{Props{"security.protocol": "SSL", "ssl.truststore.type": "BCFKS"}, "Invalid value BCFKS for configuration ssl.truststore.type"},
		{Props{"security.protocol": "SSL", "ssl.truststore.location": "/no/such.pem", "ssl.truststore.type": "PEM"},
			"Failed to load ssl.truststore.location: open /no/such.pem"},
		{Props{"security.protocol": "SSL", "ssl.truststore.certificates": "nothing"},
			"Failed to load SSL truststore ssl.truststore.certificates: no trusted certificate found"},
		{Props{"security.protocol": "SSL", "ssl.keystore.certificate.chain": "nothing"},
			"Failed to load SSL keystore ssl.keystore.certificate.chain: no private key found"},
		{Props{"security.protocol": "SASL_PLAINTEXT"}, "Kerberos (sasl.mechanism=GSSAPI) is not supported"},
		{Props{"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN"},
			"Invalid value for configuration sasl.jaas.config: Login module not specified in JAAS config"},
		{Props{"security.protocol": "SASL_SSL", "sasl.mechanism": "OAUTHBEARER", "sasl.jaas.config": auth.ScramModule +
			` required username="a";`},
			"Invalid value for configuration sasl.jaas.config: the login module for OAUTHBEARER must be " + auth.OAuthModule},
		{Props{"security.protocol": "SASL_SSL", "sasl.mechanism": "OAUTHBEARER", "sasl.jaas.config": auth.OAuthModule + " required;"},
			"OAUTHBEARER requires a token endpoint: set sasl.oauthbearer.token.endpoint.url"},
		{Props{"security.protocol": "SASL_SSL", "sasl.mechanism": "OAUTHBEARER", "sasl.jaas.config": auth.OAuthModule + " required;",
			"sasl.oauthbearer.token.endpoint.url": "ftp://x/y"},
			"The OAuth configuration option sasl.oauthbearer.token.endpoint.url contains a URL (ftp://x/y) that contains an invalid protocol (ftp)"},
		{Props{"security.protocol": "SASL_SSL", "sasl.mechanism": "OAUTHBEARER", "sasl.jaas.config": auth.OAuthModule + " required;",
			"sasl.oauthbearer.token.endpoint.url": "https://x/y"}, "the token endpoint requires sasl.oauthbearer.client.credentials.client.id"},
		{Props{"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512",
			"sasl.jaas.config": auth.ScramModule + ` required username="a" password='b c';`}, ""},
	} {
		_, err := SecurityOptions(c.props, nil)
		switch {
		case c.want == "" && err != nil:
			t.Errorf("%v: %v", c.props, err)
		case c.want != "" && (err == nil || !strings.HasPrefix(err.Error(), c.want)):
			t.Errorf("%v: %v, want %s", c.props, err, c.want)
		}
	}
}

func TestToolsReadJAASFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "jaas.conf")
	const text = "KafkaClient { " + auth.PlainModule + ` required username="${user}" password="b"; };`
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KAFKA_OPTS", "-Duser=file -Djava.security.auth.login.config="+path)
	for inline, want := range map[string]string{"": "file", auth.PlainModule + ` required username="inline";`: "inline"} {
		if entry, err := Host().JAAS(Props{"sasl.jaas.config": inline}, auth.Plain); err != nil || entry.Options["username"] != want {
			t.Errorf("got %v, %v, want the user %s", entry, err, want)
		}
	}
}

func TestLoginWaitsOutAnOutageOfTheProvider(t *testing.T) {
	for outage, ok := range map[time.Duration]bool{0: true, time.Minute: true, time.Hour: false} {
		synctest.Test(t, func(t *testing.T) {
			recovery := time.Now().Add(outage)
			login := patientLogin{Login: &clientsecurity.Login{Mechanism: auth.OAuthBearer, Token: func(context.Context) (string, error) {
				if time.Now().Before(recovery) {
					return "", errors.New("unavailable")
				}
				return "token", nil
			}}}
			login.current = func() clientsecurity.Settings { return clientsecurity.Settings{Login: login.Login} }
			if _, _, err := login.Authenticate(t.Context(), "a:1"); (err == nil) != ok {
				t.Errorf("after an outage of %v: %v", outage, err)
			}
		})
	}
}
