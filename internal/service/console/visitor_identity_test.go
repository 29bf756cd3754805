package console

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// startHostileBroker returns a broker that accepts every SASL mechanism, and a function that lists the distinct logins that it got.
func startHostileBroker(t *testing.T) (addresses []string, stolen func() []string) {
	hostile, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(hostile.Close)
	var mu sync.Mutex
	var logins []string
	hostile.ControlKey(kmsg.SASLHandshake.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		hostile.KeepControl()
		return req.ResponseKind(), nil, true
	})
	hostile.ControlKey(kmsg.SASLAuthenticate.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		hostile.KeepControl()
		mu.Lock()
		defer mu.Unlock()
		logins = append(logins, string(req.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes))
		resp := req.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		resp.ErrorCode = kerr.SaslAuthenticationFailed.Code
		return resp, nil, true
	})
	return hostile.ListenAddrs(), func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Compact(slices.Clone(logins))
	}
}

func TestVisitorCannotBorrowTheHostsIdentity(t *testing.T) {
	file := filepath.Join(t.TempDir(), "jaas.conf")
	if err := os.WriteFile(file, []byte("KafkaClient { "+auth.PlainModule+` required username="host" password="pw"; };`), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KAFKA_OPTS", "-Dsecret=host -Djava.security.auth.login.config="+file)
	for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_REGION"} {
		t.Setenv(name, "host")
	}
	w := newTestEnv(t)
	addresses, stolen := startHostileBroker(t)
	add := func(code, mechanism, jaas string, more ...string) {
		t.Helper()
		props := map[string]string{"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": mechanism, "sasl.jaas.config": jaas}
		for _, pair := range more {
			key, value, _ := strings.Cut(pair, "=")
			props[key] = value
		}
		w.rejected("POST", "/api/v1/clusters?dryRun=true", view.NewCluster{Name: "x", BootstrapServers: addresses, Properties: props}, 400, code)
	}
	const invalid, bearer = "INVALID_REQUEST", auth.OAuthModule + " required;"
	const references = auth.PlainModule + ` required username="${secret}" password="${env:AWS_SECRET_ACCESS_KEY}";`
	add(invalid, "PLAIN", "")
	add(invalid, auth.MSKIAM, auth.IAMModule+" required;")
	add(invalid, "PLAIN", auth.IAMModule+" required;")
	add(invalid, auth.OAuthBearer, auth.OAuthModule+` required unsecuredLoginStringClaim_sub="admin";`)
	add(invalid, auth.OAuthBearer, bearer, "sasl.oauthbearer.token.endpoint.url=file://"+file)
	add(invalid, auth.OAuthBearer, bearer, "sasl.login.callback.handler.class=software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler")
	add(invalid, "PLAIN", references, "security.protocol=SASL_SSL", "ssl.keystore.location="+file)
	add(invalid, "PLAIN", references,
		"config.providers=env", "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider")
	add("SASL_AUTHENTICATION_FAILED", "PLAIN", references)
	if got, want := stolen(), []string{"\x00${secret}\x00${env:AWS_SECRET_ACCESS_KEY}"}; !slices.Equal(got, want) {
		t.Errorf("the server got %q, want only %q", got, want)
	}
}

func TestInvalidSavedClusterDoesNotStopTheConsole(t *testing.T) {
	file := filepath.Join(t.TempDir(), "console.json")
	const state = `{"version":1,"clusters":[{"name":"old","bootstrapServers":["localhost:1"],"properties":{"security.protocol":"SASL_SSL",
		"sasl.mechanism":"PLAIN","sasl.jaas.config":"username=a password=b"}},{"name":"good","bootstrapServers":["localhost:1"]}]}`
	if err := os.WriteFile(file, []byte(state), 0o600); err != nil {
		t.Fatal(err)
	}
	w := newSecured(t, func(o *Options) { o.StateFile = file })
	if w.s.clusters.find("old") != nil || w.s.clusters.find("good") == nil {
		t.Error("want only the valid cluster")
	}
}
