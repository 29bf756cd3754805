package security_test

import (
	"net"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/auth"
)

// TestNodesLogInWithTokens: a node logs in on a listener between nodes with a token, and knows when
// that ends. A token for somebody without the scope is refused.
func TestNodesLogInWithTokens(t *testing.T) {
	t.Parallel()
	const jaas = "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config=" + auth.OAuthModule + ` required unsecuredLoginStringClaim_sub="node"`
	for more, right := range map[string]bool{"": true, ` unsecuredValidatorRequiredScope="x"`: false} {
		n := start(t, "listeners=SASL_PLAINTEXT://127.0.0.1:0", "security.inter.broker.protocol=SASL_PLAINTEXT",
			"sasl.enabled.mechanisms=OAUTHBEARER",
			"sasl.mechanism.inter.broker.protocol=OAUTHBEARER", "connection.failed.authentication.delay.ms=20", jaas+more+";")
		nc := must(net.Dial("tcp", n.Address("SASL_PLAINTEXT")))(t)
		life, err := n.Security().LogIn("SASL_PLAINTEXT", nc)
		nc.Close()
		if (err == nil) != right || right && (life < 50*time.Minute || life > time.Hour) {
			t.Errorf("%s: %v, %v", more, life, err)
		}
	}
}
