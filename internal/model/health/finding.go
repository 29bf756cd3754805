package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// Name identifies a type of finding. Names are stable: they appear in the console's API, in the output
// of `brolga doctor --json` and in the label of brolga_health_finding.
type Name string

// Finding names. docs/reference/metrics.md describes them.
const (
	ClusterUnreachable  Name = "cluster_unreachable"
	CertificateExpired  Name = "certificate_expired"
	BrokerDown          Name = "broker_down"
	NoQuorum            Name = "no_quorum"
	BrokerIsolated      Name = "broker_isolated"
	BrokerUnreachable   Name = "broker_unreachable"
	LogDirOffline       Name = "log_dir_offline"
	DiskFull            Name = "disk_full"
	OfflinePartitions   Name = "offline_partitions"
	UnderMinISR         Name = "under_min_isr"
	ReplicaCorrupt      Name = "replica_corrupt"
	CoordinatorFailed   Name = "coordinator_failed"
	SchemasLost         Name = "schemas_lost"
	LostRecords         Name = "lost_records"
	RebuildBlocked      Name = "rebuild_blocked"
	CompactionStuck     Name = "compaction_stuck"
	RemoteDataLost      Name = "remote_data_lost"
	StorageUnavailable  Name = "storage_unavailable"
	ControllerDown      Name = "controller_down"
	BrokerFenced        Name = "broker_fenced"
	UnderReplicated     Name = "under_replicated"
	DiskLow             Name = "disk_low"
	MemoryLimit         Name = "memory_limit"
	UploadsLagging      Name = "uploads_lagging"
	StorageGCSuspended  Name = "storage_gc_suspended"
	BackupOverdue       Name = "backup_overdue"
	BackupDamaged       Name = "backup_damaged"
	RestoreFailing      Name = "restore_failing"
	RestoreUnfinished   Name = "restore_unfinished"
	TablesNotResumed    Name = "tables_not_resumed"
	LazyCopy            Name = "lazy_copy"
	CertificateExpiring Name = "certificate_expiring"
	MirrorFailed        Name = "mirror_failed"
	MirrorSourceWritten Name = "mirror_source_written"
	MirrorStalled       Name = "mirror_stalled"
	MirrorIncomplete    Name = "mirror_incomplete"
	MirrorLagging       Name = "mirror_lagging"
	MirrorOffsetsStale  Name = "mirror_offsets_stale"
	GroupBlocked        Name = "group_blocked"
	GroupLate           Name = "group_late"
	QueueRetentionShort Name = "queue_retention_short"
	QueueRecordsDropped Name = "queue_records_dropped"
	QueueWindowFull     Name = "queue_window_full"
	QueueKeysUnreadable Name = "queue_keys_unreadable"
	WritesRejected      Name = "writes_rejected"
	ConnectorFailed     Name = "connector_failed"
	ConnectUnreachable  Name = "connect_unreachable"
	StatusUnknown       Name = "status_unknown"

	DiskFailed       Name = "disk_failed"
	DiskUnresponsive Name = "disk_unresponsive"
	DiskSlow         Name = "disk_slow"
	BrokerFlapping   Name = "broker_flapping"
	ClockSkew        Name = "clock_skew"

	QueueDeadLetters         Name = "queue_dead_letters"
	QueueDeadLettersWaiting  Name = "queue_dead_letters_waiting"
	QueueDeadLettersUncopied Name = "queue_dead_letters_uncopied"
	QueueAttemptsUsed        Name = "queue_attempts_used"
	QueueKeyBacklog          Name = "queue_key_backlog"

	GroupLateWithoutMembers Name = "group_late_without_members"
	GroupCatchingUp         Name = "group_catching_up"
	GroupLagUnconfirmed     Name = "group_lag_unconfirmed"
	GroupAbandoned          Name = "group_abandoned"

	ClientsFailing       Name = "clients_failing"
	NotificationsFailing Name = "notifications_failing"

	TableBlocked            Name = "table_blocked"
	TableBehind             Name = "table_behind"
	TableGaps               Name = "table_gaps"
	TableLost               Name = "table_lost"
	TableMaintenanceFailing Name = "table_maintenance_failing"

	OffsetsTopicMissing Name = "offsets_topic_missing"
	BrokerCrashing      Name = "broker_crashing"
	FollowerSlow        Name = "follower_slow"
	ClientThrottled     Name = "client_throttled"
	AddressUnresolvable Name = "address_unresolvable"
	OverriddenSetting   Name = "overridden_setting"
	IgnoredSetting      Name = "ignored_setting"
	StrayPartitions     Name = "stray_partitions"
	ReplicasMoving      Name = "replicas_moving"
)

