// Package apply implements `brolga apply`, `diff` and `export`, the command line of package apply.
package apply

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/apply"
)

// planFlags are the flags that apply and diff share.
type planFlags struct {
	files       []string
	prune       []string
	allowedDirs []string
	variables   []string
	options     apply.Options
}

// result is the JSON output of apply and diff.
type result struct {
	Changes  []*apply.Change         `json:"changes"`
	Notes    []string                `json:"notes"`
	Unlisted map[apply.Kind][]string `json:"unlisted"`
	DryRun   bool                    `json:"dryRun"`
}

func resultOf(p *apply.Plan, dryRun bool) result {
	return result{p.Changes, p.Notes, p.Unlisted, dryRun}
}

// ApplyCommand returns `brolga apply`.
func ApplyCommand(env *process.Env) *cobra.Command {
	var f planFlags
	return f.command(env, native.Spec{
		Use: "apply FILE...", Short: "Make the cluster match YAML files", Effect: native.Destroys, Run: f.apply,
		Long: `Creates and updates the topics, groups, configs, users, roles, ACLs, quotas and schemas in FILE ("-" is standard input):

  topics:
    - name: orders
      partitions: 6
      configs:
        retention.ms: 604800000

The whole file is validated before anything changes, and applying it again changes nothing. Nothing is deleted
without --prune. Deletions, and changes that could discard records, need confirmation.
To see the format of the other sections, run brolga export or read docs/use/apply.md.

Several files are applied as one, and a directory stands for all .yaml and .yml files in its tree. A file can refer
only to the schemas and passwords in and below its own directory, unless you add --allow-dir.`,
		Example: "brolga apply cluster.yaml\n# Also delete the ACLs and quotas that are not in the file\n" +
			"brolga apply cluster.yaml --prune acls,quotas\n# All files in a directory, with prod in place of ${STAGE}\n" +
			"brolga apply kafka/ --env STAGE=prod",
	})
}

// DiffCommand returns `brolga diff`.
func DiffCommand(env *process.Env) *cobra.Command {
	var f planFlags
	return f.command(env, native.Spec{
		Use: "diff FILE...", Short: "Show how the cluster differs from YAML files", Run: f.diff,
		Long: `Validates FILE and shows what brolga apply would change. The exit code is 0 if nothing would change, and 3 if
something would. The cluster validates each change, which requires the same permissions as making it.`,
		Example: "brolga diff cluster.yaml\n# Also report the topics that are not in the file\nbrolga diff cluster.yaml --prune topics",
	})
}

// command completes a spec with the arguments and flags that apply and diff share.
func (f *planFlags) command(env *process.Env, spec native.Spec) *cobra.Command {
	spec.Args = cobra.ArbitraryArgs
	spec.Complete = []native.Names{native.Files}
	spec.Connect = native.ClusterAndRegistry
	cmd := native.New(env, spec)

	flags := cmd.Flags()
	flags.StringArrayVarP(&f.files, "file", "f", nil, "a `file` or directory, as an alternative to an argument")
	flags.StringArrayVar(&f.allowedDirs, "allow-dir", nil, "also read schemas and passwords from the tree of this `directory`")
	flags.StringArrayVar(&f.variables, "env", nil, "replace ${NAME} with the environment variable of this `name`, or use NAME=VALUE")
	flags.StringSliceVar(&f.prune, "prune", nil, "delete these `kinds` of resources if the file omits them: "+strings.Join(prunable(), ", "))
	flags.BoolVar(&f.options.ResetPasswords, "reset-passwords", false, "set the passwords of existing users without comparing them")
	native.CompleteFlag(env, cmd, "prune", native.OneOf(prunable()...))
	return cmd
}

func kindNames() []string {
	var names []string
	for _, kind := range apply.Kinds() {
		names = append(names, string(kind))
	}
	return names
}

// prunable returns the kinds that --prune accepts.
func prunable() []string {
	return slices.DeleteFunc(kindNames(), func(name string) bool { return name == string(apply.Schemas) })
}

func parseKinds(flag string, names, valid []string) ([]apply.Kind, error) {
	var kinds []apply.Kind
	for _, name := range names {
		if !slices.Contains(valid, name) {
			return nil, native.Usagef("invalid value %q for --%s: expected one or more of %s", name, flag, strings.Join(valid, ","))
		}
		kinds = append(kinds, apply.Kind(name))
	}
	return kinds, nil
}

