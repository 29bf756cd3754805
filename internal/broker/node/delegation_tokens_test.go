package node

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/model/wire"
)

const delegationSecret = "secret-of-the-tokens"

func (r *testNode) as(user string) *rawClient {
	c := r.raw()
	mustEqual(r.t, c.authenticate(user, "pw").ErrorCode, wire.None)
	return c
}

func (c *rawClient) createToken(req wire.CreateDelegationTokenRequest) *wire.CreateDelegationTokenResponse {
	resp := &wire.CreateDelegationTokenResponse{}
	c.roundTrip(&req, 3, resp)
	return resp
}

func (c *rawClient) expireToken(t *wire.CreateDelegationTokenResponse, periodMs int64) {
	var resp wire.ExpireDelegationTokenResponse
	c.roundTrip(&wire.ExpireDelegationTokenRequest{Hmac: t.Hmac, ExpiryTimePeriodMs: periodMs}, 2, &resp)
	mustEqual(c.t, resp.ErrorCode, wire.None)
}

func (c *rawClient) authenticateWithToken(t *wire.CreateDelegationTokenResponse, between func()) wire.SaslAuthenticateResponse {
	return c.authenticateWithScram(scram.Auth{User: t.TokenId, Pass: base64.StdEncoding.EncodeToString(t.Hmac), IsToken: true}, between)
}

// authenticateWithScram runs a SCRAM exchange, and calls between before its last step.
func (c *rawClient) authenticateWithScram(login scram.Auth, between func()) (resp wire.SaslAuthenticateResponse) {
	m := login.AsSha256Mechanism()
	c.roundTrip(handshake(m.Name()), 1, &wire.SaslHandshakeResponse{})
	session, message, err := m.Authenticate(c.t.Context(), "")
	if err != nil {
		c.t.Fatal(err)
	}
	c.roundTrip(token(string(message)), 1, &resp)
	if _, message, err = session.Challenge(resp.AuthBytes); err != nil {
		c.t.Fatal(err)
	}
	between()
	c.roundTrip(token(string(message)), 1, &resp)
	return resp
}

func TestDelegationTokenAuthentication(t *testing.T) {
	t.Parallel()
	dir, settings := t.TempDir(), withLogins("delegation.token.secret.key="+delegationSecret, "connections.max.reauth.ms=3600000")
	n := start(t, dir, settings...)
	alice := n.as("alice")
	create := func(lifetimeMs int64) *wire.CreateDelegationTokenResponse {
		return alice.createToken(wire.CreateDelegationTokenRequest{MaxLifetimeMs: lifetimeMs})
	}
	login := func(t *wire.CreateDelegationTokenResponse) wire.SaslAuthenticateResponse {
		return n.raw().authenticateWithToken(t, func() {})
	}
	long, short, revoked, expired := create(-1), create(600_000), create(-1), create(1)

	c := n.raw()
	mustEqual(t, c.authenticateWithToken(long, func() {}).SessionLifetimeMs, 3_600_000)
	mustEqual(t, c.createToken(wire.CreateDelegationTokenRequest{}).ErrorCode, wire.DelegationTokenRequestNotAllowed)
	if resp := login(short); resp.ErrorCode != wire.None {
		t.Errorf("logging in with the short token: got %s, want NONE", resp.ErrorCode.Name())
	} else if resp.SessionLifetimeMs <= 0 || resp.SessionLifetimeMs > 601_000 {
		t.Errorf("the session lasts %d ms, want it to end with the token, within 601000 ms", resp.SessionLifetimeMs)
	}
	mustEqual(t, n.raw().authenticateWithToken(revoked, func() { alice.expireToken(revoked, -1) }).ErrorCode, wire.SaslAuthenticationFailed)
	mustEqual(t, login(expired).ErrorCode, wire.SaslAuthenticationFailed) // the failure above was delayed for longer than its lifetime
	mustEqual(t, login(&wire.CreateDelegationTokenResponse{TokenId: long.TokenId, Hmac: short.Hmac}).ErrorCode, wire.SaslAuthenticationFailed)
	n.stop()
	for _, secret := range []string{delegationSecret, base64.StdEncoding.EncodeToString(long.Hmac)} {
		if strings.Contains(n.text.String(), secret) {
			t.Errorf("the log contains %q", secret)
		}
	}

	// Tokens survive a restart, but not a change of the secret.
	for secret, want := range map[string]wire.ErrorCode{delegationSecret: wire.None, "other": wire.SaslAuthenticationFailed} {
		n = start(t, dir, append(settings, "delegation.token.secret.key="+secret)...)
		mustEqual(t, login(long).ErrorCode, want)
		n.stop()
	}
}

func TestDelegationTokenAuthorization(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withLogins("delegation.token.secret.key="+delegationSecret, "super.users=User:alice;User:node",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")...)
	defer n.stop()
	alice, bob := n.as("alice"), n.as("bob")
	owned := func(kind, name string) wire.CreateDelegationTokenRequest {
		return wire.CreateDelegationTokenRequest{OwnerPrincipalType: &kind, OwnerPrincipalName: &name}
	}
	mustEqual(t, bob.createToken(owned("User", "alice")).ErrorCode, wire.DelegationTokenAuthorizationFailed)
	mustEqual(t, alice.createToken(owned("", "bob")).ErrorCode, wire.InvalidPrincipalType)
	for owner, want := range map[[2]string]wire.ErrorCode{
		{"User", "alice"}: wire.None, {"User", "bob"}: wire.ClusterAuthorizationFailed, {"Service", "alice"}: wire.ClusterAuthorizationFailed,
	} {
		c := n.raw()
		mustEqual(t, c.authenticateWithToken(alice.createToken(owned(owner[0], owner[1])), func() {}).ErrorCode, wire.None)
		var resp wire.ListPartitionReassignmentsResponse
		c.roundTrip(&wire.ListPartitionReassignmentsRequest{}, 0, &resp)
		mustEqual(t, resp.ErrorCode, want)
	}
	var listed wire.DescribeDelegationTokenResponse
	if bob.roundTrip(&wire.DescribeDelegationTokenRequest{}, 3, &listed); len(listed.Tokens) != 1 || listed.Tokens[0].PrincipalName != "bob" {
		t.Errorf("bob sees %+v, want only his own token", listed.Tokens)
	}
	var unregistered wire.UnregisterControllerResponse
	bob.roundTrip(&wire.UnregisterControllerRequest{ControllerId: 2}, 0, &unregistered)
	mustEqual(t, unregistered.ErrorCode, wire.ClusterAuthorizationFailed)
}

func TestPlaceholderIsNotUsedAsTokenSecret(t *testing.T) {
	t.Parallel()
	if _, err := tryStart(t, t.TempDir(), "delegation.token.secret.key=${env:SECRET}"); err == nil ||
		!strings.Contains(err.Error(), "unresolved placeholder") {
		t.Errorf("got %v, want an error about the placeholder", err)
	}
}
