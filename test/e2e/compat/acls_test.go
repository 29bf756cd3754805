//go:build integration

package compat

import (
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestClientsNeedACLs verifies that authenticated clients of two libraries are denied until kafka-acls grants their
// user access, and allowed afterward.
func TestClientsNeedACLs(t *testing.T) {
	t.Parallel()
	b, at := secured(t, []string{"SASL_PLAINTEXT"}, "sasl.enabled.mechanisms=SCRAM-SHA-256,PLAIN",
		`listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="a";`,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS")
	must := func(tool string, args ...string) {
		t.Helper()
		if r := harness.BrolgaTools().Run(t, "", tool, append([]string{"--bootstrap-server", b.Address}, args...)...); r.Code != 0 {
			t.Fatalf("%s: %+v", tool, r)
		}
	}
	must("kafka-configs", "--alter", "--entity-type", "users", "--entity-name", "alice", "--add-config", "SCRAM-SHA-256=[password=a]")
	const mechanism = "SCRAM-SHA-256"
	denied := map[string]func(topic string) harness.Result{
		"java": func(topic string) harness.Result {
			config := commandConfig(t, loginOf("java", "SASL_PLAINTEXT", mechanism, "alice", "a")...)
			return harness.JavaTools().Run(t, "x\n", "kafka-console-producer", "--bootstrap-server", at["SASL_PLAINTEXT"],
				"--command-config", config, "--topic", topic)
		},
		"librdkafka": func(topic string) harness.Result {
			// Use PLAIN, because the librdkafka in most distributions has a SCRAM bug that Kafka also rejects.
			args := []string{"-P", "-b", at["SASL_PLAINTEXT"], "-t", topic}
			for _, setting := range loginOf("librdkafka", "SASL_PLAINTEXT", "PLAIN", "alice", "a") {
				args = append(args, "-X", setting)
			}
			return harness.Kcat(t, "x\n", args...)
		},
	}
	for _, c := range []harness.Client{harness.Java(), harness.Librdkafka()} {
		topic := "of-" + c.Name()
		harness.CreateTopic(t, b.Address, topic, 1)
		r := denied[c.Name()](topic)
		if text := strings.ToLower(r.Stdout + r.Stderr); !strings.Contains(text, "authoriz") {
			t.Errorf("%s produced without permission: %+v", c.Name(), r)
		}
		must("kafka-acls", "--add", "--producer", "--consumer", "--topic", topic, "--group", "readers-",
			"--resource-pattern-type", "prefixed", "--allow-principal", "User:alice")
		mustRoundTrip(t, c, at["SASL_PLAINTEXT"], topic, loginOf(c.Name(), "SASL_PLAINTEXT", mechanism, "alice", "a"))
	}
	r := harness.BrolgaTools().Run(t, "", "kafka-topics", "--bootstrap-server", at["SASL_PLAINTEXT"], "--list",
		"--command-config", commandConfig(t, loginOf("java", "SASL_PLAINTEXT", mechanism, "alice", "a")...))
	if got := strings.Fields(r.Stdout); !slices.Equal(got, []string{"of-java", "of-librdkafka"}) {
		t.Errorf("alice sees %q: %+v", got, r)
	}
}
