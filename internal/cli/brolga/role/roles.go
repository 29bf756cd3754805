package role

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// requestTimeout exceeds the time for which a broker waits for a controller by default.
const requestTimeout = 40 * time.Second

// tool holds the state of one invocation.
type tool struct {
	env  *process.Env
	cli  *native.Call
	view *nodeinfo.ClusterView
	ctx  context.Context
}

// Command returns `brolga role`.
func Command(env *process.Env) *cobra.Command {
	t := &tool{env: env}
	list := t.command(t.list, native.Spec{
		Use: "list [ROLE]", Short: "List roles and their members",
		Long:    "Lists the roles that have members or ACLs. To see a role's ACLs, run brolga acl list --principal Role:ROLE.",
		Example: "brolga role list",
		Args:    cobra.MaximumNArgs(1), Complete: []native.Names{native.Roles},
	})

	add := t.command(t.add, native.Spec{
		Use: "add ROLE MEMBER...", Short: "Add users and groups to a role",
		Long:    "Adds members, such as User:alice or Group:payments, to a role. The first member creates the role.",
		Example: "brolga role add readers User:alice Group:payments",
		Args:    cobra.MinimumNArgs(2), Complete: []native.Names{native.Roles, principals},
	})

	remove := t.command(t.remove, native.Spec{
		Use: "remove ROLE MEMBER...", Short: "Remove members from a role",
		Long:    "Removes members from a role. This also applies to their open connections.",
		Example: "brolga role remove readers User:alice",
		Args:    cobra.MinimumNArgs(2), Complete: []native.Names{native.Roles, principals}, Effect: native.Destroys,
	})

	deleteRole := t.command(t.remove, native.Spec{
		Use: "delete ROLE", Short: "Remove all members of a role",
		Long:    "Removes all members of a role. Its ACLs remain, and apply to any members that are added later.",
		Example: "brolga role delete readers --dry-run",
		Args:    cobra.ExactArgs(1), Complete: []native.Names{native.Roles}, Effect: native.Destroys,
	})

	cmd := native.Family("role", "Manage roles, and explain a user's access", list, add, t.explainCommand(), remove, deleteRole)
	cmd.Long = "Manages roles: sets of users and groups that ACLs name as Role:NAME."
	return cmd
}

// principals lists the SCRAM users as members.
func principals(ctx context.Context, c *native.Call) ([]string, error) {
	users, err := native.Users(ctx, c)
	for i, user := range users {
		users[i] = auth.User(user).String()
	}
	return users, err
}

// roleName returns the role in the first argument, which may be written as in an ACL.
func roleName(args []string) string { return strings.TrimPrefix(args[0], auth.RoleType+":") }

func (t *tool) command(run func(args []string) error, spec native.Spec) *cobra.Command {
	spec.Connect = native.Cluster
	spec.Run = func(c *native.Call, args []string) (err error) {
		if t.view, err = c.Open(); err != nil {
			return err
		}
		t.cli, t.env, t.ctx = c, c.Env, c.Context()
		return run(args)
	}
	return native.New(t.env, spec)
}

// call runs an operation on any broker.
func call[T any](t *tool, operation string, arguments any) (*T, error) {
	ctx, cancel := context.WithTimeout(t.ctx, t.cli.TimeoutOr(requestTimeout))
	defer cancel()
	return adminapi.Call[T](ctx, t.view.Client, operation, arguments)
}

func (t *tool) list(args []string) error {
	all, err := call[adminapi.Roles](t, adminapi.RoleListOperation, nil)
	if err != nil {
		return err
	}

	if len(args) > 0 {
		all.Roles = slices.DeleteFunc(all.Roles, func(r adminapi.Role) bool { return r.Name != roleName(args) })
		if len(all.Roles) == 0 {
			return fmt.Errorf("Role %s has no members and no ACLs.", roleName(args))
		}
	}

	switch {
	case t.cli.JSON:
		return t.cli.Result(all)
	case len(all.Roles) == 0:
		t.env.Outln("There are no roles. Create one with: brolga role add ROLE User:NAME")
		return nil
	}

	var rows [][]string
	for _, r := range all.Roles {
		rows = append(rows, []string{r.Name, fmt.Sprint(r.Allows), fmt.Sprint(r.Denies), nameList(r.Members)})
	}
	t.cli.Table([]string{"ROLE", "ALLOW-ACLS", "DENY-ACLS", "MEMBERS"}, rows)
	return nil
}

// nameList returns a list of names that is safe to print, or "none".
func nameList(names []string) string { return cmp.Or(strings.Join(names, ", "), "none") }

func (t *tool) add(args []string) error {
	return t.change(adminapi.RoleChange{Role: roleName(args), Add: args[1:]})
}

// remove removes the members that follow the role or, if there are none, all of them.
func (t *tool) remove(args []string) error {
	req := adminapi.RoleChange{Role: roleName(args), Remove: args[1:], Delete: len(args) == 1}
	if t.cli.DryRun {
		if err := t.preview(req); err != nil {
			return err
		}
	}

	members := cmp.Or(strings.Join(req.Remove, ", "), "all members")
	question := fmt.Sprintf("Remove %s from role %s? Its ALLOW and DENY ACLs will no longer apply to them.", members, req.Role)
	if proceed, err := t.cli.Confirm(question); !proceed {
		return err
	}
	return t.change(req)
}

// preview prints the members that req would remove.
func (t *tool) preview(req adminapi.RoleChange) error {
	all, err := call[adminapi.Roles](t, adminapi.RoleListOperation, nil)
	if err != nil {
		return err
	}

	i := slices.IndexFunc(all.Roles, func(r adminapi.Role) bool { return r.Name == req.Role && len(r.Members) > 0 })
	if i < 0 {
		return fmt.Errorf("Role %s has no members.", req.Role)
	}

	if req.Delete {
		req.Remove = all.Roles[i].Members
	}
	for _, member := range req.Remove {
		if !slices.Contains(all.Roles[i].Members, member) {
			return fmt.Errorf("%s is not a member of role %s.", member, req.Role)
		}
	}

	t.setResult(req.Role, nil, req.Remove)
	t.env.Outf("Would remove %s from role %s.\n", nameList(req.Remove), req.Role)
	return nil
}

func (t *tool) setResult(role string, added, removed []string) {
	t.cli.Set("role", role)
	t.cli.Set("added", added)
	t.cli.Set("removed", removed)
	t.cli.Set("changed", !t.cli.DryRun && len(added)+len(removed) > 0)
}

func (t *tool) change(req adminapi.RoleChange) error {
	changed, err := call[adminapi.RoleChanged](t, adminapi.RoleChangeOperation, req)
	switch {
	case err != nil:
		return err
	case len(changed.Added) > 0:
		t.env.Outf("Added %s to role %s.\n", nameList(changed.Added), req.Role)
	case len(changed.Removed) > 0:
		t.env.Outf("Removed %s from role %s.\n", nameList(changed.Removed), req.Role)
	default:
		t.env.Outf("Role %s already has these members.\n", req.Role)
	}

	t.setResult(req.Role, changed.Added, changed.Removed)
	return nil
}
