//go:build integration

package compat

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/auth/oauth/oauthtest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const tokenLife = 10 * time.Second

// startKafkaWithLogins starts Apache Kafka, and returns the client properties for each way to log in to it.
func startKafkaWithLogins(t *testing.T) (*harness.Broker, map[string][]string) {
	provider, authority, dir := oauthtest.Start(t, tokenLife), authtest.NewAuthority(t), t.TempDir()
	authority.Store(dir+"/node.pem", "node", "localhost")
	authority.Store(dir+"/app.pem", "app")
	authority.Trust(dir + "/ca.pem")
	trust := []string{"ssl.truststore.type=PEM", "ssl.truststore.location=" + dir + "/ca.pem"}
	sasl, mutual := fmt.Sprint("localhost:", harness.FreePort(t)), fmt.Sprint("localhost:", harness.FreePort(t))
	const listener = "listener.name.sasl_ssl."
	kafka := harness.StartKafka(t, slices.Concat(trust, checked(provider), []string{
		fmt.Sprintf("listeners=PLAINTEXT://127.0.0.1:%d,SASL_SSL://%s,SSL://%s", harness.FreePort(t), sasl, mutual),
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,SSL:SSL", "listener.name.ssl.ssl.client.auth=required",
		"ssl.keystore.type=PEM", "ssl.keystore.location=" + dir + "/node.pem", "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512,OAUTHBEARER",
		"connections.max.reauth.ms=3600000", // makes a session end with its token
		listener + "plain.sasl.jaas.config=" + auth.PlainModule + ` required user_app="a+b/c";`,
		listener + "scram-sha-512.sasl.jaas.config=" + auth.ScramModule + " required;",
		listener + "oauthbearer.sasl.jaas.config=" + auth.OAuthModule + " required;",
		listener + "oauthbearer.sasl.server.callback.handler.class=" + oauthPackage + "OAuthBearerValidatorCallbackHandler",
	})...)
	user := kadm.UpsertSCRAM{User: "app", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: "a+b/c"}
	if _, err := harness.Admin(t, kafka.Address).AlterUserSCRAMs(t.Context(), nil, []kadm.UpsertSCRAM{user}); err != nil {
		t.Fatal(err)
	}
	login := func(mechanism, jaas string, more ...string) []string {
		return slices.Concat(trust, more,
			[]string{"bootstrap.servers=" + sasl, "security.protocol=SASL_SSL", "sasl.mechanism=" + mechanism, "sasl.jaas.config=" + jaas})
	}
	return kafka, map[string][]string{
		"plain": login("PLAIN", auth.PlainModule+" required username='app' password='a+b/c';"),
		"scram": login("SCRAM-SHA-512", auth.ScramModule+` required username="app" password="${file:`+commandConfig(t, "pw=a+b/c")+`:pw}";`,
			"config.providers=file", "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider"),
		"mtls": append(trust,
			"bootstrap.servers="+mutual, "security.protocol=SSL", "ssl.keystore.type=PEM", "ssl.keystore.location="+dir+"/app.pem"),
		"oauth": login("OAUTHBEARER", auth.OAuthModule+" required clientId='app' clientSecret='app' extension_logicalCluster='lkc-1';",
			"sasl.oauthbearer.token.endpoint.url="+provider.TokenURL(), "sasl.oauthbearer.header.urlencode=true",
			"sasl.login.refresh.window.factor=0.5", // leaves a busy broker several seconds to validate each token
			"sasl.login.callback.handler.class="+oauthPackage+"OAuthBearerLoginCallbackHandler"),
	}
}

// clientFile writes the properties with others that hosted services put in their examples, and with those that a mirror needs.
func clientFile(t *testing.T, lines []string) string {
	return commandConfig(t, slices.Concat(lines, []string{
		"client.dns.lookup=use_all_dns_ips", "session.timeout.ms=45000", "ssl.provider=SunJSSE", "mirror.topics=.*", "mirror.groups=",
	})...)
}

// clientPrograms are the command lines of the long-running programs that take --command-config.
type clientPrograms struct {
	consoleURL, registryURL string
	args                    map[string][]string
}

func newClientPrograms(t *testing.T, file, topic string) clientPrograms {
	url := func() string { return fmt.Sprint("http://127.0.0.1:", harness.FreePort(t)) }
	p := clientPrograms{consoleURL: url(), registryURL: url()}
	p.args = map[string][]string{
		"consume":         {topic, "--follow"},
		"console":         {"--name", "kafka", "--listener", p.consoleURL, "--state-file", t.TempDir() + "/console.json"},
		"schema-registry": {"--listener", p.registryURL, "--override", "kafkastore.topic=schemas-" + topic, "--override", "enforce.acls=false"},
		"table-writer": {"--listener", "none", "--override", "topics=" + topic, "--override", "tables.url=file://" + t.TempDir(),
			"--override", "tables.interval.ms=1000", "--override", "schema.registry.url=none"},
	}
	for name, args := range p.args {
		p.args[name] = append([]string{name, "--command-config", file}, args...)
	}
	return p
}

