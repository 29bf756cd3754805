package health

import (
	"cmp"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// Backups is the state of the cluster's backups.
type Backups struct {
	// Interval is backup.interval.ms, or 0 if no backups are scheduled.
	Interval time.Duration
	// Last is the checkpoint time of the newest complete, undamaged backup, or zero if there is none.
	Last time.Time
	// ScheduledFor is how long the storage coordinator has been following the current schedule.
	ScheduledFor time.Duration
	// Obstacle explains, in complete sentences, why no backup can be taken. Error describes why the last one failed.
	Obstacle, Error string
	// Damaged names the backups that have a missing or corrupt object.
	Damaged []string
}

// Restore is one broker's view of the restores that are not finished.
type Restore struct {
	// Source is the URL of the backup on which the cluster depends, if any. Lazy is set if it always will.
	Source string
	Lazy   bool
	// SuspendedTopics is the number of topics whose retention is suspended, and Downloading the number of partitions that some
	// replica has yet to download.
	SuspendedTopics, Downloading int
	// WithheldSchedule is set until the source's backup schedule applies. WithheldTables lists the topics whose tables await a decision.
	WithheldSchedule bool
	WithheldTables   string
	// Error describes why a download or the copy of the source is failing.
	Error string
}

// backupSlack is the time allowed for a backup, in addition to its interval, and for differences between clocks.
const backupSlack = 5 * time.Minute

// overdue reports whether the schedule has been missed. A coordinator that has just started on it is given time to catch up.
func (b *Backups) overdue(now time.Time) bool {
	limit := 2*b.Interval + backupSlack
	switch {
	case b.Interval <= 0:
		return false
	case !b.Last.IsZero() && now.Sub(b.Last) <= limit:
		return false
	case b.Obstacle != "" || b.Error != "":
		return true
	case b.Last.IsZero():
		return b.ScheduledFor > limit
	}
	return b.ScheduledFor > backupSlack
}

// checkBackups reports overdue and damaged backups, and sets Report.Backup.
func (e *evaluation) checkBackups(stores []ObjectStore) {
	var backups *Backups
	for _, store := range stores {
		if store.Backups != nil && (backups == nil || store.Backups.Last.After(backups.Last)) { // a deposed coordinator may also report
			backups = store.Backups
		}
	}
	if backups == nil {
		return
	}

	age := "the cluster has no good backup"
	if !backups.Last.IsZero() {
		age = "the last good backup is " + wording.FormatDuration(e.now.Sub(backups.Last)) + " old"
	}
	if backups.Interval > 0 || !backups.Last.IsZero() {
		e.Backup = capitalize(age) + "."
	}

	if backups.overdue(e.now) {
		cause := "The coordinator has not finished one. The first backup, or one after an outage, may be large."
		if backups.Error != "" {
			cause = "The last one failed: " + backups.Error + "."
		}
		e.add(Finding{
			Name:    BackupOverdue,
			Count:   1,
			Summary: age,
			Cause:   "Backups are scheduled every " + wording.FormatDuration(backups.Interval) + ". " + cmp.Or(backups.Obstacle, cause),
			Remedy:  "Resolve any other findings first. Then run brolga backup create, which shows the progress and any error.",
		})
	}

	if n := len(backups.Damaged); n > 0 {
		e.add(Finding{
			Name:    BackupDamaged,
			Count:   n,
			Summary: wording.CountThat(n, "backup", "is", "are") + " damaged",
			Cause:   "Objects of " + shortList(backups.Damaged) + " are missing or corrupt.",
			Remedy: "Check that no lifecycle rule expires current objects. Take a new backup with brolga backup create. " +
				"Then put back the objects that brolga backup verify --all lists and run it again, " +
				"or remove the damaged backups with brolga backup delete.",
		})
	}
}

// checkRestores reports failing and unfinished restores, the tables that they have left behind, and a cluster that is a lazy copy.
func (e *evaluation) checkRestores(stores []ObjectStore) {
	var all Restore
	var failing []int32
	var causes errorSet
	for _, store := range stores {
		restore := store.Restore
		all.Source = cmp.Or(all.Source, restore.Source)
		all.Lazy = all.Lazy || restore.Lazy
		all.WithheldSchedule = all.WithheldSchedule || restore.WithheldSchedule
		all.WithheldTables = cmp.Or(all.WithheldTables, restore.WithheldTables)
		// The brokers describe the same restores, so their counts are not added up.
		all.SuspendedTopics = max(all.SuspendedTopics, restore.SuspendedTopics)
		all.Downloading = max(all.Downloading, restore.Downloading)

		if restore.Error != "" {
			failing = append(failing, store.Broker)
			causes.add("", "", store.Broker, restore.Error)
		}
	}

	if len(failing) > 0 {
		e.add(Finding{
			Name:    RestoreFailing,
			Count:   len(failing),
			Brokers: failing,
			Summary: "the restore is failing on " + wording.Nodes("broker", failing),
			Cause:   causes.String() + " Records that have not been downloaded may be unreadable.",
			Remedy:  "Run brolga restore status. Check that the backup still exists and that the brokers can access its store.",
		})
	}

	switch {
	case all.Lazy:
		e.add(Finding{
			Name:    LazyCopy,
			Count:   1,
			Summary: "the cluster is a lazy copy of a backup",
			Cause: "It reads restored records from " + all.Source +
				", and loses them when that backup is deleted or expires. It takes no backups.",
			Remedy: "Use it only for tests. For a permanent cluster, restore the backup again without --lazy.",
		})
	case all.SuspendedTopics > 0:
		cause := "Their records and committed offsets do not expire, so they keep growing."
		if all.Downloading > 0 {
			cause += " " + wording.CountThat(all.Downloading, "partition", "is", "are") + " still being restored."
		}
		e.add(Finding{
			Name:    RestoreUnfinished,
			Count:   all.SuspendedTopics,
			Summary: "retention is suspended for " + wording.Count(all.SuspendedTopics, "restored topic"),
			Cause:   cause,
			Remedy: "Check the applications and the topics' retention settings, then run brolga restore finish. " +
				"In a restored cluster, that also resumes the backup schedule.",
		})
	case all.WithheldSchedule: // the backup had no topics, or all have been deleted
		e.add(Finding{
			Name:    RestoreUnfinished,
			Count:   1,
			Summary: "the backup schedule has not resumed",
			Cause:   "A restored cluster takes over its source's backup.interval.ms when the restore is finished.",
			Remedy:  "Run brolga restore finish.",
		})
	}

	if all.WithheldTables != "" && !all.Lazy {
		e.add(Finding{
			Name:    TablesNotResumed,
			Count:   1,
			Summary: "restored topics are no longer copied to their tables",
			Cause:   "The source may still be writing to the tables of " + wording.Clip(all.WithheldTables, 500) + ".",
			Remedy: "If the source is gone, run brolga table reset TOPIC --to current before producers start, then brolga table create TOPIC. " +
				"To do without a table, run brolga topic alter TOPIC --set table.enable=false.",
		})
	}
}
