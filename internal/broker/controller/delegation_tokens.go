package controller

import (
	"math"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Every authenticated client may create delegation tokens (KIP-48), and every node holds all of them in memory. Unlike
// Kafka, the controller therefore limits them.
const (
	// maxTokenBytes limits the total length of a token's owner and renewers.
	maxTokenBytes = 16 << 10
	// maxTokensPerRequester limits the tokens that one principal has created. A token counts once more for each
	// tokenUnitBytes of its owner and renewers.
	maxTokensPerRequester = 10_000
	tokenUnitBytes        = 512
)

// tokenIndex is derived from the delegation tokens in the metadata. It is empty if tokens are disabled.
type tokenIndex struct {
	secret  string
	byHMAC  map[string]indexedToken
	created map[string]int // units by requester
}

type indexedToken struct {
	id, requester string
	units         int
}

func newTokenIndex(secret string) tokenIndex {
	return tokenIndex{secret: secret, byHMAC: map[string]indexedToken{}, created: map[string]int{}}
}

func tokenBytes(r *wire.DelegationTokenRecord) int {
	size := len(r.Owner)
	for _, renewer := range r.Renewers {
		size += len(renewer)
	}
	return size
}

// add indexes a new token, or replaces the entry of one whose expiry time has changed.
func (x *tokenIndex) add(r *wire.DelegationTokenRecord) {
	if x.secret == "" {
		return
	}

	x.remove(r.TokenId)
	t := indexedToken{id: r.TokenId, requester: r.Requester, units: 1 + tokenBytes(r)/tokenUnitBytes}
	x.byHMAC[string(auth.TokenHMAC(x.secret, t.id))] = t
	x.created[t.requester] += t.units
}

func (x *tokenIndex) remove(id string) {
	hmac := string(auth.TokenHMAC(x.secret, id))
	if t, ok := x.byHMAC[hmac]; ok {
		delete(x.byHMAC, hmac)
		x.created[t.requester] -= t.units
		if x.created[t.requester] == 0 {
			delete(x.created, t.requester)
		}
	}
}

// tokensUnavailable returns the error for all token requests, or wire.None if tokens can be used.
func (d *decision) tokensUnavailable() wire.ErrorCode {
	switch {
	case d.tokens.secret == "":
		return wire.DelegationTokenAuthDisabled
	case !metadata.DelegationTokensSupported(d.image.Feature(metadata.MetadataVersion)):
		return wire.UnsupportedVersion
	}
	return wire.None
}

// TokenOwner returns the owner that a request asks for, which defaults to the requester (KIP-373).
func TokenOwner(requester auth.Principal, req *wire.CreateDelegationTokenRequest) auth.Principal {
	if req.OwnerPrincipalName == nil || *req.OwnerPrincipalName == "" {
		return auth.Principal{Type: requester.Type, Name: requester.Name}
	}

	owner := auth.Principal{Name: *req.OwnerPrincipalName}
	if req.OwnerPrincipalType != nil {
		owner.Type = *req.OwnerPrincipalType
	}
	return owner
}

// CheckTokenPrincipals returns INVALID_PRINCIPAL_TYPE unless all renewers are users and the owner has a valid type.
func CheckTokenPrincipals(owner auth.Principal, req *wire.CreateDelegationTokenRequest) wire.ErrorCode {
	notUser := func(r wire.CreateDelegationTokenRequestCreatableRenewers) bool {
		return r.PrincipalType != auth.UserType
	}
	invalidOwner := owner.Type == "" || strings.Contains(owner.Type, ":") || auth.IsGroupOrRole(owner.String())
	if invalidOwner || slices.ContainsFunc(req.Renewers, notUser) {
		return wire.InvalidPrincipalType
	}
	return wire.None
}

// CreateDelegationToken creates a token. The caller must have authorized the request. It returns UNSUPPORTED_VERSION while a
// registered broker runs a release that would reject the token, and POLICY_VIOLATION if a limit is exceeded.
func (c *Controller) CreateDelegationToken(
	caller Caller, req *wire.CreateDelegationTokenRequest,
) (*wire.CreateDelegationTokenResponse, error) {
	owner := TokenOwner(caller.Principal, req)
	record := &wire.DelegationTokenRecord{Owner: owner.String(), Requester: caller.Principal.String()}
	for _, renewer := range req.Renewers {
		record.Renewers = append(record.Renewers, renewer.PrincipalType+":"+renewer.PrincipalName)
	}
	invalid, size := CheckTokenPrincipals(owner, req), tokenBytes(record)

	resp, err := decide(c, func(d *decision) (*wire.CreateDelegationTokenResponse, error) {
		resp := &wire.CreateDelegationTokenResponse{
			PrincipalType: owner.Type, PrincipalName: owner.Name,
			TokenRequesterPrincipalType: caller.Principal.Type, TokenRequesterPrincipalName: caller.Principal.Name,
		}
		if resp.ErrorCode = d.checkNewToken(record.Requester, size, invalid); resp.ErrorCode != wire.None {
			return resp, nil
		}
		// A request that was under way when its user was deleted must not leave a valid token behind.
		if caller.StoredUser && d.image.ScramCredentialCount(caller.Principal.Name) == 0 {
			resp.ErrorCode = wire.DelegationTokenRequestNotAllowed
			return resp, nil
		}

		record.TokenId = d.NewUUID().String()
		record.IssueTimestamp = d.Runtime.Now().UnixMilli()
		record.MaxTimestamp = addMs(record.IssueTimestamp, limitPeriod(req.MaxLifetimeMs, d.Static.Long("delegation.token.max.lifetime.ms")))
		record.ExpirationTimestamp = min(record.MaxTimestamp, addMs(record.IssueTimestamp, d.Static.Long(tokenExpiryKey)))
		d.add(record)

		resp.TokenId, resp.Hmac = record.TokenId, auth.TokenHMAC(d.tokens.secret, record.TokenId)
		resp.IssueTimestampMs = record.IssueTimestamp
		resp.ExpiryTimestampMs = record.ExpirationTimestamp
		resp.MaxTimestampMs = record.MaxTimestamp
		return resp, nil
	})

	if err == nil && resp.ErrorCode == wire.None {
		c.machine.Log.Info("Created delegation token", "tokenId", record.TokenId, "owner", record.Owner, "principal", record.Requester)
	}
	return resp, err
}

// checkNewToken returns the error for a new token of the given size, or wire.None. invalid is the result of CheckTokenPrincipals,
// which takes precedence over the limits.
func (d *decision) checkNewToken(requester string, size int, invalid wire.ErrorCode) wire.ErrorCode {
	if code := d.tokensUnavailable(); code != wire.None {
		return code
	}
	if invalid == wire.None && (size > maxTokenBytes || d.tokens.created[requester] >= maxTokensPerRequester) {
		d.Log.Warn("Rejected a delegation token: it has too many renewers, or its requester has too many tokens", "principal", requester)
		return wire.PolicyViolation
	}
	return invalid
}

const tokenExpiryKey = "delegation.token.expiry.time.ms"

// limitPeriod returns the requested period, or limit if that is shorter or no period was requested.
func limitPeriod(requestedMs, limitMs int64) int64 {
	if requestedMs > 0 {
		return min(requestedMs, limitMs)
	}
	return limitMs
}

// addMs adds a period that is not negative to a time, without overflow.
func addMs(timeMs, periodMs int64) int64 { return min(timeMs, math.MaxInt64-periodMs) + periodMs }

// findToken returns the token with an HMAC.
func (d *decision) findToken(hmac []byte) (*metadata.DelegationToken, wire.ErrorCode) {
	if code := d.tokensUnavailable(); code != wire.None {
		return nil, code
	}
	t, ok := d.tokens.byHMAC[string(hmac)]
	if !ok {
		return nil, wire.DelegationTokenNotFound
	}
	return d.image.DelegationToken(t.id), wire.None
}

// mayRenew reports whether a principal may renew or expire a token. As in Kafka, its requester may not.
func mayRenew(t *metadata.DelegationToken, p auth.Principal) bool {
	return t.Owner == p.String() || slices.Contains(t.Renewers, p.String())
}

// setTokenExpiry changes a token's expiry time, within its maximum lifetime, and returns the new time.
func (d *decision) setTokenExpiry(t *metadata.DelegationToken, expiryMs int64) int64 {
	expiryMs = min(expiryMs, t.MaxTimeMs)
	d.add(&wire.DelegationTokenRecord{
		TokenId: t.ID, Owner: t.Owner, Requester: t.Requester, Renewers: t.Renewers,
		IssueTimestamp: t.IssueTimeMs, MaxTimestamp: t.MaxTimeMs, ExpirationTimestamp: expiryMs,
	})
	return expiryMs
}

// RenewDelegationToken extends a token by the requested period, at most by delegation.token.expiry.time.ms.
func (c *Controller) RenewDelegationToken(
	caller Caller, req *wire.RenewDelegationTokenRequest,
) (*wire.RenewDelegationTokenResponse, error) {
	return decide(c, func(d *decision) (*wire.RenewDelegationTokenResponse, error) {
		nowMs := d.Runtime.Now().UnixMilli()
		token, code := d.findToken(req.Hmac)
		resp := &wire.RenewDelegationTokenResponse{ErrorCode: code}
		switch {
		case token == nil: // findToken has set the error code
		case token.Expired(nowMs):
			resp.ErrorCode = wire.DelegationTokenExpired
		case !mayRenew(token, caller.Principal):
			resp.ErrorCode = wire.DelegationTokenOwnerMismatch
		default:
			resp.ExpiryTimestampMs = d.setTokenExpiry(token, addMs(nowMs, limitPeriod(req.RenewPeriodMs, d.Static.Long(tokenExpiryKey))))
			d.Log.Info("Renewing delegation token", "tokenId", token.ID, "principal", caller.Principal.String())
		}
		return resp, nil
	})
}

// ExpireDelegationToken makes a token expire after the requested period, or removes it if the period is negative.
func (c *Controller) ExpireDelegationToken(
	caller Caller, req *wire.ExpireDelegationTokenRequest,
) (*wire.ExpireDelegationTokenResponse, error) {
	return decide(c, func(d *decision) (*wire.ExpireDelegationTokenResponse, error) {
		nowMs := d.Runtime.Now().UnixMilli()
		token, code := d.findToken(req.Hmac)
		resp := &wire.ExpireDelegationTokenResponse{ErrorCode: code}
		switch {
		case token == nil: // findToken has set the error code
		case !mayRenew(token, caller.Principal):
			resp.ErrorCode = wire.DelegationTokenOwnerMismatch
		case req.ExpiryTimePeriodMs < 0: // even a token that has already expired can be removed
			resp.ExpiryTimestampMs = nowMs
			d.add(&wire.RemoveDelegationTokenRecord{TokenId: token.ID})
			d.Log.Info("Removing delegation token", "tokenId", token.ID, "principal", caller.Principal.String())
		case token.Expired(nowMs):
			resp.ErrorCode = wire.DelegationTokenExpired
		default:
			resp.ExpiryTimestampMs = d.setTokenExpiry(token, addMs(nowMs, req.ExpiryTimePeriodMs))
			d.Log.Info("Changing the expiry time of delegation token", "tokenId", token.ID, "principal", caller.Principal.String())
		}
		return resp, nil
	})
}

type tokenExpiryTimer struct{}

// scheduleTokenExpiry starts the periodic removal of expired tokens, if tokens are enabled.
func (m *machine) scheduleTokenExpiry() {
	if m.tokens.secret == "" {
		return
	}
	const longestMs = 365 * 24 * 60 * 60 * 1000 // keeps the timer's deadline from overflowing
	intervalMs := min(m.Static.Long("delegation.token.expiry.check.interval.ms"), longestMs)
	m.shard.Schedule(tokenExpiryTimer{}, intervalMs, func(int64) shard.Result {
		m.runBatched((*decision).removeExpiredTokens)
		m.scheduleTokenExpiry()
		return shard.Result{}
	})
}

// removeExpiredTokens is the batchedOperation that scheduleTokenExpiry runs.
func (d *decision) removeExpiredTokens() (more bool) {
	nowMs := d.Runtime.Now().UnixMilli()
	for t := range d.image.DelegationTokens() {
		if d.batchFull() {
			return true
		}
		if t.Expired(nowMs) {
			d.add(&wire.RemoveDelegationTokenRecord{TokenId: t.ID})
			d.Log.Info("Removing expired delegation token", "tokenId", t.ID, "owner", t.Owner)
		}
	}
	return false
}
