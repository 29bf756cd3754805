package auth

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
)

// RoleMember states that a user or a group has a role.
type RoleMember struct {
	Role   string // without the prefix Role:
	Member string // User:alice or Group:payments
}

// maxRoleName limits the length of a role's name.
const maxRoleName = 128

// CheckRoleName returns an error unless name can be the name of a role.
func CheckRoleName(name string) error {
	invalid := func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && !strings.ContainsRune("._-", r)
	}
	if name == "" || name[0] == '.' || len(name) > maxRoleName || strings.ContainsFunc(name, invalid) {
		return fmt.Errorf("a role name has 1 to %d ASCII letters, digits, '.', '_' and '-', and does not start with '.'", maxRoleName)
	}
	return nil
}

// CheckMember returns an error unless a principal can be a member of a role.
func CheckMember(principal string) error {
	kind, name, _ := strings.Cut(principal, ":")
	switch {
	case kind != UserType && kind != GroupType:
		return errors.New("a member is User:NAME or Group:NAME")
	case name == Wildcard:
		return errors.New("* is not a wildcard here; use an ACL for User:* to match everyone")
	case !isValidName(name):
		return fmt.Errorf("a name has 1 to %d bytes of UTF-8 and no control characters", maxNameBytes)
	}
	return nil
}

// IsGroupOrRole reports whether the principal of an ACL stands for its members.
func IsGroupOrRole(principal string) bool {
	return strings.HasPrefix(principal, GroupType+":") || strings.HasPrefix(principal, RoleType+":")
}

// ChangeRoles returns a new index with the given memberships removed and added.
func (x *Index) ChangeRoles(remove, add []RoleMember) *Index {
	next := *x
	for _, m := range remove {
		next.setMember(m, false)
	}
	for _, m := range add {
		next.setMember(m, true)
	}
	return &next
}

// setMember adds or removes a membership. x must be a copy that is not in use yet.
func (x *Index) setMember(m RoleMember, isMember bool) {
	kind, name, _ := strings.Cut(m.Member, ":")
	members := x.roles.get(kind)
	roles := slices.Clone(members.get(name)) // other indexes share the slice
	switch i, found := slices.BinarySearch(roles, m.Role); {
	case isMember && !found:
		roles = slices.Insert(roles, i, m.Role)
	case !isMember && found:
		roles = slices.Delete(roles, i, i+1)
	}

	members = withKey(members, name, roles, len(roles) > 0)
	x.roles = withKey(x.roles, kind, members, members != nil)
}

// DirectRoles returns the sorted roles that list p itself as a member. The caller must not modify them.
func (x *Index) DirectRoles(p Principal) []string { return x.roles.get(p.Type).get(p.Name) }

// Membership is a group or a role that a principal belongs to.
type Membership struct {
	Type, Name string
	// Through is the group that gives the principal a role, or "" for a direct membership.
	Through string
}

// Memberships yields the groups and roles of a principal. A role appears once for each way in which the principal has it.
func (x *Index) Memberships(p Principal) iter.Seq[Membership] {
	return func(yield func(Membership) bool) { x.eachMembership(&p, yield) }
}

func (x *Index) eachMembership(p *Principal, yield func(Membership) bool) {
	for _, role := range x.DirectRoles(*p) {
		if !yield(Membership{Type: RoleType, Name: role}) {
			return
		}
	}

	groupRoles := x.roles.get(GroupType)
	for group := range p.Groups.All() {
		if !yield(Membership{Type: GroupType, Name: group}) {
			return
		}
		for _, role := range groupRoles.get(group) {
			if !yield(Membership{Type: RoleType, Name: role, Through: group}) {
				return
			}
		}
	}
}

// HasMemberships reports whether a principal belongs to any group or role.
func (x *Index) HasMemberships(p *Principal) bool {
	return p.Groups.Encode() != "" || (x.roles != nil && len(x.DirectRoles(*p)) > 0)
}

// ACLPrincipals returns the set of principals whose ACLs apply to p: itself, User:*, its groups and its roles.
func (x *Index) ACLPrincipals(p Principal) map[string]bool {
	all := map[string]bool{p.String(): true, anyUser: true}
	for m := range x.Memberships(p) {
		all[m.Type+":"+m.Name] = true
	}
	return all
}

// ExplainMembership returns a sentence on why an ACL for a group or a role applies to p, or "" for any other ACL.
func (x *Index) ExplainMembership(p Principal, a *ACL) string {
	for m := range x.Memberships(p) {
		switch {
		case m.Type+":"+m.Name != a.Principal: // not the ACL's principal
		case m.Through == "":
			return fmt.Sprintf("%s is a member of %s.", p, a.Principal)
		default:
			return fmt.Sprintf("%s is a member of %s through Group:%s.", p, a.Principal, m.Through)
		}
	}
	return ""
}

// Covers reports whether the ACL allows or denies an operation, explicitly or by implication.
func (a *ACL) Covers(op Operation) bool {
	r := rule{operation: a.Operation, permission: a.Permission}
	return r.covers(op)
}
