package auth

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"testing"
)

var (
	testPrincipals = []string{"User:*", "User:a", "User:b", "Group:a"}
	testHosts      = []string{"*", "10.0.0.1", "10.0.0.0/30", "10.0.0.1/32", "::1", "0:0:0:0:0:0:0:1", "::/64", "10.0.0.0/31", "nowhere"}
	testOperations = []Operation{All, Read, Write, Describe, Delete, Alter, DescribeConfigs, AlterConfigs, Create}
)

func pick[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }

func randomName(r *rand.Rand) string {
	if r.IntN(12) == 0 {
		return Wildcard
	}
	b := make([]byte, 1+r.IntN(3)) // few distinct names, so that ACLs overlap
	for i := range b {
		b[i] = "ab"[r.IntN(2)]
	}
	return string(b)
}

func randomACL(r *rand.Rand) ACL {
	a := ACL{
		ResourceType: Topic, ResourceName: randomName(r), PatternType: pick(r, []PatternType{Literal, Prefixed}),
		Principal: pick(r, testPrincipals),
		Host:      pick(r, testHosts), Operation: pick(r, testOperations), Permission: Allow,
	}
	if r.IntN(3) == 0 {
		a.Operation, a.Host = All, Wildcard
	}
	if r.IntN(8) == 0 {
		a.ResourceType = Group
	}
	if r.IntN(4) == 0 {
		a.Permission = Deny
	}
	return a
}

func randomRequest(r *rand.Rand) Request {
	return Request{
		Principal: Principal{Type: pick(r, []string{"User", "User", "User", "Group"}), Name: pick(r, []string{"a", "b", "c"})},
		Host:      netip.MustParseAddr(pick(r, []string{"10.0.0.1", "10.0.0.3", "10.0.0.0", "::1"})),
		Operation: pick(r, testOperations[1:]), Resource: Topic, Name: randomName(r),
	}
}

// scanDecision is a reference implementation that scans every ACL.
func scanDecision(acls []ACL, q Request) (allowed, unruled bool) {
	unruled = true
	denied := false
	for _, a := range acls {
		switch {
		case a.ResourceType != q.Resource,
			a.PatternType == Literal && a.ResourceName != q.Name && a.ResourceName != Wildcard,
			a.PatternType == Prefixed && !strings.HasPrefix(q.Name, a.ResourceName):
			continue
		}
		unruled = false
		r := newRule(a)
		if (a.Principal == "User:*" || a.Principal == q.Principal.String()) && r.applies(&q) {
			allowed = allowed || a.Permission == Allow
			denied = denied || a.Permission == Deny
		}
	}
	return allowed && !denied, unruled
}

// TestIndexOfOverlappingACLsMatchesFullScan verifies that an incrementally updated index makes the same decisions as a
// full scan.
func TestIndexOfOverlappingACLsMatchesFullScan(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		x := new(Index)
		var acls []ACL
		for range r.IntN(6) {
			var add, remove []ACL
			for range r.IntN(5) {
				add = append(add, randomACL(r))
			}
			for len(acls) > 0 && r.IntN(3) == 0 {
				i := r.IntN(len(acls))
				remove = append(remove, acls[i])
				acls = slices.Delete(acls, i, i+1)
			}
			before, count := x, x.Len()
			x = x.Change(remove, add)
			acls = append(acls, add...)
			if x.Len() != len(acls) || before.Len() != count {
				t.Fatalf("%d ACLs counted, want %d", x.Len(), len(acls))
			}
		}
		for range 30 {
			q := randomRequest(r)
			allowed, unruled := scanDecision(acls, q)
			if v := x.Decide(&q); v.Allowed != allowed || v.NoACLs != unruled {
				t.Fatalf("%+v: %+v, want allowed %v, unruled %v, by %+v", q, v, allowed, unruled, acls)
			}
		}
	}
}

