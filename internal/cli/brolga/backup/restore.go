package backup

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// restoreTimeout limits the operations of `brolga restore status` and `finish`.
const restoreTimeout = 30 * time.Second

const (
	allowDamagedUsage  = "restore although objects are missing or corrupt; run brolga storage repair afterwards"
	dryRunResult       = "Nothing was changed, because of --dry-run."
	skipDiskCheckUsage = "restore although the disks are too small; records that do not fit are read from the store"
)

// checkAt rejects an empty --at, as from an unset shell variable, which would select the newest backup.
func checkAt(cmd *cobra.Command, _ []string) error {
	if at := cmd.Flag("at"); at.Changed && at.Value.String() == "" {
		return errEmptyName
	}
	return nil
}

// RestoreCommand returns `brolga restore`.
func RestoreCommand(env *process.Env) *cobra.Command {
	s := &storage{env: env}
	status := s.command(s.restoreStatus, native.Spec{
		Use: "status", Short: "Show the progress of a restore",
		Long: `Shows how much of the restored data the brokers have yet to download and copy, and whether
retention is still suspended. The exit code is 1 if there is a problem.`,
		Example: "brolga restore status",
	})

	finish := s.command(s.restoreFinish, native.Spec{
		Use: "finish", Short: "Resume retention and backups after a restore",
		Long: `Resumes retention and offset expiry for all restored topics. Records and committed offsets that are
older than their retention time are then deleted, so check the applications first. The command
lists the topics that will lose records before it asks for confirmation. A restored cluster also
resumes the backup schedule of its source.`,
		Example: "brolga restore finish --dry-run",
		Effect:  native.Destroys,
	})

	return native.Family("restore", "Restore a cluster or a topic from a backup",
		restoreClusterCommand(env), (&backups{storage: s}).restoreTopicCommand(), status, finish)
}

// restoreProgress combines the brokers' views. Of the values that every broker reports, it takes the least advanced.
func (s *storage) restoreProgress() (total adminapi.RestoreStatus, byBroker map[int32]*adminapi.RestoreStatus, problems []string) {
	byBroker = map[int32]*adminapi.RestoreStatus{}
	for _, result := range callBrokers[adminapi.RestoreStatus](s, s.cli.TimeoutOr(restoreTimeout), adminapi.RestoreStatusOperation, nil) {
		if result.err != nil {
			problems = append(problems, fmt.Sprintf("Broker %d did not report: %v", result.id, result.err))
			continue
		}

		status := result.value
		byBroker[result.id] = status
		if status.Error != "" {
			problems = append(problems, fmt.Sprintf("Broker %d: %s", result.id, status.Error))
		}

		total.SourceURL = cmp.Or(total.SourceURL, status.SourceURL)
		total.BackupTimeMs = max(total.BackupTimeMs, status.BackupTimeMs)
		total.SuspendedTopics = max(total.SuspendedTopics, status.SuspendedTopics)
		total.Partitions = max(total.Partitions, status.Partitions)
		total.DownloadBytes += status.DownloadBytes
		total.CopyBytes = max(total.CopyBytes, status.CopyBytes)
		total.Lazy = total.Lazy || status.Lazy
		total.WithheldSchedule = total.WithheldSchedule || status.WithheldSchedule
	}
	return total, byBroker, problems
}

func (s *storage) restoreStatus([]string) error {
	total, byBroker, problems := s.restoreProgress()
	switch {
	case s.cli.JSON:
		if err := s.cli.Result(byBroker); err != nil {
			return err
		}
	case len(byBroker) > 0:
		s.printRestore(total)
	}
	if len(problems) > 0 {
		return native.ErrorOf(problems...)
	}
	return nil
}

