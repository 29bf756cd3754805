package user

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/native/flagtype"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// passwordVariable differs from BROLGA_SASL_PASSWORD, so that a new user never gets the administrator's password by accident.
const passwordVariable = "BROLGA_USER_PASSWORD"

const passwordHelp = "The password comes from --password-file, or else from $" + passwordVariable + ", or else from a prompt. No flag " +
	"takes the password itself, because other users of a machine can see command lines."

// Command returns brolga user.
func Command(env *process.Env) *cobra.Command {
	return native.Family("user", "Manage users and their SCRAM passwords",
		userList(env), userCreate(env), userSetPassword(env), userDelete(env))
}

func userList(env *process.Env) *cobra.Command {
	return native.New(env, native.Spec{
		Use: "list", Aliases: []string{"ls"}, Short: "List the users that have SCRAM credentials", Connect: native.Cluster,
		Example: "brolga user list",
		Run: action.Connected(func(c action.Call, _ []string) error {
			list, err := c.Cluster.Users()
			if err != nil {
				return err
			}

			var rows [][]string
			for _, u := range list.Users {
				rows = append(rows, action.Row(u.Name, mechanismsOf(u.Credentials)))
			}
			return c.Print(list.Users, func() { c.List([]string{"USER", "MECHANISMS"}, rows, "No user has SCRAM credentials.") })
		}),
	})
}

func mechanismsOf(credentials []manage.ScramCredential) string {
	var names []string
	for _, credential := range credentials {
		names = append(names, string(credential.Mechanism))
	}
	return strings.Join(names, ", ")
}

// credentialsOf returns nil if the user does not exist.
func credentialsOf(list manage.UserList, user string) []manage.ScramCredential {
	if i := slices.IndexFunc(list.Users, func(u manage.User) bool { return u.Name == user }); i >= 0 {
		return list.Users[i].Credentials
	}
	return nil
}

type passwordFlags struct {
	file      string
	mechanism manage.ScramMechanism
}

func (f *passwordFlags) register(env *process.Env, cmd *cobra.Command, mechanismUsage string) {
	cmd.Flags().StringVar(&f.file, "password-file", "", "`file` with the user's password, or - for standard input")
	flagtype.ChoiceFlag(env, cmd, &f.mechanism, "mechanism", mechanismUsage, auth.ScramSHA512, auth.ScramSHA256)
}

func userCreate(env *process.Env) *cobra.Command {
	var flags passwordFlags
	var ifNotExists bool
	cmd := native.New(env, native.Spec{
		Use: "create USER", Short: "Create a user", Connect: native.Cluster, Effect: native.Changes, Args: cobra.ExactArgs(1),
		Long:    "Create a user who logs in with SCRAM. Use brolga acl create to grant permissions.\n\n" + passwordHelp,
		Example: "brolga user create alice\nbrolga user create shop --password-file shop.password",
		Run: action.Connected(func(c action.Call, args []string) error {
			user := args[0]
			list, err := c.Cluster.Users()
			switch exists := credentialsOf(list, user) != nil; {
			case err != nil:
				return err
			case exists && ifNotExists:
				return c.Report(&action.Change{Message: "User " + user + " already exists, and was left as it is."})
			case exists:
				return fmt.Errorf("user %s already exists; to change the password, use brolga user set-password", user)
			}

			return storePassword(c, user, flags, c.Cluster.CreateUser)
		}),
	})
	flags.register(env, cmd, "`mechanism`, by default the strongest that is enabled")
	cmd.Flags().BoolVar(&ifNotExists, "if-not-exists", false, "succeed if the user exists, without changing the password")
	return cmd
}

