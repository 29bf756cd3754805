package native

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// Names lists the values that the shell offers for an argument or a flag.
type Names func(ctx context.Context, c *Call) ([]string, error)

// completionTimeout is short because the user is waiting at the prompt.
const completionTimeout = 2 * time.Second

// CompleteFlag makes the shell offer names as the values of a flag, which must exist.
func CompleteFlag(env *process.Env, cmd *cobra.Command, flag string, names Names) {
	err := cmd.RegisterFlagCompletionFunc(flag, func(cmd *cobra.Command, _ []string, started string) ([]string, cobra.ShellCompDirective) {
		return names.complete(env, cmd, nil, started)
	})
	if err != nil {
		panic("BUG: " + err.Error())
	}
}

func (s *Spec) completeArgs(env *process.Env) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, started string) ([]string, cobra.ShellCompDirective) {
		i := len(args)
		if strings.Contains(s.Use, "...") {
			i = min(i, len(s.Complete)-1)
		}
		if i < 0 || i >= len(s.Complete) || s.Complete[i] == nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return s.Complete[i].complete(env, cmd, args[i:], started)
	}
}

// complete never prompts or prints, and offers nothing if the names cannot be listed in time. It leaves out the names in given, and
// those with characters that would have to be escaped.
func (n Names) complete(env *process.Env, cmd *cobra.Command, given []string, started string) ([]string, cobra.ShellCompDirective) {
	quiet := *env
	quiet.Stdin, quiet.Console = strings.NewReader(""), false
	quiet.Stdout, quiet.Stderr = io.Discard, io.Discard

	ctx, cancel := context.WithTimeout(context.Background(), completionTimeout)
	defer cancel()
	var names []string
	done := make(chan error, 1)
	go func() {
		c := NewCall(&quiet, cmd)
		c.unresolved = c.Resolve(false) // matters only for names that come from a cluster
		var err error
		names, err = n(ctx, c)
		c.close()
		done <- err
	}()

	select {
	case <-ctx.Done():
		return nil, cobra.ShellCompDirectiveNoFileComp
	case err := <-done:
		if errors.Is(err, errFiles) {
			return nil, cobra.ShellCompDirectiveDefault
		}
	}

	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return !strings.HasPrefix(name, started) || slices.Contains(given, name) || name != wording.Escape(name)
	})
	slices.Sort(names)
	return slices.Compact(names), cobra.ShellCompDirectiveNoFileComp
}

// errFiles is how Files makes complete leave the completion to the shell.
var errFiles = errors.New("the shell lists files")

// Files lets the shell offer file names.
func Files(context.Context, *Call) ([]string, error) { return nil, errFiles }

// OneOf offers fixed values.
func OneOf(values ...string) Names {
	return func(context.Context, *Call) ([]string, error) { return values, nil }
}

// Profiles lists the saved profiles.
func Profiles(_ context.Context, c *Call) ([]string, error) {
	file, err := c.readProfiles()
	if err != nil {
		return nil, err
	}
	return file.names(), nil
}

// Topics lists the cluster's topics, except for internal ones.
func Topics(ctx context.Context, c *Call) ([]string, error) {
	return keysOf(ctx, c, (*kadm.Client).ListTopics)
}

// Partitions lists the cluster's partitions as TOPIC-N.
func Partitions(ctx context.Context, c *Call) (names []string, _ error) {
	admin, err := c.Admin()
	if err != nil {
		return nil, err
	}
	topics, err := admin.ListTopics(ctx)
	topics.EachPartition(func(p kadm.PartitionDetail) { names = append(names, p.Topic+"-"+strconv.Itoa(int(p.Partition))) })
	return names, err
}

// Groups lists the cluster's groups.
func Groups(ctx context.Context, c *Call) ([]string, error) {
	return keysOf(ctx, c, (*kadm.Client).ListGroups)
}

// Users lists the users that have SCRAM credentials.
func Users(ctx context.Context, c *Call) ([]string, error) {
	return keysOf(ctx, c, (*kadm.Client).DescribeUserSCRAMs)
}

func keysOf[M ~map[string]V, V any](
	ctx context.Context, c *Call, list func(*kadm.Client, context.Context, ...string) (M, error),
) ([]string, error) {
	admin, err := c.Admin()
	if err != nil {
		return nil, err
	}
	listed, err := list(admin, ctx)
	return slices.Collect(maps.Keys(listed)), err
}

// Brokers lists the IDs of the live brokers.
func Brokers(ctx context.Context, c *Call) ([]string, error) {
	admin, err := c.Admin()
	if err != nil {
		return nil, err
	}
	brokers, err := admin.ListBrokers(ctx)
	return namesOf(brokers, func(b kadm.BrokerDetail) string { return strconv.Itoa(int(b.NodeID)) }), err
}

// Subjects lists the subjects in the schema registry.
func Subjects(ctx context.Context, c *Call) ([]string, error) {
	registry, err := c.Registry()
	if err != nil {
		return nil, err
	}
	return registry.Subjects(ctx)
}

// Roles lists the cluster's roles.
func Roles(ctx context.Context, c *Call) ([]string, error) {
	all, err := callAdmin[adminapi.Roles](ctx, c, adminapi.RoleListOperation, nil)
	if err != nil {
		return nil, err
	}
	return namesOf(all.Roles, func(r adminapi.Role) string { return r.Name }), nil
}

// Mirrors lists the cluster's mirrors.
func Mirrors(ctx context.Context, c *Call) ([]string, error) {
	status, err := callAdmin[adminapi.MirrorStatus](ctx, c, adminapi.MirrorStatusOperation, adminapi.MirrorQuery{})
	if err != nil {
		return nil, err
	}
	return namesOf(status.Mirrors, func(m adminapi.Mirror) string { return m.Name }), nil
}

// Backups lists the cluster's backups.
func Backups(ctx context.Context, c *Call) ([]string, error) {
	status, err := callAdmin[adminapi.BackupStatus](ctx, c, adminapi.BackupStatusOperation, nil)
	if err != nil {
		return nil, err
	}
	return namesOf(status.Backups, func(b adminapi.Backup) string { return b.Name }), nil
}

func callAdmin[T any](ctx context.Context, c *Call, operation string, arguments any) (*T, error) {
	kafka, err := c.Kafka()
	if err != nil {
		return nil, err
	}
	return adminapi.Call[T](ctx, kafka, operation, arguments)
}

func namesOf[T any](items []T, name func(T) string) []string {
	names := make([]string, len(items))
	for i, item := range items {
		names[i] = name(item)
	}
	return names
}
