package console

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/monitor/history"
	"github.com/brolga-io/brolga/internal/wire"
	"github.com/brolga-io/brolga/internal/wording"
)

func (c *call) listRoles() (view.RoleList, error) {
	all, err := adminapi.Call[adminapi.Roles](c, c.k.Client, adminapi.RoleListOperation, nil)
	if err != nil {
		return view.RoleList{}, roleProblem(err)
	}
	list := view.RoleList{Command: c.k.brolgaCommand("role", "list").String()}
	for _, r := range all.Roles {
		list.Roles = append(list.Roles, view.AccessRole(r))
	}
	return list, nil
}

// roleMembers returns the memberships that are needed to evaluate some ACLs. A cluster that does not support roles has none.
func (k *managed) roleMembers(ctx context.Context, acls []auth.ACL) (members []auth.RoleMember, _ error) {
	if !slices.ContainsFunc(acls, func(a auth.ACL) bool { return strings.HasPrefix(a.Principal, auth.RoleType+":") }) {
		return nil, nil
	}
	all, err := adminapi.Call[adminapi.Roles](ctx, k.Client, adminapi.RoleListOperation, nil)
	switch {
	case adminapi.IsUnsupported(err):
		return nil, nil
	case err != nil:
		return nil, roleProblem(err)
	}
	for _, r := range all.Roles {
		for _, member := range r.Members {
			members = append(members, auth.RoleMember{Role: r.Name, Member: member})
		}
	}
	return members, nil
}

func (c *call) changeRole(in view.RoleChange) (jsontype.Done, error) {
	if len(in.Members) == 0 {
		return jsontype.Done{}, failure.Invalid("members", "Enter at least one member.")
	}
	for _, member := range in.Members {
		if err := auth.CheckMember(member); err != nil {
			return jsontype.Done{}, failure.Invalid("members", fmt.Sprintf("Invalid member %.100q: %v.", member, err))
		}
	}
	members := wording.Clip(strings.Join(in.Members, ", "), 200)
	if in.Remove {
		sentence := fmt.Sprintf("Removed %s from role %s.", members, in.Name)
		return c.applyRoleChange(adminapi.RoleChange{Role: in.Name, Remove: in.Members}, "remove", sentence)
	}
	return c.applyRoleChange(adminapi.RoleChange{Role: in.Name, Add: in.Members}, "add", fmt.Sprintf("Added %s to role %s.", members, in.Name))
}

func (c *call) deleteRole() (jsontype.Done, error) {
	name := c.pathValue("role")
	return c.applyRoleChange(adminapi.RoleChange{Role: name, Delete: true}, "delete", fmt.Sprintf("Removed all members of role %s.", name))
}

// applyRoleChange makes a change. verb is the equivalent subcommand of brolga role.
func (c *call) applyRoleChange(q adminapi.RoleChange, verb, sentence string) (jsontype.Done, error) {
	if err := auth.CheckRoleName(q.Role); err != nil {
		return jsontype.Done{}, failure.Invalid("name", fmt.Sprintf("Invalid role: %v.", err))
	}
	line := c.k.brolgaCommand("role", verb).on(slices.Concat([]string{q.Role}, q.Add, q.Remove)...)
	done := jsontype.Done{DryRun: c.dryRun, Message: sentence, Command: line.String()}
	if c.dryRun {
		return done, nil
	}
	if _, err := adminapi.Call[adminapi.RoleChanged](c, c.k.Client, adminapi.RoleChangeOperation, q); err != nil {
		return jsontype.Done{}, roleProblem(err)
	}
	c.logChange(history.Event{Sentence: sentence})
	return done, nil
}

func roleProblem(err error) error {
	rejected, ok := errors.AsType[*wire.Error](err)
	switch {
	case !ok:
		return err
	case adminapi.IsUnsupported(err):
		return &failure.Error{
			Status: http.StatusNotImplemented, Code: kerr.UnsupportedVersion.Message,
			Message: "Apache Kafka and earlier releases of brolga do not support roles.",
		}
	case errors.Is(err, wire.SecurityDisabled):
		return errNoAuthorizer()
	case errors.Is(err, wire.ClusterAuthorizationFailed):
		return failure.Forbidden(rejected.Message)
	case errors.Is(err, wire.ResourceNotFound):
		return failure.NotFound(rejected.Message)
	case errors.Is(err, wire.InvalidRequest), errors.Is(err, wire.PolicyViolation):
		return failure.Invalid("", rejected.Message)
	}
	return &failure.Error{Status: http.StatusBadGateway, Code: failure.CodeNotAvailable, Message: rejected.Message}
}

// parseGroups parses view.AccessQuery.Groups.
func parseGroups(text string) (groups auth.Groups, _ error) {
	if text = strings.TrimRight(text, ", "); text == "" {
		return groups, nil
	}
	r := csv.NewReader(strings.NewReader(text))
	r.TrimLeadingSpace = true
	names, err := r.Read()
	for i, name := range names {
		names[i] = strings.TrimPrefix(strings.TrimSpace(name), auth.GroupType+":")
	}
	if err == nil {
		groups, err = auth.NewGroups(names...)
	}
	if err != nil {
		return groups, failure.Invalid("groups", fmt.Sprintf("Invalid groups: %v.", err))
	}
	return groups, nil
}
