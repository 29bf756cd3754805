package console

import (
	"encoding/csv"
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (c *call) listRoles() (view.RoleList, error) {
	all, err := adminapi.Call[adminapi.Roles](c, c.cluster.Client, adminapi.RoleListOperation, nil)
	if err != nil {
		return view.RoleList{}, manage.RoleProblem(err)
	}

	list := view.RoleList{Command: c.cluster.BrolgaCommand("role", "list").String()}
	for _, r := range all.Roles {
		list.Roles = append(list.Roles, view.AccessRole(r))
	}
	return list, nil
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

	line := c.cluster.BrolgaCommand("role", verb).On(slices.Concat([]string{q.Role}, q.Add, q.Remove)...)
	done := jsontype.Done{DryRun: c.DryRun, Message: sentence, Command: line.String()}
	if c.DryRun {
		return done, nil
	}

	if _, err := adminapi.Call[adminapi.RoleChanged](c, c.cluster.Client, adminapi.RoleChangeOperation, q); err != nil {
		return jsontype.Done{}, manage.RoleProblem(err)
	}
	c.LogChange(history.Event{Sentence: sentence})
	return done, nil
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
