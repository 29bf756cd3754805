package roles

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/cli/admin"
	"github.com/brolga-io/brolga/internal/cli/inspect"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// requestTimeout exceeds the time for which a broker waits for a controller by default.
const requestTimeout = 40 * time.Second

// tool holds the state of one invocation.
type tool struct {
	env        *process.Env
	connection inspect.ConnectionArgs
	view       *inspect.ClusterView
	ctx        context.Context
	json, yes  bool
}

// Run runs `brolga role`.
func Run(env *process.Env, args []string) int {
	t := &tool{env: env}
	list := t.command("list [ROLE]", "list roles and their members",
		"Lists the roles that have members or ACLs. To see a role's ACLs, run kafka-acls --list --principal Role:ROLE.",
		cobra.MaximumNArgs(1), t.list)
	list.Flags().BoolVar(&t.json, "json", false, "print the roles as JSON")
	add := t.command("add ROLE MEMBER...", "add users and groups to a role",
		"Adds members, such as User:alice or Group:payments, to a role. The first member creates the role.",
		cobra.MinimumNArgs(2), func(args []string) error { return t.change(adminapi.RoleChange{Role: roleName(args), Add: args[1:]}) })
	remove := t.command("remove ROLE MEMBER...", "remove members from a role",
		"Removes members from a role. This also applies to their open connections.",
		cobra.MinimumNArgs(2), func(args []string) error {
			return t.change(adminapi.RoleChange{Role: roleName(args), Remove: args[1:]})
		})
	deleteRole := t.command("delete ROLE", "remove all members of a role",
		"Removes all members of a role. Its ACLs remain, and apply to any members that are added later.", cobra.ExactArgs(1), t.delete)
	deleteRole.Flags().BoolVarP(&t.yes, "yes", "y", false, "proceed without asking")

	cmd := &cobra.Command{Use: "role", Long: "Manages roles: sets of users and groups that ACLs name as Role:NAME.", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_ = cmd.Help() // it only fails if the output does
			return &process.ExitError{Code: 1}
		}}
	cmd.AddCommand(list, add, remove, deleteRole, t.explainCommand())
	return admin.RunCommand(env, cmd, args)
}

// roleName returns the role in the first argument, which may be written as in an ACL.
func roleName(args []string) string { return strings.TrimPrefix(args[0], auth.RoleType+":") }

func (t *tool) command(use, short, about string, args cobra.PositionalArgs, run func(args []string) error) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, Long: about, Args: args, DisableFlagsInUseLine: true}
	cmd.RunE = func(_ *cobra.Command, args []string) (err error) {
		if !t.connection.Given() {
			return errors.New("--bootstrap-server is required, for example --bootstrap-server localhost:9092")
		}
		if t.view, err = t.connection.Open(t.env, adminapi.ClientOptions()...); err != nil {
			return err
		}
		defer t.view.Close()
		t.ctx = t.env.UntilStopped()
		err = run(args)
		return cmp.Or(t.env.Stopped(), err)
	}
	cmd.Flags().SortFlags = false
	t.connection.Register(cmd)
	return cmd
}

// call runs an operation on any broker.
func call[T any](t *tool, operation string, arguments any) (*T, error) {
	ctx, cancel := context.WithTimeout(t.ctx, requestTimeout)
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
	case t.json:
		return admin.PrintJSON(t.env, all)
	case len(all.Roles) == 0:
		t.env.Outln("There are no roles. Create one with: brolga role add ROLE User:NAME")
		return nil
	}
	rows := []string{"ROLE\tALLOW-ACLS\tDENY-ACLS\tMEMBERS"}
	for _, r := range all.Roles {
		rows = append(rows, fmt.Sprintf("%s\t%d\t%d\t%s", r.Name, r.Allows, r.Denies, joined(r.Members)))
	}
	admin.PrintTable(t.env, rows)
	return nil
}

func joined(names []string) string { return cmp.Or(strings.Join(names, ", "), "none") }

func (t *tool) delete(args []string) error {
	role := roleName(args)
	question := fmt.Sprintf("Remove all members of role %s? Its ALLOW and DENY ACLs will no longer apply to them.", role)
	if err := admin.Confirm(t.ctx, t.env, t.yes, question); err != nil {
		return err
	}
	return t.change(adminapi.RoleChange{Role: role, Delete: true})
}

func (t *tool) change(q adminapi.RoleChange) error {
	changed, err := call[adminapi.RoleChanged](t, adminapi.RoleChangeOperation, q)
	switch {
	case err != nil:
		return err
	case len(changed.Added) > 0:
		t.env.Outf("Added %s to role %s.\n", joined(changed.Added), q.Role)
	case len(changed.Removed) > 0:
		t.env.Outf("Removed %s from role %s.\n", joined(changed.Removed), q.Role)
	default:
		t.env.Outf("Role %s already has these members.\n", q.Role)
	}
	return nil
}