// loader returns a loader that has the variables of --env.
func (f *planFlags) loader(c *native.Call) (*apply.Loader, error) {
	variables := map[string]string{}
	for _, text := range f.variables {
		name, value, given := strings.Cut(text, "=")
		if !given {
			value = c.Getenv(name)
		}
		if value == "" {
			return nil, native.Usagef("the variable %s of --env is empty or not set", name)
		}
		variables[name] = value
	}

	return &apply.Loader{
		Stdin: c.Env.Stdin, AllowedDirs: f.allowedDirs, Variables: variables,
		LookupEnv: func(name string) (string, bool) { return c.Getenv(name), c.Getenv(name) != "" },
		Warn:      func(text string) { c.Env.Errln("Warning: " + text) },
	}, nil
}

// plan compares the file with the cluster and prints the differences.
func (f *planFlags) plan(c *native.Call, args []string) (_ *apply.Plan, err error) {
	paths := slices.Concat(args, f.files)
	if len(paths) == 0 {
		return nil, native.Usagef("specify a file or a directory")
	}
	f.options.Prune, err = parseKinds("prune", f.prune, prunable())
	if err != nil {
		return nil, err
	}

	loader, err := f.loader(c)
	if err != nil {
		return nil, err
	}
	file, err := loader.Load(paths...)
	if err != nil {
		return nil, unchanged(err)
	}

	cluster := apply.Target{Timeout: c.Timeout}
	cluster.Kafka, err = c.Kafka(kgo.WithHooks(throttleNotice{c.Env}))
	if err == nil && file.HasSchemas() {
		cluster.Registry, err = c.Registry()
	}
	if err != nil {
		return nil, err
	}

	plan, err := apply.NewPlan(c.Context(), file, cluster, f.options)
	if err != nil {
		return nil, unchanged(err)
	}

	if !c.JSON || c.Env.Console { // a prompt needs the plan, which then goes to standard error
		printPlan(c.Env, plan)
	}
	for _, warning := range plan.Warnings {
		loader.Warn(warning)
	}
	return plan, nil
}

// unchanged starts each problem on its own line, where editors and CI systems recognize its position.
func unchanged(err error) error {
	return errors.Join(errors.New("the file cannot be applied, and nothing was changed:"), err)
}

func (f *planFlags) diff(c *native.Call, args []string) error {
	plan, err := f.plan(c, args)
	if err != nil {
		return err
	}
	if err := c.Result(resultOf(plan, true)); err != nil || len(plan.Changes) == 0 {
		return err
	}
	return native.Exit(native.ExitDifferences)
}

func (f *planFlags) apply(c *native.Call, args []string) error {
	plan, err := f.plan(c, args)
	if err != nil {
		return err
	}

	proceed := len(plan.Changes) > 0
	// In a dry run, Confirm returns false without asking.
	if risky := len(plan.Risky()); risky > 0 || c.DryRun {
		proceed, err = c.Confirm(fmt.Sprintf("Apply %s, including %d marked as destructive?", changes(len(plan.Changes)), risky))
	}
	if proceed {
		err = plan.Execute(c.Context())
		applied := len(slices.DeleteFunc(slices.Clone(plan.Changes), func(c *apply.Change) bool { return !c.Applied }))
		if err != nil {
			err = fmt.Errorf("%w\nApplied %d of %s; repeat the command with --dry-run to see what remains", err, applied, changes(len(plan.Changes)))
		} else if !c.JSON {
			c.Env.Outf("Applied %s.\n", changes(applied))
		}
	}

	return cmp.Or(c.Result(resultOf(plan, c.DryRun)), err)
}

func changes(n int) string {
	if n == 1 {
		return "1 change"
	}
	return fmt.Sprintf("%d changes", n)
}

func printPlan(env *process.Env, plan *apply.Plan) {
	signs := map[apply.Action]string{apply.Create: "+", apply.Update: "~", apply.Delete: "-"}
	for _, change := range plan.Changes {
		env.Outf("%s %s %s\n", signs[change.Action], change.Resource, change.Name)
		for _, detail := range change.Details {
			env.Outf("    %s\n", detail)
		}
		if change.Risk != "" {
			env.Outf("    DESTRUCTIVE: %s\n", change.Risk)
		}
	}

	if len(plan.Changes) == 0 {
		env.Outln("No changes.")
	}
	for _, note := range plan.Notes {
		env.Outln("Note: " + note)
	}

	for _, kind := range apply.Kinds() {
		const shown = 3
		names := plan.Unlisted[kind]
		if len(names) > shown {
			names = append(names[:shown:shown], fmt.Sprintf("and %d more", len(names)-shown)) // does not overwrite the plan
		}
		if len(names) > 0 {
			env.Outf("These are not in the file. To remove them, add --prune %s: %s\n", kind, strings.Join(names, "; "))
		}
	}
}