// TestPrincipalNamesAreNotWildcards verifies that a user whose name has a special meaning in ACLs gets only the
// permissions of User:*.
func TestPrincipalNamesAreNotWildcards(t *testing.T) {
	x := new(Index).Change(nil, []ACL{
		{ResourceType: Topic, PatternType: Literal, ResourceName: "t", Principal: "User:alice", Host: "*", Operation: Read, Permission: Allow},
		{ResourceType: Topic, PatternType: Literal, ResourceName: "t", Principal: "User:*", Host: "*", Operation: Write, Permission: Allow},
	})
	for _, name := range []string{"*", "Alice", "alice ", "ANONYMOUS", "", "User:alice"} {
		q := Request{Principal: User(name), Resource: Topic, Name: "t", Operation: Read}
		if x.Decide(&q).Allowed {
			t.Errorf("%q reads what alice may", name)
		}
		if q.Operation = Write; !x.Decide(&q).Allowed {
			t.Errorf("%q may not do what everybody may", name)
		}
	}
}

// TestHosts verifies that an address or range matches regardless of its notation.
func TestHosts(t *testing.T) {
	for _, tc := range []struct {
		host, client string
		applies      bool
	}{
		{"10.0.0.7", "10.0.0.7", true}, {"::ffff:10.0.0.7", "10.0.0.7", true}, {"10.1.2.3/8", "10.9.9.9", true},
		{"10.0.0.0/8", "11.0.0.1", false},
		{"::ffff:10.0.0.0/104", "10.9.9.9", true}, {"::ffff:10.0.0.0/104", "11.0.0.1", false}, {"::ffff:10.0.0.7/128", "10.0.0.7", true},
		{"FE80::/10", "fe80::1", true}, {"0.0.0.0/0", "10.0.0.7", true}, {"0.0.0.0/0", "::1", false}, {"localhost", "127.0.0.1", false},
	} {
		x := new(Index).Change(nil, []ACL{
			{ResourceType: Topic, PatternType: Literal, ResourceName: "t", Principal: "User:*", Host: tc.host, Operation: Read, Permission: Deny},
		})
		if v := x.Decide(&Request{Principal: User("a"), Host: netip.MustParseAddr(tc.client), Operation: Read,
			Resource: Topic, Name: "t"}); (v.By != nil) != tc.applies {
			t.Errorf("an ACL for %s applies to %s: %v", tc.host, tc.client, v.By != nil)
		}
	}
}

// TestRemovedACLsLeaveNothing verifies that removing all ACLs leaves an empty index.
func TestRemovedACLsLeaveNothing(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	var all []ACL
	for range 200 {
		all = append(all, randomACL(r))
	}
	x := new(Index).Change(nil, all)
	r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	for _, a := range all {
		x = x.Change([]ACL{a}, nil)
	}
	if q := (Request{Principal: User("a"), Resource: Topic, Name: "a", Operation: Read}); x.Len() != 0 || !x.Decide(&q).NoACLs {
		t.Errorf("%d ACLs are left", x.Len())
	}
}

func TestAnyAllowed(t *testing.T) {
	acl := func(pattern PatternType, name string, permission Permission) ACL {
		return ACL{
			ResourceType: Topic, PatternType: pattern, ResourceName: name, Principal: "User:a", Host: "*", Operation: Write, Permission: permission,
		}
	}
	for _, tc := range []struct {
		acls []ACL
		want bool
	}{
		{nil, false},
		{[]ACL{acl(Literal, "t", Allow)}, true},
		{[]ACL{acl(Literal, "t", Allow), acl(Literal, "t", Deny)}, false},
		{[]ACL{acl(Literal, "t", Allow), acl(Literal, "u", Deny)}, true},
		{[]ACL{acl(Literal, "tt", Allow), acl(Prefixed, "t", Deny)}, false},
		{[]ACL{acl(Prefixed, "t", Allow), acl(Literal, "t", Deny)}, true},
		{[]ACL{acl(Prefixed, "tt", Allow), acl(Prefixed, "t", Deny)}, false},
		{[]ACL{acl(Prefixed, "t", Allow), acl(Prefixed, "tt", Deny)}, true},
		{[]ACL{acl(Literal, "*", Allow), acl(Prefixed, "t", Deny)}, true},
		{[]ACL{acl(Literal, "t", Allow), acl(Literal, "*", Deny)}, false},
	} {
		if got := new(Index).Change(nil, tc.acls).AnyAllowed(Request{Principal: User("a"), Resource: Topic, Operation: Write}); got != tc.want {
			t.Errorf("%+v: %v", tc.acls, got)
		}
	}
}

