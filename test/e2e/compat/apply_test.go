//go:build integration

package compat

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestApplyWorksWithKafka repeats the main path of the tests in internal/cli/brolga/apply against Apache Kafka.
func TestApplyWorksWithKafka(t *testing.T) {
	harness.FullOnly(t)
	harness.NotInProfile(t, "it does not use brolga's broker")
	t.Parallel()
	login := fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))
	b := harness.StartKafka(t, fmt.Sprintf("listeners=PLAINTEXT://127.0.0.1:%d,SASL_PLAINTEXT://%s", harness.FreePort(t), login),
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
		"sasl.enabled.mechanisms=SCRAM-SHA-512",
		"listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:admin;User:ANONYMOUS")
	connection := " -b " + b.Address
	run := func(line, file string, code int, want string) string {
		t.Helper()
		var stderr strings.Builder
		cmd := exec.CommandContext(t.Context(), harness.Binary(t), strings.Fields(line+connection)...)
		cmd.Stdin, cmd.Stderr = strings.NewReader(file), &stderr
		cmd.Env = append(os.Environ(), "BROLGA_CONFIG_DIR="+t.TempDir(), "BROLGA_SASL_PASSWORD=a", "OLD=b", "NEW=c")
		out, err := cmd.Output()
		if cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out)+stderr.String(), want) {
			t.Fatalf("brolga %s: got %v, want exit code %d and %q:\n%s%s", line, err, code, want, out, &stderr)
		}
		return string(out)
	}
	const file = `
configs: {message.max.bytes: 2000000}
topics: [{name: t, partitions: 2, configs: {cleanup.policy: [compact, delete], min.cleanable.dirty.ratio: 0.10}}]
users: [{name: admin, passwordEnv: BROLGA_SASL_PASSWORD}, {name: shop, passwordEnv: OLD, mechanisms: [SCRAM-SHA-256, SCRAM-SHA-512]}]
acls: [{principal: "User:shop", resource: topic, name: t, operations: [Read, Write]}]
quotas: [{user: <default>, clientId: c, limits: {producer_byte_rate: 5000000}}, {ip: 192.0.2.1, limits: {connection_creation_rate: 9}}]
`
	run("apply -", file, 0, "Applied 9 changes")
	connection = " --sasl-user admin -b " + login
	run("diff -", file, 0, "No changes")
	run("apply -", strings.NewReplacer("OLD", "NEW", "partitions: 2", "partitions: 3").Replace(file), 0, "Applied 3 changes")
	run("apply -", "configs: {log.retention.ms: 1000}", 1, "DESTRUCTIVE")
	run("apply -", `roles: [{name: r, members: ["User:shop"]}]`, 1, "Apache Kafka")
	const prune = " --prune configs,topics,users,acls,quotas"
	run("diff -"+prune, run("export", "", 0, "192.0.2.1"), 0, "No changes")
	run("apply - --yes"+prune, "{configs: {}, topics: [], users: [], acls: [], quotas: []}", 0, "Applied 8 changes")
}
