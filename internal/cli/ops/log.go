package ops

import (
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/admin"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/logdir"
	"github.com/brolga-io/brolga/internal/vfs"
)

// RunLog runs `brolga log`, which works on the partition directories of a stopped broker.
func RunLog(env *process.Env, args []string) int {
	var dryRun, yes bool
	acceptLoss := &cobra.Command{
		Use:   "accept-loss PARTITION-DIRECTORY | DATA-DIRECTORY",
		Short: "Give up the unreadable records of a partition that has no intact replica",
		Long: `Reads a partition's log on a stopped broker, shows the offsets that are missing or corrupt, and
asks whether to give them up. All intact records keep their offsets, and consumers skip the gap.
A copy of each damaged file is kept with the suffix .lost.

You do not need this command if another replica is intact: the broker repairs the log itself.

With a directory of log.dirs, the command gives up that directory's damaged journal instead.`,
		Example: "  brolga log accept-loss /var/lib/brolga/orders-0 --dry-run",
		Args:    cobra.ExactArgs(1),
		RunE:    func(_ *cobra.Command, args []string) error { return acceptLogLoss(env, args[0], dryRun, yes) },
	}
	acceptLoss.Flags().BoolVar(&dryRun, "dry-run", false, "only show what is lost")
	acceptLoss.Flags().BoolVarP(&yes, "yes", "y", false, "proceed without asking")
	cmd := &cobra.Command{Use: "log", Short: "Repair the log of a partition on a stopped broker"}
	cmd.AddCommand(acceptLoss)
	return admin.RunCommand(env, cmd, args)
}

const journalLoss = `Cannot replay the journal of %s: %v

If the machine lost power, any partition in this directory may lack the records of its last
35 seconds or so. The broker copies them from other replicas. Where there is none, they are
lost, and their offsets are used again. The journal files are kept with the suffix .lost.
`

func acceptLogLoss(env *process.Env, dir string, dryRun, yes bool) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	var declined error
	accepted := false
	confirm := func() bool {
		if dryRun {
			env.Outln("\nThis was a dry run: nothing was changed.")
			return false
		}
		declined = admin.Confirm(env.UntilStopped(), env, yes, "Accept this loss?")
		accepted = declined == nil
		return accepted
	}
	if logdir.IsDataDir(vfs.OS, dir) {
		err = logdir.AcceptJournalLoss(vfs.OS, dir, func(damage error) bool {
			env.Outf(journalLoss, dir, damage)
			return confirm()
		})
	} else {
		now := func() int64 { return time.Now().UnixMilli() }
		err = logdir.AcceptLoss(vfs.OS, dir, now, func(plan *commitlog.LossPlan) bool {
			if plan.Empty() {
				env.Outf("The log of %s is intact. Nothing was changed.\n", filepath.Base(dir))
				return false
			}
			printLossPlan(env, filepath.Base(dir), plan)
			return confirm()
		})
	}
	if err != nil {
		return err
	}
	if accepted {
		env.Outln("\nThe loss was accepted. You can start the broker.")
	}
	return declined
}

func printLossPlan(env *process.Env, partition string, plan *commitlog.LossPlan) {
	env.Outf("The log of %s starts at offset %d, and its next record gets offset %d.\n\n", partition, plan.Start, plan.End)
	if len(plan.Lost) == 0 {
		env.Outln("No flushed offsets are missing.")
	}
	for _, r := range plan.Lost {
		env.Outf("Offsets %d to %d are lost (%d in total).\n", r.From, r.To-1, r.To-r.From)
	}
	for _, t := range plan.Aborted {
		env.Outf("The transaction of producer %d that starts at offset %d will be aborted, because its outcome may be lost.\n",
			t.ProducerID, t.FirstOffset)
	}
	for _, name := range plan.Rewritten {
		env.Outf("%s will be rewritten without its unreadable bytes. A copy is kept with the suffix .lost.\n", name)
	}
	for _, name := range plan.Unexpected {
		env.Outf("%s is not the expected version and will be used as it is. In a compacted topic, deleted keys may reappear.\n", name)
	}
}
