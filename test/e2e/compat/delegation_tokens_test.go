//go:build integration

package compat

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha512"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const (
	delegationSecret = "the-secret-of-the-tokens"
	dayMs            = 24 * 60 * 60 * 1000
)

// delegationBroker has a plaintext listener for super users, a SASL listener, and a TLS listener that requests a certificate.
type delegationBroker struct {
	*harness.Broker
	t         *testing.T
	sasl, ssl string
	tls       *tls.Config // with the certificate of CN=client
}

func startDelegation(t *testing.T, more ...string) *delegationBroker {
	address := func() string { return fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t)) }
	b := &delegationBroker{t: t, sasl: address(), ssl: address()}
	dir, ca := t.TempDir(), authtest.NewAuthority(t)
	ca.Store(filepath.Join(dir, "node.pem"), "node", "127.0.0.1")
	b.tls = &tls.Config{RootCAs: ca.Trust(filepath.Join(dir, "ca.pem")), ServerName: "127.0.0.1",
		Certificates: []tls.Certificate{ca.Store(filepath.Join(dir, "client.pem"), "client")}}
	const at = "listener.name.sasl_plaintext."
	b.Broker = harness.Start(t, append([]string{
		"listeners=PLAINTEXT://" + address() + ",SASL_PLAINTEXT://" + b.sasl + ",SSL://" + b.ssl,
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,SSL:SSL",
		"ssl.keystore.type=PEM", "ssl.keystore.location=" + filepath.Join(dir, "node.pem"), "ssl.client.auth=requested",
		"ssl.truststore.type=PEM", "ssl.truststore.location=" + filepath.Join(dir, "ca.pem"),
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
		at + "plain.sasl.jaas.config=" + auth.PlainModule + ` required user_alice="p" user_bob="p" user_carol="p";`,
		at + "scram-sha-256.sasl.jaas.config=" + auth.ScramModule + " required;",
		at + "scram-sha-512.sasl.jaas.config=" + auth.ScramModule + " required;",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
	}, more...)...)
	return b
}

func (b *delegationBroker) as(user string) *rawConn {
	b.t.Helper()
	c := dialRaw(b.t, b.sasl)
	expectCode(b.t, "authentication of "+user, c.authenticate(plain.Auth{User: user, Pass: "p"}.AsMechanism()).ErrorCode, wire.None)
	return c
}

func (b *delegationBroker) allow(user string, kind auth.ResourceType, name string, op auth.Operation) {
	b.t.Helper()
	resp := callRaw[wire.CreateAclsResponse](dialRaw(b.t, b.Address), &wire.CreateAclsRequest{Creations: []wire.CreateAclsRequestAclCreation{{
		ResourceType: int8(kind), ResourceName: name, ResourcePatternType: int8(auth.Literal), Principal: "User:" + user, Host: "*",
		Operation: int8(op), PermissionType: int8(auth.Allow),
	}}}, 3)
	expectCode(b.t, "CreateAcls", resp.Results[0].ErrorCode, wire.None)
}

// createToken requests a token. Principals have the form User:alice, and owner may be empty.
func createToken(c *rawConn, owner string, lifetimeMs int64, renewers ...string) *wire.CreateDelegationTokenResponse {
	c.t.Helper()
	req := &wire.CreateDelegationTokenRequest{MaxLifetimeMs: lifetimeMs}
	if kind, name, ok := strings.Cut(owner, ":"); ok {
		req.OwnerPrincipalType, req.OwnerPrincipalName = &kind, &name
	}
	for _, r := range renewers {
		kind, name, _ := strings.Cut(r, ":")
		req.Renewers = append(req.Renewers, wire.CreateDelegationTokenRequestCreatableRenewers{PrincipalType: kind, PrincipalName: name})
	}
	return callRaw[wire.CreateDelegationTokenResponse](c, req, 3)
}

func renewToken(c *rawConn, mac []byte, periodMs int64) *wire.RenewDelegationTokenResponse {
	c.t.Helper()
	return callRaw[wire.RenewDelegationTokenResponse](c, &wire.RenewDelegationTokenRequest{Hmac: mac, RenewPeriodMs: periodMs}, 2)
}

func expireToken(c *rawConn, mac []byte, periodMs int64) *wire.ExpireDelegationTokenResponse {
	c.t.Helper()
	return callRaw[wire.ExpireDelegationTokenResponse](c, &wire.ExpireDelegationTokenRequest{Hmac: mac, ExpiryTimePeriodMs: periodMs}, 2)
}

