package api

import (
	"testing"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestTokenRequestsAreCheckedBeforeForwarding verifies that a broker rejects the token requests of a plaintext connection,
// because the controller cannot tell how a client has connected.
func TestTokenRequestsAreCheckedBeforeForwarding(t *testing.T) {
	_, b := newForwardingPair(t)
	for _, want := range []wire.ErrorCode{wire.DelegationTokenRequestNotAllowed, wire.DelegationTokenAuthDisabled} {
		c := b.client()
		var created wire.CreateDelegationTokenResponse
		var renewed wire.RenewDelegationTokenResponse
		var expired wire.ExpireDelegationTokenResponse
		c.roundTrip(&wire.CreateDelegationTokenRequest{}, 3, &created)
		c.roundTrip(&wire.RenewDelegationTokenRequest{}, 2, &renewed)
		c.roundTrip(&wire.ExpireDelegationTokenRequest{}, 2, &expired)
		expectEqual(t, created.ErrorCode, want, "CreateDelegationToken")
		expectEqual(t, renewed.ErrorCode, want, "RenewDelegationToken")
		expectEqual(t, expired.ErrorCode, want, "ExpireDelegationToken")
		b.api.Logins.Of = func(string) *auth.Logins { return &auth.Logins{} } // from now on, the controller responds
	}
}

func TestControllerChecksForwardedTokenRequests(t *testing.T) {
	n := newControllerNode(t)
	n.api.Authorizer = &auth.Authorizer{Super: []auth.Principal{auth.Anonymous}}
	n.lead()
	h := wire.RequestHeader{APIKey: wire.APIKeyCreateDelegationToken, APIVersion: 3}
	req := &wire.CreateDelegationTokenRequest{OwnerPrincipalType: new("User"), OwnerPrincipalName: new("alice")}
	for principal, want := range map[auth.Principal]wire.ErrorCode{
		auth.User("alice"):                         wire.DelegationTokenAuthDisabled,
		auth.User("bob"):                           wire.DelegationTokenAuthorizationFailed,
		{Type: "User", Name: "alice", Token: true}: wire.DelegationTokenRequestNotAllowed,
	} {
		var resp wire.EnvelopeResponse
		n.client().roundTrip(&wire.EnvelopeRequest{
			RequestData: req.Append(h.Append(nil), 3), RequestPrincipal: (&forwarded{principal: principal, broker: 1}).append(nil),
		}, 0, &resp)
		r := wire.NewReader(resp.ResponseData)
		if _, err := wire.DecodeResponseHeader(r, h.APIKey, 3); err != nil {
			t.Fatal(err)
		}
		var created wire.CreateDelegationTokenResponse
		if created.Decode(r, 3); created.ErrorCode != want {
			t.Errorf("%+v: got %s, want %s", principal, created.ErrorCode.Name(), want.Name())
		}
	}
}

func TestTokenSharesTheMemoryBudgetOfItsOwner(t *testing.T) {
	ownerOf := func(p auth.Principal) memory.Owner { return (&Call{forwarded: &forwarded{principal: p}}).memoryOwner() }
	if ownerOf(auth.User("alice")) != ownerOf(auth.Principal{Type: "User", Name: "alice", Token: true}) {
		t.Error("a client with a delegation token has a share of its own")
	}
}