func (s *storage) printRestore(status adminapi.RestoreStatus) {
	if status.SourceURL == "" && status.Partitions == 0 && status.SuspendedTopics == 0 && !status.WithheldSchedule {
		s.env.Outln("No restore is in progress.")
		return
	}

	if status.SourceURL != "" {
		s.env.Outf("Source: %s, backup of %s; the cluster still depends on it\n", status.SourceURL, backupTime(status.BackupTimeMs))
	}

	switch {
	case status.Lazy:
		s.env.Outln("Download: none; this lazy cluster reads from the backup, and works only as long as that exists")
	case status.Partitions > 0:
		s.env.Outf("Download: %s left, in %s\n", wording.FormatBytes(status.DownloadBytes), wording.Count(status.Partitions, "partition"))
	default:
		s.env.Outln("Download: complete")
	}

	if status.CopyBytes > 0 {
		s.env.Outf("Copy to this cluster's store: %s left\n", wording.FormatBytes(status.CopyBytes))
	}
	if status.SuspendedTopics > 0 {
		s.env.Outf("Retention: suspended for %s until you run brolga restore finish %s\n",
			wording.Count(status.SuspendedTopics, "topic"), s.cli.ConnectionFlags())
	} else {
		s.env.Outln("Retention: active")
	}
	if status.WithheldSchedule {
		s.env.Outln("Backups: the source's schedule resumes when you run brolga restore finish")
	}
}

// restoreFinish shows what retention would delete, and resumes it once that is confirmed.
func (s *storage) restoreFinish([]string) error {
	total, byBroker, problems := s.restoreProgress()
	if len(byBroker) == 0 {
		return native.ErrorOf(problems...)
	}

	s.cli.Set("topics", total.SuspendedTopics)
	if total.WithheldSchedule {
		s.env.Outln("This resumes the source's backup schedule, unless this cluster has its own. The source's backups are not affected.")
	} else if total.SuspendedTopics == 0 {
		s.env.Outln("No topic's retention is suspended.")
		return nil
	}

	s.env.Outf("This resumes retention and offset expiry for %s. Records and committed offsets that are older than\n"+
		"their retention time will be deleted permanently.\n", wording.Count(total.SuspendedTopics, "restored topic"))
	var reports []*adminapi.RestoreExpiry
	for _, r := range callBrokers[adminapi.RestoreExpiry](s, s.cli.TimeoutOr(restoreTimeout), adminapi.RestoreExpiryOperation, nil) {
		if r.err != nil {
			s.env.Outf("Warning: Broker %d did not report: %v\n", r.id, r.err)
		} else {
			reports = append(reports, r.value)
		}
	}
	s.env.Outln("")
	s.env.Outln(adminapi.DescribeExpiry(reports)...)
	s.cli.Set("expiry", reports)

	brokers := slices.Concat(s.view.Cluster.IDs(), s.view.Fenced) // a broker that has never started appears only as a replica
	topics, err := kadm.NewClient(s.view.Client.Client.Client).ListTopicsWithInternal(s.ctx)
	topics.EachPartition(func(p kadm.PartitionDetail) { brokers = append(brokers, p.Replicas...) })
	slices.Sort(brokers)
	allReported := err == nil && len(reports) == len(slices.Compact(brokers))
	s.cli.Set("allBrokersReported", allReported)
	if !allReported {
		s.env.Outln("Warning: Wait for all brokers if you can. Without them, any retention settings that a cluster restore has turned into",
			"topic configs are kept, and ignore later changes of the defaults.")
	}

	if s.cli.DryRun {
		s.env.Outln(dryRunResult)
		return nil
	}
	if proceed, err := s.cli.Confirm("Finish the restore?"); !proceed {
		return err
	}

	// The operation is sent to one of the brokers that have just responded.
	broker := int32(-1)
	for id := range byBroker {
		broker = max(broker, id)
	}
	result, err := callBroker[adminapi.RestoreFinished](s.ctx, s.view, broker, restoreTimeout, adminapi.RestoreFinishOperation, nil)
	if err != nil {
		return fmt.Errorf("Failed to finish the restore; it is safe to run the command again: %w", err)
	}

	s.cli.Set("changed", true)
	s.env.Outf("Retention has resumed for %s.\n", wording.Count(result.Topics, "topic"))
	return nil
}

func backupTime(unixMs int64) string { return time.UnixMilli(unixMs).UTC().Format(time.RFC3339) }
