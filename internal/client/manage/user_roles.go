package manage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// DeletedUser is the result of deleting a user.
type DeletedUser struct {
	jsontype.Done
	Removable []string `json:"removable" doc:"The user's roles that have no DENY."`
}

// DeleteUser deletes all SCRAM credentials of a user, and names the roles that remain. With removeRoles, it also removes the user from
// those without a DENY. The others stay, because the same name may still log in with a certificate or a token.
func (op *Operation) DeleteUser(name string, removeRoles bool) (result DeletedUser, err error) {
	removable, denying, err := op.rolesOf(name)
	if err != nil && removeRoles {
		return result, RoleProblem(err)
	}

	// The credentials go last, so that the request can be repeated if a role cannot be changed.
	if removeRoles {
		if err := op.leaveRoles(name, removable); err != nil {
			return result, err
		}
	}

	result.Done, err = op.deleteCredentials(name, removeRoles)
	result.Removable = removable
	remaining := denying
	if !removeRoles {
		remaining = slices.Concat(removable, denying)
	}
	if len(remaining) > 0 {
		result.Warnings = append(result.Warnings,
			fmt.Sprintf("The name %s stays in these roles, which would apply to a new user: %s.", name, strings.Join(remaining, ", ")))
	}
	return result, err
}

// rolesOf returns the roles that list a user, without and with a DENY.
func (op *Operation) rolesOf(user string) (allowing, denying []string, _ error) {
	all, err := adminapi.Call[adminapi.Roles](op, op.Manager.Client, adminapi.RoleListOperation, nil)
	if err != nil {
		return nil, nil, err
	}

	for _, role := range all.Roles {
		switch {
		case !slices.Contains(role.Members, auth.User(user).String()):
		case role.Denies == 0:
			allowing = append(allowing, role.Name)
		default:
			denying = append(denying, role.Name)
		}
	}
	return allowing, denying, nil
}

// leaveRoles removes a user from roles, unless the deletion that follows would fail.
func (op *Operation) leaveRoles(user string, roles []string) error {
	trial := *op
	trial.DryRun = true
	deletion, err := trial.deleteCredentials(user, true)
	if slices.Contains(deletion.Risks, RiskSentences(resources.RiskOwnUser)[0]) {
		return failure.Invalid("", "You cannot delete your own user together with its roles, because that may need one of them. "+
			"Ask another administrator.")
	}
	if err != nil || op.DryRun {
		return err
	}

	for _, role := range roles {
		change := adminapi.RoleChange{Role: role, Remove: []string{auth.User(user).String()}}
		if _, err := adminapi.Call[adminapi.RoleChanged](op, op.Manager.Client, adminapi.RoleChangeOperation, change); err != nil {
			return RoleProblem(err)
		}
		op.LogChange(history.Event{Sentence: fmt.Sprintf("Removed %s from role %s.", change.Remove[0], role)})
	}
	return nil
}

// inheritanceWarnings names the ACLs and the roles that a new user gets with its name. A cluster may have neither feature.
func (op *Operation) inheritanceWarnings(user string) (warnings []string) {
	acls, _ := op.Manager.DescribeACLs(op)
	acls = slices.DeleteFunc(acls, func(a auth.ACL) bool { return a.Principal != auth.User(user).String() })
	if len(acls) > 0 {
		warnings = append(warnings, fmt.Sprintf("The name %s already has %s, such as: %s.", user, wording.Count(len(acls), "ACL"),
			DescribeACL(acls[0])))
	}

	allowing, denying, _ := op.rolesOf(user)
	if roles := slices.Concat(allowing, denying); len(roles) > 0 {
		warnings = append(warnings, fmt.Sprintf("The name %s is already in these roles: %s.", user, strings.Join(roles, ", ")))
	}
	return warnings
}
