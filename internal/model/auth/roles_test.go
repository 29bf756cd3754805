package auth

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// TestMembershipsActLikeTheUsersOwnACLs compares each decision with that for ACLs which name the user instead.
func TestMembershipsActLikeTheUsersOwnACLs(t *testing.T) {
	names := rapid.SampledFrom([]string{"a", "b", "c"}) // shared by users, groups and roles, which must not be confused
	principals := func(kinds ...string) *rapid.Generator[string] {
		return rapid.Custom(func(t *rapid.T) string { return rapid.SampledFrom(kinds).Draw(t, "type") + ":" + names.Draw(t, "name") })
	}
	members := rapid.SliceOf(rapid.Custom(func(t *rapid.T) RoleMember {
		return RoleMember{names.Draw(t, "role"), principals(UserType, GroupType).Draw(t, "member")}
	}))
	rapid.Check(t, func(t *rapid.T) {
		groups, added, removed := rapid.SliceOf(names).Draw(t, "groups"), members.Draw(t, "added"), members.Draw(t, "removed")
		own := map[string]bool{"User:a": true}
		for _, g := range groups {
			own["Group:"+g] = true
		}
		for _, m := range added {
			if own[m.Member] && !slices.Contains(removed, m) {
				own["Role:"+m.Role] = true
			}
		}
		index, model := new(Index).ChangeRoles(nil, added).ChangeRoles(removed, nil), new(Index)
		user := User("a")
		user.Groups, _ = NewGroups(groups...)
		for range 8 {
			acl := ACL{
				ResourceType: Topic, PatternType: rapid.SampledFrom([]PatternType{Literal, Prefixed}).Draw(t, "pattern"),
				ResourceName: rapid.SampledFrom([]string{"t", "tu", "*"}).Draw(t, "topic"), Host: Wildcard, Operation: Write,
				Principal:  principals(UserType, GroupType, RoleType).Draw(t, "principal"),
				Permission: rapid.SampledFrom([]Permission{Allow, Deny}).Draw(t, "permission"),
			}
			index = index.Change(nil, []ACL{acl})
			if own[acl.Principal] {
				acl.Principal = "User:a"
				model = model.Change(nil, []ACL{acl})
			}
			for _, topic := range []string{"t", "tu", "tuv", "x"} {
				q := Request{Principal: user, Operation: Write, Resource: Topic, Name: topic}
				plain := Request{Principal: User("a"), Operation: Write, Resource: Topic, Name: topic}
				if index.Decide(&q).Allowed != model.Decide(&plain).Allowed || index.AnyAllowed(q) != model.AnyAllowed(plain) {
					t.Fatalf("%s: got %+v and %t", topic, index.Decide(&q), index.AnyAllowed(q))
				}
			}
		}
	})
}

func FuzzDecodeGroups(f *testing.F) {
	for _, seed := range []string{"", "a\nb\n", "b\na\na\n", "a", "\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		groups, err := DecodeGroups(text)
		if err != nil {
			return
		}
		again, err := DecodeGroups(groups.Encode())
		if err != nil {
			t.Fatalf("%q: decoding %q: %v", text, groups.Encode(), err)
		}
		if again != groups {
			t.Errorf("%q: %q came back as %q", text, groups.Encode(), again.Encode())
		}
		if !groups.Reported() {
			t.Errorf("%q: the decoded groups do not count as reported", text)
		}
	})
}
