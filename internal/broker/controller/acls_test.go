package controller

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestACLsAreCreatedAndDeleted(t *testing.T) {
	f := newFixture(t)
	f.start(1)
	acl := func(change func(*wire.CreateAclsRequestAclCreation)) wire.CreateAclsRequestAclCreation {
		a := wire.CreateAclsRequestAclCreation{
			ResourceType: 2, ResourceName: "t", ResourcePatternType: 3, Principal: "User:a", Host: "*", Operation: 3, PermissionType: 3,
		}
		change(&a)
		return a
	}
	type creation = wire.CreateAclsRequestAclCreation
	same := func(*creation) {}
	create := func(creations ...creation) []wire.CreateAclsResponseAclCreationResult {
		t.Helper()
		resp, err := f.c.CreateAcls(Caller{}, &wire.CreateAclsRequest{Creations: creations})
		if err != nil || len(resp.Results) != len(creations) {
			t.Fatal(resp, err)
		}
		return resp.Results
	}
	results := create(acl(same), acl(same), acl(func(a *creation) { a.Operation = 4 }),
		acl(func(a *creation) {
			a.ResourceType = 1
		}), acl(func(a *creation) { a.ResourcePatternType = 2 }), acl(func(a *creation) { a.Operation = 1 }),
		acl(func(a *creation) {
			a.PermissionType = 1
		}), acl(func(a *creation) { a.ResourceName = "" }), acl(func(a *creation) { a.ResourceType = 4 }),
		acl(func(a *creation) { a.Principal = "alice" }), acl(func(a *creation) { a.Host = "10.0.0.0/33" }))
	for i, r := range results {
		if rejected := i > 2; (r.ErrorCode == wire.InvalidRequest) != rejected || (r.ErrorMessage != nil) != rejected {
			t.Errorf("%d: %+v", i, r)
		}
	}
	create(acl(same))
	index := f.image().ACLIndex()
	if q := (auth.Request{Principal: auth.User("a"), Operation: auth.Read, Resource: auth.Topic, Name: "t"}); index.Len() != 2 ||
		!index.Decide(&q).Allowed {
		t.Errorf("%d entries, want 2 that allow", index.Len())
	}
	every := wire.DeleteAclsRequestDeleteAclsFilter{ResourceTypeFilter: 1, PatternTypeFilter: 1, Operation: 1, PermissionType: 1}
	reading := every
	reading.Operation = 3
	resp, err := f.c.DeleteAcls(Caller{}, &wire.DeleteAclsRequest{
		Filters: []wire.DeleteAclsRequestDeleteAclsFilter{reading, every, {ResourceTypeFilter: 3}},
	})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []int{1, 2, 0} {
		if got := len(resp.FilterResults[i].MatchingAcls); got != want {
			t.Errorf("filter %d deleted %d entries, want %d", i, got, want)
		}
	}
	if n := f.image().ACLIndex().Len(); n != 0 {
		t.Errorf("%d entries are left", n)
	}
}
