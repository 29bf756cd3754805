package controller

import (
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Limits on roles, which every node holds in memory and consults for every request.
const (
	maxRoleMembers    = 50_000 // of all roles together
	maxMembersPerRole = 5000   // so that one batch can delete a role
	maxRolesPerMember = 200
)

// checkACLPrincipal rejects an ACL for a group or a role that would not be enforced.
func (d *decision) checkACLPrincipal(principal string) *apiError {
	if !auth.IsGroupOrRole(principal) {
		return nil
	}
	if !d.image.HasOwnFormats() { // Kafka would store the ACL and ignore it
		return reject(wire.InvalidRequest, "%s", metadata.OwnFormatsRequired("ACLs for groups and roles"))
	}

	err := auth.CheckMember(principal)
	if role, ok := strings.CutPrefix(principal, auth.RoleType+":"); ok {
		err = auth.CheckRoleName(role)
	}
	if err != nil {
		return reject(wire.InvalidRequest, "Invalid principal: %v.", err)
	}
	return nil
}

// ChangeRole adds and removes members of a role. The caller must have authorized the request.
func (c *Controller) ChangeRole(req adminapi.RoleChange) (adminapi.RoleChanged, error) {
	if err := checkRoleChange(&req); err != nil {
		return adminapi.RoleChanged{}, err
	}
	return decide(c, func(d *decision) (changed adminapi.RoleChanged, err error) {
		if !d.image.HasOwnFormats() {
			return changed, wire.Errorf(wire.InvalidRequest, "%s", metadata.OwnFormatsRequired("roles"))
		}

		members := d.image.MembersOf(req.Role)
		isMember := func(principal string) bool {
			_, found := slices.BinarySearch(members, principal)
			return found
		}

		// Adding a current member is a no-op, whereas removing a principal that is not a member is an error.
		changed.Added = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(req.Add))), isMember)
		changed.Removed = slices.Compact(slices.Sorted(slices.Values(req.Remove)))
		if req.Delete {
			if len(members) == 0 {
				return changed, wire.Errorf(wire.ResourceNotFound, "Role %s has no members.", req.Role)
			}
			changed.Removed = members
		}

		for _, member := range changed.Removed {
			if !isMember(member) {
				return changed, wire.Errorf(wire.ResourceNotFound, "%s is not a member of role %s.", member, req.Role)
			}
			d.add(&wire.RoleMemberRecord{Role: req.Role, Member: member, Removed: true})
		}
		for _, member := range changed.Added {
			p, _ := auth.ParsePrincipal(member) // validated by checkRoleChange
			if len(d.image.ACLIndex().DirectRoles(p)) >= maxRolesPerMember {
				return changed, wire.Errorf(wire.PolicyViolation, "%s already has %d roles, which is the limit.", member, maxRolesPerMember)
			}
			d.add(&wire.RoleMemberRecord{Role: req.Role, Member: member})
		}

		growth := len(changed.Added) - len(changed.Removed)
		if len(members)+growth > maxMembersPerRole || d.image.RoleMemberCount()+growth > maxRoleMembers {
			return changed, wire.Errorf(wire.PolicyViolation, "A role can have %d members, and all roles together %d. Use groups for more users.",
				maxMembersPerRole, maxRoleMembers)
		}
		return changed, nil
	})
}

func checkRoleChange(req *adminapi.RoleChange) error {
	if err := auth.CheckRoleName(req.Role); err != nil {
		return wire.Errorf(wire.InvalidRequest, "Invalid role: %v.", err)
	}

	members := slices.Concat(req.Add, req.Remove)
	if req.Delete == (len(members) > 0) {
		return wire.Errorf(wire.InvalidRequest, "Either name the members to add or remove, or delete the role.")
	}

	for _, member := range members {
		if err := auth.CheckMember(member); err != nil {
			return wire.Errorf(wire.InvalidRequest, "Invalid member %.100q: %v.", member, err)
		}
	}
	if slices.ContainsFunc(req.Add, func(member string) bool { return slices.Contains(req.Remove, member) }) {
		return wire.Errorf(wire.InvalidRequest, "A member cannot be both added and removed.")
	}
	return nil
}