// Names returns all finding names in the order in which they are reported: by severity, and causes
// before their consequences.
func Names() []Name {
	return []Name{
		ClusterUnreachable, CertificateExpired, DiskFailed, DiskUnresponsive,
		BrokerDown, NoQuorum, BrokerIsolated, BrokerUnreachable, LogDirOffline, DiskFull,
		OfflinePartitions, UnderMinISR, ReplicaCorrupt, CoordinatorFailed, SchemasLost, RemoteDataLost, StorageUnavailable,
		OffsetsTopicMissing,
		DiskSlow, BrokerFlapping, FollowerSlow, ClockSkew,
		ControllerDown, BrokerFenced, RebuildBlocked, UnderReplicated, LostRecords, DiskLow, CompactionStuck, MemoryLimit,
		UploadsLagging, StorageGCSuspended,
		BackupOverdue, BackupDamaged, RestoreFailing, RestoreUnfinished, TablesNotResumed, LazyCopy, CertificateExpiring,
		MirrorFailed, MirrorSourceWritten, MirrorStalled, MirrorIncomplete, MirrorLagging, MirrorOffsetsStale,
		GroupBlocked, GroupLate, GroupLateWithoutMembers,
		QueueRetentionShort, QueueRecordsDropped, QueueDeadLettersWaiting, QueueDeadLettersUncopied, QueueDeadLetters,
		QueueAttemptsUsed, QueueWindowFull, QueueKeyBacklog, QueueKeysUnreadable,
		TableBlocked, TableBehind, TableGaps, TableLost, TableMaintenanceFailing,
		WritesRejected, ConnectorFailed, ConnectUnreachable, NotificationsFailing,
		StatusUnknown,
		BrokerCrashing, ClientThrottled, AddressUnresolvable, OverriddenSetting, IgnoredSetting, StrayPartitions,
		ClientsFailing, ReplicasMoving, GroupCatchingUp, GroupLagUnconfirmed, GroupAbandoned,
	}
}

// Severity is the urgency of a finding.
type Severity string

// Severities. The comments describe their use by Evaluate. Other checks use Critical for what loses records or makes a command fail.
const (
	Critical Severity = "critical" // clients are failing, or a broker is lost
	Warning  Severity = "warning"  // redundancy is reduced, an application is late, or a failure is imminent
	Unknown  Severity = "unknown"  // observations are missing
	Notice   Severity = "notice"   // worth knowing, but the cluster counts as healthy
	Good     Severity = "good"     // the answer to a question, such as why a group lags, is that nothing is wrong
)

// Severity returns the severity of all findings with this name, which must be one of Names.
func (n Name) Severity() Severity {
	// In the order of Names, the warnings start at DiskSlow and end before StatusUnknown.
	switch {
	case n == StatusUnknown:
		return Unknown
	case n.rank() > StatusUnknown.rank():
		return Notice
	case n.rank() < DiskSlow.rank():
		return Critical
	}
	return Warning
}

// rank returns the position of n in Names.
func (n Name) rank() int { return slices.Index(Names(), n) }

