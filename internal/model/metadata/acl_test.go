package metadata

import (
	"math/rand/v2"
	"testing"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The incrementally updated ACL index must give the same results as a freshly built one after every change. In
// CVE-2024-27309, a DENY entry was lost.
func TestACLIndexMatchesEntries(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 7))
	e := NewEditor(Empty())
	var ids []wire.UUID
	for step := range int64(400) {
		for range r.IntN(4) {
			if len(ids) > 0 && r.IntN(3) == 0 {
				i := r.IntN(len(ids))
				if err := e.Apply(&wire.RemoveAccessControlEntryRecord{Id: ids[i]}); err != nil {
					t.Fatal(err)
				}
				ids[i] = ids[len(ids)-1]
				ids = ids[:len(ids)-1]
				continue
			}
			id := wire.UUID{0: byte(step), 1: byte(step >> 8), 2: byte(len(ids)), 3: byte(r.IntN(256))}
			record := &wire.AccessControlEntryRecord{
				Id: id, ResourceType: 2, ResourceName: string("abc*"[r.IntN(4)]), PatternType: int8(3 + r.IntN(2)),
				Principal: "User:" + string("ab*"[r.IntN(3)]),
				Host:      "*", Operation: int8(2 + r.IntN(3)), PermissionType: int8(2 + r.IntN(2)),
			}
			if err := e.Apply(record); err != nil {
				t.Fatal(err)
			}
			ids = append(ids, id)
		}
		image, _ := e.Publish(step, 1)
		var all []auth.ACL
		for a := range image.ACLs() {
			all = append(all, a.Entry())
		}
		fresh := new(auth.Index).Change(nil, all)
		if image.ACLIndex().Len() != len(all) {
			t.Fatalf("%d entries in the index, %d in the image", image.ACLIndex().Len(), len(all))
		}
		for _, name := range []string{"a", "bb", "cab", "*"} {
			for _, user := range []string{"a", "b", "c"} {
				q := auth.Request{Principal: auth.User(user), Operation: auth.Read, Resource: auth.Topic, Name: name}
				if got, want := image.ACLIndex().Decide(&q), fresh.Decide(&q); got.Allowed != want.Allowed || got.NoACLs != want.NoACLs {
					t.Fatalf("%+v: %+v, want %+v", q, got, want)
				}
			}
		}
	}
}

func TestACLFilter(t *testing.T) {
	text := func(s string) *string { return &s }
	literal := &ACL{ResourceType: 2, ResourceName: "orders", PatternType: 3, Principal: "User:a", Host: "*", Operation: 3, Permission: 3}
	prefixed := &ACL{ResourceType: 2, ResourceName: "ord", PatternType: 4, Principal: "User:a", Host: "*", Operation: 3, Permission: 3}
	wildcard := &ACL{ResourceType: 2, ResourceName: "*", PatternType: 3, Principal: "User:*", Host: "10.0.0.1", Operation: 2, Permission: 2}
	all := ACLFilter{ResourceType: 1, PatternType: 1, Operation: 1, Permission: 1}
	with := func(change func(*ACLFilter)) ACLFilter { f := all; change(&f); return f }
	for what, tc := range map[string]struct {
		f    ACLFilter
		want [3]bool
	}{
		"everything":      {all, [3]bool{true, true, true}},
		"another type":    {with(func(f *ACLFilter) { f.ResourceType = 3 }), [3]bool{}},
		"a name":          {with(func(f *ACLFilter) { f.ResourceName = text("ord") }), [3]bool{false, true, false}},
		"a literal name":  {with(func(f *ACLFilter) { f.ResourceName, f.PatternType = text("ord"), 3 }), [3]bool{}},
		"what applies":    {with(func(f *ACLFilter) { f.ResourceName, f.PatternType = text("orders"), 2 }), [3]bool{true, true, true}},
		"what applies to": {with(func(f *ACLFilter) { f.ResourceName, f.PatternType = text("or"), 2 }), [3]bool{false, false, true}},
		"prefixed ones":   {with(func(f *ACLFilter) { f.PatternType = 4 }), [3]bool{false, true, false}},
		"a principal":     {with(func(f *ACLFilter) { f.Principal = text("User:a") }), [3]bool{true, true, false}},
		"a host":          {with(func(f *ACLFilter) { f.Host = text("10.0.0.1") }), [3]bool{false, false, true}},
		"an operation":    {with(func(f *ACLFilter) { f.Operation = 3 }), [3]bool{true, true, false}},
		"a permission":    {with(func(f *ACLFilter) { f.Permission = 2 }), [3]bool{false, false, true}},
	} {
		if got := [3]bool{tc.f.Matches(literal), tc.f.Matches(prefixed), tc.f.Matches(wildcard)}; got != tc.want {
			t.Errorf("%s: %v, want %v", what, got, tc.want)
		}
	}
}