func userSetPassword(env *process.Env) *cobra.Command {
	var flags passwordFlags
	cmd := native.New(env, native.Spec{
		Use: "set-password USER", Short: "Change the password of a user", Connect: native.Cluster, Effect: native.Changes,
		Args: cobra.ExactArgs(1), Complete: []native.Names{native.Users},
		Long:    "Change the password for all mechanisms that a user has, so that the old password no longer works.\n\n" + passwordHelp,
		Example: "brolga user set-password alice\nbrolga user set-password shop --password-file shop.password",
		Run: action.Connected(func(c action.Call, args []string) error {
			list, err := c.Cluster.Users()
			if err != nil {
				return err
			}

			if credentialsOf(list, args[0]) == nil {
				return c.Cluster.AdviseOnUser(args[0], "does not exist; use brolga user create")
			}
			return storePassword(c, args[0], flags, c.Cluster.SetPassword)
		}),
	})
	flags.register(env, cmd, "`mechanism` to add to those that the user has")
	return cmd
}

// storePassword obtains a new password, passes it to store, and reports the result.
func storePassword(c action.Call, user string, flags passwordFlags, store func(manage.NewPassword) (jsontype.Done, error)) error {
	password, err := newPassword(c, user, flags.file)
	if err != nil {
		return err
	}
	done, err := store(manage.NewPassword{Name: user, Mechanism: flags.mechanism, Password: password})
	if err != nil {
		return err
	}

	change := &action.Change{Message: done.Message, Changed: true}
	change.Warnings = done.Warnings
	change.Add(action.NamedResult{Name: user})
	return c.Report(change)
}

// newPassword asks twice for a password that is typed.
func newPassword(c action.Call, user, file string) (string, error) {
	password, err := c.Secret(file, passwordVariable, "New password for "+user)
	if err != nil || file != "" || c.Getenv(passwordVariable) != "" {
		return password, err
	}

	repeated, err := c.Secret("", passwordVariable, "Repeat the password")
	if err == nil && repeated != password {
		err = errors.New("the passwords differ")
	}
	return password, err
}

func userDelete(env *process.Env) *cobra.Command {
	var ifExists, removeRoles bool
	cmd := native.New(env, native.Spec{
		Use: "delete USER...", Short: "Delete users", Connect: native.Cluster, Effect: native.Destroys,
		Args: cobra.MinimumNArgs(1), Complete: []native.Names{native.Users},
		Long: "Delete all SCRAM credentials of users. A brolga cluster also closes their connections and revokes their delegation tokens. " +
			"Their ACLs and quotas remain, and would apply to a new user with the same name. So do their roles, without --remove-roles.",
		Example: "brolga user delete alice",
		Run: action.Connected(func(c action.Call, args []string) error {
			return c.DeleteAll("User", "credentials", args, ifExists, func(names []string, ifExists bool) (manage.BulkResult, error) {
				return deleteUsers(c, names, ifExists, removeRoles)
			})
		}),
	})
	cmd.Flags().BoolVar(&ifExists, "if-exists", false, "ignore users that do not exist")
	cmd.Flags().BoolVar(&removeRoles, "remove-roles", false, "also remove the users from their roles, except those with a DENY")
	return cmd
}

func deleteUsers(c action.Call, names []string, ifExists, removeRoles bool) (result manage.BulkResult, _ error) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		done, err := c.Cluster.DeleteUser(name, removeRoles)
		result.Warnings = append(result.Warnings, done.Risks...) // a lockout can be repaired, so it is reported even with --yes
		result.Warnings = append(result.Warnings, done.Warnings...)
		if roles := strings.Join(done.Removable, ", "); roles != "" && !removeRoles {
			result.Warnings = append(result.Warnings, "To remove it from "+roles+", add --remove-roles, or use brolga role remove afterwards.")
		} else if roles != "" {
			result.Warnings = append(result.Warnings, fmt.Sprintf("User %s also loses these roles: %s.", name, roles))
		}

		item := manage.ItemResult{Name: name, OK: err == nil}
		switch missing := action.HasCode(err, kerr.ResourceNotFound); {
		case missing && ifExists:
			continue
		case missing:
			item.Problem = "User not found."
		case err != nil:
			item.Problem = err.Error()
		}
		result.Results = append(result.Results, item)
	}
	return result, nil
}
