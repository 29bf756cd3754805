package api

import (
	"fmt"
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
	var l denialLog
	l.add(deniedRead("ada", "orders"), wire.APIKeyFetch, "first", 1)
	l.add(deniedRead("ada", "orders"), wire.APIKeyOffsetCommit, "second", 5)
	want := denial{request: deniedRead("ada", "orders"), count: 2, firstMs: 1, lastMs: 5, apiKey: wire.APIKeyOffsetCommit, clientID: "second"}
	if got := l.recent(5); len(got) != 1 || got[0] != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := l.recent(5 + denialRetention.Milliseconds()); len(got) != 0 {
		t.Errorf("expired denials are listed: %+v", got)
	}
}

func TestDenialFloodDoesNotDisplaceOtherPrincipals(t *testing.T) {
	t.Parallel()
	var l denialLog
	l.add(deniedRead("ada", "orders"), wire.APIKeyFetch, "", 0)
	long := strings.Repeat("\xff€", 10_000)
	for attackers, want := range []int{1: 1 + maxDenialsPerPrincipal, 20: maxDenials} {
		if want == 0 {
			continue
		}
		for i := range 3 * maxDenials {
			l.add(deniedRead(fmt.Sprint(i%attackers), fmt.Sprint(i, long)), wire.APIKeyFetch, long, 1)
		}
		all := l.recent(1)
		if len(all) != want || !slices.ContainsFunc(all, func(d denial) bool { return d.request.Name == "orders" }) {
			t.Errorf("%d attackers: %d entries, want %d including ada's", attackers, len(all), want)
		}
		for _, d := range all {
			if len(d.request.Name) > maxLoggedName || len(d.clientID) > maxDenialClientID || d.inexact == (d.request.Name == "orders") {
				t.Fatalf("%+v", d)
			}
		}
	}
	for i := range 2 * maxDenials {
		l.add(deniedRead(fmt.Sprint("user", i), "orders"), wire.APIKeyFetch, "", int64(2+i))
	}
	if l.size != maxDenials || len(l.byPrincipal) != maxDenials || len(l.recent(1)) != maxDenials {
		t.Errorf("%d entries of %d principals", l.size, len(l.byPrincipal))
	}
}
