package health

import (
	"slices"
	"time"
)

// AlertAfter returns how long a finding must last before an operator is told. A test keeps it equal to the "for" clause of the finding's
// rule in deploy/monitoring/alerts.yml. It does not apply to notices, which have no rule.
func (n Name) AlertAfter() time.Duration {
	switch n {
	case CertificateExpired, CertificateExpiring, LogDirOffline, DiskFull, DiskFailed, BrokerFlapping, BackupDamaged,
		MirrorFailed, MirrorSourceWritten, MirrorOffsetsStale,
		GroupBlocked, GroupLate, GroupLateWithoutMembers, QueueRetentionShort, QueueRecordsDropped, QueueDeadLettersUncopied,
		QueueDeadLetters, QueueAttemptsUsed, ConnectorFailed:
		return 0
	case BrokerDown, BrokerIsolated, BrokerUnreachable, BrokerFenced, ControllerDown,
		StorageUnavailable, UploadsLagging, BackupOverdue, RestoreFailing, MirrorStalled, MirrorIncomplete,
		WritesRejected, NotificationsFailing, StatusUnknown:
		return 5 * time.Minute
	case UnderReplicated, CompactionStuck:
		return 10 * time.Minute
	case StorageGCSuspended, TableMaintenanceFailing:
		return 15 * time.Minute
	case ReplicaCorrupt:
		return 30 * time.Minute
	case RestoreUnfinished, TablesNotResumed, LazyCopy:
		return time.Hour
	default:
		return time.Minute
	}
}

// AlertSeverity returns the severity of the finding's rule, or Notice if it has none.
func (n Name) AlertSeverity() Severity {
	if n == StatusUnknown {
		return Warning
	}
	return n.Severity()
}

// AlertRestartsAfter returns the finding whose end on a subject restarts the wait of AlertAfter, or "". As in the rule, a broker that has
// come back gets the full time to catch up. The result comes before n in Names.
func (n Name) AlertRestartsAfter() Name {
	if n == UnderReplicated {
		return BrokerDown
	}
	return ""
}

// CountIsNews reports whether a higher Finding.Count is worth another message. The count can show what the subjects do not, such as a
// second disk of a broker, or groups that are not listed. That of partitions rises with every restart, though.
func (n Name) CountIsNews() bool {
	return n != OfflinePartitions && n != UnderMinISR && n != UnderReplicated
}

// hiddenBy returns the findings that can keep this one from being seen, besides ClusterUnreachable.
func (n Name) hiddenBy() []Name {
	switch n {
	case ClusterUnreachable, NoQuorum, StatusUnknown, ConnectUnreachable, NotificationsFailing:
		return nil
	case BrokerDown:
		return []Name{BrokerUnreachable, BrokerIsolated} // it is still down to another observer
	case OfflinePartitions, UnderReplicated:
		return []Name{NoQuorum} // the metadata stops changing
	case UnderMinISR, GroupBlocked:
		return []Name{NoQuorum, OfflinePartitions}
	case GroupLate, GroupLateWithoutMembers:
		return []Name{NoQuorum, OfflinePartitions, GroupLate, GroupLateWithoutMembers, GroupCatchingUp, GroupLagUnconfirmed, GroupAbandoned}
	case ConnectorFailed:
		return []Name{ConnectUnreachable}
	case ControllerDown, BrokerIsolated:
		return []Name{BrokerDown, BrokerUnreachable, BrokerIsolated, NoQuorum}
	case DiskFull, DiskLow:
		return []Name{BrokerDown, BrokerUnreachable, LogDirOffline, DiskFull}
	case CertificateExpiring:
		return []Name{BrokerDown, BrokerUnreachable, CertificateExpired}
	default: // what the brokers say about themselves
		return []Name{BrokerDown, BrokerUnreachable, DiskUnresponsive}
	}
}

// RulesOut reports whether a subject (see Finding.Resources) is known not to have a finding. That takes more than its absence from a
// current sample: a broker that is down does not report its full disk, and a disk that is full is no longer reported as low.
func (r Report) RulesOut(name Name, subject Resource) bool {
	suspects := append(name.hiddenBy(), name, ClusterUnreachable)
	mayHaveIt := func(f Finding) bool {
		if !slices.Contains(suspects, f.Name) {
			return false
		}

		// Broker 3 cannot hide the disk of broker 2, but may have led any topic. To an observer that is itself cut off, any broker may be
		// the one that is down.
		_, subjects := f.Resources()
		hidesAll := subject.Kind != subjects[0].Kind || (name == BrokerUnreachable && f.Name == BrokerDown)
		return hidesAll || slices.Contains(subjects, subject)
	}
	return slices.Contains(r.Checked, name) && !slices.ContainsFunc(r.Findings, mayHaveIt)
}

// warmUp is the time within which an observer that has started sees the backlog of every group.
const warmUp = 2 * time.Minute

// MayPredate reports whether a subject's problem may be older than an observer that started at the given time, and that has therefore not
// seen it. An observer measures waits from its own start, so a group that has been late all along seems to be on time again.
func (o Observations) MayPredate(subject Resource, start time.Time) bool {
	return slices.ContainsFunc(o.Groups.Value, func(g Group) bool {
		return subject == Resource{"group", g.Name} && g.Waits[0].Since.Sub(start) < warmUp
	})
}

// Notifier is the state of a console that posts findings to a webhook. The built-in consoles of a cluster read each other's.
type Notifier struct {
	// Broker is the broker that hosts the console. It is nil for a standalone console.
	Broker *int32 `json:"broker"`
	// SinceMs is when the console began to watch the cluster, as a Unix time.
	SinceMs int64 `json:"sinceMs"`
	// Failure is a sentence that says why the console's last message was not delivered. It names only the webhook's host. It is empty
	// once any console has delivered another.
	Failure string `json:"failure,omitempty"`
	// Sent has the last message about each finding, and the last test message, whichever console delivered it.
	Sent map[Name]Notification `json:"sent,omitempty"`
}

// Notification records a message about a finding.
type Notification struct {
	// AtMs is the Unix time of the message. It increases with each message about the finding, even if the senders' clocks differ.
	AtMs int64 `json:"atMs"`
	// Streak counts the messages about the finding since it was last quiet for long.
	Streak int `json:"streak"`
	// Resolved is set if the message said that the finding has ended.
	Resolved bool `json:"resolved,omitempty"`
	// The other fields are those of the finding; see Finding.Resources.
	Count     int        `json:"count"`
	Summary   string     `json:"summary"`
	Resources []Resource `json:"resources"`
	Subjects  []Resource `json:"subjects"`
}

// checkNotifiers reports the consoles whose messages do not reach their webhook.
func (e *evaluation) checkNotifiers(notifiers []Notifier) {
	var causes []string
	for _, n := range notifiers {
		if n.Failure != "" {
			causes = append(causes, n.Failure)
		}
	}

	if len(causes) > 0 {
		e.add(Finding{
			Name:    NotificationsFailing,
			Count:   len(causes),
			Summary: "notifications are not being delivered",
			Cause:   joinSentences(causes),
			Remedy:  "Check console.webhook.url, the receiver and the network between them. The console keeps trying.",
		})
	}
}
