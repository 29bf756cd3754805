package apply

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/apply"
)

// ExportCommand returns `brolga export`.
func ExportCommand(env *process.Env) *cobra.Command {
	var only []string
	cmd := native.New(env, native.Spec{
		Use: "export", Short: "Print the cluster's resources as a YAML file for apply", Connect: native.ClusterAndRegistry,
		Long: `Prints the topics, groups, configs, users, roles, ACLs, quotas and latest schemas that you may describe, in the format of
brolga apply. The file has no records, offsets, passwords or schema IDs, so it is not a backup.`,
		Example: "brolga export > cluster.yaml\nbrolga export --only topics,acls",
		Run:     func(c *native.Call, _ []string) error { return export(c, only) },
	})
	cmd.Flags().StringSliceVar(&only, "only", nil, "export only these `kinds` of resources: "+strings.Join(kindNames(), ", "))
	native.CompleteFlag(env, cmd, "only", native.OneOf(kindNames()...))
	return cmd
}

func export(c *native.Call, only []string) error {
	kinds, err := parseKinds("only", only, kindNames())
	if err != nil {
		return err
	}
	if len(kinds) == 0 {
		kinds = apply.Kinds()
	}

	cluster := apply.Target{Timeout: c.Timeout}
	cluster.Kafka, err = c.Kafka()
	if err == nil && slices.Contains(kinds, apply.Schemas) {
		cluster.Registry, err = c.Registry()
	}
	if errors.Is(err, native.ErrNoRegistry) && !errors.Is(err, native.ErrRegistryUnusable) && len(only) == 0 {
		c.Env.Errln("Warning: No schemas were exported, because no schema registry was found. To name one, use --registry.")
		kinds = slices.DeleteFunc(kinds, func(kind apply.Kind) bool { return kind == apply.Schemas })
	} else if err != nil {
		return err
	}

	text, warnings, err := apply.Export(c.Context(), cluster, kinds)
	if err != nil {
		return errors.Join(err, errors.New("use --only to export the other kinds of resources"))
	}
	for _, warning := range warnings {
		c.Env.Errln("Warning: " + warning)
	}

	if !c.JSON {
		_, err = c.Env.Stdout.Write(text) // which escapes control characters only on a terminal
		return err
	}

	var document map[string]any
	if err := yaml.Unmarshal(text, &document); err != nil {
		return err
	}
	return c.Result(document)
}