// awaitTokens waits until the client sees exactly the given tokens. owners is the filter of the request.
func awaitTokens(c *rawConn, owners []string, want ...*wire.CreateDelegationTokenResponse) {
	c.t.Helper()
	req := &wire.DescribeDelegationTokenRequest{}
	if owners != nil {
		req.Owners = make([]wire.DescribeDelegationTokenRequestDescribeDelegationTokenOwner, len(owners))
	}
	for i, name := range owners {
		req.Owners[i].PrincipalType, req.Owners[i].PrincipalName = "User", name
	}
	waittest.Eventually(c.t, func() error {
		resp := callRaw[wire.DescribeDelegationTokenResponse](c, req, 3)
		missing := slices.ContainsFunc(want, func(w *wire.CreateDelegationTokenResponse) bool {
			return !slices.ContainsFunc(resp.Tokens, func(d wire.DescribeDelegationTokenResponseDescribedDelegationToken) bool {
				return d.TokenId == w.TokenId && bytes.Equal(d.Hmac, w.Hmac) && d.PrincipalName == w.PrincipalName &&
					d.TokenRequesterPrincipalName == w.TokenRequesterPrincipalName && d.MaxTimestamp == w.MaxTimestampMs
			})
		})
		if resp.ErrorCode != wire.None || missing || len(resp.Tokens) != len(want) {
			return fmt.Errorf("owners %q: got %+v, want %d tokens", owners, resp, len(want))
		}
		return nil
	})
}

func expectAllTokenRequests(c *rawConn, what string, want wire.ErrorCode) {
	c.t.Helper()
	expectCode(c.t, what+": create", createToken(c, "", -1).ErrorCode, want)
	expectCode(c.t, what+": renew", renewToken(c, []byte{1}, -1).ErrorCode, want)
	expectCode(c.t, what+": expire", expireToken(c, []byte{1}, -1).ErrorCode, want)
	described := callRaw[wire.DescribeDelegationTokenResponse](c, &wire.DescribeDelegationTokenRequest{}, 3)
	expectCode(c.t, what+": describe", described.ErrorCode, want)
}

func tokenAuth(token *wire.CreateDelegationTokenResponse) scram.Auth {
	return scram.Auth{User: token.TokenId, Pass: base64.StdEncoding.EncodeToString(token.Hmac), IsToken: true}
}

func awaitErrorCode(t *testing.T, want wire.ErrorCode, send func() wire.ErrorCode) {
	t.Helper()
	waittest.Eventually(t, func() error {
		if got := send(); got != want {
			return fmt.Errorf("got %s, want %s", got.Name(), want.Name())
		}
		return nil
	})
}

func TestDelegationTokensDisabled(t *testing.T) {
	t.Parallel()
	b := startDelegation(t)
	expectAllTokenRequests(b.as("alice"), "SASL", wire.DelegationTokenAuthDisabled)
	expectAllTokenRequests(dialRaw(t, b.Address), "plaintext", wire.DelegationTokenRequestNotAllowed)
}

