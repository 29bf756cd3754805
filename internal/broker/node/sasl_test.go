package node

import (
	"encoding/binary"
	"io"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/oauth/oauthtest"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

// withLogins returns the settings of a node whose only listener requires SASL authentication.
func withLogins(more ...string) []string {
	const at = "listener.name.sasl_plaintext."
	return append([]string{
		"listeners=SASL_PLAINTEXT://127.0.0.1:0", "security.inter.broker.protocol=SASL_PLAINTEXT", "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256",
		"sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256", "connection.failed.authentication.delay.ms=20",
		at + "plain.sasl.jaas.config=" + auth.PlainModule + ` required user_alice="pw" user_bob="pw";`,
		at + "scram-sha-256.sasl.jaas.config=" + auth.ScramModule + ` required username="node" password="secret";`,
	}, more...)
}

func handshake(mechanism string) *wire.SaslHandshakeRequest {
	return &wire.SaslHandshakeRequest{Mechanism: mechanism}
}

func token(text string) *wire.SaslAuthenticateRequest {
	return &wire.SaslAuthenticateRequest{AuthBytes: []byte(text)}
}

func versionsRequest() *wire.ApiVersionsRequest {
	return &wire.ApiVersionsRequest{ClientSoftwareName: "test", ClientSoftwareVersion: "1"}
}

// TestOnlySASLRequestsAreServedBeforeAuthentication verifies that an unauthenticated connection can send only the
// requests needed to authenticate.
func TestOnlySASLRequestsAreServedBeforeAuthentication(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withLogins("sasl.server.max.receive.size=1000")...)
	defer n.stop()
	topics := &wire.MetadataRequest{}
	produce := &wire.ProduceRequest{Acks: 1}
	for what, requests := range map[string][]wire.Request{
		"111 metadata":                {topics},
		"111 produce":                 {produce},
		"111 metadata after versions": {versionsRequest(), topics},
		"111 produce in a login":      {handshake("PLAIN"), produce},
		"112 versions twice":          {versionsRequest(), versionsRequest()},
		"112 versions in a login":     {handshake("PLAIN"), versionsRequest()},
		"114 a long token":            {handshake("PLAIN"), token(strings.Repeat("x", 1000))},
	} {
		c := n.raw()
		for i, req := range requests {
			switch {
			case i == len(requests)-1:
				c.send(req, map[int16]int16{0: 9, 3: 9, 18: 3, 36: 1}[req.APIKey()])
			case req.APIKey() == wire.APIKeyApiVersions:
				c.roundTrip(req, 3, &wire.ApiVersionsResponse{})
			default:
				c.roundTrip(req, 1, &wire.SaslHandshakeResponse{})
			}
		}
		c.mustBeClosed(what)
	}
	c := n.raw()
	var failed wire.SaslAuthenticateResponse
	if c.roundTrip(token("\x00alice\x00pw"), 1, &failed); failed.ErrorCode != wire.IllegalSaslState {
		t.Errorf("a token first: %+v", failed)
	}
	c.mustBeClosed("112 a token first")
	c = n.raw()
	var shaken wire.SaslHandshakeResponse
	c.roundTrip(handshake("PLAIN"), 1, &shaken)
	if c.roundTrip(handshake("PLAIN"), 1, &shaken); shaken.ErrorCode != wire.IllegalSaslState {
		t.Errorf("a second handshake: %+v", shaken)
	}
	c.mustBeClosed("112 two handshakes")
	c = n.raw()
	if c.roundTrip(handshake("GSSAPI"), 1, &shaken); shaken.ErrorCode != wire.UnsupportedSaslMechanism || len(shaken.Mechanisms) != 2 {
		t.Errorf("an unknown mechanism: %+v", shaken)
	}
	c.mustBeClosed("113 an unknown mechanism")
}

