package api

// CreateDelegationToken (key 38), RenewDelegationToken (39), ExpireDelegationToken (40) and DescribeDelegationToken (41)
// (KIP-48). Version 3 of the first and the last adds tokens that a requester creates for another owner (KIP-373).
//
// Only the node that the client is connected to knows how it authenticated, so that node checks each request before it passes
// it to the controller. The controller repeats the checks that depend on the principal.

import (
	"errors"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// noTimestamp replaces the times in a response that was rejected before it reached the controller.
const noTimestamp = -1

// allowsTokenRequests reports whether the client has authenticated with SASL or a certificate, and not with a token.
func (a *API) allowsTokenRequests(c *Call) bool {
	switch {
	case c.principal().Token:
		return false
	case c.forwarded != nil, a.Logins.Of(c.Conn.Listener()) != nil: // the forwarding node has checked it, or the listener uses SASL
		return true
	}
	return c.Conn.Encrypted() && !c.principal().Is(auth.Anonymous)
}

// losesGroups reports whether a token with an owner would let the client act as itself without its groups, and thereby escape
// their DENY ACLs. A copy of the groups in the token would not help, because it would outlive changes at the identity provider.
func (c *Call) losesGroups(owner string) bool {
	return c.principal().Groups.Reported() && c.principal().String() == owner
}

var errOwnerGroupsUnknown = errors.New("a DENY ACL applies to a group, and the groups of the delegation token's owner are unknown; " +
	"a token that another user has requested needs an owner with a SCRAM credential")

// mayEscapeGroupDeny reports whether a token that was requested for another user, as by a job scheduler, could escape a DENY
// for one of that user's groups. An owner with a SCRAM credential can log in without groups anyway.
func mayEscapeGroupDeny(image *metadata.Image, owner auth.Principal, requester string) bool {
	hasCredential := func(mechanism string) bool {
		return image.ScramCredential(metadata.ScramKey{User: owner.Name, Mechanism: auth.ScramNumber(mechanism)}) != nil
	}
	if owner.String() == requester || slices.ContainsFunc(auth.Mechanisms, hasCredential) {
		return false
	}

	appliesToGroup := groupPrincipals(image)
	for acl := range image.ACLs() {
		if auth.Permission(acl.Permission) == auth.Deny && appliesToGroup(acl.Principal) {
			return true
		}
	}
	return false
}

// changeTokens runs a request on the active controller. If the controller did not respond, it returns an error code.
func changeTokens[Q wire.Request, R any, PR response[R]](
	a *API, c *Call, req Q, method func(*controller.Controller, controller.Caller, Q) (PR, error),
) (PR, wire.ErrorCode) {
	forwarded, local := PR(new(R)), PR(nil)
	err := a.callController(c, req, c.Version, forwarded, func() (err error) {
		if local, err = method(a.Controller, c.caller(a), req); err == nil {
			a.AwaitMetadata()
		}
		return err
	})

	switch {
	case err != nil:
		code, _ := controllerError(err)
		return nil, code
	case local != nil:
		return local, wire.None
	}
	return forwarded, wire.None
}

// createDelegationToken creates a token for the client, or for another owner if the client has CREATE_TOKENS on that user.
func (a *API) createDelegationToken(c *Call, req *wire.CreateDelegationTokenRequest) *wire.CreateDelegationTokenResponse {
	requester := c.principal()
	owner := controller.TokenOwner(requester, req)
	code := controller.CheckTokenPrincipals(owner, req)
	switch {
	case !a.allowsTokenRequests(c), c.losesGroups(owner.String()):
		code = wire.DelegationTokenRequestNotAllowed
	case !owner.Is(requester) && !a.checkAccess(c, auth.CreateTokens, auth.UserResource, owner.String()):
		code = wire.DelegationTokenAuthorizationFailed
	case code == wire.None && mayEscapeGroupDeny(c.Image, owner, requester.String()):
		a.log.Info("Rejected a delegation token", "owner", logging.Clip(owner.String()), "err", errOwnerGroupsUnknown)
		code = wire.DelegationTokenRequestNotAllowed
	case code == wire.None:
		var resp *wire.CreateDelegationTokenResponse
		resp, code = changeTokens(a, c, req, (*controller.Controller).CreateDelegationToken)
		if resp != nil {
			return resp
		}
	}

	return &wire.CreateDelegationTokenResponse{
		ErrorCode: code, PrincipalType: owner.Type, PrincipalName: owner.Name,
		TokenRequesterPrincipalType: requester.Type, TokenRequesterPrincipalName: requester.Name,
		IssueTimestampMs: noTimestamp, ExpiryTimestampMs: noTimestamp, MaxTimestampMs: noTimestamp,
	}
}

func (a *API) renewDelegationToken(c *Call, req *wire.RenewDelegationTokenRequest) *wire.RenewDelegationTokenResponse {
	if !a.allowsTokenRequests(c) || c.principal().Groups.Reported() { // see losesGroups; only the controller can look up the owner
		return &wire.RenewDelegationTokenResponse{ErrorCode: wire.DelegationTokenRequestNotAllowed, ExpiryTimestampMs: noTimestamp}
	}

	resp, code := changeTokens(a, c, req, (*controller.Controller).RenewDelegationToken)
	if resp == nil {
		return &wire.RenewDelegationTokenResponse{ErrorCode: code, ExpiryTimestampMs: noTimestamp}
	}
	return resp
}

func (a *API) expireDelegationToken(c *Call, req *wire.ExpireDelegationTokenRequest) *wire.ExpireDelegationTokenResponse {
	if !a.allowsTokenRequests(c) {
		return &wire.ExpireDelegationTokenResponse{ErrorCode: wire.DelegationTokenRequestNotAllowed, ExpiryTimestampMs: noTimestamp}
	}

	resp, code := changeTokens(a, c, req, (*controller.Controller).ExpireDelegationToken)
	if resp == nil {
		return &wire.ExpireDelegationTokenResponse{ErrorCode: code, ExpiryTimestampMs: noTimestamp}
	}
	return resp
}

// describeDelegationToken lists the tokens that the client may see, including their HMACs. The filter named Owners also
// matches requesters and renewers; null means all tokens.
func (a *API) describeDelegationToken(c *Call, req *wire.DescribeDelegationTokenRequest) *wire.DescribeDelegationTokenResponse {
	resp := &wire.DescribeDelegationTokenResponse{}
	switch {
	case !a.allowsTokenRequests(c):
		resp.ErrorCode = wire.DelegationTokenRequestNotAllowed
		return resp
	case a.Logins.TokenSecret == "":
		resp.ErrorCode = wire.DelegationTokenAuthDisabled
		return resp
	}

	owners := make(map[string]bool, len(req.Owners))
	for _, o := range req.Owners {
		owners[o.PrincipalType+":"+o.PrincipalName] = true
	}

	principal := c.principal().String()
	for token := range c.Image.DelegationTokens() {
		wanted := req.Owners == nil || owners[token.Owner] || owners[token.Requester] ||
			slices.ContainsFunc(token.Renewers, func(r string) bool { return owners[r] })
		if wanted && !c.losesGroups(token.Owner) && a.mayDescribeToken(c, principal, token) {
			resp.Tokens = append(resp.Tokens, describeToken(token, a.Logins.TokenSecret))
		}
	}
	return resp
}

// mayDescribeToken reports whether the client is involved in a token, or an ACL lets it see the token.
func (a *API) mayDescribeToken(c *Call, principal string, t *metadata.DelegationToken) bool {
	return t.Involves(principal) || a.isAllowed(c, auth.Describe, auth.DelegationToken, t.ID) ||
		a.isAllowed(c, auth.DescribeTokens, auth.UserResource, t.Owner)
}

func describeToken(token *metadata.DelegationToken, secret string) wire.DescribeDelegationTokenResponseDescribedDelegationToken {
	row := wire.DescribeDelegationTokenResponseDescribedDelegationToken{
		TokenId: token.ID, Hmac: auth.TokenHMAC(secret, token.ID),
		IssueTimestamp: token.IssueTimeMs, ExpiryTimestamp: token.ExpiryTimeMs, MaxTimestamp: token.MaxTimeMs,
	}
	row.PrincipalType, row.PrincipalName, _ = strings.Cut(token.Owner, ":")
	row.TokenRequesterPrincipalType, row.TokenRequesterPrincipalName, _ = strings.Cut(token.Requester, ":")
	row.Renewers = make([]wire.DescribeDelegationTokenResponseDescribedDelegationTokenRenewer, len(token.Renewers))
	for i, renewer := range token.Renewers {
		row.Renewers[i].PrincipalType, row.Renewers[i].PrincipalName, _ = strings.Cut(renewer, ":")
	}
	return row
}
