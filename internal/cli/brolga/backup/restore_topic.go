package backup

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

func (b *backups) restoreTopicCommand() *cobra.Command {
	var req adminapi.RestoreTopic
	run := func(args []string) error {
		req.Topic = args[0]
		return b.restoreTopic(req)
	}
	cmd := b.clusterCommand(run, native.Spec{
		Use: "topic TOPIC", Short: "Restore one topic into the running cluster",
		Long: `Restores a topic from a backup of this cluster, under a name that is not in use. The new topic
can be read and written at once. By default, the newest complete backup is used. The command prints
its plan first, and asks you to choose a backup if several topics have had the name. If it is
interrupted, run it again.`,
		Example: `brolga restore topic orders --as orders-restored

# Undo the deletion of a topic
brolga restore topic orders --deleted --with-offsets`,
		Args: cobra.ExactArgs(1), Complete: []native.Names{native.Topics}, Effect: native.Changes,
	})

	cmd.Flags().StringVar(&req.At, "at", "", "use the backup with this name, or the last complete one up to this time (`TIME|NAME`)")
	cmd.Flags().BoolVar(&req.Deleted, "deleted", false, "use the newest complete backup that has a deleted topic of this name")
	cmd.Flags().StringVar(&req.As, "as", "", "`name` of the new topic (default: TOPIC)")
	cmd.Flags().BoolVar(&req.WithOffsets, "with-offsets", false, "also restore the offsets of consumer and share groups without members")
	cmd.Flags().BoolVar(&req.SkipDiskCheck, "skip-disk-check", false, skipDiskCheckUsage)
	cmd.Flags().BoolVar(&req.AllowDamaged, "allow-damaged", false, allowDamagedUsage)
	native.CompleteFlag(b.env, cmd, "at", native.Backups)
	cmd.PreRunE = checkAt
	return cmd
}

// showPlan prints the plan of a restore, and returns an error if it cannot be carried out.
func (b *backups) showPlan(req adminapi.RestoreTopic) (*adminapi.RestorePlan, error) {
	plan, err := callCoordinator[adminapi.RestorePlan](b, "Reading the backups", adminapi.RestorePlanOperation, req)
	if err != nil {
		return nil, err
	}

	for _, fact := range plan.Facts() {
		b.env.Outf("%-10s %s\n", fact[0]+":", fact[1])
	}
	for _, warning := range plan.Warnings {
		b.env.Outln("Warning: " + warning)
	}
	b.env.Outln("")
	_ = b.env.Flush() // like the rest of the output, the plan is dropped if stdout is closed

	if plan.Blocked != "" {
		return nil, errors.New(plan.Blocked)
	}
	return plan, nil
}

func (b *backups) restoreTopic(req adminapi.RestoreTopic) error {
	plan, err := b.showPlan(req)
	if err != nil {
		return err
	}

	b.cli.Set("plan", plan)
	if b.cli.DryRun {
		b.env.Outln(dryRunResult)
		return nil
	}

	req.At, req.Deleted = plan.Source.Backup.Name, false // a newer backup must not replace the one in the plan
	restored, err := callCoordinator[adminapi.RestoredTopic](b, "Checking and restoring "+req.Topic, adminapi.RestoreTopicOperation, req)
	if err != nil {
		if !isRejection(err) {
			b.env.Errln("The cluster may still restore the topic. Run the command again to see the result.")
		}
		return err
	}

	b.cli.Set("changed", true)
	b.cli.Set("restored", restored)

	name := req.Topic
	if restored.Topic != req.Topic {
		name += " as " + restored.Topic
	}
	b.env.Outf("Restored topic %s from backup %s (%s, %s).\n", name, restored.Backup.Name, wording.Count(restored.Partitions, "partition"),
		wording.FormatBytes(restored.Bytes))
	b.env.Outf("Records that were written after %s are not recovered.\n", backupTime(restored.Backup.TimeMs))
	switch {
	case len(restored.Groups) > 0:
		b.env.Outf("Restored the offsets of %s: %s\n", wording.Count(len(restored.Groups), "group"), strings.Join(restored.Groups, ", "))
	case req.WithOffsets:
		b.env.Outln("No group's offsets were restored.")
	}

	for _, warning := range restored.Warnings {
		if !slices.Contains(plan.Warnings, warning) {
			b.env.Outln("Warning: " + warning)
		}
	}
	b.env.Outf("Retention is suspended for %s until you run brolga restore finish %s\n", restored.Topic, b.cli.ConnectionFlags())
	return nil
}