// authenticate authenticates a user with PLAIN and returns the response.
func (c *rawClient) authenticate(user, password string) wire.SaslAuthenticateResponse {
	c.t.Helper()
	var resp wire.SaslAuthenticateResponse
	c.roundTrip(handshake("PLAIN"), 1, &wire.SaslHandshakeResponse{})
	c.roundTrip(token("\x00"+user+"\x00"+password), 1, &resp)
	return resp
}

// TestFailedAuthenticationIsDelayed verifies that the response to a wrong password is delayed
// (connection.failed.authentication.delay.ms).
func TestFailedAuthenticationIsDelayed(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withLogins()...)
	defer n.stop()
	c := n.raw()
	begin := time.Now()
	if resp := c.authenticate("alice", "wrong"); resp.ErrorCode != wire.SaslAuthenticationFailed || time.Since(begin) < 20*time.Millisecond {
		t.Errorf("%+v after %v", resp, time.Since(begin))
	}
	c.mustBeClosed("a wrong password")
	if log := n.text.String(); !strings.Contains(log, "Failed authentication: Authentication failed: Invalid username or password") ||
		strings.Contains(log, "wrong") {
		t.Error(log)
	}
}

// skippingClock is a system clock that a test can advance.
type skippingClock struct {
	sched.SystemClock
	skipped atomic.Int64 // in ns
}

func (c *skippingClock) Now() time.Time { return time.Now().Add(time.Duration(c.skipped.Load())) }

// TestExpiredSessionRequiresReauthenticationAsSameUser verifies the effect of connections.max.reauth.ms.
func TestExpiredSessionRequiresReauthenticationAsSameUser(t *testing.T) {
	t.Parallel()
	dir, clock := t.TempDir(), &skippingClock{}
	logins := withLogins("listener.name.sasl_plaintext.plain.connections.max.reauth.ms=120000")
	cfg := must(config.Load(config.Standalone(), settings(dir, logins...)))(t)
	o := Options{Log: slog.New(slog.DiscardHandler), Space: diskspace.Fake, Clock: clock}
	n := newTestNode(t, must(Start(t.Context(), cfg, o))(t), dir, &logText{})
	defer n.stop()
	late := n.raw()
	if resp := late.authenticate("alice", "pw"); resp.ErrorCode != wire.None || resp.SessionLifetimeMs != 120_000 {
		t.Fatalf("%+v", resp)
	}
	late.roundTrip(&wire.MetadataRequest{}, 9, &wire.MetadataResponse{})
	same, other := n.raw(), n.raw()
	same.authenticate("alice", "pw")
	other.authenticate("alice", "pw")
	clock.skipped.Store(int64(2 * time.Minute))
	late.send(&wire.MetadataRequest{}, 9)
	late.mustBeClosed("a request after the end")
	if resp := same.authenticate("alice", "pw"); resp.ErrorCode != wire.None {
		t.Errorf("a login cannot be repeated: %+v", resp)
	}
	same.roundTrip(&wire.MetadataRequest{}, 9, &wire.MetadataResponse{})
	if resp := other.authenticate("bob", "pw"); resp.ErrorCode != wire.SaslAuthenticationFailed {
		t.Fatalf("another user takes the connection over: %+v", resp)
	}
	other.mustBeClosed("another user")
}

// TestShortFrameDuringReauthenticationClosesConnection verifies that the node survives frames without a complete request header, which
// SaslHandshake version 0 permits. Their zeros are the API key of Produce, which is parsed on a path of its own.
func TestShortFrameDuringReauthenticationClosesConnection(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withLogins("connections.max.reauth.ms=120000")...)
	defer n.stop()
	for size := range 12 {
		for _, authenticated := range []bool{false, true} {
			c := n.raw()
			if authenticated {
				mustEqual(t, c.authenticate("alice", "pw").ErrorCode, wire.None)
			}
			var shaken wire.SaslHandshakeResponse
			c.roundTrip(handshake("PLAIN"), 0, &shaken)
			mustEqual(t, shaken.ErrorCode, wire.None)

			frame := append(binary.BigEndian.AppendUint32(nil, uint32(size)), make([]byte, size)...)
			must(c.c.Write(frame))(t)
			c.mustBeClosed("a short frame")
		}
	}
}

