package api

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func deniedRead(user, topic string) auth.Request {
	return auth.Request{Principal: auth.User(user), Operation: auth.Read, Resource: auth.Topic, Name: topic}
}

func TestDenialsAreAggregatedAndExpire(t *testing.T) {
	t.Parallel()
	var l clientErrorLog
	l.recordDenial(deniedRead("ada", "orders"), wire.APIKeyFetch, "first", 1)
	l.recordDenial(deniedRead("ada", "orders"), wire.APIKeyOffsetCommit, "first", 5)
	l.recordDenial(deniedRead("ada", "orders"), wire.APIKeyFetch, "second", 5)
	got := l.recent(5)
	if expectEqual(t, len(got), 2, "entries") {
		expectEqual(t, got[0].count, 2, "count")
		expectEqual(t, got[0].firstMs, 1, "time of the first denial")
		expectEqual(t, got[0].lastMs, 5, "time of the last denial")
		expectEqual(t, got[0].apiKey, wire.APIKeyOffsetCommit, "API key")
	}
	if got := l.recent(5 + clientErrorRetention.Milliseconds()); len(got) != 0 {
		t.Errorf("expired denials are listed: %+v", got)
	}
}

func TestDenialFloodDoesNotDisplaceOtherPrincipals(t *testing.T) {
	t.Parallel()
	var l clientErrorLog
	l.recordDenial(deniedRead("ada", "orders"), wire.APIKeyFetch, "", 0)
	long := strings.Repeat("\xff€", 10_000)
	for attackers, want := range []int{1: 1 + maxErrorsPerOwner, 20: maxClientErrors} {
		if want == 0 {
			continue
		}
		for i := range 3 * maxClientErrors {
			l.recordDenial(deniedRead(fmt.Sprint(i%attackers), fmt.Sprint(i, long)), wire.APIKeyFetch, long, 1)
		}
		all := l.recent(1)
		if len(all) != want || !slices.ContainsFunc(all, func(d clientError) bool { return d.request.Name == "orders" }) {
			t.Errorf("%d attackers: %d entries, want %d including ada's", attackers, len(all), want)
		}
		for _, d := range all {
			if n := len(d.request.Name); n > maxLoggedName {
				t.Fatalf("%d attackers: a name has %d bytes, want at most %d", attackers, n, maxLoggedName)
			}
			if n := len(d.clientID); n > maxLoggedClientID {
				t.Fatalf("%d attackers: a client ID has %d bytes, want at most %d", attackers, n, maxLoggedClientID)
			}
			requireEqual(t, d.inexact, d.request.Name != "orders", "%d attackers: whether the entry for %q is inexact", attackers, d.request.Name)
		}
	}
	for i := range 2 * maxClientErrors {
		l.recordDenial(deniedRead(fmt.Sprint("user", i), "orders"), wire.APIKeyFetch, "", int64(2+i))
	}
	expectEqual(t, l.size, maxClientErrors, "counted entries")
	expectEqual(t, len(l.byOwner), maxClientErrors, "principals")
	expectEqual(t, len(l.recent(1)), maxClientErrors, "listed entries")
}

func TestFloodOfClientIDsDoesNotDisplaceOtherHosts(t *testing.T) {
	t.Parallel()
	for _, principal := range []auth.Principal{auth.Anonymous, {}} {
		var l clientErrorLog
		fail := func(host, clientID string) {
			l.record(newClientError(auth.Request{Principal: principal, Host: netip.MustParseAddr(host)}, 0, clientID, wire.InvalidRecord, ""), 1)
		}
		fail("192.0.2.1", "app")
		for i := range 2 * maxClientErrors {
			fail(fmt.Sprint("2001:db8::", i), fmt.Sprint(i))
		}
		if all := l.recent(1); len(all) != 1+maxErrorsPerOwner {
			t.Errorf("%v: %d entries", principal, len(all))
		}
	}
}
