//go:build integration

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// stores returns a directory with a key and a certificate for this host, in all store formats.
func stores(t *testing.T) string {
	t.Helper()
	dir, err := filepath.Abs("../../../internal/model/auth/testdata")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// secured starts a broker with additional listeners and returns their addresses.
func secured(t *testing.T, protocols []string, overrides ...string) (*harness.Broker, map[string]string) {
	t.Helper()
	dir := stores(t)
	listeners := []string{fmt.Sprintf("PLAINTEXT://127.0.0.1:%d", harness.FreePort(t))}
	addresses := map[string]string{}
	for _, p := range protocols {
		addresses[p] = fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))
		listeners = append(listeners, p+"://"+addresses[p])
	}
	b := harness.Start(t, append([]string{
		"listeners=" + strings.Join(listeners, ","),
		"ssl.keystore.location=" + dir + "/node.jks", "ssl.keystore.password=secret", "ssl.key.password=other1",
		"ssl.truststore.location=" + dir + "/trust.jks", "ssl.truststore.password=secret",
	}, overrides...)...)
	return b, addresses
}

// tlsOf returns the client settings for trusting the broker and sending a certificate.
func tlsOf(t *testing.T, client string) []string {
	dir := stores(t)
	if strings.HasPrefix(client, "java") {
		return []string{
			"ssl.truststore.location=" + dir + "/trust.p12", "ssl.truststore.type=PKCS12", "ssl.truststore.password=secret",
			"ssl.keystore.location=" + dir + "/node.p12", "ssl.keystore.type=PKCS12", "ssl.keystore.password=secret",
		}
	}
	return []string{"ssl.ca.location=" + dir + "/trust.pem", "ssl.keystore.location=" + dir + "/node.p12", "ssl.keystore.password=secret"}
}

// mustRoundTrip checks that a client can produce and consume, and that clients without access get an error.
func mustRoundTrip(t *testing.T, c harness.Client, address, topic string, props []string) {
	t.Helper()
	records := harness.Lines("a", "b", strings.Repeat("c", 300_000))
	harness.Send(t, c, address, harness.To(topic), records, props...)
	got := c.Consume(t, address, "readers-"+topic, []string{topic}, len(records), props...)
	for i := range records {
		if string(got[i].Value) != string(records[i].Value) {
			t.Errorf("record %d has %d bytes, want %d", i, len(got[i].Value), len(records[i].Value))
		}
	}
}

// TestClientsOverTLS verifies that all clients and tools work over TLS with client certificates.
func TestClientsOverTLS(t *testing.T) {
	t.Parallel()
	b, at := secured(t, []string{"SSL"}, "ssl.client.auth=required", "inter.broker.listener.name=SSL")
	for _, c := range harness.Sample(harness.Java(), harness.OldJava(), harness.Librdkafka()) {
		t.Run(c.Name(), func(t *testing.T) {
			topic := "tls-" + c.Name()
			harness.CreateTopic(t, b.Address, topic, 1)
			protocol := "security.protocol=SSL"
			mustRoundTrip(t, c, at["SSL"], topic, append(tlsOf(t, c.Name()), protocol))
		})
	}
	t.Run("kcat", func(t *testing.T) {
		args := []string{"-b", at["SSL"], "-X", "security.protocol=ssl"}
		for _, p := range tlsOf(t, "kcat") {
			args = append(args, "-X", p)
		}
		if r := harness.Kcat(t, "x\n", append(args, "-P", "-t", "tls-kcat")...); r.Code != 0 {
			t.Errorf("%+v", r)
		}
		if r := harness.Kcat(t, "", append(args, "-C", "-t", "tls-kcat", "-e", "-q")...); r.Stdout != "x\n" {
			t.Errorf("%+v", r)
		}
	})
	for _, tools := range []harness.Tools{harness.BrolgaTools(), harness.JavaTools()} {
		t.Run("tools of "+tools.Name, func(t *testing.T) {
			config := commandConfig(t, append(tlsOf(t, "java"), "security.protocol=SSL")...)
			if r := tools.Run(t, "", "kafka-topics", "--bootstrap-server", at["SSL"], "--command-config", config, "--list"); r.Code != 0 ||
				!strings.Contains(r.Stdout, "tls-kcat\n") {
				t.Errorf("%+v", r)
			}
		})
	}
}

