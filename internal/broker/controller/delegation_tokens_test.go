package controller

import (
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const tokenSecret = "delegation.token.secret.key=secret"

func callerOf(user string) Caller { return Caller{Principal: auth.User(user)} }

func (f *fixture) createToken(user string, lifetimeMs int64, renewers ...string) *wire.CreateDelegationTokenResponse {
	f.t.Helper()
	req := &wire.CreateDelegationTokenRequest{MaxLifetimeMs: lifetimeMs}
	for _, name := range renewers {
		req.Renewers = append(req.Renewers, wire.CreateDelegationTokenRequestCreatableRenewers{PrincipalType: "User", PrincipalName: name})
	}
	resp, err := f.c.CreateDelegationToken(callerOf(user), req)
	if err != nil {
		f.t.Fatal(err)
	}
	return resp
}

func (f *fixture) renewToken(user string, hmac []byte, periodMs int64) *wire.RenewDelegationTokenResponse {
	f.t.Helper()
	resp, err := f.c.RenewDelegationToken(callerOf(user), &wire.RenewDelegationTokenRequest{Hmac: hmac, RenewPeriodMs: periodMs})
	if err != nil {
		f.t.Fatal(err)
	}
	return resp
}

func (f *fixture) expireToken(user string, hmac []byte, periodMs int64) *wire.ExpireDelegationTokenResponse {
	f.t.Helper()
	resp, err := f.c.ExpireDelegationToken(callerOf(user), &wire.ExpireDelegationTokenRequest{Hmac: hmac, ExpiryTimePeriodMs: periodMs})
	if err != nil {
		f.t.Fatal(err)
	}
	return resp
}

func (f *fixture) expectCode(what string, got, want wire.ErrorCode) {
	f.t.Helper()
	if got != want {
		f.t.Errorf("%s: got %s, want %s", what, got.Name(), want.Name())
	}
}

func TestDelegationTokenLifetimes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, tokenSecret, "delegation.token.expiry.time.ms=1000", "delegation.token.max.lifetime.ms=2500")
		begin := time.Now().UnixMilli()
		token := f.createToken("alice", 9000)
		if token.IssueTimestampMs != begin {
			t.Errorf("the token was issued at %d, want %d", token.IssueTimestampMs, begin)
		}
		if token.ExpiryTimestampMs != begin+1000 {
			t.Errorf("the token expires at %d, want %d", token.ExpiryTimestampMs, begin+1000)
		}
		if token.MaxTimestampMs != begin+2500 {
			t.Errorf("the token can be renewed until %d, want %d", token.MaxTimestampMs, begin+2500)
		}
		for _, step := range []struct{ periodMs, want int64 }{{950, 1750}, {math.MaxInt64, 2500}} {
			time.Sleep(800 * time.Millisecond)
			if got := f.renewToken("alice", token.Hmac, step.periodMs).ExpiryTimestampMs - begin; got != step.want {
				t.Errorf("renewed for %d ms until %d, want %d", step.periodMs, got, step.want)
			}
		}
		if got := f.expireToken("alice", token.Hmac, math.MaxInt64).ExpiryTimestampMs; got != token.MaxTimestampMs {
			t.Errorf("expires at %d, want the maximum time", got)
		}
		f.expireToken("alice", token.Hmac, 10)
		time.Sleep(11 * time.Millisecond)
		f.expectCode("renewal", f.renewToken("alice", token.Hmac, -1).ErrorCode, wire.DelegationTokenExpired)
		f.expectCode("later expiry", f.expireToken("alice", token.Hmac, 100).ErrorCode, wire.DelegationTokenExpired)
		f.expectCode("removal", f.expireToken("alice", token.Hmac, -1).ErrorCode, wire.None)
		f.expectCode("second removal", f.expireToken("alice", token.Hmac, -1).ErrorCode, wire.DelegationTokenNotFound)
		f.check()
	})
}

