package backup

import (
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/health"
	"github.com/brolga-io/brolga/internal/wire"
)

// restoreTopicTimeout limits a topic restore, which checks every object of the topic.
const restoreTopicTimeout = time.Hour

func (b *backups) restoreTopicCommand() *cobra.Command {
	var q adminapi.RestoreTopic
	cmd := b.clusterCommand("topic TOPIC", "restore one topic into the running cluster",
		`Restores a topic from a backup of this cluster, under a name that is not in use. The new topic
can be read and written at once. By default, the newest complete backup is used. If the command
is interrupted, run it again.`,
		cobra.ExactArgs(1), func(args []string) error {
			q.Topic = args[0]
			return b.restoreTopic(q)
		})
	cmd.Flags().StringVar(&q.At, "at", "", "use the backup with this name, or the last complete one up to this time (`TIME|NAME`)")
	cmd.Flags().BoolVar(&q.Deleted, "deleted", false, "use the newest complete backup that has a deleted topic of this name")
	cmd.Flags().StringVar(&q.As, "as", "", "`name` of the new topic (default: TOPIC)")
	cmd.Flags().BoolVar(&q.WithOffsets, "with-offsets", false, "also restore the committed offsets of groups that have no members")
	return cmd
}

func (b *backups) restoreTopic(q adminapi.RestoreTopic) error {
	var r *adminapi.RestoredTopic
	sent := false
	err := b.withCoordinator(func(status *adminapi.BackupStatus) (err error) { // the request is idempotent
		if !sent {
			b.meter.Show("Checking and restoring " + q.Topic)
		}
		sent = true
		r, err = callBroker[adminapi.RestoredTopic](b.ctx, b.view, status.Coordinator, restoreTopicTimeout, adminapi.RestoreTopicOperation, q)
		if errors.Is(err, wire.ThrottlingQuotaExceeded) {
			b.meter.Show("Waiting for another topic restore")
			return errPending
		}
		return err
	})
	b.meter.Clear()
	if err != nil {
		if sent && !isRejection(err) {
			b.env.Errln("The cluster may still restore the topic. Run the command again to see the result.")
		}
		return err
	}
	name := q.Topic
	if r.Topic != q.Topic {
		name += " as " + r.Topic
	}
	b.env.Outf("Restored topic %s from backup %s (%s, %s).\n", name, r.Backup.Name, adminapi.Count(r.Partitions, "partition"),
		health.FormatBytes(r.Bytes))
	b.env.Outf("Records that were written after %s are not recovered.\n", backupTime(r.Backup.TimeMs))
	switch {
	case len(r.Groups) > 0:
		b.env.Outf("Restored the offsets of %s: %s\n", adminapi.Count(len(r.Groups), "group"), strings.Join(r.Groups, ", "))
	case q.WithOffsets:
		b.env.Outln("No group's offsets were restored.")
	}
	for _, warning := range r.Warnings {
		b.env.Outln("Warning: " + warning)
	}
	b.env.Outf("Retention is suspended for %s until you run brolga restore finish.\n", r.Topic)
	return nil
}
