package group

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/native/flagtype"
	"github.com/brolga-io/brolga/internal/cli/offsetfile"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
)

type offsetChange struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	// Before and After are nil if there is no committed offset.
	Before *int64 `json:"before"`
	After  *int64 `json:"after"`
	Note   string `json:"note,omitempty"`
	Error  string `json:"error,omitempty"`
}

func groupResetOffsets(env *process.Env) *cobra.Command {
	var req manage.Reset
	var to, shift, through *int64
	var file, deadLetters string
	targets := map[string]manage.ResetTo{
		"to-earliest": manage.ResetEarliest, "to-latest": manage.ResetLatest, "to-offset": manage.ResetOffset, "to-time": manage.ResetTime,
		"shift-by": manage.ResetShift, "to-group": manage.ResetGroup, "from-file": manage.ResetPlan, "skip-through": manage.ResetSkip,
	}
	targetFlags := slices.Sorted(maps.Keys(targets))

	checkSkip := func(*native.Call) error {
		onePartition := len(req.Scope) == 1 && len(req.Scope[0].Partitions) == 1
		if (through != nil && !onePartition) || (through == nil && deadLetters != "") {
			return native.Usagef("skipping records requires --skip-through and one partition, as in --topic orders:2")
		}
		return nil
	}

	cmd := native.New(env, native.Spec{
		Use: "reset-offsets GROUP", Aliases: []string{"reset", "seek"}, Short: "Make a group read records again, or skip them",
		Connect: native.Cluster, Effect: native.Destroys, Args: cobra.ExactArgs(1), Complete: []native.Names{native.Groups},
		Long: "Change the offsets of a group whose members have been stopped. Without --topic, this covers all partitions with a " +
			"committed offset, except for the repartition topics of a streams group. --skip-through shows the records that it skips in " +
			"one partition, and can first copy them to a topic from which brolga redrive sends them back. For a share group, it is " +
			"brolga job skip for the incomplete jobs through that offset, and the workers may keep running. Any other reset of a share " +
			"group repeats the complete jobs after the new offset.\n\n" + flagtype.TimeHelp,
		Example: "brolga group reset-offsets billing --to-earliest --dry-run\n\n# Read the last two hours again\n" +
			"brolga group reset-offsets billing --to-time 2h\n\n# Skip a record that the consumers keep failing on\n" +
			"brolga group reset-offsets billing --topic orders:3 --skip-through 1297 --dead-letter-topic orders-dlq",
		Run: action.Connected(func(c action.Call, args []string) (err error) {
			req.To = targets[action.Given(c.Call, targetFlags...)[0]] // ExactlyOne has checked the flags
			req.Offset, req.Shift = (*jsontype.Int64)(to), (*jsontype.Int64)(shift)
			if through != nil {
				return skipRecords(c, args[0], req.Scope, manage.Skip{Through: (*jsontype.Int64)(through), DeadLetterTopic: deadLetters})
			}
			if file != "" {
				if req.Offsets, err = readOffsets(file, args[0]); err != nil {
					return err
				}
			}
			return resetGroup(c, args[0], req)
		}, action.ExactlyOne(targetFlags...), action.AtMostOne("from-file", "topic"), checkSkip),
	})

	flags := cmd.Flags()
	flags.Var(flagtype.TopicScope(&req.Scope), "topic", "only this `topic`, or some of its partitions as in orders:0,2; can be repeated")
	flags.Bool("to-earliest", false, "move to the oldest records")
	flags.Bool("to-latest", false, "move to the end, skipping all unread records")
	flags.Var(flagtype.Offset(&to), "to-offset", "move to this `offset` in each partition")
	flags.Var(flagtype.Instant(env, &req.Timestamp), "to-time", "move to the first record at or after this `time`")
	flags.Var(flagtype.Number(&shift, math.MinInt64, math.MaxInt64), "shift-by", "move by this `number` of offsets; negative to go back")
	flags.StringVar(&req.FromGroup, "to-group", "", "copy the offsets of this `group`")
	flags.StringVar(&file, "from-file", "", "CSV `file` with lines of the form [group,]topic,partition,offset")
	flags.Var(flagtype.Offset(&through), "skip-through", "skip the records up to and including this `offset`")
	flags.StringVar(&deadLetters, "dead-letter-topic", "", "with --skip-through, first copy the records to this existing `topic`")
	native.CompleteFlag(env, cmd, "dead-letter-topic", native.Topics)
	native.CompleteFlag(env, cmd, "topic", native.Topics)
	native.CompleteFlag(env, cmd, "to-group", native.Groups)
	return cmd
}

// readOffsets returns the offsets that the CSV file of --from-file has for a group. It is an error if there are none.
func readOffsets(path, group string) (offsets []manage.PlannedOffset, _ error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}

	plan, err := offsetfile.Parse(text, true, group)
	if err != nil {
		return nil, fmt.Errorf("invalid file %s: %w", path, err)
	}
	if len(plan[group]) == 0 {
		return nil, fmt.Errorf("%s selects no partition of group %s: expected lines of the form [group,]topic,partition,offset", path, group)
	}

	for partition, at := range plan[group] {
		offsets = append(offsets, manage.PlannedOffset{Topic: partition.Topic, Partition: partition.Partition, Offset: jsontype.Int64(at)})
	}
	return offsets, nil
}

