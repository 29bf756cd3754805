package health

import (
	"slices"
	"time"
)

// AlertAfter returns how long a finding must last before an operator is told. A test keeps it equal to the "for" clause of the finding's
// rule in deploy/monitoring/alerts.yml. It does not apply to notices, which have no rule.
func (n Name) AlertAfter() time.Duration {
	switch n {
	case CertificateExpired, CertificateExpiring, LogDirOffline, DiskFull, BackupDamaged,
		MirrorFailed, MirrorSourceWritten, MirrorOffsetsStale,
		GroupBlocked, GroupLate, GroupLateWithoutMembers, QueueRetentionShort, QueueRecordsDropped, ConnectorFailed:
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
	case RestoreUnfinished, LazyCopy:
		return time.Hour
	default:
		return time.Minute
	}
}

// Conclusive reports whether a resource that a finding does not name is known to be free of that problem. That takes more than a current
// sample: a broker that is down does not report its full disk, and a disk that is full is no longer reported as low.
func (r Report) Conclusive(name Name) bool {
	// Most findings are what the brokers say about themselves.
	hiddenBy := []Name{BrokerDown, BrokerUnreachable}
	switch name {
	case BrokerDown, NoQuorum, StatusUnknown, ConnectUnreachable:
		hiddenBy = nil
	case OfflinePartitions, UnderReplicated: // the metadata stops changing
		hiddenBy = []Name{NoQuorum}
	case UnderMinISR, GroupBlocked, GroupLate, GroupLateWithoutMembers:
		hiddenBy = []Name{NoQuorum, OfflinePartitions}
	case ConnectorFailed:
		hiddenBy = []Name{ConnectUnreachable}
	case ControllerDown, BrokerIsolated:
		hiddenBy = append(hiddenBy, NoQuorum)
	case DiskFull:
		hiddenBy = append(hiddenBy, LogDirOffline)
	case DiskLow:
		hiddenBy = append(hiddenBy, LogDirOffline, DiskFull)
	case CertificateExpiring:
		hiddenBy = append(hiddenBy, CertificateExpired)
	default:
	}

	hides := func(f Finding) bool { return f.Name == ClusterUnreachable || slices.Contains(hiddenBy, f.Name) }
	return slices.Contains(r.Checked, name) && !slices.ContainsFunc(r.Findings, hides)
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
	// Sent has the last message about each finding, whichever console delivered it.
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
	// Summary and Resources are those of the finding. A resource is a kind and a name, such as "broker 2".
	Summary   string   `json:"summary"`
	Resources []string `json:"resources"`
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
