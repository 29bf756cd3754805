package messages

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// TestConsumersExitOnWrongPassword verifies that a consumer with a wrong password reports the error and exits instead
// of retrying indefinitely.
func TestConsumersExitOnWrongPassword(t *testing.T) {
	t.Parallel()
	c, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "t"), kfake.EnableSASL(), kfake.Superuser("PLAIN", "alice", "right"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	c.ControlKey(kmsg.SASLAuthenticate.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		resp, message := req.ResponseKind().(*kmsg.SASLAuthenticateResponse), "Authentication failed: no"
		resp.ErrorCode, resp.ErrorMessage = kerr.SaslAuthenticationFailed.Code, &message
		return resp, nil, true
	})
	conf := filepath.Join(t.TempDir(), "client.properties")
	text := "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n" +
		"sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=\"alice\" password=\"wrong\";\n"
	if err := os.WriteFile(conf, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, run := range map[string]func(*process.Env, []string) int{
		"console consumer": RunConsoleConsumer, "console share consumer": RunConsoleShareConsumer,
	} {
		env, _, _ := clitest.Env("")
		output := &clitest.Buffer{}
		env.Stdout, env.Stderr = output, output
		run(env, []string{"--topic", "t", "--group", "g", "--bootstrap-server", c.ListenAddrs()[0], "--command-config", conf})
		if text := output.String(); !strings.Contains(text, "failed authentication due to: ") ||
			!strings.Contains(text, "errors.SaslAuthenticationException") {
			t.Errorf("%s: %s", name, text)
		}
	}
}