func TestDelegationTokens(t *testing.T) {
	t.Parallel()
	b := startDelegation(t, "delegation.token.secret.key="+delegationSecret, "delegation.token.expiry.check.interval.ms=500")
	for _, step := range []func(){b.checkPermissions, b.checkConnections, b.checkAuthentication, b.checkExpiry, b.checkJavaClient} {
		step()
	}
	configs, err := harness.Admin(t, b.Address).DescribeBrokerConfigs(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	shown := slices.ContainsFunc(configs[0].Configs, func(c kadm.Config) bool { return strings.Contains(c.MaybeValue(), delegationSecret) })
	if shown || strings.Contains(b.Log(), delegationSecret) {
		t.Error("the secret key is described or logged")
	}
}

func (b *delegationBroker) checkPermissions() {
	t, alice, bob, carol := b.t, b.as("alice"), b.as("bob"), b.as("carol")
	own := createToken(alice, "", -1, "User:bob")
	mac := hmac.New(sha512.New, []byte(delegationSecret))
	mac.Write([]byte(own.TokenId))
	switch {
	case own.ErrorCode != wire.None:
		t.Fatalf("creating a token: %s", own.ErrorCode.Name())
	case own.PrincipalName != "alice":
		t.Fatalf("the owner is %q, want alice", own.PrincipalName)
	case own.TokenRequesterPrincipalName != "alice":
		t.Fatalf("the requester is %q, want alice", own.TokenRequesterPrincipalName)
	case !bytes.Equal(own.Hmac, mac.Sum(nil)):
		t.Fatalf("the HMAC is %x, want %x", own.Hmac, mac.Sum(nil))
	case own.ExpiryTimestampMs-own.IssueTimestampMs != dayMs:
		t.Fatalf("the token expires after %d ms, want a day", own.ExpiryTimestampMs-own.IssueTimestampMs)
	case own.MaxTimestampMs-own.IssueTimestampMs != 7*dayMs:
		t.Fatalf("the maximum lifetime is %d ms, want 7 days", own.MaxTimestampMs-own.IssueTimestampMs)
	}
	expectCode(t, "a group as renewer", createToken(alice, "", -1, "Group:ops").ErrorCode, wire.InvalidPrincipalType)
	denied := createToken(carol, "User:dave", -1)
	expectCode(t, "a token for another owner without an ACL", denied.ErrorCode, wire.DelegationTokenAuthorizationFailed)
	if denied.PrincipalName != "dave" {
		t.Errorf("the owner of the denied token is %q, want dave", denied.PrincipalName)
	}
	if denied.ExpiryTimestampMs != -1 {
		t.Errorf("the denied token expires at %d, want -1", denied.ExpiryTimestampMs)
	}
	b.allow("carol", auth.UserResource, "User:dave", auth.CreateTokens)
	var forDave *wire.CreateDelegationTokenResponse
	awaitErrorCode(t, wire.None, func() wire.ErrorCode { forDave = createToken(carol, "User:dave", 60_000); return forDave.ErrorCode })
	if forDave.PrincipalName != "dave" {
		t.Errorf("the owner is %q, want dave", forDave.PrincipalName)
	}
	if forDave.TokenRequesterPrincipalName != "carol" {
		t.Errorf("the requester is %q, want carol", forDave.TokenRequesterPrincipalName)
	}
	if forDave.ExpiryTimestampMs != forDave.MaxTimestampMs {
		t.Errorf("the token expires at %d, want its maximum of %d", forDave.ExpiryTimestampMs, forDave.MaxTimestampMs)
	}
	if lifetime := forDave.MaxTimestampMs - forDave.IssueTimestampMs; lifetime != 60_000 {
		t.Errorf("the maximum lifetime is %d ms, want 60000", lifetime)
	}

	awaitTokens(carol, nil, forDave)
	awaitTokens(alice, nil, own)
	awaitTokens(bob, nil, own)
	awaitTokens(alice, []string{"bob"}, own)
	awaitTokens(alice, []string{"dave"})
	awaitTokens(alice, []string{})
	b.allow("alice", auth.UserResource, "User:dave", auth.DescribeTokens)
	awaitTokens(alice, nil, own, forDave)
	awaitTokens(alice, []string{"carol"}, forDave)
	b.allow("carol", auth.DelegationToken, own.TokenId, auth.Describe)
	awaitTokens(carol, nil, own, forDave)

	expectCode(t, "renewal by a stranger", renewToken(carol, own.Hmac, -1).ErrorCode, wire.DelegationTokenOwnerMismatch)
	expectCode(t, "expiry by a stranger", expireToken(carol, own.Hmac, -1).ErrorCode, wire.DelegationTokenOwnerMismatch)
	expectCode(t, "renewal by the requester", renewToken(carol, forDave.Hmac, -1).ErrorCode, wire.DelegationTokenOwnerMismatch)
	if r := renewToken(bob, []byte{1}, -1); r.ErrorCode != wire.DelegationTokenNotFound || r.ExpiryTimestampMs != 0 {
		t.Errorf("renewal of an unknown token: %+v", r)
	}
	if r := renewToken(bob, own.Hmac, 3*dayMs); r.ErrorCode != wire.None || r.ExpiryTimestampMs > own.ExpiryTimestampMs+dayMs {
		t.Errorf("renewal for longer than delegation.token.expiry.time.ms: %+v", r)
	}
	if r := expireToken(alice, own.Hmac, 30*dayMs); r.ErrorCode != wire.None || r.ExpiryTimestampMs != own.MaxTimestampMs {
		t.Errorf("expiry after the maximum lifetime: %+v", r)
	}
	expectCode(t, "expiry by a renewer", expireToken(bob, own.Hmac, -1).ErrorCode, wire.None)
	awaitTokens(bob, nil)
}

func (b *delegationBroker) checkConnections() {
	expectAllTokenRequests(dialRaw(b.t, b.Address), "plaintext", wire.DelegationTokenRequestNotAllowed)
	oneWay := b.tls.Clone()
	oneWay.Certificates = nil
	expectAllTokenRequests(&rawConn{tls.Client(dialRaw(b.t, b.ssl), oneWay), b.t}, "one-way TLS", wire.DelegationTokenRequestNotAllowed)
	if token := createToken(&rawConn{tls.Client(dialRaw(b.t, b.ssl), b.tls), b.t}, "", -1); token.ErrorCode != wire.None ||
		!strings.Contains(token.PrincipalName, "CN=client") {
		b.t.Errorf("with a client certificate: %+v", token)
	}
}

func (b *delegationBroker) checkAuthentication() {
	t, bob := b.t, b.as("bob")
	token := createToken(bob, "", -1)
	awaitTokens(bob, nil, token)
	good := tokenAuth(token)
	wrongPassword, notMarked, user := good, good, scram.Auth{User: "bob", Pass: good.Pass, IsToken: true}
	wrongPassword.Pass, notMarked.IsToken = "wrong", false
	for what, a := range map[string]scram.Auth{"wrong password": wrongPassword, "without tokenauth": notMarked, "the owner's name": user} {
		expectCode(t, what, dialRaw(t, b.sasl).authenticate(a.AsSha256Mechanism()).ErrorCode, wire.SaslAuthenticationFailed)
	}
	awaitErrorCode(t, wire.None, func() wire.ErrorCode { return dialRaw(t, b.sasl).authenticate(good.AsSha512Mechanism()).ErrorCode })
	c := dialRaw(t, b.sasl)
	r := c.authenticate(good.AsSha256Mechanism())
	if r.ErrorCode != wire.None {
		t.Fatalf("authenticating with the token: %s", r.ErrorCode.Name())
	}
	if r.SessionLifetimeMs > dayMs || r.SessionLifetimeMs < dayMs/2 {
		t.Fatalf("the session lasts %d ms, want it to end when the token expires, in about a day", r.SessionLifetimeMs)
	}
	expectAllTokenRequests(c, "authenticated with a token", wire.DelegationTokenRequestNotAllowed)

	// The connection has the permissions of the token's owner.
	describeCluster := func() wire.ErrorCode {
		return callRaw[wire.ListPartitionReassignmentsResponse](c, &wire.ListPartitionReassignmentsRequest{TimeoutMs: 10_000}, 0).ErrorCode
	}
	expectCode(t, "without an ACL", describeCluster(), wire.ClusterAuthorizationFailed)
	b.allow("bob", auth.Cluster, auth.ClusterName, auth.Describe)
	awaitErrorCode(t, wire.None, describeCluster)

	expectCode(t, "revocation", expireToken(bob, token.Hmac, -1).ErrorCode, wire.None)
	awaitErrorCode(t, wire.SaslAuthenticationFailed, func() wire.ErrorCode {
		return dialRaw(t, b.sasl).authenticate(good.AsSha256Mechanism()).ErrorCode
	})
	expectCode(t, "an open session after the revocation", describeCluster(), wire.None)
}

func (b *delegationBroker) checkExpiry() {
	t, bob := b.t, b.as("bob")
	token := createToken(bob, "", -1)
	awaitTokens(bob, nil, token)
	expiring, renewed := dialRaw(t, b.sasl), dialRaw(t, b.sasl)
	expectCode(t, "authentication", renewed.authenticate(tokenAuth(token).AsSha256Mechanism()).ErrorCode, wire.None)

	short := createToken(bob, "", 10_000)
	awaitTokens(bob, nil, token, short)
	expectCode(t, "authentication", expiring.authenticate(tokenAuth(short).AsSha256Mechanism()).ErrorCode, wire.None)
	awaitTokens(bob, nil, token) // the controller removes the expired token
	// The session must end promptly, because its token has expired.
	waittest.Within(t, 30*time.Second, func() error {
		if expiring.try(&wire.MetadataRequest{}, 1, &wire.MetadataResponse{}) == nil {
			return fmt.Errorf("the session outlives token %s", short.TokenId)
		}
		return nil
	})
	expectCode(t, "re-authentication", renewed.authenticate(tokenAuth(token).AsSha256Mechanism()).ErrorCode, wire.None)
	expectAllTokenRequests(renewed, "after re-authentication", wire.DelegationTokenRequestNotAllowed)
}

// checkJavaClient creates a token with Kafka's own tool, and produces with it.
func (b *delegationBroker) checkJavaClient() {
	t := b.t
	file := filepath.Join(t.TempDir(), "alice.properties")
	if err := os.WriteFile(file, []byte("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config="+
		auth.PlainModule+` required username="alice" password="p";`), 0o600); err != nil {
		t.Fatal(err)
	}
	harness.CreateTopic(t, b.Address, "t", 1)
	b.allow("alice", auth.Topic, "t", auth.Write)
	out := harness.JavaTools().Run(t, "", "kafka-delegation-tokens", "--bootstrap-server", b.sasl, "--command-config", file,
		"--create", "--max-life-time-period", "-1")
	token := regexp.MustCompile(`(?m)^(\S{22}) (\S{88}) User:alice`).FindStringSubmatch(out.Stdout)
	if token == nil {
		t.Fatalf("no token was created: %+v", out)
	}
	harness.Send(t, harness.Java(), b.sasl, harness.To("t"), harness.Lines("with a token"),
		"security.protocol=SASL_PLAINTEXT", "sasl.mechanism=SCRAM-SHA-512",
		fmt.Sprintf(`sasl.jaas.config=%s required username="%s" password="%s" tokenauth="true";`, auth.ScramModule, token[1], token[2]))
}
