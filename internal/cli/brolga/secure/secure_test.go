package secure

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// TestSecureCheck verifies that --check lists every endpoint of a node and fails if one is exposed to other hosts.
func TestSecureCheck(t *testing.T) {
	const roles = "process.roles=broker,controller\nnode.id=1\n"
	const mutualTLS = "listeners=SSL://:9092\nsecurity.inter.broker.protocol=SSL\nssl.client.auth=required\nconsole.listener=http://:8080\n"
	for _, c := range []struct {
		file string
		code int
		want []string
	}{
		{roles + "listeners=PLAINTEXT://localhost:9092\n", 0,
			[]string{"anyone on this host", "All clients that can connect have full access", "No unprotected endpoints"}},
		{roles + "listeners=PLAINTEXT://:9092\n", 1, []string{"OPEN     PLAINTEXT: no authentication is required"}},
		{roles + "listeners=PLAINTEXT://localhost:9092,OUT://:9093\nlistener.security.protocol.map=PLAINTEXT:PLAINTEXT,OUT:SASL_PLAINTEXT\n" +
			"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\nsuper.users=User:a;User:b\n", 1,
			[]string{"OPEN     OUT: records and credentials are sent unencrypted",
				"User:a, User:b have full access; the authorizer grants others what ACLs allow them"}},
		{roles + "listeners=PLAINTEXT://localhost:9092\nschema.registry.listener=http://0.0.0.0:8081\n", 1,
			[]string{"OPEN     schemaregistry: anyone who can connect can change schemas"}},
		{roles + "listeners=PLAINTEXT://localhost:9092\nconsole.listener=http://0.0.0.0:8080\n", 1,
			[]string{"OPEN     console: anyone who can connect can view and change the cluster"}},
		{roles + "listeners=SASL_PLAINTEXT://localhost:9092\nsecurity.inter.broker.protocol=SASL_PLAINTEXT\n" +
			"sasl.enabled.mechanisms=PLAIN\nsasl.mechanism.inter.broker.protocol=PLAIN\nconsole.listener=http://0.0.0.0:8080\n", 1,
			[]string{"cluster users with a password", "OPEN     console: passwords are sent unencrypted"}},
		{roles + "listeners=SSL://:9092\nsecurity.inter.broker.protocol=SSL\nssl.client.auth=required\nssl.keystore.location=/none\n", 0,
			[]string{"clients with a certificate", "WARNING  SSL: the certificate is unusable"}},
		{roles + "listeners=PLAINTEXT://localhost:9092\nmetrics.listener=http://:9404\n", 1, []string{"OPEN     metrics:"}},
		{roles + "listeners=PLAINTEXT://localhost:9092\nmetrics.listener=HTTPS://:9404\nlistener.name.metrics.ssl.client.auth=required\n", 0,
			[]string{"clients with a certificate"}},
		{roles + "listeners=PLAINTEXT://localhost:9092\nmetrics.listener=SSL://localhost:9404\n", 1, []string{"invalid value for metrics"}},
		{roles + "listeners=SASL_PLAINTEXT://localhost:9092\nsecurity.inter.broker.protocol=SASL_PLAINTEXT\n" +
			"sasl.enabled.mechanisms=OAUTHBEARER\nsasl.mechanism.inter.broker.protocol=OAUTHBEARER\nschema.registry.listener=http://:8081\n", 1,
			[]string{"users with a token or", "OPEN     schemaregistry:"}},
		{roles + mutualTLS, 0, []string{"no one (locked"}},
		{roles + mutualTLS + "console.allow.anonymous=true\n", 1, []string{"OPEN     console:"}},
		{"process.roles=broker\nnode.id=1\ncontroller.listener.names=C\nlistener.security.protocol.map=C:PLAINTEXT,SSL:SSL\n" +
			"controller.quorum.bootstrap.servers=zoo1:2181\n" + mutualTLS, 1, []string{"OPEN     controller:", "zoo1:2181"}},
	} {
		code, out, errs := clitest.RunOwnCommand(t, runSecure, nil, "--check", clitest.WriteProperties(t, c.file))
		if code != c.code {
			t.Errorf("exit %d, want %d, of\n%s%s", code, c.code, out, errs)
		}
		for _, want := range c.want {
			if !strings.Contains(out, want) {
				t.Errorf("%q is not in\n%s", want, out)
			}
		}
		code, out, _ = clitest.RunOwnCommand(t, runSecure, nil, "--check", "--json", clitest.WriteProperties(t, c.file))
		var r accessReport
		switch err := json.Unmarshal([]byte(out), &r); {
		case err != nil:
			t.Errorf("--json: %v:\n%s", err, out)
		case code != c.code:
			t.Errorf("--json: exit code %d, want %d:\n%s", code, c.code, out)
		case r.OK != (code == 0):
			t.Errorf("--json: ok is %t although the exit code is %d:\n%s", r.OK, code, out)
		case r.OK == strings.Contains(out, `"open"`):
			t.Errorf("--json: ok is %t, want it to be true exactly if nothing is open:\n%s", r.OK, out)
		}
	}
}

func TestSecureRejectsInvalidArguments(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	for _, args := range [][]string{{"--tls"}, {"--port", "0"}, {"--host", "a b"}, {"server.properties"}, {"--override", "a=b"}} {
		if code, _, errs := clitest.RunOwnCommand(t, runSecure, nil, append([]string{"--dir", dir}, args...)...); code != 2 {
			t.Errorf("%v: exit %d, %q", args, code, errs)
		}
	}
}

func runSecure(env *process.Env, args []string) int { return native.Run(env, Command(env), args) }