// TestSessionEndsWithOAuthToken verifies that a connection outlives its token only if it re-authenticates with a newer one.
func TestSessionEndsWithOAuthToken(t *testing.T) {
	t.Parallel()
	dir, clock, provider := t.TempDir(), &skippingClock{}, oauthtest.Start(t, time.Hour)
	logins := withLogins("sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,OAUTHBEARER", "sasl.oauthbearer.jwks.endpoint.url="+provider.KeysURL(),
		"sasl.oauthbearer.expected.audience="+oauthtest.Audience, "sasl.oauthbearer.expected.issuer="+provider.URL,
		"connections.max.idle.ms=86400000")
	cfg := must(config.Load(config.Standalone(), settings(dir, logins...)))(t)
	o := Options{Log: slog.New(slog.DiscardHandler), Space: diskspace.Fake, Clock: clock}
	n := newTestNode(t, must(Start(t.Context(), cfg, o))(t), dir, &logText{})
	defer n.stop()
	authenticate := func(c *rawClient) {
		t.Helper()
		claims := provider.Claims("alice")
		claims["exp"] = clock.Now().Add(time.Hour).Unix()
		var resp wire.SaslAuthenticateResponse
		c.roundTrip(handshake(auth.OAuthBearer), 1, &wire.SaslHandshakeResponse{})
		c.roundTrip(token("n,,\x01auth=Bearer "+must(provider.Sign(claims))(t)+"\x01\x01"), 1, &resp)
		mustEqual(t, resp.ErrorCode, wire.None)
		lifetime := time.Duration(resp.SessionLifetimeMs) * time.Millisecond
		mustEqual(t, lifetime.Round(10*time.Minute), time.Hour)
	}
	expired, renewed := n.raw(), n.raw()
	authenticate(expired)
	authenticate(renewed)
	clock.skipped.Store(int64(50 * time.Minute))
	expired.roundTrip(&wire.MetadataRequest{}, 9, &wire.MetadataResponse{})
	authenticate(renewed)
	clock.skipped.Store(int64(61 * time.Minute))
	renewed.roundTrip(&wire.MetadataRequest{}, 9, &wire.MetadataResponse{})
	expired.send(&wire.MetadataRequest{}, 9)
	expired.mustBeClosed("a request after the token has expired")
}

// TestRawSASLTokens verifies that after SaslHandshake v0, tokens are exchanged without request headers.
func TestRawSASLTokens(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withLogins()...)
	defer n.stop()
	for password, right := range map[string]bool{"pw": true, "": false} {
		c := n.raw()
		c.roundTrip(handshake("PLAIN"), 0, &wire.SaslHandshakeResponse{})
		bare := "\x00bob\x00" + password
		if _, err := c.c.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(bare))), bare...)); err != nil {
			t.Fatal(err)
		}
		if !right {
			c.mustBeClosed("a wrong token")
			continue
		}
		if _, err := io.ReadFull(c.c, make([]byte, 4)); err != nil {
			t.Fatal(err)
		}
		c.roundTrip(&wire.MetadataRequest{}, 9, &wire.MetadataResponse{})
	}
}

// TestNodesAuthenticateWithoutMetadata verifies that nodes can authenticate before the metadata contains any users.
func TestNodesAuthenticateWithoutMetadata(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withLogins()...)
	defer n.stop()
	for password, right := range map[string]bool{"secret": true, "wrong": false} {
		_, err := peer.LogIn(n.raw().c, "", "test", &clientsecurity.Login{Mechanism: auth.ScramSHA256, User: "node", Password: password})
		if (err == nil) != right {
			t.Errorf("%s: %v", password, err)
		}
	}
}