// Finding is a problem and its remedy. Evaluate returns those of a running cluster. Recommendations, the reasons for a group's lag, and the
// checks of doctor and of the mirror commands are findings too, with names of their own or none.
type Finding struct {
	Name     Name
	Severity Severity
	Subject  string // what Summary is about, such as "topic orders", unless it says so itself
	Summary  string // from Evaluate, a lower-case clause, such as "broker 2 is down"; from other checks, the text as it is shown
	Cause    string // complete sentences; for a recommendation, the risk
	Remedy   string // complete sentences
	// Command is a kafka-* tool and its arguments, without connection options, that shows details or applies the remedy.
	// It may be nil.
	Command []string
	// Steps are lines for a POSIX shell that apply the remedy if they are run in order. Those that start with # are comments.
	Steps []string

	// Count is the number of affected brokers, partitions, directories, groups or connectors.
	Count       int
	Brokers     []int32
	Controllers []int32
	Topics      []string // internal topics come last in findings about the ISR
	Groups      []string
	Connectors  []string
	Records     []Record
	Letters     []string // the topics with the letters of QueueDeadLetters
	Mirror      string   // the first affected mirror
	Producer    *int64   // the producer of a blocking transaction
	// Quotas has the entities of the affected quotas, like BrokerFact.Quota. It may have duplicates.
	Quotas []map[string]string

	Since    time.Time   // when the problem began; zero if the observations do not show it
	Waits    []GroupWait // the longest few of one group, or the longest of each of several
	CausedBy Name        // the finding that explains this one, if any

	parts []Finding // see Report.Cards
}

// Title returns the summary with an initial capital.
func (f Finding) Title() string { return capitalize(f.Summary) }

// Report is the result of an evaluation.
type Report struct {
	Findings []Finding // at most one per name, in the order of Names
	// Summary lists the findings, except for notices and, during an outage, StatusUnknown. If that leaves none, it describes the cluster.
	Summary string
	// Backup is a sentence with the age of the last good backup. It is empty if the cluster does not use backups.
	Backup string
	// Checked lists the findings whose observations were available. The absence of any other means nothing.
	Checked []Name
	// Unchecked names the observations that the observer is not authorized to collect, or that the cluster hides.
	Unchecked []string
	// Stale lists the observations that are missing or have expired.
	Stale []Stale
}

// Stale is an observation that is missing or has expired.
type Stale struct {
	Source string    // a plural noun, such as "consumer groups"
	At     time.Time // time of the last sample; zero if there is none
}

// Find returns the finding with this name, or nil.
func (r Report) Find(name Name) *Finding {
	if i := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Name == name }); i >= 0 {
		return &r.Findings[i]
	}
	return nil
}

// Cards returns the findings as they are shown to people: a few late groups that have members get one each, because their causes differ.
func (r Report) Cards() (cards []Finding) {
	for _, f := range r.Findings {
		if len(f.parts) > 0 && f.CausedBy == "" {
			cards = append(cards, f.parts...)
		} else {
			cards = append(cards, f)
		}
	}
	return cards
}

// Critical reports whether the report has a critical finding.
func (r Report) Critical() bool {
	return len(r.Findings) > 0 && r.Findings[0].Severity == Critical
}

// capitalize converts the first byte of s, which must not be empty, to upper case.
func capitalize(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

// pluralize returns the form that agrees with the count n.
func pluralize(n int, singular, plural string) string {
	if n == 1 {
		return singular
	}
	return plural
}

// maxListed limits the items that a finding names, so that its size does not depend on the cluster's.
const maxListed = 3

// shortList returns "a, b, c and 2 more".
func shortList(items []string) string { return wording.List(items, maxListed) }

// joinAnd returns "a, b and c". items must not be empty.
func joinAnd(items []string) string {
	last := len(items) - 1
	if last == 0 {
		return items[0]
	}
	return strings.Join(items[:last], ", ") + " and " + items[last]
}

// joinSentences joins the first few distinct sentences.
func joinSentences(all []string) string {
	all = distinct(all)
	if len(all) <= maxListed {
		return strings.Join(all, " ")
	}
	return fmt.Sprintf("%s (%d more not shown.)", strings.Join(all[:maxListed], " "), len(all)-maxListed)
}

// nodesAre returns "broker 2 is" or "brokers 2, 3 are".
func nodesAre(noun string, ids []int32) string {
	return wording.Nodes(noun, ids) + pluralize(len(ids), " is", " are")
}
