package node

import (
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/oauth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// withGroups returns a connection of alice, whose token has the given groups.
func (r *testNode) withGroups(groups string) *rawClient {
	c := r.raw()
	claims := map[string]string{"unsecuredLoginStringClaim_sub": "alice", "unsecuredLoginListClaim_teams": "," + groups}
	bearer, err := oauth.UnsecuredToken(claims, time.Now())
	mustEqual(c.t, err, nil)
	c.roundTrip(handshake(auth.OAuthBearer), 1, &wire.SaslHandshakeResponse{})
	c.roundTrip(token("n,,\x01auth=Bearer "+bearer+"\x01\x01"), 1, &wire.SaslAuthenticateResponse{})
	return c
}

func TestGroupsAndRoles(t *testing.T) {
	t.Parallel()
	dir, settings := t.TempDir(), withLogins(standardAuthorizer, "super.users=User:bob", "delegation.token.secret.key=k",
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,OAUTHBEARER", "sasl.oauthbearer.groups.claim.name=teams",
		"listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config="+auth.OAuthModule+` required unsecuredLoginStringClaim_sub="x";`)
	n := start(t, dir, settings...)
	asAdmin := func(req wire.Request, version int16, resp wire.Message) {
		c := n.raw()
		c.authenticate("bob", "pw")
		c.roundTrip(req, version, resp)
	}
	change := func(arguments string, want wire.ErrorCode) {
		t.Helper()
		var resp wire.DocumentResponse
		asAdmin(&wire.AdminRequest{Operation: adminapi.RoleChangeOperation, Arguments: []byte(arguments)}, 0, &resp)
		mustEqual(t, resp.ErrorCode, want)
	}
	addACL := func(principal string, permission auth.Permission, want wire.ErrorCode) {
		t.Helper()
		var resp wire.CreateAclsResponse
		asAdmin(&wire.CreateAclsRequest{Creations: []wire.CreateAclsRequestAclCreation{{
			ResourceType: int8(auth.Topic), ResourceName: "t", ResourcePatternType: int8(auth.Prefixed), Principal: principal, Host: "*",
			Operation: int8(auth.Create), PermissionType: int8(permission),
		}}}, 3, &resp)
		mustEqual(t, resp.Results[0].ErrorCode, want)
	}
	create := func(c *rawClient, want wire.ErrorCode) {
		t.Helper()
		var resp wire.CreateTopicsResponse
		c.roundTrip(createRequest(small("t")), 7, &resp)
		mustEqual(t, resp.Topics[0].ErrorCode, want)
	}
	addACL("Role:r", auth.Allow, wire.None)
	var early wire.CreateDelegationTokenResponse
	asAdmin(&wire.CreateDelegationTokenRequest{OwnerPrincipalType: new("User"), OwnerPrincipalName: new("alice")}, 3, &early)
	useToken := func() wire.ErrorCode { return n.raw().authenticateWithToken(&early, func() {}).ErrorCode }
	mustEqual(t, useToken(), wire.None)
	addACL("Group:interns", auth.Deny, wire.None)
	mustEqual(t, useToken(), wire.SaslAuthenticationFailed)
	addACL("Group:*", auth.Deny, wire.InvalidRequest)
	change(`{"role":"r","add":["Group:sales"]}`, wire.None)
	change(`{"role":"r","add":["Role:other"]}`, wire.InvalidRequest)
	change(`{"role":"r","remove":["Group:sales","User:typo"]}`, wire.ResourceNotFound)
	n.stop()
	n = start(t, dir, append(settings, "sasl.oauthbearer.groups.claim.name=")...)
	create(n.withGroups("sales"), wire.TopicAuthorizationFailed)
	mustEqual(t, strings.Count(n.text.String(), "ACLs or roles name groups"), 1)
	n.stop()
	n = start(t, dir, settings...)
	defer n.stop()

	sales, intern := n.withGroups("sales"), n.withGroups("sales,interns")
	create(intern, wire.TopicAuthorizationFailed)
	create(sales, wire.None)
	change(`{"role":"r","delete":true}`, wire.None)
	create(sales, wire.TopicAuthorizationFailed)

	// A delegation token has no groups, so it would escape their DENY.
	var created wire.CreateDelegationTokenResponse
	intern.roundTrip(&wire.CreateDelegationTokenRequest{}, 3, &created)
	mustEqual(t, created.ErrorCode, wire.DelegationTokenRequestNotAllowed)
	for kind, want := range map[string]wire.ErrorCode{"Role": wire.InvalidPrincipalType, "User": wire.DelegationTokenRequestNotAllowed} {
		asAdmin(&wire.CreateDelegationTokenRequest{OwnerPrincipalType: &kind, OwnerPrincipalName: new("alice")}, 3, &created)
		mustEqual(t, created.ErrorCode, want)
	}
	var visible wire.DescribeDelegationTokenResponse
	intern.roundTrip(&wire.DescribeDelegationTokenRequest{}, 3, &visible)
	mustEqual(t, len(visible.Tokens), 0)
}
