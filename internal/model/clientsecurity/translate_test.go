package clientsecurity

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/oauth"
	"github.com/brolga-io/brolga/internal/model/auth/oauth/oauthtest"
	"github.com/brolga-io/brolga/internal/model/config"
)

// saslProps returns the properties of a login. more has key=value pairs.
func saslProps(mechanism, module, options string, more ...string) map[string]string {
	props := map[string]string{
		"security.protocol": "SASL_SSL", "sasl.mechanism": mechanism, "sasl.jaas.config": module + " required " + options + ";",
	}
	for _, pair := range more {
		key, value, _ := strings.Cut(pair, "=")
		props[key] = value
	}
	return props
}

func mustLogin(t *testing.T, props map[string]string) *Login {
	t.Helper()
	s, err := Translate(props, OperatorHost())
	if err != nil {
		t.Fatal(err)
	}
	return s.Login
}

func firstMessage(t *testing.T, l *Login, address string) string {
	t.Helper()
	_, message, err := l.Authenticate(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	return string(message)
}

func TestPasswordsAreReadAsInJava(t *testing.T) {
	for _, props := range []map[string]string{
		saslProps("PLAIN", auth.PlainModule, `username='KEY' password='a+/"b'`),
		saslProps("plain ", auth.ScramModule, `username=KEY password="a+/\"b"`, "security.protocol=sasl_ssl "),
		saslProps("PLAIN", auth.PlainModule, `username = "KEY" password='a+/"b' /* password="old" */`, "ssl.unknown=1", "acks=all"),
	} {
		if got := firstMessage(t, mustLogin(t, props), "a:1"); got != "\x00KEY\x00a+/\"b" {
			t.Errorf("%v: sent %q", props, got)
		}
	}
}

func TestErrorsNameTheSettingAndNoSecret(t *testing.T) {
	const password, endpoint = `username="a" password="hunter2"`, "sasl.oauthbearer.token.endpoint.url=https://idp/token"
	const client = `clientId="a" clientSecret="hunter2" `
	for _, c := range []struct {
		want  string
		props map[string]string
	}{
		{"check the quotes", saslProps("PLAIN", auth.PlainModule, `username="a password="hunter2"`)},
		{"requires username", saslProps("PLAIN", auth.PlainModule, `user="a" password="hunter2"`)},
		{"must be " + auth.PlainModule, saslProps("PLAIN", auth.IAMModule, password)},
		{"must be " + auth.IAMModule, saslProps(auth.MSKIAM, auth.PlainModule, password)},
		{"com.example.Vault is not supported", saslProps("PLAIN", auth.PlainModule, password, clientHandlerKey+"=com.example.Vault")},
		{"com.example.Pin is not supported", saslProps("PLAIN", auth.PlainModule, password, "ssl.engine.factory.class=com.example.Pin")},
		{"extension_auth is not", saslProps(auth.OAuthBearer, auth.OAuthModule, client+`extension_auth="hunter2"`, endpoint)},
		{"extension_a is not", saslProps(auth.OAuthBearer, auth.OAuthModule, client+`extension_a="b\001auth=hunter2"`, endpoint)},
		{"awsRoleArn is not supported", saslProps(auth.MSKIAM, auth.IAMModule, `awsRoleArn="r" awsRoleSecretAccessKey="hunter2"`)},
		{"awsRoleArn is not supported", saslProps(auth.OAuthBearer, auth.OAuthModule, `awsRoleArn="r"`, loginHandlerKey+"="+iamBearerHandler)},
		{"awsAddDefaultProviders is not", saslProps(auth.MSKIAM, auth.IAMModule, `awsAddDefaultProviders="false"`)},
	} {
		_, err := Translate(c.props, OperatorHost())
		if got := fmt.Sprint(err); !strings.Contains(got, c.want) || strings.Contains(got, "hunter2") {
			t.Errorf("%v: got %s, want %s", c.props, got, c.want)
		}
	}
}

func TestTokenIsSentWithExtensions(t *testing.T) {
	provider := oauthtest.Start(t, time.Hour)
	l := mustLogin(t, saslProps(auth.OAuthBearer, auth.OAuthModule,
		`clientId='app' clientSecret='app' extension_logicalCluster='lkc-1' extension_identityPoolId='pool-a,pool-b'`,
		"sasl.oauthbearer.token.endpoint.url="+provider.TokenURL(),
		loginHandlerKey+"=org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler"))
	if _, issued := provider.Counts(); issued != 0 {
		t.Error("Translate requested a token")
	}
	got := firstMessage(t, l, "a:1")
	token, _ := l.Token(t.Context())
	if want := "n,,\x01auth=Bearer " + token + "\x01identityPoolId=pool-a,pool-b\x01logicalCluster=lkc-1\x01\x01"; got != want {
		t.Errorf("sent %q, want %q", got, want)
	}
}

// The services pass on only the listed keys, so they would ignore any other that the commands apply.
func TestOAuthKeysAreListed(t *testing.T) {
	values := map[string]string{"sasl.oauthbearer.token.endpoint.url": "https://idp/token", "sasl.oauthbearer.assertion.claim.iss": "a"}
	_, err := oauth.Settings{Now: time.Now, Get: func(key string) string {
		if !slices.Contains(config.ClientSecurityKeys, key) {
			t.Errorf("add %s to config.ClientSecurityKeys", key)
		}
		return values[key]
	}}.Token()
	if !strings.Contains(fmt.Sprint(err), "requires a signing key") {
		t.Errorf("not all settings were read: %v", err)
	}
}

func TestZeroHostLendsNothing(t *testing.T) {
	jaas := writeFile(t, "KafkaClient { "+auth.PlainModule+` required username="host" password="secret"; };`)
	t.Setenv("KAFKA_OPTS", "-Djava.security.auth.login.config="+jaas)
	for _, c := range []struct {
		want  string
		props map[string]string
	}{
		{"Login module not specified", map[string]string{"security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN"}},
		{"files cannot be read", map[string]string{"security.protocol": "SSL", "ssl.keystore.location": jaas}},
		{"is not supported", saslProps(auth.MSKIAM, auth.IAMModule, "")},
		{"is not supported", saslProps(auth.OAuthBearer, auth.OAuthModule, "", "sasl.oauthbearer.token.endpoint.url=file://"+jaas)},
		{"is not supported", saslProps(auth.OAuthBearer, auth.OAuthModule, "", loginHandlerKey+"="+iamBearerHandler)},
	} {
		if _, err := Translate(c.props, Host{}); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%v: got %v, want %s", c.props, err, c.want)
		}
	}
}