func TestOnlyOwnerAndRenewersChangeDelegationTokens(t *testing.T) {
	f := newFixture(t, tokenSecret)
	token := f.createToken("alice", -1, "bob")
	f.c.Resign() // the index of HMACs must be rebuilt from the log
	f.c.Lead(2)
	<-f.active
	f.expectCode("renewal by a stranger", f.renewToken("carol", token.Hmac, -1).ErrorCode, wire.DelegationTokenOwnerMismatch)
	f.expectCode("removal by a stranger", f.expireToken("carol", token.Hmac, -1).ErrorCode, wire.DelegationTokenOwnerMismatch)
	f.expectCode("renewal by a renewer", f.renewToken("bob", token.Hmac, -1).ErrorCode, wire.None)
}

func TestExpiredDelegationTokensAreRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, tokenSecret, "delegation.token.expiry.check.interval.ms=1000")
		f.c.machine.batchRecords = 2
		for _, lifetimeMs := range []int64{500, 500, 500, 1500, 5000} {
			f.createToken("alice", lifetimeMs)
		}
		for _, want := range []int{2, 1} {
			time.Sleep(1100 * time.Millisecond)
			if got := f.image().DelegationTokenCount(); got != want {
				t.Errorf("%d tokens remain, want %d", got, want)
			}
		}
		f.check()
	})
}

func TestDelegationTokensAreLimited(t *testing.T) {
	f := newFixture(t, tokenSecret)
	f.expectCode("too large", f.createToken("alice", -1, strings.Repeat("r", maxTokenBytes)).ErrorCode, wire.PolicyViolation)
	const units = 25
	var last *wire.CreateDelegationTokenResponse
	for range maxTokensPerRequester / units {
		last = f.createToken("alice", -1, strings.Repeat("r", (units-1)*tokenUnitBytes))
		f.renewToken("alice", last.Hmac, -1)
	}
	f.expectCode("last", last.ErrorCode, wire.None)
	f.expectCode("too many", f.createToken("alice", -1).ErrorCode, wire.PolicyViolation)
	f.expectCode("another requester", f.createToken("bob", -1).ErrorCode, wire.None)
	f.expireToken("alice", last.Hmac, -1)
	f.expectCode("after a removal", f.createToken("alice", -1).ErrorCode, wire.None)
}

func atMetadataVersion(level int16) func(*Options) {
	return func(o *Options) {
		o.Bootstrap = []wire.Record{&wire.FeatureLevelRecord{Name: metadata.MetadataVersion, FeatureLevel: level}}
	}
}

func TestDelegationTokensAreGated(t *testing.T) {
	f := newFixture(t)
	f.expectCode("without a secret", f.createToken("alice", -1).ErrorCode, wire.DelegationTokenAuthDisabled)
	f = newFixtureWith(t, atMetadataVersion(13), tokenSecret)
	f.expectCode("metadata.version 3.6-IV1", f.createToken("alice", -1).ErrorCode, wire.UnsupportedVersion)
}

func TestUnregisterController(t *testing.T) {
	unregister := func(f *fixture, id int32) wire.ErrorCode {
		resp, err := f.c.UnregisterController(Caller{}, &wire.UnregisterControllerRequest{ControllerId: id})
		if err != nil {
			t.Fatal(err)
		}
		return resp.ErrorCode
	}
	f := newFixtureWith(t, func(o *Options) { o.Quorum = &fakeQuorum{voter: 3} })
	for id := range int32(3) {
		req := &wire.ControllerRegistrationRequest{ControllerId: id + 1}
		if _, err := f.c.ControllerRegistration(Caller{}, req); err != nil {
			t.Fatal(err)
		}
	}
	f.expectCode("the active controller", unregister(f, 1), wire.InvalidRequest)
	f.expectCode("a voter", unregister(f, 3), wire.InvalidRequest)
	f.expectCode("another controller", unregister(f, 2), wire.None)
	f.expectCode("twice", unregister(f, 2), wire.ControllerIdNotRegistered)
	for id, want := range map[int32]bool{1: true, 2: false, 3: true} {
		if got := f.image().Controller(id) != nil; got != want {
			t.Errorf("controller %d is registered: %t, want %t", id, got, want)
		}
	}
	f.check()
	f.expectCode("metadata.version 4.4-IV1", unregister(newFixtureWith(t, atMetadataVersion(32)), 2), wire.UnsupportedVersion)
}

