package topic

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/native/flagtype"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/model/config"
)

func topicCreate(env *process.Env) *cobra.Command {
	var partitions, replicas *int64
	var ifNotExists bool
	configs := map[string]string{}
	cmd := native.New(env, native.Spec{
		Use: "create TOPIC...", Short: "Create topics", Connect: native.Cluster, Effect: native.Changes, Args: cobra.MinimumNArgs(1),
		Long: "Create topics.\n\n" + flagtype.UnitsHelp,
		Example: "brolga topic create orders --partitions 6\nbrolga topic create logs -c retention.ms=7d -c retention.bytes=10GiB\n" +
			"brolga topic create customers -r 3 -c cleanup.policy=compact --if-not-exists",
		Run: action.Connected(func(c action.Call, args []string) error {
			change := &action.Change{}
			for _, name := range args {
				// -1 selects the brokers' setting.
				done, err := c.Cluster.CreateTopic(resources.NewTopic{
					Name:              name,
					Partitions:        int32(flagtype.ValueOr(partitions, -1)),
					ReplicationFactor: int16(flagtype.ValueOr(replicas, -1)),
					Configs:           configs,
				})
				result := action.NamedResult{Name: name}
				if ifNotExists && action.HasCode(err, kerr.TopicAlreadyExists) {
					done.Message = "Topic " + name + " already exists, and was left as it is."
				} else if err != nil {
					result.Error = err.Error()
				}

				change.Changed = change.Changed || err == nil
				change.Add(result)
				change.Fail(name, result.Error)
				change.Say(done.Message)
				change.Warnings = slices.Compact(append(change.Warnings, done.Warnings...))
			}
			return c.Report(change)
		}),
	})

	flags := cmd.Flags()
	flags.VarP(flagtype.Number(&partitions, 1, math.MaxInt32), "partitions", "p", "`number` of partitions (default: the brokers' setting)")
	flags.VarP(flagtype.Number(&replicas, 1, math.MaxInt16), "replication-factor", "r", "`number` of replicas (default: the brokers' setting)")
	flags.VarP(flagtype.Configs(configs), "config", "c", "topic config as `name=value`; can be repeated")
	flags.BoolVar(&ifNotExists, "if-not-exists", false, "succeed if the topic exists, without changing it")
	native.CompleteFlag(env, cmd, "config", topicConfigNames)
	return cmd
}

func topicConfigNames(context.Context, *native.Call) (names []string, _ error) {
	for _, def := range config.TopicDefs() {
		if !def.Internal {
			names = append(names, def.Name)
		}
	}
	return names, nil
}

type configChange struct {
	Name string `json:"name"`
	// Before is nil if it is unknown, and After if the default applies.
	Before *string `json:"before"`
	After  *string `json:"after"`
}

func topicAlter(env *process.Env) *cobra.Command {
	req := manage.ConfigChange{Set: map[string]string{}}
	cmd := native.New(env, native.Spec{
		Use: "alter TOPIC", Aliases: []string{"alter-config"}, Short: "Change the configs of a topic",
		Connect: native.Cluster, Effect: native.Destroys, Args: cobra.ExactArgs(1), Complete: []native.Names{native.Topics},
		Long: "Change the configs of a topic. Other configs keep their values. Confirmation is needed only for a change that can " +
			"discard records, such as a shorter retention.\n\n" + flagtype.UnitsHelp,
		Example: "brolga topic alter orders --set retention.ms=1d\n\n# Return to the brokers' default\n" +
			"brolga topic alter orders --unset max.message.bytes",
		Run: action.Connected(func(c action.Call, args []string) error { return alterTopic(c, args[0], req) }, action.AtLeastOne("set", "unset")),
	})
	cmd.Flags().VarP(flagtype.Configs(req.Set), "set", "c", "config as `name=value`; can be repeated")
	cmd.Flags().StringSliceVar(&req.Unset, "unset", nil, "`names` of configs that return to their defaults")
	native.CompleteFlag(env, cmd, "set", topicConfigNames)
	native.CompleteFlag(env, cmd, "unset", topicConfigNames)
	return cmd
}

func alterTopic(c action.Call, topic string, req manage.ConfigChange) error {
	current, err := c.Cluster.TopicConfigs(topic)
	hidden := action.HasCode(err, kerr.TopicAuthorizationFailed) // the user may still be allowed to change them
	if err != nil && !hidden {
		return err
	}

	byName := map[string]manage.Config{}
	before := map[string]string{}
	for _, entry := range current.Configs {
		byName[entry.Name] = entry
		if entry.Value != nil {
			before[entry.Name] = *entry.Value
		}
	}
	for _, name := range req.Unset {
		if _, exists := byName[name]; !exists && !hidden { // brokers ignore this mistake
			return fmt.Errorf("topic %s has no config %s", topic, name)
		}
	}

	return c.Execute("Change the configs of topic "+topic+"?", func(bool) (*action.Change, error) {
		done, err := c.Cluster.ChangeTopicConfigs(topic, req)
		change := action.ChangeOf(done, "CONFIG", "BEFORE", "AFTER")
		for _, name := range slices.Sorted(maps.Keys(req.Set)) {
			change.Changed = change.Changed || byName[name].Source != "topic" || before[name] != req.Set[name]
			change.Add(configChange{name, byName[name].Value, new(req.Set[name])}, name, before[name], cmp.Or(req.Set[name], `""`))
		}
		for _, name := range req.Unset {
			change.Changed = change.Changed || hidden || byName[name].Source == "topic"
			change.Add(configChange{name, byName[name].Value, nil}, name, before[name], "(default)")
		}
		change.Harmless = len(change.Warnings) == 0
		return change, err
	})
}

