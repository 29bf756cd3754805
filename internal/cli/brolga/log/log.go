package log

import (
	"crypto/rand"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// MetadataRepair repairs the metadata log of a single node in a data directory, and reports whether it was damaged. A dry run
// describes the loss to out instead.
type MetadataRepair func(out io.Writer, dir string, dryRun bool) (damaged bool, err error)

// Command returns `brolga log`, which works on the directories of a stopped broker.
func Command(env *process.Env, repair MetadataRepair) *cobra.Command {
	acceptLoss := native.New(env, native.Spec{
		Use:   "accept-loss PARTITION-DIRECTORY | DATA-DIRECTORY",
		Short: "Give up the unreadable records of a partition that has no intact replica",
		Long: `Reads a partition's log on a stopped broker, shows the offsets that are missing or corrupt, and
asks whether to give them up. All intact records keep their offsets, and consumers skip the gap.
A copy of each damaged file is kept with the suffix .lost.

You do not need this command if another replica is intact: the broker repairs the log itself.

With a directory of log.dirs, the command repairs all its partitions, its journal and the metadata
log of a single node. That makes a copy of a running node usable.`,
		Example:  "brolga log accept-loss /var/lib/brolga/orders-0 --dry-run",
		Args:     cobra.ExactArgs(1),
		Complete: []native.Names{native.Files}, Effect: native.Destroys,
		Run: func(c *native.Call, args []string) error { return acceptLogLoss(c, args[0], repair) },
	})
	return native.Family("log", "Repair the log of a partition on a stopped broker", acceptLoss)
}

const journalLoss = `Cannot replay the journal of %s: %v

If this directory is a copy, first check that it has the original's hidden files (.brolga_*).

If the machine lost power, any partition in this directory may lack the records of its last
35 seconds or so. The broker copies them from other replicas. Where there is none, they are
lost, and their offsets are used again. The journal files are kept with the suffix .lost.
`

// acceptLogLoss shows what a partition's directory or a whole data directory has lost, and gives that up once it is confirmed.
func acceptLogLoss(c *native.Call, path string, repair MetadataRepair) error {
	env := c.Env
	dir, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	c.Set("directory", dir)
	c.Set("damaged", false)

	var declined error
	accepted := false
	confirm := func() bool {
		c.Set("damaged", true)
		accepted, declined = c.ConfirmAt(dir, "Accept this loss?")
		return accepted
	}

	if logdir.IsDataDir(vfs.OS, dir) {
		err = acceptDirLoss(c, dir, repair, confirm)
	} else {
		err = logdir.AcceptLoss(vfs.OS, dir, nowMs, func(plan *commitlog.LossPlan) bool {
			if plan.Empty() {
				env.Outf("The log of %s is intact. Nothing was changed.\n", filepath.Base(dir))
				return false
			}
			c.Set("plan", lossDocument(plan))
			printLossPlan(env, filepath.Base(dir), plan)
			return confirm()
		})
	}
	if err != nil {
		return err
	}

	c.Set("changed", accepted)
	if accepted {
		env.Outln("\nThe loss was accepted. You can start the broker.")
	}
	return declined
}

func nowMs() int64 { return time.Now().UnixMilli() }

// acceptDirLoss shows everything that a data directory has lost, and gives it up if confirm returns true.
func acceptDirLoss(c *native.Call, dir string, repair MetadataRepair, confirm func() bool) error {
	env := c.Env
	stopped := logdir.StoppedDir{FS: vfs.OS, Path: dir, Now: nowMs, NewID: func() (id logdir.UUID) {
		_, _ = rand.Read(id[:]) // crypto/rand.Read never returns an error
		return id
	}}
	loss, err := stopped.PlanLoss()
	if err != nil {
		return err
	}

	if loss.Journal != nil {
		env.Outf(journalLoss+"\n", dir, loss.Journal)
	}
	plans := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(loss.Logs)) {
		plans[name] = lossDocument(loss.Logs[name])
		printLossPlan(env, name, loss.Logs[name])
		env.Outln("")
	}
	c.Set("plans", plans)

	metadataDamaged, err := repair(env.Stdout, dir, true)
	switch {
	case err != nil:
		return err
	case loss.Empty() && !metadataDamaged:
		env.Outf("The partitions in %s are intact. Nothing was changed.\n", dir)
		return nil
	case !confirm():
		return nil
	}

	if err := stopped.AcceptLoss(loss); err != nil || !metadataDamaged {
		return err
	}
	_, err = repair(env.Stdout, dir, false)
	return err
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

// lossDocument returns a plan in the form of the JSON output.
func lossDocument(plan *commitlog.LossPlan) map[string]any {
	var lost, aborted []map[string]any
	for _, r := range plan.Lost {
		lost = append(lost, map[string]any{"firstOffset": r.From, "lastOffset": r.To - 1})
	}
	for _, t := range plan.Aborted {
		aborted = append(aborted, map[string]any{"producerId": t.ProducerID, "firstOffset": t.FirstOffset})
	}
	return map[string]any{
		"startOffset": plan.Start, "endOffset": plan.End, "lost": lost, "abortedTransactions": aborted,
		"rewrittenFiles": plan.Rewritten, "unexpectedFiles": plan.Unexpected,
	}
}
