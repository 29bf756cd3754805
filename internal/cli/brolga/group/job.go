package group

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/native/flagtype"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
)

// JobCommand returns brolga job.
func JobCommand(env *process.Env) *cobra.Command {
	retry := jobChange(env, manage.RetryJobs, native.Spec{
		Short: "End the wait of jobs that are retrying or postponed",
		Long:  "End the wait of the selected jobs, so that the next idle worker takes them.",
		Example: "brolga job retry billing --key customer-17\n\n# After an outage\n" +
			"brolga job retry billing --state failing --yes",
	})
	skip := jobChange(env, manage.SkipJobs, native.Spec{
		Short: "Dead-letter jobs without running them",
		Long: "Dead-letter the selected jobs, so that their keys continue. brolga redrive sends them back. No selected job is delivered " +
			"while the skip runs. If it is interrupted, the rest stay ordinary jobs.",
		Example: "brolga job skip billing --partition 0 --offset 1297\nbrolga job skip billing --key customer-17 --dry-run",
	})
	return native.Family("job", "List, retry and skip the jobs of a queue while its workers run", jobList(env), retry, skip)
}

var selectionFlags = []string{"topic", "partition", "offset", "key", "state"}

// addSelectionFlags returns a function that returns the selection, once the flags are parsed.
func addSelectionFlags(env *process.Env, cmd *cobra.Command, defaultLimit int64) func() manage.JobSelection {
	var s manage.JobSelection
	var partition, offset *int64
	setKey := func(key string) error {
		if s.Key != nil {
			return errors.New("only one key can be selected at a time")
		}
		s.Key = &key
		return nil
	}
	limit := &defaultLimit

	flags := cmd.Flags()
	flags.StringVar(&s.Topic, "topic", "", "only jobs of this `topic`")
	flags.Var(flagtype.Number(&partition, 0, math.MaxInt32), "partition", "only jobs of this `partition`")
	flags.Var(flagtype.Offset(&offset), "offset", "only the job at this `offset` of one partition")
	flags.Var(&flagtype.ParsedFlag{Parse: setKey}, "key", "only jobs whose `key` has exactly these bytes")
	flagtype.ChoiceFlag(env, cmd, &s.KeyEncoding, "key-encoding", "`encoding` of a binary --key", "base64")
	flagtype.ChoiceFlag(env, cmd, &s.State, "state", "only jobs in this `state`", s.State.IncompleteValues()...)
	flags.Var(flagtype.Number(&limit, 0, math.MaxInt32), "limit",
		fmt.Sprintf("only the oldest `number` of jobs; 0 for all (default %d)", *limit))
	native.CompleteFlag(env, cmd, "topic", native.Topics)

	return func() manage.JobSelection {
		s.Offset, s.Limit = (*jsontype.Int64)(offset), int(*limit)
		if partition != nil {
			s.Partition = new(int32(*partition))
		}
		return s
	}
}

// job is manage.Job with its offset as a number.
type job struct {
	manage.Job
	Offset int64 `json:"offset"`
}

var jobHeader = []string{"TOPIC", "PARTITION", "OFFSET", "KEY", "AGE", "STATE", "ATTEMPTS", "NEXT", "BEHIND", "LAST-FAILURE", "WORKER"}

func jobCells(j manage.Job, now time.Time) []any {
	key, next, behind := "-", "-", "-"
	if j.Key != nil {
		key = strings.ToValidUTF8(wording.Clip(*j.Key, 100), "")
	}
	if j.KeyEncoding != "" {
		key += " (base64)"
	}
	if j.NextAttempt != nil {
		next = "in " + max(time.UnixMilli(int64(*j.NextAttempt)).Sub(now), 0).Round(time.Second).String()
	}
	if j.Behind > 0 {
		behind = fmt.Sprint(j.Behind)
	}
	age := cmp.Or(formatWait(j.Age), "-")
	return []any{j.Topic, j.Partition, int64(j.Offset), key, age, j.State, j.Attempts, next, behind, j.Failure, j.Worker}
}