func startScram(t *testing.T) (_ sasl.Session, nonce string) {
	l := &Login{Mechanism: auth.ScramSHA256, User: "alice", Password: "pw"}
	session, first, _ := l.Authenticate(t.Context(), "a:1")
	_, nonce, _ = strings.Cut(string(first), ",r=")
	return session, nonce
}

func TestScramErrorQuotesNoSignature(t *testing.T) {
	c, nonce := startScram(t)
	c.Challenge([]byte("r=" + nonce + "x,s=c2FsdA==,i=4096"))
	if _, _, err := c.Challenge([]byte("v=x")); !errors.Is(err, kerr.SaslAuthenticationFailed) || strings.Contains(err.Error(), "=") {
		t.Errorf("got %v", err)
	}
}

// TestScramClientLimitsItsWork verifies that the client rejects iteration counts that are too low or too high.
func TestScramClientLimitsItsWork(t *testing.T) {
	for iterations, accepted := range map[string]bool{
		"1": false, "4095": false, "4096": true, "2000000000": false, "99999999999999999999": false,
	} {
		c, nonce := startScram(t)
		if _, _, err := c.Challenge([]byte("r=" + nonce + "x,s=c2FsdA==,i=" + iterations)); (err == nil) != accepted {
			t.Errorf("%s iterations: %v", iterations, err)
		}
	}
}

// FuzzScramClient verifies that a server cannot authenticate to a client without knowing the password.
func FuzzScramClient(f *testing.F) {
	f.Add([]byte("x,s=c2FsdA==,i=4096"), []byte("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="))
	f.Add([]byte(",s=,i=0,m=x"), []byte("e=other-error"))
	f.Fuzz(func(t *testing.T, first, last []byte) {
		c, nonce := startScram(t)
		if _, _, err := c.Challenge(append([]byte("r="+nonce), first...)); err != nil {
			return
		}
		if _, rest, err := c.Challenge(last); err == nil {
			t.Errorf("%q is believed, and answered with %q", last, rest)
		}
	})
}

func FuzzTranslate(f *testing.F) {
	f.Add("security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=" + auth.PlainModule + " required username='a' password=b;")
	f.Add("security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\nsasl.jaas.config=" + auth.OAuthModule + " required extension_a=b;")
	host := Host{OAuth: func(oauth.Settings) (func(context.Context) (string, error), error) { return nil, nil }}
	f.Fuzz(func(t *testing.T, text string) {
		props, _ := config.Parse(strings.NewReader(text))
		if s, err := Translate(props, host); err == nil && s.Login != nil && strings.Contains(strings.Join(s.Login.Extensions, ""), "\x01") {
			t.Error("an extension contains the separator")
		}
	})
}