func resetGroup(c action.Call, group string, req manage.Reset) error {
	notes := map[string]string{} // by partition; keeps the first step's notes for the second
	return c.Execute("Reset the offsets of group "+group+"?", func(bool) (*action.Change, error) {
		result, err := c.Cluster.ResetGroup(group, req)
		change := action.ChangeOf(result.Done, "TOPIC", "PARTITION", "BEFORE", "AFTER", "NOTE")
		if result.Blocked != "" {
			change.Errors = []string{result.Blocked}
		}

		change.Changed = result.Reread > 0       // a share group repeats jobs even if its offsets stay
		req = manage.Reset{To: manage.ResetPlan} // the second step commits exactly what the first has shown
		for _, p := range result.Partitions {
			req.Offsets = append(req.Offsets, manage.PlannedOffset{Topic: p.Topic, Partition: p.Partition, Offset: p.After})
			name := action.PartitionName(p.Topic, p.Partition)
			notes[name] = cmp.Or(p.Note, notes[name])
			offset := offsetChange{
				Topic: p.Topic, Partition: p.Partition, Before: (*int64)(p.Before), After: action.Known(p.After), Note: notes[name], Error: p.Problem,
			}
			if p.Problem != "" {
				offset.After = offset.Before
			}
			change.Changed = change.Changed || flagtype.ValueOr(offset.Before, -1) != flagtype.ValueOr(offset.After, -1)
			change.Add(offset, offset.Topic, offset.Partition, offset.Before, offset.After, offset.Note)
			change.Fail(name, p.Problem)
		}
		return change, err
	})
}

// skipRecords moves a group past records of one partition, which must be the only one in scope.
func skipRecords(c action.Call, group string, scope []manage.TopicPartitions, skip manage.Skip) error {
	skip.Topic, skip.Partition = scope[0].Topic, scope[0].Partitions[0]
	if state, err := c.Cluster.Group(group); err == nil && state.Type == "share" {
		return skipJobsThrough(c, group, skip)
	}

	return c.Execute("Skip these records for group "+group+"?", func(bool) (*action.Change, error) {
		// The first step fills in skip.From, so the second fails if the group has moved on.
		result, err := c.Cluster.ResetGroup(group, manage.Reset{To: manage.ResetSkip, Skip: &skip})
		change := action.ChangeOf(result.Done, "OFFSET", "KEY", "VALUE")
		change.Changed = true
		if result.Blocked != "" {
			change.Errors = []string{result.Blocked}
		}

		for _, r := range result.Records {
			if r.Skipped {
				change.Add(r, int64(r.Offset), cmp.Or(r.Key.Text, r.Key.Data), cmp.Or(r.Value.Text, r.Value.Data))
			}
		}
		return change, err
	})
}

func groupDeleteOffsets(env *process.Env) *cobra.Command {
	var scope []manage.TopicPartitions
	cmd := native.New(env, native.Spec{
		Use: "delete-offsets GROUP", Short: "Delete the offsets of topics that a group no longer reads",
		Connect: native.Cluster, Effect: native.Destroys, Args: cobra.ExactArgs(1), Complete: []native.Names{native.Groups},
		Example: "brolga group delete-offsets billing --topic old-orders",
		Run: action.Connected(func(c action.Call, args []string) error { return deleteOffsets(c, args[0], scope) },
			action.AtLeastOne("topic")),
	})
	cmd.Flags().Var(flagtype.TopicScope(&scope), "topic", "the `topic`, or some of its partitions as in orders:0,2; can be repeated")
	native.CompleteFlag(env, cmd, "topic", native.Topics)
	return cmd
}

func deleteOffsets(c action.Call, group string, scope []manage.TopicPartitions) error {
	state, err := c.Cluster.Group(group)
	if err != nil {
		return err
	}

	committed := map[string]*int64{}
	for _, o := range state.Offsets {
		committed[action.PartitionName(o.Topic, o.Partition)] = (*int64)(o.Committed)
	}

	return c.Execute("Delete these offsets of group "+group+"?", func(bool) (*action.Change, error) {
		change := action.ChangeOf(jsontype.Done{}, "TOPIC", "PARTITION", "BEFORE", "AFTER")
		for _, part := range scope {
			result, err := c.Cluster.DeleteGroupOffsets(group, manage.DeleteOffsets(part))
			if err != nil {
				change.Fail(part.Topic, err.Error())
			}

			change.Say(result.Message)
			for _, p := range result.Partitions {
				name := action.PartitionName(p.Topic, p.Partition)
				offset := offsetChange{Topic: p.Topic, Partition: p.Partition, Before: committed[name], Error: p.Problem}
				if !p.OK {
					offset.After = offset.Before
				}
				change.Changed = change.Changed || p.OK
				change.Add(offset, offset.Topic, offset.Partition, offset.Before, offset.After)
				if result.DryRun == c.DryRun { // in a real run, a subscribed topic does not hold up the others
					change.Fail(name, p.Problem)
				}
			}
		}
		return change, nil
	})
}

func groupDelete(env *process.Env) *cobra.Command {
	selector := &action.Selector{List: groupNames}
	cmd := native.New(env, native.Spec{
		Use: "delete GROUP...", Short: "Delete groups and their offsets",
		Connect: native.Cluster, Effect: native.Destroys, Args: cobra.MinimumNArgs(1), Complete: []native.Names{native.Groups},
		Long: "Delete groups and their offsets. If one of them does not exist or has members, or a pattern matches nothing, nothing is " +
			"deleted.\n\n" + patternHelp,
		Example: "brolga group delete billing\nbrolga group delete billing shipping --if-exists --yes\n" +
			"brolga group delete 'test-*' --dry-run",
		Run: action.Connected(func(c action.Call, args []string) error {
			names, err := selector.Expand(c, args)
			if err != nil {
				return err
			}
			return c.DeleteAll("Group", "offsets", names, selector.AllowNoMatch, c.Cluster.DeleteGroups)
		}),
	})
	cmd.Flags().BoolVar(&selector.AllowNoMatch, "if-exists", false, "ignore groups that do not exist, and patterns that match nothing")
	selector.AddFlag(cmd)
	return cmd
}