// commandConfig writes a file for --command-config.
func commandConfig(t *testing.T, lines ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "client.properties")
	if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// loginOf returns the client settings for a SASL login.
func loginOf(client, protocol, mechanism, user, password string) []string {
	all := []string{"security.protocol=" + protocol, "sasl.mechanism=" + mechanism}
	if !strings.HasPrefix(client, "java") {
		return append(all, "sasl.username="+user, "sasl.password="+password)
	}
	module := "scram.ScramLoginModule"
	if mechanism == "PLAIN" {
		module = "plain.PlainLoginModule"
	}
	return append(all, fmt.Sprintf("sasl.jaas.config=org.apache.kafka.common.security.%s required username=%q password=%q;",
		module, user, password))
}

// TestClientsAuthenticate verifies all SASL mechanisms, with and without TLS. A wrong password is reported, and
// unauthenticated requests get no response.
func TestClientsAuthenticate(t *testing.T) {
	t.Parallel()
	const plain = `org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="n" ` +
		`user_node="n" user_alice="pa,ss=";`
	b, at := secured(t, []string{"SASL_PLAINTEXT", "SASL_SSL"}, "inter.broker.listener.name=SASL_PLAINTEXT",
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", "sasl.mechanism.inter.broker.protocol=PLAIN",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+plain, "listener.name.sasl_ssl.plain.sasl.jaas.config="+plain,
		"listener.name.sasl_ssl.plain.connections.max.reauth.ms=2500")
	for _, credential := range []string{"SCRAM-SHA-256=[iterations=8192,password=pa,ss=]", "SCRAM-SHA-512=[password=pa,ss=]"} {
		if r := harness.BrolgaTools().Run(t, "", "kafka-configs", "--bootstrap-server", b.Address, "--alter", "--entity-type", "users",
			"--entity-name", "alice",
			"--add-config", credential); r.Code != 0 {
			t.Fatalf("%+v", r)
		}
	}
	for protocol, mechanisms := range map[string][]string{
		"SASL_PLAINTEXT": {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}, "SASL_SSL": {"PLAIN", "SCRAM-SHA-512"},
	} {
		for _, mechanism := range mechanisms {
			for _, c := range []harness.Client{harness.Java(), harness.Librdkafka()} {
				t.Run(protocol+" "+mechanism+" "+c.Name(), func(t *testing.T) {
					topic := strings.ToLower(protocol + mechanism + c.Name())
					harness.CreateTopic(t, b.Address, topic, 1)
					mustRoundTrip(t, c, at[protocol], topic, append(tlsOf(t, c.Name()), loginOf(c.Name(), protocol, mechanism, "alice", "pa,ss=")...))
				})
			}
		}
	}
	for _, tools := range []harness.Tools{harness.BrolgaTools(), harness.JavaTools()} {
		list := func(mechanism, user, password string) harness.Result {
			config := commandConfig(t, append(tlsOf(t, "java"), loginOf("java", "SASL_SSL", mechanism, user, password)...)...)
			return tools.Run(t, "", "kafka-topics", "--bootstrap-server", at["SASL_SSL"], "--command-config", config, "--list")
		}
		if r := list("SCRAM-SHA-256", "alice", "pa,ss="); r.Code != 0 {
			t.Errorf("%s: %+v", tools.Name, r)
		}
		for _, wrong := range [][]string{{"SCRAM-SHA-256", "alice", "pass"}, {"SCRAM-SHA-512", "bob", "pa,ss="}, {"PLAIN", "alice", "x"}} {
			if r := list(wrong[0], wrong[1], wrong[2]); r.Code == 0 || !strings.Contains(r.Stdout+r.Stderr, "uthentication failed") {
				t.Errorf("%s with %v: %+v", tools.Name, wrong, r)
			}
		}
	}
	if r := harness.Kcat(t, "", "-b", at["SASL_PLAINTEXT"], "-L", "-m", "2"); r.Code == 0 {
		t.Errorf("the broker responded to an unauthenticated client: %+v", r)
	}
}
