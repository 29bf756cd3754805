package records

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/native/flagtype"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/registry/subjectcheck"
)

// redriveCount is the number of dead letters with one outcome.
type redriveCount struct {
	// Outcome is redriven, alreadyRedriven or failed.
	Outcome string `json:"outcome"`
	Records int64  `json:"records"`
	Topic   string `json:"topic,omitempty"`
	Error   string `json:"error,omitempty"`
}

// RedriveCommand returns brolga redrive.
func RedriveCommand(env *process.Env) *cobra.Command {
	var selection records.Selection
	var named namedType
	var req records.Redrive
	var untracked bool
	var to string
	cmd := native.New(env, native.Spec{
		Use: "redrive TOPIC", Short: "Send dead letters back to their original topics", Connect: native.ClusterAndRegistry,
		Effect: native.Destroys, Args: cobra.ExactArgs(1), Complete: []native.Names{native.Topics},
		Long: "Send the records of a dead letter topic back to the topics that their headers name. The headers of Kafka Connect, " +
			"Kafka Streams, Spring and share groups are understood. For other records, name the destination with --to. " +
			"The dead letters are not deleted. Every group that reads a destination receives the records again, not only the one that failed.\n\n" +
			"Records that this command or the console has already redriven are skipped. They are tracked in the offsets of the group " +
			"sent-back.TOPIC, which expire on Kafka, but not on brolga. Only one redrive of a topic can run at a time.\n\n" + flagtype.TimeHelp,
		Example: "brolga redrive orders-dlq --dry-run\nbrolga redrive orders-dlq --since 2h --search TimeoutException\n\n# One record\n" +
			"brolga redrive orders-dlq --filter 'partition == 0 && offset == 42' --yes\n\n# Dead letters that an application wrote itself\n" +
			"brolga redrive failed-orders --to orders",
		Run: action.Connected(func(c action.Call, args []string) (err error) {
			if selection.ValueType, err = named.load(c); err != nil {
				return err
			}

			var warnings []string
			if to != "" {
				if _, err := c.Cluster.Topic(to); err != nil {
					return err
				}
				warnings = destinationSchemaWarnings(c, to)
			}

			letters, err := newReader(c, args[0], selection)
			if err != nil {
				return err
			}

			registry, _ := c.Cluster.Registry() // without one, any schema ID passes
			subjects := func(topic string) (adminapi.TopicSubjects, error) {
				return new(subjectcheck.Finder).Find(c.Context(), c.Cluster.Kafka(), topic, c.Timeout)
			}
			return c.Execute("Redrive these records?", func(dryRun bool) (*action.Change, error) {
				opts := records.RedriveOptions{
					Redrive: req, To: to, MustTrack: !untracked, Subjects: subjects, Registry: registry, Progress: redriveProgress(c),
				}
				end, err := c.Cluster.Redrive(letters, opts)
				if errors.Is(err, records.ErrUntrackable) {
					err = fmt.Errorf("%w\nWith --untracked, the records are sent anyway, and may be sent twice.", err)
				}
				if errors.Is(err, context.Canceled) && !dryRun {
					err = errors.New("the redrive was interrupted; run the command again to continue")
				}
				if err != nil && dryRun {
					return nil, err
				}

				change := redriveChange(end, dryRun && !c.DryRun)
				change.Warnings = append(change.Warnings, warnings...)
				if err != nil {
					change.Errors = append(change.Errors, err.Error())
				}
				return change, nil
			})
		}),
	})

	selectionFlags(env, cmd, &selection, &named)
	cmd.Flags().StringVar(&to, "to", "", "send the records to this `topic`, whatever their headers say")
	native.CompleteFlag(env, cmd, "to", native.Topics)
	cmd.Flags().BoolVar(&req.Again, "again", false, "include records that have already been redriven")
	cmd.Flags().BoolVar(&req.ByKey, "repartition", false, "choose partitions by key instead of using the original ones")
	cmd.Flags().BoolVar(&req.IgnoreTimestamps, "ignore-timestamps", false, "accept an original record that is newer than its dead letter")
	cmd.Flags().BoolVar(&untracked, "untracked", false, "continue even if the redriven records cannot be tracked")
	return cmd
}

// destinationSchemaWarnings warns if the topic has a schema. Dead letters that an application wrote may have another format.
func destinationSchemaWarnings(c action.Call, topic string) []string {
	if !mayHaveSchema(c, topic) {
		return nil
	}
	return []string{fmt.Sprintf("The records are copied as they are, and are not checked against the schema of topic %s. To serialize "+
		"JSON with it, pipe brolga consume --json to brolga produce instead.", topic)}
}

// mayHaveSchema reports whether a topic has a schema, or whether the broker or the registry has failed to say. It returns false if it
// would have to ask a registry, but cannot get a client for one.
func mayHaveSchema(c action.Call, topic string) bool {
	if subjects := c.Subjects(topic); subjects != "" {
		return subjects != adminapi.NoSubjects
	}

	registry, err := c.Cluster.Registry()
	if err != nil {
		return false
	}

	ctx, cancel := c.RequestContext()
	defer cancel()
	resolved, err := registry.ResolveSubject(ctx, schema.TopicSubject(topic, false))
	return resolved != "" || err != nil
}

// redriveProgress returns a callback that prints a line at most every five seconds.
func redriveProgress(c action.Call) func(records.RedriveProgress) error {
	const interval = 5 * time.Second
	last := c.Env.Now()
	return func(p records.RedriveProgress) error {
		if now := c.Env.Now(); now.Sub(last) >= interval {
			last = now
			c.Env.Errf("%s %d of at most %d records.\n", action.Tense(c.Cluster.DryRun, "Checked", "Processed"), p.Seen, p.Total)
		}
		return nil
	}
}

// redriveChange converts the outcome of a redrive into the command's report.
func redriveChange(end records.RedriveEnd, beforeConfirmation bool) *action.Change {
	change := action.ChangeOf(end.Done, "RECORDS", "DESTINATION")
	change.Changed = end.Sent > 0

	for _, t := range end.Targets {
		change.Add(redriveCount{Outcome: "redriven", Records: int64(t.Count), Topic: t.Name}, t.Count, t.Name)
	}
	if end.Before > 0 {
		change.Results = append(change.Results, redriveCount{Outcome: "alreadyRedriven", Records: int64(end.Before)})
	}

	for _, r := range end.Reasons {
		change.Add(redriveCount{Outcome: "failed", Records: int64(r.Count), Error: r.Name}, r.Count, "None: "+r.Name)
		if !beforeConfirmation || end.Sent == 0 { // a record that cannot be redriven must not hold up the others
			reason := r.Name
			if reason == records.NoOrigin {
				reason += " Name the destination with --to."
			}
			change.Fail(wording.Count(int(r.Count), "record"), reason)
		}
	}
	return change
}