// TestOneFileWorksForEveryProgram runs the commands, the services and a mirror with the same client.properties against Apache Kafka.
func TestOneFileWorksForEveryProgram(t *testing.T) {
	t.Parallel()
	skipUnlessPlainBrolga(t)
	kafka, logins := startKafkaWithLogins(t)
	for _, name := range []string{"oauth", "plain", "scram", "mtls"} {
		t.Run(name, func(t *testing.T) {
			if name != "oauth" {
				harness.FullOnly(t)
			}
			check := startEveryProgram(t, kafka, clientFile(t, logins[name]), name)
			check(1)
			if name == "oauth" {
				expired := time.Now().Add(tokenLife + 5*time.Second) // beyond the broker's allowance for clock skew
				waittest.Until(t, "the first tokens to expire", func() bool { return time.Now().After(expired) })
				check(2)
			}
		})
	}
}

func skipUnlessPlainBrolga(t *testing.T) {
	if harness.Kafka() || harness.Profile() != "" {
		t.Skip("tests the clients of brolga, whatever the broker under test is")
	}
}

// startEveryProgram returns a function that produces the topic's nth record, and waits until each program has used the cluster again.
func startEveryProgram(t *testing.T, kafka *harness.Broker, file, topic string) func(n int64) {
	harness.CreateTopic(t, kafka.Address, topic, 1)
	tools, admin, producer := harness.BrolgaTools(), harness.Admin(t, kafka.Address), harness.NewFranz(t, kafka.Address)
	run := func(args ...string) string { return fmt.Sprintf("%+v", tools.Run(t, "", "brolga", args...)) }
	expect := func(what, want string, get func() string) {
		t.Helper()
		waittest.Eventually(t, func() error {
			if got := get(); !strings.Contains(got, want) {
				return fmt.Errorf("%s: got %s, want %s", what, got, want)
			}
			return nil
		})
	}
	expect("topic describe", "Code:0", func() string { return run("topic", "describe", topic, "--command-config", file) })
	programs, running := newClientPrograms(t, file, topic), map[string]*harness.Process{}
	for name, args := range programs.args {
		running[name] = tools.Start(t, "brolga", args...)
		t.Cleanup(func() { t.Logf("%s:\n%s%s", name, running[name].Stdout, running[name].Stderr) })
	}
	mirror := harness.Start(t, "mirror.config.dir="+filepath.Dir(file))
	if r := tools.Run(t, "", "brolga", "mirror", "create", "client", "--topics", topic, "--yes", "-b", mirror.Address); r.Code != 0 {
		t.Fatalf("mirror create: %+v", r)
	}
	return func(n int64) {
		value := fmt.Sprint("record-", n)
		if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		expect("consume", value, running["consume"].Stdout.String)
		expect("console", value, func() string {
			return requestText("GET", fmt.Sprintf("%s/api/v1/clusters/kafka/topics/%s/messages/0/%d", programs.consoleURL, topic, n-1), "")
		})
		expect("schema-registry", `"id":1`, func() string {
			return requestText("POST", programs.registryURL+"/subjects/"+value+"/versions", `{"schema":"\"string\""}`)
		})
		expect("table-writer", fmt.Sprint("offset ", n), func() string {
			offsets, _ := admin.FetchOffsets(t.Context(), adminapi.TableGroup)
			return fmt.Sprint("offset ", offsets[topic][0].At)
		})
		expect("mirror", value, func() string { return run("consume", topic, "-b", mirror.Address) })
	}
}

// requestText returns the body of a response, or the error.
func requestText(method, url, body string) string {
	req, _ := http.NewRequest(method, url, strings.NewReader(body))
	req.Header.Set("Content-Type", "application/json")
	resp, err := (&http.Client{Timeout: 30 * time.Second}).Do(req)
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return string(text)
}

func TestEveryProgramReportsTheSameError(t *testing.T) {
	t.Parallel()
	skipUnlessPlainBrolga(t)
	dir := t.TempDir()
	mirror := harness.Start(t, "mirror.config.dir="+dir)
	for want, lines := range map[string][]string{
		"Invalid value TLS for configuration security.protocol": {"security.protocol=TLS"},
		"Kerberos (sasl.mechanism=GSSAPI) is not supported":     {"sasl.mechanism=GSSAPI"},
		"Failed to load ssl.truststore.location":                {"ssl.truststore.location=" + dir + "/missing"},
		"not terminated by semi-colon":                          {"sasl.mechanism=PLAIN", "sasl.jaas.config=" + auth.PlainModule + " required"},
		"awsRoleArn is not supported": {
			"sasl.mechanism=AWS_MSK_IAM", "sasl.jaas.config=" + auth.IAMModule + ` required awsRoleArn="arn:aws:iam::1:role/r";`,
		},
	} {
		file := filepath.Join(dir, "client.properties")
		lines = append([]string{"bootstrap.servers=" + mirror.Address, "security.protocol=SASL_SSL"}, lines...)
		if err := os.Rename(clientFile(t, lines), file); err != nil {
			t.Fatal(err)
		}
		all := newClientPrograms(t, file, "t").args
		all["mirror"] = []string{"mirror", "create", "client", "--topics", "t", "-b", mirror.Address}
		for name, args := range all {
			if r := harness.BrolgaTools().Run(t, "", "brolga", args...); r.Code == 0 || !strings.Contains(r.Stdout+r.Stderr, want) {
				t.Errorf("%s: got %+v, want %s", name, r, want)
			}
		}
	}
}