func TestDeletingTheLastCredentialRemovesTheUsersTokens(t *testing.T) {
	t.Parallel()
	f := newFixture(t, tokenSecret)
	f.alterScram(nil, upsertion("alice", 1, 4096), upsertion("bob", 1, 4096), upsertion("admin", 1, 4096))
	f.alterScram(nil, upsertion("alice", 2, 4096))
	alice, bob, admin := f.createToken("alice", -1), f.createToken("bob", -1, "alice"), f.createToken("admin", -1)
	expect := func(what string, token *wire.CreateDelegationTokenResponse, want bool) {
		t.Helper()
		if exists := f.image().DelegationToken(token.TokenId) != nil; exists != want {
			t.Errorf("%s: the token of %s exists: %t, want %t", what, token.PrincipalName, exists, want)
		}
	}

	f.alterScram([]scramDeletion{{Name: "alice", Mechanism: 1}})
	expect("one of two credentials is deleted", alice, true)
	f.alterScram(nil, upsertion("alice", 2, 8192))
	expect("the password is changed", alice, true)
	f.alterScram([]scramDeletion{{Name: "alice", Mechanism: 2}}, upsertion("alice", 1, 4096))
	expect("the deletion is rejected", alice, true)

	req := &wire.AlterUserScramCredentialsRequest{Deletions: []scramDeletion{{Name: "alice", Mechanism: 2}, {Name: "admin", Mechanism: 1}}}
	if _, err := f.c.AlterUserScramCredentials(Caller{}, req, "admin"); err != nil {
		t.Fatal(err)
	}
	expect("the last credential is deleted", alice, false)
	expect("a renewer is deleted", bob, true)
	expect("the configuration defines the owner", admin, true)
}

func TestManyTokensDoNotPreventTheDeletionOfTheirOwner(t *testing.T) {
	t.Parallel()
	f := newFixture(t, tokenSecret)
	f.alterScram(nil, upsertion("alice", 1, 4096))
	var tokens []wire.Record
	for range maxRecords {
		tokens = append(tokens, &wire.DelegationTokenRecord{TokenId: f.newUUID().String(), Owner: "User:alice", Requester: "User:alice"})
	}
	f.inject(tokens...)

	f.expectCode("the deletion", f.alterScram([]scramDeletion{{Name: "alice", Mechanism: 1}})["alice"], wire.None)
	if left := f.image().DelegationTokenCount(); left != 0 {
		t.Errorf("%d tokens are left", left)
	}
}

func TestDeletedUserGetsNoTokenFromARequestInFlight(t *testing.T) {
	t.Parallel()
	f := newFixture(t, tokenSecret)
	f.alterScram(nil, upsertion("alice", 1, 4096))
	create := func(storedUser bool) wire.ErrorCode {
		caller := Caller{Principal: auth.User("alice"), StoredUser: storedUser}
		resp, err := f.c.CreateDelegationToken(caller, &wire.CreateDelegationTokenRequest{})
		if err != nil {
			t.Fatal(err)
		}
		return resp.ErrorCode
	}

	f.expectCode("before the deletion", create(true), wire.None)
	f.alterScram([]scramDeletion{{Name: "alice", Mechanism: 1}})
	f.expectCode("after the deletion", create(true), wire.DelegationTokenRequestNotAllowed)
	f.expectCode("with another kind of login", create(false), wire.None)
}