// manySets returns realistic sets of 10,000 ACLs: one service with many topics, many users of one topic, and teams with
// nested prefixes.
func manySets() map[string][]ACL {
	const n = 10_000
	sets := map[string][]ACL{}
	add := func(set string, pattern PatternType, name, principal string) {
		sets[set] = append(sets[set], ACL{
			ResourceType: Topic, PatternType: pattern, ResourceName: name, Principal: "User:" + principal, Host: "*",
			Operation: Write, Permission: Allow,
		})
	}
	for i := range n {
		add("topics", []PatternType{Literal, Prefixed}[i%2], fmt.Sprintf("orders-%06d", i/2), fmt.Sprintf("service-%d", i%100))
		add("users", Literal, "orders-000001", fmt.Sprintf("service-%d", i))
		add("prefixes", Prefixed, fmt.Sprintf("orders-%06d", i)[:8+i%6], fmt.Sprintf("service-%d", i))
	}
	return sets
}

// allowedBy returns requests that the ACLs allow.
func allowedBy(acls []ACL) []Request {
	var all []Request
	for i := 0; i < len(acls); i += len(acls) / 1000 {
		_, user, _ := strings.Cut(acls[i].Principal, ":")
		all = append(all, Request{
			Principal: User(user), Host: netip.MustParseAddr("10.0.0.1"), Operation: Write, Resource: Topic, Name: acls[i].ResourceName,
		})
	}
	return all
}

// BenchmarkDecide measures authorizing requests that are allowed by one of 10,000 ACLs.
func BenchmarkDecide(b *testing.B) {
	authorizer := Authorizer{Super: []Principal{User("broker"), User("admin")}}
	for name, acls := range manySets() {
		b.Run(name, func(b *testing.B) {
			x, requests := new(Index).Change(nil, acls), allowedBy(acls)
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				if q := &requests[i%len(requests)]; !authorizer.Decide(x, q).Allowed {
					b.Fatal(q)
				}
			}
		})
	}
}

// BenchmarkChange measures adding an ACL to an index of 10,000 ACLs and removing it again.
func BenchmarkChange(b *testing.B) {
	for name, acls := range manySets() {
		b.Run(name, func(b *testing.B) {
			x, one := new(Index).Change(nil, acls), slices.Clone(acls[:1])
			one[0].Host = "10.0.0.1"
			for b.Loop() {
				x.Change(nil, one).Change(one, nil)
			}
		})
	}
}

func TestDecideDoesNotAllocate(t *testing.T) {
	authorizer := Authorizer{Super: []Principal{User("broker"), User("admin")}}
	for name, acls := range manySets() {
		x, requests := new(Index).Change(nil, acls), allowedBy(acls)
		if n := testing.AllocsPerRun(10, func() {
			for i := range requests {
				if !authorizer.Decide(x, &requests[i]).Allowed {
					t.Errorf("%s: %+v", name, requests[i])
				}
			}
		}); n > 0 {
			t.Errorf("%s: %v allocations", name, n)
		}
	}
}

// TestChangeCopiesLittle verifies that adding or removing one ACL among 10,000 allocates little, so that changes do not
// affect request latency.
func TestChangeCopiesLittle(t *testing.T) {
	const runs, limit = 100, 16 << 10
	for name, acls := range manySets() {
		x, one := new(Index).Change(nil, acls), slices.Clone(acls[:1])
		one[0].Host = "10.0.0.1"
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for range runs {
			x.Change(nil, one).Change(one, nil)
		}
		runtime.ReadMemStats(&after)
		if bytes := (after.TotalAlloc - before.TotalAlloc) / (2 * runs); bytes > limit {
			t.Errorf("%s: a change allocates %d bytes", name, bytes)
		}
	}
}
