package metadata

import (
	"cmp"
	"iter"
	"strings"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func compareRoleMembers(a, b auth.RoleMember) int {
	return cmp.Or(strings.Compare(a.Role, b.Role), strings.Compare(a.Member, b.Member))
}

// RoleMembers yields the members of all roles, sorted by role and member. A role exists as long as it has members.
func (i *Image) RoleMembers() iter.Seq[auth.RoleMember] {
	return func(yield func(auth.RoleMember) bool) {
		for m := range treeAll(&i.roles) {
			if !yield(m) {
				return
			}
		}
	}
}

// MembersOf returns the sorted members of a role.
func (i *Image) MembersOf(role string) []string {
	var members []string
	for m := range treeFrom(&i.roles, auth.RoleMember{Role: role}) {
		if m.Role != role {
			break
		}
		members = append(members, m.Member)
	}
	return members
}

// RoleMemberCount returns the number of members of all roles together.
func (i *Image) RoleMemberCount() int { return i.roles.len() }

// setRoleMember also replaces the ACL index, which invalidates everything that was derived from the previous one.
func (e *Editor) setRoleMember(r *wire.RoleMemberRecord) {
	m := auth.RoleMember{Role: r.Role, Member: r.Member}
	if r.Removed {
		treeRemove(&e.next.roles, e.owner, m)
		e.next.aclIndex = e.next.aclIndex.ChangeRoles([]auth.RoleMember{m}, nil)
		return
	}
	treeSet(&e.next.roles, e.owner, m, struct{}{})
	e.next.aclIndex = e.next.aclIndex.ChangeRoles(nil, []auth.RoleMember{m})
}