func topicAddPartitions(env *process.Env) *cobra.Command {
	var total *int64
	cmd := native.New(env, native.Spec{
		Use: "add-partitions TOPIC", Short: "Increase the partition count of a topic",
		Connect: native.Cluster, Effect: native.Destroys, Args: cobra.ExactArgs(1), Complete: []native.Names{native.Topics},
		Long: "Increase the partition count of a topic. This cannot be undone, and new records of a key may go to a different " +
			"partition than its earlier ones.",
		Example: "brolga topic add-partitions orders --total 12",
		Run: action.Connected(func(c action.Call, args []string) error {
			return c.Execute("Add partitions to topic "+args[0]+"?", func(bool) (*action.Change, error) {
				done, err := c.Cluster.AddPartitions(args[0], int(*total))
				ch := action.ChangeOf(done)
				ch.Changed = true
				ch.Add(action.NamedResult{Name: args[0]})
				return ch, err
			})
		}, action.AtLeastOne("total")),
	})
	cmd.Flags().Var(flagtype.Number(&total, 1, math.MaxInt32), "total", "new `number` of partitions, including the existing ones")
	return cmd
}

type deletedRange struct {
	Partition int32  `json:"partition"`
	Before    int64  `json:"startOffsetBefore"`
	After     int64  `json:"startOffsetAfter"`
	Error     string `json:"error,omitempty"`
}

func topicDeleteRecords(env *process.Env) *cobra.Command {
	var req manage.DeleteRecords
	var before *int64
	cmd := native.New(env, native.Spec{
		Use: "delete-records TOPIC", Short: "Delete the oldest records of a topic",
		Connect: native.Cluster, Effect: native.Destroys, Args: cobra.ExactArgs(1), Complete: []native.Names{native.Topics},
		Long: "Delete the oldest records of a topic. Records that arrive while the command asks for confirmation are kept.\n\n" +
			flagtype.TimeHelp,
		Example: "brolga topic delete-records orders --before-time 7d\nbrolga topic delete-records orders -p 0 --before-offset 1000\n" +
			"brolga topic delete-records orders --all --dry-run",
		Run: action.Connected(func(c action.Call, args []string) error { return deleteRecords(c, args[0], req, before) },
			action.ExactlyOne("all", "before-time", "before-offset")),
	})
	flags := cmd.Flags()
	flags.BoolVar(&req.All, "all", false, "delete all records")
	flags.Var(flagtype.Instant(env, &req.Timestamp), "before-time", "delete up to the first record at or after this `time`")
	flags.Var(flagtype.Offset(&before), "before-offset", "delete the records below this `offset` in each partition")
	flags.VarP(flagtype.PartitionList(&req.Partitions), "partition", "p", "only these `partitions`, such as 0,2")
	return cmd
}

func deleteRecords(c action.Call, topic string, req manage.DeleteRecords, before *int64) error {
	if before != nil && len(req.Partitions) == 0 {
		t, err := c.Cluster.Topic(topic)
		if err != nil {
			return err
		}
		for _, p := range t.PartitionList {
			req.Partitions = append(req.Partitions, p.Partition)
		}
	}
	if before != nil {
		for _, p := range req.Partitions {
			req.Offsets = append(req.Offsets, manage.BeforeOffset{Partition: p, Offset: jsontype.Int64(*before)})
		}
	}

	return c.Execute("Delete these records from topic "+topic+"?", func(bool) (*action.Change, error) {
		result, err := c.Cluster.DeleteRecords(topic, req)
		change := action.ChangeOf(result.Done, "PARTITION", "START", "NEW-START")

		req = manage.DeleteRecords{} // the second step deletes exactly what the first has shown
		for _, p := range result.Partitions {
			req.Offsets = append(req.Offsets, manage.BeforeOffset{Partition: p.Partition, Offset: p.To})
			if p.Problem != "" {
				p.To = p.From
			}
			change.Changed = change.Changed || p.To > p.From
			change.Add(deletedRange{Partition: p.Partition, Before: int64(p.From), After: int64(p.To), Error: p.Problem}, p.Partition, p.From, p.To)
			if result.DryRun == c.DryRun { // in a real run, the brokers decide
				change.Fail(action.PartitionName(topic, p.Partition), p.Problem)
			}
		}
		return change, err
	})
}

func topicDelete(env *process.Env) *cobra.Command {
	selector := &action.Selector{List: action.MatchableTopics}
	cmd := native.New(env, native.Spec{
		Use: "delete TOPIC...", Short: "Delete topics and their records",
		Connect: native.Cluster, Effect: native.Destroys, Args: cobra.MinimumNArgs(1), Complete: []native.Names{native.Topics},
		Long:    "Delete topics and their records. If a name is wrong or a pattern matches nothing, nothing is deleted.\n\n" + patternHelp,
		Example: "brolga topic delete orders\nbrolga topic delete orders payments --if-exists --yes\nbrolga topic delete 'test-*' --dry-run",
		Run: action.Connected(func(c action.Call, args []string) error {
			names, err := selector.Expand(c, args)
			if err != nil {
				return err
			}
			return c.DeleteAll("Topic", "records", names, selector.AllowNoMatch, c.Cluster.DeleteTopics)
		}),
	})
	cmd.Flags().BoolVar(&selector.AllowNoMatch, "if-exists", false, "ignore topics that do not exist, and patterns that match nothing")
	selector.AddFlag(cmd)
	return cmd
}
