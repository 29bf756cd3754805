package group

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/native/flagtype"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/config"
)

// configChange is a change of one config. Before and After are nil if the default applies.
type configChange struct {
	Name   string  `json:"name"`
	Before *string `json:"before"`
	After  *string `json:"after"`
}

func groupAlter(env *process.Env) *cobra.Command {
	var req manage.GroupConfigChange
	req.Set = map[string]string{}
	cmd := native.New(env, native.Spec{
		Use: "alter GROUP", Aliases: []string{"alter-config"}, Short: "Change the configs of a group",
		Connect: native.Cluster, Effect: native.Changes, Args: cobra.ExactArgs(1), Complete: []native.Names{native.Groups},
		Long: "Change the configs of a group, which does not have to exist yet. Other configs keep their values. A warning says if a " +
			"config can have no effect on the group.\n\n" + flagtype.UnitsHelp,
		Example: "# Wait longer before a released record is delivered again\nbrolga group alter workers --set share.retry.backoff.ms=5s\n\n" +
			"# Choose the topic for the records that a share group cannot process\nbrolga group alter workers --dead-letter-topic dlq.jobs\n\n" +
			"# Process the records of each key in order\nbrolga group alter workers --set share.delivery.order=key\n\n" +
			"# A job that runs every hour is not late before two hours have passed\nbrolga group alter reports --set lag.warning.ms=2h\n\n" +
			"brolga group alter reminders --unset share.delivery.delay.ms",
		Run: action.Connected(func(c action.Call, args []string) error { return alterGroup(c, args[0], req) },
			action.AtLeastOne("set", "unset", "dead-letter-topic")),
	})

	cmd.Flags().VarP(flagtype.Configs(req.Set), "set", "c", "config as `name=value`; can be repeated")
	cmd.Flags().StringSliceVar(&req.Unset, "unset", nil, "`names` of configs that return to their defaults")
	cmd.Flags().StringVar(&req.DeadLetterTopic, "dead-letter-topic", "",
		"copy a share group's failed records to this `topic` instead of the automatic one; it is created or configured as needed")
	native.CompleteFlag(env, cmd, "dead-letter-topic", native.Topics)
	return cmd
}

func alterGroup(c action.Call, group string, req manage.GroupConfigChange) error {
	if _, set := req.Set[config.DeadLetterTopicKey]; set && req.DeadLetterTopic != "" {
		return native.Usagef("--dead-letter-topic already sets %s", config.DeadLetterTopicKey)
	}

	current, err := c.Cluster.GroupConfigs(group)
	hidden := action.HasCode(err, kerr.GroupAuthorizationFailed) // the user may still be allowed to change them
	if err != nil && !hidden {
		return err
	}

	for _, name := range req.Unset {
		if _, known := config.Group(name); !known && current[name] == "" { // brokers ignore this mistake
			return fmt.Errorf("group %s has no config %s", group, name)
		}
	}

	set := req.Configs().Set
	changesTopic := c.Cluster.DeadLetterWarning(req.DeadLetterTopic) != ""
	return c.Execute("Change the configs of group "+group+"?", func(bool) (*action.Change, error) {
		done, err := c.Cluster.ChangeGroupConfigs(group, req)
		change := action.ChangeOf(done, "CONFIG", "BEFORE", "AFTER")
		change.Harmless, change.Changed = true, changesTopic

		for _, name := range slices.Concat(slices.Sorted(maps.Keys(set)), req.Unset) {
			entry := configChange{Name: name, Before: lookUp(current, name), After: lookUp(set, name)}
			before, after := *cmp.Or(entry.Before, new("(default)")), *cmp.Or(entry.After, new("(default)"))
			change.Changed = change.Changed || hidden || before != after
			change.Add(entry, name, before, after)
		}
		return change, err
	})
}

// lookUp returns the value of a config, or nil if it is absent.
func lookUp(configs map[string]string, name string) *string {
	if value, ok := configs[name]; ok {
		return &value
	}
	return nil
}

// groupQueue counts the records of a share group in one partition.
type groupQueue struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Ready     int64  `json:"ready"`
	InFlight  int64  `json:"inFlight"`
	Waiting   int64  `json:"waiting"`
	// Blocked records wait for an earlier one with the same key. BlockingOffset is the record that blocks the most, or nil.
	Blocked        int64  `json:"blocked"`
	BlockingOffset *int64 `json:"blockingOffset"`
	// Archiving records have failed, and wait until their dead letters are stored.
	Archiving int64 `json:"archiving"`
	// DeadLettered and Dropped are nil if the leader does not report them.
	DeadLettered *int64 `json:"deadLettered"`
	Dropped      *int64 `json:"dropped"`
	// Dropped includes the incomplete offsets that retention (Expired) or a request (Deleted) has removed. Some may have had no record.
	Expired int64 `json:"expired"`
	Deleted int64 `json:"deleted"`
	// Estimated is set if the split between Ready and Waiting is an estimate.
	Estimated bool `json:"estimated"`
}

// queuesOf returns the queues of a share group, both for the JSON output and as rows of a table.
func queuesOf(partitions []manage.QueuePartition) (queues []groupQueue, rows [][]string) {
	for _, p := range partitions {
		queue := groupQueue{
			Topic: p.Topic, Partition: p.Partition, Ready: int64(*p.Ready), InFlight: int64(*p.Held), Waiting: int64(*p.Waiting),
			Blocked: int64(*p.Blocked), BlockingOffset: (*int64)(p.BlockingOffset), Archiving: int64(p.Archiving),
			DeadLettered: (*int64)(p.DeadLettered), Dropped: (*int64)(p.Dropped), Estimated: p.Estimated,
			Expired: int64(p.Expired), Deleted: int64(p.Deleted),
		}
		var notes []string
		if queue.Dropped == nil {
			notes = append(notes, "Dead-lettered and dropped are unknown until the leader is upgraded.")
		}
		if queue.Estimated {
			notes = append(notes, "Ready and waiting are estimates.")
		}
		if queue.BlockingOffset != nil {
			notes = append(notes, fmt.Sprintf("Offset %d blocks the most records. They wait for key order.", *queue.BlockingOffset))
		}
		if queue.Archiving > 0 {
			notes = append(notes, fmt.Sprintf("Failed records that wait for their dead letters: %d.", queue.Archiving))
		}

		if queue.Expired > 0 {
			notes = append(notes, fmt.Sprintf("Retention removed up to %d.", queue.Expired))
		}
		if queue.Deleted > 0 {
			notes = append(notes, fmt.Sprintf("delete-records removed up to %d.", queue.Deleted))
		}
		var dropped any = queue.Dropped
		if queue.Expired+queue.Deleted > 0 {
			dropped = fmt.Sprint("up to ", *queue.Dropped)
		}

		queues = append(queues, queue)
		rows = append(rows, action.Row(queue.Topic, queue.Partition, queue.Ready, queue.InFlight, queue.Waiting,
			queue.Blocked, queue.DeadLettered, dropped, strings.Join(notes, " ")))
	}
	return queues, rows
}