func jobList(env *process.Env) *cobra.Command {
	var selection func() manage.JobSelection
	cmd := native.New(env, native.Spec{
		Use: "list GROUP", Aliases: []string{"ls"}, Short: "List the incomplete jobs of a queue", Connect: native.Cluster, Stream: true,
		Args: cobra.ExactArgs(1), Complete: []native.Names{native.Groups},
		Long: "List the incomplete jobs of a share group, oldest first. Without a selection, show those that are failing or running, and " +
			"count the others. --offset also answers for a job that is complete or has not been reached. BEHIND is the number of jobs that " +
			"wait for a job because they have its key. --json prints one job on each line.",
		Example: "brolga job list billing\nbrolga job list billing --key customer-17\nbrolga job list billing --state blocked --limit 0 --json",
		Run:     action.Connected(func(c action.Call, args []string) error { return listJobs(c, args[0], selection()) }),
	})
	selection = addSelectionFlags(env, cmd, 100)
	return cmd
}

func listJobs(c action.Call, group string, selection manage.JobSelection) error {
	list, err := c.Cluster.ListJobs(group, selection)
	if err != nil {
		return err
	}

	var rows [][]string
	for _, j := range list.Jobs {
		if !c.JSON {
			rows = append(rows, action.Row(jobCells(j, c.Env.Now())...))
		} else if err := c.PrintJSONLine(job{j, int64(j.Offset)}); err != nil {
			return err
		}
	}

	switch {
	case !selection.IsEmpty() && !c.JSON:
		c.List(jobHeader, rows, "No incomplete job matches.")
	case !c.JSON:
		c.List(jobHeader, rows, "No job is failing or running.")
	}
	if n := list.Counts; selection.IsEmpty() { // with --json, this goes to standard error
		c.Env.Outf("In all: %d running, %d retrying or postponed, %d ready, %d blocked, %d delayed, %d behind an open transaction.\n",
			n.Running, n.Waiting, n.Ready, n.Blocked, n.Delayed, n.Uncommitted)
	}
	if list.More {
		c.Env.Errf("These are the oldest %d. To see more, raise --limit.\n", len(list.Jobs))
	}
	return nil
}

// jobChange completes spec to the command for an action.
func jobChange(env *process.Env, do manage.JobAction, spec native.Spec) *cobra.Command {
	var selection func() manage.JobSelection
	spec.Use, spec.Args, spec.Complete = string(do)+" GROUP", cobra.ExactArgs(1), []native.Names{native.Groups}
	spec.Connect, spec.Effect = native.Cluster, native.Destroys
	spec.Long += " A job that is running is left alone, and so is one that was written after the preview."
	spec.Run = action.Connected(func(c action.Call, args []string) error { return changeJobs(c, args[0], do, selection()) },
		action.AtLeastOne(selectionFlags...))

	cmd := native.New(env, spec)
	selection = addSelectionFlags(env, cmd, 0)
	return cmd
}

func changeJobs(c action.Call, group string, do manage.JobAction, selection manage.JobSelection) error {
	plan, err := c.Cluster.PlanJobs(group, do, selection)
	if err != nil {
		return err
	}

	question := map[manage.JobAction]string{manage.RetryJobs: "Retry", manage.SkipJobs: "Skip"}[do] + " these jobs of group " + group + "?"
	return c.Execute(question, func(dryRun bool) (*action.Change, error) {
		result := plan.Preview
		if !dryRun {
			result = c.Cluster.ApplyJobs(plan)
		}

		change := action.ChangeOf(result.Done, jobHeader...)
		change.Changed, change.Harmless = result.Changed > 0, plan.IsEmpty()
		for _, j := range result.Jobs {
			change.Add(job{j, int64(j.Offset)}, jobCells(j, c.Env.Now())...)
		}
		if result.Problem != "" {
			change.Errors = []string{result.Problem}
		}
		return change, nil
	})
}

// skipJobsThrough implements reset-offsets --skip-through for a share group.
func skipJobsThrough(c action.Call, group string, skip manage.Skip) error {
	if skip.DeadLetterTopic != "" {
		return errors.New("a share group has its own dead-letter topic, so leave out --dead-letter-topic")
	}
	return changeJobs(c, group, manage.SkipJobs, manage.JobSelection{Topic: skip.Topic, Partition: &skip.Partition, Through: skip.Through})
}
